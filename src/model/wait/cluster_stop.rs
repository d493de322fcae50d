//! Reasons to wait: the stop and the start of the whole cluster.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use crate::ids::{GuestId, NodeName};
use crate::message::{JoinMessages, Message, ToMessage, display_as_message, message, name_guests};
use crate::observed::GuestKind;
use crate::text::words::format_list;

/// A reason to wait that concerns the stop or the start of the whole cluster.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopWait {
    /// Why no other work begins.
    ClusterStopped,
    /// `work` is a noun phrase, such as `case 3 of pve1`.
    OtherWorkUnderWay {
        work: String,
    },
    PowerOffNotAllowed,
    DisarmingNotAllowed,
    NooutNotAllowed,
    /// These nodes are too old for `disarm-ha`. The other fields have HA's names of its guests, by their state.
    DisarmingNotSupported {
        nodes: Vec<NodeName>,
        started: Vec<String>,
        others: Vec<String>,
    },
    HaFrozen,
    HaStillArmed,
    HaStillDisarmed,
    WatchdogsActive {
        nodes: Vec<NodeName>,
    },
    OwnGuestOnClusterStorage {
        guest: GuestId,
        storage: String,
    },
    NodesOnlyForwarded {
        nodes: Vec<NodeName>,
    },
    NodesSilent {
        nodes: Vec<NodeName>,
    },
    GuestsShuttingDown {
        guests: Vec<GuestId>,
    },
    GuestDoesNotShutDown {
        guest: GuestId,
        kind: GuestKind,
        node: NodeName,
        why: String,
    },
    /// Proxmox refuses to shut down a VM that is paused or asleep.
    GuestCannotShutDown {
        guest: GuestId,
        node: NodeName,
    },
    /// A task other than a backup, which may leave a guest running or is broken off by a power-off.
    TaskRunning {
        node: NodeName,
        task: String,
    },
    ConfirmingIdleNodes,
    /// They were started after the cluster was stopped, or have outlasted its deadline.
    GuestsRunAgain {
        guests: Vec<GuestId>,
    },
    NodesShuttingDown {
        nodes: Vec<NodeName>,
    },
    NodesStayOn {
        nodes: Vec<NodeName>,
    },
    /// They fell silent before they were seen idle and told to go off.
    NodesUnconfirmed {
        nodes: Vec<NodeName>,
    },
    NodeRebooted {
        node: NodeName,
    },
    NodesMissing {
        nodes: Vec<NodeName>,
    },
    PgsInactive {
        states: String,
    },
    ConfirmingCeph,
    StorageMissing {
        storage: String,
        node: NodeName,
        guest: GuestId,
    },
    BootDelay {
        node: NodeName,
    },
    GuestsStarting {
        guests: Vec<GuestId>,
    },
    /// `action` completes the sentence "pitlane cannot …".
    CallFails {
        action: String,
        error: String,
    },
}

impl ToMessage for StopWait {
    fn to_message(&self) -> Message {
        match self {
            Self::ClusterStopped => message!("the whole cluster is stopped, or is being stopped or started"),
            Self::OtherWorkUnderWay { work } => message!("{work} is under way"),
            Self::PowerOffNotAllowed => message!("pitlane may not switch nodes off: its token lacks Sys.PowerMgmt"),
            Self::DisarmingNotAllowed => message!("HA manages guests, and pitlane may not disarm it"),
            Self::NooutNotAllowed => message!("the root helper may not set Ceph's noout on all hosts"),
            Self::DisarmingNotSupported { nodes, .. } => {
                message!("HA manages guests, and cannot be disarmed before Proxmox VE 9.2 ({})", format_list(nodes))
            }
            Self::HaFrozen => {
                message!("somebody has disarmed HA in mode freeze, in which its guests cannot be stopped")
            }
            Self::HaStillArmed => message!("HA is not yet disarmed"),
            Self::HaStillDisarmed => message!("HA is not yet armed"),
            Self::WatchdogsActive { nodes } => {
                message!("HA's watchdog is active on {}, and would reset the node when quorum goes", format_list(nodes))
            }
            Self::OwnGuestOnClusterStorage { guest, storage } => {
                message!("pitlane runs in guest {guest}, whose storage {storage} stops before its node does")
            }
            Self::NodesOnlyForwarded { nodes } => {
                message!("pitlane reaches {} only through other nodes, which may be off first", format_list(nodes))
            }
            Self::NodesSilent { nodes } => message!("there is no answer from {}", format_list(nodes)),
            Self::GuestsShuttingDown { guests } => message!("the shutdown of {} is under way", name_guests(guests)),
            Self::GuestDoesNotShutDown { guest, why, .. } => message!("guest {guest} does not shut down: {why}"),
            Self::GuestCannotShutDown { guest, .. } => {
                message!("guest {guest} is paused or asleep, so it cannot shut down")
            }
            Self::TaskRunning { node, task } => message!("a task runs on {node} ({task})"),
            Self::ConfirmingIdleNodes => message!("no guest runs; a second reading has to confirm that"),
            Self::GuestsRunAgain { guests } => message!("{} must be shut down first", name_guests(guests)),
            Self::NodesShuttingDown { nodes } => message!("the shutdown of {} is under way", format_list(nodes)),
            Self::NodesStayOn { nodes } => message!("{} did not go off", format_list(nodes)),
            Self::NodesUnconfirmed { nodes } => {
                message!("{} may still run, because pitlane has not seen the shutdown", format_list(nodes))
            }
            Self::NodeRebooted { node } => message!("{node} has booted since the stop began"),
            Self::NodesMissing { nodes } => message!("the cluster lacks {}", format_list(nodes)),
            Self::PgsInactive { states } => message!("some of Ceph's placement groups are not active ({states})"),
            Self::ConfirmingCeph => message!("Ceph is active; a later reading has to show that this is no old report"),
            Self::StorageMissing { storage, node, guest } => {
                message!("storage {storage} is not active on {node}, and guest {guest} needs it")
            }
            Self::BootDelay { node } => message!("the \"Start on boot delay\" of {node} is not over"),
            Self::GuestsStarting { guests } => message!("the start of {} is under way", name_guests(guests)),
            Self::CallFails { action, error } => message!("pitlane cannot {action}: {error}"),
        }
    }
}

