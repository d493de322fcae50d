//! The page of one case: who must act, the progress, what pitlane still has to undo, and the forms that the user may
//! send.

use axum::extract::State;
use axum::response::{IntoResponse, Response};
use maud::{Html, html};
use pitlane_model::api::views::CaseView;
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::conversation::SHEET_USER;
use pitlane_model::guest_watch::MoveSummary;
use pitlane_model::ids::CaseId;
use pitlane_model::journal::JournalEvent;
use pitlane_model::journal::PersonEvent;
use pitlane_model::plan::Plan;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::case_banner::CaseBanner;
use super::case_timeline::render_case_timeline;
use super::layout::{NavTab, PageMeta, render_page};
use super::login::ConsoleUser;
use super::request_result::{RequestQuery, render_request_result};
use super::{
    case_actions, case_banner, case_work, date, error_page, fault_evidence, formatting, node, paused, plan, words,
};
use crate::api::load_case_view;
use crate::auth::Caller;
use crate::conversation::build_conversation;
use crate::conversation::case_page::CaseConversation;
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};
use crate::{WebState, customers};

pub(crate) async fn show_case_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(id): Path<u64>,
    Query(query): Query<RequestQuery>,
) -> Response {
    match render_case_page(&web_state, &caller, CaseId(id), query).await {
        Ok(markup) => markup.into_response(),
        Err(refusal) => error_page::render_refusal_page(&web_state, &caller, &refusal),
    }
}

async fn render_case_page(
    web_state: &WebState,
    caller: &Caller,
    id: CaseId,
    query: RequestQuery,
) -> Result<Html, HttpRefusal> {
    let mut case_view = load_case_view(web_state, id).await?;
    case_view.objections = customers::objections::load_objections(web_state, caller, id).await;
    let case = &case_view.case;
    let now = web_state.clock.now();
    let base = web_state.base_path();
    let last = web_state.last_turn.borrow().clone();
    let approval = case.lacks_approval() && case_banner::approval_can_start_work(case);
    let plan = plan_awaiting_approval(case, &last);
    let one = std::slice::from_ref(case);
    let paused = paused::render_paused_banner(&base, caller, &last, now).filter(|_| case.is_open());
    let evidence = html! { @if case.is_open() { (fault_evidence::render_fault_evidence(case, &case_view.story, &last.part_histories(), now)) } };
    // The evidence matters while somebody decides about the case. Later it stands below the progress.
    let undecided = matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. });
    let conversation =
        CaseConversation { base_path: &base, caller, case, view: build_conversation(web_state, &case_view), now };
    let banner = CaseBanner { base_path: &base, caller, view: &case_view, plan, snapshot: &last, now };
    let main = html! {
        p { a href={ (base) "/cases" } { "Cases" } " " span.dim { "/ Case " (id) " of " } a href={ (base) "/nodes/" (case.node) } { (case.node) } }
        (render_request_result(web_state, query.request).await?)
        div.head { h1 { (words::case_heading(case)) }
            span.dim { @if case.schedule.date.is_some() { "opened " } @else { "began " } (formatting::render_time_and_age(now, case.opened_at)) @if let CaseOrigin::Person { by, .. } = &case.origin { ", asked for by " (by) }
                @if let Some(took) = case.drain_timer.filter(|timer| timer.until.is_some() && !matches!(case.phase, Phase::Draining { .. })) { ". Drain " (took) } } }
        @if let Some(paused) = &paused { (paused) } @else if !conversation.replaces_case_banner(case_view.situation.as_ref()) { (banner.render()) }
        (conversation.render_banner())
        (render_newest_note(&case_view))
        @if let Some(outage) = last.state.outages.iter().find(|outage| outage.case == Some(id) && outage.is_reported_or_in_recovery() && outage.only_failback_remains()) {
            section.card { h2 { a href={ (base) "/recovery/" (case.node) } { (last.state.outage_headline(outage)) } } }
        }
        div.cols {
            div {
                (conversation.render_card())
                @if approval { div.cards #plan { (render_plan_for_approval(case, plan, &last, now)) } }
                (case_actions::render_alternatives_to_plan(&base, caller, case))
                section.card #progress { (render_case_timeline(&case_view, now)) }
                @if !case_view.moved_guests.is_empty() { section.card { h2 { "What the guests noticed" } (super::moves::render_measured_moves(MoveSummary::of_guests(&case_view.moved_guests), &case_view.moved_guests, &[])) } }
                @if let Some(time_box) = &case_view.time_box { section.card { (case_work::render_time_left(case, time_box, now)) } }
                @if !undecided { (evidence) }
            }
            div {
                @if undecided { (evidence) }
                @if !case.needs_date() { (date::render_date_card(web_state, caller, case, now)) }
                (customers::pages::render_customers_card(web_state, caller, id).await)
                @if approval { (case_actions::render_decline_card(&base, caller, case)) }
                (case_work::render_technician_card(web_state, caller, &case_view, now))
                (crate::recovery::vendor::render_vendor_deadlines(web_state, id))
                @if !case.is_open() { section.card { h2 { "Report" } p { a href={ (base) "/cases/" (id) "/report" } { "What was done, and what anybody could notice" } } } }
                @else if !case.owed.is_settled() { section.card { h2 { "Changes to undo" } (words::render_debts(one, now)) } }
                (case_actions::render_retry_card(&base, caller, case, last.observed.pve.first.last_value()))
                (case_actions::render_secondary_case_actions(&base, caller, case, &last.observed, !approval, web_state.rules.site_features()))
            }
        }
    };
    // A tab in the background shows only its title, so the title says when somebody is needed.
    let heading = words::truncate_line(&words::case_heading(case), 70);
    let title = match conversation.banner_title().or_else(|| banner.urgent_title()) {
        Some(call) if call != heading => format!("{} · {heading}", words::truncate_line(&call, 70)),
        _ => heading,
    };
    Ok(render_page(web_state, caller, &PageMeta { title: &title, tab: NavTab::Cases }, main))
}

