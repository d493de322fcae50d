//! Backup jobs.

use serde::Deserialize;

use super::{Flag, Text};

/// A row of `/cluster/backup`.
#[derive(Debug, Clone, Deserialize)]
pub struct BackupJobRow {
    pub id: Text,
    /// Missing means enabled.
    pub enabled: Option<Flag>,
    pub storage: Option<Text>,
    pub node: Option<Text>,
    pub pool: Option<Text>,
    /// `100,101`
    pub vmid: Option<Text>,
    pub all: Option<Flag>,
    pub exclude: Option<Text>,
    #[serde(rename = "notes-template")]
    pub notes_template: Option<Text>,
}
