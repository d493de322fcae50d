//! Which guests pitlane offers to move back, and why the others stay.

use pitlane_model::api::recovery::{GuestLeftByFailback, RecoveryAction, RecoveryInstruction};
use pitlane_model::ids::GuestId;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::recovery::Outage;
use pitlane_model::text::words::format_guest_ids;

use super::guests_not_moved_back;
use super::migration::ReturningGuest;
use crate::features::recovery::plan::{OBSERVE_ONLY, RecoveryFacts, has_failed_again};
use crate::gate::{self, ensure_orders_act, restarts_to_migrate};
use crate::rules::node_off::ensure_rebooted_since_takeover;

/// What pitlane does or offers to do, and the guests that therefore need no printed commands.
pub(super) fn automatic_failback_advice(
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> (Vec<RecoveryInstruction>, Vec<GuestId>) {
    let node = &outage.node;
    let failback = &outage.failback;
    let is_away = |guest: &GuestId| cluster.guests.get(guest).is_some_and(|row| &row.node != node);
    let failures = failback.failures.iter().filter(|(guest, _)| is_away(guest));
    let mut advice: Vec<_> = failures
        .map(|(guest, cause)| RecoveryInstruction::new(format!("Guest {guest} could not be moved back: {cause}."), []))
        .collect();

    let mut guests = movable_guests(outage, cluster, facts);
    if failback.is_running() {
        let ordered: Vec<_> = failback.ordered_guests().collect();
        let mut text = message!("pitlane is moving {} back to {node}, one at a time.", format_guest_ids(&ordered));
        match failback.current.as_ref().map(|migration| (migration.job.guest, migration.planned_at)) {
            Some((guest, Some(since))) => text.push(message!(" Guest {guest} is under way since {since}.")),
            Some((_, None)) => {}
            None => text.push(" A guest that a backup has locked waits for its end."),
        }
        text.push(" To stop before the next one:");
        advice.push(
            RecoveryInstruction::suggesting(text, [message!("[pitlane recovery stop {node}]")])
                .with_action(RecoveryAction::Stop { node: node.clone() }),
        );
        guests.extend(ordered);
    } else if !guests.is_empty() {
        advice.push(describe_offer(&guests, outage, cluster, facts));
        if !facts.view.rules.recovery.has_restore_key {
            // Operators who recover guests by pasting commands may move them back in the same way.
            guests.clear();
        }
    }

    // A guest that pitlane has failed to move gets printed commands too.
    guests.retain(|guest| !failback.failures.contains_key(guest));
    (advice, guests)
}

pub(crate) fn list_staying_guests(
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Vec<GuestLeftByFailback> {
    let failback = &outage.failback;
    let describe = |guest: GuestId| {
        if failback.ordered_guests().any(|ordered| ordered == guest) {
            return None;
        }
        let why = find_movable_guest(guest, outage, cluster, facts)
            .err()
            .or_else(|| failback.failures.get(&guest).cloned())
            .or_else(|| failback.is_running().then(|| "it is not part of this order".to_owned()))?;
        let name = outage.find_restore(guest)?.recovery_info.name.clone();
        Some(GuestLeftByFailback { guest, name, node: cluster.guests.get(&guest)?.node.clone(), why })
    };
    guests_not_moved_back(outage, cluster).into_iter().filter_map(describe).collect()
}

fn describe_offer(
    guests: &[GuestId],
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> RecoveryInstruction {
    let node = &outage.node;
    let is_restarted = |guest: &&GuestId| cluster.guests.get(*guest).is_some_and(restarts_to_migrate);
    let containers: Vec<_> = guests.iter().filter(is_restarted).copied().collect();
    let mut text = describe_moves(guests, outage);
    text += &describe_old_disks(guests, outage, cluster, facts);
    if !containers.is_empty() {
        text += &format!(" Containers are restarted for it: {}.", format_guest_ids(&containers));
    }

    let mut claimed = Vec::new();
    for guest in guests {
        let Some((restore, listed)) = outage.find_restore(*guest).zip(cluster.guests.get(guest)) else { continue };
        let returning = ReturningGuest::new(restore, listed, node, facts);
        if let Err(why) = returning.claim_room(&mut claimed, outage) {
            text += &format!(" Guest {guest} does not fit after the others, and stays unless you make room: {why}.");
        }
        if let Some(volume) = returning.old_cloudinit_volume() {
            text += &format!(" It frees the old cloud-init drive {volume} on {node}, which holds no data.");
        }
    }

    match why_no_guest_may_move(outage, cluster, facts) {
        Some(why) => RecoveryInstruction::new(message!("{text} Not yet: {why}."), []),
        None => RecoveryInstruction::suggesting(text, [message!("[pitlane recovery failback {node}]")])
            .with_action(RecoveryAction::Failback { node: node.clone(), guests: guests.to_vec() }),
    }
}

/// The cause of a failed attempt may still hold, so such a guest is not promised to move.
fn describe_moves(guests: &[GuestId], outage: &Outage) -> String {
    let node = &outage.node;
    let (failed, untried): (Vec<GuestId>, Vec<GuestId>) =
        guests.iter().copied().partition(|guest| outage.failback.failures.contains_key(guest));
    let mut sentences = Vec::new();
    if !untried.is_empty() {
        sentences.push(format!("pitlane can move {} back to {node}.", format_guest_ids(&untried)));
    }
    if !failed.is_empty() {
        sentences.push(format!("Once the cause is fixed, pitlane can try {} again.", format_guest_ids(&failed)));
    }
    sentences.join(" ")
}

/// A sentence with a leading space.
fn describe_old_disks(guests: &[GuestId], outage: &Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) -> String {
    let is_replicated = |guest: &GuestId| {
        let found = outage.find_restore(*guest).zip(cluster.guests.get(guest));
        found.is_some_and(|(restore, listed)| {
            ReturningGuest::new(restore, listed, &outage.node, facts).is_replicated_to_home()
        })
    };
    let replicated: Vec<_> = guests.iter().copied().filter(is_replicated).collect();
    if replicated.is_empty() {
        return " The old disks stay.".to_owned();
    }
    format!(
        " Replication overwrites the old disks of {}, at the latest during the move.",
        format_guest_ids(&replicated)
    )
}

/// Asks those of the gate's rules that hold for the whole order, and words their answer for an operator.
pub(super) fn why_no_guest_may_move(
    outage: &Outage,
    cluster: &ClusterSnapshot,
    facts: &RecoveryFacts,
) -> Option<Message> {
    let node = &outage.node;
    if ensure_orders_act(facts.view.rules).is_err() {
        Some(OBSERVE_ONLY.into())
    } else if outage.response.is_closed() {
        Some(message!("the recovery is closed"))
    } else if !cluster.is_online(node) {
        Some(message!("{node} is offline"))
    } else if let Err(wait) = ensure_rebooted_since_takeover(node, facts.view) {
        Some(message!("{wait}; {}", wait.remedy()))
    } else if let Some(case) = gate::find_case_against_failback(node, facts.view) {
        Some(message!("case {} of {node} is open, and [pitlane status] shows what it waits for", case.id))
    } else {
        gate::why_failback_gives_way(facts.view)
    }
}

pub(super) fn movable_guests(outage: &Outage, cluster: &ClusterSnapshot, facts: &RecoveryFacts) -> Vec<GuestId> {
    if ensure_orders_act(facts.view.rules).is_err() {
        return Vec::new();
    }
    let guests = outage.lines.iter().map(|restore| restore.recovery_info.guest);
    guests.filter(|guest| find_movable_guest(*guest, outage, cluster, facts).is_ok()).collect()
}

/// Returns the guest, or the reason why pitlane cannot move it.
pub(super) fn find_movable_guest<'a>(
    guest: GuestId,
    outage: &'a Outage,
    cluster: &'a ClusterSnapshot,
    facts: &'a RecoveryFacts<'a>,
) -> Result<ReturningGuest<'a>, String> {
    let restore = outage.find_restore(guest).filter(|restore| restore.recovered_at().is_some());
    let (restore, listed) = restore.zip(cluster.guests.get(&guest)).ok_or("it was not recovered in this outage")?;
    if listed.node == outage.node {
        return Err(format!("it is on {} already", outage.node));
    } else if restore.is_visitor {
        return Err(format!("it was on {} only during the maintenance of its own node", outage.node));
    } else if has_failed_again(guest, &listed.node, facts.view) {
        return Err(format!("it has failed again on {}", listed.node));
    } else if is_ordered_to_another_node(guest, outage, facts) {
        return Err("the failback of another node moves it".to_owned());
    }

    let returning = ReturningGuest::new(restore, listed, &outage.node, facts);
    if let Some(why) = returning.why_it_may_be_another_guest() {
        return Err(why.to_owned());
    }
    if returning.is_kept_away_by_ha_rule() {
        return Err(format!("an HA rule prefers other nodes to {}", outage.node));
    }
    if restarts_to_migrate(listed)
        && let Some(storage) = returning.served_storage()
    {
        return Err(gate::describe_restart_of_server(storage));
    }
    if let Some(refusal) = returning.refusal_by_home(outage) {
        return Err(refusal.to_string());
    }

    let obstacle = returning
        .why_migration_would_be_refused()
        .or_else(|| returning.why_old_disks_are_at_risk())
        .or_else(|| returning.why_api_cannot_migrate());
    match obstacle {
        Some(why) => Err(why),
        None => Ok(returning),
    }
}

/// A guest that was recovered twice is part of two outages.
fn is_ordered_to_another_node(guest: GuestId, outage: &Outage, facts: &RecoveryFacts) -> bool {
    let others = facts.view.state.outages.iter().filter(|other| other.node != outage.node);
    others.flat_map(|other| other.failback.ordered_guests()).any(|ordered| ordered == guest)
}
