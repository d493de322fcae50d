//! Reasons to wait: guests that cannot leave their node, or do not run.

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use super::{BackupWait, CephWait, GuestDownCause, ResolvedBy, TargetWait, Wait};
use crate::ids::{CaseId, GuestId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message, name_guests};
use crate::observed::GuestKind;
use crate::time::Time;

/// A reason to wait that concerns guests that cannot leave their node, or do not run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestWait {
    /// The guest cannot migrate. If `help` is set, it replaces the standard remedy; it may contain
    /// [`retry_command_with_case_placeholder`].
    Unmovable {
        guest: GuestId,
        why: String,
        help: Option<String>,
    },
    /// Proxmox has locked the guest. `kind` and `node` are needed only for the unlock command in the remedy.
    GuestLocked {
        guest: GuestId,
        lock: String,
        kind: Option<GuestKind>,
        node: Option<NodeName>,
        /// The node's tasks were read, and none of them would unlock the guest.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        has_no_task: bool,
    },
    /// No running task will unlock the guest. `since` is when the guest's last task ended.
    LockLeftBehind {
        guest: GuestId,
        lock: String,
        kind: GuestKind,
        node: NodeName,
        since: Option<Time>,
    },
    /// The migration failed at its last step: the guest runs nowhere, and Proxmox keeps it locked.
    GuestFrozen {
        guest: GuestId,
        node: NodeName,
    },
    /// The guest is off or hangs, although it ran before pitlane moved it or before its node went down.
    GuestDown {
        guest: GuestId,
        kind: GuestKind,
        node: NodeName,
        why: GuestDownCause,
    },
    /// The guest crashed or hung in its move to `node`, which gets no further guest until a person retries.
    ArrivalFailed {
        guest: GuestId,
        node: NodeName,
    },
    /// The VM has lost its heartbeat after its move to `node`. It stays there, and no other guest follows it.
    GuestSilent {
        guest: GuestId,
        node: NodeName,
    },
    /// The guest has just moved, and is read a second time.
    SignOfLifeAwaited {
        guest: GuestId,
    },
    /// Somebody has restored the guest as `copy`, so a recovery would start a second server with its addresses.
    RestoredUnderOtherId {
        guest: GuestId,
        copy: GuestId,
        node: NodeName,
    },
    BackupRunning {
        node: NodeName,
    },
    ForeignMove {
        guest: GuestId,
        /// Set if the mover is another case.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        by_case: Option<CaseId>,
    },
    /// Somebody else is migrating guests of other nodes.
    ForeignMoves {
        guests: Vec<GuestId>,
    },
    MovedHere {
        guest: GuestId,
        node: NodeName,
    },
    ContainerRestarts {
        guest: GuestId,
    },
    ShutsDown {
        guest: GuestId,
    },
    /// The guests are off, stay on the node, and have "Start at boot".
    StartsAtBoot {
        guests: Vec<GuestId>,
        /// pitlane itself reboots the node.
        is_rebooted: bool,
    },
    /// The guest was off before the case, and the node's boot has started it. `error` is set once pitlane has given up
    /// shutting it down.
    StartedByBoot {
        guest: GuestId,
        kind: GuestKind,
        error: Option<String>,
    },
}

impl ToMessage for GuestWait {
    fn to_message(&self) -> Message {
        match self {
            Self::Unmovable { guest, why, .. } => message!("guest {guest} cannot move: {why:stored}"),
            Self::GuestLocked { guest, lock, .. } => message!("guest {guest} is locked ({lock})"),
            Self::LockLeftBehind { guest, lock, since, .. } => message!(
                "guest {guest} is locked ({lock}), and no task runs that would unlock it{}",
                since.map_or_else(Message::new, |since| message!(" (the last one ended {})", since))
            ),
            Self::GuestFrozen { guest, node } => {
                message!("guest {guest} is paused on {node}: its migration failed in the final step")
            }
            Self::ArrivalFailed { guest, node } => {
                message!("guest {guest} did not arrive running on {node}, so no further guest is sent there")
            }
            Self::GuestSilent { guest, node } => {
                message!(
                    "guest {guest} shows no sign of life on {node}, so it stays, and no further guest is sent there"
                )
            }
            Self::SignOfLifeAwaited { guest } => message!("pitlane looks for a sign of life of guest {guest}"),
            Self::GuestDown { guest, node, why: why @ GuestDownCause::Hung(_), .. } => {
                message!("guest {guest} ran before and hangs on {node}: {why}")
            }
            Self::GuestDown { guest, node, why, .. } => {
                message!("guest {guest} ran before and is off on {node}: {why}")
            }
            Self::RestoredUnderOtherId { guest, copy, node } => {
                message!("guest {copy} on {node} seems to be a restored copy of guest {guest}")
            }
            Self::BackupRunning { node } => message!("a backup runs on {node}"),
            Self::ForeignMove { guest, by_case: Some(case) } => message!("case {case} is moving guest {guest}"),
            Self::ForeignMove { guest, by_case: None } => message!("somebody else is moving guest {guest}"),
            Self::ForeignMoves { guests } => {
                message!("somebody else moves {} on other nodes", name_guests(guests))
            }
            Self::MovedHere { guest, node } => message!("guest {guest} is on its way to {node}"),
            Self::ContainerRestarts { guest } => message!("container {guest} has to restart to move"),
            Self::ShutsDown { guest } => {
                message!("guest {guest} will be shut down during the maintenance")
            }
            Self::StartsAtBoot { guests, is_rebooted } => message!(
                "{} starts the stopped {}, which pitlane then shuts down again",
                if *is_rebooted { "the reboot" } else { "a boot of the node" },
                name_guests(guests)
            ),
            Self::StartedByBoot { guest, error: None, .. } => {
                message!("guest {guest} was off before the node's boot, and is being shut down again")
            }
            Self::StartedByBoot { guest, error: Some(error), .. } => {
                message!("guest {guest} was off before the node's boot, and does not shut down: {error:stored}")
            }
        }
    }
}

