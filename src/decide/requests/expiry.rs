//! A request that waited through a crash or a full disk was meant for a cluster and a moment that are gone.

use pitlane_model::request::{REQUEST_VALID_FOR, Request};
use pitlane_model::time::{age, to_the_second};

use crate::view::View;

/// Why the request is refused for its age, if it is. One that is dated ahead has an unknown age.
pub(super) fn expired(request: &Request, view: &View) -> Option<String> {
    let asked_at = view.seen.clock.true_time(request.at);
    let distance = age(view.now, asked_at).max(age(asked_at, view.now));
    (request.ask.expires() && distance > REQUEST_VALID_FOR.0).then(|| {
        format!(
            "`{}` was stored at {} and has expired, because it was not answered within {REQUEST_VALID_FOR}; ask again if \
             it is still wanted",
            request.ask.command(),
            to_the_second(request.at),
        )
    })
}
