//! The page to which a person returns after signing in. It comes from a link, so only pitlane's own paths are accepted.

use axum::http::request::Parts;
use axum::http::{Uri, header};

/// The longest path. It travels in a cookie, which holds 4 KiB.
const PATH_MAX: usize = 1500;

/// A path with its query on this site, as the browser sees it. The default stands for the overview.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct ReturnPath(String);

impl ReturnPath {
    /// Returns `None` for anything that a browser could resolve to another site. Browsers read a backslash as a slash,
    /// and drop tabs and line breaks.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let is_plain = text.len() <= PATH_MAX && text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
        let is_own = text.is_empty() || (text.starts_with('/') && !text.starts_with("//"));
        (is_plain && is_own).then(|| Self(text.to_owned()))
    }

    /// The page that the request asked for. For a form, that is the page on which the form stands.
    pub(super) fn of_request(base_path: &str, request: &Parts) -> Self {
        let path_of = |uri: &Uri| uri.path_and_query().map(ToString::to_string);
        let path = if request.method.is_safe() {
            path_of(&request.uri).filter(|path| path != "/").map(|path| format!("{base_path}{path}"))
        } else {
            let referer =
                request.headers.get(header::REFERER).and_then(|value| value.to_str().ok()?.parse::<Uri>().ok());
            referer.as_ref().and_then(path_of)
        };
        path.and_then(|path| Self::parse(&path)).unwrap_or_default()
    }

    pub(super) fn as_str(&self) -> &str {
        &self.0
    }

    pub(super) fn or_overview(&self, base_path: &str) -> String {
        if self.0.is_empty() { format!("{base_path}/") } else { self.0.clone() }
    }
}
