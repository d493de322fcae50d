//! Reasons to wait: disks that are replaced while their node stays in service.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_TOO_FEW_COPIES, WAIT_FOR_MORE_COPIES};
use crate::ids::{HostName, NodeName, OsdId};
use crate::text::words::{format_osd_ids, format_osds_with_is_or_are};

/// A reason to wait that concerns disks that are replaced while their node stays in service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskWait {
    DiskUnknown { node: NodeName, disk: String },
    DisksAlike { node: NodeName, disk: String },
    NoOsdOn { node: NodeName, disk: String },
    DiskElsewhere { osd: OsdId, host: HostName },
    DisksNeeded { osds: Vec<OsdId>, bad_pgs: u64 },
    OsdMissing { osds: Vec<OsdId> },
    ServedInPlace { node: NodeName },
}

impl fmt::Display for DiskWait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DiskUnknown { node, disk } if disk.is_empty() => {
                write!(f, "the alert does not say which disk of {node} fails; a person has to decide")
            }
            Self::DiskUnknown { node, disk } => {
                write!(f, "no disk of {node} is known as {disk}, so its OSDs are unknown; a person has to decide")
            }
            Self::DisksAlike { node, disk } => {
                write!(f, "several disks of {node} could be {disk}, so none is released; a person has to decide")
            }
            Self::NoOsdOn { node, disk } => write!(
                f,
                "disk {disk} of {node} carries no OSD (a boot mirror, or local storage); a person has to decide"
            ),
            Self::DiskElsewhere { osd, host } => write!(f, "OSD {osd} is on {host}, another host"),
            Self::DisksNeeded { osds, bad_pgs } => {
                write!(f, "taking out {} would stop {bad_pgs} placement groups", format_osd_ids(osds))
            }
            Self::OsdMissing { osds } => {
                write!(f, "{} not up and in, and no new OSD has replaced it", format_osds_with_is_or_are(osds))
            }
            Self::ServedInPlace { node } => {
                write!(f, "only disks are being replaced; {node} still runs its guests and must not be switched off")
            }
        }
    }
}

impl Reason for DiskWait {
    fn remedy(&self, case: CaseArgument) -> String {
        match self {
            Self::DisksNeeded { .. } => WAIT_FOR_MORE_COPIES.to_owned(),
            Self::DiskUnknown { node, .. } | Self::DisksAlike { node, .. } | Self::NoOsdOn { node, .. } => format!(
                "replace it manually and pitlane abort {case} --reason WHY, or pitlane drain {node} to empty the \
                 node first"
            ),
            Self::DiskElsewhere { .. } => "correct the alert's node label, or the OSD's host in CRUSH".to_owned(),
            Self::OsdMissing { .. } => "bring it up, or make a new OSD on the new disk; ceph osd tree".to_owned(),
            Self::ServedInPlace { node } => format!("to switch it off, pitlane drain {node} first"),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::DiskUnknown { .. }
            | Self::DisksAlike { .. }
            | Self::NoOsdOn { .. }
            | Self::DiskElsewhere { .. }
            | Self::DisksNeeded { .. }
            | Self::OsdMissing { .. }
            | Self::ServedInPlace { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::OsdMissing { osds } | Self::DisksNeeded { osds, .. } => Some(format!("{osds:?}")),
            Self::DiskUnknown { disk, .. } | Self::DisksAlike { disk, .. } | Self::NoOsdOn { disk, .. } => {
                Some(disk.clone())
            }
            Self::DiskElsewhere { .. } | Self::ServedInPlace { .. } => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::DisksNeeded { .. } => HARM_OF_TOO_FEW_COPIES,
            _ => return None,
        })
    }
}
