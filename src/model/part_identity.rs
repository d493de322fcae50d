//! What tells a part from the others of its kind in one server. Its label does not: vendors give equal parts equal
//! labels.

use serde::{Deserialize, Serialize};

use crate::text::sanitize::sanitize_name;

/// What a source reports of a part's identity and place, beside its name and serial number.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PartIdentity {
    /// Where a technician finds the part: `bay 2`, `box 1 bay 2`, `slot 0`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub bay: Option<String>,
    /// The disk may have left `bay` since the BMC's drives were read.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_bay_unconfirmed: bool,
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
    /// The part is faulty and has only its ID for a name, so it may be any part that the list lacks.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_failed_without_label: bool,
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

/// A part as a BMC lists it.
pub struct LabelledPart<'a> {
    pub label: &'a str,
    pub is_present: bool,
    pub bay: Option<String>,
    pub serial: Option<String>,
    pub id: Option<String>,
    /// The ID with that of the chassis or system, which each count from the start.
    pub scoped_id: Option<String>,
}

/// Returns the name and identity of each of these parts of one kind. A shared label is completed by the best evidence
/// that is unique: the bay, the serial number, or the resource's ID.
pub fn name_parts(parts: &[LabelledPart]) -> Vec<(String, PartIdentity)> {
    (0..parts.len()).map(|index| name_part(parts, index)).collect()
}

fn name_part(parts: &[LabelledPart], index: usize) -> (String, PartIdentity) {
    let part = &parts[index];
    let label = part.label;
    let others = || parts[..index].iter().chain(&parts[index + 1..]);
    let twins = || others().filter(|other| other.label == label);
    let mut identity = PartIdentity {
        bay: part.bay.clone(),
        has_shared_serial: others().any(|other| part.has_serial_of(other)),
        ..PartIdentity::default()
    };
    if twins().next().is_none() {
        return (label.to_owned(), identity);
    }
    let number = 1 + parts[..index].iter().filter(|other| other.label == label && other.is_present).count();
    let numbered_name = if number == 1 { label.to_owned() } else { format!("{label} #{number}") };
    identity.numbered_name = Some(sanitize_name(&numbered_name));
    let unique = |evidence: fn(&LabelledPart) -> Option<String>| {
        evidence(part).filter(|own| twins().all(|twin| evidence(twin).as_ref() != Some(own)))
    };
    if let Some(bay) = unique(|part| part.bay.clone()) {
        return (format!("{label} in {bay}"), identity);
    }
    identity.bay = None;
    if let Some(serial) = unique(|part| part.serial.clone()) {
        return (format!("{label} ({serial})"), identity);
    }
    // Some BMCs assign the IDs again when a part leaves.
    identity.is_ambiguous = true;
    let id = unique(|part| part.id.clone()).or_else(|| unique(|part| part.scoped_id.clone()));
    (id.map_or(numbered_name, |id| format!("{label} (Redfish ID {id})")), identity)
}

impl LabelledPart<'_> {
    /// Whether `other` is another part with this serial number. HPE lists one drive twice, under two labels.
    fn has_serial_of(&self, other: &Self) -> bool {
        if self.serial.is_none() || self.serial != other.serial {
            return false;
        }
        match (&self.bay, &other.bay) {
            (Some(own), Some(bay)) if self.label == other.label => own != bay,
            // Only one of the two lists may have the box.
            (Some(own), Some(bay)) => own.rsplit(' ').next() != bay.rsplit(' ').next(),
            _ => self.label == other.label,
        }
    }
}
