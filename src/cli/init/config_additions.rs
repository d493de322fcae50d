//! Brings settings of the discovered configuration into an existing one, after a yes. What people wrote stays, except for
//! a single value that one of their answers replaces.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};

use pitlane_config::{ConfigFile, Mistakes, parse_document, with_yaml_list_item, with_yaml_value};
use pitlane_model::message::{Message, message};
use serde_json::Value;

use super::config_diff::value_at_dotted_key;
use super::questions::WRITE_CHANGES;
use super::terminal::Questions;
use crate::exit::{CliError, CliExit};

/// What the options and the cluster call for. `init` adds nothing else, because the operator may have removed it.
pub(super) const SETTINGS_OF_EVERY_RUN: [Setting; 9] = [
    Setting::Added("self"),
    Setting::Added("proxmox.maintenance_api"),
    Setting::Added("hand.work_key"),
    Setting::Added("hand.restore_key"),
    Setting::AddedForEachNode("hand.members"),
    Setting::Replaced("monitor.proxmox"),
    Setting::Replaced("monitor.bmc"),
    Setting::Replaced("monitor.bmc_in_band"),
    Setting::AddedForEachNode("bmc.nodes"),
];

/// A dotted key, and how the existing configuration follows the discovered one there.
#[derive(Clone, Copy)]
pub(super) enum Setting {
    Added(&'static str),
    Replaced(&'static str),
    /// A list of entries with the key `node`, or a group whose keys are nodes.
    AddedForEachNode(&'static str),
}

#[derive(Clone)]
pub(super) struct FileChange {
    file: PathBuf,
    old: String,
    new: String,
}

impl FileChange {
    pub(super) fn to_replace(file: &Path, old: &str, new: &str) -> Self {
        Self { file: file.to_owned(), old: old.to_owned(), new: new.to_owned() }
    }

    /// Returns `None` if the file cannot be read or edited.
    pub(super) fn to_set(file: &Path, path: &[&str], value: &Value) -> Option<Self> {
        let old = pitlane_files::read_text(file).ok()?;
        let new = with_yaml_value(&old, path, value)?;
        Some(Self { file: file.to_owned(), old, new })
    }

    /// Returns `None` if the file cannot be read or edited, or would have a mistake afterwards.
    pub(super) fn to_follow(file: &Path, discovered: &str, settings: &[Setting]) -> Option<Self> {
        let old = pitlane_files::read_text(file).ok()?;
        let new = follow_settings(&old, discovered, settings)?;
        Some(Self { file: file.to_owned(), old, new })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.old == self.new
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
    fn describe(&self) -> Message {
        let mut old: VecDeque<&str> = self.old.lines().collect();
        let mut new: VecDeque<&str> = self.new.lines().collect();
        let mut text = format!("{}:\n", self.file.display());
        let mut section = None;

        loop {
            let (sign, line) = match (old.front(), new.front()) {
                (Some(&kept), Some(&line)) if kept == line => {
                    section = Some(kept).filter(|kept| kept.starts_with(char::is_alphabetic)).or(section);
                    old.pop_front();
                    new.pop_front();
                    continue;
                }
                (Some(&line), _) if !new.contains(&line) => {
                    old.pop_front();
                    ('-', line)
                }
                (_, Some(&line)) => {
                    new.pop_front();
                    ('+', line)
                }
                _ => return text.into(),
            };

            if let Some(section) = section.take().filter(|_| line.starts_with(' ')) {
                text.push_str(&format!("    {section}\n"));
            }
            text.push_str(&format!("  {sign} {line}\n"));
        }
    }
}

/// Shows the changes, and returns whether the answer is yes.
pub(super) async fn ask_to_write(changes: &[&FileChange], questions: &mut dyn Questions) -> bool {
    let lines: Message = changes.iter().filter(|change| !change.is_empty()).map(|change| change.describe()).collect();
    questions.print_line(message!("\n{}", lines.trim_end()));

    let is_agreed = questions.ask_choice(&WRITE_CHANGES, Message::new()).await;
    if !is_agreed {
        questions.print_line(message!("These lines are not written. The same command asks again."));
    }
    is_agreed
}

fn follow_settings(existing_text: &str, discovered_text: &str, settings: &[Setting]) -> Option<String> {
    let existing = parse_valid_config(existing_text)?;
    let discovered = parse_valid_config(discovered_text)?;
    // A fleet's file has no settings of a cluster.
    if !existing["clusters"].is_null() {
        return None;
    }

    let mut text = existing_text.to_owned();
    for &setting in settings {
        let (Setting::Added(key) | Setting::Replaced(key) | Setting::AddedForEachNode(key)) = setting;
        let path: Vec<&str> = key.split('.').collect();
        let old = value_at_dotted_key(&existing, key);
        match (setting, value_at_dotted_key(&discovered, key)) {
            (_, Value::Null) => {}
            (Setting::Added(_), new) if old.is_null() => text = with_yaml_value(&text, &path, new)?,
            (Setting::Replaced(_), new) if old != new => text = with_yaml_value(&text, &path, new)?,
            (Setting::AddedForEachNode(_), Value::Object(nodes)) => {
                for (node, new) in nodes.iter().filter(|(node, _)| old[node].is_null()) {
                    text = with_yaml_value(&text, &[&path[..], &[node]].concat(), new)?;
                }
            }
            (Setting::AddedForEachNode(_), Value::Array(entries)) => {
                let Some(old) = old.as_array() else { continue };
                for new in entries.iter().filter(|new| old.iter().all(|old| old["node"] != new["node"])) {
                    text = with_yaml_list_item(&text, &path, new)?;
                }
            }
            _ => {}
        }
    }
    parse_valid_config(&text).map(|_| text)
}

fn parse_valid_config(text: &str) -> Option<Value> {
    let mut mistakes = Mistakes::default();
    let document = parse_document::<ConfigFile>(text, &mut mistakes)?;
    mistakes.is_empty().then_some(document.json)
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXISTING: &str = "# Ours.
mode: act
hand:
  key: secrets/hand
  restore_key: /keys/restore   # moved
  known_hosts: known_hosts
  members:
    - {node: pve1, address: old.example.org}

monitor: {bmc_in_band: false}
";
    const DISCOVERED: &str = "mode: approve
mapping: {domains: [example.org]}
hand:
  key: secrets/hand
  work_key: secrets/work
  restore_key: secrets/restore
  known_hosts: known_hosts
  members: [{node: pve1, address: 192.0.2.11}, {node: pve2, address: 192.0.2.12}]
monitor: {proxmox: true, bmc_in_band: true}
bmc: {nodes: {pve2: {ipmi: bmc2, user: ro, password_file: secrets/bmc-pve2}}}
";

    #[test]
    fn only_what_is_missing_is_added_and_shown() {
        let new = follow_settings(EXISTING, DISCOVERED, &SETTINGS_OF_EVERY_RUN).expect("an ordinary layout");

        let change = FileChange { file: "pitlane.yaml".into(), old: EXISTING.to_owned(), new: new.clone() };
        let expected = r#"pitlane.yaml:
    hand:
  +     - {node: pve2, address: "192.0.2.12"}
  +   work_key: secrets/work
  - monitor: {bmc_in_band: false}
  + monitor: {proxmox: true, bmc_in_band: true}
  + bmc: {nodes: {pve2: {ipmi: bmc2, user: ro, password_file: secrets/bmc-pve2}}}
"#;
        assert_eq!(change.describe().to_string(), expected);
        assert_eq!(follow_settings(&new, DISCOVERED, &SETTINGS_OF_EVERY_RUN), Some(new));
    }

    #[test]
    fn a_file_that_has_or_would_get_a_mistake_is_left_alone() {
        for existing in ["mode: acts\n", "clusters: clusters\n", "mode: act # without the helper\n"] {
            assert_eq!(follow_settings(existing, DISCOVERED, &SETTINGS_OF_EVERY_RUN), None, "{existing}");
        }
    }

    #[test]
    fn an_edit_made_while_the_question_was_open_is_not_overwritten() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, EXISTING).expect("ours");
        let change = FileChange::to_follow(file.path(), DISCOVERED, &SETTINGS_OF_EVERY_RUN).expect("a change");

        std::fs::write(&file, "mode: observe\n").expect("ours");

        assert!(change.write().is_err());
        assert_eq!(std::fs::read_to_string(&file).expect("ours"), "mode: observe\n");
    }
}
