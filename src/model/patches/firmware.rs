//! BIOS and BMC versions, and where they differ between servers of the same maker and model.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::text::sanitize::sanitize_name;
use crate::text::words::format_list;

/// What a server's BMC reports. A field is `None` if the BMC does not give it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirmwareVersions {
    pub maker: Option<String>,
    pub model: Option<String>,
    pub bios: Option<String>,
    pub bmc: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FirmwareKind {
    Bios,
    Bmc,
}

/// Servers of one maker and model that run different versions of one firmware.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FirmwareDifference {
    pub maker: String,
    pub model: String,
    pub firmware: FirmwareKind,
    /// The nodes by version.
    pub versions: BTreeMap<String, Vec<NodeName>>,
}

impl FirmwareKind {
    pub const ALL: [Self; 2] = [Self::Bios, Self::Bmc];

    pub fn label(self) -> &'static str {
        match self {
            Self::Bios => "BIOS",
            Self::Bmc => "BMC",
        }
    }
}

impl FirmwareVersions {
    /// Makes one short line of a BMC's text. `None` for the placeholders of a field that the maker has left unset, which
    /// would make different servers look equal.
    pub fn clean_field(text: &str) -> Option<String> {
        const UNSET: [&str; 5] =
            ["", "to be filled by o.e.m.", "default string", "not specified", "system product name"];
        Some(sanitize_name(text.trim())).filter(|text| !UNSET.contains(&text.to_lowercase().as_str()))
    }

    /// The maker and the model as one name; `None` without a model.
    pub fn describe_model(&self) -> Option<String> {
        let model = self.model.as_ref()?;
        let unnamed_maker =
            self.maker.as_ref().filter(|maker| !model.to_lowercase().starts_with(&maker.to_lowercase()));
        Some(unnamed_maker.map_or_else(|| model.clone(), |maker| format!("{maker} {model}")))
    }

    pub fn version_of(&self, kind: FirmwareKind) -> Option<&String> {
        match kind {
            FirmwareKind::Bios => self.bios.as_ref(),
            FirmwareKind::Bmc => self.bmc.as_ref(),
        }
    }

    /// What equal servers have in common. Firmware updates change the capitals of these names.
    fn model_key(&self) -> Option<(String, String)> {
        Some((self.maker.as_ref()?.to_lowercase(), self.model.as_ref()?.to_lowercase()))
    }
}

impl FirmwareDifference {
    /// Compares the servers of each maker and model. A server whose maker or model is unknown equals no other.
    pub fn find_all<'a>(servers: impl IntoIterator<Item = (&'a NodeName, &'a FirmwareVersions)>) -> Vec<Self> {
        let mut by_model: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (node, versions) in servers {
            if let Some(model) = versions.model_key() {
                by_model.entry(model).or_default().push((node, versions));
            }
        }
        let compare = |equal: &Vec<_>| FirmwareKind::ALL.map(|firmware| Self::among_equal_servers(equal, firmware));
        by_model.values().flat_map(compare).flatten().collect()
    }

    fn among_equal_servers(servers: &[(&NodeName, &FirmwareVersions)], firmware: FirmwareKind) -> Option<Self> {
        let mut versions: BTreeMap<String, Vec<NodeName>> = BTreeMap::new();
        for (node, server) in servers {
            if let Some(version) = server.version_of(firmware) {
                versions.entry(version.clone()).or_default().push((*node).clone());
            }
        }
        let (_, first) = servers.first().filter(|_| versions.len() > 1)?;
        Some(Self { maker: first.maker.clone()?, model: first.model.clone()?, firmware, versions })
    }

    pub fn includes_node(&self, node: &NodeName) -> bool {
        self.versions.values().any(|nodes| nodes.contains(node))
    }

    /// Such as `BIOS of Dell Inc. PowerEdge R650: 1.13.2 on pve3; 1.14.1 on pve1 and pve2`.
    pub fn describe_versions(&self) -> String {
        let versions: Vec<_> =
            self.versions.iter().map(|(version, nodes)| format!("{version} on {}", format_list(nodes))).collect();
        format!("{} of {} {}: {}", self.firmware.label(), self.maker, self.model, versions.join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_servers_of_the_same_maker_and_model_are_compared() {
        let known = |text: &str| Some(text.to_owned()).filter(|text| !text.is_empty());
        let servers = [
            ("pve1", "Dell Inc.", "R650", "1.14", "7.10"),
            ("pve2", "DELL INC.", "R650", "1.13", "7.10"),
            ("pve3", "Dell Inc.", "R650", "1.14", ""),
            ("pve4", "Dell Inc.", "R750", "2.0", "6.0"),
            ("pve5", "Dell Inc.", "", "3.0", "5.0"),
            ("pve6", "Dell Inc.", "", "4.0", "4.0"),
        ];
        let servers = servers.map(|(node, maker, model, bios, bmc)| {
            let maker = known(maker);
            let model = known(model);
            let bios = known(bios);
            let bmc = known(bmc);
            (NodeName::from(node), FirmwareVersions { maker, model, bios, bmc })
        });
        let found = FirmwareDifference::find_all(servers.iter().map(|(node, versions)| (node, versions)));
        let found: Vec<_> = found.iter().map(FirmwareDifference::describe_versions).collect();
        assert_eq!(found, ["BIOS of Dell Inc. R650: 1.13 on pve2; 1.14 on pve1 and pve3"]);
    }
}
