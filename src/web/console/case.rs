//! One case: who must act, how far it is, what is held, and the forms of those who may ask.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use pitlane_model::case::{Case, Origin};
use pitlane_model::ids::CaseId;
use pitlane_model::plan::Plan;
use pitlane_model::shown::Shown;
use pitlane_model::time::Time;

use super::asked::{RequestQuery, answer};
use super::frame::{Page, Tab, page};
use super::login::Visitor;
use super::run::run;
use super::{
    belief, case_asks, case_call, case_work, customers, date, node, paused, plan, refused, when, words,
};
use crate::Shared;
use crate::api::view;
use crate::auth::Who;
use crate::error::Refusal;
use crate::extract::{Path, Query};
use crate::photos;

pub async fn case(
    State(shared): State<Shared>,
    Visitor(who): Visitor,
    Path(id): Path<u64>,
    Query(asked): Query<RequestQuery>,
) -> Response {
    match shown(&shared, &who, CaseId(id), asked).await {
        Ok(markup) => markup.into_response(),
        Err(refusal) => refused::within(&shared, &who, &refusal),
    }
}

async fn shown(shared: &Shared, who: &Who, id: CaseId, asked: RequestQuery) -> Result<Markup, Refusal> {
    let seen = view(shared, id).await?;
    let (case, now, base) = (&seen.case, shared.clock.now(), shared.base());
    let last = shared.shown.borrow().clone();
    let approval = case.awaits_approval().is_some() && case_call::can_begin(case);
    let plan = wanted_plan(case, &last);
    let one = std::slice::from_ref(case);
    let paused = paused::banner(&base, who, &last, now).filter(|_| case.open());
    let the_run = html! { section.card data-live="run" { (run(&seen, now)) } };
    let main = html! {
        p { a href={ (base) "/cases" } { "Cases" } " " span.dim { "/ Case " (id) } }
        (answer(shared, asked.request).await?)
        div.head { h1 { (case.node) ": " (words::subject(case)) }
            span.dim { @if case.schedule.date.is_some() { "planned " } @else { "began " } (when::since(now, case.opened_at)) @if let Origin::Person { by, .. } = &case.origin { ", asked for by " (by) }
                @if let Some(took) = case.took.filter(|took| took.until.is_some()) { ". Drain " (took) } } }
        @if let Some(banner) = &paused { (banner) } @else { (case_call::call(&base, who, &seen, plan, now)) }
        @if let Some(outage) = last.state.outages.iter().find(|outage| outage.case == Some(id) && outage.is_shown()) {
            section.card { h2 { a href={ (base) "/recovery/" (case.node) } { (outage.headline()) } } }
        }
        div.cols {
            div {
                @if approval { (what_is_approved(case, plan, &last, now)) } @else { (the_run) }
                @if let Some(time_box) = &seen.time_box { section.card data-live="box" { (case_work::left(case, time_box, now)) } }
            }
            div {
                @if case.open() { (belief::why(case, &seen.story, &last.parts(), now)) }
                (date::card(shared, who, case, now))
                (customers::card(shared, who, id).await)
                @if approval { (case_asks::not_now(&base, who, case)) }
                @else if paused.is_some() && case_asks::may_be_called_off(who, case) {
                    details.fold.card { summary { "Call it off" } (case_asks::call_off(&base, case, "")) }
                }
                @if approval { (the_run) }
                (case_work::technician(shared, who, &seen, now))
                (super::vendor::card(shared, who, case))
                (photos(&base, id, &photos::of(shared, id)))
                @if !case.open() { section.card { h2 { "Report" } p { a href={ (base) "/cases/" (id) "/report" } { "What was done, and what anybody could notice" } } } }
                @else if !case.owed.nothing() { section.card {
                    div data-live="held" { h2 { "Held right now" } (words::held(one, now)) }
                    (words::without_pitlane(one))
                } }
                (case_asks::more(&base, who, case))
            }
        }
    };
    let (off, planned, dated) = (case.called_off().is_some(), plan.is_some(), case.schedule.date.is_some());
    let shape = format!("case {} {approval} {planned} {dated} {off} {}", case.phase.name(), paused.is_some());
    let title = format!("{}: {}", case.node, words::short(&words::subject(case), 60));
    Ok(page(shared, who, &Page { title: &title, tab: Tab::Cases, shape: Some(shape) }, main))
}

/// Only the very plan that the case waits with: another one is not shown beside its button.
fn wanted_plan<'a>(case: &Case, shown: &'a Shown) -> Option<&'a Plan> {
    let wanted = case.awaits_approval()?;
    shown.show.plans.get(&case.node).filter(|plan| &plan.hash() == wanted)
}

fn what_is_approved(case: &Case, found: Option<&Plan>, shown: &Shown, now: Time) -> Markup {
    html! {
        @if let Some(found) = found {
            section.card { (plan::plan(found, shown.observed.pve.first.any_age()))
                p { small { @if case.schedule.awaited().is_some() {
                    "You approve the effect of plan " code { (found.hash().short()) } ". Its targets may change until the date. For more harm or a new warning, pitlane asks again."
                } @else { "You approve exactly this plan, " code { (found.hash().short()) } ". If it no longer fits, pitlane asks again." } } } }
            (plan::warnings(&case.node, found.warnings.iter(), shown, now))
            @if let Some(verdict) = shown.show.verdicts.get(&case.node) { section.card { (node::folded(&verdict.checks)) } }
        } @else {
            section.card { h2 { "There is no plan to approve now" } p {
                @if let Some(holder) = &shown.led_by { "Instance " (holder) " looks after the cluster, and its pages show the plan." }
                @else if shown.blind().is_some() { "The cluster cannot be seen." }
                @else if paused::is_so(shown) { "pitlane is paused, and plans again when it goes on." }
                @else { "It is being made anew. Look again in a moment." }
            } }
        }
    }
}

fn photos(base: &str, case: CaseId, names: &[String]) -> Markup {
    html! {
        @if !names.is_empty() {
            section.card { h2 { "Photos" } div.row { @for (n, name) in names.iter().enumerate() {
                @let address = format!("{base}/cases/{case}/photos/{name}");
                a href=(address) { img.photo src=(address) alt={ "Photo " (n + 1) } loading="lazy"; }
            } } }
        }
    }
}
