//! The places and serial numbers of the machines, by node name.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

/// How many trailing characters of the serial number the technician must type.
const SERIAL_TYPED: usize = 4;

/// Node names are host names, so an inventory's `PVE2` is the cluster's `pve2`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MachineDirectory(pub BTreeMap<NodeName, MachineDetails>);

impl MachineDirectory {
    /// Finds a machine without regard to letter case. An entry with exactly this name takes precedence.
    pub fn get(&self, node: &NodeName) -> Option<&MachineDetails> {
        let is_same = |name: &NodeName| name.as_str().eq_ignore_ascii_case(node.as_str());
        self.0.get(node).or_else(|| self.0.iter().find(|(name, _)| is_same(name)).map(|(_, machine)| machine))
    }
}

impl<const N: usize> From<[(NodeName, MachineDetails); N]> for MachineDirectory {
    fn from(machines: [(NodeName, MachineDetails); N]) -> Self {
        Self(machines.into())
    }
}

impl From<BTreeMap<NodeName, MachineDetails>> for MachineDirectory {
    fn from(machines: BTreeMap<NodeName, MachineDetails>) -> Self {
        Self(machines)
    }
}

/// A server's location and serial number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "Machine")]
pub struct MachineDetails {
    /// Where the server is, such as `hall B, rack 14, unit 22`.
    #[serde(default)]
    #[schemars(length(max = 200))]
    pub place: String,
    /// The serial number printed on the server. The technician types its last characters, so that the wrong server is
    /// not opened.
    #[serde(default)]
    #[schemars(length(max = 100))]
    pub serial: Option<String>,
}

impl MachineDetails {
    /// Splits the serial number in two. The job sheet shows the first part; the technician must read the last
    /// characters from the machine.
    pub fn split_serial_into_shown_and_hidden(&self) -> Option<(&str, &str)> {
        let serial = self.serial.as_deref()?.trim();
        let (at, _) = serial.char_indices().rev().nth(SERIAL_TYPED - 1)?;
        Some(serial.split_at(at))
    }

    /// Whether the typed text matches the end of the serial number; `None` if no usable serial number is configured.
    pub fn matches_serial(&self, typed_serial: &str) -> Option<bool> {
        let plain = |text: &str| -> String {
            text.chars().filter(char::is_ascii_alphanumeric).map(|c| c.to_ascii_uppercase()).collect()
        };
        let (_, end) = self.split_serial_into_shown_and_hidden()?;
        Some(plain(typed_serial).ends_with(&plain(end)))
    }
}
