//! A technician swaps one disk of a running machine: pulls it, puts it back, or inserts a new one with a new OSD.
//!
//! The simulation panics if the pulled disk is still needed. It also panics if noout is not set, because Ceph would
//! then start to rebalance.

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{HardwarePart, PartKey, PartKind};

use super::SimCluster;
use super::ceph::SimOsd;
use super::machine::healthy_ssd;

impl SimCluster {
    /// A technician pulls the disk of this OSD.
    ///
    /// # Panics
    /// A placement group still needs the OSD, or noout is not set.
    pub fn technician_pulls_disk(&mut self, osd: OsdId) {
        let Some(ceph) = &self.ceph else { return };
        let Some(known) = ceph.osds.get(&osd) else { return };
        let host = known.host.clone();
        let in_service = known.up && known.r#in;
        let answer = self.ceph_as_known_to_pitlane(ceph).compute_ok_to_stop_answer(&[osd].into());
        let has_noout = ceph.host_noout.contains_key(&host) || ceph.flags.contains_key("noout");
        self.panic_if_safety_violated(in_service && !answer.ok, || {
            format!("the disk of OSD {osd} is pulled and {} PGs stop", answer.bad_pgs)
        });
        self.panic_if_safety_violated(in_service && !has_noout, || {
            format!("the disk of OSD {osd} is pulled without noout on {host}")
        });
        self.set_osd_failed(osd, true);
        if let Some(node) = self.member_of_host(&host) {
            self.retain_parts(&node, |part| !part.osds.contains(&osd));
        }
        self.update_device_health_check();
    }

    /// An administrator removes a dead OSD from Ceph permanently.
    pub fn human_purges_osd(&mut self, osd: OsdId) {
        if let Some(ceph) = &mut self.ceph {
            ceph.osds.remove(&osd);
            ceph.changed = self.now;
        }
        self.mark_changed();
    }

    /// A technician inserts a new disk on `host`. `new_osd` replaces `old_osd`, and may have the same id.
    pub fn technician_inserts_disk(&mut self, host: &HostName, old_osd: OsdId, new_osd: OsdId) {
        let now = self.now;
        let Some(ceph) = &mut self.ceph else { return };
        if old_osd == new_osd {
            self.set_osd_failed(old_osd, false);
        } else {
            ceph.osds.remove(&old_osd);
            ceph.osds.insert(new_osd, SimOsd::new_down(host.clone(), now));
            ceph.replace_osd(old_osd, new_osd, now);
            self.mark_changed();
        }
        let Some(node) = self.member_of_host(host) else { return };
        let serial = format!("{node}-NEW{new_osd}");
        let part = HardwarePart { osds: [new_osd].into(), ..healthy_ssd(serial.clone(), "/dev/sdz".to_owned()) };
        if let Some(machine) = self.machines.get_mut(&node) {
            machine.os_inventory.parts.insert(PartKey::new(PartKind::Disk, serial), part);
        }
    }

    fn member_of_host(&self, host: &HostName) -> Option<NodeName> {
        self.ceph.as_ref()?.hosts.get(host).cloned()
    }

    fn retain_parts(&mut self, node: &NodeName, should_keep: impl Fn(&HardwarePart) -> bool) {
        if let Some(machine) = self.machines.get_mut(node) {
            machine.os_inventory.parts.retain(|_, part| should_keep(part));
        }
    }
}
