//! The pages for customers, served on a separate listener. They use no login, cookies or scripts.

mod layout;
mod listener;

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{from_fn_with_state, map_response};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
pub(crate) use layout::PublicLayout;
pub use listener::spawn_public_listener;
use maud::html;
use pitlane_model::settings::provider::HostingProvider;
use pitlane_model::text::translations::Translations;
use tower_http::catch_panic::CatchPanicLayer;

use super::{WebContext, error};

/// The state of the public handlers. It is rebuilt when the configuration is reloaded.
pub struct PublicWebState {
    pub app: WebContext,
    pub provider: HostingProvider,
    pub texts: Arc<Translations>,
}

/// Builds the router of the customers' pages. Call this on the service's main runtime, because the handlers that use
/// the store later run on the caller's runtime.
pub fn public_router(public: PublicWebState) -> Router {
    crate::customers::links::customer_link_routes()
        .layer(from_fn_with_state(listener::MainRuntime::capture_current(), listener::run_on_main_runtime))
        .fallback(get(serve_status_page))
        .layer(CatchPanicLayer::custom(error::panic_response))
        .layer(map_response(add_public_headers))
        .with_state(Arc::new(public))
}

async fn serve_status_page(State(public): State<Arc<PublicWebState>>, request: Request) -> Response {
    let path = request.uri().path();
    let Some(edition) = public.app.status_page.rendered.borrow().clone() else {
        return public.render_error_page(path, StatusCode::SERVICE_UNAVAILABLE, "status.unavailable");
    };
    let answer = edition.serve_file(path, request.headers());
    answer.unwrap_or_else(|| public.render_error_page(path, StatusCode::NOT_FOUND, "status.missing"))
}

impl PublicWebState {
    /// Renders an error page for `path` that shows only the translated text of `key`.
    pub(crate) fn render_error_page(&self, path: &str, status: StatusCode, translation_key: &str) -> Response {
        let provider = &self.provider;
        let language = self.texts.language_or_default(&self.provider.language);
        let root = "../".repeat(path.matches('/').count().clamp(1, 9) - 1);
        let frame = PublicLayout { provider, language, zone: provider.zone.time_zone(), root: &root };
        (
            status,
            frame.render_page(
                language.template_for_key(translation_key),
                html! { h1 { (language.template_for_key(translation_key)) } },
            ),
        )
            .into_response()
    }
}

/// Adds each security header that the response does not set itself.
async fn add_public_headers(mut response: Response) -> Response {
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
#[cfg(test)]
mod tests_wording;
