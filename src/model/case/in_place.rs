//! A repair in place: a part is replaced while its node runs its guests.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{Case, Handover, Phase};
use crate::ids::OsdId;
use crate::in_place_kind::InPlaceKind;
use crate::message::{Message, message};
use crate::monitor::pool::name_for_zpool;
use crate::text::sanitize::quote_for_shell;
use crate::text::words::{format_list, format_osd_ids};
use crate::time::Time;

/// What a case replaces while its node stays in service. It repairs one kind of part; a second kind needs a drain.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct InPlaceRepair {
    #[serde(default, skip_serializing_if = "InPlaceKind::is_disk")]
    pub kind: InPlaceKind,
    /// The OSDs on the failed disks; empty until they are known. The set only grows, because a removed disk cannot be
    /// queried.
    pub osds: BTreeSet<OsdId>,
    /// The disks of `osds` as shown to people: `sdb (bay 2, serial S1)`.
    pub disks: BTreeSet<String>,
    /// The part, once it is known, unless that is the disk of an OSD.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part: Option<ChangedPart>,
    /// Those of `osds` that were seen to be destroyed. A new OSD may have the same number.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub destroyed_osds: BTreeSet<OsdId>,
    /// Since when `osds` are out and no data moves.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_at_rest_since: Option<Time>,
    /// The operator may have taken steps in Ceph or ZFS.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub have_steps_begun: bool,
    /// The old disk has left the node, and a new one is listed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_swapped: bool,
    /// The part was changed before pitlane had begun anything, so only the health checks are left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unplanned: bool,
}

/// A power supply, a fan, or a member of a ZFS pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangedPart {
    /// The name of its sensor, or the member's path.
    pub name: String,
    /// As shown to people: `PS2 (serial P7)`.
    pub description: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serial: Option<String>,
    /// The pool of a member.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pool: Option<String>,
}

impl InPlaceRepair {
    pub fn of_kind(kind: InPlaceKind) -> Self {
        Self { kind, ..Self::default() }
    }

    /// Whether the repair takes nothing away from the cluster. Only an OSD's disk does.
    pub fn needs_no_flag(&self) -> bool {
        !self.kind.is_disk() || self.part.is_some() || self.is_unplanned
    }

    /// What an operator who cancels may have to take back, as a sentence.
    pub fn describe_steps_to_undo(&self) -> Option<Message> {
        if !self.have_steps_begun || self.is_swapped {
            return None;
        }
        if let Some(ChangedPart { name, pool: Some(pool), .. }) = &self.part {
            let command = format!("zpool online {} {}", quote_for_shell(pool), quote_for_shell(name_for_zpool(name)));
            return Some(message!("If you have taken the disk offline and want to keep it, run [$ {command}]."));
        }

        let kept: Vec<String> = self.osds.difference(&self.destroyed_osds).map(ToString::to_string).collect();
        let command = format!("ceph osd in {}", kept.join(" "));
        (!kept.is_empty()).then(|| message!("If you have marked the disk out and want to keep it, run [$ {command}]."))
    }

    /// What the technician takes out.
    pub fn describe_parts(&self) -> String {
        self.part.as_ref().map_or_else(|| format_list(&self.disks), |part| part.description.clone())
    }
}

impl Case {
    /// The kind of part that the case replaces while its node runs.
    pub fn in_place_kind(&self) -> Option<InPlaceKind> {
        self.in_place.as_ref().map(|repair| repair.kind)
    }

    /// Whether a part is handed over, being verified or about to be closed, for which the cluster is not changed.
    pub fn is_changing_part_without_flags(&self) -> bool {
        let (Phase::HandedOver { handover, .. }
        | Phase::Proving { handover, .. }
        | Phase::GivingBack { handover: Some(handover), .. }) = &self.phase
        else {
            return false;
        };
        let has_flag = self.owed.noout.is_some() || self.owed.maintenance.is_some();
        matches!(handover, Handover::InPlace { osds, .. } if osds.is_empty()) && !has_flag
    }

    /// Whether the case is about faults, and nothing has been done, announced or ordered for it.
    pub fn is_untouched_repair(&self) -> bool {
        matches!(self.phase, Phase::Confirming { .. } | Phase::Preparing { .. })
            && !self.faults.is_empty()
            && self.owed.is_settled()
            && self.schedule.date.is_none()
            && !self.belongs_to_round()
    }

    /// The part that a person may have replaced in place, instead of approving the drain.
    pub fn offered_repair_in_place(&self) -> Option<&str> {
        let is_open = self.in_place.is_none() && matches!(self.phase, Phase::Preparing { .. });
        self.parts.changeable_in_place.as_deref().filter(|_| is_open && self.is_untouched_repair())
    }

    /// The part of a repair in place, short enough for a title: `disk S1 (OSD 1)`, `power supply PS2`.
    pub fn name_part_in_place(&self) -> Option<String> {
        let repair = self.in_place.as_ref()?;
        let kind = repair.kind;
        match &repair.part {
            Some(ChangedPart { pool: Some(pool), serial: Some(serial), .. }) => {
                return Some(format!("disk {serial} (pool {pool})"));
            }
            Some(part) => return Some(format!("{kind} {}", part.name)),
            None => {}
        }

        let own = self.faults.iter().filter(|fault| InPlaceKind::of_class(&fault.class) == kind);
        let names = own.map(|fault| self.parts.place_of(fault).serial.unwrap_or_else(|| fault.component.clone()));
        let names: BTreeSet<String> = names.filter(|name| !name.is_empty()).collect();
        let part = if names.is_empty() { format!("a {kind}") } else { format!("{kind} {}", format_list(names)) };
        Some(if repair.osds.is_empty() { part } else { format!("{part} ({})", format_osd_ids(&repair.osds)) })
    }
}
