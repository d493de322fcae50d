//! Reasons to wait: guests that cannot leave their node, or do not run.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::NOTHING_TO_DO;
use super::{BackupWait, CephWait, GuestDownCause, TargetWait, Wait};
use crate::ids::{CaseId, GuestId, NodeName};
use crate::message::{Message, message, name_guests};
use crate::observed::GuestKind;
use crate::time::Time;

/// A reason to wait that concerns guests that cannot leave their node, or do not run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum GuestWait {
    /// The guest cannot migrate. If `help` is set, it replaces the standard remedy; it may contain
    /// [`retry_command_with_case_placeholder`].
    #[says("guest {guest} cannot move: {why:stored}")]
    #[remedy(unmovable_guest_remedy(*guest, help.as_deref(), case))]
    #[prevents(HARM_OF_UNAGREED_STOP)]
    #[wait(by = Operator, obstacle = OfNode, warning = MustEndFirst, key = "{guest}")]
    Unmovable { guest: GuestId, why: String, help: Option<String> },

    /// Proxmox has locked the guest. `kind` and `node` are needed only for the unlock command in the remedy.
    #[says("guest {guest} is locked ({lock})")]
    #[remedy(guest_lock_remedy(*guest, lock, *kind, node.as_ref(), *has_no_task))]
    #[prevents(HARM_TO_OTHER_WORK)]
    #[wait(
        by = if is_unlocked_by_task(lock, *has_no_task) { ResolvedBy::Time } else { ResolvedBy::Operator },
        obstacle = Temporary,
        warning = MustEndFirst,
        key = "{guest}"
    )]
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
    #[says(
        "guest {guest} is locked ({lock}), and no task runs that would unlock it{}",
        since.map_or_else(Message::new, |since| message!(" (the last one ended {})", since))
    )]
    #[remedy(
        "when nobody works on it: [$ {} unlock {guest}], as root on {node}; then pitlane continues",
        kind.cli_command()
    )]
    #[wait(by = Operator, obstacle = GuestState, warning = MustEndFirst, key = "{guest}")]
    LockLeftBehind { guest: GuestId, lock: String, kind: GuestKind, node: NodeName, since: Option<Time> },

    /// The migration failed at its last step: the guest runs nowhere, and Proxmox keeps it locked.
    #[says("guest {guest} is paused on {node}: its migration failed in the final step")]
    #[remedy("[$ qm unlock {guest}], as root on {node}; pitlane then resumes it and continues")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    GuestFrozen { guest: GuestId, node: NodeName },

    /// The guest is off or hangs, although it ran before pitlane moved it or before its node went down.
    #[says(describe_down_guest(*guest, node, why))]
    #[remedy(down_guest_remedy(*guest, *kind, node, why, case))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    GuestDown { guest: GuestId, kind: GuestKind, node: NodeName, why: GuestDownCause },

    /// The guest crashed or hung in or just after its move to `node`, which gets no further guest until a person retries.
    #[says(describe_failed_arrival(*guest, node, *has_run_there))]
    #[remedy("read the task logs of guest {guest} and fix the cause, then [pitlane retry {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    ArrivalFailed {
        guest: GuestId,
        node: NodeName,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        has_run_there: bool,
    },

    /// The VM has lost its heartbeat after its move to `node`. It stays there, and no other guest follows it.
    #[says("guest {guest} shows no sign of life on {node}, so it stays, and no further guest is sent there")]
    #[remedy("look at the console of guest {guest}, and restart it if it hangs; or go on: [pitlane retry {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    GuestSilent { guest: GuestId, node: NodeName },

    /// The guest's traffic has ended with its move to `node`, and no other guest follows it.
    #[says("guest {guest} receives no traffic on {node}, so no further guest is sent there")]
    #[remedy("check the guest's bridge and VLAN on {node} and on its switch ports; or go on: [pitlane retry {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    GuestCutOff { guest: GuestId, node: NodeName },

    /// The guest has just moved, and is read a second time.
    #[says("pitlane looks for a sign of life of guest {guest}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    SignOfLifeAwaited { guest: GuestId },

    /// Somebody has restored the guest as `copy`, so a recovery would start a second server with its addresses.
    #[says("guest {copy} on {node} seems to be a restored copy of guest {guest}")]
    #[remedy(
        "if it takes over, [pitlane recovery done {guest}]; otherwise remove guest {copy}, or give it its own name, \
         UUID and MAC addresses"
    )]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    RestoredUnderOtherId { guest: GuestId, copy: GuestId, node: NodeName },

    #[says("a backup runs on {node}")]
    #[remedy("wait until it is done")]
    #[prevents(HARM_TO_OTHER_WORK)]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst, key = "{node}")]
    BackupRunning { node: NodeName },

    #[says(describe_foreign_move(*guest, *by_case))]
    #[remedy("wait until it is done")]
    #[prevents(HARM_TO_OTHER_WORK)]
    #[wait(by = Time, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    ForeignMove {
        guest: GuestId,
        /// Set if the mover is another case.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        by_case: Option<CaseId>,
    },

    /// Somebody else is migrating guests of other nodes.
    #[says("somebody else moves {} on other nodes", name_guests(guests))]
    #[remedy("wait until they are done; if no task runs, a lock was left behind: qm unlock ID as root")]
    // The room on a target is checked again before each move.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    ForeignMoves { guests: Vec<GuestId> },

    #[says("guest {guest} is on its way to {node}")]
    #[remedy("wait until it has arrived, and ask whoever moves it to leave this node alone")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    MovedHere { guest: GuestId, node: NodeName },

    #[says("container {guest} has to restart to move")]
    #[remedy("accept this with [pitlane approve {case}], or set containers: restart in the policy")]
    #[prevents(HARM_OF_UNAGREED_STOP)]
    // The guest is interrupted.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{guest}")]
    ContainerRestarts { guest: GuestId },

    #[says("guest {guest} will be shut down during the maintenance")]
    #[remedy("accept this with [pitlane approve {case}], or set immovable: block in the policy")]
    #[prevents(HARM_OF_UNAGREED_STOP)]
    // The guest is interrupted.
    #[wait(by = Operator, obstacle = Temporary, warning = NeedsPerson, key = "{guest}")]
    ShutsDown { guest: GuestId },

    /// The guests are off, stay on the node, and have "Start at boot".
    #[says(
        "{} starts the stopped {}, which pitlane then shuts down again",
        if *is_rebooted { "the reboot" } else { "a boot of the node" },
        name_guests(guests)
    )]
    #[remedy("switch \"Start at boot\" off in the options of each guest that has to stay off")]
    // After a reboot, a retired copy of a server would be on the network until it has shut down again. A drain alone
    // starts nothing: a person boots the node, and pitlane shuts the guest down again.
    #[wait(
        by = Operator,
        obstacle = Temporary,
        warning = if *is_rebooted { NeedsPerson } else { Harmless },
        key = "{guests:?}"
    )]
    StartsAtBoot {
        guests: Vec<GuestId>,
        /// pitlane itself reboots the node.
        is_rebooted: bool,
    },

    /// The guest was off before the case, and the node's boot has started it. `error` is set once pitlane has given up
    /// shutting it down.
    #[says(describe_guest_started_by_boot(*guest, error.as_deref()))]
    #[remedy(started_by_boot_remedy(*guest, *kind, error.is_some()))]
    #[wait(
        by = if error.is_some() { Operator } else { Itself },
        obstacle = Temporary,
        warning = MustEndFirst,
        key = if error.is_some() { format!("{guest}/failed") } else { guest.to_string() }
    )]
    StartedByBoot { guest: GuestId, kind: GuestKind, error: Option<String> },
}