display_as_message!(GuestWait);

impl Reason for GuestWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::Unmovable { guest, help, .. } => unmovable_guest_remedy(*guest, help.as_deref(), case),
            Self::GuestLocked { guest, lock, kind, node, has_no_task } => {
                guest_lock_remedy(*guest, lock, *kind, node.as_ref(), *has_no_task)
            }
            Self::LockLeftBehind { guest, kind, node, .. } => message!(
                "when nobody works on it: [$ {} unlock {guest}], as root on {node}; then pitlane continues",
                kind.cli_command()
            ),
            Self::GuestFrozen { guest, node } => {
                message!("[$ qm unlock {guest}], as root on {node}; pitlane then resumes it and continues")
            }
            Self::ArrivalFailed { guest, .. } => {
                message!("read the task logs of guest {guest} and fix the cause, then [pitlane retry {case}]")
            }
            Self::GuestSilent { guest, .. } => {
                message!(
                    "look at the console of guest {guest}, and restart it if it hangs; or go on: [pitlane retry {case}]"
                )
            }
            Self::SignOfLifeAwaited { .. } => NOTHING_TO_DO.into(),
            Self::GuestDown { guest, node, why: GuestDownCause::Hung(_), .. } => message!(
                "fix the cause, then [$ qm resume {guest}], or [$ qm stop {guest}] and [$ qm start {guest}], as root on {node}"
            ),
            Self::GuestDown { guest, kind, node, .. } => message!(
                "fix the cause, then [$ {} start {guest}], as root on {node}; or [pitlane retry {case} {guest}]",
                kind.cli_command()
            ),
            Self::RestoredUnderOtherId { guest, copy, .. } => message!(
                "if it takes over, [pitlane recovery done {guest}]; otherwise remove guest {copy}, or give it its own \
                 name, UUID and MAC addresses"
            ),
            Self::BackupRunning { .. } | Self::ForeignMove { .. } => message!("wait until it is done"),
            Self::ForeignMoves { .. } => {
                message!("wait until they are done; if no task runs, a lock was left behind: qm unlock ID as root")
            }
            Self::MovedHere { .. } => {
                message!("wait until it has arrived, and ask whoever moves it to leave this node alone")
            }
            Self::ContainerRestarts { .. } => {
                message!("accept this with [pitlane approve {case}], or set containers: restart in the policy")
            }
            Self::ShutsDown { .. } => {
                message!("accept this with [pitlane approve {case}], or set immovable: block in the policy")
            }
            Self::StartsAtBoot { .. } => {
                message!("switch \"Start at boot\" off in the options of each guest that has to stay off")
            }
            Self::StartedByBoot { error: None, .. } => NOTHING_TO_DO.into(),
            Self::StartedByBoot { guest, kind, .. } => message!(
                "shut it down from inside, or with [$ {} stop {guest}] as root on its node",
                kind.cli_command()
            ),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::BackupRunning { .. } | Self::ForeignMove { .. } => ResolvedBy::Time,
            Self::SignOfLifeAwaited { .. } | Self::StartedByBoot { error: None, .. } => ResolvedBy::Itself,
            Self::Unmovable { .. }
            | Self::GuestLocked { .. }
            | Self::LockLeftBehind { .. }
            | Self::GuestFrozen { .. }
            | Self::GuestDown { .. }
            | Self::ArrivalFailed { .. }
            | Self::GuestSilent { .. }
            | Self::RestoredUnderOtherId { .. }
            | Self::ForeignMoves { .. }
            | Self::MovedHere { .. }
            | Self::ContainerRestarts { .. }
            | Self::ShutsDown { .. }
            | Self::StartsAtBoot { .. }
            | Self::StartedByBoot { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::ForeignMove { guest, .. }
            | Self::ContainerRestarts { guest }
            | Self::ShutsDown { guest }
            | Self::Unmovable { guest, .. }
            | Self::GuestLocked { guest, .. }
            | Self::LockLeftBehind { guest, .. }
            | Self::GuestFrozen { guest, .. }
            | Self::GuestDown { guest, .. }
            | Self::ArrivalFailed { guest, .. }
            | Self::GuestSilent { guest, .. }
            | Self::RestoredUnderOtherId { guest, .. }
            | Self::MovedHere { guest, .. } => Some(guest.to_string()),
            Self::BackupRunning { node } => Some(node.to_string()),
            Self::StartsAtBoot { guests, .. } => Some(format!("{guests:?}")),
            Self::StartedByBoot { guest, error: None, .. } => Some(guest.to_string()),
            Self::StartedByBoot { guest, .. } => Some(format!("{guest}/failed")),
            Self::ForeignMoves { .. } | Self::SignOfLifeAwaited { .. } => None,
        }
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::SignOfLifeAwaited { .. })
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::Unmovable { .. } | Self::ContainerRestarts { .. } | Self::ShutsDown { .. } => {
                "a guest would have been stopped, and nobody had agreed to that"
            }
            Self::GuestLocked { .. } | Self::BackupRunning { .. } | Self::ForeignMove { .. } => {
                "somebody else's work on a guest would have been broken off, or the move would have failed at its lock"
            }
            _ => return None,
        })
    }
}

