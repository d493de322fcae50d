//! People who follow a repair in place: the operator runs the printed commands of Ceph and ZFS, and the technician swaps
//! the part.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::monitor::pool::split_partition;
use pitlane_model::monitor::reading::PartHealth;
use pitlane_model::observed::{PartKey, PartKind};
use pitlane_model::wait::Wait;

use super::SimCluster;
use super::ceph::SimOsd;
use super::disk_health::SimZfsState;

const RESILVER_SECS: u64 = 120;

impl SimCluster {
    /// Runs one line as a shell would.
    ///
    /// # Errors
    /// A command is unknown, or refuses.
    fn run_disk_commands(&mut self, node: &NodeName, line: &str) -> Result<(), String> {
        // The only substitution chooses a boot loader.
        let line = match (line.split_once(" $("), line.split_once(')')) {
            (Some((before, _)), Some((_, after))) => format!("{before}{after}"),
            _ => line.to_owned(),
        };
        line.split(" && ").try_for_each(|command| {
            let words: Vec<&str> = command.split(' ').collect();
            self.run_disk_command(node, &words).ok_or_else(|| format!("{command} fails on {node}"))
        })
    }

    fn run_disk_command(&mut self, node: &NodeName, words: &[&str]) -> Option<()> {
        let osds = |words: &[&str]| -> Option<Vec<OsdId>> {
            words.iter().map(|word| word.trim_start_matches("ceph-osd@").parse().ok().map(OsdId)).collect()
        };
        match *words {
            ["ceph", "osd", "out", ref ids @ ..] => osds(ids)?.into_iter().for_each(|id| self.human_marks_osd_out(id)),
            ["ceph", "osd", "safe-to-destroy", ref ids @ ..] => {
                let ceph = self.ceph.as_ref()?;
                return osds(ids)?.into_iter().all(|id| ceph.pg_count(id) == 0).then_some(());
            }
            ["systemctl", "stop", ref units @ ..] => {
                osds(units)?.into_iter().for_each(|id| self.set_osd_failed(id, true))
            }
            ["pveceph", "osd", "destroy", id] => return self.destroy_osd(node, OsdId(id.parse().ok()?)),
            ["pveceph", "osd", "create", path] => return self.create_osd(node, path),
            ["zpool", "offline", _, member] => {
                return self.change_zfs_member(node, member, |member| member.state = SimZfsState::Offline);
            }
            ["zpool", "replace", .., old, new] => {
                let (disk, _) = split_partition(new);
                return self.replace_zfs_member(node, old, disk, RESILVER_SECS);
            }
            ["sgdisk" | "udevadm" | "proxmox-boot-tool", ..] => {}
            _ => return None,
        }
        Some(())
    }

