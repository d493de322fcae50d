//! Reasons to wait: storage that the members serve.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use crate::ids::{GuestId, NodeName};
use crate::message::{JoinMessages, Message, ToMessage, display_as_message, message, name_guests};
use crate::observed::DRBD_STORAGE_TYPE;
use crate::text::words::format_list;

/// A reason to wait that concerns storage that the members serve.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StorageWait {
    /// The node serves a storage that is in use. `disks` and `cd_images` list the running guests, on any node, that
    /// have a disk or a CD image on it.
    NodeServesStorage {
        node: NodeName,
        storage: String,
        disks: Vec<GuestId>,
        cd_images: Vec<GuestId>,
    },
    /// The guest that serves the storage would be shut down, or restarted in order to move.
    GuestServesStorage {
        guest: GuestId,
        storage: String,
        disks: Vec<GuestId>,
        cd_images: Vec<GuestId>,
    },
    /// A storage goes offline during the work. `guest` is the guest that serves it, or `None` if the node itself does.
    StorageGoesOffline {
        storage: String,
        guest: Option<GuestId>,
    },
    /// The storage may keep its data on the members, and pitlane cannot see whether the other replicas are complete.
    /// `kind` is Proxmox's storage type.
    StorageCopiesUnknown {
        storage: String,
        kind: String,
    },
    /// Without the node, these DRBD resources would lack a current copy or their quorum, until their peers have
    /// connected and caught up.
    DrbdCatchingUp {
        resources: Vec<String>,
    },
    /// The same, and that does not end by itself.
    DrbdNeedsNode {
        resources: Vec<String>,
    },
    StorageServersHidden,
    /// The configuration names the server of a storage that the cluster does not list.
    ServedStorageMissing {
        storage: String,
    },
    /// The configuration names a storage server that the cluster does not have.
    StorageServerMissing {
        storage: String,
        server: String,
    },
}

impl ToMessage for StorageWait {
    fn to_message(&self) -> Message {
        match self {
            Self::NodeServesStorage { node, storage, disks, cd_images } => {
                message!("{node} serves storage {storage}, which holds {}", describe_storage_contents(disks, cd_images))
            }
            Self::GuestServesStorage { guest, storage, disks, cd_images } => message!(
                "guest {guest} cannot move without stopping, and it serves storage {storage}, which holds {}",
                describe_storage_contents(disks, cd_images)
            ),
            Self::StorageGoesOffline { storage, guest } => message!(
                "storage {storage} goes offline with {}; no running guest has a disk on it, but backups and starts \
                 that need it fail",
                guest.map_or(message!("the node"), |guest| message!("guest {guest}"))
            ),
            Self::StorageCopiesUnknown { storage, kind } => message!(
                "storage {storage} ({kind}) may keep its data on the nodes, and pitlane cannot check whether the \
                 other copies are complete"
            ),
            Self::DrbdCatchingUp { resources } => message!(
                "DRBD needs the node for {} until the other nodes are connected and up to date",
                format_list(resources)
            ),
            Self::DrbdNeedsNode { resources } => {
                message!("without the node, DRBD has no current copy or no quorum for {}", format_list(resources))
            }
            Self::StorageServersHidden => {
                message!("the token may not see every storage, so it is unknown whether the node serves one")
            }
            Self::ServedStorageMissing { storage } => message!(
                "the configuration names a server for storage {storage}, and the cluster lists no such storage"
            ),
            Self::StorageServerMissing { storage, server } => message!(
                "the configuration says that {server} serves storage {storage}, and the cluster has no {server}"
            ),
        }
    }
}

display_as_message!(StorageWait);

impl Reason for StorageWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::NodeServesStorage { disks, cd_images, .. } | Self::GuestServesStorage { disks, cd_images, .. } => {
                remedy_for_storage_in_use(disks, cd_images).into()
            }
            Self::StorageGoesOffline { .. } => message!("do the work at a time when nothing needs that storage"),
            Self::StorageCopiesUnknown { kind, .. } if kind == DRBD_STORAGE_TYPE => {
                message!("run [pitlane init root@NODE] again, so that the node's helper can read DRBD")
            }
            Self::StorageCopiesUnknown { .. } => {
                message!(
                    "check it with its own tools before the node leaves; a rolling update does that with a check of your \
                 own (docs/how-to/rolling-updates.md#run-your-own-check); if no node holds its data, list it in recovery.served_outside"
                )
            }
            Self::DrbdCatchingUp { .. } => message!("wait; [$ drbdadm status] on the node shows the progress"),
            Self::DrbdNeedsNode { .. } => {
                message!("reconnect or repair the peers that [$ drbdadm status] shows on the node, or add a replica")
            }
            Self::StorageServersHidden => message!("give the token Datastore.Audit on /storage"),
            Self::ServedStorageMissing { .. } | Self::StorageServerMissing { .. } => {
                message!("correct recovery.served_by or recovery.served_by_node")
            }
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::DrbdCatchingUp { .. } => ResolvedBy::Time,
            Self::NodeServesStorage { .. }
            | Self::GuestServesStorage { .. }
            | Self::DrbdNeedsNode { .. }
            | Self::StorageGoesOffline { .. }
            | Self::StorageCopiesUnknown { .. }
            | Self::StorageServersHidden
            | Self::ServedStorageMissing { .. }
            | Self::StorageServerMissing { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::NodeServesStorage { storage, disks, cd_images, .. }
            | Self::GuestServesStorage { storage, disks, cd_images, .. } => {
                Some(format!("{storage}/{}", list_storage_users(disks, cd_images)))
            }
            Self::StorageGoesOffline { storage, .. }
            | Self::StorageCopiesUnknown { storage, .. }
            | Self::ServedStorageMissing { storage }
            | Self::StorageServerMissing { storage, .. } => Some(storage.clone()),
            Self::DrbdCatchingUp { .. } | Self::DrbdNeedsNode { .. } | Self::StorageServersHidden => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::NodeServesStorage { .. } | Self::GuestServesStorage { .. } => {
                "running guests would have lost their storage"
            }
            Self::DrbdCatchingUp { .. } | Self::DrbdNeedsNode { .. } => "guests would have lost their disks on DRBD",
            _ => return None,
        })
    }
}

fn describe_storage_contents(guests_with_disks: &[GuestId], guests_with_cd_images: &[GuestId]) -> Message {
    let parts = [("disks", guests_with_disks), ("CD images", guests_with_cd_images)]
        .into_iter()
        .filter(|(_, ids)| !ids.is_empty());
    let parts: Vec<_> = parts.map(|(what, ids)| message!("{what:stored} of running {}", name_guests(ids))).collect();
    parts.iter().join_messages(", and ")
}

fn remedy_for_storage_in_use(guests_with_disks: &[GuestId], guests_with_cd_images: &[GuestId]) -> &'static str {
    match (guests_with_disks.is_empty(), guests_with_cd_images.is_empty()) {
        (true, _) => "eject the CD images",
        (false, true) => "move the disks to another storage, or shut those guests down",
        (false, false) => "move the disks to another storage and eject the CD images, or shut those guests down",
    }
}

fn list_storage_users(guests_with_disks: &[GuestId], guests_with_cd_images: &[GuestId]) -> String {
    format_list(guests_with_disks.iter().chain(guests_with_cd_images))
}
