//! The facts that each request about a round or a schedule depends on.

use pitlane_model::ids::{CaseId, Person};
use pitlane_model::revision::{FactTopic, LastDecision, SubjectFacts};
use pitlane_model::rounds::RoundRequest;

use super::announcement::is_request_to_proceed_for_round;
use super::round_set::RoundSet;
use super::round_turn::RoundContext;

/// `None` if the request cannot undo another decision, or if its round is over, which refuses it anyway.
pub(crate) fn facts_of_round_request(request: &RoundRequest, rounds: &RoundSet) -> Option<SubjectFacts> {
    use FactTopic::{Approval, Halts, Identity, Node, Phase, Timing};
    let facts_of_round = |name: &str, topics: &[FactTopic]| {
        let context = rounds.all().find(|context| context.round.has_name_or_key(name))?;
        Some(context.round.facts().limited_to(topics))
    };

    match request {
        // The request names the plan itself.
        RoundRequest::Approve { round, .. } => facts_of_round(round, &[Identity, Timing]),
        RoundRequest::Reschedule { round, .. } => facts_of_round(round, &[Identity, Timing, Approval]),
        RoundRequest::Resume { round, .. } => facts_of_round(round, &[Identity, Phase, Halts]),
        // The job starts, or the guests return, although the update is paused. So the sender must have seen every pause.
        RoundRequest::Again { round, node } | RoundRequest::Skip { round, node, .. } => {
            facts_of_round(round, &[Identity, Phase, Halts, Node(node.clone())])
        }
        RoundRequest::SaveSchedule { schedule } => Some(rounds.schedules.facts_of_schedule(schedule.name())),
        RoundRequest::RemoveSchedule { name } => Some(rounds.schedules.facts_of_schedule(name)),
        // These only make a plan, which replaces no decision.
        RoundRequest::Start { .. } | RoundRequest::Replan { .. } => None,
        // These only stop something.
        RoundRequest::Pause { .. } | RoundRequest::Stop { .. } => None,
    }
}

/// What going on without the customers' answers depends on, apart from those answers.
pub(crate) fn facts_of_waiver(announcement: CaseId, rounds: &RoundSet) -> Option<SubjectFacts> {
    let context = rounds.all().find(|context| is_request_to_proceed_for_round(context, announcement, false))?;
    Some(context.round.facts().limited_to(&[FactTopic::Identity, FactTopic::Timing]))
}

/// Remembers who decided, so that the refusal of an older request can name them.
pub(super) fn record_decision(context: &mut RoundContext, operator: &Person) {
    context.round.last_decision = Some(LastDecision { by: operator.clone(), at: context.view.now });
}
