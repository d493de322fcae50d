//! Machine revisions. A guest keeps the one that it was started with (`pc-q35-11.0+pve1`), and a node with older packages
//! cannot run it, whatever its Proxmox calls itself.

use std::collections::BTreeSet;

use super::{GuestNeeds, NodeOffer, Unmet};

pub(super) fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    let (machine, offered) = (guest.requirements.machine.as_ref()?, node.machine?);
    // Reading a hundred revisions for each pair of guest and node would be most of a verdict's time.
    let is_listed = offered.revisions.contains(machine.trim_end_matches("+pve0"));
    (!is_listed && is_too_new(machine, &offered.revisions)).then(|| {
        let remedy = format!(
            "upgrade {} first, or restart guest {} with an older machine version",
            node.name, guest.id
        );
        Unmet::certain(format!("has packages that are too old for the guest's machine, {machine}"), remedy)
    })
}

/// QEMU's two numbers, and Proxmox's own.
type Revision = (u32, u32, u32);

/// `pc-i440fx-10.0+pve0`. `None`: it names no version, and any node gives its newest.
fn read(machine: &str) -> Option<Revision> {
    let version = machine.rsplit_once('-').map_or(machine, |(_, version)| version).trim_end_matches(".pxe");
    let (qemu, pve) = version.split_once("+pve").unwrap_or((version, "0"));
    let mut numbers = qemu.split('.').map(str::parse);
    Some((numbers.next()?.ok()?, numbers.next()?.ok()?, pve.parse().ok()?))
}

/// Is `machine` newer than all that a node knows? One that shows nothing is not judged.
fn is_too_new(machine: &str, known: &BTreeSet<String>) -> bool {
    let Some(wanted @ (major, minor, pve)) = read(machine) else { return false };
    let known: Vec<Revision> = known.iter().filter_map(|machine| read(machine)).collect();
    let Some(newest) = known.iter().max() else { return false };
    let same = known.iter().filter(|(a, b, _)| (*a, *b) == (major, minor)).map(|(.., pve)| *pve).max();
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
            assert_eq!((is_too_new(machine, &old), is_too_new(machine, &new)), (on_old, on_new), "{machine}");
            assert!(!is_too_new(machine, &BTreeSet::new()), "nothing is seen of that node");
        }
    }
}
