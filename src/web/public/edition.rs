//! The status page in memory. It is made when something changes; a request only looks a file up.

use std::collections::HashMap;
use std::io::Write as _;
use std::sync::{Arc, OnceLock};

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use flate2::{Compression, write::GzEncoder};
use pitlane_model::hex;
use pitlane_model::news::{CopyStatus, PageSettings, Site};
use pitlane_model::time::Time;
use sha2::{Digest, Sha256};
use tokio::sync::{Notify, watch};

use super::render;

/// A cache in front may go on showing the page for a day if pitlane is gone.
const CACHE: &str = "public, max-age=15, stale-while-revalidate=60, stale-if-error=86400";

/// What the listener, the console and the publisher of one cluster share. It stays when the configuration is read again.
#[derive(Default)]
pub struct StatusPage {
    /// `None`: there is no status page.
    pub settings: watch::Sender<Option<PageSettings>>,
    pub edition: watch::Sender<Option<Arc<Edition>>>,
    pub copy: watch::Sender<Option<CopyStatus>>,
    /// Wakes the publisher.
    pub changed: Notify,
}

/// All files at one time.
pub struct Edition {
    pub site: Site,
    pub made: Time,
    files: HashMap<String, File>,
}

struct File {
    plain: Bytes,
    /// Made at the first request: most files are never asked for.
    gzip: OnceLock<Option<Bytes>>,
    hash: String,
}

impl Edition {
    pub fn new(site: Site, made: Time) -> Self {
        let file = |(path, text): (String, String)| {
            let hash = hex::encode(&Sha256::digest(&text)[..12]);
            (path, File { plain: text.into_bytes().into_boxed_slice().into(), gzip: OnceLock::new(), hash })
        };
        Self { files: render(&site, made).into_iter().map(file).collect(), site, made }
    }

    /// Time alone changes the page when a promise or an estimate passes, and at each full hour of the page's zone.
    pub fn is_current(&self, site: &Site, now: Time) -> bool {
        let at = |now| {
            let wall = site.settings.provider.zone.wall(now);
            let ends: Vec<_> = site.open_incidents().map(|incident| incident.ends(now)).collect();
            (site.promises(now), ends, wall.date(), wall.hour())
        };
        self.site == *site && at(self.made) == at(now)
    }

    /// `/m/7` finds `m/7.html`, and `/fr/` finds `fr/index.html`.
    pub(super) fn answer(&self, path: &str, request: &HeaderMap) -> Option<Response> {
        let path = path.strip_prefix('/')?;
        let find = |ending| self.files.get_key_value(&format!("{path}{ending}"));
        let Some((name, file)) = ["", "index.html", ".html"].into_iter().find_map(find) else {
            let directory = format!("{}/", path.rsplit('/').next()?);
            return find("/index.html")
                .map(|_| (StatusCode::FOUND, [(header::LOCATION, directory)]).into_response());
        };
        let asked =
            |name| request.get(name).and_then(|value: &HeaderValue| value.to_str().ok()).unwrap_or_default();
        let gzip = accepts_gzip(asked(header::ACCEPT_ENCODING)).then(|| file.gzip()).flatten();
        let etag = format!("\"{}{}\"", file.hash, if gzip.is_some() { "-gzip" } else { "" });
        let body = match gzip {
            _ if asked(header::IF_NONE_MATCH).contains(&etag) => StatusCode::NOT_MODIFIED.into_response(),
            Some(gzip) => ([(header::CONTENT_ENCODING, "gzip")], gzip).into_response(),
            None => file.plain.clone().into_response(),
        };
        let headers = [
            (header::CONTENT_TYPE, content_type(name)),
            (header::ETAG, &etag),
            (header::CACHE_CONTROL, CACHE),
            (header::VARY, "Accept-Encoding"),
            (header::ACCESS_CONTROL_ALLOW_ORIGIN, "*"),
        ];
        Some((headers, body).into_response())
    }
}

impl File {
    fn gzip(&self) -> Option<Bytes> {
        let compress = || {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
            encoder.write_all(&self.plain).and_then(|()| encoder.finish()).ok().map(Bytes::from)
        };
        self.gzip.get_or_init(compress).clone()
    }
}

fn accepts_gzip(accepted: &str) -> bool {
    let refused = |rest: &str| rest.split_once("q=").is_some_and(|(_, weight)| weight.parse() == Ok(0.0));
    accepted.split(',').filter_map(|one| one.trim().strip_prefix("gzip")).any(|rest| !refused(rest))
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("ics") => "text/calendar; charset=utf-8",
        Some("atom") => "application/atom+xml; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "application/json",
    }
}
