//! Reasons to wait: Ceph's health, daemons and pools.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::{HARM_OF_TOO_FEW_COPIES, HARM_OF_UNCHECKED_DRAIN, NOTHING_TO_DO, WAIT_FOR_MORE_COPIES};
use crate::ceph_codes::health_code_advice;
use crate::ids::{HostName, NodeName, OsdId};
use crate::message::{Message, message};
use crate::text::words::{format_list, format_osds_with_is_or_are, it_or_them};

/// A reason to wait that concerns Ceph's health, daemons and pools.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum CephWait {
    #[says("Ceph has {have} of {monitors} monitors in quorum")]
    #[remedy(BRING_MONITORS_BACK)]
    #[prevents(HARM_OF_LOST_MONITORS)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    CephNoQuorum { have: usize, monitors: usize },

    #[says("Ceph does not match the configuration: {presence}")]
    #[remedy("write ceph: {{setup: hyperconverged}} in the configuration")]
    #[wait(by = Operator, obstacle = OfSetup, warning = MustEndFirst)]
    CephUnexpected { presence: String },

    #[says("Ceph reports {code}: {summary}")]
    #[remedy(mark_leading_program(&health_code_advice(code)))]
    #[prevents(HARM_TO_DEGRADED_DATA)]
    // It only warns while every placement group has all its copies.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{code}")]
    CephHealth { code: String, summary: String },

    #[says("Ceph's OSDs run {}: an upgrade is under way", format_list(versions))]
    #[remedy("finish the upgrade first: [$ ceph versions]")]
    // Two versions of one release work together, as they do during every update.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    CephMixedVersions { versions: BTreeSet<String> },

    #[says("placement groups are not clean: {states}")]
    #[remedy("wait until Ceph is clean")]
    #[prevents(HARM_TO_DEGRADED_DATA)]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    PgsUnclean { states: String },

    #[serde(rename = "mons-after")]
    #[says("without the node {left} of {monitors} monitors stay, which is no majority")]
    #[remedy(monitor_quorum_remedy(*left, *monitors))]
    #[prevents(HARM_OF_LOST_MONITORS)]
    #[wait(by = Operator, obstacle = Redundancy, warning = MustEndFirst)]
    MonQuorumAtRisk { left: usize, monitors: usize },

    #[says("Ceph has no standby manager on another node")]
    #[remedy("add a manager on another node")]
    #[wait(by = Operator, obstacle = Redundancy, warning = MustEndFirst)]
    NoStandbyMgr,

    #[says("Ceph's active manager {mgr} is still on the node")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    MgrOnNode { mgr: String },

    #[says("no standby metadata server is on another node for {}", format_list(filesystems))]
    #[remedy("add a metadata server on another node (pveceph mds create)")]
    #[wait(by = Operator, obstacle = Redundancy, warning = MustEndFirst, key = "{filesystems:?}")]
    NoStandbyMds { filesystems: BTreeSet<String> },

    #[says("no CRUSH host can be matched to {node}")]
    #[remedy("check ceph osd tree and the OSDs' hostname")]
    #[prevents(HARM_OF_UNCHECKED_DRAIN)]
    #[wait(by = Operator, obstacle = OfNode, warning = MustEndFirst)]
    HostUnknown { node: NodeName },

    #[says("the OSDs of {node} are in several CRUSH hosts ({})", format_list(hosts))]
    #[remedy(
        "put them into one host bucket: [$ ceph osd crush move osd.ID host={node}]; device classes tell disks apart"
    )]
    #[wait(by = Operator, obstacle = OfNode, warning = MustEndFirst)]
    HostSplit { node: NodeName, hosts: Vec<HostName> },

    #[says("{} down or out", format_osds_with_is_or_are(osds))]
    #[remedy("bring them back first")]
    #[prevents(HARM_TO_DEGRADED_DATA)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{osds:?}")]
    OsdsDown { osds: Vec<OsdId> },

    /// All that is down in Ceph is on the node that is to leave. The daemons have names such as `osd.2`.
    #[says("Ceph already runs without {} of {node}; its data stays available", format_list(daemons))]
    #[remedy("repair the node soon; until then Ceph has less redundancy")]
    // Ceph is left with less than it was built for, and `noout` keeps it from making up for that.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = daemons.join(","))]
    OwnDaemonsDown { node: NodeName, daemons: Vec<String> },

    #[says("Ceph is moving placement groups that lack no copy: {count}")]
    #[remedy("if the work can wait, let Ceph finish; the drain need not wait for that")]
    // It only warns while every placement group has all its copies.
    #[wait(by = Time, obstacle = Temporary, warning = Harmless)]
    PgsMisplaced { count: u64 },

    /// The OSDs are down and out, and every placement group is clean without them.
    #[says("{} dead and out, and Ceph has healed without {}", format_osds_with_is_or_are(osds), it_or_them(osds))]
    #[remedy("replace the disks, or take the OSDs out of the cluster; the drain need not wait for that")]
    // It only warns while every placement group has all its copies.
    #[wait(by = Itself, obstacle = Temporary, warning = Harmless, key = "{osds:?}")]
    OsdsDead { osds: Vec<OsdId> },

    #[says("stopping all OSDs of {host} together would stop {bad_pgs} placement groups")]
    #[remedy(WAIT_FOR_MORE_COPIES)]
    #[prevents(HARM_OF_TOO_FEW_COPIES)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NotOkToStop { host: HostName, bad_pgs: u64 },

    #[serde(rename = "empty-answer")]
    #[says("Ceph's ok-to-stop passed for {host} but counted no placement group")]
    #[remedy("look at ceph osd tree: are the host's OSDs up?")]
    #[prevents(HARM_OF_UNCHECKED_DRAIN)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NoPgsCounted { host: HostName },

    #[says("pool {pool} would have {have} copies while it needs {need}")]
    #[remedy(WAIT_FOR_MORE_COPIES)]
    #[prevents(HARM_OF_TOO_FEW_COPIES)]
    #[wait(by = Operator, obstacle = Redundancy, warning = MustEndFirst, key = "{pool}")]
    TooFewCopies { pool: String, have: u32, need: u32 },

    #[says(describe_lack_of_spare_copy(pool, *have))]
    #[remedy("give the pool more copies (size 3, min_size 2) or coding shards; one more failure loses data")]
    #[prevents(HARM_OF_TOO_FEW_COPIES)]
    // Ceph is left with less than it was built for, and `noout` keeps it from making up for that.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{pool}")]
    NoSpareCopy { pool: String, have: u32 },
}

const BRING_MONITORS_BACK: &str = "bring the missing monitors back first";

const HARM_OF_LOST_MONITORS: &str =
    "Ceph's monitors would have lost their majority, and all disk I/O would have stalled";

const HARM_TO_DEGRADED_DATA: &str = "data that was already degraded would have lost this node's copies too";

fn monitor_quorum_remedy(left: usize, monitors: usize) -> Message {
    match (left, monitors) {
        (0, 1) => message!("add two monitors: [$ pveceph mon create] on two other nodes"),
        (1, 2) => message!("add a third monitor: [$ pveceph mon create] on another node"),
        _ => BRING_MONITORS_BACK.into(),
    }
}

fn describe_lack_of_spare_copy(pool: &str, have: u32) -> Message {
    match have {
        1 => message!("pool {pool} would have only one copy"),
        _ => message!("pool {pool} would have {have} copies and none to spare"),
    }
}

/// Many entries in the table of health codes begin with Ceph's program, which must not get a capital letter.
fn mark_leading_program(advice: &str) -> Message {
    advice.strip_prefix("ceph ").map_or_else(|| advice.into(), |rest| message!("[$ ceph] {rest}"))
}
