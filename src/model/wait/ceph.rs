//! Reasons to wait: Ceph's health, daemons and pools.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_TOO_FEW_COPIES, HARM_OF_UNCHECKED_DRAIN, NOTHING_TO_DO, WAIT_FOR_MORE_COPIES};
use crate::ceph_codes::health_code_advice;
use crate::ids::{HostName, NodeName, OsdId};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::{format_list, format_osds_with_is_or_are, it_or_them};

/// A reason to wait that concerns Ceph's health, daemons and pools.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CephWait {
    CephNoQuorum {
        have: usize,
        monitors: usize,
    },
    CephUnexpected {
        presence: String,
    },
    CephHealth {
        code: String,
        summary: String,
    },
    CephMixedVersions {
        versions: BTreeSet<String>,
    },
    PgsUnclean {
        states: String,
    },
    #[serde(rename = "mons-after")]
    MonQuorumAtRisk {
        left: usize,
        monitors: usize,
    },
    NoStandbyMgr,
    MgrOnNode {
        mgr: String,
    },
    NoStandbyMds {
        filesystems: BTreeSet<String>,
    },
    HostUnknown {
        node: NodeName,
    },
    HostSplit {
        node: NodeName,
        hosts: Vec<HostName>,
    },
    OsdsDown {
        osds: Vec<OsdId>,
    },
    /// All that is down in Ceph is on the node that is to leave. The daemons have names such as `osd.2`.
    OwnDaemonsDown {
        node: NodeName,
        daemons: Vec<String>,
    },
    PgsMisplaced {
        count: u64,
    },
    /// The OSDs are down and out, and every placement group is clean without them.
    OsdsDead {
        osds: Vec<OsdId>,
    },
    NotOkToStop {
        host: HostName,
        bad_pgs: u64,
    },
    #[serde(rename = "empty-answer")]
    NoPgsCounted {
        host: HostName,
    },
    TooFewCopies {
        pool: String,
        have: u32,
        need: u32,
    },
    NoSpareCopy {
        pool: String,
        have: u32,
    },
}

impl ToMessage for CephWait {
    fn to_message(&self) -> Message {
        match self {
            Self::CephNoQuorum { have, monitors } => message!("Ceph has {have} of {monitors} monitors in quorum"),
            Self::CephUnexpected { presence } => message!("Ceph does not match the configuration: {presence}"),
            Self::CephHealth { code, summary } => message!("Ceph reports {code}: {summary}"),
            Self::CephMixedVersions { versions } => {
                message!("Ceph's OSDs run {}: an upgrade is under way", format_list(versions))
            }
            Self::PgsMisplaced { count } => message!("Ceph is moving placement groups that lack no copy: {count}"),
            Self::PgsUnclean { states } => message!("placement groups are not clean: {states}"),
            Self::MonQuorumAtRisk { left, monitors } => {
                message!("without the node {left} of {monitors} monitors stay, which is no majority")
            }
            Self::NoStandbyMgr => message!("Ceph has no standby manager on another node"),
            Self::MgrOnNode { mgr } => message!("Ceph's active manager {mgr} is still on the node"),
            Self::NoStandbyMds { filesystems } => {
                message!("no standby metadata server is on another node for {}", format_list(filesystems))
            }
            Self::HostUnknown { node } => message!("no CRUSH host can be matched to {node}"),
            Self::HostSplit { node, hosts } => {
                message!("the OSDs of {node} are in several CRUSH hosts ({})", format_list(hosts))
            }
            Self::OsdsDown { osds } => message!("{} down or out", format_osds_with_is_or_are(osds)),
            Self::OwnDaemonsDown { node, daemons } => {
                message!("Ceph already runs without {} of {node}; its data stays available", format_list(daemons))
            }
            Self::OsdsDead { osds } => message!(
                "{} dead and out, and Ceph has healed without {}",
                format_osds_with_is_or_are(osds),
                it_or_them(osds)
            ),
            Self::NotOkToStop { host, bad_pgs } => {
                message!("stopping all OSDs of {host} together would stop {bad_pgs} placement groups")
            }
            Self::NoPgsCounted { host } => {
                message!("Ceph's ok-to-stop passed for {host} but counted no placement group")
            }
            Self::TooFewCopies { pool, have, need } => {
                message!("pool {pool} would have {have} copies while it needs {need}")
            }
            Self::NoSpareCopy { pool, have: 1 } => message!("pool {pool} would have only one copy"),
            Self::NoSpareCopy { pool, have } => message!("pool {pool} would have {have} copies and none to spare"),
        }
    }
}

display_as_message!(CephWait);

