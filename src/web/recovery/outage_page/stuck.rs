//! What a failed node's page shows while guests wait for a person: which guest is down, why pitlane cannot help, and
//! which ways are left.

use maud::{Html, html};
use pitlane_model::api::recovery::{GuestExecutionView, GuestRestoreState, GuestRestoreView};
use pitlane_model::roles::AccessRight;
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, age_at, time_after};

use super::OutagePage;
use super::banner::render_work_in_progress;
use super::choices::{render_choices, render_first_choice};
use super::guests::{loses_data, render_guest_rows, render_name};
use crate::console::formatting::{self, format_period};
use crate::console::marks::StatusMark;
use crate::console::roles::render_who_must_act;
use crate::console::{messages, words};
use crate::recovery::power::render_power_order;

/// A longer cause stands below the headline.
const CAUSE_IN_HEADLINE_MAX: usize = 70;
/// More lines would push the first button off a phone's screen.
const LOG_LINES_IN_BANNER: usize = 2;

/// `lines` are the guests that wait for a person.
pub(super) fn render_stuck_banner(page: &OutagePage<'_>, lines: &[&GuestRestoreView]) -> Html {
    let down = lines.iter().filter(|line| !line.was_off).count();
    let mark = if down > 0 { StatusMark::Stop } else { StatusMark::ActionNeeded };
    let others = html! {
        (render_work_in_progress(page)) (render_power_order(page.plan, page.now)) (render_who_must_act(page.caller, AccessRight::Operate))
    };
    html! {
        section class={ "call " (mark.css_class()) } { (mark.render_icon()) @match lines {
            [line] => {
                div { h2 { (describe_stuck_guest(page, line)) } (render_situation(page, line)) (others) }
                (render_choices(page, line))
            }
            _ => div {
                h2 { @match down {
                    0 => { (lines.len()) " guests that were off are still on " (page.plan.node) }
                    1 => { "1 guest is still down, and " (lines.len()) " wait for a decision" }
                    _ => { (down) " guests are still down, and pitlane cannot bring them back by itself" }
                } }
                @if let Some(since) = page.plan.since { p { (page.plan.node) " failed at " (formatting::render_time_and_age(page.now, since)) "." } }
                (others)
            },
        } }
        @if lines.len() > 1 { (render_stuck_list(page, "The nearest promise first", lines)) }
    }
}

pub(super) fn render_stuck_list(page: &OutagePage<'_>, title: &str, lines: &[&GuestRestoreView]) -> Html {
    let mut lines = lines.to_vec();
    lines.sort_by_key(|line| (line.was_off, promised_by(page, line).unwrap_or(Time::MAX)));
    html! { @if !lines.is_empty() { section.card #stuck { h2 { (title) } ul.list.why.does { @for line in lines {
        li.no { (StatusMark::Stop.render_icon())
            div {
                div { b { (describe_stuck_guest(page, line)) } (render_situation(page, line)) }
                details.fold { summary { "All choices for " (line.name) } (render_choices(page, line)) }
            }
            (render_first_choice(page, line))
        }
    } } } } }
}

fn promised_by(page: &OutagePage<'_>, line: &GuestRestoreView) -> Option<Time> {
    Some(time_after(line.failed_at.or(page.plan.since)?, line.promised?.0))
}

fn describe_cause(page: &OutagePage<'_>, line: &GuestRestoreView) -> Option<String> {
    let cause = match line.execution.as_ref()? {
        GuestExecutionView::Failed { cause, .. } => cause.clone(),
        GuestExecutionView::NeedsPerson { why } => messages::format_phrase(page.now, why),
        _ => return None,
    };
    Some(cause.trim_end_matches('.').to_owned())
}

fn fits_into_headline(cause: &str) -> bool {
    cause.chars().count() <= CAUSE_IN_HEADLINE_MAX
}

fn describe_stuck_guest(page: &OutagePage<'_>, line: &GuestRestoreView) -> String {
    let name = words::truncate_line(&line.name, 40);
    let state = if line.was_off { "was off, and is not moved" } else { "is still down" };
    match (describe_cause(page, line).filter(|cause| fits_into_headline(cause)), &line.execution) {
        (Some(cause), _) => format!("{name} {state}: {cause}"),
        (None, Some(GuestExecutionView::Failed { step, .. })) => format!("{name} {state}: it failed while {step}"),
        (None, _) => format!("{name} {state}, and needs a person"),
    }
}

