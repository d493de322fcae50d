//! The banner at the top of a case page. It shows the case's concern, and the form for its next step.

use maud::{Html, html};
use pitlane_model::api::views::CaseView;
use pitlane_model::assessment::{Concern, ConcernKind, NextStep};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::node_state::NodeSituation;
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::Plan;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::case_actions::{may_cancel_case, render_cancel_case_form, render_case_decision_form, render_shutdown_offer};
use super::cases::{case_duration_secs, case_ending_mark_and_label};
use super::overview_banner::{mark_of_concern, title_of_concern};
use super::{date, formatting, messages, planned_work, words};
use crate::auth::Caller;

pub(super) struct CaseBanner<'a> {
    pub base_path: &'a str,
    pub caller: &'a Caller,
    pub view: &'a CaseView,
    /// The plan that awaits approval, if the page shows it.
    pub plan: Option<&'a Plan>,
    pub snapshot: &'a TurnSnapshot,
    pub now: Time,
}

impl CaseBanner<'_> {
    /// The banner's title, if it tells of something that is wrong or asks for somebody.
    pub(super) fn urgent_title(&self) -> Option<String> {
        self.view.concern.as_ref().filter(|concern| !concern.kind.is_routine()).map(|concern| self.title(concern))
    }

    fn title(&self, concern: &Concern) -> String {
        match concern.step {
            NextStep::Approve => approval_question(&self.view.case, self.plan),
            _ => title_of_concern(concern, self.caller),
        }
    }

    pub(super) fn render(&self) -> Html {
        let Self { base_path, caller, view, now, .. } = *self;
        let case = &view.case;
        // A guest may fail after its case has closed, and its page leads here.
        let concerns = &self.snapshot.display.assessment.concerns;
        let lasting =
            concerns.iter().find(|concern| concern.case == Some(case.id) && concern.kind == ConcernKind::Overdue);
        let Some(concern) = view.concern.as_ref().or(lasting) else { return self.render_ending() };
        let mark = mark_of_concern(concern);
        let situation = view.situation.as_ref();
        let right = if concern.step == NextStep::Approve { AccessRight::Approve } else { AccessRight::Operate };
        html! {
            section class={ "call " (mark.css_class()) } {
                (mark.render_icon())
                div { h2 { (self.title(concern)) } p { (self.render_text(concern)) }
                    @if concern.needs_operator() { (super::roles::render_who_must_act(caller, right)) }
                    @if let Some(need) = situation.and_then(NodeSituation::customer_need) {
                        (planned_work::render_objections(need, &view.objections, now))
                        @if caller.role.has_right(AccessRight::Approve) { p { a href={ (base_path) "/cases/" (case.id) "/customers" } { "Call them, and write down their answer" } } }
                    }
                    @if let Some(work) = case.work.as_ref().filter(|_| case.has_work_to_repeat()) {
                        p { a.btn.main href={ (base_path) (ConsolePage::Round(work.round.clone()).path()) } { "See the cause and the choices" } }
                    }
                    @if situation.and_then(|situation| situation.failure.as_ref()).is_some_and(|failure| failure.has_plan) {
                        p { a.btn.main href={ (base_path) "/recovery/" (case.node) } { "Open the recovery plan" } }
                    }
                }
                (self.render_forms(concern))
            }
        }
    }

    fn render_text(&self, concern: &Concern) -> Html {
        let Self { base_path, view, now, .. } = *self;
        let case = &view.case;
        let detail = html! { (messages::format_sentence(&concern.detail, None, now)) " " };
        let remedy = html! { @if let Some(wait) = &case.wait { (words::describe_remedy(wait, Some(case))) } };
        let date = planned_work::render_date_and_letters(case, view.letters_on_approval);
        match (concern.step, concern.kind) {
            (NextStep::Approve, _) => {
                let forecast = self.plan.and_then(|plan| plan.forecast.as_ref());
                let needs_second = matches!(case.wait, Some(Wait::Approval(ApprovalWait::SecondPerson { .. })));
                html! {
                    (date)
                    @if let Some(forecast) = forecast { "It takes about " (formatting::format_rough_duration(forecast.secs)) "; then the work on it can begin. " }
                    "Waiting since " (formatting::render_time_and_age(now, case.phase.since())) ". " @if needs_second { (self.render_wait()) }
                }
            }
            (NextStep::ConfirmHandsOff, _) if let Some(off) = case.pending_cancellation() => html! {
                (off.by) " cancelled it" @if !off.reason.is_empty() { ": “" (words::truncate_line(&off.reason, 400)) "”" } ". " (detail)
            },
            // The update's page has the cause, and a form for each choice.
            (NextStep::Other, ConcernKind::Blocked) if case.has_work_to_repeat() => detail,
            (NextStep::Other, ConcernKind::Blocked | ConcernKind::Waiting | ConcernKind::DownDuringUpdate) => {
                html! { (date) (detail) (remedy) }
            }
            (_, ConcernKind::Work) => html! { (self.render_progress()) (detail) (self.render_wait()) },
            (_, ConcernKind::NodeFailed | ConcernKind::NodeInRepair) => {
                let failure = view.situation.as_ref().and_then(|situation| situation.failure.as_ref());
                let is_told_by_plan = concern.needs_operator() && failure.is_some_and(|failure| failure.has_plan);
                html! {
                    @if let Some(since) = concern.since { "Since " (formatting::render_time_and_age(now, since)) ". " }
                    (detail) @if !is_told_by_plan { (self.render_wait()) }
                }
            }
            (_, ConcernKind::LostQuorum) => html! { (detail) a href={ (base_path) "/" } { "See what to do" } },
            (_, ConcernKind::GuestDown) if case.owed.find_reported_guest().is_some() => {
                html! { (detail) (words::describe_remedy_for_guest(case)) }
            }
            (_, ConcernKind::GuestDown | ConcernKind::CustomersObject) => {
                html! { (detail) (date) (self.render_wait()) }
            }
            _ => detail,
        }
    }

    /// Leaves out routine waits, which are shown elsewhere or pass within a minute.
    fn render_wait(&self) -> Html {
        let case = &self.view.case;
        html! { @if let Some(wait) = case.wait.as_ref().filter(|wait| !wait.is_omitted_from_journal()) {
            (messages::format_sentence(&wait.message(), None, self.now)) ". " (words::describe_remedy(wait, Some(case)))
        } }
    }

    fn render_progress(&self) -> Html {
        let case = &self.view.case;
        html! {
            @match (&case.phase, self.view.progress) {
                _ if case.active_helper_work().is_some() => "",
                (Phase::Draining { .. }, Some(progress)) if progress.all > 0 => { b { (progress.done) " of " (progress.all) } " guests have left. " }
                (Phase::GivingBack { .. }, Some(progress)) if progress.done < progress.all => { "Still to come back: " b { (format_count(progress.all - progress.done, "guest")) } ". " }
                (Phase::HandedOver { .. }, _) if case.in_place.is_some() => "The node stays in service. ",
                (Phase::HandedOver { claim: None, .. }, _) => "When the work is reported as done, pitlane verifies the repair and returns the node to service. ",
                _ => "",
            }
            @if let Some(empty) = self.view.time_box.and_then(|time_box| time_box.empty).filter(|_| case.in_place.is_none()) { (case.node) " is empty at about " (formatting::render_time(self.now, empty)) ". " }
        }
    }

    fn render_forms(&self, concern: &Concern) -> Html {
        let Self { base_path, caller, view, snapshot, now, .. } = *self;
        let case = &view.case;
        match concern.step {
            _ if concern.kind == ConcernKind::FaultBeforeDate => {
                date::render_fault_choices(base_path, caller, concern, case, snapshot)
            }
            NextStep::SetDate => date::render_date_choices(base_path, caller, view, snapshot, now),
            NextStep::ReportDone | NextStep::EndCase => html! { div.row {
                @if let Some(form) = render_ending_form(base_path, caller, view) { (form) }
                @if concern.step == NextStep::EndCase { (self.render_approval_form("btn", "Drain it for a repair")) }
            } },
            NextStep::ConfirmHandsOff => html! { @if caller.role.has_right(AccessRight::Report) {
                (render_case_decision_form(base_path, case, "done", "row", html! {
                    input type="hidden" name="hands_off" value="yes";
                    button.btn.main { "Nobody works on it any more" }
                }))
            } },
            _ if case.approvable_plan().is_some() => self.render_approval_form("btn main", self.label_approval()),
            _ => html! { @if may_cancel_case(caller, case) {
                (render_shutdown_offer(base_path, caller, case))
                details.kill { summary.btn { "Cancel the case" } (render_cancel_case_form(base_path, case, "card")) }
            } },
        }
    }

    fn label_approval(&self) -> &'static str {
        let case = &self.view.case;
        match case.schedule.pending_date() {
            Some(_) if self.view.site.has_audience() => "Approve and announce it",
            Some(_) => "Approve it for that date",
            None if case.needs_approval() => "Approve and begin now",
            None => "Approve; it begins when the checks pass",
        }
    }

    /// Empty unless the page shows the plan.
    fn render_approval_form(&self, button_class: &str, label: &str) -> Html {
        let case = &self.view.case;
        let is_first_person = matches!(&case.wait,
            Some(Wait::Approval(ApprovalWait::SecondPerson { besides, .. })) if besides.contains(&self.caller.name));
        let has_right = self.caller.role.has_right(AccessRight::Approve) && !is_first_person;
        let may_approve = self.plan.is_some() && approval_can_start_work(case) && has_right;
        html! { @if let Some(hash) = case.approvable_plan().filter(|_| may_approve) {
            (render_case_decision_form(self.base_path, case, "approve", "row", html! {
                input type="hidden" name="plan" value=(hash);
                button class=(button_class) { (label) }
            }))
        } }
    }

    fn render_ending(&self) -> Html {
        let case = &self.view.case;
        let Phase::Closed { ending, at, .. } = &case.phase else { return html! {} };
        let (mark, title) = case_ending_mark_and_label(ending);
        let stayed = case.owed.guests.values().filter_map(|debt| match &debt.at {
            GuestLocation::Stays { node: Some(node), .. } if *node != debt.home => {
                Some(format!("{} on {node}", sanitize_name(&debt.name)))
            }
            GuestLocation::Stays { node: None, .. } => Some(sanitize_name(&debt.name).to_string()),
            _ => None,
        });
        let stayed: Vec<String> = stayed.collect();
        html! { section class={ "call " (mark.css_class()) " calm" } {
            (mark.render_icon())
            div { h2 { (title) } p {
                @if let CaseEnding::Aborted { by, reason } | CaseEnding::Retired { by, reason } = ending {
                    "By " (by) @if !reason.is_empty() { ": “" (words::truncate_line(reason, 400)) "”" } ". "
                }
                @if !stayed.is_empty() { b { (format_count(stayed.len(), "guest")) " did not move back: " } (format_list(&stayed)) ". " }
                @else if case.is_updated_in_place() || *ending == CaseEnding::RepairedInPlace { "No guest was moved. " }
                @else { "All changes were undone. " }
                "It took " (formatting::format_duration(case_duration_secs(case, self.now))) ", until " (formatting::render_time(self.now, *at)) "."
            } }
        } }
    }
}

