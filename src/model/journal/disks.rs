//! Journal events: disks that are replaced while their node stays in service.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::fault::FaultKey;
use crate::ids::{NodeName, OsdId, Person, PlanHash};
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

impl fmt::Display for DiskEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PlannedInPlace { node, osds, hash } => write!(
                f,
                "Plan {}: {} to be replaced in place, noout set on {node}; no guest moves.",
                hash.short_form(),
                format_osd_ids(osds)
            ),
            Self::WouldServe { osds } => {
                write!(f, "Would have {} replaced in place now; observe mode changes nothing.", format_osd_ids(osds))
            }
            Self::ServiceBegins { node, osds } => {
                write!(
                    f,
                    "{node} stays in service while {} is replaced; the disk replacement begins.",
                    format_osd_ids(osds)
                )
            }
            Self::HandedOverInPlace { node, osds } => write!(
                f,
                "{} of {node}: the disk is handed over to the technician. The node stays in service and must not be \
                 switched off.",
                format_osd_ids(osds)
            ),
            Self::DisksAdded { disks } => write!(f, "Also to be replaced: {}.", format_list(disks)),
            Self::CalledOffInPlace { by, reason } => {
                write!(
                    f,
                    "{by} aborts the case{}; noout stays set until nobody works on the server.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::FaultRequiresDrain { fault } => {
                write!(
                    f,
                    "{fault} needs the whole node: the disk replacement becomes a drain, and the preflight checks \
                     run again."
                )
            }
            Self::PersonRequiresDrain { by } => {
                write!(
                    f,
                    "{by} needs the whole node: the disk replacement becomes a drain, and the preflight checks run \
                     again."
                )
            }
            Self::OsdReplaced { gone, new } => {
                write!(f, "{} replaced {}.", format_osd_ids(new), format_osd_ids(gone))
            }
        }
    }
}
