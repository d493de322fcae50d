//! Reasons to wait: the update and reboot of one node.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{GuestId, NodeName};
use crate::text::words::format_list;
use crate::time::{Time, format_timestamp};

/// A reason to wait that concerns the update and reboot of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkWait {
    #[serde(rename = "working")]
    HelperWorking {
        node: NodeName,
        doing: String,
    },
    WorkHangs {
        node: NodeName,
        at: String,
    },
    UpdateInPlaceFailed {
        round: String,
        node: NodeName,
        why: String,
    },
    WorkFailed {
        round: String,
        node: NodeName,
        why: String,
    },
    /// The node has not returned from its reboot. `kernel` is the kernel that it should boot. `seen` describes what its
    /// BMC or sshd shows.
    #[serde(rename = "node-stays-away")]
    NotBackAfterReboot {
        node: NodeName,
        since: Time,
        kernel: String,
        old_kernel: String,
        seen: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        holds_no_noout: bool,
    },
    RebootIgnored {
        round: String,
        node: NodeName,
        since: Time,
    },
    /// Occurs only in cases and journals that versions up to 0.2 have stored.
    BridgesMissing {
        round: String,
        node: NodeName,
        bridges: Vec<String>,
    },
    #[serde(rename = "ha-brings-to-older")]
    HaFailbackToOlder {
        guest: GuestId,
        node: NodeName,
    },
}

impl fmt::Display for WorkWait {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::HelperWorking { node, doing } => write!(f, "{node} {doing}"),
            Self::WorkHangs { node, at } => write!(f, "the work on {node} takes too long: {at}"),
            Self::UpdateInPlaceFailed { node, why, .. } => write!(f, "the update of {node} in place failed: {why}"),
            Self::WorkFailed { node, why, .. } => write!(f, "the work on {node} failed: {why}"),
            Self::NotBackAfterReboot { node, since, kernel, seen, .. } => {
                write!(f, "{node} is away since {}; it should run kernel {kernel}; {seen}", format_timestamp(*since))
            }
            Self::RebootIgnored { node, since, .. } => {
                write!(f, "{node} has not rebooted, although that was asked for at {}", format_timestamp(*since))
            }
            Self::BridgesMissing { node, bridges, .. } => {
                write!(f, "{node} is back without a working {}", format_list(bridges))
            }
            Self::HaFailbackToOlder { guest, node } => write!(
                f,
                "without maintenance HA would move guest {guest} live from newer packages to the older ones of {node}"
            ),
        }
    }
}

impl Reason for WorkWait {
    fn remedy(&self, case: CaseArgument) -> String {
        match self {
            Self::WorkHangs { .. } => "check the node; pitlane never kills a job, and continues when it can".to_owned(),
            Self::UpdateInPlaceFailed { round, node, .. } => format!(
                "fix it on the running node, then pitlane round again {round} {node}; to move its guests away first, \
                 pitlane round pause {round} --reason WHY, pitlane round skip {round} {node} and pitlane drain {node}"
            ),
            Self::WorkFailed { round, node, .. } => format!(
                "fix it on the node, then pitlane round again {round} {node}; pitlane round skip {round} {node} \
                 moves its guests back without the fix"
            ),
            Self::NotBackAfterReboot { old_kernel, holds_no_noout, .. } => {
                let advice = format!(
                    "look at its console; to start the old kernel, choose {old_kernel} in the boot menu (in GRUB under \
                     Advanced options), then proxmox-boot-tool kernel pin {old_kernel}"
                );
                if *holds_no_noout {
                    advice
                } else {
                    format!("{advice}; if it stays down, pitlane heal {case} lets Ceph heal")
                }
            }
            Self::RebootIgnored { round, node, .. } => format!(
                "see what holds it up (systemctl list-jobs), then reboot it by hand, or pitlane round again {round} \
                 {node}"
            ),
            Self::BridgesMissing { round, node, .. } => format!(
                "a network card may have a new name: compare ip link with /etc/network/interfaces; if no guest \
                 needs it, pitlane round skip {round} {node}"
            ),
            Self::HaFailbackToOlder { node, .. } => format!(
                "apt-get dist-upgrade on {node}; or end the maintenance by hand: ha-manager crm-command \
                 node-maintenance disable {node}"
            ),
            Self::HelperWorking { .. } => NOTHING_TO_DO.to_owned(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::HelperWorking { .. } => ResolvedBy::Itself,
            Self::WorkHangs { .. }
            | Self::WorkFailed { .. }
            | Self::UpdateInPlaceFailed { .. }
            | Self::NotBackAfterReboot { .. }
            | Self::RebootIgnored { .. }
            | Self::BridgesMissing { .. }
            | Self::HaFailbackToOlder { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::HelperWorking { doing, .. } => Some(doing.clone()),
            Self::NotBackAfterReboot { seen, .. } => Some(seen.clone()),
            Self::BridgesMissing { bridges, .. } => Some(format_list(bridges)),
            Self::WorkHangs { .. }
            | Self::WorkFailed { .. }
            | Self::UpdateInPlaceFailed { .. }
            | Self::RebootIgnored { .. }
            | Self::HaFailbackToOlder { .. } => None,
        }
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::HelperWorking { .. })
    }
}
