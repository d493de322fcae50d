//! The pages of rounds: the list, and one round with its plan, its nodes and its report.

use axum::Router;
use axum::extract::State;
use axum::routing::{get, post};
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::round::{NodeProgress, RoundEnding, RoundPlan, RoundReport, RoundView};
use pitlane_model::time::{Period, Time};
use pitlane_model::words::{count, list, upper};

use super::asked::{RequestQuery, answer};
use super::frame::{Page, Tab, page};
use super::login::Visitor;
use super::marks::Mark;
use super::{paused, round_forms, when, words};
use crate::error::Refusal;
use crate::extract::{Path, Query};
use crate::{Shared, rounds};

pub fn routes() -> Router<Shared> {
    Router::new()
        .route("/rounds", get(all).post(round_forms::start))
        .route("/rounds/{round}", get(one))
        .route("/rounds/{round}/{ask}", post(round_forms::about_round))
}

async fn all(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Query(asked): Query<RequestQuery>,
) -> Result<Markup, Refusal> {
    let (all, base, now) = (rounds::list(&shared).await?, shared.base(), shared.clock.now());
    let idle = all.iter().all(|round| round.end.is_some());
    let main = html! {
        (answer(&shared, asked.request).await?)
        div { h1 { "Rounds" } p.dim { "A round updates or reboots the nodes one after the other. Guests move away before, and come home after each node." } }
        @if !shared.rules.rounds.allowed { section.card { p { "Rounds need a key of their own: " code { "hand.work_key" } ", as in " code { "docs/ROUNDS-ACCESS.md" } "." } } }
        @else if idle && who.role.may(Right::Operate) { (round_forms::new_round(&shared, all.first().map(|last| &last.file))) }
        @for round in &all { (card(&base, round, now)) }
    };
    Ok(page(
        &shared,
        &who,
        &Page { title: "Rounds", tab: Tab::Rounds, shape: Some(format!("rounds {} {idle}", all.len())) },
        main,
    ))
}

/// One line and one lane.
pub fn card(base: &str, round: &RoundView, now: Time) -> Markup {
    html! {
        section.card data-live=(round.id) {
            div.head { h2 { a href={ (base) "/rounds/" (round.id) } { "Round " (when::in_text(now, &round.line)) } }
                small { (round.file.work_in_words()) ", " (when::day(now, round.started_at)) } }
            ol.row { @for line in &round.nodes { li { (mark(line).tag(&format!("{} {}", line.node, line.state))) } } }
        }
    }
}

async fn one(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path(name): Path<String>,
    Query(asked): Query<RequestQuery>,
) -> Result<Markup, Refusal> {
    let (stored, base, now) = (rounds::named(&shared, &name).await?, shared.base(), shared.clock.now());
    let (round, shown) = (rounds::view(&shared, &stored), shared.shown.borrow().clone());
    let runs = round.end.is_none();
    let paused = paused::banner(&base, &who, &shown, now).filter(|_| runs);
    let state = match round.end.as_ref().map(|end| end.how) {
        Some(RoundEnding::Finished) => Mark::Good,
        Some(RoundEnding::Refused) => Mark::Stop,
        Some(RoundEnding::Stopped) => Mark::Quiet,
        None if round.needs_a_person => Mark::Person,
        None => Mark::Work,
    };
    let plan = round.plan.as_ref().map(|found| plan(&round, found)).unwrap_or_default();
    let nodes = html! { section.card data-live="nodes" { (nodes(&base, &round, now)) } };
    let main = html! {
        p { a href={ (base) "/rounds" } { "Rounds" } " " span.dim { "/ " (round.file.work_in_words()) ", started by " (stored.by) " " (when::since(now, round.started_at)) } }
        (answer(&shared, asked.request).await?)
        @if let Some(banner) = &paused { (banner) }
        section class={ "call " (state.class()) @if !runs { " calm" } } {
            (state.icon())
            div data-live="call" { h1 { (when::in_text(now, &round.line)) }
                @if let Some(wait) = &round.waits_for { p { (words::told(wait, None, now)) "." } }
                @if let Some(remedy) = round.remedy.as_ref().filter(|_| round.to_approve.is_none()) { p { small { (remedy) } } } }
            (round_forms::go_on(&base, &who, &round))
        }
        div.cols {
            div {
                @if round.to_approve.is_some() || round.is_refused() { (plan) (nodes) } @else { (nodes) (plan) }
                @if !runs && !round.is_refused() { (report(&rounds::report_of(&shared, &stored).await?, now)) }
            }
            div {
                @if runs && who.role.may(Right::Operate) { (round_forms::steer(&base, &round)) }
                section.card data-live="story" { h2 { "What happened" } ol.list { @for line in round.story.iter().rev() {
                    li { small { (when::clock(now, line.at)) } p { (when::in_text(now, &line.text)) } }
                } } }
            }
        }
    };
    let shape = runs.then(|| {
        format!(
            "round {state:?} {:?} {} {} {}",
            round.to_approve,
            round.plan.is_some(),
            round.halted,
            paused.is_some()
        )
    });
    Ok(page(
        &shared,
        &who,
        &Page { title: &format!("Round {}", round.file.round), tab: Tab::Rounds, shape },
        main,
    ))
}

