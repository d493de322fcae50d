//! Plan B. `wills` keeps what a dead node no longer tells, `plan` makes a plan from it, and `outages` follows the plan on the day.
//! A guest's card is its line in the plan for a death that has not happened. Nothing here makes a step: people run the commands.

mod adjustments;
mod backup_notes;
mod backup_reading;
mod backups;
mod cards;
mod commands;
mod facts;
mod find_backup;
mod findings;
mod forecast;
mod ha_restarts;
mod home;
mod instructions;
mod jobs;
mod lines;
mod lost_quorum;
mod news;
mod node_loss;
mod node_loss_texts;
mod outages;
mod ownership;
mod plan;
mod rates;
mod red_cards;
mod requests;
mod rooms;
mod succession;
mod trial;
pub(super) mod vendor;
pub(super) mod verdict;
mod ways;
mod wills;
mod witnesses;

use std::cmp::Reverse;

pub use backup_reading::backups_requested_at;
use facts::Facts;
pub(super) use home::old_cloudinit_warnings;
pub(super) use outages::Outages;
pub use outages::needs_wills;
use pitlane_model::observed::{Observed, Wish};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView, Wills};
use pitlane_model::rules::Rules;
use pitlane_model::state::{Decision, State};
pub(super) use requests::apply;
pub use wills::{Readings, WillsDue};

use super::view::View;

/// A dead node's BMC is a witness: its power, and its list of parts for the serial number.
pub fn wish(state: &State, wish: &mut Wish) {
    for outage in state.outages.iter().filter(|outage| outage.offline() && !outage.closed) {
        if outage.lines.iter().any(|line| line.end.is_none()) {
            wish.bmc.insert(outage.node.clone());
            wish.inventory.insert(outage.node.clone());
        }
    }
}

/// The wills that have changed, and the notices about new red cards. They are committed together.
pub fn renew(old: &Wills, readings: Readings, state: &State, seen: &Observed, rules: &Rules) -> Decision {
    let (view, mut out) = (View::new(state, seen, rules), Decision::default());
    let Some(mut new) = wills::renewed(old, readings, &view) else { return out };
    red_cards::page(&mut new, &view, &mut out);
    trial::remind(&mut new, &view, &mut out);
    out.records.extend((new.cluster != old.cluster).then(|| new.cluster.put()));
    let changed = new.guests.values().filter(|will| old.guests.get(&will.guest) != Some(will));
    let gone = old.guests.values().filter(|will| !new.guests.contains_key(&will.guest));
    out.records.extend(changed.map(|will| will.put()).chain(gone.map(|will| will.remove())));
    out
}

/// It needs no sight of the cluster. For a node that is not known there is no plan.
pub fn show(
    query: &RecoveryQuery,
    wills: &Wills,
    state: &State,
    seen: &Observed,
    rules: &Rules,
) -> RecoveryView {
    let view = View::new(state, seen, rules);
    let last_known = seen.pve.first.any_age().is_none().then(|| with_dead_nodes_offline(wills, state));
    let facts = Facts::new(last_known.as_ref().unwrap_or(wills), &view);
    let mut trials = state.trials.clone();
    trials.sort_by_key(|trial| Reverse(trial.at));
    RecoveryView {
        read_at: wills.cluster.read_at,
        outages: state.shown_outages(),
        cards: cards::of(query.node.as_ref(), &facts),
        plan: query.node.as_ref().and_then(|node| instructions::of(node, &facts)),
        trial: trial::next(query.trial, &facts),
        trials,
    }
}

/// The saved list of members may be older than a node's death, and no plan may send a guest to that node.
fn with_dead_nodes_offline(wills: &Wills, state: &State) -> Wills {
    let mut wills = wills.clone();
    for outage in state.outages.iter().filter(|outage| outage.offline() && !outage.closed) {
        wills.cluster.nodes.entry(outage.node.clone()).and_modify(|row| row.online = false);
    }
    wills
}
