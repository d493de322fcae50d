//! Journal events: disks that are replaced while their node stays in service.

use serde::{Deserialize, Serialize};

use crate::fault::FaultKey;
use crate::ids::{NodeName, OsdId, Person, PlanHash};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::{format_list, format_osd_ids, format_reason_as_suffix};

/// A journal event about disks that are replaced while their node stays in service.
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
            Self::DisksAdded { disks } => message!("Also to be replaced: {}.", format_list(disks)),
            Self::CalledOffInPlace { by, reason } => {
                message!(
                    "{by} aborts the case{}; noout stays set until nobody works on the server.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::FaultRequiresDrain { fault } => {
                message!(
                    "{fault} needs the whole node: the disk replacement becomes a drain, and the preflight checks \
                     run again."
                )
            }
            Self::PersonRequiresDrain { by } => {
                message!(
                    "{by} needs the whole node: the disk replacement becomes a drain, and the preflight checks run \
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
