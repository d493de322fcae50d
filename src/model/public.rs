//! The company that runs the cluster, as its customers know it.

use serde::{Deserialize, Serialize};

use super::calendar::Zone;
use super::ids::CaseId;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provider {
    pub name: String,
    /// Where the public pages begin, without a `/` at the end.
    pub url: String,
    pub mail: String,
    pub phone: Option<String>,
    pub zone: Zone,
    /// The code of the default language.
    pub language: String,
}

impl Provider {
    /// The address without its scheme. It is part of ids, because each cluster counts its own cases.
    pub fn site(&self) -> &str {
        self.url.split_once("://").map_or(&self.url, |(_, site)| site)
    }

    /// The telephone number, or else the mail address.
    pub fn contact(&self) -> &str {
        self.phone.as_deref().unwrap_or(&self.mail)
    }

    /// The public page of a maintenance.
    pub fn maintenance_url(&self, case: CaseId) -> String {
        format!("{}/m/{case}.html", self.url)
    }
}
