//! The guests on a failed node's page: the table of those that come back by themselves, and the card of those that will
//! need a person.

use maud::{Html, html};
use pitlane_model::api::recovery::{GuestExecutionView, GuestRestoreState, GuestRestoreView, RecoveryPlan};
use pitlane_model::message::Message;
use pitlane_model::recovery::{DataState, RestoreMethod, RestorePlan};
use pitlane_model::text::words::{capitalize_first, format_count};
use pitlane_model::time::{Period, Time, age_at};

use super::{OutagePage, needs_person};
use crate::console::commands::render_command_block;
use crate::console::formatting::{self, format_period};
use crate::console::marks::{StatusMark, render_progress_bar};
use crate::console::messages;
use crate::console::words;
use crate::recovery::forms::render_guest_restore_outcome_form;

pub(super) fn is_later_than_promised(line: &GuestRestoreView, plan: &RecoveryPlan) -> bool {
    let down = line.back_at.zip(line.failed_at.or(plan.since)).map(|(back, since)| Period(age_at(back, since)));
    let is_skipped = line.state == GuestRestoreState::Skipped;
    !line.was_off && line.promised.is_some_and(|promised| is_skipped || down > Some(promised))
}

pub(super) fn loses_data(line: &GuestRestoreView) -> bool {
    line.way_back.as_ref().is_some_and(|way| way.data != DataState::Whole || !way.unrecovered_disks.is_empty())
}

/// An approved guest has commands only while pitlane cannot go on with it, as when the script does not answer.
fn is_stuck_with_commands(line: &GuestRestoreView) -> bool {
    line.state != GuestRestoreState::Waits
        && line.execution.as_ref().is_some_and(GuestExecutionView::is_in_progress)
        && line.todo.as_ref().is_some_and(|todo| !todo.commands.is_empty())
}

pub(super) fn render_guest_table(page: &OutagePage<'_>) -> Html {
    let lines: Vec<_> = page.plan.lines.iter().filter(|line| !needs_person(line, page.plan)).collect();
    let (were_off, ran): (Vec<&GuestRestoreView>, Vec<&GuestRestoreView>) =
        lines.iter().copied().partition(|line| line.was_off);
    let has_begun = !page.approval.given.is_empty() || !page.has_guests_down();
    html! { section.card #guests { @if !lines.is_empty() {
        div.head {
            h2 { (describe_guest_table(page, ran.len())) }
            small { @if !ran.is_empty() && !were_off.is_empty() { "and " (format_count(were_off.len(), "stopped guest")) ", " } "in this order" @if !has_begun { "; times from your approval" } }
        }
        (render_totals(page, &ran, has_begun))
        (render_guest_rows(page, &[ran.as_slice(), &were_off].concat(), has_begun))
    } } }
}

pub(super) fn render_guest_rows(page: &OutagePage<'_>, lines: &[&GuestRestoreView], has_begun: bool) -> Html {
    html! {
        table.stack.tight.order {
            thead { tr { @for head in ["Guest", "Recovery method", "Data lost", if has_begun { "Progress" } else { "Back in" }] { th scope="col" { (head) } } } }
            tbody { @for line in lines { tr {
                th scope="row" { (render_name(line)) }
                td { (render_method(line)) @for note in format_notes(line, page.now) { " " small.line { (note) } } }
                @if loses_data(line) { td data-of="Data lost" { span.say.you { (describe_loss(line, page.now)) } } }
                @else { td.m { span.dim { @if line.way_back.is_some() { "none" } @else { (messages::format_phrase(page.now, &line.lost)) } } } }
                td.end { (render_progress(line, page.now))
                    @if let Some(promised) = line.promised.filter(|_| is_later_than_promised(line, page.plan)) { " " small.say.you { "promised " (format_period(promised)) } }
                    @if is_stuck_with_commands(line) { small.line { a href={ (page.forms.path) "?as=commands" } { "Do it by hand" } } } }
            } } }
        }
    }
}

