//! Why a guest is not running: because of pitlane, because its node went down, or because its owner stopped it.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, PowerState, PveTask};
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestDownCause, GuestWait, Wait};

use super::hung_guests::find_hung_state;
use super::owner_stops::{node_uptime_secs, was_started_since_boot};
use super::watched_guests::is_down_after_move;
use crate::features::case_context::CaseContext;
use crate::rules::guest_stops::{StopCause, find_stop_cause};
use crate::view::{DecisionView, Reading};

/// The wait for a guest that is down, with the most specific reason known.
pub(super) fn guest_down_wait(context: &CaseContext, id: GuestId, guest: &Guest) -> Wait {
    if let Some(state) = find_hung_state(context, id, guest) {
        let why = GuestDownCause::Hung(state.to_owned());
        return GuestWait::GuestDown { guest: id, kind: guest.kind, node: guest.node.clone(), why }.into();
    }
    let tasks =
        context.view.node_detail(&guest.node).for_display().map(|detail| detail.tasks.as_slice()).unwrap_or_default();
    let starts =
        |task: &&PveTask| task.guest == Some(id) && task.starts_guest() && task.started >= context.case.active_since();
    let failed = tasks.iter().filter(starts).max_by_key(|task| task.started).and_then(|task| task.ended.as_ref());
    let program = guest.kind.cli_command();
    let why = match (&guest.lock, failed.filter(|end| !end.is_success())) {
        (Some(lock), _) => {
            GuestDownCause::Locked { lock: lock.clone(), unlock_command: format!("{program} unlock {id}") }
        }
        (None, Some(end)) => GuestDownCause::StartFailed(end.status.clone()),
        (None, None) => GuestDownCause::NotStarted,
    };
    GuestWait::GuestDown { guest: id, kind: guest.kind, node: guest.node.clone(), why }.into()
}

/// Whether the guest was running when the case found it, and neither pitlane nor its owner has stopped it since.
pub(super) fn should_be_running(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let ours = debt.at.is_shut_down_by_plan();
    let wanted = !(debt.ha && guest.ha)
        || context.view.ha_rules().is_known_and("the health is unclear without the rules", |rules| {
            rules.resources.get(&id).is_some_and(|resource| resource.requested == "started")
        });
    debt.power_to_restore == PowerState::Running
        && !ours
        && wanted
        && (debt.ha && guest.ha || is_off_by_accident(context, id, &guest.node))
}

fn is_off_by_accident(context: &CaseContext, id: GuestId, node: &NodeName) -> bool {
    let cause = find_stop_cause_in_case(context, id, node)
        .or_assume(StopCause::Unexplained, "the guest is reported as down, and a restart requires this reading");
    matches!(cause, StopCause::Unexplained | StopCause::NodeWentDown)
}

pub(super) fn find_stop_cause_in_case(context: &CaseContext, id: GuestId, node: &NodeName) -> Result<StopCause, Wait> {
    find_stop_cause(id, node, context.case.active_since(), context.view)
}

/// Whether the guest's stop can be attributed to this case. A guest may also shut down by itself, which is its owner's
/// concern.
pub(super) fn is_stop_caused_by_case(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    match &debt.at {
        GuestLocation::OnNode => {
            context.last_attempt(&StepKey::MoveBack(id)).is_some()
                || has_node_rebooted(context, &guest.node)
                || was_stopped_for_failed_move(context, id, guest)
        }
        GuestLocation::Leaving { .. } | GuestLocation::Returning { .. } => true,
        GuestLocation::Away { .. } => {
            matches!(context.case.phase, Phase::Draining { .. })
                || is_down_after_move(context, id)
                || has_node_rebooted(context, &guest.node) && !was_started_since_boot(context, id, &guest.node)
        }
        GuestLocation::ShutDown | GuestLocation::Home | GuestLocation::Stays { .. } => false,
    }
}

/// Proxmox stops a container to move it, and may leave it stopped if the move fails.
fn was_stopped_for_failed_move(context: &CaseContext, id: GuestId, guest: &Guest) -> bool {
    let is_before_handover = matches!(context.case.phase, Phase::Preparing { .. } | Phase::Draining { .. });
    guest.kind == GuestKind::Lxc && is_before_handover && context.case.owed.tries.contains_key(&id)
}

/// Whether the node has booted since the case became active.
pub(super) fn has_node_rebooted(context: &CaseContext, node: &NodeName) -> bool {
    node_uptime_secs(context, node)
        .is_some_and(|up| up < age_at(context.view.now, context.case.active_since()).as_secs())
}

/// Whether a task for the guest is running on the node. Returns `false` if the node was not read in detail; a later
/// turn that reads the node sees the task.
pub(super) fn has_running_task(view: &DecisionView, id: GuestId, node: &NodeName) -> bool {
    view.node_detail(node).is_known_and("a restart or a move requires the node's tasks", |detail| {
        detail.tasks.iter().any(|task| task.is_running() && task.guest == Some(id))
    })
}

/// Whether the guest's migration from its home node still runs. A container is stopped for that whole time, and the task
/// itself unlocks and starts it on the target.
pub(super) fn is_still_migrating(view: &DecisionView, id: GuestId, debt: &GuestDebt) -> bool {
    view.node_detail(&debt.home).is_known_and("the node may have died with its migrations", |detail| {
        detail.tasks.iter().any(|task| task.is_running() && task.is_migration_of(id))
    })
}

/// Whether the guest is on a node that it was evacuated to. This is `false` for a guest that a person moved back.
/// pitlane must not start such a guest, because the technician has that machine.
pub(super) fn is_on_evacuation_target(context: &CaseContext, guest: &Guest, debt: &GuestDebt) -> bool {
    matches!(debt.at, GuestLocation::Away { .. }) && guest.node != debt.home && guest.node != context.case.node
}
