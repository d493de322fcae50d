//! The rendered status page in memory. It is rebuilt when something changes, so a request only looks up a file.

use std::collections::HashMap;
use std::io::Write as _;
use std::sync::{Arc, OnceLock};

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use flate2::{Compression, write::GzEncoder};
use pitlane_model::status_page::{StaticCopyStatus, StatusPageData, StatusPageSettings};
use pitlane_model::time::Time;
use sha2::{Digest, Sha256};
use tokio::sync::{Notify, watch};

use super::render_site_files;

/// Allows a proxy cache to keep serving the page for a day if pitlane is down.
const CACHE_POLICY: &str = "public, max-age=15, stale-while-revalidate=60, stale-if-error=86400";

/// The state shared by one cluster's public listener, console and publisher. It survives configuration reloads.
#[derive(Default)]
pub struct StatusPageState {
    /// The status page's settings, or `None` if no status page is configured.
    pub settings: watch::Sender<Option<StatusPageSettings>>,
    pub rendered: watch::Sender<Option<Arc<StatusPageSnapshot>>>,
    pub copy: watch::Sender<Option<StaticCopyStatus>>,
    /// Wakes the publisher, which is the task that renders the status page.
    pub changed: Notify,
}

/// All files of the status page, rendered at one point in time.
pub struct StatusPageSnapshot {
    pub site: StatusPageData,
    pub rendered_at: Time,
    files: HashMap<String, CachedFile>,
}

struct CachedFile {
    plain: Bytes,
    /// The gzip version of the file. It is compressed on first use, because most files are never requested.
    gzip: OnceLock<Option<Bytes>>,
    hash: String,
}

impl StatusPageSnapshot {
    pub fn new(site: StatusPageData, rendered_at: Time) -> Self {
        let file = |(path, text): (String, String)| {
            let hash = hex::encode(&Sha256::digest(&text)[..12]);
            (path, CachedFile { plain: text.into_bytes().into_boxed_slice().into(), gzip: OnceLock::new(), hash })
        };
        Self { files: render_site_files(&site, rendered_at).into_iter().map(file).collect(), site, rendered_at }
    }

    /// Whether the rendered files are still up to date. Even with unchanged data, they go stale when a promised or
    /// estimated time passes, and at each full hour in the page's time zone.
    pub fn is_current(&self, site: &StatusPageData, now: Time) -> bool {
        let at = |now| {
            let wall = site.settings.provider.zone.local_time(now);
            let ends: Vec<_> = site.open_incidents().map(|incident| incident.expected_end(now)).collect();
            (site.promised_updates(now), ends, wall.date(), wall.hour())
        };
        self.site == *site && at(self.rendered_at) == at(now)
    }

    /// Serves the file for `path`: `/m/7` finds `m/7.html`, and `/fr/` finds `fr/index.html`.
    pub(crate) fn serve_file(&self, path: &str, request_headers: &HeaderMap) -> Option<Response> {
        let path = path.strip_prefix('/')?;
        let find = |ending| self.files.get_key_value(&format!("{path}{ending}"));
        let Some((name, file)) = ["", "index.html", ".html"].into_iter().find_map(find) else {
            let directory = format!("{}/", path.rsplit('/').next()?);
            return find("/index.html").map(|_| (StatusCode::FOUND, [(header::LOCATION, directory)]).into_response());
        };
        let asked =
            |name| request_headers.get(name).and_then(|value: &HeaderValue| value.to_str().ok()).unwrap_or_default();
        let gzip = accepts_gzip(asked(header::ACCEPT_ENCODING)).then(|| file.gzipped_body()).flatten();
        let etag = format!("\"{}{}\"", file.hash, if gzip.is_some() { "-gzip" } else { "" });
        let body = match gzip {
            _ if asked(header::IF_NONE_MATCH).contains(&etag) => StatusCode::NOT_MODIFIED.into_response(),
            Some(gzip) => ([(header::CONTENT_ENCODING, "gzip")], gzip).into_response(),
            None => file.plain.clone().into_response(),
        };
        let headers = [
            (header::CONTENT_TYPE, content_type(name)),
            (header::ETAG, &etag),
            (header::CACHE_CONTROL, CACHE_POLICY),
            (header::VARY, "Accept-Encoding"),
            (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        ];
        Some((headers, body).into_response())
    }
}

impl CachedFile {
    fn gzipped_body(&self) -> Option<Bytes> {
        let compress = || {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
            encoder.write_all(&self.plain).and_then(|()| encoder.finish()).ok().map(Bytes::from)
        };
        self.gzip.get_or_init(compress).clone()
    }
}

fn accepts_gzip(accept_encoding: &str) -> bool {
    let refused = |rest: &str| rest.split_once("q=").is_some_and(|(_, weight)| weight.parse() == Ok(0.0));
    accept_encoding.split(',').filter_map(|one| one.trim().strip_prefix("gzip")).any(|rest| !refused(rest))
}

fn content_type(file_name: &str) -> &'static str {
    match file_name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("ics") => "text/calendar; charset=utf-8",
        Some("atom") => "application/atom+xml; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "application/json",
    }
}
