//! The page of one guest: how it would come back, everything that stands in the way, and its restore test.

use axum::extract::State;
use maud::{Html, html};
use pitlane_model::api::recovery::{RecoveryAction, RecoveryQuery, RecoveryView, RestoreTestPlan};
use pitlane_model::ids::GuestId;
use pitlane_model::message::message;
use pitlane_model::recovery::CardColour;
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::{capitalize_first, format_size};
use pitlane_model::time::Time;

use super::causes::describe_finding_remedy;
use super::guest_table::{render_data_loss, render_recovery_time, render_test_result, status_mark_for_card_colour};
use super::{api, forms, restore_tests};
use crate::WebState;
use crate::auth::Caller;
use crate::console::commands::render_command_block;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::messages;
use crate::console::request_result::{RequestQuery, render_request_result};
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, words};
use crate::error::HttpRefusal;
use crate::extract::{Path, Query};

pub(super) async fn show_guest_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(guest): Path<u32>,
    Query(query): Query<RequestQuery>,
) -> Result<Html, HttpRefusal> {
    let guest = GuestId(guest);
    let base = web_state.base_path();
    let now = web_state.clock.now();
    let view = api::load_recovery_view(&web_state, &caller, &RecoveryQuery { node: None, trial: Some(guest) }).await?;
    let card = view.cards.iter().find(|card| card.guest == guest);
    let missing = || HttpRefusal::Missing(format!("guest {guest}; the page Recovery lists those that pitlane knows"));
    let name = card.map(|card| &card.name).or(view.trial.as_ref().map(|test| &test.name)).ok_or_else(missing)?;
    let main = html! {
        p { a href={ (base) "/recovery" } { "Recovery" } " " span.dim { "/ Guest " (guest) } }
        (render_request_result(&web_state, query.request).await?)
        div.head { h1 { (name) } @if let Some(card) = card { (status_mark_for_card_colour(card.colour).render_tag(card.colour.name())) } }
        @if let Some(card) = card {
            @if !card.findings.is_empty() { section.card { h2 { "What to fix" } ul.list.why { @for finding in &card.findings {
                @let mark = status_mark_for_card_colour(if finding.kind.is_red() { card.colour } else { CardColour::Yellow });
                li class=(mark.css_class()) { (mark.render_icon()) div { b { (words::to_sentence(&finding.text, 1_000)) } p { (describe_finding_remedy(finding)) "." } } }
            } } } }
            section.card { div.head { h2 { "If " (card.node) " failed now" } a href={ (base) "/recovery/" (card.node) } { "The plan for " (card.node) } }
                dl.facts {
                    dt { "Recovery method" } dd { (capitalize_first(&card.way_back.to_string())) }
                    dt { "Recovery time" } dd { (render_recovery_time(card)) }
                    dt { "Data loss" } dd { (render_data_loss(card, now)) }
                    @if let Some(loss) = card.data_loss.now.filter(|loss| Some(*loss) != card.data_loss.at_most()) {
                        dt { "Data loss right now" } dd { (formatting::format_period(loss)) }
                    }
                    dt { "Backup" } dd { (messages::format_phrase(now, &message!("{}", card.backup))) }
                    dt { "Disks" } dd { (format_size(card.disks.iter().map(|disk| disk.bytes).fold(0, u64::saturating_add))) }
                    @if let Some(owner) = &card.owner { dt { "Customer" } dd { (owner) } }
                }
            }
        }
        section.card { h2 { "Restore test" }
            @for test in view.trials.iter().filter(|test| test.guest == guest) {
                p { (render_test_result(Some(test), now)) small {
                    @if let Some(boot) = test.boot_time() { ", booted in " (formatting::format_period(boot)) }
                    ", from " (test.from) " to " (test.to)
                    @if let Some(details) = &test.automatic { " on " (details.node) } @else { ", noted by " (test.by) }
                } }
                @if let Some(reason) = test.reason() { p.whole { (words::to_sentence(reason, 1_000)) "." } }
            }
            (render_automatic_test(&base, &caller, &view, guest, now))
            @match (&view.trial, restore_tests::has_automatic_tests(&view)) {
                (Some(test_plan), true) => { details.fold.rule { summary { "Test it by hand" } (render_restore_test_steps(&base, &caller, test_plan)) } }
                (Some(test_plan), false) => { (render_restore_test_steps(&base, &caller, test_plan)) }
                (None, true) => {}
                (None, false) => { p { "No test is possible: it needs a backup of this guest, and another node on which the copy can start." } }
            }
        }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: name, tab: NavTab::Recovery }, main))
}

/// Renders the guest's running test, or else the button that starts one.
fn render_automatic_test(base_path: &str, caller: &Caller, view: &RecoveryView, guest: GuestId, now: Time) -> Html {
    let Some(schedule) = &view.tests else { return html! {} };
    let running = schedule.running.iter().find(|test| test.guest == guest);
    html! {
        div {
            @if let Some(test) = running { (restore_tests::render_running_test(test, now)) }
            @else if let Some(one) = schedule.untestable.iter().find(|one| one.guest == guest) { p.whole { "It cannot be tested automatically: " (one.reason) "." } }
            @else if schedule.enabled { p { "pitlane restores its newest backup as a copy, starts that without a network, and removes it." } }
        }
        @if schedule.enabled && running.is_none() {
            @if caller.role.has_right(AccessRight::Operate) { (forms::render_start_test_form(base_path, guest, "Test it now")) }
            (render_who_must_act(caller, AccessRight::Operate))
        }
    }
}

/// Renders the commands of a restore test. The form takes the place of the command that notes the result.
fn render_restore_test_steps(base_path: &str, caller: &Caller, test_plan: &RestoreTestPlan) -> Html {
    html! { @for step in &test_plan.steps {
        @if step.action == Some(RecoveryAction::RecordRestoreTest) {
            div.advice { p { "See in its console that it boots. Then note the “real” time that the shell printed." }
                @if caller.role.has_right(AccessRight::Operate) { (forms::render_restore_test_form(base_path, test_plan)) }
                (render_who_must_act(caller, AccessRight::Operate)) }
        } @else { (render_command_block(&step.text, &step.commands)) }
    } }
}
