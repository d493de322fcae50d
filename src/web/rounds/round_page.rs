//! The page of one rolling update, from its plan to its report.

mod banner;
mod chart;
mod current_node;
mod guests;
mod halt_banner;
mod halt_choices;
mod halt_effects;
mod packages;
mod side_cards;

use crate::console::moves::render_interrupted_guests;
use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::api::customers::CustomerLedger;
use pitlane_model::api::rounds::RoundView;
use pitlane_model::assessment::NextStep;
use pitlane_model::calendar::Calendar;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::Message;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::report::RoundReport;
use pitlane_model::roles::AccessRight;
use pitlane_model::rounds::{NodeSlot, Round, RoundNode, RoundPlanState};
use pitlane_model::rules::AutomationMode;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use self::guests::{RoundGuest, collect_round_guests};
use super::cards::{node_progress_mark, render_job_output};
use super::{api, schedule_pages};
use crate::WebState;
use crate::auth::Caller;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::messages;
use crate::console::request_result::{RequestQuery, render_request_result};
use crate::console::{formatting, paused, words};
use crate::customers::api::load_round_ledger;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};

/// The most guests in the table of an ended rolling update. Its report has all.
const IMPACTS_SHOWN: usize = 15;

/// Everything that the parts of the page are rendered from.
struct RoundFacts<'a> {
    base: String,
    caller: &'a Caller,
    round: &'a Round,
    view: RoundView,
    step: NextStep,
    /// Nothing can be approved in the mode `observe`.
    only_observes: bool,
    /// Why the rolling update stands still, if it does.
    headline: Option<Message>,
    snapshot: Arc<TurnSnapshot>,
    calendar: Option<&'a Calendar>,
    guests: Vec<RoundGuest<'a>>,
    /// The customers who get an email, or why they cannot be read; `None` if customers play no part.
    ledger: Option<Result<CustomerLedger, String>>,
    /// The name of each guest's customer. It is empty for users who may not see customers.
    owners: BTreeMap<GuestId, String>,
    now: Time,
}

pub(super) async fn show_round_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(name): Path<String>,
    Query(query): Query<RequestQuery>,
) -> Result<Html, HttpRefusal> {
    let round = api::find_round_by_name(&web_state, &name).await?;
    let mut facts = RoundFacts::new(&web_state, &caller, &round);
    facts.add_customers(load_round_ledger(&web_state, &round).await);
    let base = &facts.base;
    let now = facts.now;
    let runs = facts.view.end.is_none();
    let report =
        if !runs && round.has_begun() { Some(api::build_round_report(&web_state, &round).await?) } else { None };
    let paused = paused::render_paused_banner(base, &caller, &facts.snapshot, now).filter(|_| runs);
    let banner = facts.choose_banner();
    let main = html! {
        p { a href={ (base) "/rounds" } { "Rolling updates" } " " span.dim {
            "/ " (round.name()) ", started by " (round.by) " at " (formatting::render_time_and_age(now, round.started_at))
        } }
        (render_request_result(&web_state, query.request).await?)
        @if let Some(banner) = &paused { (banner) }
        (banner)
        div.cols {
            div { div.cards { (facts.render_main_cards()) @if let Some(report) = &report { (render_report_cards(report, now)) } } }
            div {
                div.cards { (facts.render_held_card()) (facts.render_packages_card()) (facts.render_letters_card()) }
                (facts.render_actions_card())
            }
        }
        // Whoever opens a halted update has a node to look after, often on a phone.
        @if let Some(schedule) = round.schedule.as_ref().filter(|_| !facts.view.halted) { (schedule_pages::render_schedule_card(&web_state, &caller, Some(&schedule.name)).await?) }
    };
    let waits = if runs && facts.view.needs_a_person { " waits for a person" } else { "" };
    let title = format!("Rolling update {}{waits}", round.name());
    Ok(render_page(&web_state, &caller, &PageMeta { title: &title, tab: NavTab::Rounds }, main))
}

/// The cards of a plan that is only shown.
pub(super) fn render_plan_preview(web_state: &WebState, caller: &Caller, round: &Round) -> Html {
    let mut facts = RoundFacts::new(web_state, caller, round);
    facts.view.to_approve = None;
    html! { div.cols { div { (facts.render_main_cards()) } div { (facts.render_packages_card()) } } }
}

/// Whether the node is updated while its guests run.
fn is_updated_in_place(node: &RoundNode) -> bool {
    node.result.in_place
        || (node.done_at().is_none() && node.plan.as_ref().is_some_and(|plan| plan.in_place && !plan.idle))
}

impl<'a> RoundFacts<'a> {
    fn new(web_state: &'a WebState, caller: &'a Caller, round: &'a Round) -> Self {
        let snapshot = web_state.last_turn.borrow().clone();
        Self {
            base: web_state.base_path(),
            caller,
            round,
            view: api::build_round_view(web_state, round),
            only_observes: web_state.rules.mode == AutomationMode::Observe,
            step: snapshot.next_step_of_round(round),
            headline: round.halt_headline(&snapshot.state.cases),
            calendar: web_state.rules.rounds.calendar_for(&round.file).ok().flatten(),
            guests: collect_round_guests(round, snapshot.observed.pve.first.last_value()),
            snapshot,
            ledger: None,
            owners: BTreeMap::new(),
            now: web_state.clock.now(),
        }
    }