/// The form that ends the case of a failed node that is back; `None` for any other case, or without the right.
pub(crate) fn render_ending_form(base_path: &str, caller: &Caller, view: &CaseView) -> Option<Html> {
    let case = &view.case;
    match view.concern.as_ref()?.step {
        NextStep::ReportDone if caller.role.has_right(AccessRight::Report) => {
            let fields = html! { button.btn.main { "It is done: verify " (case.node) } };
            Some(render_case_decision_form(base_path, case, "done", "row", fields))
        }
        NextStep::EndCase if may_cancel_case(caller, case) => {
            let fields = html! {
                input type="hidden" name="text" value="the node is back, and needs no repair";
                button.btn.main { "It needs no repair: end the case" }
            };
            Some(render_case_decision_form(base_path, case, "abort", "row", fields))
        }
        _ => None,
    }
}

/// Returns whether an approval could start the work. It cannot in mode `observe`. An approval given in that mode would
/// do nothing at first, and would start the work unexpectedly after the mode changes.
pub(crate) fn approval_can_start_work(case: &Case) -> bool {
    !matches!(case.wait, Some(Wait::Approval(ApprovalWait::ObserveOnly)))
}

/// Returns the question that the operator is asked before approving the case.
pub(crate) fn approval_question(case: &Case, plan: Option<&Plan>) -> String {
    let node = &case.node;
    if let Some(part) = case.name_part_in_place() {
        return format!("May {part} of {node} be replaced while the node stays in service?");
    }
    match plan.map_or(0, |plan| plan.moves.len() + plan.ha.len()) {
        0 => format!("May pitlane drain {node}?"),
        guests => format!("May pitlane move {} away from {node}?", format_count(guests, "guest")),
    }
}
