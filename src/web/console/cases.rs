//! All cases, by node: open ones first.

use axum::extract::State;
use maud::{Markup, html};
use pitlane_model::case::{Case, Ending, Phase};
use pitlane_model::shown::Shown;
use pitlane_model::time::{Time, age};
use serde::Deserialize;

use super::asked::answer;
use super::frame::{Page, Tab, page};
use super::lane::{mark, station_of};
use super::login::Visitor;
use super::marks::Mark;
use super::{when, words};
use crate::Shared;
use crate::error::Refusal;
use crate::extract::Query;

const CASES_MAX: usize = 200;

#[derive(Deserialize)]
pub struct Asked {
    request: Option<String>,
    /// Part of a node's or a part's name.
    #[serde(default)]
    q: String,
}

pub async fn cases(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Query(asked): Query<Asked>,
) -> Result<Markup, Refusal> {
    let (now, base) = (shared.clock.now(), shared.base());
    let wanted = asked.q.trim().to_lowercase();
    let fits = |case: &Case| {
        wanted.is_empty()
            || case.node.as_str().to_lowercase().contains(&wanted)
            || words::subject(case).to_lowercase().contains(&wanted)
    };
    let all = shared.archive.cases(CASES_MAX).await?;
    let cut = all.len() == CASES_MAX;
    let (open, closed): (Vec<Case>, Vec<Case>) = all.into_iter().filter(fits).partition(Case::open);
    let shown = shared.shown.borrow().clone();
    let main = html! {
        (answer(&shared, asked.request).await?)
        div.head { h1 { "Cases" } form.row method="get" action={ (base) "/cases" } role="search" {
            label for="q" { "Node or part" } div.grows { input #q name="q" type="search" value=(asked.q) maxlength="100"; } button.btn { "Find" }
        } }
        section.card data-live="open" { h2 { "Open" } (open_ones(&base, &open, &shown, now)) }
        section.card { h2 { "Closed" } (closed_ones(&base, &closed, now))
            @if cut { p.dim { "The newest " (CASES_MAX) ". All: " code { "pitlane cases" } } } }
    };
    Ok(page(&shared, &who, &Page { title: "Cases", tab: Tab::Cases, shape: Some("cases".to_owned()) }, main))
}

fn open_ones(base: &str, cases: &[Case], shown: &Shown, now: Time) -> Markup {
    html! {
        @if cases.is_empty() { p.dim { "None." } }
        @else { table.stack {
            thead { tr { th scope="col" { "Node" } th scope="col" { "Why" } th scope="col" { "Where it is" } th scope="col" { "Since" } th scope="col" { "Drain" } } }
            tbody { @for case in cases { tr {
                (about(base, case))
                td { (place(case)) @if let Some(wait) = &case.wait { br; small { (words::short(&words::told(&wait.to_string(), None, now), 160)) } } }
                td { small { (when::since(now, case.phase.since())) } }
                td { small {
                    @if let Some(took) = &case.took { (when::in_text(now, &took.to_string())) }
                    @if let Some(time_box) = shown.show.time_boxes.get(&case.id) { br; "back by " (when::clock(now, time_box.ends)) }
                } }
            } } }
        } }
    }
}

fn closed_ones(base: &str, cases: &[Case], now: Time) -> Markup {
    html! {
        @if cases.is_empty() { p.dim { "None." } }
        @else { table.stack {
            thead { tr { th scope="col" { "Node" } th scope="col" { "Why" } th scope="col" { "How it ended" } th scope="col" { "Ended" } th scope="col" { "Took" } } }
            tbody { @for case in cases { tr {
                (about(base, case))
                td { (place(case)) }
                td { small { (when::clock(now, case.phase.since())) } }
                td { small { (when::span(lasted(case, now))) } }
            } } }
        } }
    }
}

fn about(base: &str, case: &Case) -> Markup {
    html! {
        th scope="row" { a href={ (base) "/cases/" (case.id) } { (case.node) } " " small { "case " (case.id) } }
        td { (words::sentence(&words::subject(case), 200)) }
    }
}

fn place(case: &Case) -> Markup {
    match &case.phase {
        Phase::Closed { ending, .. } => {
            let (mark, word) = ending_of(ending);
            mark.tag(word)
        }
        _ if case.asks_for_approval() => Mark::Person.tag("Waits for you"),
        phase => mark(case).tag(station_of(case, phase.name())),
    }
}

pub fn ending_of(ending: &Ending) -> (Mark, &'static str) {
    match ending {
        Ending::Returned => (Mark::Good, "Back in service"),
        Ending::Served => (Mark::Good, "Disk served"),
        Ending::FalseAlarm => (Mark::Quiet, "False alarm"),
        Ending::Aborted { .. } => (Mark::Stop, "Called off"),
        Ending::Retired { .. } => (Mark::Stop, "Retired"),
    }
}

/// How long it was open.
pub fn lasted(case: &Case, now: Time) -> u64 {
    let end = if case.open() { now } else { case.phase.since() };
    age(end, case.opened_at).as_secs()
}
