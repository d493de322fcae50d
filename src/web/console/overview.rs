//! The console's start page: whether somebody has to act, who, and what happens next.

use axum::extract::State;
use maud::{Markup, html};
use pitlane_model::api::views::{JournalLine, NodeDisplayState, NodeSummary, ServiceStatus, TurnSnapshot};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::rounds::RoundView;
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::Time;

use super::configuration::render_configuration_card;
use super::job_journal::unanswered_technician_question;
use super::lane::{self, render_cases_along_phase_track};
use super::layout::{NavTab, PageMeta, render_page};
use super::login::ConsoleUser;
use super::marks::StatusMark;
use super::request_result::{RequestQuery, render_request_result};
use super::tiles::render_node_tiles;
use super::{case_banner, day_timeline, formatting, paused, words};
use crate::WebState;
use crate::api::{build_status, load_case_journal};
use crate::auth::Caller;
use crate::error::HttpRefusal;
use crate::extract::Query;
use crate::recent_verdicts::refresh_old_verdicts;
use crate::rounds;

/// How many of the newest cases are read for the 24-hour chart and the list of closed cases.
const CASES_READ: usize = 60;
const CLOSED_SHOWN: usize = 4;
/// The most cases whose journal is searched for a technician's question.
const JOURNALS_READ: usize = 5;

pub(crate) async fn show_overview(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Query(query): Query<RequestQuery>,
) -> Result<Markup, HttpRefusal> {
    let snapshot = web_state.last_turn.borrow().clone();
    let now = web_state.clock.now();
    let nodes = snapshot.node_summaries(|node| web_state.recent_verdicts.last_verdict(node));
    refresh_old_verdicts(&web_state, &nodes);
    let cases = web_state.archive.list_cases(CASES_READ).await?;
    let (open, closed): (Vec<Case>, Vec<Case>) = cases.into_iter().partition(Case::is_open);
    let base = web_state.base_path();
    let status = build_status(&web_state, &caller).await;
    let technician_question = find_case_and_technician_question(&web_state, &open).await;
    let call = choose_overview_banner(&web_state, &caller, &snapshot, &open, &nodes, technician_question, now);
    let round = crate::rounds::api::current_round_view(&web_state);
    let main = html! {
        (render_request_result(&web_state, query.request).await?)
        (call.markup)
        (render_service_warnings(&base, &status))
        @if let Some(round) = &round { (rounds::pages::render_round_card(&base, round, now)) }
        @if !open.is_empty() {
            section.card data-live="lane" {
                div.head { h2 { "In the pit lane" } small { (format_count(open.len(), "open case")) } }
                (render_cases_along_phase_track(&base, &open, now))
            }
        }
        section { h2.hide { "Nodes" } (render_node_tiles(&base, &nodes, paused::is_paused(&snapshot), now)) }
        div.cols {
            div {
                section.card data-live="day" { (day_timeline::render_day_timeline(&nodes, &snapshot.part_histories(), open.iter().chain(&closed), now)) }
                @if !closed.is_empty() { section.card data-live="done" { (render_recently_closed(&base, &closed, now)) } }
            }
            div { section.card {
                div data-live="held" { h2 { "Held right now" } (words::render_debts(&open, now)) }
                (words::render_manual_undo_commands(&open))
            }
            section.card data-live="cards" { @if status.red_cards > 0 {
                div.head { h2 { (StatusMark::Warning.render_inline(&format_count(status.red_cards, "red card"))) } a href={ (base) "/recovery" } { "What to mend" } }
                p { "Not every guest would come back well if its node died." }
            } }
            (render_configuration_card(&base, &caller, status.config.as_ref(), now)) }
        }
    };
    let about = PageMeta {
        title: &call.title,
        tab: NavTab::Overview,
        shape: Some(format!("overview {} {:?} {}", call.shape, round.map(|round| round.id), open.is_empty())),
    };
    Ok(render_page(&web_state, &caller, &about, main))
}

/// The banner at the top of the overview, with the most important current message.
struct OverviewBanner {
    title: String,
    /// Identifies the forms in the banner, so that the page reloads when they change.
    shape: &'static str,
    markup: Markup,
}

/// Finds the first case whose technician is waiting for an answer, with the question.
async fn find_case_and_technician_question(web_state: &WebState, open_cases: &[Case]) -> Option<(CaseId, String)> {
    let works = |case: &&Case| matches!(case.phase, Phase::HandedOver { claim: None, cancelled: None, .. });
    for case in open_cases.iter().filter(works).take(JOURNALS_READ) {
        let journal = load_case_journal(web_state, case.id).await.ok()?;
        let journal: Vec<JournalLine> = journal.into_iter().map(JournalLine::from).collect();
        if let Some(call) = unanswered_technician_question(&journal) {
            return Some((case.id, call.to_owned()));
        }
    }
    None
}

