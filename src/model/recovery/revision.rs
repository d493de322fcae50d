//! The facts about a recovery that operators' decisions depend on. Each function takes all stored outages, oldest first.

use super::{GuestRestore, Outage, RestoreResult};
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message};
use crate::revision::{FactTopic, SubjectFacts};
use crate::text::words::format_guest_ids;
use crate::time::Time;

impl Outage {
    /// Which outage the node has, if any, and whether it is closed. `begin` and `close` depend on nothing else.
    pub fn facts_of_node(node: &NodeName, outages: &[Self]) -> SubjectFacts {
        let outage = newest_of_node(node, outages);
        let identity = outage.map(|outage| (outage.since, outage.response.is_closed()));
        let description = match identity {
            Some((since, false)) => message!("{node} has an open outage since {since}"),
            Some((_, true)) => message!("the recovery of {node} is closed"),
            None => message!("{node} has no outage"),
        };
        new_facts(outage).with_fact(FactTopic::Identity, &(node, identity), description)
    }

    /// What "I have seen it off" depends on. Without quorum, a missing node has no outage until that is said, so the
    /// time since which the cluster cannot be read tells one loss from the next.
    pub fn facts_of_confirmation(node: &NodeName, outages: &[Self], blind_since: Option<Time>) -> SubjectFacts {
        let facts = Self::facts_of_node(node, outages);
        match blind_since {
            Some(since) => {
                facts.with_fact(FactTopic::Timing, &since, message!("the cluster cannot be read since {since}"))
            }
            None => facts,
        }
    }

    /// What a decision about one of these guests depends on.
    pub fn facts_of_guests(guests: impl IntoIterator<Item = GuestId>, outages: &[Self]) -> SubjectFacts {
        let mut guests = guests.into_iter().peekable();
        let outage = guests.peek().and_then(|guest| newest_open_with_guest(*guest, outages));
        guests.fold(new_facts(outage), |facts, guest| add_guest(facts, guest, outages))
    }

    pub fn facts_of_power_on(node: &NodeName, outages: &[Self]) -> SubjectFacts {
        add_guests_to_start(Self::facts_of_node(node, outages), node, outages)
    }

    pub fn facts_of_failback(node: &NodeName, outages: &[Self]) -> SubjectFacts {
        add_guests_to_move_back(Self::facts_of_node(node, outages), node, outages)
    }

    /// Covers every request about the node or one of its guests.
    pub fn all_facts_of_node(node: &NodeName, outages: &[Self]) -> SubjectFacts {
        let facts = add_guests_to_move_back(Self::facts_of_power_on(node, outages), node, outages);
        let restores = newest_open_of_node(node, outages).into_iter().flat_map(|outage| &outage.lines);
        restores.fold(facts, |facts, restore| add_guest(facts, restore.recovery_info.guest, outages))
    }
}

/// The subject names no node, because a guest whose target has failed belongs to two outages.
fn new_facts(outage: Option<&Outage>) -> SubjectFacts {
    SubjectFacts::new("the recovery").with_last_decision(outage.and_then(|outage| outage.last_decision.as_ref()))
}

fn newest_of_node<'a>(node: &NodeName, outages: &'a [Outage]) -> Option<&'a Outage> {
    outages.iter().rfind(|outage| &outage.node == node)
}

fn newest_open_of_node<'a>(node: &NodeName, outages: &'a [Outage]) -> Option<&'a Outage> {
    outages.iter().rfind(|outage| &outage.node == node && !outage.response.is_closed())
}

fn newest_open_with_guest(guest: GuestId, outages: &[Outage]) -> Option<&Outage> {
    outages.iter().rfind(|outage| !outage.response.is_closed() && outage.find_restore(guest).is_some())
}

