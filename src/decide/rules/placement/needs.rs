//! The inputs of the placement checks: what a guest needs, from a fresh reading or its saved configuration, and what a
//! node offers.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    FileRole, Guest, GuestDetail, GuestKind, GuestRequirements, GuestSetup, NetworkCard, NodeCapabilities, NodeNetwork,
    NodeStatus, NodeSurvey, PowerState, SettingNeed, SettingNeedKind, StorageDefinition, storage_name_of_volume,
};
use pitlane_model::recovery::{ClusterSetup, GuestRecoveryInfo};
use pitlane_model::rules::PackingRules;

use crate::view::LastReading;

/// How the guest would get to the other node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ArrivalMethod {
    LiveMigration,
    /// A running container, which is stopped here and started there.
    RestartMigration,
    /// A stopped guest, which its owner may start there.
    OfflineMigration,
    /// A start after a failure, with the commands that pitlane prints. They eject local CD images and recreate the
    /// cloud-init drive if needed.
    StartByHand,
    /// A start by HA after a failure, with the configuration unchanged.
    StartByHa,
}

#[derive(Clone, Debug)]
pub(crate) struct GuestNeeds<'a> {
    pub id: GuestId,
    pub kind: GuestKind,
    pub arrival: ArrivalMethod,
    /// The guest ran on the target before, so it does not need what only its present node offers.
    pub is_going_home: bool,
    pub requirements: &'a GuestRequirements,
    /// The node that the guest leaves. `source_machine` is what is known of that node's processor and packages.
    pub source: &'a NodeName,
    pub source_machine: Option<&'a NodeCapabilities>,
    pub source_architecture: Option<&'a str>,
    /// Storages that must be active on the target. A storage is included only if the API token is known to be able to
    /// see it.
    pub storages: BTreeSet<&'a str>,
    /// Bridges that must exist on the target. A bridge is included only if the API token is known to be able to see it.
    pub bridges: BTreeSet<&'a str>,
    /// Devices and paths of the guest's node that no other node can provide.
    pub devices: Vec<&'a str>,
    /// Volumes that a migration has to copy.
    pub local_volumes: Vec<&'a str>,
    pub local_cd: Option<LocalCd<'a>>,
    /// Hook scripts and cloud-init files on storage that the nodes do not share.
    pub local_snippets: Vec<(FileRole, &'a str)>,
    /// The needs of `requirements.settings` that count for this move.
    pub settings: Vec<&'a SettingNeed>,
    /// The entries of `packing.every_node_offers`.
    pub declared_offers: Option<&'a BTreeSet<String>>,
    pub huge_page_pools: Option<&'a BTreeMap<NodeName, u64>>,
    /// `false` if the caller compares processors itself.
    pub compares_host_processor: bool,
}

/// A CD image on storage that the nodes do not share, or the node's own drive.
#[derive(Clone, Copy, Debug)]
pub(crate) struct LocalCd<'a> {
    pub image: &'a str,
    /// The drive that holds the image; `None` if it is not known to be in one.
    pub drive: Option<&'a str>,
    pub snapshots: Option<&'a BTreeSet<String>>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct NodeOffer<'a> {
    pub name: &'a NodeName,
    pub row: &'a NodeStatus,
    /// `None` if the node's processor, packages and bridges are unknown.
    pub machine: Option<&'a NodeCapabilities>,
}

