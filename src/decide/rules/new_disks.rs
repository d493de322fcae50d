//! Compares a node's disks with those that it had when a repair in place began.

use pitlane_model::case::{Case, InPlaceRepair};
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind, PartSource};
use pitlane_model::wait::{NewDisk, Wait};

use crate::rules::disks::listed_parts;
use crate::view::{DecisionView, baseline_inventory, last_monitor_readings, only_item};

pub(crate) struct DiskChanges<'a> {
    pub new: Vec<&'a HardwarePart>,
    /// The new disks that hold no OSD and are in no pool.
    unused: Vec<&'a HardwarePart>,
    /// The disks to be replaced, as they were listed.
    old: Vec<&'a HardwarePart>,
    is_old_disk_listed: bool,
}

impl<'a> DiskChanges<'a> {
    /// # Errors
    /// The node's disks are not observed.
    pub(crate) fn find(case: &'a Case, repair: &InPlaceRepair, view: &DecisionView<'a>) -> Result<Self, Wait> {
        let now = listed_parts(&case.node, view)?;
        // Without an earlier list, no disk counts as new.
        let before = baseline_inventory(case, PartSource::Proxmox).unwrap_or(now);

        let is_old = |disk: &HardwarePart| {
            let mut serials = case.parts.places.values().map(|place| &place.serial);
            let is_named = serials.any(|serial| *serial == disk.serial)
                || repair.part.as_ref().is_some_and(|part| part.serial == disk.serial);
            (is_named && disk.serial.is_some()) || !disk.osds.is_disjoint(&repair.osds)
        };
        let old: Vec<_> = list_own_disks(before).filter(|(_, disk)| is_old(disk)).collect();
        let new: Vec<_> =
            list_own_disks(now).filter(|(key, _)| !before.parts.contains_key(key)).map(|(_, disk)| disk).collect();

        let pools = last_monitor_readings(view.seen, &case.node, MonitorSource::ZfsPools);
        let is_in_pool = |disk: &HardwarePart| {
            pools
                .iter()
                .flat_map(|pool| &pool.members)
                .any(|member| member.serial.is_some() && member.serial == disk.serial)
        };
        Ok(Self {
            unused: new.iter().copied().filter(|disk| disk.osds.is_empty() && !is_in_pool(disk)).collect(),
            new,
            is_old_disk_listed: old.iter().any(|(key, _)| now.parts.contains_key(key)),
            old: old.into_iter().map(|(_, disk)| disk).collect(),
        })
    }

    pub(crate) fn is_swapped(&self, disk_count: usize) -> bool {
        self.new.len() >= disk_count.max(1) && !self.is_old_disk_listed
    }

    pub(crate) fn has_unused_disk(&self) -> bool {
        !self.unused.is_empty()
    }

    /// `None` if there are several: a command that overwrites a disk must not guess.
    pub(crate) fn only_unused_disk(&self) -> Option<Box<NewDisk>> {
        let disk = only_item(self.unused.iter())?;
        Some(Box::new(NewDisk { path: disk.path.clone()?, id_link: disk.id_link.clone(), serial: disk.serial.clone() }))
    }

    /// Whether the old disk had only databases or logs of OSDs.
    pub(crate) fn held_only_databases(&self) -> bool {
        self.old.iter().any(|disk| disk.osds.is_empty() && disk.osd_databases_and_logs.is_some())
    }
}

fn list_own_disks(inventory: &PartInventory) -> impl Iterator<Item = (&PartKey, &HardwarePart)> {
    inventory.parts.iter().filter(|(key, part)| key.kind == PartKind::Disk && !part.is_foreign)
}
