//! Finds recorded parts again in a later list. Names are not enough: that of a part changes when another one with its
//! label comes or goes, or when it fails and stops reporting its model or serial number.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::disk_identity::{is_placeholder_wwn, is_same_disk_serial};
use pitlane_model::ids::OsdId;
use pitlane_model::part_identity::{PartIdentity, label_without_number};

/// What one list says about a part. It has up to three names, which are equal unless parts share a label:
///
/// - The *label* is what the vendor calls it: `Fan`.
/// - The *numbered name* counts the parts with that label, so it shifts when one of them leaves: `Fan #2`.
/// - The *name* adds the best evidence that is unique: `Fan in bay 2`, `Fan (SERIAL)`, or else `Fan (Redfish ID 7)` or
///   the numbered name. With the last two, the part is *ambiguous*.
pub(crate) struct PartEvidence<'a> {
    pub name: &'a str,
    pub serial: Option<&'a str>,
    pub identity: &'a PartIdentity,
    pub osds: &'a BTreeSet<OsdId>,
}

impl PartEvidence<'_> {
    pub(crate) fn label(&self) -> &str {
        label_without_number(self.numbered_name())
    }

    fn numbered_name(&self) -> &str {
        self.identity.numbered_name.as_deref().unwrap_or(self.name)
    }

    /// Whether the WWN is the same, and the serial number does not contradict it. udev may report the WWN as that number.
    fn is_same_by_wwn(&self, other: &PartEvidence) -> bool {
        let Some(wwn) = self.identity.wwn.as_deref() else { return false };
        let is_compatible = |(own, theirs): (&str, &str)| {
            is_same_disk_serial(own, theirs) || own.eq_ignore_ascii_case(wwn) || theirs.eq_ignore_ascii_case(wwn)
        };
        self.identity.wwn == other.identity.wwn
            && !is_placeholder_wwn(wwn)
            && self.serial.zip(other.serial).is_none_or(is_compatible)
    }

    /// Such a part is neither this one after a move nor its replacement, whatever its label.
    pub(crate) fn has_other_bay_and_serial(&self, other: &PartEvidence) -> bool {
        let bays = self.identity.bay.as_deref().zip(other.identity.bay.as_deref());
        [bays, self.serial.zip(other.serial)].into_iter().all(|pair| pair.is_some_and(|(own, theirs)| own != theirs))
    }

    /// A bay begins with its controller only while another controller uses the same numbers.
    fn is_same_with_longer_bay(&self, other: &PartEvidence) -> bool {
        let bays = self.identity.bay.as_deref().zip(other.identity.bay.as_deref());
        let has_own_serial =
            self.serial.is_some() && !self.identity.has_shared_serial && !other.identity.has_shared_serial;
        has_own_serial
            && self.serial == other.serial
            && bays.is_some_and(|(own, theirs)| own.ends_with(&format!(" {theirs}")))
    }

    fn has_other_bay_or_wwn(&self, other: &PartEvidence) -> bool {
        let differs = |own: &Option<String>, other: &Option<String>| own.is_some() && other.is_some() && own != other;
        differs(&self.identity.bay, &other.identity.bay) || differs(&self.identity.wwn, &other.identity.wwn)
    }
}

/// The pairs between two lists of one kind of part.
pub(crate) struct PartPairs<'a> {
    recorded: &'a [PartEvidence<'a>],
    current: &'a [PartEvidence<'a>],
    /// Indexes into the two lists.
    pub recorded_by_current: BTreeMap<usize, usize>,
    unpaired_recorded: BTreeSet<usize>,
}

