//! The way of one case: its phases with the time that each took, and what happened in them.

use maud::{Markup, html};
use pitlane_model::case::{Case, PhaseName};
use pitlane_model::report::phase_that_begins;
use pitlane_model::shown::{self, CaseView, StoryLine};
use pitlane_model::time::{Time, age};
use pitlane_model::words::count;

use super::lane::station_of;
use super::marks::Mark;
use super::{moves, when, words};

/// The way that a case takes if nothing goes wrong.
const WAY: [PhaseName; 6] = [
    PhaseName::Confirming,
    PhaseName::Preparing,
    PhaseName::Draining,
    PhaseName::HandedOver,
    PhaseName::Proving,
    PhaseName::GivingBack,
];
/// Lines of one phase.
const LINES_MAX: usize = 200;
/// Of these, the newest are not folded.
const LINES_OPEN: usize = 8;

struct Part<'a> {
    phase: PhaseName,
    since: Time,
    until: Option<Time>,
    story: Vec<&'a StoryLine>,
}

pub fn run(seen: &CaseView, now: Time) -> Markup {
    let case = &seen.case;
    let parts = parts(case, &seen.story);
    let here = case.phase.name();
    let after = WAY.iter().position(|phase| *phase == here).map_or(WAY.len(), |at| at + 1);
    html! {
        div.head { h2 { "The pit stop" } @if case.open() { small { (when::second(now, now)) " now" } } }
        ol.run {
            @for part in &parts { (shown(part, case, now)) }
            @if case.open() { @for phase in &WAY[after..] {
                li.idle { (Mark::Later.icon()) div.next.dim { span { b { (station_of(case, *phase)) } } span { small { (ahead(*phase, seen, now)) } } } }
            } }
        }
    }
}

/// What is known of a phase that is still to come.
fn ahead(phase: PhaseName, seen: &CaseView, now: Time) -> Markup {
    let at = |at: Option<Time>, words: &str| html! { @if let Some(at) = at { (words) " " (when::clock(now, at)) } };
    let Some(time_box) = seen.time_box else { return html! {} };
    match phase {
        PhaseName::HandedOver => at(time_box.empty, "from about"),
        PhaseName::Proving => at(time_box.done_by, "“done” by"),
        PhaseName::GivingBack => at(Some(time_box.ends), "back by"),
        _ => html! {},
    }
}

/// Each phase that the journal tells of, with what happened until the next.
fn parts<'a>(case: &Case, story: &'a [StoryLine]) -> Vec<Part<'a>> {
    let part = |phase, since| Part { phase, since, until: None, story: Vec::new() };
    let mut parts: Vec<Part<'a>> = Vec::new();
    for line in story {
        let phase = phase_that_begins(&line.note.what);
        match (phase, parts.last_mut()) {
            (Some(phase), Some(last)) if last.phase != phase => {
                last.until = Some(line.at);
                parts.push(part(phase, line.at));
            }
            (phase, None) => parts.push(part(phase.unwrap_or(PhaseName::Preparing), case.opened_at)),
            _ => {}
        }
        if let Some(last) = parts.last_mut() {
            last.story.push(line);
        }
    }
    if let (Some(last), false) = (parts.last_mut(), case.open()) {
        last.until = Some(case.phase.since());
    }
    parts
}

fn shown(part: &Part<'_>, case: &Case, now: Time) -> Markup {
    let runs = part.until.is_none() && case.open();
    let took = age(part.until.unwrap_or(now), part.since).as_secs();
    let mark = match part.phase {
        PhaseName::Stranded => Mark::Stop,
        _ if runs => Mark::Work,
        _ => Mark::Good,
    };
    let moves = match part.phase {
        PhaseName::Draining | PhaseName::GivingBack => shown::moves(case, part.story.iter().copied(), runs),
        _ => Vec::new(),
    };
    let drain = case.took.filter(|_| part.phase == PhaseName::Draining);
    let moved = drain.and_then(|took| Some(age(took.until?, took.since).as_secs()));
    let planned = drain.and_then(|took| took.planned);
    let cut = part.story.len().saturating_sub(LINES_MAX);
    let earlier = (part.story.len() - cut).saturating_sub(LINES_OPEN);
    html! {
        li class=(mark.class()) { (mark.icon()) details open[runs] {
            summary { span { b { (station_of(case, part.phase)) } } span { (when::span(took)) @if let Some(planned) = planned { " " small { @if let Some(moved) = moved { "guests moved in " (when::rough(moved)) ", " } "planned " (when::rough(planned.secs)) } } } }
            (moves::chart(&moves, part.since, part.until, now))
            @if earlier > 0 { details { summary { (count(earlier, "earlier line")) }
                @if cut > 0 { p.dim { "And " (cut) " before these: " code { "pitlane show" } } }
                (story(&part.story[cut..cut + earlier], now)) } }
            (story(&part.story[cut + earlier..], now))
        } }
    }
}

fn story(lines: &[&StoryLine], now: Time) -> Markup {
    html! { ol.story { @for line in lines { li { (when::second(now, line.at)) span { (words::line(line, now)) } } } } }
}
