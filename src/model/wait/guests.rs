//! What keeps a guest from leaving, or from running where it goes.

use crate::ids::{GuestId, NodeName};
use crate::observed::GuestKind;

macro_rules! guests {
    ([$($left:tt)*] $($before:tt)*) => { wait! { [$($left)*] $($before)*

    /// `help`: what would open a node to it, where that is not the usual advice.
    NoTarget { guest: GuestId, blockers: Vec<(NodeName, String)>, #[serde(default, skip_serializing_if = "Option::is_none")] help: Option<String> }
        about("{guest}")
        says("no node can take guest {guest} ({})", guests::each_node(blockers))
        help("{}", help.as_deref().unwrap_or("free memory or vCPUs elsewhere, or shut the guest down"));
    /// Something that the guest needs cannot be seen on its target.
    TargetInDoubt { guest: GuestId, node: NodeName, why: String, help: String }
        about("{guest}/{node}")
        says("guest {guest} may go to {node}, which {why}")
        help("{help}");
    StorageNotBack { node: NodeName, storage: String }
        about("{node}/{storage}")
        says("storage {storage} is not active on {node}, and guests need it to return")
        help("bring it back; pvesm status on {node} shows it");
    /// `help`: what would let it move, where that is not the usual advice.
    Unmovable { guest: GuestId, why: String, help: Option<String> }
        about("{guest}")
        says("guest {guest} cannot move: {why}")
        help("{}", help.as_deref().unwrap_or("detach the device, move the disk to shared storage, or shut the guest down"));
    /// `kind` and `node` are for the command that unlocks it.
    GuestLocked { guest: GuestId, lock: String, kind: Option<GuestKind>, node: Option<NodeName> }
        about("{guest}")
        says("guest {guest} is locked ({lock})")
        help("{}", guests::unlock(*guest, lock, *kind, node.as_ref()));
    /// Locked, and no task runs that would unlock it. `since`: when the last task of the guest ended.
    LockLeftBehind { guest: GuestId, lock: String, kind: GuestKind, node: NodeName, since: Option<Time> }
        about("{guest}")
        says(
            "guest {guest} is locked ({lock}), and no task runs that would unlock it{}",
            since.map_or_else(String::new, |since| format!(" (the last one ended {})", format_timestamp(since)))
        )
        help("when nobody works on it: {} unlock {guest}, as root on {node}; then pitlane goes on", kind.cli_command());
    /// Its migration broke off at the last moment: it runs nowhere, and Proxmox keeps it locked.
    GuestFrozen { guest: GuestId, node: NodeName }
        about("{guest}")
        says("guest {guest} stands still on {node}: its migration broke off at the last moment")
        help("qm unlock {guest}, as root on {node}; pitlane then wakes it and goes on");
    /// It ran before pitlane moved it, or before its node went down, and is off.
    GuestDown { guest: GuestId, kind: GuestKind, node: NodeName, why: String }
        about("{guest}")
        says("guest {guest} ran before and is off on {node}: {why}")
        help("mend the cause, then {} start {guest}, as root on {node}; or pitlane retry CASE {guest}", kind.cli_command());
    BackupRunning { node: NodeName }
        about("{node}")
        says("a backup runs on {node}")
        help("wait until it is done");
    ForeignMove { guest: GuestId }
        about("{guest}")
        says("somebody else is moving guest {guest}")
        help("wait until it is done");
    /// Guests elsewhere, not moved by pitlane.
    ForeignMoves { guests: Vec<GuestId> }
        says("somebody else moves {} on other nodes", words::format_guest_ids(guests))
        help("wait until they are done; if no task runs, a lock was left behind: qm unlock ID as root");
    MovedHere { guest: GuestId, node: NodeName }
        about("{guest}")
        says("guest {guest} is on its way to {node}")
        help("wait until it has arrived, and ask whoever moves it to leave this node alone");
    ContainerRestarts { guest: GuestId }
        about("{guest}")
        says("container {guest} has to restart to move")
        help("know this before you approve a drain, or set containers: restart in the policy");
    ShutsDown { guest: GuestId }
        about("{guest}")
        says("guest {guest} cannot move and will be shut down for the time of the work")
        help("know this before you approve a drain, or set immovable: block in the policy");
    /// On storage that the nodes do not share, and our rights do not show whether others have it.
    HookscriptNeeded { script: String, guests: Vec<GuestId> }
        about("{script}/{guests:?}")
        says("the hook script {script} must be on every node: where it is missing, {} cannot start", words::format_guest_ids(guests))
        help("see that each node has it, or put it on shared storage; hookscripts_everywhere: true in the policy says that they have it");
    UnlikeProcessor { guest: GuestId, node: NodeName, why: String }
        about("{guest}/{node}")
        says("guest {guest} sees its node's own processor, and HA may move it to {node}, which is another one ({why})")
        help("give guest {guest} a named processor model that both have, or an HA rule without {node}");
    OtherProcessor { guests: Vec<GuestId> }
        about("{guests:?}")
        says(
            "{} with cpu: host will run on another model of processor, which has all features of this one",
            words::format_guest_ids(guests)
        )
        help("know the risk, or give them a named processor model (qm set ID --cpu)");
    /// `node`: their home.
    HomeIsOlder { node: NodeName, guests: Vec<GuestId> }
        about("{guests:?}")
        says("{} will run on a newer Proxmox, and cannot come back to {node} while running", words::format_guest_ids(guests))
        help("upgrade {node} during the work, or know that they stay where they are");
    /// Where they go has processor features that their home lacks.
    NoWayHome { guests: Vec<GuestId> }
        about("{guests:?}")
        says(
            "{} with cpu: host may not come home while running: a processor elsewhere has more features than this one",
            words::format_guest_ids(guests)
        )
        help("know that they stay there until they are shut down, or give them a named processor model");

    } };
}

/// `pve1: vCPUs; pve3: memory: 12 MiB short`.
pub(super) fn each_node(blockers: &[(NodeName, String)]) -> String {
    blockers.iter().map(|(node, why)| format!("{node}: {why}")).collect::<Vec<_>>().join("; ")
}

/// Only a migration leaves its lock behind; every other lock goes with its task.
pub(super) fn unlock(guest: GuestId, lock: &str, kind: Option<GuestKind>, node: Option<&NodeName>) -> String {
    if lock != "migrate" {
        return "wait until it is done".to_owned();
    }
    let place = node.map_or_else(|| "its node".to_owned(), NodeName::to_string);
    let program = kind.unwrap_or(GuestKind::Qemu).cli_command();
    format!(
        "only when neither {place} nor another member runs a migration of guest {guest} (task lists): {program} unlock {guest}, as root on {place}; then pitlane goes on"
    )
}
