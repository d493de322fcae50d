//! Which requests are too old to be applied. If a crash or a full disk delayed a request, the cluster may have changed
//! since the operator made it.

use pitlane_model::message::{Message, message};
use pitlane_model::observation::Observed;
use pitlane_model::request::{OperatorRequest, REQUEST_VALID_FOR};
use pitlane_model::time::age_at;

/// Returns the refusal for an expired request. A request dated in the future has an unknown age and expires too.
pub(crate) fn refusal_message_if_expired(request: &OperatorRequest, observed: &Observed) -> Option<Message> {
    let asked_at = observed.clock.corrected_time(request.at);
    let distance = age_at(observed.at, asked_at).max(age_at(asked_at, observed.at));
    (request.ask.has_expiry() && distance > REQUEST_VALID_FOR.0).then(|| {
        message!(
            "`{}` was stored at {} and has expired, because it was not answered within {REQUEST_VALID_FOR}; ask again if \
             it is still wanted",
            request.ask.cli_command(),
            request.at
        )
    })
}
