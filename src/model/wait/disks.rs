//! Reasons to wait: disks that are replaced while their node stays in service.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_TOO_FEW_COPIES, WAIT_FOR_MORE_COPIES};
use crate::ids::{HostName, NodeName, OsdId};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::{format_osd_ids, format_osds_with_is_or_are};

/// A reason to wait that concerns disks that are replaced while their node stays in service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DiskWait {
    DiskUnknown { node: NodeName, disk: String },
    DisksAlike { node: NodeName, disk: String },
    NoOsdOn { node: NodeName, disk: String },
    DiskOsdsUnknown { node: NodeName, disk: String },
    DiskElsewhere { osd: OsdId, host: HostName },
    DisksNeeded { osds: Vec<OsdId>, bad_pgs: u64 },
    OsdMissing { osds: Vec<OsdId> },
    ServedInPlace { node: NodeName },
}

impl ToMessage for DiskWait {
    fn to_message(&self) -> Message {
        match self {
            Self::DiskUnknown { node, disk } if disk.is_empty() => {
                message!("the alert does not say which disk of {node} fails; a person has to decide")
            }
            Self::DiskUnknown { node, disk } => {
                message!("no disk of {node} is known as {disk}, so its OSDs are unknown; a person has to decide")
            }
            Self::DisksAlike { node, disk } => {
                message!("several disks of {node} could be {disk}, so none is released; a person has to decide")
            }
            Self::NoOsdOn { node, disk } => message!(
                "disk {disk} of {node} carries no OSD (a boot mirror, or local storage); a person has to decide"
            ),
            Self::DiskOsdsUnknown { node, disk } => message!(
                "disk {disk} of {node} holds databases or logs of OSDs, and Ceph does not say of which; a person has \
                 to decide"
            ),
            Self::DiskElsewhere { osd, host } => message!("OSD {osd} is on {host}, another host"),
            Self::DisksNeeded { osds, bad_pgs } => {
                message!("taking out {} would stop {bad_pgs} placement groups", format_osd_ids(osds))
            }
            Self::OsdMissing { osds } => {
                message!("{} not up and in, and no new OSD has replaced it", format_osds_with_is_or_are(osds))
            }
            Self::ServedInPlace { node } => {
                message!("only disks are being replaced; {node} still runs its guests and must not be switched off")
            }
        }
    }
}

display_as_message!(DiskWait);

impl Reason for DiskWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::DisksNeeded { .. } => WAIT_FOR_MORE_COPIES.into(),
            Self::DiskUnknown { node, .. } | Self::DisksAlike { node, .. } | Self::NoOsdOn { node, .. } => message!(
                "replace it manually and [pitlane cancel {case}], or [pitlane drain {node}] to empty the \
                 node first"
            ),
            Self::DiskOsdsUnknown { node, .. } => message!(
                "find its OSDs with ceph-volume lvm list on {node}, and [pitlane drain {node}] before it is replaced"
            ),
            Self::DiskElsewhere { .. } => message!("correct the alert's node label, or the OSD's host in CRUSH"),
            Self::OsdMissing { .. } => message!("bring it up, or make a new OSD on the new disk; ceph osd tree"),
            Self::ServedInPlace { node } => message!("to switch it off, [pitlane drain {node}] first"),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::DiskUnknown { .. }
            | Self::DisksAlike { .. }
            | Self::NoOsdOn { .. }
            | Self::DiskOsdsUnknown { .. }
            | Self::DiskElsewhere { .. }
            | Self::DisksNeeded { .. }
            | Self::OsdMissing { .. }
            | Self::ServedInPlace { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::OsdMissing { osds } | Self::DisksNeeded { osds, .. } => Some(format!("{osds:?}")),
            Self::DiskUnknown { disk, .. }
            | Self::DisksAlike { disk, .. }
            | Self::NoOsdOn { disk, .. }
            | Self::DiskOsdsUnknown { disk, .. } => Some(disk.clone()),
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