fn describe_guest_table(page: &OutagePage<'_>, guests_that_ran: usize) -> String {
    let guests = format_count(guests_that_ran, "guest");
    if guests_that_ran == 0 {
        "Guests that were off".to_owned()
    } else if !page.has_guests_down() {
        "How the guests came back".to_owned()
    } else if page.approval.given.is_empty() {
        format!("{guests} that can come back without commands")
    } else {
        format!("pitlane brings {guests} back")
    }
}

fn render_totals(page: &OutagePage<'_>, lines: &[&GuestRestoreView], has_begun: bool) -> Html {
    let open: Vec<_> = lines.iter().filter(|line| line.state.is_open()).collect();
    // One guest without a time leaves the end unknown.
    let last =
        open.iter().map(|line| line.back_at).collect::<Option<Vec<_>>>().and_then(|times| times.into_iter().max());
    let back = page.plan.count_guests_back();
    let down = page.plan.guests_that_ran().count() - back;
    let losing =
        page.plan.lines.iter().filter(|line| !needs_person(line, page.plan)).filter(|line| loses_data(line)).count();
    let late = page.plan.lines.iter().filter(|line| is_later_than_promised(line, page.plan)).count();
    let warning =
        |count: usize, words: &str| html! { div { dt { (words) } dd.big.say[count > 0].you[count > 0] { (count) } } };
    html! { dl.nums {
        @if has_begun || back > 0 { div { dt { "back" } dd.big { (back) } } }
        @if down > 0 { div { dt { "still down" } dd.big { (down) } } }
        @if let Some(last) = last {
            @if has_begun { div { dt { "the last is back" } dd.big { (formatting::render_time(page.now, last)) } } }
            @else { div { dt { "until the last is back" } dd.big { (format_time_left(page.now, last)) } } }
        }
        (warning(losing, "with lost data"))
        @if page.plan.guests_that_ran().any(|line| line.promised.is_some()) { (warning(late, "later than promised")) }
    } }
}

fn format_time_left(now: Time, until: Time) -> String {
    format_period(Period::rounded_up_to_minutes(age_at(until, now)))
}

pub(super) fn render_name(line: &GuestRestoreView) -> Html {
    html! { (line.name) " " small { (line.guest) @if let Some(owner) = &line.owner { ", " (owner) } @if line.was_off && line.state != GuestRestoreState::Done { ", was off" } } }
}

fn render_method(line: &GuestRestoreView) -> Html {
    let Some(RestorePlan { way, target: Some(target), .. }) = &line.way_back else {
        return html! { (capitalize_first(&line.way)) };
    };
    let method = match way {
        RestoreMethod::Move => "Shared disks",
        RestoreMethod::Replica { .. } => "Replica",
        RestoreMethod::Restore { .. } => "Restore from backup",
        RestoreMethod::Ha | RestoreMethod::None { .. } => return html! { (capitalize_first(&line.way)) },
    };
    html! { (method) " " span.dim { "→\u{a0}" (target) } }
}

/// All notes that `pitlane recovery` prints for the guest, so that nobody approves without seeing a warning.
pub(super) fn format_notes(line: &GuestRestoreView, now: Time) -> Vec<String> {
    line.notes.iter().map(|note| messages::format_phrase(now, &note.capitalized()) + ".").collect()
}

fn describe_loss(line: &GuestRestoreView, now: Time) -> String {
    let keeps_all_disks = line.way_back.as_ref().is_some_and(|way| way.unrecovered_disks.is_empty());
    line.data_loss.filter(|_| keeps_all_disks).map_or_else(|| messages::format_phrase(now, &line.lost), format_period)
}