impl<'a> GuestNeeds<'a> {
    /// What the guest needs of the target of a migration. The hook script is left out, because the policy decides
    /// whether a guest with one moves.
    pub(crate) fn for_migration(id: GuestId, guest: &'a Guest, detail: &'a GuestDetail, source: NodeOffer<'a>) -> Self {
        let arrival = match (detail.current_power(guest.power), guest.kind) {
            (PowerState::Stopped, _) => ArrivalMethod::OfflineMigration,
            (_, GuestKind::Lxc) => ArrivalMethod::RestartMigration,
            (_, GuestKind::Qemu) => ArrivalMethod::LiveMigration,
        };
        let is_shared =
            |volume: &str| source.row.storages.get(storage_name_of_volume(volume)).is_some_and(|one| one.shared);
        let snippets = files_with_role(&detail.requirements, FileRole::CloudInitSnippet);
        let is_seen = |bridge: &&String| source.machine.is_some_and(|machine| is_bridge_visible(bridge, machine));

        let mut storages: BTreeSet<&str> = detail.storages.iter().map(String::as_str).collect();
        for (file, role) in &detail.requirements.files {
            // A live migration does not regenerate the cloud-init drive, so it does not read the snippets.
            if arrival == ArrivalMethod::LiveMigration && *role == FileRole::CloudInitSnippet {
                continue;
            }
            storages.insert(storage_name_of_volume(file));
        }
        storages.retain(|name| source.row.storages.contains_key(*name));

        Self {
            id,
            kind: guest.kind,
            arrival,
            is_going_home: false,
            requirements: &detail.requirements,
            source: source.name,
            source_machine: source.machine,
            source_architecture: source.row.architecture.as_deref(),
            storages,
            bridges: detail.bridges.iter().filter(is_seen).map(String::as_str).collect(),
            devices: detail.devices.iter().map(String::as_str).collect(),
            local_volumes: detail.local_disks.keys().map(String::as_str).collect(),
            local_cd: detail.local_cdrom.as_ref().map(|image| LocalCd {
                image,
                drive: detail.cdrom_drive.as_deref(),
                snapshots: detail.snapshots.get(image),
            }),
            local_snippets: snippets.filter(|(_, file)| !is_shared(file)).collect(),
            settings: detail.requirements.settings.iter().filter(|need| is_visible_on(source.row, need)).collect(),
            declared_offers: None,
            huge_page_pools: None,
            compares_host_processor: true,
        }
    }

    /// What the guest needs in order to start with this configuration after a failure. `arrival` is `StartByHand` or
    /// `StartByHa`.
    pub(crate) fn for_recovery(
        recovery_info: &'a GuestRecoveryInfo,
        setup: &'a GuestSetup,
        cluster: &'a ClusterSetup,
        arrival: ArrivalMethod,
    ) -> Self {
        let source_machine = cluster.machines.get(&recovery_info.node);
        let is_local = |volume: &str| !cluster.is_storage_shared(storage_name_of_volume(volume));
        let script = setup.hookscript.as_deref().map(|script| (FileRole::HookScript, script));
        let snippets = script.into_iter().chain(files_with_role(&setup.requirements, FileRole::CloudInitSnippet));
        let local_cd = setup.discs.iter().find(|(_, image)| is_local(image));
        let unmapped = setup.devices.iter().filter(|key| !setup.requirements.mappings.contains_key(*key));

        let mut bridges: BTreeSet<&str> = setup.network_option_values("bridge").collect();
        // Only a node that lists some bridges shows which of them the API token cannot see.
        if let Some(machine) = source_machine
            && !machine.bridges.is_empty()
        {
            bridges.retain(|bridge| is_bridge_visible(bridge, machine));
        }

        let mut settings: Vec<&SettingNeed> = setup.requirements.settings.iter().collect();
        settings.retain(|need| !is_raw_mount_of_shared_storage(need, &recovery_info.node, cluster));

        Self {
            id: recovery_info.guest,
            kind: recovery_info.kind,
            arrival,
            is_going_home: false,
            requirements: &setup.requirements,
            source: &recovery_info.node,
            source_machine,
            source_architecture: cluster.nodes.get(&recovery_info.node).and_then(|row| row.architecture.as_deref()),
            storages: storages_needed_for_recovery(&recovery_info.node, setup, cluster, arrival),
            bridges,
            devices: unmapped.map(String::as_str).collect(),
            local_volumes: Vec::new(),
            local_cd: local_cd.map(|(drive, image)| LocalCd { image, drive: Some(drive), snapshots: None }),
            local_snippets: snippets.filter(|(_, file)| is_local(file)).collect(),
            settings,
            declared_offers: None,
            huge_page_pools: None,
            compares_host_processor: false,
        }
    }

