//! Reasons to wait: the update and reboot of one node.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{GuestId, NodeName};
use crate::message::{Message, message};
use crate::text::words::format_list;
use crate::time::Time;

/// A reason to wait that concerns the update and reboot of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum WorkWait {
    #[serde(rename = "working")]
    #[says("{node} {doing}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{doing}", journaled = false)]
    HelperWorking { node: NodeName, doing: String },

    #[says("the work on {node} takes too long: {at}")]
    #[remedy("check the node; pitlane never kills a job, and continues when it can")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    WorkHangs { node: NodeName, at: String },

    #[says("the update of {node} in place failed: {why:stored}")]
    #[remedy(
        "fix it on the running node, then [pitlane update again {round} {node}]; to move its guests away first, \
         [pitlane pause {round}], [pitlane update skip {round} {node}] and [pitlane drain {node}]"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    UpdateInPlaceFailed { round: String, node: NodeName, why: String },

    #[says("the work on {node} failed: {why:stored}")]
    #[remedy(
        "fix it on the node, then [pitlane update again {round} {node}]; [pitlane update skip {round} {node}] moves \
         its guests back without the fix"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    WorkFailed { round: String, node: NodeName, why: String },

    /// The node has not returned from its reboot. `kernel` is the kernel that it should boot. `seen` describes what its
    /// BMC or sshd shows.
    #[serde(rename = "node-stays-away")]
    #[says(describe_missing_node(node, *since, kernel, seen, *is_off))]
    #[remedy(add_advice_to_heal(missing_node_remedy(old_kernel, *is_off), *holds_no_noout, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{seen}")]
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
    #[says(describe_interrupted_work(node, *during, *is_off))]
    #[remedy(add_advice_to_heal(interrupted_work_remedy(*is_off), *holds_no_noout, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = is_off.then(|| "off".to_owned()))]
    WentDownInWork {
        node: NodeName,
        during: InterruptedWork,
        /// Its BMC says that the power is off.
        is_off: bool,
        holds_no_noout: bool,
    },

    #[says("{node} has not rebooted, although that was asked for at {since}")]
    #[remedy(
        "see what holds it up (systemctl list-jobs), then reboot it by hand, or [pitlane update again {round} {node}]"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    RebootIgnored { round: String, node: NodeName, since: Time },

    /// Occurs only in cases and journals that versions up to 0.2 have stored.
    #[says("{node} is back without a working {}", format_list(bridges))]
    #[remedy(
        "a network card may have a new name: compare ip link with /etc/network/interfaces; if no guest needs it, \
         [pitlane update skip {round} {node}]"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = format_list(bridges))]
    BridgesMissing { round: String, node: NodeName, bridges: Vec<String> },

    #[serde(rename = "ha-brings-to-older")]
    #[says("without maintenance HA would move guest {guest} from newer packages to the older ones of {node}")]
    #[remedy(
        "[$ apt-get dist-upgrade] on {node}; or end the maintenance by hand: ha-manager crm-command node-maintenance \
         disable {node}"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    HaFailbackToOlder { guest: GuestId, node: NodeName },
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

const SWITCH_NODE_ON: &str = "check its power supply, and switch it on";

fn describe_missing_node(node: &NodeName, since: Time, kernel: &str, seen: &str, is_off: bool) -> Message {
    let away = message!("{node} is away since {since}; it should run kernel {kernel}");
    if is_off { message!("the power is off: {away}") } else { message!("{away}; {seen:stored}") }
}

fn missing_node_remedy(old_kernel: &str, is_off: bool) -> Message {
    if is_off {
        return SWITCH_NODE_ON.into();
    }
    message!(
        "look at its console; to start the old kernel, choose {old_kernel} in the boot menu (in GRUB under Advanced \
         options), then proxmox-boot-tool kernel pin {old_kernel}"
    )
}

fn describe_interrupted_work(node: &NodeName, during: InterruptedWork, is_off: bool) -> Message {
    let event = during.describe_for_node(node);
    if is_off { message!("the power is off: {event}") } else { event }
}

fn interrupted_work_remedy(is_off: bool) -> Message {
    if is_off { SWITCH_NODE_ON.into() } else { message!("check its power, its network and its console") }
}

fn add_advice_to_heal(advice: Message, holds_no_noout: bool, case: CaseArgument) -> Message {
    if holds_no_noout { advice } else { message!("{advice}; if it stays down, [pitlane heal {case}] lets Ceph heal") }
}
