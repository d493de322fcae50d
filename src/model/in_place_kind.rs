//! The kinds of part that are replaced while their node runs.

use std::fmt;

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InPlaceKind {
    #[default]
    Disk,
    PowerSupply,
    Fan,
    /// Only in a repair that is unplanned.
    Other,
}

impl InPlaceKind {
    /// The kind of a fault's part, if a server has several that stand in for each other: power supplies and fans.
    pub fn of_redundant_part(fault_class: &str) -> Option<Self> {
        match fault_class {
            "psu" | "power" => Some(Self::PowerSupply),
            "fan" => Some(Self::Fan),
            _ => None,
        }
    }

    /// What a policy with `action: in_place` replaces. A class that a site has named itself is taken for disks.
    pub fn of_class(fault_class: &str) -> Self {
        Self::of_redundant_part(fault_class).unwrap_or_default()
    }

    pub fn is_disk(&self) -> bool {
        *self == Self::Disk
    }

    pub fn is_redundant_part(self) -> bool {
        matches!(self, Self::PowerSupply | Self::Fan)
    }
}

impl fmt::Display for InPlaceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Disk => "disk",
            Self::PowerSupply => "power supply",
            Self::Fan => "fan",
            Self::Other => "part",
        })
    }
}
