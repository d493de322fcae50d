//! The pages for customers, on a listener of their own. They have no login, no cookie and no script.

mod answer;
mod answer_page;
mod edition;
mod frame;
mod listener;
mod site;

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
pub use edition::{Edition, StatusPage};
pub use frame::Frame;
pub use listener::serve;
use maud::html;
use pitlane_model::public::Provider;
use pitlane_model::texts::Texts;
pub use site::render;
use tower_http::catch_panic::CatchPanicLayer;

use super::{App, error};

/// What the handlers share. It is made anew when the configuration is read again.
pub struct Public {
    pub app: App,
    pub provider: Provider,
    pub texts: Arc<Texts>,
}

/// To be called within the service's own runtime.
pub fn router(public: Public) -> Router {
    answer::routes()
        .layer(from_fn_with_state(listener::MainRuntime::current(), listener::on_main_runtime))
        .fallback(get(status_page))
        .layer(CatchPanicLayer::custom(error::broken))
        .layer(map_response(harden))
        .with_state(Arc::new(public))
}

async fn status_page(State(public): State<Arc<Public>>, request: Request) -> Response {
    let path = request.uri().path();
    let Some(edition) = public.app.status_page.edition.borrow().clone() else {
        return public.refusal(path, StatusCode::SERVICE_UNAVAILABLE, "status.unavailable");
    };
    let answer = edition.answer(path, request.headers());
    answer.unwrap_or_else(|| public.refusal(path, StatusCode::NOT_FOUND, "status.missing"))
}

impl Public {
    /// A page at `path` that says only the text of this key.
    pub fn refusal(&self, path: &str, status: StatusCode, key: &str) -> Response {
        let (provider, language) = (&self.provider, self.texts.language(&self.provider.language));
        let root = "../".repeat(path.matches('/').count().clamp(1, 9) - 1);
        let frame = Frame { provider, language, zone: provider.zone.time_zone(), root: &root };
        (status, frame.page(language.text(key), html! { h1 { (language.text(key)) } })).into_response()
    }
}

/// Headers of every answer that has not set them itself.
async fn harden(mut response: Response) -> Response {
    const HEADERS: [(header::HeaderName, &str); 4] = [
        (
            header::CONTENT_SECURITY_POLICY,
            "default-src 'none'; style-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
        ),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
        (header::CACHE_CONTROL, "no-store"),
    ];
    for (name, value) in HEADERS {
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}

#[cfg(test)]
mod tests;
