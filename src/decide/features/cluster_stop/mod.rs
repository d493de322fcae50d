//! Stops the whole cluster for power work, and starts it again.
//!
//! The stop disarms HA, sets `noout`, shuts the guests down and switches the nodes off. The start undoes that in reverse.
//! Each turn derives the next calls from what the nodes themselves report, so it can begin in any state.

mod context;
mod deadline;
mod evidence;
mod flags;
mod guest_starts;
mod guest_stops;
mod notices;
mod plan;
mod power_off;
mod requests;
mod start;
mod start_obstacles;
mod stop;
mod stopped;

use std::time::Duration;

use context::StopContext;
pub(crate) use evidence::plan_installation_reads;
pub(crate) use notices::page_if_refused_with_deadline;
use pitlane_model::cluster_stop::{ClusterRequest, ClusterStop, StopPhase};
use pitlane_model::observation::WholeClusterReads;
use pitlane_model::request::RequestKind;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::wait::Wait;
pub use plan::preview_cluster_stop;
pub(crate) use requests::{StopRecords, awaits_readings};

use crate::gate::ClearedActions;
use crate::view::{DecisionView, pause_wait};

/// How long after a node's boot its OSDs and storages are waited for. Disks die at power cycles.
const DISK_START_TIME: Duration = Duration::from_secs(300);

/// What the next turn has to read for a stop. `None` if none is in force or requested, so that other work goes on.
pub(crate) fn plan_stop_reads(state: &StoredState) -> Option<WholeClusterReads> {
    let requests = || state.requests.iter().map(|request| &request.ask);
    let is_requested = requests().any(|ask| matches!(ask, RequestKind::Cluster(_)));
    if state.stop_in_force().is_none() && !is_requested {
        return None;
    }

    Some(WholeClusterReads {
        for_plan: requests().any(|ask| matches!(ask, RequestKind::Cluster(ClusterRequest::Stop(_)))),
        for_start: state.stop_in_force().is_some_and(|stop| matches!(stop.phase, StopPhase::Starting { .. })),
    })
}

/// Takes the next steps of a stop that is in force. Without `actions`, it only looks whether a stopped cluster is idle.
pub(crate) fn advance_cluster_stop(
    stop: &mut ClusterStop,
    actions: Option<&mut ClearedActions>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let mut context = StopContext::new(stop, view, decision);
    let Some(actions) = actions else {
        if context.stop.phase == StopPhase::Stopped {
            evidence::note_node_evidence(&mut context);
            let result = stopped::ensure_cluster_stays_idle(&context);
            context.finish_turn(result);
        } else if context.stop.is_paused() && view.name_of_pausing_person_or_file().is_none() {
            // The command that goes on with the stop would give up on a pause that has ended.
            context.finish_turn(Ok(()));
        }
        return;
    };

    context.store_call_outcomes();
    let result = advance_phase(&mut context);
    actions.stop_calls.append(&mut context.calls);
    context.finish_turn(result);
    notices::add_stop_notices(stop, view, decision);
}

fn advance_phase(context: &mut StopContext) -> Result<(), Wait> {
    let is_at_work = context.stop.is_going_down() || matches!(context.stop.phase, StopPhase::Starting { .. });
    if is_at_work && let Some(by) = context.view.name_of_pausing_person_or_file() {
        return Err(pause_wait(&by, context.view.seen));
    }
    stop::end_stop_if_outdated(context);
    evidence::note_node_evidence(context);
    stopped::end_stop_if_undone(context);

    match context.stop.phase.clone() {
        StopPhase::Stopping { idle_since } => stop::advance_stop(context, idle_since),
        StopPhase::PoweringOff { is_all_at_once } => stop::advance_power_off(context, is_all_at_once),
        StopPhase::Stopped => stopped::ensure_cluster_stays_idle(context),
        StopPhase::Starting { without, .. } => start::advance_start(context, &without),
        StopPhase::Interrupted { .. } | StopPhase::Started => Ok(()),
    }
}
