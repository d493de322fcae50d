//! The first page: does somebody have to act? Who? What happens next?

use axum::extract::State;
use maud::{Markup, html};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::round::RoundView;
use pitlane_model::shown::{NodeLine, NodeState, Shown, Status, StoryLine};
use pitlane_model::time::Time;
use pitlane_model::words::{count, list};

use super::asked::{RequestQuery, answer};
use super::configuration::configuration;
use super::frame::{Page, Tab, page};
use super::job_story::open_call;
use super::lane::{self, lane};
use super::login::Visitor;
use super::marks::Mark;
use super::tiles::tiles;
use super::{case_call, day, paused, rounds, when, words};
use crate::Shared;
use crate::api::{status_of, whole_story};
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::Query;
use crate::judgements::renew;

/// Closed cases that are read: those of the last day among them, and the latest to be listed.
const CASES_READ: usize = 60;
const DONE_SHOWN: usize = 4;
/// Cases whose journal is read for what a technician asks.
const STORIES_READ: usize = 5;

pub async fn overview(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Query(asked): Query<RequestQuery>,
) -> Result<Markup, Refusal> {
    let shown = shared.shown.borrow().clone();
    let now = shared.clock.now();
    let nodes = shown.nodes(|node| shared.judgements.of(node));
    renew(&shared, &nodes);
    let cases = shared.archive.cases(CASES_READ).await?;
    let (open, closed): (Vec<Case>, Vec<Case>) = cases.into_iter().partition(Case::open);
    let base = shared.base();
    let status = status_of(&shared, &who).await;
    let asks = technician_asks(&shared, &open).await;
    let call = call(&shared, &who, &shown, &open, &nodes, asks, now);
    let round = crate::rounds::current(&shared);
    let main = html! {
        (answer(&shared, asked.request).await?)
        (call.markup)
        (oddities(&status))
        @if let Some(round) = &round { (rounds::card(&base, round, now)) }
        @if !open.is_empty() {
            section.card data-live="lane" {
                div.head { h2 { "In the pit lane" } small { (count(open.len(), "open case")) } }
                (lane(&base, &open, now))
            }
        }
        section { h2.hide { "Nodes" } (tiles(&base, &nodes, paused::is_so(&shown), now)) }
        div.cols {
            div {
                section.card data-live="day" { (day::last_day(&nodes, &shown.parts(), open.iter().chain(&closed), now)) }
                @if !closed.is_empty() { section.card data-live="done" { (done(&base, &closed, now)) } }
            }
            div { section.card {
                div data-live="held" { h2 { "Held right now" } (words::held(&open, now)) }
                (words::without_pitlane(&open))
            }
            section.card data-live="cards" { @if status.red_cards > 0 {
                div.head { h2 { (Mark::Know.say(&count(status.red_cards, "red card"))) } a href={ (base) "/recovery" } { "What to mend" } }
                p { "Not every guest would come back well if its node died." }
            } }
            (configuration(&base, &who, status.config.as_ref(), now)) }
        }
    };
    let about = Page {
        title: &call.title,
        tab: Tab::Overview,
        shape: Some(format!("overview {} {:?} {}", call.shape, round.map(|round| round.id), open.is_empty())),
    };
    Ok(page(&shared, &who, &about, main))
}

/// The one thing that matters most now.
struct Call {
    title: String,
    /// Changes with the forms in it.
    shape: &'static str,
    markup: Markup,
}

/// The first technician who waits for an answer.
async fn technician_asks(shared: &Shared, open: &[Case]) -> Option<(CaseId, String)> {
    let works = |case: &&Case| matches!(case.phase, Phase::HandedOver { claim: None, cancelled: None, .. });
    for case in open.iter().filter(works).take(STORIES_READ) {
        let story = whole_story(shared, case.id).await.ok()?;
        let story: Vec<StoryLine> = story.into_iter().map(StoryLine::from).collect();
        if let Some(call) = open_call(&story) {
            return Some((case.id, call.to_owned()));
        }
    }
    None
}

