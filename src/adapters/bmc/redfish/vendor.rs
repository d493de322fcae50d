//! Recognizes the vendors whose BMCs need special treatment.

use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BmcVendor {
    Dell,
    Hpe,
    Lenovo,
    Supermicro,
    Other,
}

impl BmcVendor {
    pub(super) fn of_machine(root: &Value, system: &Value) -> Self {
        let oem_keys = [root, system].into_iter().filter_map(|it| it["Oem"].as_object()).flat_map(|oem| oem.keys());
        let names = [&root["Vendor"], &system["Manufacturer"]].into_iter().filter_map(Value::as_str);
        names.chain(oem_keys.map(String::as_str)).find_map(Self::from_name).unwrap_or(Self::Other)
    }

    fn from_name(name: &str) -> Option<Self> {
        match name.split(' ').next()?.to_ascii_lowercase().as_str() {
            "dell" => Some(Self::Dell),
            "hp" | "hpe" => Some(Self::Hpe),
            "lenovo" => Some(Self::Lenovo),
            "supermicro" => Some(Self::Supermicro),
            _ => None,
        }
    }

    /// Returns the value of `$expand` that reads a collection with its members in one request.
    pub(super) fn expand_query(self, root: &Value) -> Option<&'static str> {
        let is_offered = |feature: &str| root["ProtocolFeaturesSupported"]["ExpandQuery"][feature] == true;
        match self {
            // Some of their firmware versions offer it, and then fail or leave members out.
            Self::Dell | Self::Supermicro => None,
            Self::Lenovo if is_offered("ExpandAll") => Some("*"),
            _ => is_offered("NoLinks").then_some("."),
        }
    }
}

/// Returns HPE's own properties of a resource; iLO 4 has them under `Hp`.
pub(super) fn hpe_properties(resource: &Value) -> &Value {
    let oem = &resource["Oem"];
    oem.get("Hpe").unwrap_or(&oem["Hp"])
}
