//! A cluster's recovery cards: each guest's entry in the plan for its node's failure, with the problems found.

use std::cmp::Reverse;

use pitlane_model::api::recovery::GuestCard;
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{CardColour, GuestRestore, LastBackup, Outage};
use pitlane_model::time::{Period, Time, age_at};

use super::data_loss::estimate_data_loss;
use super::findings::CardInputs;
use crate::features::recovery::plan::{
    GuestBackupSchedule, RecoveryCapacity, RecoveryFacts, RestorePlanner, forecast_recovery, hypothetical_outage,
    round_recovery_time, start_time,
};

/// The cards of one node or of all nodes, the worst first.
pub(crate) fn guest_cards(only_node: Option<&NodeName>, facts: &RecoveryFacts) -> Vec<GuestCard> {
    let rooms = RecoveryCapacity::new(facts);
    let mut cards = Vec::new();
    for node in facts.nodes.keys().filter(|node| only_node.is_none_or(|only_node| only_node == *node)) {
        cards.extend(cards_of_outage(hypothetical_outage(node, &rooms, facts), &rooms, facts));
    }
    cards.sort_by_key(|card| {
        (card.colour, card.findings.first().map(|finding| finding.kind), card.back_in.map(Reverse), card.guest)
    });
    cards
}

/// The cards of the guests in a hypothetical outage.
pub(crate) fn cards_of_outage(outage: Outage, capacity: &RecoveryCapacity, facts: &RecoveryFacts) -> Vec<GuestCard> {
    let forecast = forecast_recovery(&outage, &[], outage.since, facts);
    let since = outage.since;
    let to_card = |restore: GuestRestore| {
        let back_at = forecast.get(&restore.recovery_info.guest);
        // The forecast ends with the guest's start. A measured boot includes that start, so only the rest is added.
        let boot = facts.tests.boot_time_of(&restore.recovery_info).unwrap_or_default();
        let booting = boot.0.saturating_sub(start_time(facts.rules).0);
        let back_in = back_at.map(|at| round_recovery_time(age_at(*at, since).saturating_add(booting), facts.rules));
        build_card(restore, back_in, since, capacity, facts)
    };
    outage.lines.into_iter().map(to_card).collect()
}

fn build_card(
    GuestRestore { recovery_info, restore_plan, .. }: GuestRestore,
    recovery_time: Option<Period>,
    failure_time: Time,
    capacity: &RecoveryCapacity,
    facts: &RecoveryFacts,
) -> GuestCard {
    let loss = facts.loss_of_node(&recovery_info.node, recovery_info.setup.disk_storages());
    let planner =
        RestorePlanner { recovery_info: &recovery_info, loss: &loss, at: failure_time, failed: &[], capacity, facts };
    let choice = planner.choose_backup();
    let pool = recovery_info.pool.as_deref();
    let schedule = GuestBackupSchedule::new(recovery_info.guest, pool, &loss, &facts.backup_stores());
    let backup = facts.backup_stores().summarize_last_backup(recovery_info.guest, pool, &choice, &loss, failure_time);
    let data_loss = estimate_data_loss(&recovery_info, &restore_plan, &backup, &schedule, failure_time, facts);
    let findings = CardInputs {
        planner: &planner,
        restore_plan: &restore_plan,
        recovery_time,
        data_loss,
        choice: &choice,
        backup: &backup,
        schedule: &schedule,
    }
    .findings();
    // A new guest's card does not turn red before its first backup is due.
    let new = recovery_info.created_at.is_some_and(|created| {
        let is_first_run_awaited =
            matches!(backup, LastBackup::Missing) && schedule.find_overdue(created, failure_time).is_none();
        is_first_run_awaited || age_at(failure_time, created) < facts.view.rules.limits.recovery.backup_max_age.0
    });
    let colour = match findings.first() {
        None => CardColour::Green,
        Some(worst)
            if worst.kind.is_red()
                && recovery_info.was_running
                && !new
                && !facts.rules.guests_with_accepted_loss.contains(&recovery_info.guest) =>
        {
            CardColour::Red
        }
        Some(_) => CardColour::Yellow,
    };
    GuestCard {
        promised: facts.rules.promised_recovery_time(&recovery_info),
        last_test: facts.tests.newest_of(&recovery_info).cloned(),
        guest: recovery_info.guest,
        name: recovery_info.name,
        node: recovery_info.node,
        owner: recovery_info.owner,
        colour,
        lost: restore_plan.data.describe_loss(failure_time, &restore_plan.unrecovered_disks),
        data_loss,
        way_back: restore_plan,
        back_in: recovery_time,
        backup,
        findings,
        disks: recovery_info.setup.disks,
        start_order: recovery_info.setup.start_order,
        network: recovery_info.setup.network,
    }
}
