//! The overview's list of everything that needs a person, the worst first, and of what pitlane watches meanwhile.

use maud::{Html, html};
use pitlane_model::api::views::NodeSummary;
use pitlane_model::assessment::{ClusterAssessment, Concern, ConcernKind};
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::pause::OperatorPause;
use pitlane_model::roles::AccessRight;
use pitlane_model::time::Time;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::marks::StatusMark;
use super::overview_banner::mark_of_concern;
use super::planned_work::{self, ObjectionsByCase};
use super::{formatting, lane, messages, paused, tiles, words};
use crate::auth::Caller;

/// Further rows of each list are folded.
const ROWS_SHOWN: usize = 8;
const TEXT_MAX: usize = 200;

pub(super) struct ConcernList<'a> {
    pub base_path: &'a str,
    pub caller: &'a Caller,
    pub assessment: &'a ClusterAssessment,
    pub open_cases: &'a [Case],
    pub objections: &'a ObjectionsByCase,
    /// The pause, if the banner shows something worse and so has no resume button.
    pub outranked_pause: Option<&'a OperatorPause>,
    pub now: Time,
}

fn awaits_approval_of(concern: &Concern, caller: &Caller) -> bool {
    concern.kind == ConcernKind::Approval && caller.role.has_right(AccessRight::Approve)
}

/// The headline, which addresses a user who may approve.
pub(super) fn address_headline(concern: &Concern, caller: &Caller) -> String {
    match &concern.node {
        Some(node) if awaits_approval_of(concern, caller) => format!("{node} waits for your approval"),
        _ => words::truncate_line(&concern.headline, TEXT_MAX),
    }
}

/// A link to the page of the main choice; nothing if the concern has none.
pub(super) fn render_choice_button(base_path: &str, concern: &Concern, caller: &Caller, is_main: bool) -> Html {
    let Some(choice) = concern.main_choice() else { return html! {} };
    html! { a.btn.main[is_main] href={ (base_path) (choice.page.path()) } {
        @if awaits_approval_of(concern, caller) { "Look at the plan and approve" }
        // A link cannot do what the label of a decision promises.
        @else if choice.consequence.is_empty() { (choice.label) } @else { "See the choices" }
    } }
}

