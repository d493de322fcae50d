//! A backup that an operator can choose for a guest's recovery.

use serde::{Deserialize, Serialize};

use crate::time::{Period, Time};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupOption {
    pub volume: String,
    pub at: Time,
    /// Its age at the time of the failure.
    pub data_loss: Period,
    pub verified: bool,
    /// Whether the plan restores this backup.
    pub planned: bool,
    /// What speaks against it.
    pub warning: Option<String>,
}

impl BackupOption {
    /// For example: `loses up to 6h, not verified, in the plan`.
    pub fn describe(&self) -> String {
        let verified = if self.verified { "verified" } else { "not verified" };
        let planned = if self.planned { ", in the plan" } else { "" };
        let warning = self.warning.as_ref().map(|warning| format!("; {warning}")).unwrap_or_default();
        format!("loses up to {}, {verified}{planned}{warning}", self.data_loss)
    }
}
