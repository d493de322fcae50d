//! Files on storage that the nodes do not share: CD images, hook scripts and the cloud-init files of `cicustom`.

use pitlane_model::observed::FileRole;
use pitlane_model::text::words::format_list;

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};

/// Proxmox migrates no guest with a local CD image, even to a node that has the same file, and a start without the image fails.
pub(super) fn find_tie_to_local_cd_image(guest: &GuestNeeds) -> Option<UnmetRequirement> {
    // The commands that pitlane prints for a recovery eject the image.
    let cd = guest.local_cd.filter(|_| guest.arrival != ArrivalMethod::StartByHand)?;
    let id = guest.id;
    let image = cd.image;
    let node = if guest.is_recovery_after_node_failure() { guest.source.as_str() } else { "this node" };
    Some(match (cd.drive, cd.snapshots) {
        (None, Some(names)) => UnmetRequirement::new_certain(
            format!("its snapshots ({}) hold the CD image {image}, which only {node} has", format_list(names)),
            format!("delete them (qm delsnapshot {id} NAME), or shut the guest down"),
        ),
        (drive, _) => UnmetRequirement::new_certain(
            format!("its CD drive holds {image}, which only {node} has"),
            drive.map_or_else(String::new, |drive| {
                format!("take the image out: qm set {id} --{drive} none,media=cdrom")
            }),
        ),
    })
}

/// Warns about hook scripts and cloud-init files on local storage, which every start of the guest reads. pitlane's
/// token cannot list snippets, so it is unknown whether another node has them.
pub(super) fn find_possibly_missing_snippets(guest: &GuestNeeds, _: &NodeOffer) -> Option<UnmetRequirement> {
    let named = |(role, file): &(FileRole, &str)| match role {
        FileRole::HookScript => format!("the hook script {file}"),
        _ => format!("the cloud-init file {file}"),
    };
    (!guest.local_snippets.is_empty()).then(|| {
        UnmetRequirement::new_possible(
            format!("may lack {}, which every start needs", format_list(guest.local_snippets.iter().map(named))),
            "put the file on shared storage; or on every node, and set hookscripts_everywhere: true in the policy",
        )
    })
}