fn render_situation(page: &OutagePage<'_>, line: &GuestRestoreView) -> Html {
    let now = page.now;
    html! {
        @if let Some(cause) = describe_cause(page, line).filter(|cause| !fits_into_headline(cause)) { p { (words::to_sentence(&cause, 1_000)) "." } }
        p {
            @if let Some(since) = line.failed_at.or(page.plan.since).filter(|_| !line.was_off) {
                "Down for " (formatting::format_rough_duration(age_at(now, since).as_secs()))
                @if let Some((promised, by)) = line.promised.zip(promised_by(page, line)) {
                    "; promised: " (format_period(promised)) ", by " (formatting::render_time(now, by))
                    @if by < now { ", " b { "which has passed" } }
                }
                ". "
            }
            @if let Some(GuestExecutionView::Failed { node, at, step, .. }) = &line.execution {
                "It failed on " (node) " at " (formatting::render_time(now, *at)) ", while " (step) ". "
            }
            @if let Some(owner) = &line.owner { "Its owner is " (owner) "." }
            @else if page.plan.unowned.contains(&line.guest) { "Nobody is notified: it has no owner." }
        }
        @if let Some(GuestExecutionView::Failed { lines: log, .. }) = &line.execution { @if !log.is_empty() {
            div.advice { pre { (log[log.len().saturating_sub(LOG_LINES_IN_BANNER)..].join("\n")) } }
        } }
    }
}

/// Since when nothing has happened without a person.
pub(super) fn find_start_of_wait(page: &OutagePage<'_>) -> Option<Time> {
    let ends = page.plan.lines.iter().filter_map(|line| match (&line.execution, line.state) {
        (Some(GuestExecutionView::Failed { at, .. }), _) => Some(*at),
        (_, GuestRestoreState::Done) => line.back_at,
        _ => None,
    });
    ends.chain(page.approval.given.last().map(|approval| approval.at)).max()
}

/// The guests that need nothing more. Only lost data stands outside the folds.
pub(super) fn render_settled_guests(page: &OutagePage<'_>) -> Html {
    let now = page.now;
    let select = |state, was_off| -> Vec<&GuestRestoreView> {
        page.plan.lines.iter().filter(|line| line.state == state && line.was_off == was_off).collect()
    };
    let back = select(GuestRestoreState::Done, false);
    let moved = select(GuestRestoreState::Done, true);
    let skipped = [select(GuestRestoreState::Skipped, false), select(GuestRestoreState::Skipped, true)].concat();
    let losing: Vec<_> = back.iter().chain(&moved).filter(|line| loses_data(line)).collect();
    let count = |lines: &[&GuestRestoreView], of_one: &str, of_several: &str| {
        format!("{} {}", format_count(lines.len(), "guest"), if lines.len() == 1 { of_one } else { of_several })
    };
    let fold = |lines: &[&GuestRestoreView], title: Html| {
        html! { @if !lines.is_empty() { details.fold.card { summary { (title) } (render_guest_rows(page, lines, true)) } } }
    };
    let last_back_at = back.iter().filter_map(|line| line.back_at).max();
    html! { div.cards {
        @if !losing.is_empty() { section.card { h2 { (format_count(losing.len(), "guest")) " lost data" } ul.list.why {
            @for line in &losing { li.you { (StatusMark::Warning.render_icon()) div {
                b { (render_name(line)) } p { "Lost: " (messages::format_phrase(now, &line.lost)) "." }
            } } }
        } } }
        (fold(&back, html! { (count(&back, "is back", "are back")) @if let Some(at) = last_back_at { ", the last at " (formatting::render_time(now, at)) } }))
        (fold(&skipped, html! { (count(&skipped, "is left out", "are left out")) }))
        (fold(&moved, html! { (count(&moved, "was off, and is now on another node", "were off, and are now on other nodes")) }))
    } }
}
