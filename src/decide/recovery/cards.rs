//! The cards of a cluster: each guest's line in the plan for its node's death, with what is wrong with it.

use std::cmp::Reverse;

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{Colour, GuestCard, PlanLine};
use pitlane_model::time::{Period, Time, age};

use super::facts::Facts;
use super::findings::Subject;
use super::rooms::Rooms;
use super::ways::WayFinder;
use super::{forecast, plan};

/// Of one node or of all, the most harmful first.
pub fn of(only: Option<&NodeName>, facts: &Facts) -> Vec<GuestCard> {
    let (rooms, mut cards) = (Rooms::new(facts), Vec::new());
    for node in facts.nodes.keys().filter(|node| only.is_none_or(|only| only == *node)) {
        let plan = plan::on_paper(node, &rooms, facts);
        let back = forecast::of(&plan, &[], plan.since, facts);
        cards.extend(plan.lines.into_iter().map(|line| {
            let back_in = back.get(&line.will.guest).map(|at| Period::whole_minutes(age(*at, plan.since)));
            card(line, back_in, plan.since, &rooms, facts)
        }));
    }
    cards.sort_by_key(|card| {
        (
            card.colour,
            card.findings.first().map(|finding| finding.kind),
            card.back_in.map(Reverse),
            card.guest,
        )
    });
    cards
}

fn card(
    PlanLine { will, way, .. }: PlanLine,
    back_in: Option<Period>,
    at: Time,
    rooms: &Rooms,
    facts: &Facts,
) -> GuestCard {
    let loss = facts.loss_of(&will.node, will.setup.storages());
    let finder = WayFinder { will: &will, loss: &loss, at, failed: &[], rooms, facts };
    let choice = finder.choice();
    let backup = facts.stores().last_backup(will.guest, &choice, &loss, at);
    let findings =
        Subject { finder: &finder, way: &way, back_in, choice: &choice, backup: &backup }.findings();
    // A new guest has until its first backup is due.
    let new = will
        .created_at
        .is_some_and(|created| age(at, created) < facts.view.rules.limits.recovery.backup_max_age.0);
    let colour = match findings.first() {
        None => Colour::Green,
        Some(worst)
            if worst.kind.is_red() && will.runs && !new && !facts.rules.accept.contains(&will.guest) =>
        {
            Colour::Red
        }
        Some(_) => Colour::Yellow,
    };
    GuestCard {
        guest: will.guest,
        name: will.name,
        node: will.node,
        owner: will.owner,
        colour,
        lost: way.data.lost(at, &way.without),
        way_back: way,
        back_in,
        backup,
        findings,
        disks: will.setup.disks,
        start_order: will.setup.start_order,
        network: will.setup.network,
    }
}
