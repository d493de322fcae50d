//! The console's start page: whether somebody has to act, who, and what happens next.

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::api::recovery::explain_red_count;
use pitlane_model::api::views::ServiceStatus;
use pitlane_model::assessment::ConcernKind;
use pitlane_model::case::{Case, Phase};
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::Time;

use super::commands::render_command_block;
use super::concern_list::ConcernList;
use super::configuration::render_configuration_card;
use super::layout::{NavTab, PageMeta, render_page};
use super::login::ConsoleUser;
use super::marks::StatusMark;
use super::member_chips::{CHIPS_FROM, render_member_card};
use super::overview_banner::OverviewFacts;
use super::planned_work::{ObjectionsByCase, render_planned_work};
use super::request_result::{RequestQuery, render_request_result};
use super::tiles::{is_cluster_seen, render_node_tiles};
use super::{day_timeline, formatting, lane, words};
use crate::api::build_status;
use crate::customers::objections::load_objections;
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::recent_verdicts::refresh_old_verdicts;
use crate::{WebState, rounds};

/// How many of the newest cases are read for the 24-hour chart and the list of closed cases.
const CASES_READ: usize = 60;
const CLOSED_SHOWN: usize = 4;

pub(crate) async fn show_overview(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RequestQuery>,
) -> Result<Html, HttpRefusal> {
    let snapshot = web_state.last_turn.borrow().clone();
    let now = web_state.clock.now();
    let cases = web_state.archive.list_cases(CASES_READ).await?;
    let (open, closed): (Vec<Case>, Vec<Case>) = cases.into_iter().partition(Case::is_open);
    let base = web_state.base_path();
    let status = build_status(&web_state, &caller).await;
    let verdicts = web_state.recent_verdicts.valid_verdicts(&snapshot, now);
    let nodes = snapshot.node_summaries_with_cases(&open, |node| verdicts.get(node).cloned());
    let is_large = nodes.len() >= CHIPS_FROM;
    if !is_large {
        refresh_old_verdicts(&web_state, &nodes);
    }
    let situations = snapshot.node_situations_with_cases(&open);
    let mut objections = ObjectionsByCase::new();
    for case in &open {
        objections.insert(case.id, load_objections(&web_state, &caller, case.id).await);
    }
    let facts = OverviewFacts {
        web_state: &web_state,
        caller: &caller,
        snapshot: &snapshot,
        open_cases: &open,
        nodes: &nodes,
        situations: &situations,
        objections: &objections,
        now,
    };
    let call = facts.choose_banner();
    let assessment = &status.assessment;
    let is_pause_in_banner = assessment.worst_concern().is_some_and(|worst| worst.kind == ConcernKind::Paused);
    let concerns = ConcernList {
        base_path: &base,
        caller: &caller,
        assessment,
        open_cases: &open,
        objections: &objections,
        outranked_pause: if is_pause_in_banner { None } else { snapshot.state.paused.as_ref() },
        now,
    };
    let shows_lane = if is_large {
        open.iter().any(lane::is_past_preparing)
    } else {
        !open.is_empty() || situations.iter().any(|situation| situation.failure.is_some())
    };
    let round = crate::rounds::api::current_round_view(&web_state);
    let stop = snapshot.state.stop_in_force();
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        (call.markup)
        @if is_large { (concerns.render_with_watched(&nodes)) } @else { (concerns.render_if_several()) }
        (render_service_warnings(&base, &status))
        @if let Some(round) = &round { (rounds::cards::render_round_card(&base, round, now)) }
        @if shows_lane { section.card { (lane::render_pit_lane(&base, &open, &situations, now)) } }
        @if is_large { (render_member_card(&base, &nodes, &snapshot, is_cluster_seen(assessment))) }
        @else { section { h2.hide { "Nodes" } (render_node_tiles(&base, &nodes, assessment, &snapshot, now)) } }
        div.cols {
            div {
                (render_planned_work(&base, &snapshot, &open, &objections, status.site, now))
                section.card { (day_timeline::render_day_timeline(&nodes, &snapshot, open.iter().chain(&closed), now)) }
                @if !closed.is_empty() { section.card { (render_recently_closed(&base, &closed, now)) } }
            }
            div { section.card {
                div.parts {
                    h2 { "Changes to undo" }
                    @if let Some(stop) = stop { (render_command_block("To start the cluster without pitlane:", &stop.commands_to_start_by_hand())) }
                    @if stop.is_none() || !open.is_empty() { (words::render_debts(&open, now)) }
                }
                (words::render_manual_undo_commands(&open))
            }
            section.card { @if status.red_cards > 0 {
                div.head { h2 { (StatusMark::Warning.render_inline(&format!("Recovery status red: {}", format_count(status.red_cards, "guest")))) } a href={ (base) "/recovery" } { "What to fix" } }
                p { "If their node failed, these guests could not be recovered as required." @if let Some(cause) = status.red_cause { " " (cause) "." } }
                @if let Some(why) = explain_red_count(&status.nodes) { p.dim { (why) } }
            } }
            (rounds::patch_cards::render_patch_summary_card(&web_state))
            (render_configuration_card(&base, &caller, status.config.as_ref(), now)) }
        }
    };
    let about = PageMeta { title: &call.title, tab: NavTab::Overview };
    Ok(render_page(&web_state, &caller, &about, main))
}

