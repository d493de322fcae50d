//! Nothing acts while pitlane is paused.

use pitlane_model::observation::Observed;
use pitlane_model::request::RequestKind;
use pitlane_model::state::StoredState;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::{ActionKind, Intent, RuleScope};
use crate::requests::expiry::refusal_message_if_expired;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | Shutdown | MoveBack | Restart | Return | HaReturn | UndoStop | NodeJob | Recover
        | PutBack | Failback | RestoreTest | Power | Hold | Chore | Release => RuleScope::Checked(ensure_not_paused),
        CallOff => RuleScope::Exempt("a pause is meant to end a restore test"),
    }
}

fn ensure_not_paused(_: &Intent, view: &DecisionView) -> Result<(), Wait> {
    match paused_by(view.state, view.seen) {
        Some(by) => Err(ApprovalWait::Paused { by }.into()),
        None => Ok(()),
    }
}

/// The person or file that has paused pitlane. A pause that is requested or lifted in this turn already counts.
pub(crate) fn paused_by(state: &StoredState, observed: &Observed) -> Option<String> {
    if observed.kill_file {
        return Some("the kill file".to_owned());
    }
    let mut person = state.paused.as_ref().map(|pause| &pause.by);
    for request in state.requests.iter().filter(|request| refusal_message_if_expired(request, observed).is_none()) {
        if matches!(request.ask, RequestKind::Pause { .. }) {
            person = Some(&request.by);
        } else if request.ask == RequestKind::Resume {
            person = None;
        }
    }
    person.map(ToString::to_string)
}