fn add_guest(facts: SubjectFacts, guest: GuestId, outages: &[Outage]) -> SubjectFacts {
    let found = newest_open_with_guest(guest, outages).and_then(|outage| Some((outage, outage.find_restore(guest)?)));
    let Some((outage, restore)) = found else {
        return facts.with_fact(FactTopic::Guest(guest), &(), message!("guest {guest} is in no open recovery"));
    };
    // A guest may be skipped again, for another reason.
    let skipped_at = restore.progress.ended_at().filter(|_| restore.progress.result() == Some(RestoreResult::Skipped));
    let state = (restore.progress.result(), skipped_at, restore.execution.failure.as_ref().map(|failure| failure.at));
    let choice = restore.chosen_backup.as_ref().map(|choice| &choice.volume);
    let copy = (restore.restore_plan.attempt_id(), restore.failed.count(), choice);
    facts.with_fact(FactTopic::Guest(guest), &(&outage.node, outage.since, state, copy), describe_guest(restore))
}

fn describe_guest(restore: &GuestRestore) -> Message {
    let guest = restore.recovery_info.guest;
    match (restore.progress.result(), &restore.execution.failure, restore.restore_plan.backup_or_replica_id()) {
        (Some(RestoreResult::Skipped), ..) => message!("guest {guest} is skipped"),
        (Some(_), ..) => message!("guest {guest} is back"),
        (None, Some(failure), _) => message!("the recovery of guest {guest} failed at {}", failure.at),
        (None, None, Some(copy)) => message!("guest {guest} is to be recovered from {copy}"),
        (None, None, None) => message!("guest {guest} is not back; its plan: {}", restore.restore_plan.to_string()),
    }
}

/// The marks count too, because the node also starts a guest that somebody has skipped so that it stays off.
fn add_guests_to_start(facts: SubjectFacts, node: &NodeName, outages: &[Outage]) -> SubjectFacts {
    let restores = newest_of_node(node, outages).into_iter().flat_map(|outage| &outage.lines);
    let starting = restores.filter(|restore| {
        let info = &restore.recovery_info;
        !has_left_node(restore) && (info.setup.onboot || (restore.was_ha && info.was_running))
    });
    let mut marks: Vec<_> = starting.map(|restore| (restore.recovery_info.guest, restore.progress.result())).collect();
    marks.sort_by_key(|(guest, _)| *guest);
    let guests = name_guests(marks.iter().map(|(guest, _)| *guest));
    let mut description = message!("{node} would start {guests}");
    let skipped = marks.iter().filter(|(_, result)| *result == Some(RestoreResult::Skipped)).map(|(guest, _)| *guest);
    if skipped.clone().next().is_some() {
        description.push(message!(", including the skipped {}", name_guests(skipped)));
    }
    facts.with_fact(FactTopic::Node(node.clone()), &marks, description)
}

fn add_guests_to_move_back(facts: SubjectFacts, node: &NodeName, outages: &[Outage]) -> SubjectFacts {
    let mut away = Vec::new();
    if let Some(outage) = newest_open_of_node(node, outages) {
        away.extend(outage.lines.iter().filter(|line| has_left_node(line)).map(|line| line.recovery_info.guest));
        away.retain(|guest| !outage.failback.moved_back.contains(guest));
    }
    away.sort();
    let description = message!("the failback to {node} is left for {}", name_guests(away.iter().copied()));
    facts.with_fact(FactTopic::Guests, &(node, away), description)
}

fn has_left_node(restore: &GuestRestore) -> bool {
    match restore.progress.result() {
        Some(RestoreResult::Elsewhere) => true,
        Some(RestoreResult::AtHome) => false,
        Some(RestoreResult::Marked | RestoreResult::Skipped) | None => restore.progress.started_at().is_some(),
    }
}

fn name_guests(guests: impl Iterator<Item = GuestId>) -> String {
    let guests: Vec<GuestId> = guests.collect();
    if guests.is_empty() { "no guest".to_owned() } else { format_guest_ids(&guests) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_confirmation_does_not_count_for_a_later_loss_of_quorum() {
        let facts = |second| Outage::facts_of_confirmation(&"pve2".into(), &[], Time::from_second(second).ok());
        let shown = facts(0).revision();
        assert_eq!(facts(0).ensure_unchanged(Some(&shown)), Ok(()));
        assert!(facts(600).ensure_unchanged(Some(&shown)).is_err());
    }
}