/// Lists problems that block nothing yet but will matter later.
fn render_service_warnings(base_path: &str, status: &ServiceStatus) -> Html {
    let config = status.config.as_ref();
    let unplaced = status.unplaced.len() + status.unplaced_more;
    let mut lines: Vec<(String, &str)> = Vec::new();
    if config.is_some_and(|config| config.refused.is_some()) {
        lines.push(("The configuration on disk has mistakes; the previous one stays in force.".to_owned(), "/doctor"));
    }
    if config.is_some_and(|config| !config.tickets_lack.is_empty()) {
        lines.push((
            "The ticket system is not set up completely; work orders appear only in pitlane.".to_owned(),
            "/doctor",
        ));
    }
    if status.token.as_ref().is_some_and(|found| !found.lacks.is_empty()) {
        lines.push(("The Proxmox API token lacks privileges.".to_owned(), "/doctor"));
    }
    if !status.access_warnings.is_empty() {
        lines.push(("An access that drains need does not work.".to_owned(), "/doctor"));
    }
    if status.token_warning.is_some() {
        lines.push(("The Proxmox API token expires soon, or has expired.".to_owned(), "/doctor"));
    }
    if !status.pin_warnings.is_empty() {
        lines.push(("A node's pinned certificate expires soon, or was replaced.".to_owned(), "/doctor"));
    }
    if unplaced > 0 {
        let verb = if unplaced == 1 { "leads" } else { "lead" };
        lines.push((format!("{} {verb} nowhere.", format_count(unplaced, "alert")), "/alerts"));
    }
    if let Some(unreadable @ 1..) = status.unreadable {
        lines.push((format!("Deliveries of alerts that could not be read: {unreadable}."), "/alerts#unreadable"));
    }
    if !status.not_asked.is_empty() {
        lines.push((format!("Nodes that are not polled: {}.", format_list(status.not_asked.keys())), "/doctor"));
    }
    html! {
        div {
            @if !lines.is_empty() {
                section.card { h2 { "Warnings" } ul.list.why {
                    @for (text, page) in &lines {
                        li.you { (StatusMark::Warning.render_icon()) div { b { (text) } p { a href={ (base_path) (page) } { "Show the details" } } } }
                    }
                } }
            }
        }
    }
}

fn render_recently_closed(base_path: &str, closed_cases: &[Case], now: Time) -> Html {
    html! {
        div.head { h2 { "Recently closed" } a href={ (base_path) "/reports" } { "All reports" } }
        ul.list {
            @for case in closed_cases.iter().take(CLOSED_SHOWN) {
                @let ending = match &case.phase { Phase::Closed { ending, .. } => ending.to_string(), _ => String::new() };
                li.head {
                    span { b { a href={ (base_path) "/cases/" (case.id) } { (case.node) } } " " (words::describe_case_reason(case))
                        br; small { (words::to_sentence(&ending, 200)) } }
                    small { (formatting::render_short_date(now, case.phase.since())) }
                }
            }
        }
    }
}
