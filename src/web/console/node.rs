//! The page of a node: which node it is, whether it is well and needs somebody, and then whether it can be drained.

mod call;
mod checks;
mod head;
mod verdict;

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::{IntoResponse, Response};
pub(crate) use checks::render_checks_table;
use maud::{Html, html};
use pitlane_model::api::hardware::HardwareReport;
use pitlane_model::api::views::{NodeSummary, VerdictWithPlan};
use pitlane_model::assessment::ClusterAssessment;
use pitlane_model::case::schedule::find_acting_case;
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::node_state::NodeSituation;
use pitlane_model::roles::AccessRight;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::CaseFilter;
use serde::Deserialize;

use super::layout::render_still_page;
use super::layout::{NavTab, PageMeta, render_page};
use super::login::ConsoleUser;
use super::marks::StatusMark;
use super::{error_page, formatting, hardware, paused, words};
use crate::WebState;
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::hardware::build_hardware_report;
use crate::rounds::patch_cards::render_node_patch_card;
use crate::verdicts::fresh_verdict;

const CASES_SHOWN: usize = 8;
/// live.js sends this header when it asks by itself. The page then has the last verdict, so that an open page does not
/// query the cluster every five seconds.
pub(super) const REFRESH_HEADER: &str = "pitlane-refresh";

#[derive(Deserialize)]
pub(crate) struct NodeQuery {
    node: String,
}

/// What the parts of the page are made from.
struct NodePage<'a> {
    web_state: &'a WebState,
    caller: &'a Caller,
    base_path: &'a str,
    node: &'a NodeName,
    last_turn: &'a TurnSnapshot,
    assessment: ClusterAssessment,
    situation: NodeSituation,
    /// `None` until the cluster has been read.
    summary: Option<NodeSummary>,
    case: Option<&'a Case>,
    hardware: HardwareReport,
    is_verdict_outdated: bool,
    now: Time,
}

/// Serves the node's page at its alternative address `/verdict?node=NAME`.
pub(crate) async fn show_node_page_by_query(
    state: State<WebState>,
    caller: ConsoleUser,
    headers: HeaderMap,
    Query(query): Query<NodeQuery>,
) -> Response {
    show_node_page(state, caller, headers, Path(query.node)).await
}

pub(crate) async fn show_node_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    headers: HeaderMap,
    Path(name): Path<String>,
) -> Response {
    let last = web_state.recent_verdicts.find_whole_verdict(&name).filter(|_| headers.contains_key(REFRESH_HEADER));
    let judged = match last {
        Some(judged) => Ok(judged),
        None => fresh_verdict(&web_state, &name, &BTreeSet::new()).await,
    };
    let page = match judged {
        Ok(judged) => render_node_page(&web_state, &caller, &judged).await,
        Err(refusal @ HttpRefusal::Malformed(_)) => return render_unknown_node(&web_state, &caller, &name, &refusal),
        Err(refusal) => Err(refusal),
    };
    match page {
        Ok(markup) => markup.into_response(),
        Err(refusal) => error_page::render_refusal_page(&web_state, &caller, &refusal),
    }
}

async fn render_node_page(
    web_state: &WebState,
    caller: &Caller,
    judged: &VerdictWithPlan,
) -> Result<Html, HttpRefusal> {
    let node = &judged.verdict.node;
    let last_turn = web_state.last_turn.borrow().clone();
    let now = web_state.clock.now();
    let base_path = web_state.base_path();
    let case = find_acting_case(&last_turn.state.cases, node);
    let page = NodePage {
        web_state,
        caller,
        base_path: &base_path,
        node,
        last_turn: &last_turn,
        assessment: last_turn.assessment_at(now),
        situation: last_turn.node_situation(node, case),
        summary: last_turn.node_summaries(|_| None).into_iter().find(|summary| &summary.name == node),
        case,
        hardware: build_hardware_report(web_state, Some(node)),
        is_verdict_outdated: !web_state.recent_verdicts.is_current(node, &last_turn, now),
        now,
    };
    let call = page.choose_call();
    let main = html! {
        (page.render_head())
        @if let Some(call) = &call { (call.markup) }
        (page.render_below_call(judged, call.is_some()).await?)
    };
    let title = call.map_or_else(|| node.to_string(), |call| call.title);
    let about = PageMeta { title: &title, tab: NavTab::None };
    Ok(render_page(web_state, caller, &about, main))
}

impl NodePage<'_> {
    /// Whether it makes sense to ask if the node can be drained.
    fn asks_about_drain(&self) -> bool {
        let is_out = self.case.is_some_and(Case::is_holding_node);
        !is_out && self.situation.failure.is_none() && self.situation.is_missing_from_quorum().is_none()
    }

    fn offers_drain(&self) -> bool {
        let may_ask = self.caller.role.has_right(AccessRight::Operate) && !paused::is_paused(self.last_turn);
        may_ask && self.case.is_none() && self.asks_about_drain()
    }

    async fn render_below_call(&self, judged: &VerdictWithPlan, has_call: bool) -> Result<Html, HttpRefusal> {
        let has_large_answer = !has_call && self.asks_about_drain();
        let patch_card = render_node_patch_card(self.web_state, self.node).await?;
        let cases =
            self.web_state.archive.list_matching_cases(CaseFilter::OfNode(self.node.clone()), CASES_SHOWN).await?;
        Ok(html! {
            @if has_large_answer { (self.render_large_answer(judged)) }
            (self.render_figures(&judged.verdict.cards))
            div.cols {
                div {
                    (hardware::render_hardware_card(&self.hardware))
                    @if has_large_answer { (self.render_answer_details(judged)) }
                    @else if self.asks_about_drain() { (self.render_verdict_card(judged)) }
                    @else { (self.render_checks_card(&judged.verdict)) }
                }
                div { (self.render_cases(&cases)) (patch_card) (hardware::render_coverage_card(&self.hardware)) }
            }
        })
    }

    fn render_cases(&self, cases: &[Case]) -> Html {
        html! { @if !cases.is_empty() { section.card { h2 { "Its cases" } ul.list { @for case in cases { li {
            b { a href={ (self.base_path) "/cases/" (case.id) } { (words::to_sentence(&words::describe_case_reason(case), 200)) } } br;
            small { @match &case.phase {
                Phase::Closed { at, ending, .. } => { (formatting::render_short_date(self.now, *at)) ", " (words::truncate_line(&ending.to_string(), 120)) }
                _ => { "open since " (formatting::render_time_and_age(self.now, case.opened_at)) }
            } }
        } } } } } }
    }
}

/// Renders the error page for an unknown node, with links to the existing ones.
fn render_unknown_node(web_state: &WebState, caller: &Caller, name: &str, refusal: &HttpRefusal) -> Response {
    let members = web_state.last_turn.borrow().member_names();
    let base_path = web_state.base_path();
    let main = html! {
        section.call.calm.idle { (StatusMark::Unknown.render_icon()) div {
            h1 { "There is no node " (words::truncate_line(name, 63)) }
            p.dim { @if members.is_empty() { (refusal) } @else { "Which one do you mean?" } }
        } }
        section.card {
            div.row { @for node in &members { a.btn href={ (base_path) "/nodes/" (node) } { (node) } } }
            p { a href={ (base_path) "/" } { "Back to the overview" } }
        }
    };
    let about = PageMeta { title: "No such node", tab: NavTab::None };
    (refusal.status_code(), render_still_page(web_state, caller, &about, main)).into_response()
}
