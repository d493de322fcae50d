//! What an interrupted `init` leaves for the next one: that its questions are not over, and the answers that were tested
//! but are not in the configuration yet. The file holds passwords, and goes when the questions are over.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use serde::{Deserialize, Serialize};

use super::config_dir::ConfigDir;
use super::repairs::MailSetup;
use crate::exit::{CliError, CliExit};

pub(super) const UNFINISHED_FILE: &str = "secrets/unfinished-init";

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Account {
    pub user: String,
    pub password: String,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct UnfinishedRun {
    /// The run that made the configuration.
    pub is_first: bool,
    /// Repairs are set up for the first time, so only what a drill needs is asked.
    pub is_brief: bool,
    pub mail: Option<MailSetup>,
    pub bmc_accounts: BTreeMap<NodeName, Account>,
    /// `None` in tests that need no file.
    #[serde(skip)]
    dir: Option<ConfigDir>,
}

impl UnfinishedRun {
    pub(super) fn load(dir: &ConfigDir) -> Result<Self, CliError> {
        let text = dir.read_file_if_present(UNFINISHED_FILE)?;
        let run: Self = serde_json::from_str(if text.is_empty() { "{}" } else { &text }).map_err(|_| {
            CliError::new(CliExit::Failed, format!("{} is damaged; remove it", dir.path(UNFINISHED_FILE).display()))
        })?;
        Ok(Self { dir: Some(dir.clone()), ..run })
    }

    pub(super) fn was_saved(&self) -> bool {
        self.dir.as_ref().is_some_and(|dir| dir.has_file(UNFINISHED_FILE))
    }

    pub(super) fn save(&self) -> Result<(), CliError> {
        let text = serde_json::json!(self).to_string();
        self.dir.iter().try_for_each(|dir| dir.write_file(UNFINISHED_FILE, &text, true))
    }

    pub(super) fn finish(&self) -> Result<(), CliError> {
        self.dir.iter().try_for_each(|dir| dir.remove_file(UNFINISHED_FILE))
    }
}