/// What a colleague has left for the next one who opens the case.
fn render_newest_note(view: &CaseView) -> Html {
    let newest = view.story.iter().rev().find_map(|line| match &line.note.what {
        JournalEvent::Person(PersonEvent::Remark { by, text, .. }) if by.as_str() != SHEET_USER => {
            Some((by, text, line.at))
        }
        _ => None,
    });
    html! { @if let Some((by, text, at)) = newest.filter(|_| view.case.is_open()) { section.card #note {
        div.head { h2 { "Note by " (by) } small { (formatting::render_time_and_age(view.now, at)) } }
        p.whole { (words::render_lines(text)) }
    } } }
}

/// Returns the node's current plan if it is the one that awaits approval. The hashes are compared, so that no other
/// plan appears next to the approve button.
fn plan_awaiting_approval<'a>(case: &Case, snapshot: &'a TurnSnapshot) -> Option<&'a Plan> {
    let wanted = case.approvable_plan()?;
    snapshot.display.plans.get(&case.node).filter(|plan| &plan.approval_hash() == wanted)
}

fn render_plan_for_approval(case: &Case, current_plan: Option<&Plan>, snapshot: &TurnSnapshot, now: Time) -> Html {
    html! {
        @if let Some(current_plan) = current_plan {
            section.card { (plan::render_plan(current_plan, snapshot.observed.pve.first.last_value()))
                p { small { @if case.schedule.pending_date().is_some() {
                    "You approve the effect of plan " code { (current_plan.approval_hash().short_form()) } ". Its target nodes may change until the date. If guests would be affected more, or a new warning appears, pitlane asks again."
                } @else { "You approve exactly this plan, " code { (current_plan.approval_hash().short_form()) } ". If it no longer fits, pitlane asks again." } } } }
            (plan::render_plan_warnings(&case.node, current_plan.warnings.iter(), Some(current_plan), snapshot, now))
            @if let Some(verdict) = snapshot.display.verdicts.get(&case.node) { section.card { (node::render_checks_table(&verdict.checks)) } }
        } @else {
            section.card { h2 { "There is no plan to approve now" } p {
                @if let Some(holder) = &snapshot.led_by { "Instance " (holder) " manages the cluster, and its web UI shows the plan." }
                @else if snapshot.cluster_read_error().is_some() { "The cluster cannot be read." }
                @else if paused::is_paused(snapshot) { "pitlane is paused, and plans again when it is resumed." }
                @else { "A new plan is being made." }
            } }
        }
    }
}
