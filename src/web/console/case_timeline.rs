//! The timeline of one case: its phases, how long each took, and the journal entries of each.

use maud::{Html, html};
use pitlane_model::api::views::{self, CaseView, JournalLine};
use pitlane_model::case::{Case, PhaseName};
use pitlane_model::report::{paused_between, phase_started_by};
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, age_at};

use super::lane::case_phase_label;
use super::marks::StatusMark;
use super::{formatting, moves, words};

/// The phases that a case goes through if nothing goes wrong.
const NORMAL_PHASES: [PhaseName; 6] = [
    PhaseName::Confirming,
    PhaseName::Preparing,
    PhaseName::Draining,
    PhaseName::HandedOver,
    PhaseName::Proving,
    PhaseName::GivingBack,
];
/// The most journal entries shown for one phase.
const LINES_MAX: usize = 200;

struct TimelinePhase<'a> {
    phase: PhaseName,
    since: Time,
    until: Option<Time>,
    entries: Vec<&'a JournalLine>,
}

pub(crate) fn render_case_timeline(case_view: &CaseView, now: Time) -> Html {
    let case = &case_view.case;
    let parts = split_into_phases(case, &case_view.story);
    let here = case.phase.name();
    let after = NORMAL_PHASES.iter().position(|phase| *phase == here).map_or(NORMAL_PHASES.len(), |at| at + 1);
    html! {
        div.head { h2 { "Progress" } @if case.is_open() { small { (formatting::render_time_with_seconds(now, now)) " now" } } }
        ol.run {
            @for part in &parts { (render_timeline_phase(part, case_view, now)) }
            @if case.is_open() { @for phase in NORMAL_PHASES[after..].iter().filter(|phase| is_phase_expected(case, **phase)) {
                li.idle { (StatusMark::NotStarted.render_icon()) div.next.dim { span { b { (case_phase_label(case, *phase)) } } span { small { (render_expected_time(*phase, case_view, now)) } } } }
            } }
        }
    }
}

/// A node that is updated in place is not drained, and so does not return either.
fn is_phase_expected(case: &Case, phase: PhaseName) -> bool {
    !(case.is_updated_in_place() && matches!(phase, PhaseName::Draining | PhaseName::GivingBack))
}

/// Renders when a future phase is expected, if the case's time box gives a time for that phase.
fn render_expected_time(phase: PhaseName, case_view: &CaseView, now: Time) -> Html {
    let at = |at: Option<Time>, words: &str| html! { @if let Some(at) = at { (words) " " (formatting::render_time(now, at)) } };
    let Some(time_box) = case_view.time_box else { return html! {} };
    match phase {
        PhaseName::HandedOver => at(time_box.empty, "from about"),
        PhaseName::Proving => at(time_box.done_by, "“done” by"),
        PhaseName::GivingBack => at(time_box.back_by(), "back by"),
        _ => html! {},
    }
}

/// Splits the journal into phases, each with its entries.
fn split_into_phases<'a>(case: &Case, journal: &'a [JournalLine]) -> Vec<TimelinePhase<'a>> {
    let part = |phase, since| TimelinePhase { phase, since, until: None, entries: Vec::new() };
    let mut parts: Vec<TimelinePhase<'a>> = Vec::new();
    for line in journal {
        let phase = phase_started_by(&line.note.what);
        match (phase, parts.last_mut()) {
            (Some(phase), Some(last)) if last.phase != phase => {
                last.until = Some(line.at);
                parts.push(part(phase, line.at));
            }
            (phase, None) => parts.push(part(phase.unwrap_or(PhaseName::Preparing), case.opened_at)),
            _ => {}
        }
        if let Some(last) = parts.last_mut() {
            last.entries.push(line);
        }
    }
    if let (Some(last), false) = (parts.last_mut(), case.is_open()) {
        last.until = Some(case.phase.since());
    }
    parts
}

fn render_timeline_phase(timeline_phase: &TimelinePhase<'_>, case_view: &CaseView, now: Time) -> Html {
    let case = &case_view.case;
    let runs = timeline_phase.until.is_none() && case.is_open();
    let took = age_at(timeline_phase.until.unwrap_or(now), timeline_phase.since).as_secs();
    let mark = match timeline_phase.phase {
        PhaseName::Stranded => StatusMark::Stop,
        _ if runs => StatusMark::Working,
        _ => StatusMark::Good,
    };
    let mut moves = match timeline_phase.phase {
        PhaseName::Draining | PhaseName::GivingBack => {
            views::collect_guest_moves(case, timeline_phase.entries.iter().copied(), runs)
        }
        _ => Vec::new(),
    };
    if let Some(until) = timeline_phase.until {
        let later = case_view.story.partition_point(|line| line.at < until);
        views::end_guest_moves(&mut moves, &case_view.story[later..]);
    }
    let paused = paused_between(
        case_view.story.iter().map(|line| &line.note),
        timeline_phase.since,
        timeline_phase.until.unwrap_or(now),
    );
    let drain = case.drain_timer.filter(|_| timeline_phase.phase == PhaseName::Draining);
    let moved = drain.and_then(|took| took.moving_secs());
    let planned = drain.and_then(|took| took.planned);
    let cut = timeline_phase.entries.len().saturating_sub(LINES_MAX);
    let journal = html! {
        @if cut > 0 { p.dim { "The " (cut) " entries before these are in the download under “More actions”." } }
        (render_journal_entries(&timeline_phase.entries[cut..], now))
    };
    // The journal is always folded. Only the chart of moves that are under way is open.
    html! {
        li class=(mark.css_class()) { (mark.render_icon()) details open[runs && !moves.is_empty()] {
            summary { span { b { (case_phase_label(case, timeline_phase.phase)) } } span { (formatting::format_duration(took)) (formatting::describe_paused_part(paused)) @if let Some(planned) = planned { " " small { @if let Some(moved) = moved { "guests moved in " (formatting::format_rough_duration(moved)) ", " } "planned " (formatting::format_rough_duration(planned.secs)) } } } }
            @if runs { @for running in &case_view.running_migrations { p { "Migrating " (running.to_string()) } } }
            (moves::render_moves_chart(&moves, timeline_phase.since, timeline_phase.until, now))
            @if moves.is_empty() { (journal) } @else { details.fold { summary { "Journal " small { (format_count(timeline_phase.entries.len(), "line")) } } (journal) } }
        } }
    }
}

fn render_journal_entries(lines: &[&JournalLine], now: Time) -> Html {
    html! { ol.story { @for line in lines { li { (formatting::render_time_with_seconds(now, line.at)) span { (words::format_journal_entry(line, now)) } } } } }
}
