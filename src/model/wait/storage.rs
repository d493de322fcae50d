//! Storage that the members themselves provide.

use crate::ids::GuestId;
use crate::words::{format_guest_ids, format_list};

macro_rules! storage {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    /// `disks` and `cd_images`: the running guests, on any node, that have one on it.
    NodeServesStorage { node: NodeName, storage: String, disks: Vec<GuestId>, cd_images: Vec<GuestId> }
        about("{storage}/{}", storage::users(disks, cd_images))
        says("{node} serves storage {storage}, which holds {}", storage::contents(disks, cd_images))
        help("{}", storage::release(disks, cd_images));
    /// The server is shut down, or restarts to move.
    GuestServesStorage { guest: GuestId, storage: String, disks: Vec<GuestId>, cd_images: Vec<GuestId> }
        about("{storage}/{}", storage::users(disks, cd_images))
        says(
            "guest {guest} cannot move without stopping, and it serves storage {storage}, which holds {}",
            storage::contents(disks, cd_images)
        )
        help("{}", storage::release(disks, cd_images));
    /// `guest`: the server, unless that is the node itself.
    StorageGoesOffline { storage: String, guest: Option<GuestId> }
        about("{storage}")
        says(
            "storage {storage} goes offline with {}; no running guest has a disk on it, but backups and starts that need it fail",
            guest.map_or("the node".to_owned(), |guest| format!("guest {guest}"))
        )
        help("do the work at a time when nothing needs that storage");
    /// `kind`: Proxmox's type of the storage.
    StorageCopiesUnknown { storage: String, kind: String }
        about("{storage}")
        says("storage {storage} ({kind}) may keep its data on the members, and pitlane cannot see whether the other copies are complete")
        help(
            "check it with its own tools before each node leaves, and give a round a soak that lasts until it has caught up; \
             if no member holds its data, list it in recovery.served_outside"
        );
    StorageServersHidden
        says("the token may not see every storage, so it is unknown whether the node serves one")
        help("give the token Datastore.Audit on /storage");
    /// A mistake in the configuration.
    StorageServerMissing { storage: String, server: String }
        about("{storage}")
        says("the configuration says that {server} serves storage {storage}, and the cluster has no {server}")
        help("correct recovery.served_by or recovery.served_by_node");

    } };
}

pub(super) fn users(disks: &[GuestId], cd_images: &[GuestId]) -> String {
    format_list(disks.iter().chain(cd_images))
}

pub(super) fn contents(disks: &[GuestId], cd_images: &[GuestId]) -> String {
    let parts = [("disks", disks), ("CD images", cd_images)].into_iter().filter(|(_, ids)| !ids.is_empty());
    let parts: Vec<_> = parts.map(|(what, ids)| format!("{what} of running {}", format_guest_ids(ids))).collect();
    parts.join(", and ")
}

pub(super) fn release(disks: &[GuestId], cd_images: &[GuestId]) -> &'static str {
    match (disks.is_empty(), cd_images.is_empty()) {
        (true, _) => "eject the CD images",
        (false, true) => "move the disks to another storage, or shut those guests down",
        (false, false) => "move the disks to another storage and eject the CD images, or shut those guests down",
    }
}
