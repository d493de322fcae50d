//! Recovery from a dead node or storage. Each module uses only those before it: `guest_identity`, `plan`, `steps`,
//! `notices`, `printed`, `execution`, `power`, `failback`, `restore_tests`, `readiness`, `outage`, `instructions`.
//!
//! A guest's card, in `readiness`, is its entry in the plan for a hypothetical failure of its node. So one planner
//! serves before an outage and during it. This file has the entry points for the loop's background tasks.

mod execution;
mod failback;
mod guest_identity;
mod instructions;
mod notices;
mod outage;
mod plan;
mod power;
mod printed;
mod readiness;
mod restore_tests;
mod steps;

use std::cmp::Reverse;

pub(super) use failback::old_cloudinit_warnings;
use outage::find_node_with_unproven_restore;
pub(crate) use outage::{OutageTracker, apply_recovery_request, facts_of_recovery_request};
pub use outage::{needs_recovery_catalog, plan_node_probes};
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{PowerOrderState, RecoveryCatalog};
use pitlane_model::rules::Rules;
use pitlane_model::state::{StoredState, TurnDecision};
use plan::RecoveryFacts;
pub(crate) use plan::is_test_waiting_for_backups;
pub use plan::{
    DescriptionRead, DescriptionReadPlan, DescriptionSource, backup_lists_requested_at, guessed_backups_in_outages,
    plan_description_reads, record_description, retry_failed_descriptions,
};
pub use power::plan_power_reads;
pub(super) use readiness::guest_cards_for_verdict;
pub use readiness::has_current_backup_lists;
pub use readiness::{CardCache, CardWork, CatalogReadPlan, CatalogReadings};
use readiness::{alert_on_red_cards, guest_cards, record_card_counts, updated_catalog};
pub(crate) use restore_tests::{advance_restore_tests, plan_test_reads};
use restore_tests::{describe_schedule, next_restore_test, remind_of_restore_test};
pub use restore_tests::{hide_test_copies, needs_catalog_for_tests};

use crate::view::{DecisionView, LastReading};

/// Adds a dead node's BMC to the read plan: its power state is evidence, and its parts list gives the serial number.
pub fn plan_outage_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for outage in state.outages.iter().filter(|outage| outage.is_node_offline() && !outage.response.is_closed()) {
        if outage.lines.iter().any(|restore| restore.progress.is_open()) {
            read_plan.bmc.insert(outage.node.clone());
            read_plan.inventory.insert(outage.node.clone());
        }
    }

    // A node that has answered from outside the cluster may still run the guests that were taken from it.
    for takeover in state.takeovers.iter().filter(|one| one.rejoined_at.is_none() && one.signs.may_run_guests()) {
        read_plan.bmc.insert(takeover.node.clone());
        read_plan.inventory.insert(takeover.node.clone());
    }

    for outage in &state.outages {
        failback::plan_failback_reads(outage, state, read_plan);
        let unproven = outage.lines.iter().filter_map(|one| find_node_with_unproven_restore(one, outage));
        read_plan.nodes.extend(unproven.cloned());
        // Only a detailed read asks a second member whether the node is offline.
        if outage.power_order.as_ref().is_some_and(|order| order.state == PowerOrderState::Accepted) {
            read_plan.nodes.insert(outage.node.clone());
        }
    }

    execution::plan_script_reads(state, read_plan);
}

/// Returns the catalog with these readings, or `None` if it has to stay as it is.
pub fn merge_catalog_readings(
    old_catalog: &RecoveryCatalog,
    readings: CatalogReadings,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
    cards: &mut CardCache,
) -> Option<RecoveryCatalog> {
    if readings.survey.is_some() || readings.layout.is_some() {
        // Clear the cache, because every card depends on the storages, jobs and machines that were just read.
        *cards = CardCache::default();
    }
    updated_catalog(old_catalog, readings, &DecisionView::new(state, observed, rules))
}

/// Whether people are told of recovery risks. A command's loop leaves that to the service: its user reads the same in
/// the plan.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RiskNotices {
    Send,
    LeaveToService,
}

/// Returns the changed recovery info and the notices about new red cards, which are committed together.
pub fn decide_catalog_update(
    old_catalog: &RecoveryCatalog,
    mut new: RecoveryCatalog,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
    cards: &mut CardCache,
    notices: RiskNotices,
) -> TurnDecision {
    let view = DecisionView::new(state, observed, rules);
    let mut out = TurnDecision::default();
    let summaries = record_card_counts(&new, cards, &view, &mut out);
    if notices == RiskNotices::Send {
        alert_on_red_cards(&mut new, summaries, &view, &mut out);
        remind_of_restore_test(&mut new, &view, &mut out);
    }

    out.records.extend((new.cluster != old_catalog.cluster).then(|| new.cluster.to_write()));
    let changed =
        new.guests.values().filter(|recovery_info| old_catalog.guests.get(&recovery_info.guest) != Some(recovery_info));
    let gone = old_catalog.guests.values().filter(|recovery_info| !new.guests.contains_key(&recovery_info.guest));
    out.records.extend(
        changed
            .map(|recovery_info| recovery_info.to_write())
            .chain(gone.map(|recovery_info| recovery_info.to_removal())),
    );
    out
}

/// Collects the outages, cards, recovery plan and restore tests for display. It works even if the cluster is not
/// observed. An unknown node gets no plan.
pub fn build_recovery_view(
    query: &RecoveryQuery,
    catalog: &RecoveryCatalog,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> RecoveryView {
    let view = DecisionView::new(state, observed, rules);
    let last_known = observed.pve.first.last_for_display().is_none().then(|| with_dead_nodes_offline(catalog, state));
    let facts = RecoveryFacts::new(last_known.as_ref().unwrap_or(catalog), &view);

    let mut trials = state.trials.clone();
    trials.sort_by_key(|trial| Reverse(trial.at));
    let offline = facts.nodes.iter().filter(|(node, row)| !row.online && !rules.budgets.spare_nodes.contains(*node));
    RecoveryView {
        offline_nodes: offline.map(|(node, _)| node.clone()).collect(),
        read_at: catalog.cluster.read_at,
        outages: state.outage_headlines(observed.pve.first.last_for_display()),
        cards: guest_cards(query.node.as_ref(), &facts),
        plan: query
            .node
            .as_ref()
            .and_then(|node| instructions::build_recovery_plan(node, &facts))
            .map(|plan| power::add_power_control(plan, &facts)),
        trial: next_restore_test(query.trial, &facts),
        trials,
        tests: describe_schedule(&facts),
        lacks_restore_key: !rules.recovery.has_restore_key,
    }
}

/// Returns a copy of the catalog in which the dead nodes of open outages are offline. The saved member list may be
/// older than a node's failure, and no plan may send a guest to a dead node.
fn with_dead_nodes_offline(catalog: &RecoveryCatalog, state: &StoredState) -> RecoveryCatalog {
    let mut catalog = catalog.clone();
    for outage in state.outages.iter().filter(|outage| outage.is_node_offline() && !outage.response.is_closed()) {
        catalog.cluster.nodes.entry(outage.node.clone()).and_modify(|row| row.online = false);
    }
    catalog
}
