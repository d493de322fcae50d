//! A guest migrates only to a node that offers what it needs. `placement` has the single requirements.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, PowerState};
use pitlane_model::recovery::GuestRestore;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::Wait;

use super::intent::{ActionKind, Intent};
use super::{RuleScope, refuse_target};
use crate::rules::migratability::MigrationTargets;
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Return | Failback => RuleScope::Checked(ensure_targets_fit),
        HaReturn => RuleScope::Exempt("the return compares processors and storages before it ends maintenance"),
        Recover | RestoreTest => {
            RuleScope::Exempt("the guest may be unreadable, so the plan compares its saved configuration")
        }
        MoveBack => RuleScope::Exempt("the guest is down, and ran there a moment ago"),
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_targets_fit(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (guest, node) in &intent.guests {
        refuse_target(*guest, node, find_obstacle(intent, *guest, node, view)?)?;
    }
    Ok(())
}

fn find_obstacle(
    intent: &Intent,
    id: GuestId,
    node: &NodeName,
    view: &DecisionView,
) -> Result<Option<MigrationObstacle>, Wait> {
    let guest = view.listed_guest(id)?;
    let detail = view.guest_detail(id)?;
    // The survey of all nodes is stored under the node for which it was read: the case's, or else the target.
    let surveyed = intent.case.map_or(node, |case| &case.node);

    // A container is stopped before its start can fail, and Proxmox compares no versions before a live migration.
    if detail.current_power(guest.power) != PowerState::Stopped {
        view.node_capabilities(node, surveyed)?;
        if guest.kind == GuestKind::Qemu {
            view.node_capabilities(&guest.node, surveyed)?;
        }
    }

    if intent.kind == ActionKind::Return {
        return Ok(MigrationTargets::for_failback(id, guest, detail, Some(surveyed), view)?.why_node_is_unfit(node));
    }
    let targets = MigrationTargets::for_drain(id, guest, detail, surveyed, view)?;
    Ok(if intent.kind == ActionKind::HaEvacuate {
        targets.with_ha_migration().why_node_is_unfit(node)
    } else if intent.kind == ActionKind::Failback {
        let restore = intent.recovery_before_failback(id);
        let snapshots = restore
            .and_then(|restore| why_snapshots_block_failback(restore, !detail.snapshots.is_empty(), &guest.node));
        // The job maps the storages that the node lacks to others.
        targets.without_storages().unmet_requirement_of(node).or(snapshots.map(|why| MigrationObstacle::new(why, "")))
    } else {
        targets.why_node_is_unfit(node)
    })
}

/// Proxmox migrates the disks of a guest's snapshots too, and the recovery has left some of them on the failed node.
pub(crate) fn why_snapshots_block_failback(
    restore: &GuestRestore,
    has_snapshots: bool,
    node: &NodeName,
) -> Option<String> {
    // A guest from a backup has no snapshots that refer to the unrecovered disks.
    let left_out = &restore.restore_plan.unrecovered_disks;
    let is_blocked = has_snapshots && !restore.is_from_backup() && !left_out.is_empty();
    is_blocked.then(|| format!("its snapshots include {}, which {node} lacks", format_list(left_out)))
}