fn mark(line: &NodeProgress) -> Mark {
    match line.state.as_str() {
        "done" => Mark::Good,
        "stuck" => Mark::Person,
        "waits" => Mark::Later,
        "skipped" | "left" => Mark::Quiet,
        _ => Mark::Work,
    }
}

fn nodes(base: &str, round: &RoundView, now: Time) -> Markup {
    html! {
        h2 { "Nodes, in their order" }
        ol.list.why { @for line in &round.nodes { li class=(mark(line).class()) { (mark(line).icon()) div {
            div.head { b { (line.node) " " (line.state) } @if let Some(case) = line.case { a href={ (base) "/cases/" (case) } { "Case " (case) } } }
            p { (words::told(&line.text, None, now)) }
            (output(&line.lines))
        } } } }
    }
}

/// The last lines of a job that failed.
pub fn output(lines: &[String]) -> Markup {
    html! { @if !lines.is_empty() { pre tabindex="0" { (lines.join("\n")) } } }
}

fn plan(round: &RoundView, plan: &RoundPlan) -> Markup {
    let (file, first) = (&round.file, &round.file.first);
    let lines = plan
        .refusals
        .iter()
        .map(|text| (Mark::Stop, text))
        .chain(plan.warnings.iter().map(|text| (Mark::Know, text)));
    html! {
        section.card { h2 { "The plan" }
            dl.facts {
                dt { "Guests" } dd { (upper(&plan.downtime.in_words())) }
                dt { "Hours" } dd { (file.when.as_ref().map_or("Any", |name| name.as_str())) }
                dt { "First" } dd { (count(first.nodes, "node")) ", watched with guests for " (first.soak) }
                @if let Some(hash) = &plan.script { dt { "Script" } dd { code { (hash) } } }
                @if !plan.removals.is_empty() { dt { "Removed" } dd { (list(&plan.removals)) } }
            }
            @if !plan.refusals.is_empty() || !plan.warnings.is_empty() {
                ul.list.why { @for (mark, text) in lines { li class=(mark.class()) { (mark.icon()) span.whole { (text) } } } }
            }
            @if !plan.packages.is_empty() { details.fold { summary { (count(plan.packages.len(), "package")) }
                ul { @for (name, version) in &plan.packages { li { code.whole { (name) " " (version) } } } } } }
            @if let Some(hash) = &round.to_approve { p { small {
                "You approve plan " code { (hash.short()) } " for all nodes. Each is judged again before it leaves. For a new kind of downtime, pitlane asks again."
            } } }
        }
    }
}

fn report(report: &RoundReport, now: Time) -> Markup {
    let span = |took: Period| if took.0.is_zero() { "no".to_owned() } else { when::span(took.0.as_secs()) };
    html! {
        @if !report.guests.is_empty() { section.card { h2 { "What each guest went through" } table.stack {
            thead { tr { th { "Guest" } th { "Moving live" } th { "Restarting" } th { "Off" } } }
            tbody { @for one in &report.guests { tr { th { (one.name) " " small { (one.guest) } }
                td data-of="Moving live" { (span(one.locked)) } td data-of="Restarting" { (span(one.restarting)) } td data-of="Off" { (span(one.off)) }
            } } }
        } } }
        @if !report.refused.is_empty() { section.card { h2 { "Refused or delayed" } ul.list { @for text in &report.refused { li { p { (when::in_text(now, text)) } } } } } }
    }
}
