//! A guest whose new node fails during its recovery, or before its configuration was read there. The outage of that
//! node takes the guest over, and learns from the first recovery what the catalog does not know.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod};
use pitlane_model::time::Time;

use crate::view::DecisionView;

/// The node of the guest's job, if that node has failed too and its plan has the guest.
pub(crate) fn failed_target<'r>(
    restore: &'r GuestRestore,
    outage: &Outage,
    view: &DecisionView,
) -> Option<&'r NodeName> {
    let job = &restore.execution.run.as_ref()?.current;
    let has_guest = |other: &Outage| other.find_restore(job.guest).is_some_and(|line| line.progress.is_open());
    let mut later = view.state.outages.iter().filter(|other| other.since > outage.since);
    later.any(|other| other.node == job.node && other.is_node_offline() && has_guest(other)).then_some(&job.node)
}

/// The latest recovery that has brought the guest to `node`.
fn find_recovery_to<'v>(
    guest: GuestId,
    node: &NodeName,
    view: &'v DecisionView,
) -> Option<(&'v Outage, &'v GuestRestore)> {
    let mut others = view.state.outages.iter().rev().filter(|outage| &outage.node != node);
    let (outage, restore) = others.find_map(|outage| Some((outage, outage.find_restore(guest)?)))?;
    let has_moved = restore.progress.started_at().is_some();
    (has_moved && restore.restore_plan.target.as_ref() == Some(node)).then_some((outage, restore))
}

/// The recovery that has restored the guest on `node`, and has not been seen to start it.
pub(crate) fn find_unstarted_restore<'v>(
    guest: GuestId,
    node: &NodeName,
    view: &'v DecisionView,
) -> Option<(&'v Outage, &'v GuestRestore)> {
    find_recovery_to(guest, node, view).filter(|(_, restore)| {
        let is_unstarted = restore.execution.parked.is_some() && !restore.execution.was_started;
        restore.is_from_backup() && restore.progress.is_open() && is_unstarted
    })
}

/// Whether another outage is restoring the guest to a storage that works on the node of `outage`. The saved
/// configuration still names the old disks, whose storage this node may lack too.
pub(crate) fn is_being_restored_to_working_storage(guest: GuestId, outage: &Outage, view: &DecisionView) -> bool {
    if outage.is_node_offline() {
        return false;
    }
    let others = view.state.outages.iter().filter(|other| other.node != outage.node);
    others.filter_map(|other| other.find_restore(guest)).any(|restore| {
        let plan = &restore.restore_plan;
        restore.progress.is_open()
            && (restore.execution.parked.is_some() || restore.progress.started_at().is_some())
            && plan.target.as_ref() == Some(&outage.node)
            && matches!(&plan.way, RestoreMethod::Restore { to, .. } if !outage.storages.contains(to))
    })
}

/// Corrects the saved configuration of a guest that a recovery has just brought to `node`.
pub(super) fn apply_earlier_recovery(saved: &mut GuestRecoveryInfo, node: &NodeName, view: &DecisionView) {
    if let Some((_, restore)) = find_unstarted_restore(saved.guest, node, view) {
        // The restored configuration may lack disks that were still to be attached, so the recovery starts over.
        saved.setup = restore.recovery_info.setup.clone();
        saved.history = restore.recovery_info.history.clone();
        saved.was_running = restore.recovery_info.was_running;
        return;
    }

    let Some((outage, restore)) = find_recovery_to(saved.guest, node, view) else { return };
    let was_read_since = saved.node != outage.node || saved.history.setup_read_at > restore.progress.started_at();
    let was_adjusted = restore.execution.finished_at.is_some() || restore.recovered_at().is_some();
    // Nothing needs correcting if the configuration was read after the move, or the recovery has not changed it yet.
    if was_read_since || !was_adjusted {
        return;
    }

    let plan = &restore.restore_plan;
    // The restore of a container creates its lost mount points empty.
    if saved.kind != GuestKind::Lxc || !restore.is_from_backup() {
        saved.setup.disks.retain(|disk| !plan.unrecovered_disks.contains(&disk.key));
    }

    let RestoreMethod::Restore { to, .. } = &plan.way else { return };
    let Some(backup) = restore.backup_content() else { return };
    for disk in &mut saved.setup.disks {
        let is_restored = restore.recovery_info.find_disk_in_backup(disk, &backup, plan.data).is_some();
        if is_restored || plan.unrecovered_disks.contains(&disk.key) {
            // The storage is certain. The name is the likely one, which a job checks before it replaces the guest.
            let name = disk.volume.rsplit(':').next().unwrap_or_default();
            disk.volume = format!("{to}:{name}");
        }
    }
}

