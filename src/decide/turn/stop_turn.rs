//! The turn while the whole cluster is stopped, or an order to stop or start it is unanswered. It does nothing else: no
//! fault opens a case, no case or rolling update goes on, and a node that is off is no outage.

use pitlane_model::cluster_stop::{ClusterRequest, StopPhase};
use pitlane_model::message::message;
use pitlane_model::record::Record;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::Period;

use super::cluster_turn::DecidedTurn;
use super::requests::{apply_pause_request, record_reply};
use crate::features::cluster_stop::{
    StopRecords, advance_cluster_stop, awaits_readings, page_if_refused_with_deadline,
};
use crate::features::notices::save_needs;
use crate::gate::ClearedActions;
use crate::rules::shared_budgets::wanted_budget_slots;
use crate::view::{DecisionView, refusal_message_if_expired};

/// Each rank of guests and each group of nodes waits for a turn, while guests are down or a battery runs out.
const TURN_INTERVAL: Period = Period::secs(2);

/// How much the turn may do.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum StopTurnScope {
    Look,
    Requests,
    Work,
}

pub(crate) fn decide_stop_turn(scope: StopTurnScope, view: &DecisionView) -> DecidedTurn {
    let mut decision = TurnDecision::default();
    let mut actions = ClearedActions::default();
    let mut records = StopRecords::from_view(view);

    if scope >= StopTurnScope::Requests {
        // A later request must not overtake an order that waits for its readings.
        for request in view.state.requests.iter().take_while(|request| !awaits_readings(request, view)) {
            answer_request(request, &mut records, view, &mut decision);
        }
    }

    let mut is_resting = false;
    if let Some(stop) = records.stop_in_force() {
        advance_cluster_stop(stop, (scope == StopTurnScope::Work).then_some(&mut actions), view, &mut decision);
        is_resting = matches!(stop.phase, StopPhase::Stopped | StopPhase::Interrupted { .. });
        save_needs(view, &mut decision);
    } else {
        // The needs of other work stay as they are, because this turn has not looked at them.
        let raised = std::mem::take(&mut decision.needs);
        decision.records.extend(raised.iter().map(Record::to_write));
    }
    records.save_changes(view, &mut decision);
    actions.record_in(&mut decision);
    decision.places = wanted_budget_slots(&decision, view);

    let has_open_request = view.state.requests.len() > decision.replies.len();
    decision.pace = if is_resting && !has_open_request { view.rules.limits.turn_busy } else { TURN_INTERVAL };
    DecidedTurn { decision, actions }
}

fn answer_request(
    request: &OperatorRequest,
    records: &mut StopRecords,
    view: &DecisionView,
    decision: &mut TurnDecision,
) {
    let result = match &request.ask {
        _ if let Some(why) = refusal_message_if_expired(request, view.seen) => Err(why),
        RequestKind::Cluster(ClusterRequest::Stop(options)) => records
            .order_stop(request, *options, view, decision)
            .inspect_err(|why| page_if_refused_with_deadline(*options, why, view, decision)),
        RequestKind::Cluster(ClusterRequest::Start { without }) => {
            records.order_start(request, without, view, decision)
        }
        RequestKind::Pause { .. } | RequestKind::Resume => apply_pause_request(request, view, decision),
        // The next ordinary turn answers it.
        _ if records.stop_in_force().is_none() => return,
        _ => Err(message!("the cluster is stopped; ask again after [pitlane cluster start]")),
    };
    record_reply(request, result, view, decision);
}