impl ConcernList<'_> {
    /// The card of a large cluster, in which no tile tells what is wrong with a node.
    pub(super) fn render_with_watched(&self, nodes: &[NodeSummary]) -> Html {
        let needs = self.render_need_rows();
        let watched = self.render_watched_rows(nodes);
        html! { section.card #concerns {
            @if !needs.is_empty() { (self.render_needs(&needs)) }
            @if !watched.is_empty() {
                h2.rule[!needs.is_empty()] { "pitlane watches" }
                (render_rows("why watched", &watched))
            }
        } }
    }

    /// The card of a small cluster. It is empty while the banner says all.
    pub(super) fn render_if_several(&self) -> Html {
        let needs = self.render_need_rows();
        html! { section.card #concerns { @if needs.len() > 1 { (self.render_needs(&needs)) } } }
    }

    fn render_needs(&self, rows: &[Html]) -> Html {
        let title = if self.caller.role.has_right(AccessRight::Operate) { "Needs you" } else { "Needs an operator" };
        html! { div.head { h2 { (title) } @if rows.len() > 1 { small { (rows.len()) " things, the worst first" } } } (render_rows("list why does", rows)) }
    }

    fn find_case(&self, concern: &Concern) -> Option<&Case> {
        self.open_cases.iter().find(|case| Some(case.id) == concern.case)
    }

    fn render_need_rows(&self) -> Vec<Html> {
        // The pause has a row of its own.
        let is_paused = |case: &Case| matches!(case.wait, Some(Wait::Approval(ApprovalWait::Paused { .. })));
        let repeats_pause =
            |concern: &Concern| concern.kind == ConcernKind::Blocked && self.find_case(concern).is_some_and(is_paused);
        let needs = self.assessment.operator_concerns().filter(|concern| !repeats_pause(concern));
        needs.map(|concern| self.render_need(concern)).collect()
    }

    fn render_need(&self, concern: &Concern) -> Html {
        let mark = mark_of_concern(concern);
        let case = self.find_case(concern);
        let title = match case {
            Some(case) if concern.kind == ConcernKind::CustomersObject => self.describe_objections(concern, case),
            _ => address_headline(concern, self.caller),
        };
        html! { li class=(mark.css_class()) {
            (mark.render_icon())
            div { b { (title) } p {
                @if let Some(case) = case.filter(|_| concern.detail.is_empty()) { (words::to_sentence(&words::describe_case_reason(case), TEXT_MAX)) ". " }
                @if let Some(since) = concern.since { "Since " (formatting::render_time_and_age(self.now, since)) ". " }
                (messages::format_sentence(&concern.detail, None, self.now))
            } }
            @match self.outranked_pause {
                Some(pause) if concern.kind == ConcernKind::Paused => (paused::render_resume_form(self.base_path, self.caller, pause, false)),
                _ => (render_choice_button(self.base_path, concern, self.caller, false)),
            }
        } }
    }

    /// The assessment names no customer. A single one is named here, for users who may see them.
    fn describe_objections(&self, concern: &Concern, case: &Case) -> String {
        let who = match self.objections.get(&case.id).map(Vec::as_slice) {
            Some([only]) => words::truncate_line(&only.headline(), TEXT_MAX),
            _ => concern.headline.clone(),
        };
        match case.schedule.pending_date() {
            Some(date) => format!("{} on {}: {who}", case.node, planned_work::format_day(date.begins)),
            None => format!("{}: {who}", case.node),
        }
    }

    /// The concerns that need no operator, and the alerts that no concern is about.
    fn render_watched_rows(&self, nodes: &[NodeSummary]) -> Vec<Html> {
        let watched = self.assessment.concerns.iter().filter(|concern| !concern.needs_operator());
        let mut rows: Vec<Html> = watched.map(|concern| self.render_watched_concern(concern)).collect();
        let has_concern = |node: &NodeName| self.assessment.concerns_of_node(node).next().is_some();
        for summary in nodes {
            if let Some(fault) = tiles::find_firing_fault(summary).filter(|_| !has_concern(&summary.name)) {
                let link = html! { a href={ (self.base_path) "/nodes/" (summary.name) } { b { (summary.name) } } };
                let text = html! { (link) " " (words::to_sentence(&fault.what, TEXT_MAX)) ", alert fires" };
                rows.push(render_watched_row(StatusMark::Warning, &text));
            }
        }
        rows
    }

    fn render_watched_concern(&self, concern: &Concern) -> Html {
        let text = match self.find_case(concern).filter(|_| concern.kind.is_routine()) {
            Some(case) => html! {
                a href={ (self.base_path) "/cases/" (case.id) } { b { (case.node) } } " "
                (words::to_sentence(&words::describe_case_reason(case), TEXT_MAX)) ", "
                @if let Some(date) = case.schedule.pending_date() { "on " (planned_work::format_day(date.begins)) }
                @else { (lane::case_phase_label(case, case.phase.name()).to_lowercase()) }
                @if !concern.detail.is_empty() && case.schedule.pending_date().is_none() {
                    p { small { (messages::format_sentence(&concern.detail, None, self.now)) } }
                }
            },
            None => html! {
                @let headline = address_headline(concern, self.caller);
                @if let Some(node) = &concern.node { a href={ (self.base_path) "/nodes/" (node) } { (headline) } } @else { (headline) }
            },
        };
        render_watched_row(mark_of_concern(concern), &text)
    }
}

fn render_watched_row(mark: StatusMark, text: &Html) -> Html {
    html! { li class=(mark.css_class()) { (mark.render_icon()) div.whole { (text) } } }
}

fn render_rows(list_class: &str, rows: &[Html]) -> Html {
    let (shown, more) = rows.split_at(rows.len().min(ROWS_SHOWN));
    html! {
        ul class=(list_class) { @for row in shown { (row) } }
        @if !more.is_empty() { details.fold { summary { (more.len()) " more" } ul class=(list_class) { @for row in more { (row) } } } }
    }
}
