//! Who calls a page or sends a form of the console, and the check that a form came from pitlane's own pages.

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;

use crate::auth::Caller;
use crate::error::HttpRefusal;

/// The caller of a console page. The access guard has already checked that they may view it.
pub(crate) struct ConsoleUser(pub Caller);

impl<S: Sync> FromRequestParts<S> for ConsoleUser {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpRefusal> {
        Caller::from_request_parts(parts, state).await.map(Self)
    }
}

/// The caller who submits a form of the console. Extracting it checks that the form came from pitlane's own pages.
pub(crate) struct FormSender(pub Caller);

impl<S: Sync> FromRequestParts<S> for FormSender {
    type Rejection = HttpRefusal;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, HttpRefusal> {
        let caller = Caller::from_request_parts(parts, state).await?;
        require_same_site(&parts.headers)?;
        Ok(Self(caller))
    }
}

/// Checks that a form was sent from pitlane's own pages. The cookie's `SameSite` flag is not enough, because it
/// counts other ports and other hosts of the domain as the same site.
///
/// # Errors
/// [`HttpRefusal::OtherSite`] if the request came from elsewhere.
pub(crate) fn require_same_site(headers: &HeaderMap) -> Result<(), HttpRefusal> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
    if let Some(site) = text("sec-fetch-site") {
        return if matches!(site, "same-origin" | "none") { Ok(()) } else { Err(HttpRefusal::OtherSite) };
    }
    match (text("origin"), text("host")) {
        (Some(origin), Some(host)) if origin.split_once("://").is_some_and(|(_, rest)| rest == host) => Ok(()),
        _ => Err(HttpRefusal::OtherSite),
    }
}
