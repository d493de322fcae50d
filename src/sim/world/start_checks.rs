//! The reasons why Proxmox does not start a guest on a node, with Proxmox's own messages. They apply to every start: by
//! the API, by HA, at boot, by a person, and on the target of a live migration.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;

use super::build::DEFAULT_CPU;
use super::guest_settings::SimConfigVersion;
use super::hardware::{cpu_flags_of_model, find_cpu_flag_missing_on_target};
use super::task::{TaskEndAction, TimedTask};
use super::{SimActor, SimCluster, SimGuest, SimNode, SimRunState};

/// The default QEMU machine version of a guest that Proxmox VE 9 has started. A guest's configuration may set another
/// one.
const MACHINE_OF_9: &str = "pc-i440fx-10.1+pve0";

impl SimCluster {
    /// Returns why the guest would not start on the node after being stopped, if anything prevents it.
    pub fn guest_start_refusal_message(&self, id: GuestId, node_name: &NodeName) -> Option<String> {
        let guest = self.guests.get(&id)?;
        let node = self.nodes.get(node_name)?;
        let snippet = guest.hardware.cicustom.as_ref().filter(|(_, on)| !on.contains(node_name));
        self.cold_or_live_start_refusal_message(id, guest, node_name, node)
            .or_else(|| self.settings_error_message(id, node_name, SimConfigVersion::WithPending))
            .or_else(|| snippet.map(|(volume, _)| format!("volume '{volume}' does not exist")))
    }

    /// Returns why the receiving QEMU process of a live migration would not start on the node. That process reuses the
    /// guest's cloud-init drive, so it needs no snippet.
    pub(crate) fn live_migration_target_refusal_message(&self, id: GuestId, node_name: &NodeName) -> Option<String> {
        let guest = self.guests.get(&id)?;
        let node = self.nodes.get(node_name)?;
        if let Some(error) = self.settings_error_message(id, node_name, SimConfigVersion::Current) {
            return Some(error);
        }
        self.cold_or_live_start_refusal_message(id, guest, node_name, node).or_else(|| {
            let machine = match &guest.machine {
                Some(machine) => (!node.machine.revisions.contains(machine)).then_some(machine.as_str()),
                None => (node.runs_proxmox_version_8() && !self.last_start_node(id)?.runs_proxmox_version_8())
                    .then_some(MACHINE_OF_9),
            }?;
            Some(format!(
                "Installed QEMU version is too old to run machine type '{machine}', please upgrade node '{node_name}'"
            ))
        })
    }

    /// Returns a CPU feature that a running guest with `cpu: host` would lose on the node. Proxmox does not check this:
    /// the guest arrives, and crashes later.
    pub fn cpu_feature_lost_on(&self, id: GuestId, node_name: &NodeName) -> Option<&String> {
        self.guests.get(&id).filter(|guest| guest.is_active() && guest.uses_host_cpu_type())?;
        find_cpu_flag_missing_on_target(
            &self.last_start_node(id)?.machine.flags,
            &self.nodes.get(node_name)?.machine.flags,
        )
    }

    /// Starts a guest on its current node, or leaves a failed task with the reason. Returns whether the guest runs.
    pub(super) fn try_start_guest(&mut self, actor: SimActor, id: GuestId) -> bool {
        let Some(guest) = self.guests.get(&id) else { return false };
        let Some(why) = self.start_error_message_on_current_node(id).filter(|_| !guest.is_active()) else {
            if actor == SimActor::Pitlane || !self.was_doubled_by_mistake(id) {
                self.assert_guest_start_is_safe(id);
            }
            self.apply_pending_settings(id);
            self.set_run_state_unchecked(id, SimRunState::Running);
            return true;
        };
        let kind = if guest.kind == GuestKind::Qemu { "qmstart" } else { "vzstart" };
        let node = guest.node.clone();
        self.start_timed_task(
            actor,
            &node,
            Some(id),
            TimedTask { kind, secs: 1, status: &why, then: TaskEndAction::Nothing },
        );
        false
    }

    /// Returns why the guest cannot start on its current node, if anything prevents it.
    pub(super) fn start_error_message_on_current_node(&self, id: GuestId) -> Option<String> {
        self.missing_hook_script_error_text(id)
            .or_else(|| self.guest_start_refusal_message(id, &self.guests.get(&id)?.node))
    }