    fn add_customers(&mut self, ledger: Result<CustomerLedger, HttpRefusal>) {
        if let Some(ledger) = ledger.as_ref().ok().filter(|_| self.has_right(AccessRight::Approve)) {
            for row in &ledger.customers {
                let guests = row.letters.last().into_iter().flat_map(|letter| letter.guests.keys());
                self.owners.extend(guests.map(|id| (*id, words::truncate_line(&row.name, 60))));
            }
        }
        self.ledger = match ledger {
            Err(HttpRefusal::Missing(_)) => None,
            other => Some(other.map_err(|why| why.to_string())),
        };
    }

    fn has_right(&self, right: AccessRight) -> bool {
        self.caller.role.has_right(right)
    }

    fn cluster(&self) -> Option<&ClusterSnapshot> {
        self.snapshot.observed.pve.first.last_value()
    }

    fn slot_of(&self, node: &NodeName) -> Option<&NodeSlot> {
        self.view.timeline.iter().find(|slot| slot.node == *node)
    }

    fn form_action(&self, request: &str) -> String {
        format!("{}/rounds/{}/{request}", self.base, self.view.id)
    }

    fn count_nodes_with_work(&self) -> usize {
        let remaining = self.round.remaining_nodes().filter(|node| node.plan.as_ref().is_none_or(|plan| !plan.idle));
        remaining.count() + self.round.completion_times().len()
    }

    fn is_plan_changed(&self) -> bool {
        self.view.to_approve.is_some() && matches!(self.round.plan, RoundPlanState::ChangeOffered { .. })
    }

    /// Before the work, the effects on guests come first. During it, the bars do.
    fn render_main_cards(&self) -> Html {
        let has_ended = self.view.end.is_some();
        html! {
            @if self.is_plan_changed() { (self.render_plan_differences()) }
            @if self.view.is_refused() { (self.render_plan_findings()) }
            @else if has_ended { (self.render_charts(None)) }
            @else if self.round.has_begun() && self.headline.is_some() {
                (self.render_cost_of_waiting()) (self.render_current_node_card())
                details.fold { summary { (self.describe_other_nodes()) } div.cards {
                    (self.render_charts(Some(self.render_progress_numbers()))) (self.render_effects_so_far()) (self.render_plan_findings())
                } }
            } @else if self.round.has_begun() {
                (self.render_charts(Some(self.render_progress_numbers()))) (self.render_current_node_card())
                (self.render_effects_so_far()) (self.render_plan_findings())
            } @else {
                @if self.view.plan.is_some() && !self.round.has_nothing_to_do() { (self.render_expected_effects()) }
                (self.render_plan_findings()) (self.render_charts(None))
            }
        }
    }

    fn render_progress_numbers(&self) -> Html {
        let off = self.list_guests_shut_down().len();
        html! { dl.nums {
            div { dt { "nodes updated" } dd.big { (self.round.completion_times().len()) " of " (self.count_nodes_with_work()) } }
            @if let Some(at) = self.view.over_by { div { dt { "expected end" } dd.big { (formatting::render_time(self.now, at)) } } }
            @if let Some(secs) = self.spare_window_secs() { div { dt { "of the window spare" } dd.big { (formatting::format_rough_duration(secs)) } } }
            div { dt { @if off == 1 { "guest is" } @else { "guests are" } " shut down" } dd class=(if off > 0 { "big say you" } else { "big" }) { (off) } }
        } }
    }

    fn render_node_list(&self) -> Html {
        html! { ol.list.why { @for line in &self.view.nodes { @let mark = node_progress_mark(line);
            li class=(mark.css_class()) { (mark.render_icon()) div {
                div.head { b { (line.node) " " (line.state) } @if let Some(case) = line.case { a href={ (self.base) "/cases/" (case) } { "Case " (case) } } }
                p { (messages::format_sentence(&Message::from_stored(&line.text), None, self.now)) }
                (render_job_output(&line.lines))
            } }
        } } }
    }
}

fn render_report_cards(report: &RoundReport, now: Time) -> Html {
    let interrupted: Vec<_> = report.guests.iter().filter(|one| one.is_interrupted()).collect();
    html! {
        @if !report.summary.is_empty() { section.card { h2 { "The result" } dl.facts {
            @for line in &report.summary { dt { (line.label) } dd { (messages::format_phrase(now, &Message::from_stored(&line.text))) } }
        } } }
        section.card { div.head { h2 { "What guests noticed" } small { "the longest first" } }
            @if interrupted.is_empty() { p { "No guest stopped." } }
            (render_interrupted_guests(interrupted.iter().copied().take(IMPACTS_SHOWN)))
            @if interrupted.len() > IMPACTS_SHOWN { p { "The report lists " (interrupted.len() - IMPACTS_SHOWN) " more." } }
            @if let Some(measured) = report.measured.to_sentence() { p { (measured) } }
        }
        @if !report.refused.is_empty() { details.fold.card { summary { "What delayed it" }
            ul.list { @for text in &report.refused { li { p { (messages::format_phrase(now, &Message::from_stored(text))) } } } } } }
    }
}