const HARM_OF_UNAGREED_STOP: &str = "a guest would have been stopped, and nobody had agreed to that";

const HARM_TO_OTHER_WORK: &str =
    "somebody else's work on a guest would have been broken off, or the move would have failed at its lock";

fn describe_down_guest(guest: GuestId, node: &NodeName, why: &GuestDownCause) -> Message {
    match why {
        GuestDownCause::Hung(_) => message!("guest {guest} ran before and hangs on {node}: {why}"),
        _ => message!("guest {guest} ran before and is off on {node}: {why}"),
    }
}

fn describe_failed_arrival(guest: GuestId, node: &NodeName, has_run_there: bool) -> Message {
    if has_run_there {
        message!("guest {guest} stopped running on {node} soon after its move, so no further guest is sent there")
    } else {
        message!("guest {guest} did not arrive running on {node}, so no further guest is sent there")
    }
}

fn down_guest_remedy(
    guest: GuestId,
    kind: GuestKind,
    node: &NodeName,
    why: &GuestDownCause,
    case: CaseArgument,
) -> Message {
    match why {
        GuestDownCause::Hung(_) => message!(
            "fix the cause, then [$ qm resume {guest}], or [$ qm stop {guest}] and [$ qm start {guest}], as root on \
             {node}"
        ),
        _ => message!(
            "fix the cause, then [$ {} start {guest}], as root on {node}; or [pitlane retry {case} {guest}]",
            kind.cli_command()
        ),
    }
}

fn describe_foreign_move(guest: GuestId, by_case: Option<CaseId>) -> Message {
    match by_case {
        Some(case) => message!("case {case} is moving guest {guest}"),
        None => message!("somebody else is moving guest {guest}"),
    }
}

fn describe_guest_started_by_boot(guest: GuestId, error: Option<&str>) -> Message {
    match error {
        Some(error) => message!("guest {guest} was off before the node's boot, and does not shut down: {error:stored}"),
        None => message!("guest {guest} was off before the node's boot, and is being shut down again"),
    }
}

fn started_by_boot_remedy(guest: GuestId, kind: GuestKind, has_given_up: bool) -> Message {
    if !has_given_up {
        return NOTHING_TO_DO.into();
    }
    message!("shut it down from inside, or with [$ {} stop {guest}] as root on its node", kind.cli_command())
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
/// No task ends a hibernation, and a migration that was killed leaves its lock behind.
fn is_unlocked_by_task(lock: &str, has_no_task: bool) -> bool {
    !has_no_task && !matches!(lock, "migrate" | "suspended")
}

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
    if is_unlocked_by_task(lock, has_no_task) {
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