/// Says how to use the guest's own disks, if they are back while only an unstarted restore has failed with `node`.
pub(crate) fn describe_newer_disks(guest: GuestId, node: &NodeName, view: &DecisionView) -> Option<String> {
    let (outage, restore) = find_unstarted_restore(guest, node, view)?;
    if outage.affects_guest(&restore.recovery_info) {
        return None;
    }
    let parked = restore.execution.parked.as_ref()?;
    let restored = restore.recovery_info.config_path_on(node);
    let own = restore.recovery_info.config_path_on(&outage.node);
    let parked_file = format!("{}.parked-{}", restore.recovery_info.config_path_on(&parked.node), parked.suffix);
    Some(format!(
        "its own disks on {} are back, and newer than the backup; to use them, make sure that {node} is off, rename \
         {restored} to {restored}.unused and {parked_file} to {own}, and start it",
        outage.node
    ))
}

/// Whether the guest is lost with `node`, to which it was recovered, or with a storage of that node.
pub(crate) fn has_failed_again(guest: GuestId, node: &NodeName, view: &DecisionView) -> bool {
    view.state.outages.iter().filter(|outage| &outage.node == node).any(|outage| {
        let restore = outage.find_restore(guest).filter(|restore| restore.recovered_at().is_none());
        restore.is_some_and(|restore| outage.affects_guest(&restore.recovery_info))
    })
}

/// The script moves a guest back only to the node from which it last took it. An earlier recovery from another node
/// therefore stops counting as the script's own. That is stored, because the later outage may be closed first.
pub(crate) fn forget_superseded_recoveries(outages: &mut [Outage]) {
    let mut latest: BTreeMap<GuestId, (Time, NodeName)> = BTreeMap::new();
    for outage in outages.iter() {
        for restore in &outage.lines {
            let guest = restore.recovery_info.guest;
            if let Some(at) = restore.execution.finished_at
                && latest.get(&guest).is_none_or(|(other, _)| *other < at)
            {
                latest.insert(guest, (at, outage.node.clone()));
            }
        }
    }

    for outage in outages {
        for restore in &mut outage.lines {
            let Some((_, last_node)) = latest.get(&restore.recovery_info.guest) else { continue };
            // The script may keep the first node in the mark of a guest that it has never started.
            let has_started_guest = restore.execution.was_started && restore.execution.finished_at.is_some();
            if *last_node != outage.node && has_started_guest && restore.recovered_at().is_some() {
                restore.execution.withdraw_approval();
            }
        }
    }
}

/// Points to the disks that an earlier restore has left behind, if nothing else can bring the guest back.
pub(crate) fn describe_older_disks(restore: &GuestRestore, node: &NodeName, view: &DecisionView) -> Option<Message> {
    let (outage, earlier) = find_recovery_to(restore.recovery_info.guest, node, view)?;
    let home = &outage.node;
    let are_listed = earlier.is_from_backup() && earlier.recovered_at().is_some() && !outage.response.is_closed();
    (are_listed && !restore.has_restore_method())
        .then(|| message!("its disks from before the failure of {home} may still exist; see [pitlane recovery {home}]"))
}
