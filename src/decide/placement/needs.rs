//! The two sides of the question: what a guest needs, from a fresh reading or from its saved configuration, and what a node offers.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    FileRole, Guest, GuestDetail, GuestKind, Machine, NodeRow, Power, Requirements, Survey, storage_of,
};
use pitlane_model::recovery::{ClusterSetup, Will};

/// How the guest would get to the other node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival {
    LiveMigration,
    /// A container that restarts there, or a stopped guest that its owner may start there.
    OfflineMigration,
    /// After a failure, by the printed commands. They take local CD images out, and make the cloud-init drive anew where needed.
    StartByHand,
    /// After a failure, with its configuration as it is.
    StartByHa,
}

#[derive(Clone, Debug)]
pub struct GuestNeeds<'a> {
    pub id: GuestId,
    pub kind: GuestKind,
    pub arrival: Arrival,
    pub requirements: &'a Requirements,
    /// The node that it leaves, and what is known of that node's processor and packages.
    pub source: &'a NodeName,
    pub source_machine: Option<&'a Machine>,
    /// Storages that have to be active on the target. Only those that the token is known to see.
    pub storages: BTreeSet<&'a str>,
    /// Only those that the token is known to see.
    pub bridges: BTreeSet<&'a str>,
    /// Devices and paths of its node that nothing can stand in for.
    pub devices: Vec<&'a str>,
    /// Volumes that a migration has to copy.
    pub local_volumes: Vec<&'a str>,
    pub local_cd: Option<LocalCd<'a>>,
    /// Hook scripts and cloud-init files on storage that the nodes do not share.
    pub local_snippets: Vec<(FileRole, &'a str)>,
    /// Off where the caller compares processors itself.
    pub compares_host_processor: bool,
}

/// A CD image on storage that the nodes do not share, or the node's own drive.
#[derive(Clone, Copy, Debug)]
pub struct LocalCd<'a> {
    pub image: &'a str,
    /// `None`: it is not known to be in a drive.
    pub drive: Option<&'a str>,
    pub snapshots: Option<&'a BTreeSet<String>>,
}

#[derive(Clone, Copy, Debug)]
pub struct NodeOffer<'a> {
    pub name: &'a NodeName,
    pub row: &'a NodeRow,
    /// `None`: its processor, packages and bridges cannot be seen.
    pub machine: Option<&'a Machine>,
}

impl<'a> GuestNeeds<'a> {
    /// The hook script is left out: the policy decides whether such a guest moves (`decide::way`).
    pub fn for_migration(
        id: GuestId,
        row: &'a Guest,
        detail: &'a GuestDetail,
        source: NodeOffer<'a>,
    ) -> Self {
        let is_live = row.kind == GuestKind::Qemu && detail.power(row.power) != Power::Stopped;
        let is_shared =
            |volume: &str| source.row.storages.get(storage_of(volume)).is_some_and(|one| one.shared);
        let snippets = files_of(&detail.requirements, FileRole::CloudInitSnippet);
        // A live migration keeps the cloud-init drive as it is.
        let read = detail.requirements.files.iter();
        let read = read.filter(|(_, role)| !is_live || **role != FileRole::CloudInitSnippet);
        let storages =
            detail.storages.iter().map(String::as_str).chain(read.map(|(file, _)| storage_of(file)));
        let is_seen =
            |bridge: &&String| source.machine.is_some_and(|machine| machine.bridges.contains(*bridge));
        Self {
            id,
            kind: row.kind,
            arrival: if is_live { Arrival::LiveMigration } else { Arrival::OfflineMigration },
            requirements: &detail.requirements,
            source: source.name,
            source_machine: source.machine,
            storages: storages.filter(|name| source.row.storages.contains_key(*name)).collect(),
            bridges: detail.bridges.iter().filter(is_seen).map(String::as_str).collect(),
            devices: detail.devices.iter().map(String::as_str).collect(),
            local_volumes: detail.local_disks.keys().map(String::as_str).collect(),
            local_cd: detail.local_cdrom.as_ref().map(|image| LocalCd {
                image,
                drive: detail.cdrom_drive.as_deref(),
                snapshots: detail.snapshots.get(image),
            }),
            local_snippets: snippets.filter(|(_, file)| !is_shared(file)).collect(),
            compares_host_processor: true,
        }
    }

    /// For a start on the disks that it has. `arrival` is one of the two starts after a failure.
    pub fn for_recovery(will: &'a Will, cluster: &'a ClusterSetup, arrival: Arrival) -> Self {
        let (setup, source_machine) = (&will.setup, cluster.machines.get(&will.node));
        let is_local = |volume: &str| !cluster.is_shared(storage_of(volume));
        let script = setup.hookscript.as_deref().map(|script| (FileRole::HookScript, script));
        let snippets = script.into_iter().chain(files_of(&setup.requirements, FileRole::CloudInitSnippet));
        let files = setup.requirements.files.iter();
        let files = files.filter(|(file, role)| match role {
            FileRole::CdImage => !is_local(file),
            FileRole::CloudInitDrive => arrival == Arrival::StartByHa,
            FileRole::CloudInitSnippet | FileRole::HookScript => true,
        });
        let storages =
            setup.disks.iter().map(|disk| disk.storage()).chain(files.map(|(file, _)| storage_of(file)));
        let is_seen = |bridge: &&str| {
            source_machine
                .is_none_or(|machine| machine.bridges.is_empty() || machine.bridges.contains(*bridge))
        };
        let unmapped = setup.devices.iter().filter(|key| !setup.requirements.mappings.contains_key(*key));
        let local_cd = setup.discs.iter().find(|(_, image)| is_local(image));
        Self {
            id: will.guest,
            kind: will.kind,
            arrival,
            requirements: &setup.requirements,
            source: &will.node,
            source_machine,
            storages: storages.filter(|name| cluster.stores.contains_key(*name)).collect(),
            bridges: setup.network_values("bridge").filter(is_seen).collect(),
            devices: unmapped.map(String::as_str).collect(),
            local_volumes: Vec::new(),
            local_cd: local_cd.map(|(drive, image)| LocalCd { image, drive: Some(drive), snapshots: None }),
            local_snippets: snippets.filter(|(_, file)| is_local(file)).collect(),
            compares_host_processor: false,
        }
    }

    pub fn is_after_failure(&self) -> bool {
        matches!(self.arrival, Arrival::StartByHand | Arrival::StartByHa)
    }
}

impl<'a> NodeOffer<'a> {
    pub fn surveyed(name: &'a NodeName, row: &'a NodeRow, survey: Option<&'a Survey>) -> Self {
        Self { name, row, machine: survey.and_then(|survey| survey.machines.get(name)?.any_age()) }
    }

    /// `None`: its processor's features cannot be seen.
    pub fn processor(&self) -> Option<&'a Machine> {
        self.machine.filter(|machine| !machine.flags.is_empty())
    }
}

fn files_of(requirements: &Requirements, wanted: FileRole) -> impl Iterator<Item = (FileRole, &str)> {
    let files = requirements.files.iter().filter(move |(_, role)| **role == wanted);
    files.map(|(file, role)| (*role, file.as_str()))
}
