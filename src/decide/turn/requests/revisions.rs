//! Says for each request which facts it depends on, and refuses it if the person saw others.

use pitlane_model::case::Case;
use pitlane_model::message::Message;
use pitlane_model::pause::OperatorPause;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::revision::{FactTopic, LastDecision, SubjectFacts};

use super::find_case_of_node;
use crate::features::case_context::CaseContext;
use crate::features::recovery::{OutageTracker, facts_of_recovery_request};
use crate::features::rounds::{RoundSet, facts_of_round_request, facts_of_waiver};
use crate::view::DecisionView;

/// What requests can change, as the earlier requests of this turn have left it.
pub(crate) struct RequestSubjects<'t, 'a> {
    pub cases: &'t [CaseContext<'a>],
    pub rounds: &'t RoundSet<'a>,
    pub outages: &'t OutageTracker<'a>,
    pub pause: Option<&'t OperatorPause>,
    pub view: &'a DecisionView<'a>,
}

/// # Errors
/// What has changed since the person looked.
pub(super) fn ensure_subject_unchanged(request: &OperatorRequest, subjects: &RequestSubjects) -> Result<(), Message> {
    // A revision is a digest of the facts that a page showed. A request without one has nothing to compare.
    let Some(shown) = &request.revision else { return Ok(()) };
    facts_of_request(&request.ask, subjects).map_or(Ok(()), |facts| facts.ensure_unchanged(Some(shown)))
}

/// `None` if the request only stops or adds something, or if its subject is gone, which refuses it anyway.
fn facts_of_request(kind: &RequestKind, subjects: &RequestSubjects) -> Option<SubjectFacts> {
    use FactTopic::{Approval, Identity, Phase, Timing};
    let facts_of_case = |id, topics: &[FactTopic]| {
        subjects
            .cases
            .iter()
            .find(|context| context.case.id == id)
            .map(|context| context.case.facts().limited_to(topics))
    };

    match kind {
        RequestKind::Drain { node, .. } | RequestKind::Schedule { node, .. } => Some(
            Case::facts_of_node(node, find_case_of_node(node, subjects.cases)).limited_to(&[Identity, Phase, Timing]),
        ),
        RequestKind::Proceed { case, .. } => facts_of_case(*case, &[Phase, Timing])
            .or_else(|| facts_of_waiver(*case, subjects.rounds))
            .map(|facts| facts.with_objections(*case, &subjects.view.state.answers)),
        // The request names the plan itself.
        RequestKind::Approve { case, .. } => facts_of_case(*case, &[Timing]),
        // Only a page of work that has not begun sends a revision. The form that stops running work sends none.
        RequestKind::Abort { case, .. } => facts_of_case(*case, &[Approval, Timing]),
        RequestKind::Done { case, .. }
        | RequestKind::ApproveInPlace { case }
        | RequestKind::Retire { case, .. }
        | RequestKind::Accept { case, .. }
        | RequestKind::Heal { case } => facts_of_case(*case, &[Phase]),
        RequestKind::Resume => Some(OperatorPause::facts_of(subjects.pause)),
        RequestKind::Round(request) => facts_of_round_request(request, subjects.rounds),
        RequestKind::Recovery(request) => facts_of_recovery_request(request, &subjects.outages.outages, subjects.view),
        // An answer names the newest message that its author saw, and the conversation compares that.
        RequestKind::Conversation { .. } => None,
        RequestKind::Note { .. }
        | RequestKind::Retry { .. }
        | RequestKind::Vendor { .. }
        | RequestKind::Cluster(_)
        | RequestKind::Pause { .. } => None,
    }
}

/// Remembers who decided, so that the refusal of an older request can name them.
pub(super) fn record_decision(request: &OperatorRequest, case: &mut Case) {
    use RequestKind::{Conversation, Note, Retry, Vendor};
    if !matches!(request.ask, Note { .. } | Conversation { .. } | Retry { .. } | Vendor { .. }) {
        case.last_decision = Some(LastDecision { by: request.by.clone(), at: request.at });
    }
}