fn choose_overview_banner(
    web_state: &WebState,
    caller: &Caller,
    snapshot: &TurnSnapshot,
    open_cases: &[Case],
    nodes: &[NodeSummary],
    technician_question: Option<(CaseId, String)>,
    now: Time,
) -> OverviewBanner {
    let base = &web_state.base_path();
    let banner = |mark: StatusMark, calm: bool, title: String, text: Markup, link: Option<(String, &str)>| {
        let markup = html! {
            section class={ "call " (mark.css_class()) @if calm { " calm" } } data-live="call" {
                (mark.render_icon())
                div { h1 { (title) } p { (text) } }
                @if let Some((to, words)) = link { div.row { a class={ "btn" @if mark == StatusMark::ActionNeeded { " main" } } href=(to) { (words) } } }
            }
        };
        OverviewBanner { title, shape: "", markup }
    };
    let to_case = |case: &Case| format!("{base}/cases/{}", case.id);
    if let Some(markup) = paused::render_paused_banner(base, caller, snapshot, now) {
        return OverviewBanner { title: "pitlane is paused".to_owned(), shape: "paused", markup };
    }
    if let Some(why) = snapshot.cluster_read_error().map(|why| why.to_string()).or_else(|| snapshot.failing.clone()) {
        let text = html! {
            (words::humanize_message(&why, None, now)) ". It touches nothing until it sees again. Your guests run on without it."
            @if let Some(last) = &snapshot.last_seen { " What follows is from " (formatting::render_time_and_age(now, last.at)) "." }
        };
        return banner(StatusMark::Unknown, false, "pitlane cannot see the cluster".to_owned(), text, None);
    }
    if let Some(outage) =
        snapshot.state.outages.iter().find(|outage| outage.is_reported_or_in_recovery() && outage.over_at.is_none())
    {
        let text = html! { "Since " (formatting::render_time_and_age(now, outage.since)) ". The plan says how each guest comes back." };
        return banner(
            StatusMark::ActionNeeded,
            false,
            outage.headline(),
            text,
            Some((format!("{base}/recovery/{}", outage.node), "Follow the plan")),
        );
    }
    if let Some(case) = open_cases.iter().find(|case| case.needs_approval()) {
        let plan = snapshot.display.plans.get(&case.node);
        let text = html! { (words::to_sentence(&words::describe_case_reason(case), 200)) ". " (case_banner::approval_question(case, plan)) " Asked at " (formatting::render_time_and_age(now, case.phase.since())) "." };
        let link = Some((to_case(case), "Look at the plan and approve"));
        return banner(StatusMark::ActionNeeded, false, format!("{} waits for your approval", case.node), text, link);
    }
    // The banner prefers a case that needs a person and whose node is out of service. Next comes a technician's
    // question, and last a case whose node is still waiting to leave.
    let stuck = open_cases.iter().filter(|case| case.needs_a_person()).min_by_key(|case| !case.is_holding_node());
    if let Some(case) = stuck.filter(|case| case.is_holding_node() || technician_question.is_none()) {
        let wait = case.wait.as_ref();
        let text = html! {
            @if case.pending_cancellation().is_some() { "It was called off, and goes back as soon as nobody works on the machine. " }
            @else if let Some(wait) = wait { (words::humanize_message(&wait.to_string(), None, now)) ". " (words::describe_remedy(wait, Some(case))) }
        };
        return banner(
            StatusMark::ActionNeeded,
            false,
            format!("{} needs you", case.node),
            text,
            Some((to_case(case), "Look at the case")),
        );
    }
    if let Some((id, call)) = technician_question
        && let Some(case) = open_cases.iter().find(|case| case.id == id)
    {
        let text = html! { "“" (words::truncate_line(&call, 400)) "”" };
        let title = format!("The technician at {} needs an answer", case.node);
        return banner(StatusMark::ActionNeeded, false, title, text, Some((to_case(case), "Look at the case")));
    }
    if let Some(promise) =
        web_state.status_page.rendered.borrow().as_ref().and_then(|edition| edition.site.next_promised_post(now))
    {
        let text = html! { "Customers were promised an update by " (formatting::render_time(now, promise.by)) "." };
        return banner(
            StatusMark::ActionNeeded,
            false,
            "An incident is open".to_owned(),
            text,
            Some((format!("{base}/news"), "Post an update")),
        );
    }
    if let Some(round) = &snapshot.state.round
        && let RoundView { needs_a_person: true, waits_for: Some(wait), .. } =
            crate::rounds::api::build_round_view(web_state, round)
    {
        let text = html! { (words::humanize_message(&wait, None, now)) "." };
        let link = Some((format!("{base}/rounds/{}", round.name()), "Look at the round"));
        return banner(StatusMark::ActionNeeded, false, format!("Round {} needs you", round.name()), text, link);
    }
    if let Some(case) = open_cases.iter().find(|case| case.is_holding_node()) {
        let title = case_banner::describe_current_work(case);
        let back_by = snapshot.display.time_boxes.get(&case.id).map(|time_box| time_box.ends);
        let text = html! {
            (words::to_sentence(&words::describe_case_reason(case), 200)) ". " (lane::case_phase_label(case, case.phase.name())) " since " (formatting::render_time_and_age(now, case.phase.since())) "."
            @if let Some(at) = back_by { " Back by " (formatting::render_time(now, at)) " at the latest." }
        };
        return banner(StatusMark::Working, false, title, text, Some((to_case(case), "Watch the case")));
    }
    if let Some(holder) = &snapshot.led_by {
        let text = html! { "This instance takes requests, and shows what is stored. Nodes and plans stand on the pages of " (holder) "." };
        return banner(StatusMark::Idle, true, format!("Instance {holder} looks after the cluster"), text, None);
    }
    if nodes.is_empty() {
        let text = html! { "It looks at the cluster for the first time." };
        return banner(StatusMark::Idle, true, "pitlane has just started".to_owned(), text, None);
    }
    let away: Vec<&NodeSummary> = nodes.iter().filter(|line| line.state == NodeDisplayState::NotSeen).collect();
    if !away.is_empty() {
        let text = html! { "Proxmox says that it is offline. pitlane did not take it out." };
        let names = format_list(away.iter().map(|line| &line.name));
        return banner(StatusMark::Warning, false, format!("{names} cannot be seen"), text, None);
    }
    let title = match nodes.len() {
        1 => "The node is in service".to_owned(),
        all => format!("All {all} nodes are in service"),
    };
    let text = match open_cases.is_empty() {
        true => html! { "Nobody is needed, and nothing is held." },
        false => {
            html! { "Nobody is needed now. " (describe_waiting_cases(open_cases.len())) }
        }
    };
    banner(StatusMark::Good, true, title, text, None)
}