impl<'a> PartPairs<'a> {
    /// Tries the strongest evidence first. Each step sees only the parts that are still unpaired. In every comparison,
    /// `was` is a recorded part and `is` a current one.
    pub(crate) fn from_evidence(recorded: &'a [PartEvidence<'a>], current: &'a [PartEvidence<'a>]) -> Self {
        let unpaired_recorded = (0..recorded.len()).collect();
        let mut pairs = Self { recorded, current, recorded_by_current: BTreeMap::new(), unpaired_recorded };

        pairs.pair_unique(|was, is| has_same_reliable_name(was, is, recorded));
        pairs.pair_by_bay();
        pairs.pair_by_wwn_or_serial();
        pairs.pair_by_unreliable_name();
        pairs.pair_by_numbered_name();
        // Parts that nothing tells apart can only be counted.
        pairs.pair_in_order(are_indistinguishable);
        pairs.pair_failed_parts();

        pairs
    }

    fn pair_by_bay(&mut self) {
        self.pair_unique(|was, is| was.identity.bay.is_some() && was.identity.bay == is.identity.bay);
        self.pair_unique(|was, is| was.is_same_with_longer_bay(is) || is.is_same_with_longer_bay(was));
    }

    fn pair_by_wwn_or_serial(&mut self) {
        self.pair_unique(|was, is| was.is_same_by_wwn(is) && !was.has_other_bay_or_wwn(is));
        self.pair_unique(|was, is| is_same_by_serial(was, is) && !are_both_ambiguous(was, is));
        // If the serial number is not enough, a common OSD decides.
        self.pair_unique(|was, is| is_same_by_serial(was, is) && !was.osds.is_disjoint(is.osds));
    }

    /// Pairs parts with the same name, although that name could have passed on to another part.
    fn pair_by_unreliable_name(&mut self) {
        self.pair_unique(|was, is| was.name == is.name && are_alike(was, is));
        // A name with a Redfish ID means the part that has this ID at present.
        self.pair_unique(|was, is| was.name == is.name && are_both_ambiguous(was, is));
    }

    /// Pairs the parts that were recorded as `Fan #2`, and may have a better name in the current list.
    fn pair_by_numbered_name(&mut self) {
        // A record of 0.2.0 has only the numbered name.
        self.pair_unique(|was, is| was.identity.is_empty() && is_same_by_numbered_name(was, is));
        // A temperature whose alert keeps the numbered name has neither bay nor serial number.
        self.pair_unique(|was, is| {
            was.identity == is.identity && !is.identity.is_ambiguous && is_same_by_numbered_name(was, is)
        });
    }

    /// A part that has failed may report less than before. It is recognized if only one recorded part is left for it.
    fn pair_failed_parts(&mut self) {
        self.pair_unique(may_have_lost_serial);
        self.pair_unique(may_have_lost_serial_and_label);
    }

    /// Pairs the remaining parts that fit each other and no other.
    fn pair_unique(&mut self, fits: impl Fn(&PartEvidence, &PartEvidence) -> bool) {
        let candidates = self.list_candidates(fits);
        for &(was, is) in &candidates {
            if candidates.iter().filter(|other| other.0 == was || other.1 == is).nth(1).is_none() {
                self.add_pair(was, is);
            }
        }
    }

    /// Pairs each remaining part with the first that fits.
    pub(crate) fn pair_in_order(&mut self, fits: impl Fn(&PartEvidence, &PartEvidence) -> bool) {
        for (was, is) in self.list_candidates(fits) {
            self.add_pair(was, is);
        }
    }

    fn add_pair(&mut self, was: usize, is: usize) {
        if self.is_current_unpaired(is) && self.unpaired_recorded.remove(&was) {
            self.recorded_by_current.insert(is, was);
        }
    }

    fn is_current_unpaired(&self, index: usize) -> bool {
        !self.recorded_by_current.contains_key(&index)
    }

    fn list_candidates(&self, fits: impl Fn(&PartEvidence, &PartEvidence) -> bool) -> Vec<(usize, usize)> {
        let unpaired = (0..self.current.len()).filter(|is| self.is_current_unpaired(*is));
        let all = unpaired.flat_map(|is| self.unpaired_recorded.iter().map(move |was| (*was, is)));
        all.filter(|(was, is)| fits(&self.recorded[*was], &self.current[*is])).collect()
    }
}

fn has_same_reliable_name(was: &PartEvidence, is: &PartEvidence, recorded: &[PartEvidence]) -> bool {
    if was.name != is.name || is.identity.is_ambiguous {
        return false;
    }

    let is_label_of_other_part = recorded.iter().any(|other| other.name != is.name && other.label() == is.name);
    !is_label_of_other_part && !was.has_other_bay_and_serial(is)
}

fn is_same_by_serial(was: &PartEvidence, is: &PartEvidence) -> bool {
    was.serial.is_some() && was.serial == is.serial && !was.has_other_bay_or_wwn(is)
}

fn is_same_by_numbered_name(was: &PartEvidence, is: &PartEvidence) -> bool {
    was.name == is.numbered_name() && are_alike(was, is)
}

fn are_both_ambiguous(was: &PartEvidence, is: &PartEvidence) -> bool {
    was.identity.is_ambiguous && is.identity.is_ambiguous
}

/// Two parts without a serial number can be alike too.
fn are_alike(was: &PartEvidence, is: &PartEvidence) -> bool {
    was.label() == is.label() && was.serial == is.serial && !was.has_other_bay_or_wwn(is)
}

fn are_indistinguishable(was: &PartEvidence, is: &PartEvidence) -> bool {
    if are_both_ambiguous(was, is) {
        return was.label() == is.label();
    }
    was.identity.is_ambiguous && are_alike(was, is)
}

fn may_have_lost_serial(was: &PartEvidence, is: &PartEvidence) -> bool {
    // The label of a disk that has only a WWN is its device, which passes on to other disks.
    if was.serial.is_none() && was.identity.wwn.is_some() {
        return false;
    }
    was.label() == is.label() && is.serial.is_none() && !was.has_other_bay_or_wwn(is)
}

fn may_have_lost_serial_and_label(was: &PartEvidence, is: &PartEvidence) -> bool {
    is.identity.has_failed_without_label && is.serial.is_none() && !was.has_other_bay_or_wwn(is)
}
