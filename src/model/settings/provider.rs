//! The company that runs the cluster, as its customers know it.

use serde::{Deserialize, Serialize};

use crate::calendar::NamedTimeZone;
use crate::ids::CaseId;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostingProvider {
    pub name: String,
    /// The base URL of the public pages, without a trailing `/`.
    pub url: String,
    pub mail: String,
    pub phone: Option<String>,
    pub zone: NamedTimeZone,
    /// The code of the default language.
    pub language: String,
    /// The logo, as an SVG document.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logo: Option<String>,
}

impl HostingProvider {
    /// The base URL without its scheme. Public IDs include it, because a case number alone is unique only within one
    /// cluster.
    pub fn site_id(&self) -> &str {
        self.url.split_once("://").map_or(&self.url, |(_, site)| site)
    }

    /// The telephone number, or else the mail address.
    pub fn phone_or_mail(&self) -> &str {
        self.phone.as_deref().unwrap_or(&self.mail)
    }

    /// The URL of a maintenance's public page.
    pub(crate) fn maintenance_url(&self, case: CaseId) -> String {
        format!("{}/m/{case}.html", self.url)
    }
}