display_as_message!(StopWait);

impl Reason for StopWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::ClusterStopped => message!("ask again after [pitlane cluster start]"),
            Self::OtherWorkUnderWay { .. } => message!("finish or cancel it; [pitlane status] shows how"),
            Self::PowerOffNotAllowed | Self::DisarmingNotAllowed | Self::NooutNotAllowed => {
                message!("allow it with [pitlane init root@NODE --cluster-stop]")
            }
            Self::DisarmingNotSupported { started, others, .. } => describe_taking_guests_out_of_ha(started, others),
            Self::HaFrozen => message!("ask who did; [$ ha-manager crm-command arm-ha]"),
            Self::HaStillArmed => message!("HA needs about 20 seconds; if it takes longer, see [$ ha-manager status]"),
            Self::HaStillDisarmed => message!("HA needs about 20 seconds, or two minutes after a cold start"),
            Self::WatchdogsActive { .. } => message!("HA releases it ten minutes after its last guest"),
            Self::OwnGuestOnClusterStorage { .. } => message!("move its disks to a local storage"),
            Self::NodesOnlyForwarded { .. } => message!("list every node under proxmox.endpoints"),
            Self::NodesSilent { .. } => {
                message!("check the node and its API; [pitlane cluster start] takes the stop back")
            }
            Self::GuestDoesNotShutDown { guest, kind, node, .. } => message!(
                "shut it down from inside, or pull its plug on {node}: [$ {} stop {guest} --overrule-shutdown 1]",
                kind.cli_command()
            ),
            Self::GuestCannotShutDown { guest, node } => {
                message!("on {node}, wake it with [$ qm resume {guest}], or stop it")
            }
            Self::TaskRunning { .. } => message!("wait until it is done"),
            Self::GuestsRunAgain { .. } | Self::NodeRebooted { .. } => {
                message!("repeat [pitlane cluster stop] before you cut the power")
            }
            Self::NodesStayOn { .. } | Self::NodesUnconfirmed { .. } => {
                message!("look at the console, and run [$ poweroff] there before you cut the power")
            }
            Self::NodesMissing { .. } => {
                message!("switch every node on; for one that stays dead: [pitlane cluster start --without NODE]")
            }
            Self::PgsInactive { .. } => message!("see [$ ceph -s], and start the missing OSDs and a manager"),
            Self::StorageMissing { storage, .. } => {
                message!("start its server; to leave its guests off: [$ pvesm set {storage} --disable 1]")
            }
            Self::CallFails { .. } => message!("remove the cause, or do it by hand; pitlane tries again"),
            Self::GuestsShuttingDown { .. }
            | Self::ConfirmingIdleNodes
            | Self::NodesShuttingDown { .. }
            | Self::ConfirmingCeph
            | Self::BootDelay { .. }
            | Self::GuestsStarting { .. } => NOTHING_TO_DO.into(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::GuestsShuttingDown { .. }
            | Self::ConfirmingIdleNodes
            | Self::NodesShuttingDown { .. }
            | Self::ConfirmingCeph
            | Self::GuestsStarting { .. } => ResolvedBy::Itself,
            Self::HaStillArmed
            | Self::HaStillDisarmed
            | Self::WatchdogsActive { .. }
            | Self::TaskRunning { .. }
            | Self::PgsInactive { .. }
            | Self::BootDelay { .. }
            | Self::StorageMissing { .. } => ResolvedBy::Time,
            Self::ClusterStopped
            | Self::OtherWorkUnderWay { .. }
            | Self::PowerOffNotAllowed
            | Self::DisarmingNotAllowed
            | Self::NooutNotAllowed
            | Self::DisarmingNotSupported { .. }
            | Self::HaFrozen
            | Self::OwnGuestOnClusterStorage { .. }
            | Self::NodesOnlyForwarded { .. }
            | Self::NodesSilent { .. }
            | Self::GuestDoesNotShutDown { .. }
            | Self::GuestCannotShutDown { .. }
            | Self::NodesUnconfirmed { .. }
            | Self::GuestsRunAgain { .. }
            | Self::NodesStayOn { .. }
            | Self::NodeRebooted { .. }
            | Self::NodesMissing { .. }
            | Self::CallFails { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::GuestDoesNotShutDown { guest, .. } | Self::GuestCannotShutDown { guest, .. } => {
                Some(guest.to_string())
            }
            Self::NodesSilent { nodes } | Self::NodesMissing { nodes } => Some(format_list(nodes)),
            Self::StorageMissing { storage, .. } => Some(storage.clone()),
            Self::CallFails { action, .. } => Some(action.clone()),
            _ => None,
        }
    }

    fn is_omitted_from_journal(&self) -> bool {
        self.resolved_by() == ResolvedBy::Itself || matches!(self, Self::HaStillArmed | Self::HaStillDisarmed)
    }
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