    pub(super) fn source_network(&self) -> Option<&'a NodeNetwork> {
        self.source_machine?.network.as_ref()
    }

    /// The cards with VLANs or an MTU, on the bridges that are compared.
    pub(super) fn network_cards(&self) -> impl Iterator<Item = &NetworkCard> {
        self.requirements.network_cards.iter().filter(move |card| self.bridges.contains(card.bridge.as_str()))
    }

    /// Adds the storages under the bind mounts of a guest that migrates. A raw mount of a shared one needs no more.
    pub(crate) fn with_mounted_storages(
        mut self,
        source: &NodeStatus,
        stores: Option<&'a BTreeMap<String, StorageDefinition>>,
    ) -> Self {
        let node = self.source;
        let mounted = self.requirements.settings.iter().filter_map(|need| need.mounted_storage(node, stores));
        self.storages.extend(mounted.filter(|name| source.storages.contains_key(*name)));
        let is_shared = |name: &str| source.storages.get(name).is_some_and(|storage| storage.shared);
        self.settings
            .retain(|need| !(need.is_raw_mount() && need.mounted_storage(node, stores).is_some_and(is_shared)));
        self
    }

    /// Applies what the operator has declared about the nodes.
    pub(crate) fn with_declared_offers(mut self, packing: &'a PackingRules) -> Self {
        let offers = &packing.every_node_offers;
        for need in self.settings.iter().filter(|need| need.is_tie_to_node() && need.is_declared_in(offers)) {
            self.devices.retain(|key| *key != need.setting);
        }
        self.settings.retain(|need| !need.is_declared_in(offers));
        self.declared_offers = Some(offers);
        self.huge_page_pools = Some(&packing.hugepages);
        self
    }

    pub(super) fn is_declared_on_every_node(&self, name: &str) -> bool {
        self.declared_offers.is_some_and(|offers| offers.contains(name))
    }

    pub(crate) fn is_recovery_after_node_failure(&self) -> bool {
        matches!(self.arrival, ArrivalMethod::StartByHand | ArrivalMethod::StartByHa)
    }
}

impl<'a> NodeOffer<'a> {
    pub(crate) fn from_survey(name: &'a NodeName, status: &'a NodeStatus, survey: Option<&'a NodeSurvey>) -> Self {
        Self {
            name,
            row: status,
            machine: survey.and_then(|survey| {
                survey.machines.get(name)?.last_known("the gate moves no running guest without the survey")
            }),
        }
    }

    /// The node's capabilities, or `None` if its processor's features are unknown.
    pub(crate) fn known_processor(&self) -> Option<&'a NodeCapabilities> {
        self.machine.filter(|machine| !machine.flags.is_empty())
    }
}

fn storages_needed_for_recovery<'a>(
    source: &NodeName,
    setup: &'a GuestSetup,
    cluster: &'a ClusterSetup,
    arrival: ArrivalMethod,
) -> BTreeSet<&'a str> {
    let mut storages: BTreeSet<&str> = setup.disks.iter().map(|disk| disk.storage_name()).collect();

    for (file, role) in &setup.requirements.files {
        let storage = storage_name_of_volume(file);
        let is_needed = match role {
            FileRole::CdImage => cluster.is_storage_shared(storage),
            FileRole::CloudInitDrive => arrival == ArrivalMethod::StartByHa,
            FileRole::CloudInitSnippet | FileRole::HookScript => true,
        };
        if is_needed {
            storages.insert(storage);
        }
    }

    for need in &setup.requirements.settings {
        storages.extend(need.mounted_storage(source, Some(&cluster.stores)));
    }

    storages.retain(|name| cluster.stores.contains_key(*name));
    storages
}

fn is_raw_mount_of_shared_storage(need: &SettingNeed, source: &NodeName, cluster: &ClusterSetup) -> bool {
    let storage = need.mounted_storage(source, Some(&cluster.stores));
    need.is_raw_mount() && storage.is_some_and(|name| cluster.is_storage_shared(name))
}

/// Whether the token may see the guest's bridge. One whose removal is staged is not listed either, but is still needed.
fn is_bridge_visible(bridge: &str, source: &NodeCapabilities) -> bool {
    source.bridges.contains(bridge) || source.has_staged_network_changes()
}

/// A storage that the API token cannot see on the guest's own node would seem to be missing on every node.
fn is_visible_on(source: &NodeStatus, need: &SettingNeed) -> bool {
    match &need.kind {
        SettingNeedKind::UnusedVolume(volume) => source.storages.contains_key(storage_name_of_volume(volume)),
        _ => true,
    }
}

fn files_with_role(requirements: &GuestRequirements, wanted_role: FileRole) -> impl Iterator<Item = (FileRole, &str)> {
    let files = requirements.files.iter().filter(move |(_, role)| **role == wanted_role);
    files.map(|(file, role)| (*role, file.as_str()))
}
