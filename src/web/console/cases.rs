//! The list of all cases, open ones first.

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::message::message;
use pitlane_model::node_state::{NodeSituation, OperatorNeed};
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;
use serde::Deserialize;

use super::lane::{case_phase_label, is_at_a_station, situation_mark};
use super::layout::{NavTab, PageMeta, render_page};
use super::login::ConsoleUser;
use super::marks::StatusMark;
use super::messages;
use super::request_result::render_request_result;
use super::{failed_node, formatting, words};
use crate::WebState;
use crate::error::HttpRefusal;
use crate::extract::Query;

const CASES_MAX: usize = 200;

#[derive(Deserialize)]
pub(crate) struct CaseListQuery {
    request: Option<String>,
    /// A search text for node and part names.
    #[serde(default)]
    q: String,
}

pub(crate) async fn show_case_list(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<CaseListQuery>,
) -> Result<Html, HttpRefusal> {
    let now = web_state.clock.now();
    let base_path = web_state.base_path();
    let wanted = query.q.trim().to_lowercase();
    let fits = |case: &Case| {
        wanted.is_empty()
            || case.node.as_str().to_lowercase().contains(&wanted)
            || words::describe_case_reason(case).to_lowercase().contains(&wanted)
    };
    let all = web_state.archive.list_cases(CASES_MAX).await?;
    let cut = all.len() == CASES_MAX;
    let (open, closed): (Vec<Case>, Vec<Case>) = all.into_iter().filter(fits).partition(Case::is_open);
    let snapshot = web_state.last_turn.borrow().clone();
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        div.head { h1 { "Cases" } form.row method="get" action={ (base_path) "/cases" } role="search" {
            label for="q" { "Node or part" } div.grows { input #q name="q" type="search" value=(query.q) maxlength="100"; } button.btn { "Find" }
        } }
        section.card { h2 { "Open" } (render_open_cases(&base_path, &open, &snapshot, now)) }
        section.card { h2 { "Closed" } (render_closed_cases(&base_path, &closed, now))
            @if cut { p.dim { "The newest " (CASES_MAX) ". All: " code { "pitlane cases" } } } }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: "Cases", tab: NavTab::Cases }, main))
}

fn render_open_cases(base_path: &str, cases: &[Case], snapshot: &TurnSnapshot, now: Time) -> Html {
    html! {
        @if cases.is_empty() { p.dim { "None." } }
        @else { table.stack {
            thead { tr { th scope="col" { "Node" } th scope="col" { "Why" } th scope="col" { "Phase" } th scope="col" { "Since" } th scope="col" { "Drain" } } }
            tbody { @for case in cases { tr {
                (render_node_and_subject_cells(base_path, case))
                td { (render_open_case_tag(case, &snapshot.node_situation(&case.node, Some(case)))) @if let Some(wait) = &case.wait { br; small { (words::truncate_line(&messages::format_sentence(&wait.message(), None, now), 160)) } } }
                td { small { (formatting::render_time_and_age(now, case.phase.since())) } }
                td { small {
                    @if let Some(took) = &case.drain_timer { (messages::format_phrase(now, &message!("{took}"))) }
                    @if let Some(time_box) = snapshot.display.time_boxes.get(&case.id).filter(|limit| !limit.is_suspended()) { br; @if case.belongs_to_round() || time_box.back_by().is_none() { "time limit " } @else { "back by " } (formatting::render_time(now, time_box.ends)) }
                } }
            } } }
        } }
    }
}

fn render_closed_cases(base_path: &str, cases: &[Case], now: Time) -> Html {
    html! {
        @if cases.is_empty() { p.dim { "None." } }
        @else { table.stack {
            thead { tr { th scope="col" { "Node" } th scope="col" { "Why" } th scope="col" { "How it ended" } th scope="col" { "Ended" } th scope="col" { "Took" } } }
            tbody { @for case in cases { tr {
                (render_node_and_subject_cells(base_path, case))
                td { @if let Phase::Closed { ending, .. } = &case.phase { @let (mark, word) = case_ending_mark_and_label(ending); (mark.render_tag(word)) } }
                td { small { (formatting::render_time(now, case.phase.since())) } }
                td { small { (formatting::format_duration(case_duration_secs(case, now))) } }
            } } }
        } }
    }
}

fn render_node_and_subject_cells(base_path: &str, case: &Case) -> Html {
    html! {
        th scope="row" { a href={ (base_path) "/cases/" (case.id) } { (case.node) } " " small { "case " (case.id) } }
        td { (words::to_sentence(&words::describe_case_reason(case), 200)) }
    }
}

fn render_open_case_tag(case: &Case, situation: &NodeSituation) -> Html {
    let label = match (&situation.failure, situation.most_urgent_need()) {
        (Some(failure), _) if !is_at_a_station(case, situation) => failed_node::failure_label(failure),
        (_, Some(OperatorNeed::Approval)) => "Waits for approval",
        _ => case_phase_label(case, case.phase.name()),
    };
    html! {
        (situation_mark(situation, case.phase.name()).render_tag(label))
        @if let Some(need) = situation.customer_need() { " " (StatusMark::ActionNeeded.render_inline(&need.to_string())) }
    }
}

pub(crate) fn case_ending_mark_and_label(ending: &CaseEnding) -> (StatusMark, &'static str) {
    match ending {
        CaseEnding::Returned => (StatusMark::Good, "Back in service"),
        CaseEnding::RepairedInPlace => (StatusMark::Good, "Repaired in place"),
        CaseEnding::UpdatedInPlace => (StatusMark::Good, "Updated in place"),
        CaseEnding::FalseAlarm => (StatusMark::Idle, "False alarm"),
        CaseEnding::Aborted { .. } => (StatusMark::Stop, "Cancelled"),
        CaseEnding::Retired { .. } => (StatusMark::Stop, "Retired"),
    }
}

/// How many seconds the case has been open, or was open.
pub(crate) fn case_duration_secs(case: &Case, now: Time) -> u64 {
    let end = if case.is_open() { now } else { case.phase.since() };
    age_at(end, case.opened_at).as_secs()
}
