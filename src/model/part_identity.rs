//! What tells a part from the others of its kind in one server. Its label does not: vendors give equal parts equal
//! labels.

use serde::{Deserialize, Serialize};

/// What a source reports of a part's identity and place, beside its name and serial number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PartIdentity {
    /// Where a technician finds the part: `bay 2`, `box 1 bay 2`, `slot 0`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bay: Option<String>,
    /// A disk's World Wide Name, in lower case and without a prefix.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wwn: Option<String>,
    /// The name that numbering equal labels gives the part, such as `Fan #2`, if it shares its label. Stored records
    /// and `monitor.ignore` may have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub numbered_name: Option<String>,
    /// Another part reports the same serial number, so that number identifies neither.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_shared_serial: bool,
    /// Nothing reliable tells the part from another one.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_ambiguous: bool,
}

impl PartIdentity {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Returns `Fan` for `Fan #2`.
pub fn label_without_number(name: &str) -> &str {
    match name.rsplit_once('#') {
        Some((label, number)) if number.parse::<u32>().is_ok() => label.trim_end(),
        _ => name,
    }
}
