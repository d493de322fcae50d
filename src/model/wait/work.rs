//! Reasons to wait: the update and reboot of one node.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::format_list;
use crate::time::Time;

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
        /// Its BMC says that the power is off.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        is_off: bool,
    },
    /// The drained node is offline, although no reboot was ordered.
    WentDownInWork {
        node: NodeName,
        during: InterruptedWork,
        /// Its BMC says that the power is off.
        is_off: bool,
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

/// What a node was doing when it went down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InterruptedWork {
    Installation,
    Script,
    /// It was drained, and no job ran.
    NoJob,
}

impl InterruptedWork {
    pub fn describe_for_node(self, node: &NodeName) -> Message {
        match self {
            Self::Installation => message!("{node} went down while it installed; its packages may be half installed"),
            Self::Script => message!("{node} went down while it ran the script, which may be half done"),
            Self::NoJob => message!("{node} went down during its update, although no reboot was ordered"),
        }
    }
}

impl ToMessage for WorkWait {
    fn to_message(&self) -> Message {
        match self {
            Self::HelperWorking { node, doing } => message!("{node} {doing}"),
            Self::WorkHangs { node, at } => message!("the work on {node} takes too long: {at}"),
            Self::UpdateInPlaceFailed { node, why, .. } => {
                message!("the update of {node} in place failed: {why:stored}")
            }
            Self::WorkFailed { node, why, .. } => message!("the work on {node} failed: {why:stored}"),
            Self::WentDownInWork { node, during, is_off: true, .. } => {
                message!("the power is off: {}", during.describe_for_node(node))
            }
            Self::WentDownInWork { node, during, .. } => during.describe_for_node(node),
            Self::NotBackAfterReboot { node, since, kernel, is_off: true, .. } => {
                message!("the power is off: {node} is away since {}; it should run kernel {kernel}", since)
            }
            Self::NotBackAfterReboot { node, since, kernel, seen, .. } => {
                message!("{node} is away since {}; it should run kernel {kernel}; {seen:stored}", since)
            }
            Self::RebootIgnored { node, since, .. } => {
                message!("{node} has not rebooted, although that was asked for at {}", since)
            }
            Self::BridgesMissing { node, bridges, .. } => {
                message!("{node} is back without a working {}", format_list(bridges))
            }
            Self::HaFailbackToOlder { guest, node } => message!(
                "without maintenance HA would move guest {guest} from newer packages to the older ones of {node}"
            ),
        }
    }
}

display_as_message!(WorkWait);

impl Reason for WorkWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::WorkHangs { .. } => message!("check the node; pitlane never kills a job, and continues when it can"),
            Self::UpdateInPlaceFailed { round, node, .. } => message!(
                "fix it on the running node, then [pitlane update again {round} {node}]; to move its guests away first, \
                 [pitlane pause {round}], [pitlane update skip {round} {node}] and [pitlane drain {node}]"
            ),
            Self::WorkFailed { round, node, .. } => message!(
                "fix it on the node, then [pitlane update again {round} {node}]; [pitlane update skip {round} {node}] \
                 moves its guests back without the fix"
            ),
            Self::NotBackAfterReboot { is_off: true, holds_no_noout, .. }
            | Self::WentDownInWork { is_off: true, holds_no_noout, .. } => {
                add_advice_to_heal(message!("check its power supply, and switch it on"), *holds_no_noout, case)
            }
            Self::WentDownInWork { holds_no_noout, .. } => {
                add_advice_to_heal(message!("check its power, its network and its console"), *holds_no_noout, case)
            }
            Self::NotBackAfterReboot { old_kernel, holds_no_noout, .. } => {
                let advice = message!(
                    "look at its console; to start the old kernel, choose {old_kernel} in the boot menu (in GRUB under \
                     Advanced options), then proxmox-boot-tool kernel pin {old_kernel}"
                );
                add_advice_to_heal(advice, *holds_no_noout, case)
            }
            Self::RebootIgnored { round, node, .. } => message!(
                "see what holds it up (systemctl list-jobs), then reboot it by hand, or [pitlane update again {round} \
                 {node}]"
            ),
            Self::BridgesMissing { round, node, .. } => message!(
                "a network card may have a new name: compare ip link with /etc/network/interfaces; if no guest \
                 needs it, [pitlane update skip {round} {node}]"
            ),
            Self::HaFailbackToOlder { node, .. } => message!(
                "[$ apt-get dist-upgrade] on {node}; or end the maintenance by hand: ha-manager crm-command \
                 node-maintenance disable {node}"
            ),
            Self::HelperWorking { .. } => NOTHING_TO_DO.into(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::HelperWorking { .. } => ResolvedBy::Itself,
            Self::WorkHangs { .. }
            | Self::WorkFailed { .. }
            | Self::UpdateInPlaceFailed { .. }
            | Self::NotBackAfterReboot { .. }
            | Self::WentDownInWork { .. }
            | Self::RebootIgnored { .. }
            | Self::BridgesMissing { .. }
            | Self::HaFailbackToOlder { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::HelperWorking { doing, .. } => Some(doing.clone()),
            Self::NotBackAfterReboot { seen, .. } => Some(seen.clone()),
            Self::WentDownInWork { is_off, .. } => is_off.then(|| "off".to_owned()),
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

fn add_advice_to_heal(advice: Message, holds_no_noout: bool, case: CaseArgument) -> Message {
    if holds_no_noout { advice } else { message!("{advice}; if it stays down, [pitlane heal {case}] lets Ceph heal") }
}
