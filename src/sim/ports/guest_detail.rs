//! The details of one guest, as the simulated Proxmox port reports them.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::customers::parse_customer_id_from_notes;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, GuestDetail, GuestKind, GuestLiveState};
use pitlane_model::seen::{PortError, Seen};

use super::SimulatedPorts;
use crate::world::build::{CD_DRIVE, DEFAULT_BRIDGE};
use crate::world::guest_settings::SimConfigVersion;
use crate::world::migrate::SimTargetObstacle;
use crate::world::{PortCall, SimCluster, SimGuest};

impl SimulatedPorts {
    /// Reads the details of `guests`, and of the guests that the first snapshot places on `nodes`.
    pub(super) fn read_guest_details(
        &self,
        snapshot: &ClusterSnapshot,
        called_member: &NodeName,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        let mut found: BTreeMap<GuestId, Seen<GuestDetail>> = snapshot
            .guests
            .iter()
            .filter(|(id, row)| guests.contains(id) || nodes.contains(&row.node))
            .map(|(id, row)| {
                let is_in_read_list = row.kind == GuestKind::Qemu && nodes.contains(&row.node);
                let read = |world: &SimCluster| {
                    let mut detail = read_guest_detail(world, called_member, &row.node, *id)?;
                    // The adapter takes a VM's vitals only from its own status, which it then does not ask for.
                    if let Some(live) = detail.live.as_mut().filter(|_| is_in_read_list) {
                        live.vitals = None;
                    }
                    Ok(detail)
                };
                (*id, self.run_timestamped_query(PortCall::PveGuest, read))
            })
            .collect();
        for id in guests.iter().filter(|id| !snapshot.guests.contains_key(id)) {
            let answer =
                self.run_query(PortCall::PveGuest, |world| confirm_guest_absent(world, snapshot, called_member, *id));
            found.insert(
                *id,
                answer.err().unwrap_or_else(|| PortError::NotFound(format!("no member lists guest {id}"))).into(),
            );
        }
        found
    }
}

pub(super) fn read_live_state(world: &SimCluster, guest: &SimGuest) -> GuestLiveState {
    GuestLiveState {
        power: guest.power_state(),
        qemu: (guest.kind == GuestKind::Qemu).then(|| guest.run.qemu_status().to_owned()),
        lock: guest.lock.clone(),
        machine: guest.machine.clone().filter(|_| guest.is_active()),
        vitals: Some(world.read_vitals(guest)),
    }
}

fn read_guest_detail(
    world: &SimCluster,
    called_member: &NodeName,
    node: &NodeName,
    id: GuestId,
) -> Result<GuestDetail, PortError> {
    world.proxy_to_node(called_member, node)?;
    let guest = world.find_guest_on(node, id, None)?;
    // The query for migration preconditions fails if the guest is locked. The error is ignored, because the guest's
    // details report the lock anyway.
    let not_allowed = world.migration_preconditions(called_member, node, id).map(|p| p.not_allowed).unwrap_or_default();
    let is_qemu = guest.kind == GuestKind::Qemu;
    let setup = world.guest_setup(id, guest);
    let mut detail = GuestDetail {
        live: Some(read_live_state(world, guest)),
        onboot: guest.onboot,
        devices: devices_preventing_migration(world, id, guest),
        local_disks: guest.local_disks.clone(),
        local_cdrom: guest.local_cdrom.clone(),
        cdrom_drive: guest.local_cdrom.as_ref().map(|_| CD_DRIVE.to_owned()),
        snapshots: if guest.snapshots.is_empty() {
            BTreeMap::new()
        } else {
            guest.local_disks.keys().map(|disk| (disk.clone(), guest.snapshots.clone())).collect()
        },
        replicas: if guest.local_disks.is_empty() { Vec::new() } else { world.replication_jobs(id) },
        unreplicated: guest.unreplicated.clone(),
        backup_bytes: setup.backup_bytes(),
        identity: setup.identity.clone(),
        hookscript: guest.hookscript.as_ref().map(|(script, _)| script.clone()),
        bridges: [guest.bridge.clone().unwrap_or_else(|| DEFAULT_BRIDGE.to_owned())]
            .into_iter()
            .filter(|_| guest.has_network())
            .collect(),
        storages: world.guest_storages(guest).into_iter().collect(),
        addresses: setup.ip_addresses().map(str::to_owned).collect(),
        macs: setup.identity.macs,
        requirements: setup.requirements,
        tags: guest.tags.iter().cloned().collect(),
        customer: guest.notes.as_deref().and_then(parse_customer_id_from_notes),
        refused: not_allowed
            .into_iter()
            .map(|(node, why)| match why {
                SimTargetObstacle::Storage(storage) => (node, format!("storage {storage} is not available there")),
                SimTargetObstacle::Unmapped(keys) => (node, format!("device {} is not mapped there", keys.join(", "))),
                SimTargetObstacle::NoGuestUids => {
                    (node, "Proxmox rules it out (guest-identity-unsupported)".to_owned())
                }
            })
            .collect(),
    };
    if is_qemu && guest.is_active() {
        detail.requirements.settings = guest.classify_settings(SimConfigVersion::Current).needs;
    }
    if !is_qemu && let Some(node) = world.nodes.get(node) {
        detail.add_unused_local_volumes(&node.storages);
    }
    Ok(detail)
}

/// Returns the devices that tie the guest to its node, from its configuration and its migration preconditions. Mapped
/// devices that can be migrated live are left out.
fn devices_preventing_migration(world: &SimCluster, id: GuestId, guest: &crate::world::SimGuest) -> Vec<String> {
    let mapped = guest.hardware.mapped.iter().filter(|(_, name)| !world.is_mapping_live_migratable(name));
    let others: BTreeSet<String> =
        mapped.map(|(key, _)| key.clone()).chain(world.local_resource_names(id, guest)).collect();
    guest.devices.iter().cloned().chain(others).collect()
}

/// Succeeds only if every online member can be asked and none of them lists the guest.
fn confirm_guest_absent(
    world: &SimCluster,
    snapshot: &ClusterSnapshot,
    called_member: &NodeName,
    id: GuestId,
) -> Result<(), PortError> {
    for name in snapshot.nodes.keys().filter(|name| snapshot.is_online(name)) {
        world.proxy_to_node(called_member, name)?;
        if world.guests.get(&id).is_some_and(|guest| &guest.node == name)
            && world.has_privilege(&format!("/vms/{id}"), "VM.Audit")
        {
            return Err(PortError::Refused(format!("{name} knows guest {id}, and the cluster's list does not")));
        }
    }
    Ok(())
}