    pub(super) fn last_start_node(&self, id: GuestId) -> Option<&SimNode> {
        let first = self.origin.get(&id).map(|(node, _)| node);
        self.nodes.get(self.guests.get(&id)?.hardware.started_on.as_ref().or(first)?)
    }

    fn cold_or_live_start_refusal_message(
        &self,
        id: GuestId,
        guest: &SimGuest,
        node_name: &NodeName,
        node: &SimNode,
    ) -> Option<String> {
        if let Some((script, on)) = &guest.hookscript
            && !on.contains(node_name)
        {
            return Some(format!("hookscript error for {id} on pre-start: script '{script}' does not exist"));
        }
        let first_node = self.origin.get(&id).and_then(|(name, _)| self.nodes.get(name));
        if first_node.is_some_and(|first| first.other_architecture != node.other_architecture) {
            return Some("Exec format error".to_owned());
        }
        self.unavailable_storage_error_message(guest, node_name, node)
            .or_else(|| self.missing_cd_image_error_message(id, guest, node_name))
            .or_else(|| self.missing_mapping_error_message(guest, node_name))
            .or_else(|| unsuitable_cpu_error_message(guest, node))
            .or_else(|| node.network.card_refusal_message(&guest.network_card()))
    }

    fn unavailable_storage_error_message(
        &self,
        guest: &SimGuest,
        node_name: &NodeName,
        node: &SimNode,
    ) -> Option<String> {
        if let Some((storage, _)) = guest.storage_on.as_ref().filter(|(_, on)| !on.contains(node_name)) {
            return Some(format!("storage '{storage}' is not available on node '{node_name}'"));
        }
        let is_down = |storage: &String| node.storages.get(storage).is_some_and(|has| has.inactive);
        let drive = guest.cloudinit_key_and_volume().and_then(|(_, volume)| Some(volume.split_once(':')?.0.to_owned()));
        if let Some(down) = self.guest_storages(guest).into_iter().chain(drive).find(is_down) {
            return Some(format!("storage '{down}' is not online"));
        }

        self.ceph.as_ref().filter(|ceph| ceph.is_starting_cold())?;
        self.is_on_ceph(guest).then(|| "start failed: got timeout".to_owned())
    }

    /// Refuses the start if the guest's CD image is on local storage and `node_name` is not the guest's initial node.
    /// Only the initial node has the image file.
    fn missing_cd_image_error_message(&self, id: GuestId, guest: &SimGuest, node_name: &NodeName) -> Option<String> {
        let image = guest.local_cdrom.as_ref()?;
        let (home, _) = self.origin.get(&id)?;
        (home != node_name).then(|| format!("volume '{image}' does not exist"))
    }

    fn missing_mapping_error_message(&self, guest: &SimGuest, node_name: &NodeName) -> Option<String> {
        let key = self.device_keys_without_mapping(guest, node_name).into_iter().next()?;
        let mapping = guest.hardware.mapped.get(&key)?;
        Some(if key.starts_with("virtiofs") {
            format!("No directory mapping for node {node_name}")
        } else {
            let bus = if key.starts_with("usb") { "USB" } else { "PCI" };
            format!("{bus} device mapping not found for '{mapping}'")
        })
    }

    /// The keys of the guest's mapped resources that the node does not have.
    pub(crate) fn device_keys_without_mapping(&self, guest: &SimGuest, node_name: &NodeName) -> Vec<String> {
        let has = |mapping: &String| self.mappings.get(mapping).is_some_and(|one| one.nodes.contains(node_name));
        guest.hardware.mapped.iter().filter(|(_, mapping)| !has(mapping)).map(|(key, _)| key.clone()).collect()
    }
}

/// Refuses a VM that needs more vCPUs or CPU features than the node has. Containers have no such limits; they use what
/// the node has.
fn unsuitable_cpu_error_message(guest: &SimGuest, node: &SimNode) -> Option<String> {
    if guest.kind == GuestKind::Lxc {
        return None;
    }
    if node.machine.has_virtualization == Some(false) {
        return Some("KVM virtualisation configured, but not available".to_owned());
    }
    if guest.max_cpus() > node.cores {
        return Some(format!("MAX {} vcpus allowed per VM on this node", node.cores));
    }
    cpu_flags_of_model(guest.cpu.as_deref().unwrap_or(DEFAULT_CPU))
        .any(|flag| !node.machine.flags.contains(flag))
        .then(|| "kvm: Host doesn't support requested features".to_owned())
}
