//! The page of a failed node whose guests pitlane can bring back itself. It has one address and shows one next step:
//! confirm that the node is off, approve the plan, look after the guests that need a person, then move them back.

mod banner;
mod choices;
mod guests;
mod side_cards;
mod stuck;

use maud::{Html, html};
use pitlane_model::api::recovery::{
    GuestExecutionView, GuestRestoreState, GuestRestoreView, RecoveryAction, RecoveryApprovalView, RecoveryInstruction,
    RecoveryOffer, RecoveryPlan,
};
use pitlane_model::api::views::CaseView;
use pitlane_model::message::Message;
use pitlane_model::recovery::AutomaticRecoveryStage;
use pitlane_model::roles::AccessRight;
use pitlane_model::time::Time;

use super::forms::{RecoveryForms, render_instruction};
use crate::WebState;
use crate::auth::Caller;
use crate::console::formatting;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::marks::StatusMark;

/// What all parts of the page are made from.
struct OutagePage<'a> {
    web_state: &'a WebState,
    caller: &'a Caller,
    plan: &'a RecoveryPlan,
    approval: &'a RecoveryApprovalView,
    case: Option<CaseView>,
    forms: RecoveryForms<'a>,
    now: Time,
}

/// The one thing that happens next, most urgent first.
#[derive(Clone, Copy)]
enum RecoveryStage<'a> {
    /// The node was just switched on.
    AwaitBoot,
    ConfirmPowerOff,
    Approve(&'a RecoveryOffer),
    /// Nothing can be approved or begun, for this reason.
    Blocked(&'a Message),
    /// Guests wait for a person, because their job has failed or pitlane cannot bring them back.
    Stuck,
    /// pitlane keeps trying, but a person has to look at what the guests wait for.
    Stalled,
    Wait,
    /// No guest is left to bring back.
    Failback,
}

pub(super) async fn render_outage_page(
    web_state: &WebState,
    caller: &Caller,
    plan: &RecoveryPlan,
    approval: &RecoveryApprovalView,
    forms: RecoveryForms<'_>,
    request_result: Html,
) -> Html {
    let base = web_state.base_path();
    let now = web_state.clock.now();
    // The case only adds its log and the job sheet. The recovery must not depend on them.
    let case = match plan.case {
        Some(case) => crate::api::load_case_view(web_state, case).await.ok(),
        None => None,
    };
    let page = OutagePage { web_state, caller, plan, approval, case, forms, now };
    let step = page.next_step();
    let side = side_cards::render_side_cards(&page, step).await;
    let is_stuck = matches!(step, RecoveryStage::Stuck);
    // The banner of a stuck recovery has all guests but those that still wait for something.
    let is_listed = |line: &&GuestRestoreView| !is_stuck || line.state == GuestRestoreState::Waits;
    let by_hand: Vec<_> = page.guests_for_a_person().filter(is_listed).collect();
    let by_hand = guests::render_guests_for_a_person(&page, &by_hand);
    let failed: Vec<_> = page.failed_guests().filter(|_| !is_stuck).collect();
    let home: Vec<_> =
        plan.home.iter().filter(|instruction| !page.is_shown_elsewhere(instruction, step)).cloned().collect();
    let failback = page.render_instructions("failback", "Failback", &plan.home);
    let first: Vec<_> =
        plan.first.iter().filter(|instruction| !page.is_shown_elsewhere(instruction, step)).cloned().collect();
    let since_mark = if page.has_guests_down() { StatusMark::Stop } else { StatusMark::Idle };
    let main = html! {
        p { a href={ (base) "/recovery" } { "Recovery" } " " span.dim { "/ " (plan.node) } }
        (request_result)
        div.head { h1 { (plan.headline) }
            @if let Some(since) = plan.since { span class={ "tag " @if page.has_guests_down() { "no down" } @else { "idle" } } {
                (since_mark.render_icon())
                span { @if page.has_guests_down() { "Down since " } @else { "Failed at " } (formatting::render_time_and_age(now, since)) }
            } }
        }
        (banner::render_banner(&page, step))
        (banner::render_step_strip(&page, step))
        div.cols {
            div {
                (page.render_instructions("first", "Before you go on", &first))
                (stuck::render_stuck_list(&page, "Guests that did not come back", &failed))
                @if matches!(step, RecoveryStage::Failback) { (failback) }
                @if matches!(step, RecoveryStage::ConfirmPowerOff | RecoveryStage::Approve(_)) { (guests::render_guest_table(&page)) (by_hand) }
                @else if is_stuck && page.are_other_guests_settled() { (by_hand) (stuck::render_settled_guests(&page)) }
                @else { (by_hand) (guests::render_guest_table(&page)) }
                @if !matches!(step, RecoveryStage::Failback) && !home.is_empty() {
                    // While the node is offline, the way back must not compete with the next step.
                    details.fold.card open[!plan.offline] { summary { "When " (plan.node) " is back" } (page.render_instruction_list(&home)) }
                }
            }
            div { (side) }
        }
    };
    let about = PageMeta { title: &plan.headline, tab: NavTab::Recovery };
    render_page(web_state, caller, &about, main)
}

impl<'a> OutagePage<'a> {
    fn next_step(&self) -> RecoveryStage<'a> {
        let plan = self.plan;
        let approval = self.approval;
        let order = plan.power.as_ref().and_then(|power| power.order.as_ref());
        if plan.offline && order.is_some_and(|order| order.is_starting_node(plan.at)) {
            RecoveryStage::AwaitBoot
        } else if self.has_action(&RecoveryAction::ConfirmPowerOff { node: plan.node.clone() }) {
            RecoveryStage::ConfirmPowerOff
        } else if let Some(offer) = &approval.offer {
            RecoveryStage::Approve(offer)
        } else if let Some(why) = approval.held_back.as_ref().or(approval.why_no_offer.as_ref()) {
            RecoveryStage::Blocked(why)
        } else if self.stuck_guests().next().is_some() {
            RecoveryStage::Stuck
        } else if approval.stage == Some(AutomaticRecoveryStage::NeedsOperator) {
            RecoveryStage::Stalled
        } else if self.has_guests_down() || self.open_guests().any(|line| line.execution.is_some()) {
            RecoveryStage::Wait
        } else {
            RecoveryStage::Failback
        }
    }

    fn may_operate(&self) -> bool {
        self.caller.role.has_right(AccessRight::Operate)
    }

    fn has_action(&self, action: &RecoveryAction) -> bool {
        self.plan.first.iter().any(|instruction| instruction.action.as_ref() == Some(action))
    }

    fn has_guests_down(&self) -> bool {
        self.open_guests().any(|line| !line.was_off)
    }

    fn open_guests(&self) -> impl Iterator<Item = &'a GuestRestoreView> + use<'a> {
        self.plan.lines.iter().filter(|line| line.state.is_open())
    }

    fn failed_guests(&self) -> impl Iterator<Item = &'a GuestRestoreView> + use<'a> {
        self.open_guests().filter(|line| matches!(line.execution, Some(GuestExecutionView::Failed { .. })))
    }

    fn guests_for_a_person(&self) -> impl Iterator<Item = &'a GuestRestoreView> + use<'a> {
        let plan = self.plan;
        plan.lines.iter().filter(move |line| needs_person(line, plan))
    }

    /// The guests for which a person can do something now.
    fn stuck_guests(&self) -> impl Iterator<Item = &'a GuestRestoreView> + use<'a> {
        self.failed_guests().chain(self.guests_for_a_person().filter(|line| line.state != GuestRestoreState::Waits))
    }

    /// Whether neither pitlane nor HA is still bringing a guest back.
    fn are_other_guests_settled(&self) -> bool {
        self.open_guests().count() == self.failed_guests().count() + self.guests_for_a_person().count()
    }

    /// Whether the banner or a card at the side stands for this instruction.
    fn is_shown_elsewhere(&self, instruction: &RecoveryInstruction, step: RecoveryStage<'_>) -> bool {
        match (&instruction.action, step) {
            (Some(RecoveryAction::Begin { node } | RecoveryAction::ConfirmPowerOff { node }), _)
            | (Some(RecoveryAction::PowerOff { node }), RecoveryStage::ConfirmPowerOff) => *node == self.plan.node,
            (Some(RecoveryAction::Approve { .. }), _) => true,
            (Some(RecoveryAction::Stop { .. }), _) => self.plan.first.contains(instruction),
            (Some(RecoveryAction::PowerOn { .. }), RecoveryStage::Stuck) => {
                choices::may_start_node(self) && self.stuck_guests().any(choices::is_unrecoverable)
            }
            (None, RecoveryStage::Stuck) => {
                RecoveryInstruction::for_unowned_guests(&self.plan.unowned).as_ref() == Some(instruction)
            }
            (None, RecoveryStage::Blocked(why)) => {
                instruction.commands.is_empty() && instruction.text.contains(why.as_str())
            }
            _ => false,
        }
    }

    fn render_instructions(&self, id: &str, title: &str, instructions: &[RecoveryInstruction]) -> Html {
        html! { @if !instructions.is_empty() { section.card id=(id) { h2 { (title) } (self.render_instruction_list(instructions)) } } }
    }

    fn render_instruction_list(&self, instructions: &[RecoveryInstruction]) -> Html {
        let forms = self.may_operate().then_some(&self.forms);
        html! { @for instruction in instructions { (render_instruction(instruction, self.plan, forms)) } }
    }
}

/// Whether the guest is down, and neither pitlane nor HA brings it back.
fn needs_person(line: &GuestRestoreView, plan: &RecoveryPlan) -> bool {
    match (line.state, &line.execution) {
        (GuestRestoreState::Done | GuestRestoreState::Skipped, _) => false,
        (_, Some(execution)) => matches!(execution, GuestExecutionView::NeedsPerson { .. }),
        (GuestRestoreState::LeftToHa, None) => false,
        // Without commands it waits for the list of backups, or stays on its node.
        (GuestRestoreState::Waits, None) => line.todo.as_ref().is_some_and(|todo| !todo.commands.is_empty()),
        // It may already run, and only be checked once more.
        (GuestRestoreState::UnderWay, None) => line.back_at.is_none_or(|at| at > plan.at),
        (GuestRestoreState::Ready | GuestRestoreState::NoWay, None) => true,
    }
}

fn is_queued(line: &GuestRestoreView) -> bool {
    matches!(line.execution, Some(GuestExecutionView::Queued { .. }))
}