fn describe_waiting_cases(count: usize) -> String {
    let verbs = if count == 1 { "waits or is" } else { "wait or are" };
    format!("{} {verbs} being confirmed.", format_count(count, "case"))
}

/// Lists problems that block nothing yet but will matter later.
fn render_service_warnings(base_path: &str, status: &ServiceStatus) -> Markup {
    let config = status.config.as_ref();
    let unplaced = status.unplaced.len() + status.unplaced_more;
    let mut lines: Vec<(String, &str)> = Vec::new();
    if config.is_some_and(|config| config.refused.is_some()) {
        lines.push(("The configuration on disk is wrong; the one from before counts.".to_owned(), "/doctor"));
    }
    if config.is_some_and(|config| !config.tickets_lack.is_empty()) {
        lines.push(("The ticket system lacks something; work orders stand on the board.".to_owned(), "/doctor"));
    }
    if status.token.as_ref().is_some_and(|found| !found.lacks.is_empty()) {
        lines.push(("The token lacks rights at Proxmox.".to_owned(), "/doctor"));
    }
    if !status.pin_warnings.is_empty() {
        lines.push(("A member's pinned certificate expires soon, or was replaced.".to_owned(), "/doctor"));
    }
    if unplaced > 0 {
        let verb = if unplaced == 1 { "leads" } else { "lead" };
        lines.push((format!("{} {verb} nowhere.", format_count(unplaced, "alert")), "/alerts"));
    }
    if let Some(unreadable @ 1..) = status.unreadable {
        lines.push((format!("Deliveries of alerts that could not be read: {unreadable}."), "/alerts#unreadable"));
    }
    if !status.not_asked.is_empty() {
        lines.push((format!("Members that are not asked: {}.", format_list(status.not_asked.keys())), "/doctor"));
    }
    html! {
        div data-live="oddities" {
            @if !lines.is_empty() {
                section.card { h2 { "Know this" } ul.list.why {
                    @for (text, page) in &lines {
                        li.you { (StatusMark::Warning.render_icon()) div { b { (text) } p { a href={ (base_path) (page) } { "Show the details" } } } }
                    }
                } }
            }
        }
    }
}

fn render_recently_closed(base_path: &str, closed_cases: &[Case], now: Time) -> Markup {
    html! {
        div.head { h2 { "Done lately" } a href={ (base_path) "/reports" } { "All reports" } }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verbs_agree_with_the_number_of_waiting_cases() {
        assert_eq!(describe_waiting_cases(1), "1 case waits or is being confirmed.");
        assert_eq!(describe_waiting_cases(2), "2 cases wait or are being confirmed.");
    }
}
