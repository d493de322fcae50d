//! Decides how a migrated guest returns to its home node. Changes made in the meantime count, such as an inserted CD
//! image or a new snapshot.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, GuestKind, PowerState};
use pitlane_model::plan::MoveMethod;
use pitlane_model::wait::Wait;

use super::choose_move_method;
use super::node_bindings::{migration_obstacle_in_any_power_state, migration_obstacle_while_running};
use super::replicas::wait_for_retry_before_return;
use super::targets::MigrationTargets;
use crate::rules::cluster_needs::served_storage::{StorageUse, find_use_of_storages_served_by_guest};
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// Returns how the guest can migrate to `home`, or why it cannot. The facts about storages and nodes are those that
/// were read for `case_node`. The caller compares the processors, because the guest's debt records the processor that
/// it started on.
///
/// # Errors
/// A required fact cannot be observed, or an interrupted replication has yet to be retried.
pub(crate) fn failback_method(
    id: GuestId,
    guest: &Guest,
    detail: &GuestDetail,
    home: &NodeName,
    case_node: &NodeName,
    view: &DecisionView,
) -> Result<Result<MoveMethod, MigrationObstacle>, Wait> {
    wait_for_retry_before_return(&guest.node, home, detail, view)?;
    let stopped = detail.current_power(guest.power) == PowerState::Stopped;
    let targets = MigrationTargets::for_failback(id, guest, detail, Some(case_node), view)?;

    let tie = if stopped {
        migration_obstacle_in_any_power_state(targets.guest_needs(), detail)
    } else {
        migration_obstacle_while_running(targets.guest_needs(), detail, case_node, view)?
    };
    if let Some(obstacle) = targets.find_lost_storage_on(&guest.node).or(tie) {
        return Ok(Err(obstacle));
    }

    if let Some(obstacle) = targets.refusal_by_node(home) {
        return Ok(Err(MigrationObstacle::new(format!("{home} cannot take it: {}", obstacle.why), obstacle.help)));
    }

    let needs_restart = !stopped && guest.kind == GuestKind::Lxc;
    if needs_restart && is_guest_running_pitlane(id, view)? {
        let why = "pitlane itself runs in it, and a container has to restart to move";
        return Ok(Err(MigrationObstacle::new(why, "move it yourself")));
    }
    if needs_restart {
        match find_use_of_storages_served_by_guest(id, &guest.node, view) {
            StorageUse::Unused => {}
            StorageUse::InUse(wait) => return Ok(Err(MigrationObstacle::new(wait.to_string(), wait.remedy()))),
            StorageUse::Unknown(wait) => return Err(wait),
        }
    }

    Ok(Ok(if stopped { MoveMethod::Offline } else { choose_move_method(guest.kind, detail) }))
}