fn call(
    shared: &Shared,
    who: &Who,
    shown: &Shown,
    open: &[Case],
    nodes: &[NodeLine],
    asks: Option<(CaseId, String)>,
    now: Time,
) -> Call {
    let base = &shared.base();
    let banner = |mark: Mark, calm: bool, title: String, text: Markup, link: Option<(String, &str)>| {
        let markup = html! {
            section class={ "call " (mark.class()) @if calm { " calm" } } data-live="call" {
                (mark.icon())
                div { h1 { (title) } p { (text) } }
                @if let Some((to, words)) = link { div.row { a class={ "btn" @if mark == Mark::Person { " main" } } href=(to) { (words) } } }
            }
        };
        Call { title, shape: "", markup }
    };
    let to_case = |case: &Case| format!("{base}/cases/{}", case.id);
    if let Some(markup) = paused::banner(base, who, shown, now) {
        return Call { title: "pitlane is paused".to_owned(), shape: "paused", markup };
    }
    if let Some(why) = shown.blind().map(|why| why.to_string()).or_else(|| shown.failing.clone()) {
        let text = html! {
            (words::told(&why, None, now)) ". It touches nothing until it sees again. Your guests run on without it."
            @if let Some(last) = &shown.last_seen { " What follows is from " (when::since(now, last.at)) "." }
        };
        return banner(Mark::Blind, false, "pitlane cannot see the cluster".to_owned(), text, None);
    }
    if let Some(outage) =
        shown.state.outages.iter().find(|outage| outage.is_shown() && outage.over_at.is_none())
    {
        let text =
            html! { "Since " (when::since(now, outage.since)) ". The plan says how each guest comes back." };
        return banner(
            Mark::Person,
            false,
            outage.headline(),
            text,
            Some((format!("{base}/recovery/{}", outage.node), "Follow the plan")),
        );
    }
    if let Some(case) = open.iter().find(|case| case.asks_for_approval()) {
        let plan = shown.show.plans.get(&case.node);
        let text = html! { (words::sentence(&words::subject(case), 200)) ". " (case_call::question(case, plan)) " Asked at " (when::since(now, case.phase.since())) "." };
        let link = Some((to_case(case), "Look at the plan and approve"));
        return banner(Mark::Person, false, format!("{} waits for your approval", case.node), text, link);
    }
    // A node that is out, and its technician, come before a node that waits to leave.
    let stuck = open.iter().filter(|case| case.needs_a_person()).min_by_key(|case| !case.holds_the_node());
    if let Some(case) = stuck.filter(|case| case.holds_the_node() || asks.is_none()) {
        let wait = case.wait.as_ref();
        let text = html! {
            @if case.called_off().is_some() { "It was called off, and goes back as soon as nobody works on the machine. " }
            @else if let Some(wait) = wait { (words::told(&wait.to_string(), None, now)) ". " (words::remedy(wait, Some(case))) }
        };
        return banner(
            Mark::Person,
            false,
            format!("{} needs you", case.node),
            text,
            Some((to_case(case), "Look at the case")),
        );
    }
    if let Some((id, call)) = asks
        && let Some(case) = open.iter().find(|case| case.id == id)
    {
        let text = html! { "“" (words::short(&call, 400)) "”" };
        let title = format!("The technician at {} needs an answer", case.node);
        return banner(Mark::Person, false, title, text, Some((to_case(case), "Look at the case")));
    }
    if let Some(promise) =
        shared.status_page.edition.borrow().as_ref().and_then(|edition| edition.site.next_post(now))
    {
        let text = html! { "Customers were promised an update by " (when::clock(now, promise.by)) "." };
        return banner(
            Mark::Person,
            false,
            "An incident is open".to_owned(),
            text,
            Some((format!("{base}/news"), "Post an update")),
        );
    }
    if let Some(round) = &shown.state.round
        && let RoundView { needs_a_person: true, waits_for: Some(wait), .. } =
            crate::rounds::view(shared, round)
    {
        let text = html! { (words::told(&wait, None, now)) "." };
        let link = Some((format!("{base}/rounds/{}", round.name()), "Look at the round"));
        return banner(Mark::Person, false, format!("Round {} needs you", round.name()), text, link);
    }
    if let Some(case) = open.iter().find(|case| case.holds_the_node()) {
        let title = case_call::at_work(case);
        let back_by = shown.show.time_boxes.get(&case.id).map(|time_box| time_box.ends);
        let text = html! {
            (words::sentence(&words::subject(case), 200)) ". " (lane::station_of(case, case.phase.name())) " since " (when::since(now, case.phase.since())) "."
            @if let Some(at) = back_by { " Back by " (when::clock(now, at)) " at the latest." }
        };
        return banner(Mark::Work, false, title, text, Some((to_case(case), "Watch the case")));
    }
    if let Some(holder) = &shown.led_by {
        let text = html! { "This instance takes requests, and shows what is stored. Nodes and plans stand on the pages of " (holder) "." };
        return banner(Mark::Quiet, true, format!("Instance {holder} looks after the cluster"), text, None);
    }
    if nodes.is_empty() {
        let text = html! { "It looks at the cluster for the first time." };
        return banner(Mark::Quiet, true, "pitlane has just started".to_owned(), text, None);
    }
    let away: Vec<&NodeLine> = nodes.iter().filter(|line| line.state == NodeState::NotSeen).collect();
    if !away.is_empty() {
        let text = html! { "Proxmox says that it is offline. pitlane did not take it out." };
        let names = list(away.iter().map(|line| &line.name));
        return banner(Mark::Know, false, format!("{names} cannot be seen"), text, None);
    }
    let title = match nodes.len() {
        1 => "The node is in service".to_owned(),
        all => format!("All {all} nodes are in service"),
    };
    let text = match open.is_empty() {
        true => html! { "Nobody is needed, and nothing is held." },
        false => {
            html! { "Nobody is needed now. " (count(open.len(), "case")) " waits or is being confirmed." }
        }
    };
    banner(Mark::Good, true, title, text, None)
}

