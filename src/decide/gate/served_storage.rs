//! A guest is not stopped or restarted while running guests use a storage that it serves. A failback
//! restarts no guest that serves a storage, used or not, because its offer is made without reading the users.

use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::wait::Wait;

use super::intent::{ActionKind, Intent};
use super::{RuleScope, refuse_target};
use crate::rules::cluster_needs::{find_use_of_storages_served_by_guest, storages_served_by_node_or_guests};
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | Return | HaReturn | Failback => {
            RuleScope::Checked(ensure_no_storage_is_interrupted)
        }
        NodeJob | Power => RuleScope::Exempt("the storages of a whole node are part of the check that it may stop"),
        ClusterShutdown | ForceStop | NodeOff => RuleScope::Exempt("the servers of storages are stopped last"),
        MoveBack | Restart | UndoStop | Recover | PutBack | RestoreTest | DisarmHa | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_no_storage_is_interrupted(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (id, target) in &intent.guests {
        let guest = view.listed_guest(*id)?;
        let is_shut_down = intent.kind == ActionKind::Shutdown && guest.power != PowerState::Stopped;
        if !is_shut_down && !restarts_to_migrate(guest) {
            continue;
        }
        find_use_of_storages_served_by_guest(*id, &guest.node, view).ensure_unused()?;
        if intent.kind == ActionKind::Failback
            && let Some(served) =
                storages_served_by_node_or_guests(&guest.node, view)?.iter().find(|served| served.guest == Some(*id))
        {
            refuse_target(*id, target, Some(MigrationObstacle::new(describe_restart_of_server(served.name), "")))?;
        }
    }
    Ok(())
}

pub(crate) fn restarts_to_migrate(guest: &Guest) -> bool {
    guest.kind == GuestKind::Lxc && guest.power != PowerState::Stopped
}

pub(crate) fn describe_restart_of_server(storage: &str) -> String {
    format!("it serves storage {storage}, and has to restart to move")
}
