//! Whether a guest can run on a node. The verdict, the planner's input, the HA forecast, the check before each move,
//! the proof of a repair, rolling updates and recovery all use this module. `docs/reference/preflight-checks.md` lists the requirements in
//! a table.
//!
//! Each requirement is one file with one function, in [`BINDINGS`], [`REQUIREMENTS`] or [`DOUBTS`]. Memory is handled
//! separately ([`memory`]), because guests compete for it. HA's rules are in `rules::ha`, which also predicts the node
//! that HA will choose.
//!
//! An unknown fact about a node rules it out or makes it doubtful where the guest could be harmed. In the other cases
//! Proxmox refuses the move itself.

mod architecture;
mod bridges;
pub(crate) mod cpu_model;
mod devices;
mod directories;
mod guest_services;
mod ha_services;
pub(crate) mod host_processor;
mod links;
mod local_files;
mod local_networks;
mod machine_revision;
mod mappings;
pub(crate) mod memory;
mod migration_network;
mod mtu;
mod needs;
#[cfg(test)]
mod network_tests;
mod other_segment;
pub(crate) mod packages;
pub(crate) mod proxmox_version;
mod root_space;
pub(crate) mod settings;
pub(crate) mod storages;
#[cfg(test)]
mod tests;
mod threads;
mod uplink_tags;
mod vendor_models;
mod virtualization;
pub(crate) mod visible_flags;
mod vlans;
mod vnets;
mod volume_owner;

pub(crate) use local_networks::list_node_local_bridges;
pub(crate) use needs::{ArrivalMethod, GuestNeeds, NodeOffer};
use pitlane_model::ids::NodeName;
use pitlane_model::wait::TargetRisk;

/// Checks for what ties a guest to its node, whatever the other nodes offer.
const BINDINGS: [fn(&GuestNeeds) -> Option<UnmetRequirement>; 4] = [
    devices::find_tie_to_local_devices,
    settings::find_tie_to_node_resources,
    local_files::find_tie_to_local_cd_image,
    volume_owner::find_volume_owned_by_other_guest,
];

/// Checks of a guest against one target node. The first that fails is the one reported.
const REQUIREMENTS: [fn(&GuestNeeds, &NodeOffer) -> Option<UnmetRequirement>; 24] = [
    architecture::find_other_architecture,
    storages::find_unusable_storage,
    directories::find_wrong_file_system,
    root_space::find_full_root,
    machine_revision::find_unsupported_machine_revision,
    bridges::find_missing_bridge,
    bridges::find_broken_bridge,
    local_networks::find_node_local_network,
    uplink_tags::find_other_tagging,
    vlans::find_missing_vlan,
    mtu::find_too_small_mtu,
    virtualization::find_missing_virtualization,
    ha_services::find_stopped_ha_services,
    guest_services::find_stopped_service,
    migration_network::find_unusable_migration_network,
    mappings::find_missing_resource_mapping,
    threads::find_cpu_thread_shortage,
    proxmox_version::find_proxmox_version_conflict,
    packages::find_older_package,
    cpu_model::find_cpu_model_mismatch,
    host_processor::find_host_processor_mismatch,
    local_files::find_possibly_missing_snippets,
    settings::find_unmet_setting,
    settings::find_unchecked_settings,
];

/// Costly checks that never rule a node out, so the search for targets does without them.
const DOUBTS: [fn(&GuestNeeds, &NodeOffer) -> Option<UnmetRequirement>; 2] =
    [vlans::find_narrower_trunk, other_segment::find_signs_of_other_segment];

/// A requirement that is not met, or may not be.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnmetRequirement {
    /// Why the requirement is not met. If the guest is tied to its node, this is a full clause about the guest.
    /// Otherwise it is a phrase that follows the target node's name: `has no bridge vmbr7`.
    pub reason: String,
    /// What the operator can do. If it is empty, the default advice is shown.
    pub remedy: String,
    /// If `false`, pitlane cannot tell whether the requirement is met, and the node is not ruled out.
    pub is_certain: bool,
    /// For a requirement that is not certain: the harm that nothing would show. `None` if there is none, or if Proxmox
    /// would refuse the migration or the start.
    pub risk: Option<TargetRisk>,
}

impl UnmetRequirement {
    fn new_certain(reason: String, remedy: impl Into<String>) -> Self {
        Self { reason, remedy: remedy.into(), is_certain: true, risk: None }
    }

    pub(crate) fn new_possible(reason: String, remedy: impl Into<String>) -> Self {
        Self { reason, remedy: remedy.into(), is_certain: false, risk: None }
    }

    pub(crate) fn new_risk(risk: TargetRisk, reason: String, remedy: impl Into<String>) -> Self {
        Self { risk: Some(risk), ..Self::new_possible(reason, remedy) }
    }

    /// Proxmox does not list all of a node's network configuration, so the operator may overrule a refusal that rests
    /// on the list. A warning remains, because the bridge may have been declared for another reason.
    fn unless_declared(mut self, bridge: &str, guest: &GuestNeeds) -> Self {
        if guest.is_declared_on_every_node(bridge) {
            self.is_certain = false;
            self.risk = None;
        } else if self.is_certain {
            self.remedy =
                format!("{}; if {bridge} works on every node, add it to packing.every_node_offers", self.remedy);
        }
        self
    }

    /// Prefixes the reason with the node's name.
    pub(crate) fn with_node_name(self, node: &NodeName) -> Self {
        Self { reason: format!("{node} {}", self.reason), ..self }
    }
}

/// The first certain one, or else the first risk, so that a doubt about one network card cannot hide the failure of another.
fn most_certain(unmet: impl Iterator<Item = UnmetRequirement>) -> Option<UnmetRequirement> {
    unmet.min_by_key(|unmet| (!unmet.is_certain, !unmet.is_certain && unmet.risk.is_none()))
}

/// Why no other node can take the guest.
pub(crate) fn find_tie_to_node(guest: &GuestNeeds) -> Option<UnmetRequirement> {
    BINDINGS.iter().find_map(|check| check(guest))
}

/// Why the guest would not run on this node.
pub(crate) fn find_unmet_requirement(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    REQUIREMENTS.iter().filter_map(|check| check(guest, node)).find(|unmet| unmet.is_certain)
}

/// The requirements that this node may not meet, where pitlane cannot tell.
pub(crate) fn find_uncertain_requirements(guest: &GuestNeeds, node: &NodeOffer) -> Vec<UnmetRequirement> {
    let checks = REQUIREMENTS.iter().chain(&DOUBTS);
    checks.filter_map(|check| check(guest, node)).filter(|unmet| !unmet.is_certain).collect()
}
