//! Renders a drain plan: where each guest would go and how it is affected, so that an operator can read what they
//! approve.

use std::collections::BTreeMap;

use maud::{Html, html};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::plan::{
    AffectedGuest, GuestFate, MoveMethod, NodeMemoryChange, Plan, PlanEffect, PlannedMigration, RestartPause,
};
use pitlane_model::text::words::{format_list, format_osd_ids};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{CephWait, GuestWait, Wait};

use super::marks::{StatusMark, render_arrow};
use super::messages;
use super::tiles::render_stacked_bar;
use super::{formatting, words};

/// The most guests shown in one row of the plan. Further guests are collapsed.
const GUESTS_SHOWN: usize = 8;
const BAR_LEGEND: &str = "bar: memory of the target, before and after";

fn guest_fate_mark_and_label(fate: GuestFate) -> (StatusMark, &'static str) {
    match fate {
        GuestFate::KeepsRunning => (StatusMark::Good, "keeps running"),
        GuestFate::Restarts => (StatusMark::Warning, "restarts"),
        GuestFate::OffDuringTheWork => (StatusMark::Warning, "off during the work"),
        GuestFate::WasOff => (StatusMark::Idle, "is off already"),
    }
}

/// The words that follow a number of guests.
fn fate_label_for_count(fate: GuestFate, count: usize) -> &'static str {
    match fate {
        GuestFate::KeepsRunning if count == 1 => "keeps running",
        GuestFate::Restarts if count == 1 => "restarts",
        GuestFate::KeepsRunning => "keep running",
        GuestFate::Restarts => "restart",
        GuestFate::OffDuringTheWork => "off during the work",
        GuestFate::WasOff => "off already",
    }
}

/// Renders where each guest of the plan goes. `cluster` is the latest snapshot, which provides guest names and memory
/// sizes.
pub(crate) fn render_plan(plan: &Plan, cluster: Option<&ClusterSnapshot>) -> Html {
    if plan.is_in_place() {
        return html! { div.head { h2 { "The plan" } } (render_moves(plan, cluster)) };
    }
    html! { div.head { h2 { "Where the guests go" } small { (BAR_LEGEND) } } (render_moves(plan, cluster)) }
}

pub(crate) fn render_folded_plan(plan: &Plan, cluster: Option<&ClusterSnapshot>) -> Html {
    html! { details.fold.parts {
        summary { "Where the guests go" }
        (render_moves(plan, cluster))
        @if !plan.moves.is_empty() { p { small { (BAR_LEGEND) } } }
    } }
}

fn render_moves(plan: &Plan, cluster: Option<&ClusterSnapshot>) -> Html {
    let effect = PlanEffect::from_plan(plan, cluster);
    let of = |ids: &mut dyn Iterator<Item = &GuestId>| -> Vec<(&GuestId, &AffectedGuest)> {
        ids.filter_map(|id| effect.guests.get_key_value(id)).collect()
    };
    let mut targets: BTreeMap<&NodeName, Vec<&PlannedMigration>> = BTreeMap::new();
    plan.moves.iter().for_each(|step| targets.entry(&step.to).or_default().push(step));
    let by_ha = of(&mut plan.ha.keys());
    let choices = plan.ha.values().next();
    let free = plan.ha.values().all(|nodes| Some(nodes) == choices);
    html! {
        @if let Some(part) = &plan.part_in_place {
            p { "The node stays in service, no guest moves, and no flag is set. To be replaced: " (part) "." }
        }
        @if !plan.in_place.is_empty() {
            p { "The node stays in service, and no guest moves. Taken out while it runs: " (format_osd_ids(&plan.in_place)) "." }
            @if !plan.disks.is_empty() { p { "To be replaced: " (format_list(&plan.disks)) "." } }
        }
        @if !effect.guests.is_empty() {
            dl.nums { @for fate in GuestFate::ALL { @let n = effect.count_guests(fate); @if n > 0 { div { dt { (fate_label_for_count(fate, n)) } dd.big { (n) } } } } }
        }
        ul.flow {
            @if !by_ha.is_empty() {
                li { (render_guest_chips(&by_ha)) (render_arrow()) div { b { "HA chooses the node" } br; small {
                    @if let Some(nodes) = choices.filter(|_| free) { (format_list(nodes)) @if nodes.len() == 1 { " has" } @else { " have" } " room" }
                    @else { "each where it may run" }
                } } }
            }
            @for (node, moves) in &targets {
                li { (render_guest_chips(&of(&mut moves.iter().map(|step| &step.guest)))) (render_arrow()) (render_target_node(plan, node, moves, effect.nodes.get(*node))) }
            }
            @for (id, why) in plan.stops.iter().chain(&plan.stays) {
                li { (render_guest_chips(&of(&mut [id].into_iter()))) (render_arrow()) div {
                    b { "Stays on " (plan.node) @if plan.stops.contains_key(id) { ", and is shut down" } } br; small { (why) }
                } }
            }
        }
        @if let Some(forecast) = &plan.forecast { p { small { "Expected: " (forecast) "." } } }
        @if plan.maintenance || plan.noout.is_some() {
            p { small { "Set until it is back: "
                @if plan.maintenance { "HA maintenance" @if plan.noout.is_some() { ", " } }
                @if let Some(host) = &plan.noout { "noout for " (host) } "." } }
        }
    }
}

