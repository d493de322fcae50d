//! `self`: where pitlane itself runs, as declared, and as this machine's network cards say. A guest that has one of these
//! addresses is the machine that we run on, whatever was declared.

use std::collections::BTreeSet;
use std::path::Path;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rules::{Declared, OwnHome};
use schemars::JsonSchema;
use serde::Deserialize;

use super::section::Section;

/// Where Linux shows its network cards.
const CARDS: &str = "/sys/class/net";
/// A machine with more is a hypervisor, and its bridges say nothing about where we run.
const CARDS_MAX: usize = 64;

/// Where pitlane itself runs.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OwnPlace {
    /// In this guest of the cluster.
    #[schemars(range(min = 100, max = 999_999_999))]
    vmid: Option<u32>,
    /// On this node itself.
    node: Option<NodeName>,
    /// On a machine that is no part of the cluster.
    outside: Option<bool>,
}

pub fn home(declared: Option<&OwnPlace>) -> OwnHome {
    let declared = match declared {
        Some(OwnPlace { vmid: Some(vmid), .. }) => Declared::Guest(GuestId(*vmid)),
        Some(OwnPlace { node: Some(node), .. }) => Declared::Node(node.clone()),
        Some(OwnPlace { outside: Some(true), .. }) => Declared::Outside,
        _ => Declared::Unset,
    };
    OwnHome { declared, macs: macs(Path::new(CARDS)) }
}

/// One place, and one only.
pub fn check(own: &mut Section) {
    own.one_of(&["vmid", "node", "outside"]);
    if own.get("outside") == Some(false) {
        own.wrong("outside", "then where? Write vmid: N or node: NAME");
    }
}

/// Addresses of the network cards, loopback left out. What cannot be read is no address.
fn macs(cards: &Path) -> BTreeSet<String> {
    let Ok(entries) = std::fs::read_dir(cards) else { return BTreeSet::new() };
    entries
        .flatten()
        .take(CARDS_MAX)
        .filter_map(|entry| std::fs::read_to_string(entry.path().join("address")).ok())
        .map(|text| text.trim().to_ascii_lowercase())
        .filter(|mac| mac.len() == 17 && mac != "00:00:00:00:00:00")
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cards_are_read_and_loopback_is_left_out() {
        let dir = tempfile::tempdir().expect("a directory");
        for (card, address) in
            [("lo", "00:00:00:00:00:00\n"), ("eth0", "BC:24:11:00:00:69\n"), ("tun0", "\n")]
        {
            std::fs::create_dir(dir.path().join(card)).expect("a card");
            std::fs::write(dir.path().join(card).join("address"), address).expect("an address");
        }
        assert_eq!(macs(dir.path()), ["bc:24:11:00:00:69".to_owned()].into());
        assert_eq!(macs(&dir.path().join("nowhere")), BTreeSet::new());
    }
}
