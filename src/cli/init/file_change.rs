//! A change to a file that belongs to the operator: it is shown first, and never overwrites an edit made meanwhile.

use std::path::{Path, PathBuf};

use pitlane_config::{ConfigFile, Mistakes, parse_document, with_yaml_change};
use pitlane_model::message::Message;
use serde_json::Value;
use similar::{Algorithm, ChangeTag, capture_diff_slices};

use crate::exit::{CliError, CliExit};

/// The value of a dotted key, before and after. Null stands for a key that is absent.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct SettingChange {
    pub key: String,
    pub old: Value,
    pub new: Value,
}

impl SettingChange {
    pub(super) fn new(key: impl Into<String>, old: &Value, new: Value) -> Self {
        Self { key: key.into(), old: old.clone(), new }
    }
}

#[derive(Clone)]
pub(super) struct FileChange {
    pub file: PathBuf,
    pub old: String,
    pub new: String,
}

impl FileChange {
    /// Returns `None` if the file cannot be read or edited.
    pub(super) fn to_edit(file: &Path, edit: impl FnOnce(&str) -> Option<String>) -> Option<Self> {
        let old = pitlane_files::read_text(file).ok()?;
        let new = edit(&old)?;
        Some(Self { file: file.to_owned(), old, new })
    }

    /// Line ends do not count.
    pub(super) fn is_empty(&self) -> bool {
        self.old.lines().eq(self.new.lines())
    }

    pub(super) fn write(&self) -> Result<(), CliError> {
        let shown = self.file.display();
        if pitlane_files::read_text(&self.file).ok().as_ref() != Some(&self.old) {
            let text = format!("{shown} has changed in the meantime, and stays as it is; run the same command again");
            return Err(CliError::new(CliExit::Refused, text));
        }
        if self.is_empty() {
            return Ok(());
        }
        pitlane_files::replace_text_atomically(&self.file, &self.new).map_err(|why| {
            CliError::new(CliExit::Failed, format!("{shown} cannot be written, and is unchanged: {why}"))
        })
    }

    /// The lines that go and come, each below the first line of its section.
    pub(super) fn describe(&self) -> Message {
        let old: Vec<&str> = self.old.lines().collect();
        let new: Vec<&str> = self.new.lines().collect();
        let mut text = format!("{}:\n", self.file.display());
        let mut section = None;

        for change in
            capture_diff_slices(Algorithm::Myers, &old, &new).iter().flat_map(|part| part.iter_changes(&old, &new))
        {
            let line = change.value();
            if change.tag() == ChangeTag::Equal {
                section = Some(line).filter(|kept| kept.starts_with(char::is_alphabetic)).or(section);
                continue;
            }

            if let Some(section) = section.take().filter(|_| line.starts_with(' ')) {
                text.push_str(&format!("    {section}\n"));
            }
            text.push_str(&format!("  {} {line}\n", change.tag()));
        }
        text.into()
    }
}

/// Returns `None` if the configuration cannot be edited, or would have a mistake afterwards.
pub(super) fn change_settings(config: &str, changes: &[SettingChange]) -> Option<String> {
    let mut text = config.to_owned();
    for SettingChange { key, old, new } in changes {
        text = with_yaml_change(&text, &Vec::from_iter(key.split('.')), old, new)?;
    }
    parse_valid_config(&text).map(|_| text)
}

pub(super) fn parse_valid_config(text: &str) -> Option<Value> {
    let mut mistakes = Mistakes::default();
    let document = parse_document::<ConfigFile>(text, &mut mistakes)?;
    mistakes.is_empty().then_some(document.json)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_made_while_the_question_was_open_is_not_overwritten() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, "mode: act\n").expect("ours");
        let change = FileChange::to_edit(file.path(), |_| Some("mode: approve\n".to_owned())).expect("a change");

        std::fs::write(&file, "mode: observe\n").expect("ours");

        assert!(change.write().is_err());
        assert_eq!(std::fs::read_to_string(&file).expect("ours"), "mode: observe\n");
    }
}
