//! Recovery from a dead node or storage. `catalog` saves the guests' recovery info, which a dead node cannot provide;
//! `plan` makes a recovery plan from it; `outages` tracks the plan during an outage. A guest's card is its entry in the
//! plan for a hypothetical failure of its node. `steps` lists what brings a guest back, for
//! the `commands` that people paste and for the script `pitlane-restore`.

mod adjustments;
mod announcements;
mod automatic_tests;
mod backup_jobs;
mod backup_notes;
mod backup_reading;
mod backup_schedule;
mod backups;
mod capacity;
mod card_cache;
mod cards;
mod catalog;
mod changed_disks;
mod chosen_backup;
mod commands;
mod data_loss;
mod descriptions;
mod deviations;
mod disk_report;
mod execution;
mod facts;
mod failback;
mod failed_attempts;
mod findings;
mod forecast;
mod guard_settings;
mod guest_identity;
mod ha_restarts;
mod instructions;
mod lost_quorum;
mod never_off;
mod node_answers;
mod node_loss;
mod node_loss_texts;
pub(super) mod notices;
mod outage_record;
mod outages;
mod owners;
mod ownership;
mod plan;
mod plan_warnings;
mod power;
mod power_off_evidence;
mod progress;
mod rates;
mod rebooted_nodes;
mod red_cards;
mod replanning;
mod requests;
mod restore_planner;
mod restore_test;
pub(crate) mod revisions;
mod script_versions;
mod second_outage;
mod skipped_guests;
mod start_at_boot;
mod steps;
mod storage_loss;
pub(super) mod vendor;
pub(super) mod verdict;
mod volume_origins;
mod work_by_hand;

use std::cmp::Reverse;

pub(super) use automatic_tests::{advance_restore_tests, plan_test_reads, test_copies_on};
pub use automatic_tests::{hide_test_copies, needs_catalog_for_tests};
pub use backup_reading::backup_lists_requested_at;
pub(crate) use backup_reading::is_test_waiting_for_backups;
pub(crate) use card_cache::CardSummary;
pub use card_cache::{CardCache, CardWork};
pub use catalog::{CatalogReadPlan, CatalogReadings};
pub use descriptions::{
    DescriptionRead, DescriptionReadPlan, DescriptionSource, guessed_backups_in_outages, plan_description_reads,
    record_description,
};
use facts::RecoveryFacts;
pub(super) use failback::old_cloudinit_warnings;
pub(crate) use never_off::{ensure_no_former_node_runs_guest, ensure_rebooted_since_takeover, missing_evidence_wait};
pub(crate) use node_answers::ensure_node_is_silent;
pub use node_answers::plan_node_probes;
pub(super) use outages::OutageTracker;
pub use outages::needs_recovery_catalog;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{PowerOrderState, RecoveryCatalog};
use pitlane_model::rules::Rules;
use pitlane_model::state::{StoredState, TurnDecision};
pub use power::plan_power_reads;
pub(crate) use power_off_evidence::may_run_recovery_commands;
pub(super) use requests::apply_recovery_request;
pub use script_versions::plan_script_version_reads;
pub(crate) use work_by_hand::ensure_not_restored_under_other_id;

use super::view::DecisionView;
use crate::reading::LastReading;

/// Adds a dead node's BMC to the read plan: its power state is evidence, and its parts list gives the serial number.
pub fn plan_outage_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    for outage in state.outages.iter().filter(|outage| outage.is_node_offline() && !outage.response.is_closed()) {
        if outage.lines.iter().any(|restore| restore.progress.is_open()) {
            read_plan.bmc.insert(outage.node.clone());
            read_plan.inventory.insert(outage.node.clone());
        }
    }
    for takeover in state.takeovers.iter().filter(|one| one.rejoined_at.is_none() && one.signs.may_run_guests()) {
        read_plan.bmc.insert(takeover.node.clone());
        read_plan.inventory.insert(takeover.node.clone());
    }
    for outage in &state.outages {
        failback::automatic::plan_failback_reads(outage, state, read_plan);
        let unproven = outage.lines.iter().filter_map(|one| work_by_hand::find_node_with_unproven_restore(one, outage));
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
    catalog::updated_catalog(old_catalog, readings, &DecisionView::new(state, observed, rules))
}

/// Returns the changed recovery info and the notices about new red cards, which are committed together.
pub fn decide_catalog_update(
    old_catalog: &RecoveryCatalog,
    mut new: RecoveryCatalog,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
    cards: &mut CardCache,
) -> TurnDecision {
    let view = DecisionView::new(state, observed, rules);
    let mut out = TurnDecision::default();
    red_cards::alert_on_red_cards(&mut new, cards, &view, &mut out);
    restore_test::remind_of_restore_test(&mut new, &view, &mut out);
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
    RecoveryView {
        read_at: catalog.cluster.read_at,
        outages: state.outage_headlines(),
        cards: cards::guest_cards(query.node.as_ref(), &facts),
        plan: query
            .node
            .as_ref()
            .and_then(|node| instructions::build_recovery_plan(node, &facts))
            .map(|plan| power::add_power_control(plan, &facts)),
        trial: restore_test::next_restore_test(query.trial, &facts),
        trials,
        tests: automatic_tests::describe_schedule(&facts),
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
