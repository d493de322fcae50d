//! Reasons to wait: storage that the members serve.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use crate::ids::{GuestId, NodeName};
use crate::message::{JoinMessages, Message, message, name_guests};
use crate::observed::{DRBD_STORAGE_TYPE, STORAGE_TYPES_WITHOUT_OWN_COPIES};
use crate::text::words::format_list;

/// A reason to wait that concerns storage that the members serve.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum StorageWait {
    /// The node serves a storage that is in use. `disks` and `cd_images` list the running guests, on any node, that
    /// have a disk or a CD image on it.
    #[says("{node} serves storage {storage}, which holds {}", describe_storage_contents(disks, cd_images))]
    #[remedy(remedy_for_storage_in_use(disks, cd_images))]
    #[prevents(HARM_OF_LOST_STORAGE)]
    #[wait(
        by = Operator,
        obstacle = OfNode,
        warning = MustEndFirst,
        key = format!("{storage}/{}", list_storage_users(disks, cd_images))
    )]
    NodeServesStorage { node: NodeName, storage: String, disks: Vec<GuestId>, cd_images: Vec<GuestId> },

    /// The guest that serves the storage would be shut down, or restarted in order to move.
    #[says(
        "guest {guest} cannot move without stopping, and it serves storage {storage}, which holds {}",
        describe_storage_contents(disks, cd_images)
    )]
    #[remedy(remedy_for_storage_in_use(disks, cd_images))]
    #[prevents(HARM_OF_LOST_STORAGE)]
    #[wait(
        by = Operator,
        obstacle = OfNode,
        warning = MustEndFirst,
        key = format!("{storage}/{}", list_storage_users(disks, cd_images))
    )]
    GuestServesStorage { guest: GuestId, storage: String, disks: Vec<GuestId>, cd_images: Vec<GuestId> },

    /// A storage goes offline during the work. `guest` is the guest that serves it, or `None` if the node itself does.
    #[says(
        "storage {storage} goes offline with {}; no running guest has a disk on it, but backups and starts that need \
         it fail",
        guest.map_or(message!("the node"), |guest| message!("guest {guest}"))
    )]
    #[remedy("do the work at a time when nothing needs that storage")]
    // No running guest has a disk on it, and it comes back with the node.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{storage}")]
    StorageGoesOffline { storage: String, guest: Option<GuestId> },

    /// The storage may keep its data on the members, and pitlane cannot see whether the other replicas are complete.
    /// `kind` is Proxmox's storage type.
    #[says(
        "storage {storage} ({kind}) may keep its data on the nodes, and pitlane cannot check whether the other copies \
         are complete"
    )]
    #[remedy(unknown_copies_remedy(kind))]
    // The node may have the only current copy. Of other types, nothing suggests that: most shared directories and
    // plugins lead to a NAS or a SAN.
    #[wait(
        by = Operator,
        obstacle = Temporary,
        warning = if is_known_to_be_on_members(kind) { NeedsPerson } else { Harmless },
        key = "{storage}"
    )]
    StorageCopiesUnknown { storage: String, kind: String },

    /// Without the node, these DRBD resources would lack a current copy or their quorum, until their peers have
    /// connected and caught up.
    #[says("DRBD needs the node for {} until the other nodes are connected and up to date", format_list(resources))]
    #[remedy("wait; [$ drbdadm status] on the node shows the progress")]
    #[prevents(HARM_OF_LOST_DRBD)]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    DrbdCatchingUp { resources: Vec<String> },

    /// The same, and that does not end by itself.
    #[says("without the node, DRBD has no current copy or no quorum for {}", format_list(resources))]
    #[remedy("reconnect or repair the peers that [$ drbdadm status] shows on the node, or add a replica")]
    #[prevents(HARM_OF_LOST_DRBD)]
    #[wait(by = Operator, obstacle = Redundancy, warning = MustEndFirst)]
    DrbdNeedsNode { resources: Vec<String> },

    #[says("the token may not see every storage, so it is unknown whether the node serves one")]
    #[remedy("give the token Datastore.Audit on /storage")]
    // The node may serve a storage that running guests use.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson)]
    StorageServersHidden,

    /// The configuration names the server of a storage that the cluster does not list.
    #[says("the configuration names a server for storage {storage}, and the cluster lists no such storage")]
    #[remedy(CORRECT_SERVED_BY)]
    // The node may serve a storage that running guests use.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{storage}")]
    ServedStorageMissing { storage: String },

    /// The configuration names a storage server that the cluster does not have.
    #[says("the configuration says that {server} serves storage {storage}, and the cluster has no {server}")]
    #[remedy(CORRECT_SERVED_BY)]
    // The node may serve a storage that running guests use.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{storage}")]
    StorageServerMissing { storage: String, server: String },
}

const HARM_OF_LOST_STORAGE: &str = "running guests would have lost their storage";

const HARM_OF_LOST_DRBD: &str = "guests would have lost their disks on DRBD";

const CORRECT_SERVED_BY: &str = "correct recovery.served_by or recovery.served_by_node";

fn unknown_copies_remedy(kind: &str) -> Message {
    if kind == DRBD_STORAGE_TYPE {
        return message!("run [pitlane init root@NODE] again, so that the node's helper can read DRBD");
    }
    message!(
        "check it with its own tools before the node leaves; a rolling update does that with a check of your own \
         (docs/how-to/rolling-updates.md#run-your-own-check); if no node holds its data, list it in \
         recovery.served_outside"
    )
}

/// Whether a storage of this type that may store data on the members certainly does. A type without own copies is
/// suspected only if each member mounts it from itself.
fn is_known_to_be_on_members(kind: &str) -> bool {
    [DRBD_STORAGE_TYPE, "glusterfs"].contains(&kind) || STORAGE_TYPES_WITHOUT_OWN_COPIES.contains(&kind)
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
