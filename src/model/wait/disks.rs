//! Reasons to wait: disks that are replaced while their node stays in service.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_TOO_FEW_COPIES, WAIT_FOR_MORE_COPIES};
use crate::ids::{HostName, NodeName, OsdId};
use crate::message::{Message, message};
use crate::text::words::{format_osd_ids, format_osds_with_is_or_are};

/// A reason to wait that concerns disks that are replaced while their node stays in service.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum DiskWait {
    #[says(describe_unknown_disk(node, disk))]
    #[remedy(unreleased_disk_remedy(node, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{disk}")]
    DiskUnknown { node: NodeName, disk: String },

    #[says("several disks of {node} could be {disk}, so none is released; a person has to decide")]
    #[remedy(unreleased_disk_remedy(node, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{disk}")]
    DisksAlike { node: NodeName, disk: String },

    #[says(
        "disk {disk} of {node} carries no OSD, and is no known member of a ZFS mirror or raidz; a person has to decide"
    )]
    #[remedy(unreleased_disk_remedy(node, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{disk}")]
    NoOsdOn { node: NodeName, disk: String },

    #[says(
        "disk {disk} of {node} holds databases or logs of OSDs, and Ceph does not say of which; a person has to decide"
    )]
    #[remedy("find its OSDs with ceph-volume lvm list on {node}, and [pitlane drain {node}] before it is replaced")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{disk}")]
    DiskOsdsUnknown { node: NodeName, disk: String },

    #[says("OSD {osd} is on {host}, another host")]
    #[remedy("correct the alert's node label, or the OSD's host in CRUSH")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    DiskElsewhere { osd: OsdId, host: HostName },

    #[says("taking out {} would stop {bad_pgs} placement groups", format_osd_ids(osds))]
    #[remedy(WAIT_FOR_MORE_COPIES)]
    #[prevents(HARM_OF_TOO_FEW_COPIES)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}")]
    DisksNeeded { osds: Vec<OsdId>, bad_pgs: u64 },

    #[says("{} not up and in, and no new OSD has replaced it", format_osds_with_is_or_are(osds))]
    #[remedy("bring it up, or make a new OSD on the new disk; ceph osd tree")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}")]
    OsdMissing { osds: Vec<OsdId> },

    #[says("the disk is still in use; an operator has to release it first")]
    #[remedy("[pitlane show {case}] has the next step")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    DiskStillInUse,

    #[says("the new disk is in, and no other one is to be taken out")]
    #[remedy("[pitlane show {case}] has the next step")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NewDiskIsIn,

    #[says("only a part is being replaced; {node} still runs its guests and must not be switched off")]
    #[remedy("to switch it off, [pitlane drain {node}] first")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    ServedInPlace { node: NodeName },
}

fn describe_unknown_disk(node: &NodeName, disk: &str) -> Message {
    if disk.is_empty() {
        return message!("the alert does not say which disk of {node} fails; a person has to decide");
    }
    message!("no disk of {node} is known as {disk}, so its OSDs are unknown; a person has to decide")
}

fn unreleased_disk_remedy(node: &NodeName, case: CaseArgument) -> Message {
    message!("replace it manually and [pitlane done {case}], or [pitlane drain {node}] to empty the node first")
}
