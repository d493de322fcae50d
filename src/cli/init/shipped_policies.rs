//! Offers each shipped policy that differs from the site's copy. A new release may have improved it.

use pitlane_config::{shipped, with_yaml_value};
use pitlane_model::message::{Message, message};
use pitlane_model::rules::AutomationMode;
use serde_json::json;

use super::config_dir::ConfigDir;
use super::file_change::FileChange;
use super::questions::{ADD_SHIPPED_POLICY, TAKE_SHIPPED_POLICY};
use super::terminal::Questions;
use crate::exit::CliError;

pub(super) const FAN_POLICY: &str = "fan";

pub(super) fn set_policy_mode(policy: &str, mode: AutomationMode) -> Option<String> {
    with_yaml_value(policy, &["respond", "mode"], &json!(mode))
}

/// Returns whether a file was written. `policies` are those in force.
pub(super) async fn offer_shipped_policies(
    config_dir: &ConfigDir,
    policies: &[(&str, AutomationMode)],
    questions: &mut dyn Questions,
) -> Result<bool, CliError> {
    let mut has_written = false;
    for (path, text) in shipped::POLICIES {
        let name = path.trim_start_matches("policies/").trim_end_matches(".yaml");
        if policies.iter().all(|(known, _)| *known != name) && !config_dir.has_file(path) {
            if questions.ask_choice(&ADD_SHIPPED_POLICY, message!("{name}.")).await {
                config_dir.write_file(path, text, false)?;
                has_written = true;
            }
            continue;
        }

        // That the fan acts is an answer to `init`, so it is no difference, and stays.
        let is_acting = name == FAN_POLICY && policies.contains(&(FAN_POLICY, AutomationMode::Act));
        let offered = if is_acting { set_policy_mode(text, AutomationMode::Act) } else { Some(text.to_owned()) };
        let change = FileChange::to_edit(&config_dir.path(path), |_| offered);
        let Some(change) = change.filter(|change| !change.is_empty()) else { continue };

        questions.print_line(message!("\nThe shipped policy (+) differs from {}", change.describe().trim_end()));
        if questions.ask_choice(&TAKE_SHIPPED_POLICY, Message::new()).await {
            change.write()?;
            has_written = true;
        }
    }
    Ok(has_written)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::init::terminal::ScriptedAnswers;

    fn list_policies(removed: &[&str]) -> Vec<(&'static str, AutomationMode)> {
        let names = shipped::POLICIES.map(|(path, _)| path.trim_start_matches("policies/").trim_end_matches(".yaml"));
        names.into_iter().filter(|name| !removed.contains(name)).map(|name| (name, AutomationMode::Act)).collect()
    }

    #[tokio::test]
    async fn a_policy_that_was_removed_comes_back_only_after_a_yes_and_a_renamed_one_never() {
        let dir = tempfile::tempdir().expect("a directory");
        let config_dir = ConfigDir::for_current_user(dir.path());

        for typed in ["", "y"] {
            let mut answers = ScriptedAnswers::new(typed);
            offer_shipped_policies(&config_dir, &list_policies(&["nic"]), &mut answers).await.expect("writable");

            assert_eq!(config_dir.has_file("policies/nic.yaml"), typed == "y");
            assert!(!config_dir.has_file("policies/fan.yaml"));
        }
    }

    #[tokio::test]
    async fn a_copy_that_differs_is_shown_and_stays_without_a_yes() {
        let dir = tempfile::tempdir().expect("a directory");
        let config_dir = ConfigDir::for_current_user(dir.path());
        let shipped = shipped::shipped_policy_text(FAN_POLICY).expect("it is shipped");
        let acting = set_policy_mode(shipped, AutomationMode::Act).expect("it has a mode");
        let edited = acting.replace("soak: 2h", "soak: 3h");

        for (copy, typed, expected) in [(&edited, "", &edited), (&edited, "y", &acting)] {
            config_dir.write_file("policies/fan.yaml", copy, false).expect("ours");
            let mut answers = ScriptedAnswers::new(typed);
            offer_shipped_policies(&config_dir, &list_policies(&[]), &mut answers).await.expect("writable");

            assert_eq!(config_dir.read_file_if_present("policies/fan.yaml").as_ref(), Ok(expected));
            let shown = &answers.shown[0];
            assert!(shown.contains("- prove: {soak: 3h") && shown.contains("+ prove: {soak: 2h"), "{shown}");
            assert!(!shown.contains("mode:"), "{shown}");
        }

        config_dir.write_file("policies/fan.yaml", &acting.replace('\n', "\r\n"), false).expect("ours");
        let mut answers = ScriptedAnswers::new("");
        offer_shipped_policies(&config_dir, &list_policies(&[]), &mut answers).await.expect("writable");
        assert_eq!(answers.shown, Vec::<String>::new());
    }
}