fn render_progress(line: &GuestRestoreView, now: Time) -> Html {
    let at = |words: &str| html! { @if let Some(at) = line.back_at { " " small { (words) " " (formatting::render_time(now, at)) } } };
    match (line.state, &line.execution) {
        (GuestRestoreState::Done, _) if line.was_off => {
            let target = line.way_back.as_ref().and_then(|way| way.target.as_ref());
            let place = target.map(|node| format!(", is now on {node}")).unwrap_or_default();
            StatusMark::Idle.render_inline(&format!("Was off{place}"))
        }
        (GuestRestoreState::Done, _) => html! { (StatusMark::Good.render_inline("Back")) (at("since")) },
        (GuestRestoreState::Skipped, _) => StatusMark::Idle.render_inline("Left out"),
        (_, Some(GuestExecutionView::Queued { waits_for })) => html! {
            (StatusMark::NotStarted.render_inline("Next")) (at("back at"))
            small.line { "waits for " (messages::format_phrase(now, &Message::from_stored(waits_for))) }
        },
        (_, Some(GuestExecutionView::Running { percent: Some(percent), .. })) => html! {
            (StatusMark::Working.render_inline(&format!("{percent}\u{a0}%"))) (at("back at")) (render_progress_bar(*percent))
        },
        (_, Some(GuestExecutionView::Running { step, .. })) => html! {
            (StatusMark::Working.render_inline("Working")) (at("back at")) small.line { (step) }
        },
        (_, Some(GuestExecutionView::Finished { .. })) => StatusMark::Working.render_inline("Starting"),
        (_, Some(GuestExecutionView::Failed { .. })) => StatusMark::Stop.render_inline("Failed"),
        (GuestRestoreState::LeftToHa, _) => html! { (StatusMark::Working.render_inline("Left to HA")) (at("back at")) },
        (GuestRestoreState::UnderWay, None) => StatusMark::Working.render_inline("Starting"),
        (_, None) => html! {
            (StatusMark::NotStarted.render_inline("Waits"))
            @if let Some(todo) = &line.todo { small.line { (messages::format_phrase(now, &todo.text)) } }
        },
        _ => match (line.back_at, line.takes) {
            (Some(at), _) => html! { b { (format_time_left(now, at)) } },
            (None, Some(takes)) => html! { b { (format_period(takes)) } " " small { "once it begins" } },
            (None, None) => html! { span.dim { "not known" } },
        },
    }
}

pub(super) fn render_guests_for_a_person(page: &OutagePage<'_>, lines: &[&GuestRestoreView]) -> Html {
    html! { @if !lines.is_empty() { section.card id="by-hand" {
        h2 { (format_count(lines.len(), "guest")) " that pitlane leaves to you" }
        ul.list.why { @for line in lines { (render_guest_for_a_person(page, line)) } }
    } } }
}

fn render_guest_for_a_person(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let mark = match line.state {
        GuestRestoreState::Waits => StatusMark::NotStarted,
        GuestRestoreState::NoWay => StatusMark::Stop,
        _ => StatusMark::ActionNeeded,
    };
    // The instruction of such a guest begins with the reason.
    let is_unrecoverable = super::choices::is_unrecoverable(line);
    html! { li class=(mark.css_class()) { (mark.render_icon()) div {
        div {
            b { (render_name(line)) ": " (line.way) }
            p {
                @if let Some(GuestExecutionView::NeedsPerson { why }) = line.execution.as_ref().filter(|_| !is_unrecoverable) { (words::to_sentence(why.trim_end_matches('.'), 1_000)) ". " }
                "Lost: " (messages::format_phrase(page.now, &line.lost)) "."
            }
            @for note in format_notes(line, page.now) { p { (note) } }
        }
        @if let Some(todo) = &line.todo {
            @let has_button = page.may_operate() && is_unrecoverable;
            @if line.state == GuestRestoreState::Waits && !todo.commands.is_empty() { p { "Its commands appear here as soon as it is safe to run them." } }
            @else { (render_command_block(&todo.text, if has_button { &todo.commands[..0] } else { &todo.commands[..] })) }
        }
        @if page.may_operate() { (render_guest_restore_outcome_form(&page.forms, line)) }
    } } }
}
