//! Chooses the backup, the node and the scratch storage for a guest's test.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{GuestRecoveryInfo, RecoveryNeeds};
use pitlane_model::text::words::format_size;

use super::choice::TestPlanner;
use crate::features::recovery::plan::{RestorePlanner, estimate_guest_restore_time};
use crate::rules::capacity::test_copy_memory_demand;
use crate::view::ConversionResult;

/// The bytes per second that a restore is assumed to reach until a rate is known: about a gigabit.
const ASSUMED_RATE: u64 = 100 << 20;
/// Finding the backup, isolating the copy and removing it.
const JOB_OVERHEAD: Duration = Duration::from_secs(30);

pub(super) struct TestPlacement {
    pub node: NodeName,
    pub from: String,
    /// `None` if the backups cannot be listed, so that the script looks for the newest.
    pub volume: Option<String>,
    pub to: String,
    /// How long the whole test is expected to take.
    pub expected: Duration,
}

/// Places the test of the backup that a recovery would restore. It prefers another node than the guest's, as a recovery
/// has to. A test that `is_requested` also tries a node that has just refused one, since the operator may have fixed it.
///
/// # Errors
/// Why the guest cannot be tested, as a clause.
pub(super) fn place_test(
    guest: &GuestRecoveryInfo,
    is_requested: bool,
    planner: &TestPlanner,
) -> Result<TestPlacement, String> {
    let TestPlanner { tests, ledger, facts, capacity } = planner;
    let loss = facts.loss_of_node(&guest.node, Default::default());
    let now = facts.view.now;
    let recovery = RestorePlanner { recovery_info: guest, loss: &loss, at: now, failed: &[], capacity, facts };

    let choice = recovery.choose_backup();
    let repeated = if is_requested { choice.backup_to_test_again() } else { None };
    let (store, volume) = match repeated.or(choice.best) {
        Some(copy) => (copy.store.clone(), Some(copy.backup.volume.clone())),
        None => (recovery.guess_backup_storage().ok_or("it has no usable backup")?.clone(), None),
    };
    let from = storage_name_of_volume(&store).to_owned();
    let backup = guest.needs_of_backup(volume.as_deref());

    let mut nodes = capacity.other_nodes_by_free_memory(&guest.node);
    nodes.extend(capacity.is_in_service(&guest.node).then_some(&guest.node));
    let mut first_obstacle = None;
    for (node, to) in nodes.into_iter().filter_map(|node| Some((node, tests.scratch_storage_of(node)?))) {
        let postponed = ledger.postponed_nodes.get(node).filter(|postponed| !is_requested && now < postponed.until);
        let obstacle = if ledger.copies.iter().any(|copy| copy.job.node == *node && copy.is_reported_stuck) {
            Some(format!("{node} still has the copy of an earlier test"))
        } else if capacity.has_fault(node) {
            Some(format!("{node} has a hardware fault or an unfinished update"))
        } else if !recovery.can_reach_backup(node, &store) {
            Some(format!("{node} cannot reach its backup on {from}"))
        } else {
            (postponed.map(|postponed| postponed.reason.clone()))
                .or_else(|| storage_obstacle(guest, backup.space, node, to, planner))
                .or_else(|| start_obstacle(guest, &backup, node, planner))
        };

        if obstacle.is_none() {
            let expected = expected_duration(guest, backup.copied_bytes, &from, to, planner);
            return Ok(TestPlacement { node: node.clone(), from, volume, to: to.clone(), expected });
        }
        first_obstacle = first_obstacle.or(obstacle);
    }

    Err(first_obstacle.unwrap_or_else(|| "no node in service has a scratch storage in recovery.tests".to_owned()))
}

fn storage_obstacle(
    guest: &GuestRecoveryInfo,
    needed: u64,
    node: &NodeName,
    storage: &str,
    planner: &TestPlanner,
) -> Option<String> {
    let Some(free) = planner.capacity.free_storage_bytes(node, storage) else {
        return Some(format!("{node} has no active storage {storage}"));
    };
    let content = if guest.kind == GuestKind::Lxc { "rootdir" } else { "images" };
    if !planner.facts.cluster.stores.get(storage).is_some_and(|store| store.content.contains(content)) {
        return Some(format!("the storage {storage} does not allow the content type {content}"));
    }
    let kept = planner.tests.keep_free_space;
    (free < needed.saturating_add(kept)).then(|| {
        let [free, needed, kept] = [free, needed, kept].map(format_size);
        format!("{storage} on {node} has {free} free, the copy needs {needed}, and {kept} must stay free")
    })
}

/// Why the copy would not start on the node. That would look like a broken backup.
fn start_obstacle(
    guest: &GuestRecoveryInfo,
    backup: &RecoveryNeeds<'_>,
    node: &NodeName,
    planner: &TestPlanner,
) -> Option<String> {
    let capacity = &planner.capacity;
    let requirements = &backup.setup.requirements;
    let saved = &guest.setup.requirements;
    let has_same_processor = requirements.cpu == saved.cpu && requirements.vcpus == saved.vcpus;
    let is_known_to_start = *node == guest.node && has_same_processor;
    if !is_known_to_start && let Some(unmet) = capacity.unmet_requirement_of_test_copy(guest, backup, node) {
        return Some(unmet.reason);
    }
    let needed = test_copy_memory_demand(guest.kind, backup.memory, &planner.facts.view.rules.packing).by_size;
    let short = i128::from(needed.saturating_add(planner.tests.keep_free_memory)) - capacity.free_memory_bytes(node);
    let short = u64::try_from(short).into_option().filter(|short| *short > 0)?;
    Some(format!("{node} lacks {} of memory for the copy", format_size(short)))
}

fn expected_duration(guest: &GuestRecoveryInfo, bytes: u64, from: &str, to: &str, planner: &TestPlanner) -> Duration {
    let estimate = estimate_guest_restore_time(guest, bytes, from, to, planner.facts).at_least;
    let restoring = estimate.map_or(Duration::from_secs(bytes / ASSUMED_RATE), |time| time.0);
    let waiting = planner.facts.tests.boot_time_of(guest).unwrap_or(planner.tests.agent_wait).0;
    restoring.saturating_add(waiting).saturating_add(JOB_OVERHEAD)
}
