//! Journal events: disks and other parts that are replaced while their node stays in service.

use serde::{Deserialize, Serialize};

use crate::fault::FaultKey;
use crate::ids::{NodeName, OsdId, Person, PlanHash};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::{format_list, format_osd_ids, format_reason_as_suffix};

/// A journal event about parts that are replaced while their node stays in service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskEvent {
    PlannedInPlace {
        node: NodeName,
        osds: Vec<OsdId>,
        hash: PlanHash,
    },
    WouldServe {
        osds: Vec<OsdId>,
    },
    ServiceBegins {
        node: NodeName,
        osds: Vec<OsdId>,
    },
    HandedOverInPlace {
        node: NodeName,
        osds: Vec<OsdId>,
    },
    /// The next three are about a part without an OSD.
    PartPlanned {
        part: String,
        hash: PlanHash,
    },
    WouldReplacePart {
        part: String,
    },
    PartHandedOver {
        node: NodeName,
        part: String,
    },
    /// The faults have ended, and nobody has reported the work.
    PartReadsGood {
        reading: String,
    },
    #[serde(rename = "also-in-place")]
    DisksAdded {
        disks: Vec<String>,
    },
    CalledOffInPlace {
        by: Person,
        reason: String,
    },
    #[serde(rename = "wants-whole-node")]
    FaultRequiresDrain {
        fault: FaultKey,
    },
    #[serde(rename = "served-by-person")]
    PersonRequiresDrain {
        by: Person,
    },
    OsdReplaced {
        gone: Vec<OsdId>,
        new: Vec<OsdId>,
    },
}

impl ToMessage for DiskEvent {
    fn to_message(&self) -> Message {
        match self {
            Self::PlannedInPlace { node, osds, hash } => message!(
                "Plan {}: {} to be replaced in place, noout set on {node}; no guest moves.",
                hash.short_form(),
                format_osd_ids(osds)
            ),
            Self::WouldServe { osds } => {
                message!("Would have {} replaced in place now; observe mode changes nothing.", format_osd_ids(osds))
            }
            Self::ServiceBegins { node, osds } => {
                let verb = if osds.len() == 1 { "is" } else { "are" };
                message!(
                    "{node} stays in service while {} {verb} replaced; the disk replacement begins.",
                    format_osd_ids(osds)
                )
            }
            Self::HandedOverInPlace { node, osds } => message!(
                "{} of {node}: the disk is handed over for the work. The node stays in service and must not be \
                 switched off.",
                format_osd_ids(osds)
            ),
            Self::PartPlanned { part, hash } => {
                message!("Plan {}: {part} to be replaced in place; no guest moves.", hash.short_form())
            }
            Self::WouldReplacePart { part } => {
                message!("Would have {part} replaced in place now; observe mode changes nothing.")
            }
            Self::PartHandedOver { node, part } => {
                message!("{node} stays in service while {part} is replaced, and must not be switched off.")
            }
            Self::PartReadsGood { reading } => message!("The part works again: {reading}."),
            Self::DisksAdded { disks } => message!("Also to be replaced: {}.", format_list(disks)),
            Self::CalledOffInPlace { by, reason } => {
                message!(
                    "{by} aborts the case{}; nothing is undone until nobody works on the server.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::FaultRequiresDrain { fault } => {
                message!(
                    "{fault} needs the whole node: the repair in place becomes a drain, and the preflight checks \
                     run again."
                )
            }
            Self::PersonRequiresDrain { by } => {
                message!(
                    "{by} needs the whole node: the repair in place becomes a drain, and the preflight checks run \
                     again."
                )
            }
            Self::OsdReplaced { gone, new } => {
                message!("{} replaced {}.", format_osd_ids(new), format_osd_ids(gone))
            }
        }
    }
}

display_as_message!(DiskEvent);
