//! A router that can be replaced while it serves. After a configuration reload, the new tokens and policies apply to
//! the next request, even on connections that are already open.
//!
//! The caller builds the new router from the new configuration; this module only swaps it in.

use axum::Router;
use axum::extract::Request;
use tokio::sync::watch;
use tower::ServiceExt;

/// The handle through which the active router is replaced.
#[derive(Clone)]
pub struct RouterReplacer(watch::Sender<Router>);

impl RouterReplacer {
    /// Makes `router` the active router. Requests in progress finish on the router that they began with.
    pub fn replace_router(&self, router: Router) {
        drop(self.0.send_replace(router));
    }
}

/// Returns a router that forwards each request to the active one, and the handle that replaces the active one.
pub fn replaceable_router(initial_router: Router) -> (RouterReplacer, Router) {
    let (sender, now) = watch::channel(initial_router);
    let front = Router::new().fallback(move |request: Request| {
        let router = now.borrow().clone();
        async move { router.oneshot(request).await }
    });
    (RouterReplacer(sender), front)
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::http::StatusCode;
    use axum::routing::{get, post};

    use super::*;

    async fn status_of_get(router: &Router, path: &str) -> StatusCode {
        let request = Request::get(path).body(Body::empty()).expect("a valid request");
        router.clone().oneshot(request).await.expect("a router always answers").status()
    }

    #[tokio::test]
    async fn the_next_request_meets_the_new_router() {
        let (replace, front) = replaceable_router(Router::new().route("/old", get(|| async { "old" })));
        assert_eq!(status_of_get(&front, "/old").await, StatusCode::OK);
        replace
            .replace_router(Router::new().route("/new", get(|| async { "new" })).route("/old", post(|| async { "x" })));
        assert_eq!(status_of_get(&front, "/new").await, StatusCode::OK);
        assert_eq!(status_of_get(&front, "/old").await, StatusCode::METHOD_NOT_ALLOWED);
    }
}
