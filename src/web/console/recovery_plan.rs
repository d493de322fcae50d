//! The plan of one node: on the day, or to be printed before it.

use std::hash::{DefaultHasher, Hash, Hasher};

use axum::extract::State;
use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{Advice, LineState, LineView, RecoveryPlan, RecoveryQuery};
use pitlane_model::time::Time;
use pitlane_model::words::upper;

use super::asked::{RequestQuery, answer};
use super::frame::{Page, Tab, page};
use super::login::Visitor;
use super::marks::Mark;
use super::{recovery, recovery_forms, when};
use crate::Shared;
use crate::error::Refusal;
use crate::extract::{Path, Query};

pub async fn show(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path(node): Path<NodeName>,
    Query(asked): Query<RequestQuery>,
) -> Result<Markup, Refusal> {
    let view = crate::recovery::view(&shared, &who, &RecoveryQuery { node: Some(node.clone()), trial: None })
        .await?;
    let plan = view.plan.as_ref().ok_or_else(|| Refusal::Missing(format!("node {node}")))?;
    let (base, now, real) = (shared.base(), shared.clock.now(), plan.since.is_some());
    let forms = (real && who.role.may(Right::Operate)).then(|| format!("{base}/recovery/{node}"));
    let urgent = (real || plan.offline) && plan.lines.iter().any(|line| line.state.is_open());
    let state = if urgent { Mark::Person } else { Mark::Quiet };
    let main = html! {
        p { a href={ (base) "/recovery" } { "Recovery" } " " span.dim { "/ " (node) } }
        (answer(&shared, asked.request).await?)
        section class={ "call " (state.class()) @if !urgent { " calm" } } { (state.icon())
            div data-live="call" { h1 { (plan.headline) } p {
                @if let Some(since) = plan.since { "Since " (when::since(now, since)) ". " }
                @else { "As of " (when::date(plan.at)) ", " (when::clock(now, plan.at)) ". Print it: on the day, pitlane may be down, too. " }
                @if let Some(case) = plan.case { a href={ (base) "/cases/" (case) } { "Case " (case) } }
            } }
        }
        @if !real { (recovery::findings(&view)) }
        @if !plan.first.is_empty() { section.card { h2 { "First" }
            @for step in &plan.first { (advice(step)) }
            @if let Some(address) = forms.as_ref().filter(|_| !plan.begun) { (recovery_forms::begin(address)) }
        } }
        @if !plan.witnesses.is_empty() { section.card { div data-live="proof" { (witnesses(plan)) }
            @if let Some(address) = forms.as_ref().filter(|_| plan.witnesses.iter().all(|one| !one.proves)) { (recovery_forms::off(address)) }
        } }
        @if !plan.lines.is_empty() { section.card { h2 { "The guests, in their order" } ol.list.why { @for one in &plan.lines { (line(one, forms.as_deref(), now)) } } } }
        @if !plan.home.is_empty() { section.card { h2 { "The way home" } @for step in &plan.home { (advice(step)) } } }
        @if !real { (recovery::cards(&base, &view.cards, now)) }
        @if who.role.may(Right::Operate) { (recovery_forms::more(&format!("{base}/recovery/{node}"), real)) }
    };
    Ok(page(
        &shared,
        &who,
        &Page { title: &plan.headline, tab: Tab::Recovery, shape: real.then(|| shape(plan)) },
        main,
    ))
}

/// Commands are not renewed in place, which would end a selection. The page is loaded anew when one changes.
fn shape(plan: &RecoveryPlan) -> String {
    let mut hasher = DefaultHasher::new();
    for step in plan.lines.iter().flat_map(|line| &line.todo).chain(&plan.first).chain(&plan.home) {
        (&step.text, &step.commands).hash(&mut hasher);
    }
    format!("recovery {:x}", hasher.finish())
}

pub fn advice(advice: &Advice) -> Markup {
    html! { div.advice { p.whole { (advice.text) } @if !advice.commands.is_empty() { pre { (advice.commands.join("\n")) "\n" } } } }
}

fn witnesses(plan: &RecoveryPlan) -> Markup {
    html! {
        h2 { "Proof that the guests do not run on " (plan.node) }
        table.stack { thead { tr { th { "Witness" } th { "Counts" } th { "Why" } } } tbody { @for one in &plan.witnesses { tr {
            th scope="row" { (upper(&one.witness)) }
            td { @if one.proves { (Mark::Good.tag("proof")) } @else { (Mark::Quiet.tag("no proof")) } }
            td { (one.says) }
        } } } }
    }
}

fn line(line: &LineView, forms: Option<&str>, now: Time) -> Markup {
    let mark = match line.state {
        LineState::Waits => Mark::Later,
        LineState::Ready => Mark::Person,
        LineState::LeftToHa | LineState::UnderWay => Mark::Work,
        LineState::NoWay => Mark::Stop,
        LineState::Done => Mark::Good,
        LineState::Skipped => Mark::Quiet,
    };
    html! { li class=(mark.class()) { (mark.icon()) div {
        div data-live={ "guest-" (line.guest) } {
            div.head { b { (line.name) " " small { (line.guest) @if let Some(owner) = &line.owner { ", " (owner) } } ": " (line.way) } span.say { (line.state.name()) } }
            p { (when::in_text(now, &line.times())) }
            @for note in &line.notes { p { (upper(note)) "." } }
        }
        @if let Some(todo) = &line.todo { (advice(todo)) }
        @if let Some(address) = forms.filter(|_| line.state.is_open()) { (recovery_forms::mark(address, line)) }
    } } }
}