    /// Proxmox destroys only an OSD that is out and stopped.
    fn destroy_osd(&mut self, node: &NodeName, id: OsdId) -> Option<()> {
        let ceph = self.ceph.as_mut()?;
        ceph.osds.get(&id).filter(|osd| !osd.r#in && osd.failed)?;
        ceph.osd_devices.remove(&id);
        for disk in self.machines.get_mut(node)?.os_inventory.parts.values_mut() {
            disk.osds.remove(&id);
        }
        self.human_purges_osd(id);
        Some(())
    }

    /// Ceph gives a new OSD the lowest free number.
    fn create_osd(&mut self, node: &NodeName, path: &str) -> Option<()> {
        let now = self.now;
        let ceph = self.ceph.as_mut()?;
        let mut disks = self.machines.get_mut(node)?.os_inventory.parts.values_mut();
        let disk = disks.find(|disk| disk.path.as_deref() == Some(path) && disk.osds.is_empty())?;

        let id = (0..).map(OsdId).find(|id| !ceph.osds.contains_key(id))?;
        disk.osds.insert(id);
        ceph.osds.insert(id, SimOsd::new_down(ceph.host_bucket_of(node)?.clone(), now));
        ceph.replace_osd(id, id, now);
        ceph.remap_pgs(now);
        self.mark_changed();
        Some(())
    }

    /// Runs the commands of the step that the case waits for, if any. A disk is put in if the step names none.
    ///
    /// # Errors
    /// A command refuses.
    pub fn operator_follows_disk_step(&mut self, case: &Case) -> Result<Vec<String>, String> {
        let Some(Wait::DiskStep(step)) = &case.wait else { return Ok(Vec::new()) };
        let mut lines = step.commands();
        for line in &mut lines {
            if line.contains("NEW_DISK") {
                let path = self.find_or_add_new_disk(&case.node);
                *line = line.replace("NEW_DISK-part", &path).replace("NEW_DISK", &path);
            }
            self.run_disk_commands(&case.node, line)?;
        }
        Ok(lines)
    }

    /// Does at once whatever is left of the replacement of an OSD's disk.
    pub fn people_finish_disk_replacement(&mut self, case: &Case) {
        let Some(repair) = case.in_place.as_ref().filter(|repair| !repair.osds.is_empty()) else { return };
        for id in &repair.osds {
            self.human_marks_osd_out(*id);
            self.set_osd_failed(*id, true);
            self.destroy_osd(&case.node, *id);
        }
        self.technician_swaps_part(case);
        let path = self.find_or_add_new_disk(&case.node);
        self.create_osd(&case.node, &path);
    }

    /// Returns the disk's path.
    fn find_or_add_new_disk(&mut self, node: &NodeName) -> String {
        let mut disks = self.machines.get(node).into_iter().flat_map(|machine| machine.os_inventory.parts.values());
        let new = disks.find(|disk| disk.serial.as_ref().is_some_and(|serial| serial.ends_with("-NEW")));
        new.and_then(|disk| disk.path.clone()).unwrap_or_else(|| {
            self.add_disk(node, "SPARE-NEW", "/dev/sdy");
            "/dev/sdy".to_owned()
        })
    }

    /// A technician replaces what the case's job sheet names.
    pub fn technician_swaps_part(&mut self, case: &Case) {
        let Some(repair) = &case.in_place else { return };
        match &repair.part {
            Some(part) if repair.kind.is_redundant_part() => {
                let kind = if repair.kind == InPlaceKind::Fan { PartKind::Fan } else { PartKind::PowerSupply };
                self.set_bmc_part_health(&case.node, &PartKey::new(kind, &part.name), PartHealth::Good);
            }
            Some(member) => self.technician_swaps_disk(&case.node, member.serial.as_deref().unwrap_or_default()),
            None => {
                let serials =
                    case.faults.iter().map(|key| case.parts.place_of(key).serial.unwrap_or(key.component.clone()));
                serials
                    .collect::<BTreeSet<_>>()
                    .iter()
                    .for_each(|serial| self.technician_swaps_disk(&case.node, serial));
            }
        }
    }

    /// A technician takes a disk out, if it is still there, and puts an empty one in.
    ///
    /// # Panics
    /// An OSD runs on the disk, or a pool uses it.
    fn technician_swaps_disk(&mut self, node: &NodeName, serial: &str) {
        let old = self.find_disk(node, serial).cloned().unwrap_or_default();
        let osds = old.osds.iter().filter_map(|id| self.ceph.as_ref()?.osds.get(id));
        let pools = self.machines.get(node).into_iter().flat_map(|machine| machine.disk_health.zfs_pools.values());
        let is_in_use = osds.into_iter().any(|osd| !osd.failed)
            || pools.flat_map(|pool| &pool.members).any(|member| member.serial == serial && member.state.is_in_use());
        self.panic_if_safety_violated(is_in_use, || format!("disk {serial} of {node} is pulled while it is in use"));

        self.disk_vanishes(node, serial);
        self.add_disk(node, &format!("{serial}-NEW"), old.path.as_deref().unwrap_or("/dev/sdz"));
    }
}
