//! Why Proxmox does not start a guest on a node. Starts by the API, by HA, at boot, by a person and as the receiving side of
//! a live migration all ask here. The messages are Proxmox's own.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;

use super::build::USUAL_CPU;
use super::hardware::{flags_of_model, lost_feature};
use super::task::{Errand, Then};
use super::{Actor, Guest, Node, Run, World};

/// The machine version of a guest that Proxmox VE 9 has started, unless the guest names its own.
const MACHINE_OF_9: &str = "pc-i440fx-10.1+pve0";

impl World {
    /// Why the guest, stopped, would not start on that node.
    pub fn start_refusal(&self, id: GuestId, name: &NodeName) -> Option<String> {
        let (guest, node) = (self.guests.get(&id)?, self.nodes.get(name)?);
        let snippet = guest.hardware.cicustom.as_ref().filter(|(_, on)| !on.contains(name));
        self.common_refusal(id, guest, name, node)
            .or_else(|| snippet.map(|(volume, _)| format!("volume '{volume}' does not exist")))
    }

    /// Why the receiving side of a live migration would not start on that node. It keeps the cloud-init drive that the guest
    /// has, so it reads no snippet.
    pub fn incoming_refusal(&self, id: GuestId, name: &NodeName) -> Option<String> {
        let (guest, node) = (self.guests.get(&id)?, self.nodes.get(name)?);
        self.common_refusal(id, guest, name, node).or_else(|| {
            let machine = match &guest.machine {
                Some(machine) => (!node.machine.revisions.contains(machine)).then_some(machine.as_str()),
                None => (node.is_version_8() && !self.started_on(id)?.is_version_8()).then_some(MACHINE_OF_9),
            }?;
            Some(format!(
                "Installed QEMU version is too old to run machine type '{machine}', please upgrade node '{name}'"
            ))
        })
    }

    /// A feature that a running guest with `cpu: host` uses and would miss there. Proxmox does not check it: the guest
    /// arrives, and crashes later.
    pub fn feature_lost_on(&self, id: GuestId, name: &NodeName) -> Option<&String> {
        self.guests.get(&id).filter(|guest| guest.aboard() && guest.sees_host_processor())?;
        lost_feature(&self.started_on(id)?.machine.flags, &self.nodes.get(name)?.machine.flags)
    }

    /// Starts a guest where it is, or leaves a failed task that says why not. `true`: it runs.
    pub(super) fn try_start(&mut self, by: Actor, id: GuestId) -> bool {
        let Some(guest) = self.guests.get(&id) else { return false };
        let Some(why) = self.cannot_start(id).filter(|_| !guest.aboard()) else {
            self.set_run(id, Run::Running);
            return true;
        };
        let kind = if guest.kind == GuestKind::Qemu { "qmstart" } else { "vzstart" };
        let node = guest.node.clone();
        self.run(by, &node, Some(id), Errand { kind, secs: 1, status: &why, then: Then::Nothing });
        false
    }

    /// Why the guest cannot start where it is.
    pub(super) fn cannot_start(&self, id: GuestId) -> Option<String> {
        self.hook_failure(id).or_else(|| self.start_refusal(id, &self.guests.get(&id)?.node))
    }

    pub(super) fn started_on(&self, id: GuestId) -> Option<&Node> {
        let first = self.origin.get(&id).map(|(node, _)| node);
        self.nodes.get(self.guests.get(&id)?.hardware.started_on.as_ref().or(first)?)
    }

    fn common_refusal(&self, id: GuestId, guest: &Guest, name: &NodeName, node: &Node) -> Option<String> {
        if let Some((script, on)) = &guest.hookscript
            && !on.contains(name)
        {
            return Some(format!("hookscript error for {id} on pre-start: script '{script}' does not exist"));
        }
        self.storage_refusal(guest, name, node)
            .or_else(|| self.image_refusal(id, guest, name))
            .or_else(|| self.mapping_refusal(guest, name))
            .or_else(|| processor_refusal(guest, node))
            .or_else(|| {
                let bridge =
                    guest.bridge.as_ref().filter(|bridge| !node.machine.bridges.contains(*bridge))?;
                Some(format!("bridge '{bridge}' does not exist"))
            })
    }

    fn storage_refusal(&self, guest: &Guest, name: &NodeName, node: &Node) -> Option<String> {
        if let Some((storage, _)) = guest.storage_on.as_ref().filter(|(_, on)| !on.contains(name)) {
            return Some(format!("storage '{storage}' is not available on node '{name}'"));
        }
        let is_down = |storage: &String| node.storages.get(storage).is_some_and(|has| has.inactive);
        let drive =
            guest.cloudinit_drive().and_then(|(_, volume)| Some(volume.split_once(':')?.0.to_owned()));
        let down = self.storages_under(guest).into_iter().chain(drive).find(is_down)?;
        Some(format!("storage '{down}' is not online"))
    }

    /// A CD image on local storage lies only on the node where the guest began.
    fn image_refusal(&self, id: GuestId, guest: &Guest, name: &NodeName) -> Option<String> {
        let (image, (home, _)) = (guest.local_cdrom.as_ref()?, self.origin.get(&id)?);
        (home != name).then(|| format!("volume '{image}' does not exist"))
    }

    fn mapping_refusal(&self, guest: &Guest, name: &NodeName) -> Option<String> {
        let key = self.missing_mappings(guest, name).into_iter().next()?;
        let mapping = guest.hardware.mapped.get(&key)?;
        Some(if key.starts_with("virtiofs") {
            format!("No directory mapping for node {name}")
        } else {
            let bus = if key.starts_with("usb") { "USB" } else { "PCI" };
            format!("{bus} device mapping not found for '{mapping}'")
        })
    }

    /// The keys of the guest's mapped resources that the node does not have.
    pub fn missing_mappings(&self, guest: &Guest, name: &NodeName) -> Vec<String> {
        let has = |mapping: &String| self.mappings.get(mapping).is_some_and(|one| one.nodes.contains(name));
        guest
            .hardware
            .mapped
            .iter()
            .filter(|(_, mapping)| !has(mapping))
            .map(|(key, _)| key.clone())
            .collect()
    }
}

/// Containers have no such limits: they get the threads and the features that the node has.
fn processor_refusal(guest: &Guest, node: &Node) -> Option<String> {
    if guest.kind == GuestKind::Lxc {
        return None;
    }
    if guest.max_cpus() > node.cores {
        return Some(format!("MAX {} vcpus allowed per VM on this node", node.cores));
    }
    flags_of_model(guest.cpu.as_deref().unwrap_or(USUAL_CPU))
        .any(|flag| !node.machine.flags.contains(flag))
        .then(|| "kvm: Host doesn't support requested features".to_owned())
}
