//! `public`: the pages for customers, and who speaks to them.

use std::net::SocketAddr;
use std::path::PathBuf;

use pitlane_model::calendar::Zone;
use pitlane_model::news::PageSettings;
use pitlane_model::public::Provider;
use pitlane_model::texts::Texts;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::Deserialize;

use super::formats::{MailAddress, in_the_clear};
use super::section::Section;
use super::{http, texts};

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
    /// The status page is also shown in these, below `/fr/` and the like.
    #[serde(default)]
    #[schemars(extend("uniqueItems" = true))]
    pub other_languages: Vec<String>,
    /// What customers buy. Maintenances count for the first one. Default: "Virtual servers".
    #[serde(default)]
    #[schemars(length(max = 30), extend("uniqueItems" = true))]
    pub services: Vec<String>,
    pub copy: Option<CopySettings>,
}

/// A static copy of the status page at another site.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CopySettings {
    /// Where visitors find it. The page and its feeds link to it.
    #[schemars(extend("format" = "url", "examples" = ["https://status.example.net"]))]
    pub url: Option<String>,
    /// A shell command that fetches the copy into its working directory. It runs before each push, and once a minute.
    #[schemars(extend("examples" = ["rsync -rc status.example.net:/srv/status/ ."]))]
    pub pull: String,
    /// A shell command that sends its working directory to the copy. It must not delete files there.
    #[schemars(extend("examples" = ["rsync -rc --delay-updates . status.example.net:/srv/status/"]))]
    pub push: String,
    /// A command that takes longer is ended.
    #[serde(default = "one_minute")]
    #[schemars(extend("formatMinimum" = "1s", "formatMaximum" = "10m"))]
    pub timeout: Period,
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

fn one_minute() -> Period {
    Period::mins(1)
}

fn english() -> String {
    texts::ENGLISH.to_owned()
}

impl PublicSettings {
    pub fn page(&self, texts: &Texts) -> PageSettings {
        let copy_url =
            self.copy.as_ref().and_then(|copy| Some(copy.url.as_ref()?.trim_end_matches('/').to_owned()));
        PageSettings {
            copy_url,
            ..PageSettings::new(self.provider(), texts, &self.other_languages, &self.services)
        }
    }

    pub fn provider(&self) -> Provider {
        let Self { provider, url, mail, phone, zone, language, .. } = self.clone();
        Provider { name: provider, url: url.trim_end_matches('/').to_owned(), mail, phone, zone, language }
    }
}

/// What the section may not say.
pub fn check(public: &mut Section) {
    let services = (0..public.list("services").len()).map(|i| format!("services.{i}"));
    for key in services.chain(["provider", "copy.pull", "copy.push"].map(str::to_owned)) {
        if public.text(&key).is_some_and(|text| text.trim().is_empty()) {
            public.wrong(&key, "it is empty; write a text");
        }
    }
    for key in ["url", "copy.url"] {
        if public.text(key).is_some_and(|url| url.contains(['?', '#'])) {
            public.wrong(key, "paths are added to it; write it without ? and #");
        }
    }
    if public.text("copy.push").is_some_and(|command| command.contains("--delete")) {
        public.note("copy.push", "--delete can remove a post that a laptop has just pushed; leave it out");
    }
    if public.text("url").is_some_and(in_the_clear) {
        public.note("url", "the customers' secret links travel in the clear; write https://");
    }
    if let Some(mut tls) = public.within("tls") {
        http::check_key(&mut tls);
    }
}