impl Wait {
    /// Whether this names a restart or shutdown that the policy allows. It is always shown, but is not a warning.
    pub fn is_planned_downtime(&self) -> bool {
        matches!(self, Wait::Guest(GuestWait::ContainerRestarts { .. } | GuestWait::ShutsDown { .. }))
    }

    /// The word that introduces this entry of a plan's `warnings`.
    pub fn label_in_plan(&self) -> &'static str {
        if self.is_planned_downtime() { "Downtime" } else { "Warning" }
    }

    /// Whether this warning comes and goes by itself. Such a warning is in the verdict but not in the approved plan.
    /// Otherwise every change of load, or migration by somebody else, would invalidate the approval.
    pub fn is_transient_warning(&self) -> bool {
        matches!(
            self,
            Wait::Guest(GuestWait::ForeignMoves { .. })
                | Wait::Backup(BackupWait::BoundJobMissed { .. })
                | Wait::Ceph(CephWait::PgsMisplaced { .. })
                | Wait::Target(TargetWait::TargetsOverloaded { .. })
        )
    }
}

/// The remedy for a guest that cannot migrate: `help` with the case number filled in, or else the standard remedy. The
/// placeholder `CASE` is replaced only inside the retry command, so a name that contains `CASE` stays intact.
fn unmovable_guest_remedy(guest: GuestId, stored_remedy: Option<&str>, case: CaseArgument) -> Message {
    let Some(stored_remedy) = stored_remedy else {
        return message!("detach the device, move the disk to shared storage, or shut the guest down");
    };
    match stored_remedy.split_once(&retry_command_with_case_placeholder(guest)) {
        Some((before, after)) => message!("{before}{}{after}", format_retry_command(case, guest)),
        None => stored_remedy.into(),
    }
}

/// The command that retries a guest, for the stored `help` of [`GuestWait::Unmovable`]. The case
/// number is filled in when the remedy is shown.
pub fn retry_command_with_case_placeholder(guest: GuestId) -> String {
    format_retry_command(CaseArgument::Placeholder, guest).into()
}

fn format_retry_command(case: CaseArgument, guest: GuestId) -> Message {
    message!("[pitlane retry {case} {guest}]")
}

/// The remedy for a locked guest. A migration's task may run on another node, so `has_no_task` does not settle its lock.
fn guest_lock_remedy(
    guest: GuestId,
    lock: &str,
    kind: Option<GuestKind>,
    node: Option<&NodeName>,
    has_no_task: bool,
) -> Message {
    if lock == "suspended" {
        return message!("it is hibernated: resume guest {guest} in Proxmox; then pitlane continues");
    }
    if lock != "migrate" && !has_no_task {
        return message!("wait until it is done");
    }

    let place = node.map_or_else(|| message!("its node"), Message::from);
    let program = kind.unwrap_or(GuestKind::Qemu).cli_command();
    if lock != "migrate" {
        return message!(
            "no task runs that would unlock it. When nobody works on it: [$ {program} unlock {guest}], as root on {place}"
        );
    }
    message!(
        "only when neither {place} nor another node runs a migration of guest {guest} (task lists): [$ {program} unlock \
         {guest}], as root on {place}; then pitlane continues"
    )
}
