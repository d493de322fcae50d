//! The page of one guest: how it would come back, everything that stands in the way, and its restore test.

use axum::extract::State;
use maud::{Markup, html};
use pitlane_model::api::access::AccessRight;
use pitlane_model::ids::GuestId;
use pitlane_model::recovery::{CardColour, RecoveryAction, RecoveryQuery, RestoreTestPlan};
use pitlane_model::text::words::{capitalize_first, format_size};

use super::causes::describe_finding_remedy;
use super::guest_table::{render_data_loss, render_recovery_time, render_test_result, status_mark_for_card_colour};
use super::{api, forms};
use crate::WebState;
use crate::auth::Caller;
use crate::console::commands::render_command_block;
use crate::console::layout::{NavTab, PageMeta, render_page};
use crate::console::login::ConsoleUser;
use crate::console::roles::render_who_must_act;
use crate::console::{formatting, words};
use crate::error::HttpRefusal;
use crate::extract::Path;

pub(super) async fn show_guest_page(
    State(web_state): State<WebState>,
    ConsoleUser(caller): ConsoleUser,
    Path(guest): Path<u32>,
) -> Result<Markup, HttpRefusal> {
    let (guest, base, now) = (GuestId(guest), web_state.base_path(), web_state.clock.now());
    let view = api::load_recovery_view(&web_state, &caller, &RecoveryQuery { node: None, trial: Some(guest) }).await?;
    let card = view.cards.iter().find(|card| card.guest == guest);
    let missing = || HttpRefusal::Missing(format!("guest {guest}; the page Recovery lists those that pitlane knows"));
    let name = card.map(|card| &card.name).or(view.trial.as_ref().map(|test| &test.name)).ok_or_else(missing)?;
    let main = html! {
        p { a href={ (base) "/recovery" } { "Recovery" } " " span.dim { "/ Guest " (guest) } }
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
                    dt { "Backup" } dd { (formatting::humanize_times(now, &card.backup.to_string())) }
                    dt { "Disks" } dd { (format_size(card.disks.iter().map(|disk| disk.bytes).fold(0, u64::saturating_add))) }
                    @if let Some(owner) = &card.owner { dt { "Customer" } dd { (owner) } }
                }
            }
        }
        section.card { h2 { "Restore test" }
            @for test in view.trials.iter().filter(|test| test.guest == guest) {
                p { (render_test_result(Some(test), now)) small { ", from " (test.from) " to " (test.to) ", noted by " (test.by) } }
            }
            @if let Some(test_plan) = &view.trial { (render_restore_test_steps(&base, &caller, test_plan)) }
            @else { p { "No test is possible: it needs a backup of this guest, and another node on which the copy can start." } }
        }
    };
    Ok(render_page(&web_state, &caller, &PageMeta { title: name, tab: NavTab::Recovery, shape: None }, main))
}

/// Renders the commands of a restore test. The form takes the place of the command that notes the result.
fn render_restore_test_steps(base_path: &str, caller: &Caller, test_plan: &RestoreTestPlan) -> Markup {
    html! { @for step in &test_plan.steps {
        @if step.action == Some(RecoveryAction::RecordRestoreTest) {
            div.advice { p { "See in its console that it boots. Then note the “real” time that the shell printed." }
                @if caller.role.has_right(AccessRight::Operate) { (forms::render_restore_test_form(base_path, test_plan)) }
                (render_who_must_act(caller, AccessRight::Operate)) }
        } @else { (render_command_block(&step.text, &step.commands)) }
    } }
}
