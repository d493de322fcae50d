//! The section `self`: where pitlane itself runs. This machine's MAC addresses are read as well: a guest that has one
//! of them is taken to be this machine, whatever was declared.

use std::collections::BTreeSet;
use std::path::Path;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rules::{DeclaredLocation, OwnLocation};
use schemars::JsonSchema;
use serde::Deserialize;

use super::section::SectionChecker;

/// The directory in which Linux lists the network interfaces.
const INTERFACES_DIR: &str = "/sys/class/net";
/// The most network interfaces that are read. A machine with more is a hypervisor, and the addresses of its bridges say
/// nothing about where pitlane runs.
const INTERFACES_MAX: usize = 64;

/// Where pitlane itself runs.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "OwnPlace")]
pub struct OwnLocationSettings {
    /// The id of the guest of this cluster in which pitlane runs.
    #[schemars(range(min = 100, max = 999_999_999))]
    vmid: Option<u32>,
    /// The node on which pitlane runs directly.
    node: Option<NodeName>,
    /// `true` if pitlane runs outside of this cluster.
    outside: Option<bool>,
}

pub(crate) fn detect_own_location(declared: Option<&OwnLocationSettings>) -> OwnLocation {
    let declared = match declared {
        Some(OwnLocationSettings { vmid: Some(vmid), .. }) => DeclaredLocation::Guest(GuestId(*vmid)),
        Some(OwnLocationSettings { node: Some(node), .. }) => DeclaredLocation::Node(node.clone()),
        Some(OwnLocationSettings { outside: Some(true), .. }) => DeclaredLocation::Outside,
        _ => DeclaredLocation::Unset,
    };
    OwnLocation { declared, macs: read_mac_addresses(Path::new(INTERFACES_DIR)) }
}

/// Checks that `self` declares exactly one location.
pub(crate) fn report_own_location_mistakes(section: &mut SectionChecker) {
    section.report_unless_exactly_one_key_set(&["vmid", "node", "outside"]);
    if section.get("outside") == Some(false) {
        section.report_mistake("outside", "say where pitlane runs: write vmid: N or node: NAME");
    }
}

/// Reads the MAC addresses of the network interfaces, skipping loopback and unreadable entries.
fn read_mac_addresses(interfaces_dir: &Path) -> BTreeSet<String> {
    let Ok(entries) = std::fs::read_dir(interfaces_dir) else { return BTreeSet::new() };
    entries
        .flatten()
        .take(INTERFACES_MAX)
        .filter_map(|entry| std::fs::read_to_string(entry.path().join("address")).ok())
        .map(|text| text.trim().to_ascii_lowercase())
        .filter(|mac| mac.len() == 17 && mac != "00:00:00:00:00:00")
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mac_addresses_are_read_and_loopback_is_left_out() {
        let dir = tempfile::tempdir().expect("a directory");
        for (card, address) in [("lo", "00:00:00:00:00:00\n"), ("eth0", "BC:24:11:00:00:69\n"), ("tun0", "\n")] {
            std::fs::create_dir(dir.path().join(card)).expect("a card");
            std::fs::write(dir.path().join(card).join("address"), address).expect("an address");
        }
        assert_eq!(read_mac_addresses(dir.path()), ["bc:24:11:00:00:69".to_owned()].into());
        assert_eq!(read_mac_addresses(&dir.path().join("nowhere")), BTreeSet::new());
    }
}
