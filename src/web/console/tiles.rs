//! One tile for each node.

use maud::{Markup, html};
use pitlane_model::case::PhaseName;
use pitlane_model::shown::{LastVerdict, Load, May, NodeLine, NodeState};
use pitlane_model::time::Time;
use pitlane_model::words::count;

use super::marks::Mark;
use super::when;
use super::words::{sentence, short};

/// From so many nodes on, those in service are one line.
const FOLD_FROM: usize = 25;
/// Up to so many get wide tiles.
const FEW: usize = 5;
/// Guests that are drawn one by one.
const PIPS_MAX: usize = 24;
/// Characters of a reason, and of a fault.
const WHY_MAX: usize = 60;
const WHAT_MAX: usize = 120;

pub fn state(line: &NodeLine) -> (Mark, &'static str) {
    match line.state {
        NodeState::InService => (Mark::Good, "In service"),
        NodeState::NeedsPerson => (Mark::Person, "Needs you"),
        NodeState::Out => (Mark::Work, out(line, "Leaving", "Coming back", "In the pit")),
        NodeState::DiskChange => (Mark::Work, "Disk change"),
        NodeState::NotSeen => (Mark::Blind, "Not seen"),
        NodeState::Waits => (Mark::Quiet, "Waits"),
        NodeState::Watched => (Mark::Quiet, "Watched"),
    }
}

/// By where its case is.
fn out(line: &NodeLine, leaves: &'static str, comes: &'static str, away: &'static str) -> &'static str {
    match line.phase {
        Some(PhaseName::Draining) => leaves,
        Some(PhaseName::GivingBack) => comes,
        _ => away,
    }
}

/// `paused`: nothing new may begin, whatever was judged.
pub fn tiles(base: &str, nodes: &[NodeLine], paused: bool, now: Time) -> Markup {
    let fold = nodes.len() >= FOLD_FROM;
    let (calm, marked): (Vec<&NodeLine>, Vec<&NodeLine>) =
        nodes.iter().partition(|line| fold && line.state == NodeState::InService);
    html! {
        @if !marked.is_empty() {
            ul class={ "tiles" @if nodes.len() <= FEW { " by5" } } data-live="nodes" {
                @for line in marked { (tile(base, line, paused, now)) }
            }
        }
        @if !calm.is_empty() {
            details.fold.card {
                summary { (count(calm.len(), "node")) " in service" }
                ul.row { @for line in calm { li { a.btn href={ (base) "/nodes/" (line.name) } { (line.name) } } } }
            }
        }
    }
}

fn tile(base: &str, line: &NodeLine, paused: bool, now: Time) -> Markup {
    let (mark, word) = state(line);
    let was = if line.state == NodeState::NotSeen { "was " } else { "" };
    html! {
        li class={ "card tile " (mark.class()) } {
            div.head { h3 { a href={ (base) "/nodes/" (line.name) } { (line.name) } } (mark.tag(word)) }
            @if let Some(load) = &line.load {
                div { (bar(&[(load.memory_used, "")], load.memory)) small { (was) (when::of_memory(load.memory_used, load.memory)) " memory" } }
                div { (pips(load)) small { (was) (guests(load)) } }
            }
            dl.facts {
                @if let Some(osds) = line.osds { dt { "Ceph" } dd { (osds.up) " of " (osds.all) " disks up" } }
                dt { "Last fault" }
                dd { @match &line.last_fault {
                    Some(fault) if fault.fires => { (sentence(&fault.what, WHAT_MAX)) ", now" }
                    Some(fault) => { (sentence(&fault.what, WHAT_MAX)) ", " (when::ago(now, fault.at)) }
                    None => "None in 7 days",
                } }
            }
            p.may { small { "May it leave now?" } " " span { (may(base, line, paused, now)) } }
        }
    }
}

fn may(base: &str, line: &NodeLine, paused: bool, now: Time) -> Markup {
    if line.out {
        return Mark::Work.say(out(line, "It is leaving", "It comes back", "It has left"));
    }
    if line.state == NodeState::DiskChange {
        return Mark::Work.say("It works on");
    }
    if line.state == NodeState::NotSeen {
        return Mark::Blind.say("Cannot see");
    }
    if paused {
        return html! { (Mark::Quiet.say("Not now")) " " small { "paused" } };
    }
    let Some(LastVerdict { at, answer, why }) = &line.verdict else {
        return html! { a href={ (base) "/nodes/" (line.name) } { "Ask" } };
    };
    let (mark, word) = self::answer(*answer);
    html! { (mark.say(word)) " " small { @if *answer == May::NotNow { (short(why, WHY_MAX)) } @else { (when::ago(now, *at)) } } }
}

pub fn answer(answer: May) -> (Mark, &'static str) {
    match answer {
        May::Yes => (Mark::Good, "Yes"),
        May::No => (Mark::Stop, "No"),
        May::NotNow => (Mark::Quiet, "Not now"),
        May::Unseen => (Mark::Blind, "Cannot see"),
    }
}

pub fn guests(load: &Load) -> String {
    match load.stopped {
        0 => count(load.guests, "guest"),
        off => format!("{}, {off} off", count(load.guests, "guest")),
    }
}

/// Where each part begins, if they lie one after the other.
pub fn starts(lengths: impl Iterator<Item = u64>) -> impl Iterator<Item = u64> {
    lengths.scan(0, |sum, length| {
        let start = *sum;
        *sum += length;
        Some(start)
    })
}

/// Parts of a whole, one after the other, each with its class.
pub fn bar(parts: &[(u64, &str)], whole: u64) -> Markup {
    let starts = starts(parts.iter().map(|(part, _)| *part));
    html! {
        svg.bar aria-hidden="true" {
            @for ((part, class), start) in parts.iter().zip(starts) {
                rect x=(when::percent(start, whole)) width=(when::percent(*part, whole)) height="8" rx="2" class=[(!class.is_empty()).then_some(class)] {}
            }
        }
    }
}

fn pips(load: &Load) -> Markup {
    let running = load.guests - load.stopped;
    html! {
        svg.pips aria-hidden="true" {
            @for n in 0..load.guests.min(PIPS_MAX) {
                rect x=(1 + 15 * n) y="1" width="10" height="10" rx="3" class=[(n >= running).then_some("off")] {}
            }
        }
    }
}