/// What does not stop anything now, and will be missed one day.
fn oddities(status: &Status) -> Markup {
    let config = status.config.as_ref();
    let unplaced = status.unplaced.len() + status.unplaced_more;
    let mut lines: Vec<(String, &str)> = Vec::new();
    if config.is_some_and(|config| config.refused.is_some()) {
        lines.push((
            "The configuration on disk is wrong; the one from before counts.".to_owned(),
            "pitlane config check",
        ));
    }
    if config.is_some_and(|config| !config.tickets_lack.is_empty()) {
        lines.push((
            "The ticket system lacks something; work orders stand on the board.".to_owned(),
            "pitlane status",
        ));
    }
    if status.token.as_ref().is_some_and(|found| !found.lacks.is_empty()) {
        lines.push(("The token lacks rights at Proxmox.".to_owned(), "pitlane status"));
    }
    if !status.pin_warnings.is_empty() {
        lines.push((
            "A member's pinned certificate expires soon, or was replaced.".to_owned(),
            "pitlane status",
        ));
    }
    if unplaced > 0 {
        lines.push((format!("{} lead nowhere.", count(unplaced, "alert")), "pitlane alerts"));
    }
    if let Some(unreadable @ 1..) = status.unreadable {
        lines.push((
            format!("Deliveries of alerts that could not be read: {unreadable}."),
            "pitlane alerts --unreadable",
        ));
    }
    if !status.not_asked.is_empty() {
        lines.push((
            format!("Members that are not asked: {}.", list(status.not_asked.keys())),
            "pitlane status",
        ));
    }
    html! {
        div data-live="oddities" {
            @if !lines.is_empty() {
                section.card { h2 { "Know this" } ul.list.why {
                    @for (text, command) in &lines {
                        li.you { (Mark::Know.icon()) div { b { (text) } p { "More: " code { (command) } } } }
                    }
                } }
            }
        }
    }
}

fn done(base: &str, closed: &[Case], now: Time) -> Markup {
    html! {
        div.head { h2 { "Done lately" } a href={ (base) "/reports" } { "All reports" } }
        ul.list {
            @for case in closed.iter().take(DONE_SHOWN) {
                @let ending = match &case.phase { Phase::Closed { ending, .. } => ending.to_string(), _ => String::new() };
                li.head {
                    span { b { a href={ (base) "/cases/" (case.id) } { (case.node) } } " " (words::subject(case))
                        br; small { (words::sentence(&ending, 200)) } }
                    small { (when::day(now, case.phase.since())) }
                }
            }
        }
    }
}
