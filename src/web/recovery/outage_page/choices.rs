//! The ways that are left for a guest that pitlane cannot bring back, each with its consequence.

use maud::{Html, html};
use pitlane_model::api::recovery::{GuestExecutionView, GuestRestoreView, RecoveryAction};
use pitlane_model::on_off::OnOff;
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::{Period, Time, age_at};

use super::OutagePage;
use super::guests::format_notes;
use crate::console::commands::render_command_block;
use crate::console::formatting::{self, format_period};
use crate::console::messages;
use crate::recovery::forms::render_guest_restore_outcome_form;
use crate::recovery::power::{may_switch_power, render_power_on_button};

/// Whether no backup, replica or shared disk can bring the guest back.
pub(super) fn is_unrecoverable(line: &GuestRestoreView) -> bool {
    line.todo.as_ref().is_some_and(|todo| todo.action == Some(RecoveryAction::SkipGuest))
}

/// Whether the order would be accepted, and the node is not on already.
pub(super) fn may_start_node(page: &OutagePage<'_>) -> bool {
    let is_on = page.plan.power.as_ref().is_some_and(|power| power.state == Some(OnOff::On));
    page.may_operate() && may_switch_power(page.plan, OnOff::On) && !is_on
}

pub(super) fn render_choices(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let commands = line.todo.as_ref().map(|todo| render_command_block(&todo.text, &todo.commands));
    if let Some(GuestExecutionView::Failed { lines: log, .. }) = &line.execution {
        return html! {
            @if page.may_operate() { div.under.side { (render_retry_cards(page, line)) (render_skip_card(page, line)) } }
            div.under {
                @if !log.is_empty() { details.fold.advice { summary { "The end of its log" } pre { (log.join("\n")) } } }
                @if let Some(commands) = commands { details.fold { summary { "Go on by hand" } (commands) } }
            }
        };
    }
    if is_unrecoverable(line) {
        return html! {
            div.under.side { (render_repair_card(page, line)) (render_skip_card(page, line)) }
            div.under {
                @for note in format_notes(line, page.now) { p { small { (note) } } }
                @if page.may_operate() && !page.forms.is_on_offline_node(line.guest) { details.fold { summary { "I have brought it back myself" }
                    (page.forms.render_guest_form("done", line.guest, html! {
                        p { "pitlane counts it as back, and does nothing more for it." } button.btn { "It is back" }
                    }))
                } }
            }
        };
    }
    html! { div.under { div.card id={ "commands-" (line.guest) } { h3 { "Bring it back by hand" }
        p { "The plan: " (line.way) ". Lost: " (messages::format_phrase(page.now, &line.lost)) "." }
        @for note in format_notes(line, page.now) { p.dim { (note) } }
        @if let Some(commands) = commands { (commands) }
        @if page.may_operate() { (render_guest_restore_outcome_form(&page.forms, line)) }
    } } }
}

/// The one button of a guest in a list.
pub(super) fn render_first_choice(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let starts_with_node = page.plan.power.as_ref().is_some_and(|power| power.on.guests.contains(&line.guest));
    match &line.execution {
        Some(GuestExecutionView::Failed { .. }) if page.may_operate() => render_retry_button(page, line, "btn whole"),
        _ if is_unrecoverable(line) && starts_with_node && may_start_node(page) => {
            render_power_on_button(&page.forms, "btn whole")
        }
        // A browser opens the fold that holds the target of a link.
        _ if is_unrecoverable(line) && page.may_operate() => {
            html! { a.btn.whole href={ "#skip-" (line.guest) } { "Go on without " (line.name) } }
        }
        Some(GuestExecutionView::Failed { .. }) => html! {},
        _ if is_unrecoverable(line) => html! {},
        _ => html! { a.btn.whole href={ "#commands-" (line.guest) } { "Show its steps" } },
    }
}

fn render_retry_button(page: &OutagePage<'_>, line: &GuestRestoreView, class: &str) -> Html {
    page.forms.render_guest_form("retry", line.guest, html! { button class=(class) { "Try " (line.name) " again" } })
}

fn render_retry_cards(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let Some(GuestExecutionView::Failed { has_next_copy, next_copy_at, lacks_room, .. }) = &line.execution else {
        return html! {};
    };
    let give_up = |label: &str| {
        let fields = html! { input type="hidden" name="text" value="its recovery failed"; button.btn.wide { (label) } };
        page.forms.render_guest_form("failed", line.guest, fields)
    };
    let loss = |copied_at: Time| {
        let failed_at = line.failed_at.or(page.plan.since).unwrap_or(page.now);
        format_period(Period::rounded_up_to_minutes(age_at(failed_at, copied_at)))
    };
    html! {
        div.card { h3 { "Try again" } p.dim.fill { "Fix the cause first. pitlane runs the steps that remain." }
            (render_retry_button(page, line, "btn main wide whole")) }
        @if *lacks_room { div.card { h3 { "Restore it elsewhere" }
            p.dim.fill { "The same backup goes to another storage or node. You approve the new plan." }
            (give_up("Plan with another target"))
        } }
        @if *has_next_copy { div.card {
            h3 { @match next_copy_at {
                Some(at) => { "Use the copy of " (formatting::format_weekday_and_date(*at)) }
                None => { "Use the next copy" }
            } }
            p.dim.fill {
                @if let Some(at) = next_copy_at { "It loses up to " (loss(*at)) ". " }
                "This copy is given up. You approve the new plan."
            }
            (give_up("Plan with the next backup"))
        } }
    }
}

fn render_repair_card(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let plan = page.plan;
    let node = &plan.node;
    let starting = plan.power.as_ref().map(|power| power.on.guests.as_slice()).unwrap_or_default();
    let others: Vec<_> = starting.iter().copied().filter(|guest| *guest != line.guest).collect();
    let refusal = plan.power.as_ref().and_then(|power| power.on.refusal.as_ref());
    html! { div.card {
        h3 { @if plan.offline { "Try to start " (node) } @else { "Repair its storage" } }
        p.dim.fill {
            @if !plan.offline { (line.name) " can start when its storage works again." }
            @else if starting.contains(&line.guest) { (line.name) " starts with it." }
            @else { (line.name) " can start there when " (node) " runs again." }
            @if plan.offline && !others.is_empty() { " It also starts " (format_guest_ids(&others)) "." }
            @if plan.count_guests_back() > 0 { " The recovered guests stay where they are." }
            @if let Some(why) = refusal.filter(|_| plan.offline) {
                " pitlane cannot switch it on yet: " (messages::format_phrase(page.now, &why.without_full_stop())) "."
            }
        }
        @if may_start_node(page) { (render_power_on_button(&page.forms, "btn main wide")) }
    } }
}

fn render_skip_card(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let plan = page.plan;
    let is_last = page.open_guests().all(|other| other.guest == line.guest || other.was_off);
    let fields = html! {
        label { "Reason" input name="text" maxlength="400" required; }
        div.row { button.btn.wide.whole { "Leave " (line.name) " off" } }
    };
    html! { @if page.may_operate() { div.card id={ "skip-" (line.guest) } { h3 { "Go on without " (line.name) }
        p.dim.fill { "It stays down." @if is_last && plan.begun && plan.offline { " " (plan.node) " is handed over for repair." } }
        (page.forms.render_guest_form("skip", line.guest, fields))
    } } }
}
