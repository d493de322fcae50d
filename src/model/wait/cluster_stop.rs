//! Reasons to wait: the stop and the start of the whole cluster.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{GuestId, NodeName};
use crate::message::{JoinMessages, Message, message, name_guests};
use crate::observed::GuestKind;
use crate::text::words::format_list;

/// A reason to wait that concerns the stop or the start of the whole cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum StopWait {
    /// Why no other work begins.
    #[says("the whole cluster is stopped, or is being stopped or started")]
    #[remedy("ask again after [pitlane cluster start]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    ClusterStopped,

    /// `work` is a noun phrase, such as `case 3 of pve1`.
    #[says("{work} is under way")]
    #[remedy("finish or cancel it; [pitlane status] shows how")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    OtherWorkUnderWay { work: String },

    #[says("pitlane may not switch nodes off: its token lacks Sys.PowerMgmt")]
    #[remedy(allow_stop_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    PowerOffNotAllowed,

    #[says("HA manages guests, and pitlane may not disarm it")]
    #[remedy(allow_stop_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    DisarmingNotAllowed,

    #[says("the root helper may not set Ceph's noout on all hosts")]
    #[remedy(allow_stop_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NooutNotAllowed,

    /// These nodes are too old for `disarm-ha`. The other fields have HA's names of its guests, by their state.
    #[says("HA manages guests, and cannot be disarmed before Proxmox VE 9.2 ({})", format_list(nodes))]
    #[remedy(describe_taking_guests_out_of_ha(started, others))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    DisarmingNotSupported { nodes: Vec<NodeName>, started: Vec<String>, others: Vec<String> },

    #[says("somebody has disarmed HA in mode freeze, in which its guests cannot be stopped")]
    #[remedy("ask who did; [$ ha-manager crm-command arm-ha]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    HaFrozen,

    #[says("HA is not yet disarmed")]
    #[remedy("HA needs about 20 seconds; if it takes longer, see [$ ha-manager status]")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    HaStillArmed,

    #[says("HA is not yet armed")]
    #[remedy("HA needs about 20 seconds, or two minutes after a cold start")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    HaStillDisarmed,

    #[says("HA's watchdog is active on {}, and would reset the node when quorum goes", format_list(nodes))]
    #[remedy("HA releases it ten minutes after its last guest")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    WatchdogsActive { nodes: Vec<NodeName> },

    #[says("pitlane runs in guest {guest}, whose storage {storage} stops before its node does")]
    #[remedy("move its disks to a local storage")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    OwnGuestOnClusterStorage { guest: GuestId, storage: String },

    #[says("pitlane reaches {} only through other nodes, which may be off first", format_list(nodes))]
    #[remedy("list every node under proxmox.endpoints")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NodesOnlyForwarded { nodes: Vec<NodeName> },

    #[says("there is no answer from {}", format_list(nodes))]
    #[remedy("check the node and its API; [pitlane cluster start] takes the stop back")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = format_list(nodes))]
    NodesSilent { nodes: Vec<NodeName> },

    #[says("the shutdown of {} is under way", name_guests(guests))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    GuestsShuttingDown { guests: Vec<GuestId> },

    #[says("guest {guest} does not shut down: {why}")]
    #[remedy(
        "shut it down from inside, or pull its plug on {node}: [$ {} stop {guest} --overrule-shutdown 1]",
        kind.cli_command()
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    GuestDoesNotShutDown { guest: GuestId, kind: GuestKind, node: NodeName, why: String },

    /// Proxmox refuses to shut down a VM that is paused or asleep.
    #[says("guest {guest} is paused or asleep, so it cannot shut down")]
    #[remedy("on {node}, wake it with [$ qm resume {guest}], or stop it")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    GuestCannotShutDown { guest: GuestId, node: NodeName },

    /// A task other than a backup, which may leave a guest running or is broken off by a power-off.
    #[says("a task runs on {node} ({task})")]
    #[remedy("wait until it is done")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    TaskRunning { node: NodeName, task: String },

    #[says("no guest runs; a second reading has to confirm that")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    ConfirmingIdleNodes,

    /// They were started after the cluster was stopped, or have outlasted its deadline.
    #[says("{} must be shut down first", name_guests(guests))]
    #[remedy(repeat_stop_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    GuestsRunAgain { guests: Vec<GuestId> },

    #[says("the shutdown of {} is under way", format_list(nodes))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    NodesShuttingDown { nodes: Vec<NodeName> },

    #[says("{} did not go off", format_list(nodes))]
    #[remedy(power_off_by_hand_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NodesStayOn { nodes: Vec<NodeName> },

    /// They fell silent before they were seen idle and told to go off.
    #[says("{} may still run, because pitlane has not seen the shutdown", format_list(nodes))]
    #[remedy(power_off_by_hand_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NodesUnconfirmed { nodes: Vec<NodeName> },

    #[says("{node} has booted since the stop began")]
    #[remedy(repeat_stop_remedy())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NodeRebooted { node: NodeName },

    #[says("the cluster lacks {}", format_list(nodes))]
    #[remedy("switch every node on; for one that stays dead: [pitlane cluster start --without NODE]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = format_list(nodes))]
    NodesMissing { nodes: Vec<NodeName> },

    #[says("some of Ceph's placement groups are not active ({states})")]
    #[remedy("see [$ ceph -s], and start the missing OSDs and a manager")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    PgsInactive { states: String },

    #[says("Ceph is active; a later reading has to show that this is no old report")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    ConfirmingCeph,

    #[says("storage {storage} is not active on {node}, and guest {guest} needs it")]
    #[remedy("start its server; to leave its guests off: [$ pvesm set {storage} --disable 1]")]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst, key = "{storage}")]
    StorageMissing { storage: String, node: NodeName, guest: GuestId },

    #[says("the \"Start on boot delay\" of {node} is not over")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst)]
    BootDelay { node: NodeName },

    #[says("the start of {} is under way", name_guests(guests))]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    GuestsStarting { guests: Vec<GuestId> },

    /// `action` completes the sentence "pitlane cannot …".
    #[says("pitlane cannot {action}: {error}")]
    #[remedy("remove the cause, or do it by hand; pitlane tries again")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{action}")]
    CallFails { action: String, error: String },
}

fn allow_stop_remedy() -> Message {
    message!("allow it with [pitlane init root@NODE --cluster-stop]")
}

fn repeat_stop_remedy() -> Message {
    message!("repeat [pitlane cluster stop] before you cut the power")
}

fn power_off_by_hand_remedy() -> Message {
    message!("look at the console, and run [$ poweroff] there before you cut the power")
}

fn describe_taking_guests_out_of_ha(started: &[String], others: &[String]) -> Message {
    let set_state = |resources: &[String], state: &str| {
        message!("[$ for id in {}; do ha-manager set $id --state {state}; done]", resources.join(" "))
    };
    let groups = [(started, "started"), (others, "stopped")].into_iter().filter(|(resources, _)| !resources.is_empty());
    let undo = groups.map(|(resources, state)| set_state(resources, state)).join_messages(" and ");

    message!(
        "take the guests out of HA with {}, and repeat this command. After [pitlane cluster start], give them back with \
         {undo}",
        set_state(&[started, others].concat(), "ignored")
    )
}
