//! One part of the answers, which is saved as soon as it is tested.

use pitlane_model::message::{Message, message};
use std::path::Path;

use pitlane_config::format_yaml_entry;
use serde_json::Value;

use crate::exit::{CliError, CliExit};
use crate::init::config_dir::ConfigDir;
use crate::init::file_change::{FileChange, SettingChange, change_settings};
use crate::init::own_certificate::NewFile;

#[derive(Default)]
pub(crate) struct AnsweredPart {
    pub(in crate::init) settings: Vec<SettingChange>,
    pub(in crate::init) files: Vec<NewFile>,
    pub(in crate::init) policy: Option<FileChange>,
}

impl AnsweredPart {
    pub(in crate::init) fn change_setting(&mut self, key: &str, old: &Value, new: Value) {
        self.settings.push(SettingChange::new(key, old, new));
    }

    /// Sends urgent and other notifications to a new channel too. `written` is the configuration.
    pub(super) fn add_to_both_lists(&mut self, channel: &str, written: &Value) {
        for list in ["page", "tell"] {
            let old = &written["notify"][list];
            let others = old.as_array().into_iter().flatten().filter(|name| *name != channel).cloned();
            self.change_setting(&format!("notify.{list}"), old, others.chain([channel.into()]).collect());
        }
    }

    /// Returns whether anything was written.
    pub(super) fn save(
        mut self,
        config_file: &Path,
        dir: &ConfigDir,
        mut show_lines: impl FnMut(Message),
    ) -> Result<bool, CliError> {
        self.files.retain(|(name, text)| dir.read_file_if_present(name).as_ref() != Ok(text));
        let Some(config) = FileChange::to_edit(config_file, |text| change_settings(text, &self.settings)) else {
            return Err(self.explain_uneditable_config(config_file));
        };

        // The configuration comes last, so that it never names a file that is missing.
        let changes: Vec<&FileChange> =
            self.policy.iter().chain([&config]).filter(|change| !change.is_empty()).collect();
        changes.iter().for_each(|change| show_lines(message!("\n{}", change.describe().trim_end())));
        for (name, text) in &self.files {
            dir.write_file(name, text, name.starts_with("secrets/"))?;
        }
        changes.iter().try_for_each(|change| change.write())?;
        Ok(!changes.is_empty() || !self.files.is_empty())
    }

    fn explain_uneditable_config(&self, config_file: &Path) -> CliError {
        let changed = self.settings.iter().filter(|change| change.old != change.new);
        let lines: Vec<String> = changed.flat_map(|change| format_yaml_entry(&change.key, &change.new)).collect();
        let text = format!(
            "{} cannot be edited safely, so these settings are not written:\n{}\nWrite them yourself, or write their \
             sections with one key on each line and run the same command again",
            config_file.display(),
            lines.join("\n")
        );
        CliError::new(CliExit::Failed, text)
    }
}
