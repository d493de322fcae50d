//! Who has paused pitlane, with the requests of this turn.

use pitlane_model::observation::Observed;
use pitlane_model::pause::{OperatorPause, PauseReason};
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::state::StoredState;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::request_expiry::refusal_message_if_expired;

pub(crate) fn add_pause(in_force: Option<OperatorPause>, request: &OperatorRequest, reason: &str) -> OperatorPause {
    OperatorPause::add_to(in_force, PauseReason { by: request.by.clone(), at: request.at, reason: reason.to_owned() })
}

/// The pause as it stands once this turn's requests are answered.
pub(crate) fn pause_after_requests(state: &StoredState, observed: &Observed) -> Option<OperatorPause> {
    let requests = state.requests.iter().filter(|request| refusal_message_if_expired(request, observed).is_none());
    requests.fold(state.paused.clone(), |pause, request| match &request.ask {
        RequestKind::Pause { reason } => Some(add_pause(pause, request, reason)),
        RequestKind::Resume => {
            // A request to resume is refused if the pause has changed since its sender saw it.
            let is_refused =
                OperatorPause::facts_of(pause.as_ref()).ensure_unchanged(request.revision.as_ref()).is_err();
            pause.filter(|_| is_refused)
        }
        _ => pause,
    })
}

/// `by` is the result of [`paused_by`].
pub(crate) fn pause_wait(by: &str, observed: &Observed) -> Wait {
    ApprovalWait::Paused { by: by.to_owned(), kill_files: observed.kill_files.clone() }.into()
}

/// The person or file that has paused pitlane. A pause that is requested or lifted in this turn already counts.
pub(crate) fn paused_by(state: &StoredState, observed: &Observed) -> Option<String> {
    if observed.kill_file {
        return Some("the kill file".to_owned());
    }
    pause_after_requests(state, observed).map(|pause| pause.by.to_string())
}
