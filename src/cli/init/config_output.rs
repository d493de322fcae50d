//! Writes the discovered configuration. An existing file belongs to the operator, and changes only after a yes.

use std::path::{Path, PathBuf};

use pitlane_config::{ConfigFile, Mistakes, parse_document, validate_cluster_name};
use pitlane_model::message::{Message, message};
use pitlane_model::settings::tickets::is_valid_in_correlation_id;
use pitlane_model::text::words::format_list;

use super::config_dir::ConfigDir;
use super::config_updates::follow_cluster;
use super::file_change::FileChange;
use super::questions::WRITE_CHANGES;
use super::terminal::{Questions as _, TerminalQuestions};
use super::{GlobalArgs, config_diff};
use crate::discover::ExistingSetup;
use crate::exit::CliError;

pub(crate) struct WrittenConfig {
    /// The file that holds the discovered configuration.
    pub file: PathBuf,
    /// A message that tells the user what was written.
    pub text: Message,
}

/// An existing installation keeps its name, or its lack of one: the name decides which alerts and tickets are its own.
pub(crate) fn choose_cluster_name(config_file: &Path, name_in_proxmox: Option<&str>) -> Option<String> {
    if config_file.exists() {
        let text = pitlane_files::read_text(config_file).ok()?;
        let config = parse_document::<ConfigFile>(&text, &mut Mistakes::default())?.json;
        return config["name"].as_str().map(str::to_owned);
    }

    let usable = name_in_proxmox.filter(|name| validate_cluster_name(name).is_ok() && is_valid_in_correlation_id(name));
    Some(usable.unwrap_or("proxmox").to_owned())
}

/// Offers the lines in which the existing configuration lags behind the cluster, and returns whether they were written.
pub(super) async fn offer_missing_lines(global: &GlobalArgs, text: &str) -> Result<bool, CliError> {
    let change = FileChange::to_edit(&global.config, |existing| follow_cluster(existing, text))
        .filter(|change| !change.is_empty());
    let Some(change) = change else { return Ok(false) };

    if !TerminalQuestions.ask_choice(&WRITE_CHANGES, message!("\n{}", change.describe())).await {
        TerminalQuestions.print_line(message!("These lines are not written. The same command asks again."));
        return Ok(false);
    }
    change.write().map(|()| true)
}

fn config_file_name(global: &GlobalArgs) -> String {
    global.config.file_name().map_or_else(|| "pitlane.yaml".into(), |name| name.to_string_lossy().into_owned())
}

pub(crate) fn write_discovered_config(
    global: &GlobalArgs,
    config_dir: &ConfigDir,
    text: &str,
    setup: &ExistingSetup,
    is_api_configured_well: bool,
    has_new_lines: bool,
) -> Result<WrittenConfig, CliError> {
    let name = config_file_name(global);
    let file = config_dir.path(&name);
    let shown = file.display();
    if !config_dir.has_file(&name) {
        config_dir.write_file(&name, text, false)?;
        let text = if setup.asks_before_moving {
            message!("{shown} is written, in mode approve.")
        } else {
            message!("{shown} is written, in mode observe: pitlane changes nothing in the cluster.")
        };
        return Ok(WrittenConfig { file, text });
    }
    let existing = pitlane_files::read_text(&file).unwrap_or_default();
    let changed_keys = config_diff::differing_config_keys(&existing, text, is_api_configured_well);
    if existing == text || changed_keys.is_empty() && pitlane_config::load_service_config(&global.config).is_ok() {
        let state = if has_new_lines { "has the new lines" } else { "already matches the cluster, and is unchanged" };
        let text = message!("{shown} {state}.");
        return Ok(WrittenConfig { file, text });
    }
    let differs = if changed_keys.is_empty() {
        Message::new()
    } else {
        message!(" It differs in {}.", format_list(changed_keys))
    };
    let new_name = message!("{name}.new");
    config_dir.write_file(&new_name, text, false)?;
    let state = if has_new_lines { "has the new lines" } else { "is unchanged" };
    let text = message!(
        "{shown} {state} and stays in force{}. The discovered configuration is in {new_name} beside it; copy what you need.{differs}",
        describe_existing_config(global)
    );
    Ok(WrittenConfig { file: config_dir.path(&new_name), text })
}

fn describe_existing_config(global: &GlobalArgs) -> Message {
    match pitlane_config::load_service_config(&global.config) {
        Err(_) => message!("; but it has mistakes, which [pitlane config check] lists"),
        Ok(service) => match service.find_cluster(global.cluster.as_deref()) {
            Ok(config) => message!(", in mode {}", config.mode),
            Err(_) => Message::new(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::choose_cluster_name;

    #[test]
    fn only_a_new_installation_takes_the_name_from_proxmox() {
        let dir = tempfile::tempdir().expect("a directory");
        let file = dir.path().join("pitlane.yaml");
        assert_eq!(choose_cluster_name(&file, Some("lab")).as_deref(), Some("lab"));
        assert_eq!(choose_cluster_name(&file, Some("a\nb")).as_deref(), Some("proxmox"));

        for (existing, expected) in [("name: shop\n", Some("shop")), ("mode: approve\n", None)] {
            std::fs::write(&file, existing).expect("writable");
            assert_eq!(choose_cluster_name(&file, Some("lab")).as_deref(), expected);
        }
    }
}
