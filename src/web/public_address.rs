//! Where browsers reach pitlane, which behind a reverse proxy is not the listener's own address.
//!
//! Every link has the path of `http.public_url` as its prefix. A request is accepted with or without that prefix. So a
//! proxy may strip it or pass it on, and commands, webhooks and browsers can also use the listener directly.

use std::sync::Arc;

use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Uri, header};
use tower::ServiceExt;

/// The parts of `http.public_url`. The default stands for a service without one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct PublicAddress {
    /// As a browser writes it in the header `Origin`.
    origin: Option<String>,
    /// Such as `/pitlane`, or empty.
    pub path_prefix: String,
}

impl PublicAddress {
    pub(crate) fn from_url(url: &str) -> Self {
        let Ok(url) = url.parse::<Uri>() else { return Self::default() };
        let origin = url.scheme_str().zip(url.authority()).map(|(scheme, authority)| {
            let default_port = if scheme == "https" { ":443" } else { ":80" };
            let host = authority.as_str().strip_suffix(default_port).unwrap_or(authority.as_str());
            format!("{scheme}://{host}").to_ascii_lowercase()
        });
        let segments = url.path().split('/').filter(|segment| !segment.is_empty());
        Self { origin, path_prefix: segments.flat_map(|segment| ["/", segment]).collect() }
    }

    /// Returns what follows the prefix in a path with its query, or `None` if the path lies outside it.
    pub(crate) fn strip_prefix(&self, path: &str) -> Option<String> {
        let rest = path.strip_prefix(&self.path_prefix)?;
        match rest.chars().next() {
            Some('/') => Some(rest.to_owned()),
            None | Some('?') => Some(format!("/{rest}")),
            Some(_) => None,
        }
    }

    /// Puts `router` behind a front that undoes what a proxy does to a request. `routes` are the router's paths.
    pub(crate) fn accept_proxied_requests(&self, router: Router, routes: Vec<&'static str>) -> Router {
        if *self == Self::default() {
            return router;
        }
        let front = Arc::new((self.clone(), routes));
        Router::new().fallback(move |mut request: Request| {
            let (address, routes) = &*front;
            address.restore_host(request.headers_mut());
            if let Some(uri) = address.uri_without_prefix(request.uri(), routes) {
                *request.uri_mut() = uri;
            }
            let router = router.clone();
            async move { router.oneshot(request).await }
        })
    }

    /// A path that is a route as it stands is left alone, so that a prefix such as `/api` hides no route.
    fn uri_without_prefix(&self, uri: &Uri, routes: &[&str]) -> Option<Uri> {
        let rest = self.strip_prefix(uri.path_and_query()?.as_str())?;
        if self.path_prefix.is_empty() || routes.iter().any(|route| is_path_of_route(uri.path(), route)) {
            return None;
        }
        rest.parse().ok()
    }

    /// A form is accepted if its `Origin` names its `Host`, and a proxy may have put the listener's address there.
    fn restore_host(&self, headers: &mut HeaderMap) {
        let Some(origin) = &self.origin else { return };
        if headers.get(header::ORIGIN).is_some_and(|sent| sent == origin)
            && let Some((_, host)) = origin.split_once("://")
            && let Ok(host) = HeaderValue::from_str(host)
        {
            headers.insert(header::HOST, host);
        }
    }
}

/// In `route`, `{name}` stands for one segment and a final `{*name}` for all that follow.
pub(crate) fn is_path_of_route(path: &str, route: &str) -> bool {
    let mut segments = path.split('/');
    for wanted in route.split('/') {
        match segments.next() {
            Some(_) if wanted.starts_with("{*") => return true,
            Some(segment) if segment == wanted || (wanted.starts_with('{') && !segment.is_empty()) => {}
            _ => return false,
        }
    }
    segments.next().is_none()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_gives_the_origin_that_browsers_send_and_a_prefix_without_a_final_slash() {
        for (url, origin, prefix) in [
            ("https://Ops.example.org:443/tools/pitlane/", "https://ops.example.org", "/tools/pitlane"),
            ("http://ops.example.org:8080/", "http://ops.example.org:8080", ""),
            ("https://ops.example.org:80//pitlane", "https://ops.example.org:80", "/pitlane"),
        ] {
            let expected = PublicAddress { origin: Some(origin.to_owned()), path_prefix: prefix.to_owned() };
            assert_eq!(PublicAddress::from_url(url), expected);
        }
    }

    #[test]
    fn only_a_whole_prefix_is_stripped_and_it_hides_no_route() {
        let address = PublicAddress::from_url("https://ops.example.org/api");
        let routes = ["/", "/api/v1/cases/{case}"];
        for (sent, expected) in [
            ("/api", Some("/")),
            ("/api?as=csv", Some("/?as=csv")),
            ("/api/api/v1/cases/7", Some("/api/v1/cases/7")),
            ("/api/v1/cases/7", None),
            ("/apiary/", None),
            ("/cases", None),
        ] {
            let stripped = address.uri_without_prefix(&Uri::from_static(sent), &routes);
            assert_eq!(stripped.map(|uri| uri.to_string()).as_deref(), expected, "{sent}");
        }
    }
}
