//! Determines whether an owed guest's ID has been given to another guest, which must be neither moved nor started.
//!
//! The evidence is the guest's kind and the nodes' tasks. A name is none, because a guest may be renamed.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, PveTask};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::Time;

use super::missing_guests::give_up_deleted_guest;
use crate::features::case_context::CaseContext;
use crate::view::Reading;

const REPLACING_TASK_KINDS: [&str; 6] = ["qmdestroy", "qmcreate", "qmrestore", "vzdestroy", "vzcreate", "vzrestore"];

/// Gives up each owed guest whose ID belongs to another guest.
pub(crate) fn give_up_replaced_guests(context: &mut CaseContext) {
    // If unknown, no guest is moved or started either.
    let Ok(cluster) = context.view.cluster() else { return };
    let is_replaced = |(id, debt): &(GuestId, &GuestDebt)| {
        cluster.guests.get(id).is_some_and(|guest| is_another_guest(context, *id, guest, debt))
    };
    let replaced: Vec<GuestId> = context.case.owed.guests_to_return().filter(is_replaced).map(|(id, _)| id).collect();
    for id in replaced {
        give_up_deleted_guest(context, id);
    }
}

fn is_another_guest(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    if guest.kind != debt.kind {
        return true;
    }
    // A recovery restores the same guest under its ID.
    if context.view.state.outages.iter().any(|outage| outage.find_restore(id).is_some()) {
        return false;
    }
    let Some(left_at) = departure_time(context, id, debt) else { return false };
    let replaces = |task: &PveTask| {
        task.guest == Some(id)
            && REPLACING_TASK_KINDS.contains(&task.kind.as_str())
            && task.started >= left_at
            && task.ended.as_ref().is_some_and(|end| end.is_success())
    };
    context.view.seen.pve.nodes.keys().any(|node| {
        let detail = context.view.node_detail(node);
        detail.is_known_and("a move or a start requires its node's tasks", |detail| detail.tasks.iter().any(replaces))
    })
}

/// When the guest left its node or was shut down. An earlier task may have created the owed guest itself.
fn departure_time(context: &CaseContext, id: GuestId, debt: &GuestDebt) -> Option<Time> {
    let steps = [StepKey::Evacuate(id), StepKey::Shutdown(id)];
    let requested_at = steps.iter().filter_map(|key| context.last_attempt(key)).map(|attempt| attempt.at).max();
    if requested_at.is_some() || debt.at == GuestLocation::OnNode {
        return requested_at;
    }
    // HA or a person moved it. If that task is too old to be listed, so is every earlier one.
    let home = context.view.node_detail(&debt.home).if_known("a later turn of the return reads the home node")?;
    let since = context.case.active_since();
    let moves = home.tasks.iter().filter(|task| task.is_migration_of(id) && task.started >= since);
    Some(moves.map(|task| task.started).min().unwrap_or(since))
}
