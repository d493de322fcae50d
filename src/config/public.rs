//! `public`: the pages for customers, and who speaks to them.

use std::net::SocketAddr;
use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Deserialize;

use super::formats::{MailAddress, in_the_clear};
use super::section::Section;
use super::{http, texts};
use crate::model::calendar::Zone;
use crate::model::public::Provider;

/// The status page and the customers' pages, on a listener of their own.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PublicSettings {
    /// The company's name.
    #[schemars(extend("examples" = ["Example Hosting"]))]
    pub provider: String,
    /// The address at which customers reach this listener. It is part of the ids in feeds and calendars.
    #[schemars(extend("format" = "url", "examples" = ["https://status.example.org"]))]
    pub url: String,
    /// Where customers write to.
    #[schemars(with = "MailAddress")]
    pub mail: String,
    /// The number that customers call.
    pub phone: Option<String>,
    #[serde(default = "loopback")]
    #[schemars(with = "String", extend("format" = "socket-address", "examples" = ["127.0.0.1:9691"]))]
    pub listen: SocketAddr,
    /// Certificate and key, PEM. Not needed behind a proxy that speaks TLS.
    pub tls: Option<PublicTls>,
    /// The time zone of the page, and of customers who have none of their own.
    #[serde(default = "Zone::utc")]
    pub zone: Zone,
    /// The language of the page, and of customers who have none of their own: en, fr, de, or one of `texts`.
    #[serde(default = "english")]
    pub language: String,
    /// A directory of files such as `status.de.yaml`, which change texts or add a language.
    #[schemars(extend("format" = "path"))]
    pub texts: Option<PathBuf>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PublicTls {
    #[schemars(extend("format" = "chain-path"))]
    pub cert: PathBuf,
    #[schemars(extend("format" = "key-path"))]
    pub key: PathBuf,
}

fn loopback() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 9691))
}

fn english() -> String {
    texts::ENGLISH.to_owned()
}

impl PublicSettings {
    pub fn provider(&self) -> Provider {
        let Self { provider, url, mail, phone, zone, language, .. } = self.clone();
        Provider { name: provider, url: url.trim_end_matches('/').to_owned(), mail, phone, zone, language }
    }
}

/// What the section may not say.
pub fn check(public: &mut Section) {
    if public.text("provider").is_some_and(|name| name.trim().is_empty()) {
        public.wrong("provider", "it is empty; write the company's name");
    }
    if public.text("url").is_some_and(|url| url.contains(['?', '#'])) {
        public.wrong("url", "paths are added to it; write it without ? and #");
    }
    if public.text("url").is_some_and(in_the_clear) {
        public.note("url", "the customers' secret links travel in the clear; write https://");
    }
    if let Some(mut tls) = public.within("tls") {
        http::check_key(&mut tls);
    }
}