impl Reason for CephWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::CephNoQuorum { .. } | Self::MonQuorumAtRisk { .. } => {
                message!("bring the missing monitors back first")
            }
            Self::CephUnexpected { .. } => {
                message!("write ceph: {{setup: hyperconverged}} in the configuration")
            }
            Self::CephHealth { code, .. } => mark_leading_program(&health_code_advice(code)),
            Self::CephMixedVersions { .. } => message!("finish the upgrade first: [$ ceph versions]"),
            Self::PgsMisplaced { .. } => {
                message!("if the work can wait, let Ceph finish; the drain need not wait for that")
            }
            Self::PgsUnclean { .. } => message!("wait until Ceph is clean"),
            Self::NoStandbyMgr => message!("add a manager on another node"),
            Self::NoStandbyMds { .. } => message!("add a metadata server on another node (pveceph mds create)"),
            Self::HostUnknown { .. } => message!("check ceph osd tree and the OSDs' hostname"),
            Self::HostSplit { node, .. } => message!(
                "put them into one host bucket: [$ ceph osd crush move osd.ID host={node}]; device classes tell disks \
                 apart"
            ),
            Self::OsdsDown { .. } => message!("bring them back first"),
            Self::OwnDaemonsDown { .. } => message!("repair the node soon; until then Ceph has less redundancy"),
            Self::OsdsDead { .. } => {
                message!("replace the disks, or take the OSDs out of the cluster; the drain need not wait for that")
            }
            Self::NotOkToStop { .. } | Self::TooFewCopies { .. } => WAIT_FOR_MORE_COPIES.into(),
            Self::NoPgsCounted { .. } => message!("look at ceph osd tree: are the host's OSDs up?"),
            Self::NoSpareCopy { .. } => {
                message!("give the pool more copies (size 3, min_size 2) or coding shards; one more failure loses data")
            }
            Self::MgrOnNode { .. } => NOTHING_TO_DO.into(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::MgrOnNode { .. } | Self::OsdsDead { .. } => ResolvedBy::Itself,
            Self::PgsUnclean { .. } | Self::PgsMisplaced { .. } => ResolvedBy::Time,
            Self::CephNoQuorum { .. }
            | Self::CephUnexpected { .. }
            | Self::CephHealth { .. }
            | Self::CephMixedVersions { .. }
            | Self::MonQuorumAtRisk { .. }
            | Self::NoStandbyMgr
            | Self::NoStandbyMds { .. }
            | Self::HostUnknown { .. }
            | Self::HostSplit { .. }
            | Self::OsdsDown { .. }
            | Self::OwnDaemonsDown { .. }
            | Self::NotOkToStop { .. }
            | Self::NoPgsCounted { .. }
            | Self::TooFewCopies { .. }
            | Self::NoSpareCopy { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::CephHealth { code, .. } => Some(code.clone()),
            Self::NoStandbyMds { filesystems } => Some(format!("{filesystems:?}")),
            Self::OwnDaemonsDown { daemons, .. } => Some(daemons.join(",")),
            Self::OsdsDown { osds } | Self::OsdsDead { osds } => Some(format!("{osds:?}")),
            Self::TooFewCopies { pool, .. } | Self::NoSpareCopy { pool, .. } => Some(pool.clone()),
            Self::CephNoQuorum { .. }
            | Self::CephUnexpected { .. }
            | Self::CephMixedVersions { .. }
            | Self::PgsUnclean { .. }
            | Self::PgsMisplaced { .. }
            | Self::MonQuorumAtRisk { .. }
            | Self::NoStandbyMgr
            | Self::MgrOnNode { .. }
            | Self::HostUnknown { .. }
            | Self::HostSplit { .. }
            | Self::NotOkToStop { .. }
            | Self::NoPgsCounted { .. } => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::NoPgsCounted { .. } | Self::HostUnknown { .. } => HARM_OF_UNCHECKED_DRAIN,
            Self::CephNoQuorum { .. } | Self::MonQuorumAtRisk { .. } => {
                "Ceph's monitors would have lost their majority, and all disk I/O would have stalled"
            }
            Self::CephHealth { .. } | Self::PgsUnclean { .. } | Self::OsdsDown { .. } => {
                "data that was already degraded would have lost this node's copies too"
            }
            Self::NotOkToStop { .. } | Self::TooFewCopies { .. } | Self::NoSpareCopy { .. } => HARM_OF_TOO_FEW_COPIES,
            _ => return None,
        })
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::MgrOnNode { .. })
    }

    fn coarser_key(&self, name: &str) -> Option<String> {
        matches!(self, Self::OsdsDown { .. }).then(|| name.to_owned())
    }
}

/// Many entries in the table of health codes begin with Ceph's program, which must not get a capital letter.
fn mark_leading_program(advice: &str) -> Message {
    advice.strip_prefix("ceph ").map_or_else(|| advice.into(), |rest| message!("[$ ceph] {rest}"))
}