fn render_target_node(
    plan: &Plan,
    node: &NodeName,
    moves: &[&PlannedMigration],
    memory_change: Option<&NodeMemoryChange>,
) -> Html {
    let special = |how: MoveMethod| {
        matches!(how, MoveMethod::LiveWithDisks | MoveMethod::RestartWithDisks | MoveMethod::ToReplica)
    };
    html! {
        div {
            div.head { b { (node) } @if let Some(memory_change) = memory_change {
                small { (formatting::round_to_gib(memory_change.before)) " → " (formatting::format_memory_usage(memory_change.after, memory_change.memory)) }
            } }
            @if let Some(memory_change) = memory_change {
                (render_stacked_bar(&[(memory_change.before.min(memory_change.after), ""), (memory_change.after.saturating_sub(memory_change.before), "new")], memory_change.memory))
            }
            @for step in moves.iter().filter(|step| special(step.how) || step.from.is_some() || plan.canary == Some(step.guest)) {
                small { (step.name) ": " (plan.describe_move(step)) } br;
            }
        }
    }
}

fn render_guest_chips(guests: &[(&GuestId, &AffectedGuest)]) -> Html {
    let one = |(id, guest): &(&GuestId, &AffectedGuest)| {
        let (mark, words) = guest_fate_mark_and_label(guest.fate);
        html! { span class={ "guest " (mark.css_class()) } { b { (guest.name) } small { (id) ", " (words) } } }
    };
    html! {
        div.guests {
            @for guest in guests.iter().take(GUESTS_SHOWN) { (one(guest)) }
            @if guests.len() > GUESTS_SHOWN {
                details { summary { "and " (guests.len() - GUESTS_SHOWN) " more" }
                    @for guest in &guests[GUESTS_SHOWN..] { (one(guest)) } }
            }
        }
    }
}

/// The card with what an operator should know before approving.
pub(crate) fn render_plan_warnings<'a>(
    node: &NodeName,
    warnings: impl Iterator<Item = &'a Wait>,
    plan: Option<&Plan>,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Html {
    let list = render_warning_list(node, warnings, plan, snapshot, now);
    html! { @if let Some(list) = list { section.card { h2 { "Before you approve" } (list) } } }
}

/// `None` without warnings. Guests that are affected in the same way share one line.
pub(crate) fn render_warning_list<'a>(
    node: &NodeName,
    warnings: impl Iterator<Item = &'a Wait>,
    plan: Option<&Plan>,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Option<Html> {
    let cluster = snapshot.observed.pve.first.last_value();
    let mut restart: BTreeMap<RestartPause, Vec<String>> = BTreeMap::new();
    let mut off = Vec::new();
    let mut others = Vec::new();
    for wait in warnings {
        match wait {
            Wait::Guest(GuestWait::ContainerRestarts { guest }) => {
                let pause = RestartPause::for_guest(*guest, plan, &snapshot.state.rates);
                restart.entry(pause).or_default().push(words::guest_display_name(*guest, cluster));
            }
            Wait::Guest(GuestWait::ShutsDown { guest }) => off.push(words::guest_display_name(*guest, cluster)),
            other => others.push(other),
        }
    }
    let one = |what: &str, so: &str| {
        html! { li.you { (StatusMark::Warning.render_icon()) div { b { (what) } p { (so) } } } }
    };
    let verb = |warnings: &[String], many: &str, single: &str| {
        format!("{} {}", format_list(warnings), if warnings.len() == 1 { single } else { many })
    };
    if restart.is_empty() && off.is_empty() && others.is_empty() {
        return None;
    }
    Some(html! { ul.list.why {
        @for (pause, names) in restart.iter().rev() {
            @let off_for = pause.to_string().replace(' ', "\u{a0}");
            (one(&verb(names, "restart", "restarts"), &format!("Containers cannot move while they run: off for about {off_for} now, and once more when they move back.")))
        }
        @if !off.is_empty() {
            (one(&verb(&off, "are off until the node is back", "is off until the node is back"), "Its owner should know."))
        }
        @for wait in others { @match wait {
            Wait::Ceph(CephWait::NoSpareCopy { .. }) => {
                (one(&format!("No redundancy while {node} is out of service"), &format!("In Ceph, {wait}. {}", words::describe_remedy(wait, None))))
            }
            wait => (one(&messages::format_sentence(&wait.message(), cluster, now), &words::describe_remedy(wait, None))),
        } }
    } })
}
