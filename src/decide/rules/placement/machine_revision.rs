//! A guest keeps the machine revision that it was started with (`pc-q35-11.0+pve1`). A node with older packages cannot
//! run it, whatever Proxmox version the node reports.

use std::collections::BTreeSet;

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};
use crate::view::ConversionResult;

pub(super) fn find_unsupported_machine_revision(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let machine = guest.requirements.machine.as_ref()?;
    let offered = node.machine?;
    // Try an exact match first: parsing a hundred revisions for each pair of guest and node would dominate a verdict's
    // time.
    let is_listed = offered.revisions.contains(machine.trim_end_matches("+pve0"));
    (!is_listed && is_machine_too_new(machine, &offered.revisions)).then(|| {
        let remedy =
            format!("upgrade {} first, or restart guest {} with an older machine version", node.name, guest.id);
        UnmetRequirement::new_certain(
            format!("has packages that are too old for the guest's machine version, {machine}"),
            remedy,
        )
    })
}

/// QEMU's major and minor version, and Proxmox's `+pve` number.
type MachineRevision = (u32, u32, u32);

/// Parses a name like `pc-i440fx-10.0+pve0`. `None` if it has no version, in which case any node uses its newest.
fn parse_revision(machine: &str) -> Option<MachineRevision> {
    let version = machine.rsplit_once('-').map_or(machine, |(_, version)| version).trim_end_matches(".pxe");
    let (qemu, pve) = version.split_once("+pve").unwrap_or((version, "0"));
    let mut numbers = qemu.split('.').map(str::parse);
    Some((numbers.next()?.into_option()?, numbers.next()?.into_option()?, pve.parse().into_option()?))
}

/// Whether `machine` is newer than the revisions that a node supports. `false` if the node lists none.
fn is_machine_too_new(machine: &str, supported_revisions: &BTreeSet<String>) -> bool {
    let Some(wanted @ (major, minor, pve)) = parse_revision(machine) else { return false };
    let supported_revisions: Vec<MachineRevision> =
        supported_revisions.iter().filter_map(|machine| parse_revision(machine)).collect();
    let Some(newest) = supported_revisions.iter().max() else { return false };
    let same = supported_revisions.iter().filter(|(a, b, _)| (*a, *b) == (major, minor)).map(|(.., pve)| *pve).max();
    match same {
        Some(most) => pve > most,
        None => wanted > *newest,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_runs_what_it_knows_and_all_that_is_older() {
        let known = |all: &[&str]| all.iter().map(|machine| (*machine).to_owned()).collect::<BTreeSet<_>>();
        let old = known(&["pc-q35-11.0", "pc-q35-10.1", "pc-q35-10.0+pve1", "pc-i440fx-11.0"]);
        let new = known(&["pc-q35-11.0", "pc-q35-11.0+pve1", "pc-q35-11.1"]);
        for (machine, on_old, on_new) in [
            ("pc-q35-11.0+pve1", true, false),
            ("pc-q35-11.0+pve0", false, false),
            ("pc-q35-11.0+pve2", true, true),
            ("pc-i440fx-10.0+pve1.pxe", false, false),
            ("pc-i440fx-2.11", false, false),
            ("pc-q35-11.2", true, true),
            ("q35", false, false),
        ] {
            assert_eq!(
                (is_machine_too_new(machine, &old), is_machine_too_new(machine, &new)),
                (on_old, on_new),
                "{machine}"
            );
            assert!(!is_machine_too_new(machine, &BTreeSet::new()), "nothing is seen of that node");
        }
    }
}
