//! Decides how a guest leaves its node, or why it cannot and what would help. Proxmox's precondition check is trusted;
//! problems that Proxmox finds only during the migration task are checked here in advance.
//!
//! The verdict, the plan, its execution, HA guests and the failback all use this module. `docs/reference/preflight-checks.md` lists its
//! rules.

mod chosen_shutdown;
mod failback;
mod node_bindings;
mod replicas;
mod replication_jobs;
mod storage_kinds;
mod targets;
#[cfg(test)]
mod tests;

pub(crate) use failback::failback_method;
use pitlane_model::case::Case;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{ClusterSnapshot, Guest, GuestDetail, GuestKind, PowerState};
use pitlane_model::plan::MoveMethod;
use pitlane_model::rules::{ContainerPolicy, ImmovablePolicy, Policy};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::Wait;
pub(crate) use replication_jobs::replication_jobs_of;
pub(crate) use targets::MigrationTargets;

use crate::rules::consent::is_reviewed_by_person;
use crate::rules::ha::{commands_to_clear_ha_error, is_ignored_by_ha, is_moved_by_ha};
use crate::rules::own_guest::is_guest_running_pitlane;
use crate::rules::placement::find_unmet_requirement;
use crate::rules::placement::settings::find_tie_to_node_resources;
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

/// The lock of a guest whose memory was saved to disk. Such a guest is off, and is left alone.
pub(crate) const HIBERNATED: &str = "suspended";

/// How a guest leaves its node in a drain.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Migratability {
    /// HA moves it once the node is in maintenance.
    Ha,
    Move(MoveMethod),
    /// A person has chosen that, or the guest cannot migrate and the policy allows shutting it down.
    ShutDown(String),
    /// The guest is off and bound to the node, so it stays there.
    Stays(String),
    /// The guest can neither migrate nor be shut down, so it blocks the drain.
    Stuck(MigrationObstacle),
}

/// Like [`guest_migratability`], but what a person has chosen for the case comes first.
///
/// # Errors
/// A required fact cannot be observed, or an interrupted replication has yet to be retried.
pub(crate) fn migratability_in_case(
    id: GuestId,
    guest: &Guest,
    case: Option<&Case>,
    policy: &Policy,
    view: &DecisionView,
) -> Result<Migratability, Wait> {
    if let Some(case) = case.filter(|case| is_reviewed_by_person(Some(case), policy, view.rules))
        && let Some(chosen) = chosen_shutdown::find_chosen_shutdown(id, guest, case, view)?
    {
        return Ok(chosen);
    }
    guest_migratability(id, guest, policy, view)
}

/// Decides how one guest leaves its node.
///
/// # Errors
/// A required fact cannot be observed, or an interrupted replication has yet to be retried.
pub(crate) fn guest_migratability(
    id: GuestId,
    guest: &Guest,
    policy: &Policy,
    view: &DecisionView,
) -> Result<Migratability, Wait> {
    if guest.template {
        return Ok(Migratability::Stays("a template".to_owned()));
    }

    let rules = view.ha_rules()?;
    let by_ha = guest.ha && !is_ignored_by_ha(id, rules);
    if by_ha && !is_moved_by_ha(id, view.ha_status()?, rules) {
        return Ok(match guest.power {
            PowerState::Stopped => Migratability::Stays("stopped, and managed by HA".to_owned()),
            _ => Migratability::Stuck(match commands_to_clear_ha_error(id, guest.kind, view.ha_status()?) {
                Some(help) => MigrationObstacle::new("HA has it in state error", help),
                None => MigrationObstacle::new("it runs although HA wants it stopped", ""),
            }),
        });
    }

    // Once maintenance is requested, HA is in charge, and its own tasks report any failure.
    if by_ha && view.ha_status()?.is_maintenance_requested(&guest.node) {
        return Ok(Migratability::Ha);
    }

    let detail = view.guest_detail(id)?;
    let targets = MigrationTargets::for_drain(id, guest, detail, &guest.node, view)?;
    if !by_ha && detail.current_power(guest.power) == PowerState::Stopped {
        if let Some(obstacle) = storage_kinds::find_unsuitable_storage(guest.kind, detail, &guest.node, view) {
            return Ok(Migratability::Stays(format!("stopped, and {}", obstacle.why)));
        }
        return Ok(stopped_guest_migratability(guest, detail, &targets, view.cluster()?));
    }

    replicas::wait_for_retry_before_drain(&guest.node, detail, view)?;
    if let Some(obstacle) =
        node_bindings::migration_obstacle_while_running(targets.guest_needs(), detail, &guest.node, view)?
    {
        return Ok(match policy.respond.immovable {
            // HA stops a guest by force if it does not shut down, so a person has to choose that for each guest.
            ImmovablePolicy::ShutDown if !by_ha && !is_guest_running_pitlane(id, view)? => {
                Migratability::ShutDown(obstacle.why)
            }
            _ => Migratability::Stuck(obstacle),
        });
    }

    if guest.kind == GuestKind::Lxc && policy.respond.containers == ContainerPolicy::Stay {
        return Ok(Migratability::Stuck(MigrationObstacle::new(
            "a running container has to restart to move, and the policy does not allow it",
            "move it or shut it down, or set containers: ask in the policy",
        )));
    }

    Ok(if by_ha { Migratability::Ha } else { Migratability::Move(choose_move_method(guest.kind, detail)) })
}

