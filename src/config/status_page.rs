//! The section `public`: the status page, the customers' pages, and the provider's contact details.

use std::net::SocketAddr;
use std::path::PathBuf;

use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::settings::provider::HostingProvider;
use pitlane_model::status_page::StatusPageSettings;
use pitlane_model::text::translations::Translations;
use pitlane_model::time::Period;
use schemars::JsonSchema;
use serde::Deserialize;

use super::formats::{MailAddress, is_unencrypted_remote};
use super::section::SectionChecker;
use super::{http, texts};

/// The public status page and the customers' answer pages, on a separate listener. Off without this section.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PublicSettings {
    /// Your company's name.
    #[schemars(extend("examples" = ["Example Hosting"]))]
    pub provider: String,
    /// The URL at which customers reach this listener. It is part of the ids in feeds and calendars.
    #[schemars(extend("format" = "url", "examples" = ["https://status.example.org"]))]
    pub url: String,
    /// Your contact email address for customers.
    #[schemars(with = "MailAddress")]
    pub mail: String,
    /// Your contact phone number for customers.
    pub phone: Option<String>,
    /// A PNG or SVG file of at most 128 KiB, shown beside the company's name.
    #[serde(rename = "logo_file")]
    #[schemars(extend("format" = "logo-file", "examples" = ["logo.svg"]))]
    logo: Option<String>,
    /// The address and port to listen on.
    #[serde(default = "default_public_address")]
    #[schemars(with = "String", extend("format" = "socket-address", "examples" = ["127.0.0.1:9691"]))]
    pub listen: SocketAddr,
    /// The listener's certificate and key. Not needed behind a proxy that terminates TLS.
    pub tls: Option<PublicTls>,
    /// The time zone of the page, and of customers who have none of their own.
    #[serde(default = "NamedTimeZone::utc")]
    pub zone: NamedTimeZone,
    /// The language of the page, and of customers who have none of their own: en, fr, de, or one of `texts`.
    #[serde(default = "default_language")]
    pub language: String,
    /// A directory of files such as `status.de.yaml` that override texts or add a language.
    #[schemars(extend("format" = "path"))]
    pub texts: Option<PathBuf>,
    /// Further languages of the status page, served under `/fr/` and so on.
    #[serde(default)]
    #[schemars(extend("uniqueItems" = true))]
    pub other_languages: Vec<String>,
    /// The services listed on the status page. Maintenance is shown for the first one. Default: "Virtual servers".
    #[serde(default)]
    #[schemars(length(max = 30), extend("uniqueItems" = true))]
    pub services: Vec<String>,
    pub copy: Option<CopySettings>,
}

/// A static copy of the status page at another site.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CopySettings {
    /// The URL of the copy. The status page and its feeds link to it.
    #[schemars(extend("format" = "url", "examples" = ["https://status.example.net"]))]
    pub url: Option<String>,
    /// A shell command that fetches the copy into its working directory. It runs before each push, and once a minute.
    #[schemars(extend("examples" = ["rsync -rc status.example.net:/srv/status/ ."]))]
    pub pull: String,
    /// A shell command that sends its working directory to the copy. It must not delete files there.
    #[schemars(extend("examples" = ["rsync -rc --delay-updates . status.example.net:/srv/status/"]))]
    pub push: String,
    /// The time limit for each of the two commands.
    #[serde(default = "default_copy_timeout")]
    #[schemars(extend("formatMinimum" = "1s", "formatMaximum" = "10m"))]
    pub timeout: Period,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PublicTls {
    /// A PEM file with the server certificate and its chain.
    #[schemars(extend("format" = "chain-path"))]
    pub cert: PathBuf,
    /// A PEM file with the certificate's private key.
    #[schemars(extend("format" = "key-path"))]
    pub key: PathBuf,
}

fn default_public_address() -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1], 9691))
}

fn default_copy_timeout() -> Period {
    Period::mins(1)
}

fn default_language() -> String {
    texts::ENGLISH.to_owned()
}

impl PublicSettings {
    pub fn to_page_settings(&self, texts: &Translations) -> StatusPageSettings {
        let copy_url = self.copy.as_ref().and_then(|copy| Some(copy.url.as_ref()?.trim_end_matches('/').to_owned()));
        StatusPageSettings {
            copy_url,
            ..StatusPageSettings::new(self.to_provider(), texts, &self.other_languages, &self.services)
        }
    }

    pub fn to_provider(&self) -> HostingProvider {
        let Self { provider, url, mail, phone, zone, language, logo, .. } = self.clone();
        let logo = logo.filter(|svg| !svg.is_empty());
        HostingProvider { name: provider, url: url.trim_end_matches('/').to_owned(), mail, phone, zone, language, logo }
    }
}

/// Checks the rules that span several keys of `public`.
pub(crate) fn report_status_page_section_mistakes(public: &mut SectionChecker) {
    let services = (0..public.get_list("services").len()).map(|i| format!("services.{i}"));
    for key in services.chain(["provider", "copy.pull", "copy.push"].map(str::to_owned)) {
        if public.get_str(&key).is_some_and(|text| text.trim().is_empty()) {
            public.report_mistake(&key, "it is empty; write a text");
        }
    }
    for key in ["url", "copy.url"] {
        if public.get_str(key).is_some_and(|url| url.contains(['?', '#'])) {
            public.report_mistake(key, "paths are added to it; write it without ? and #");
        }
    }
    if public.get_str("copy.push").is_some_and(|command| command.contains("--delete")) {
        public.add_note("copy.push", "--delete can remove a post that a laptop has just pushed; leave it out");
    }
    if public.get_str("url").is_some_and(is_unencrypted_remote) {
        public.add_note("url", "the customers' secret links travel in the clear; write https://");
    }
    if let Some(mut tls) = public.subsection("tls") {
        http::report_key_certificate_mismatch(&mut tls);
    }
}
