//! Where the guests of a node would go, and what that does to them. What is approved must be readable.

use std::collections::BTreeMap;

use maud::{Markup, html};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::Opinion;
use pitlane_model::plan::{Affected, Effect, Fate, Filled, How, Move, Plan};
use pitlane_model::shown::Shown;
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;
use pitlane_model::words::list;

use super::marks::{Mark, arrow};
use super::tiles::bar;
use super::{when, words};

/// More guests in one row are folded.
const GUESTS_SHOWN: usize = 8;

fn fate(fate: Fate) -> (Mark, &'static str) {
    match fate {
        Fate::KeepsRunning => (Mark::Good, "keeps running"),
        Fate::Restarts => (Mark::Know, "restarts"),
        Fate::OffDuringTheWork => (Mark::Know, "off during the work"),
        Fate::WasOff => (Mark::Quiet, "is off already"),
    }
}

/// The same of several.
fn fates(fate: Fate) -> &'static str {
    match fate {
        Fate::KeepsRunning => "keep running",
        Fate::Restarts => "restart",
        Fate::OffDuringTheWork => "off during the work",
        Fate::WasOff => "off already",
    }
}

/// `cluster`: as it was seen last; it knows names and memory.
pub fn plan(plan: &Plan, cluster: Option<&Opinion>) -> Markup {
    let effect = Effect::of(plan, cluster);
    let of = |ids: &mut dyn Iterator<Item = &GuestId>| -> Vec<&Affected> {
        ids.filter_map(|id| effect.guests.get(id)).collect()
    };
    let mut targets: BTreeMap<&NodeName, Vec<&Move>> = BTreeMap::new();
    plan.moves.iter().for_each(|step| targets.entry(&step.to).or_default().push(step));
    let by_ha = of(&mut plan.ha.keys());
    let choices = plan.ha.values().next();
    let free = plan.ha.values().all(|nodes| Some(nodes) == choices);
    html! {
        div.head { h2 { "Where the guests go" } small { "bar: memory of the target, before and after" } }
        @if !plan.in_place.is_empty() {
            p { "The node works on, and no guest moves. Taken out while it runs: OSD " (list(&plan.in_place)) "." }
        }
        @if !effect.guests.is_empty() {
            dl.nums { @for fate in Fate::ALL { @let n = effect.count(fate); @if n > 0 { div { dt { (fates(fate)) } dd.big { (n) } } } } }
        }
        ul.flow {
            @if !by_ha.is_empty() {
                li { (guests(&by_ha)) (arrow()) div { b { "HA chooses the place" } br; small {
                    @if let Some(nodes) = choices.filter(|_| free) { (list(nodes)) @if nodes.len() == 1 { " has" } @else { " have" } " room" }
                    @else { "each where it may run" }
                } } }
            }
            @for (node, moves) in &targets {
                li { (guests(&of(&mut moves.iter().map(|step| &step.guest)))) (arrow()) (target(plan, node, moves, effect.nodes.get(*node))) }
            }
            @for (id, why) in plan.stops.iter().chain(&plan.stays) {
                li { (guests(&of(&mut [id].into_iter()))) (arrow()) div {
                    b { "Stays on " (plan.node) @if plan.stops.contains_key(id) { ", and is shut down" } } br; small { (why) }
                } }
            }
        }
        @if let Some(forecast) = &plan.forecast { p { small { "Expected: " (forecast) "." } } }
        @if plan.maintenance || plan.noout.is_some() {
            p { small { "Held meanwhile: "
                @if plan.maintenance { "HA maintenance" @if plan.noout.is_some() { ", " } }
                @if let Some(host) = &plan.noout { "noout for " (host) } "." } }
        }
    }
}

fn target(plan: &Plan, node: &NodeName, moves: &[&Move], filled: Option<&Filled>) -> Markup {
    let special = |how: How| matches!(how, How::LiveWithDisks | How::RestartWithDisks | How::ToReplica);
    html! {
        div {
            div.head { b { (node) } @if let Some(filled) = filled {
                small { (when::gib(filled.before)) " → " (when::of_memory(filled.after, filled.memory)) }
            } }
            @if let Some(filled) = filled {
                (bar(&[(filled.before.min(filled.after), ""), (filled.after.saturating_sub(filled.before), "new")], filled.memory))
            }
            @for step in moves.iter().filter(|step| special(step.how) || step.from.is_some() || plan.canary == Some(step.guest)) {
                small { (step.name) ": " (plan.words(step)) } br;
            }
        }
    }
}

fn guests(all: &[&Affected]) -> Markup {
    let one = |guest: &Affected| {
        let (mark, words) = fate(guest.fate);
        html! { span class={ "guest " (mark.class()) } { b { (guest.name) } small { (words) } } }
    };
    html! {
        div.guests {
            @for guest in all.iter().take(GUESTS_SHOWN) { (one(guest)) }
            @if all.len() > GUESTS_SHOWN {
                details { summary { "and " (all.len() - GUESTS_SHOWN) " more" }
                    @for guest in &all[GUESTS_SHOWN..] { (one(guest)) } }
            }
        }
    }
}

/// What a person has to know who lets it happen. Guests that go through the same are one line.
pub fn warnings<'a>(
    node: &NodeName,
    all: impl Iterator<Item = &'a Wait>,
    shown: &Shown,
    now: Time,
) -> Markup {
    let cluster = shown.observed.pve.first.any_age();
    let off_for = when::span(shown.state.rates.restart_ms.value.div_ceil(1000));
    let (mut restart, mut off, mut others) = (Vec::new(), Vec::new(), Vec::new());
    for wait in all {
        match wait {
            Wait::ContainerRestarts { guest } => restart.push(words::guest(*guest, cluster)),
            Wait::ShutsDown { guest } => off.push(words::guest(*guest, cluster)),
            other => others.push(other),
        }
    }
    let one = |what: &str, so: &str| {
        html! { li.you { (Mark::Know.icon()) div { b { (what) } p { (so) } } } }
    };
    let verb = |all: &[String], many: &str, single: &str| {
        format!("{} {}", list(all), if all.len() == 1 { single } else { many })
    };
    html! {
        @if !(restart.is_empty() && off.is_empty() && others.is_empty()) {
            section.card { h2 { "Know this first" } ul.list.why {
                @if !restart.is_empty() {
                    (one(&verb(&restart, "restart", "restarts"), &format!("Containers cannot move while they run: off for about {off_for} now, and once more on the way home.")))
                }
                @if !off.is_empty() {
                    (one(&verb(&off, "are off until the node is back", "is off until the node is back"), "It cannot move. Its owner should know."))
                }
                @for wait in others { @match wait {
                    Wait::NoSpareCopy { pool, have } => {
                        (one(&format!("No spare copy while {node} is out"), &format!("Pool {pool} keeps {have} copies. If one more disk fails in that time, its data stand still.")))
                    }
                    wait => (one(&words::told(&wait.to_string(), cluster, now), &words::remedy(wait, None))),
                } }
            } }
        }
    }
}