/// Chooses the migration method for a running guest that HA does not manage and nothing binds to its node.
pub(crate) fn choose_move_method(kind: GuestKind, detail: &GuestDetail) -> MoveMethod {
    let copies = detail.volumes_to_copy_with_bytes().next().is_some();
    match kind {
        GuestKind::Lxc if copies => MoveMethod::RestartWithDisks,
        GuestKind::Lxc => MoveMethod::Restart,
        GuestKind::Qemu if detail.local_disks.is_empty() => MoveMethod::Live,
        GuestKind::Qemu if detail.is_replicated() => MoveMethod::ToReplica,
        GuestKind::Qemu => MoveMethod::LiveWithDisks,
    }
}

/// Decides whether a stopped guest moves. One that needs something on this node stays there: elsewhere it would arrive
/// but never start.
fn stopped_guest_migratability(
    guest: &Guest,
    detail: &GuestDetail,
    targets: &MigrationTargets,
    cluster: &ClusterSnapshot,
) -> Migratability {
    let lock = detail.live.as_ref().map_or(&guest.lock, |live| &live.lock);
    if lock.as_deref() == Some(HIBERNATED) {
        return Migratability::Stays("hibernated".to_owned());
    }

    if !detail.devices.is_empty() {
        return Migratability::Stays(format!("stopped, and bound to {}", format_list(&detail.devices)));
    }
    if let Some(tie) = find_tie_to_node_resources(targets.guest_needs()) {
        return Migratability::Stays(format!("stopped, and {}", tie.reason));
    }
    if let Some(volume) = detail.local_disks.keys().next() {
        return Migratability::Stays(format!("stopped, and its disk {volume} is on this node"));
    }
    if let Some(lost) = targets.find_lost_storage_on(&guest.node) {
        return Migratability::Stays(format!("stopped, and {}", lost.why));
    }
    if let Some(image) = &detail.local_cdrom {
        return Migratability::Stays(format!("stopped, and its CD drive holds {image}, which is on this node"));
    }
    if let Some(script) = &detail.hookscript {
        return Migratability::Stays(format!("stopped, and its hook script {script} is on this node"));
    }
    if let Some((_, file)) = targets.guest_needs().local_snippets.first() {
        return Migratability::Stays(format!("stopped, and its cloud-init file {file} is on this node"));
    }

    let others = cluster.nodes.keys().filter(|node| **node != guest.node && cluster.is_online(node));
    let unmet = others.map(|node| {
        Some(find_unmet_requirement(targets.guest_needs(), &targets.node_offer(node)?)?.with_node_name(node))
    });
    match unmet.collect::<Option<Vec<_>>>().as_deref() {
        Some([first, ..]) => {
            Migratability::Stays(format!("stopped, and no other node could start it: {}", first.reason))
        }
        _ => Migratability::Move(MoveMethod::Offline),
    }
}
