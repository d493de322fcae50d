//! Asks what pitlane may do by itself, and where it runs, which it must know for that.

use crate::discover::DiscoveredCluster;
use pitlane_model::message::{Message, message};
use pitlane_model::rules::{AutomationMode, DeclaredLocation};
use pitlane_model::text::words::format_list;
use serde_json::{Value, json};

use super::{AnsweredPart, CurrentConfig};
use crate::init::file_change::FileChange;
use crate::init::questions::{FAN_ACTS, LEAVE_OBSERVE};
use crate::init::runs_on::ask_for_own_location;
use crate::init::shipped_policies::{FAN_POLICY, set_policy_mode};
use crate::init::terminal::Questions;

pub(super) async fn ask_to_leave_observe(config: &CurrentConfig, questions: &mut dyn Questions) -> AnsweredPart {
    let mut part = AnsweredPart::default();
    if config.loaded.mode == AutomationMode::Observe && questions.ask_choice(&LEAVE_OBSERVE, Message::new()).await {
        part.change_setting("mode", &json!(AutomationMode::Observe), json!(AutomationMode::Approve));
    }
    part
}

pub(super) async fn ask_for_autonomy(
    config: &CurrentConfig,
    cluster: &DiscoveredCluster,
    questions: &mut dyn Questions,
) -> AnsweredPart {
    let mut part = AnsweredPart::default();
    let rules = &config.loaded.rules;
    let location = ask_for_own_location(cluster, &rules.own.declared).await;
    if location != rules.own.declared {
        part.change_setting("self", &config.written["self"], to_section(&location));
    }

    let mode = config.loaded.mode;
    if mode != AutomationMode::Observe
        && let Some((change, fan_mode)) = ask_whether_fan_acts(config, &location, questions).await
    {
        part.policy = Some(change);
        let needed = if list_other_acting_policies(config).is_empty() { fan_mode } else { mode.max(fan_mode) };
        part.change_setting("mode", &json!(mode), json!(needed));
    }
    part
}

/// Returns the change to the fan's policy, with its new mode. It asks nothing if the policy is not in its usual file.
async fn ask_whether_fan_acts(
    config: &CurrentConfig,
    location: &DeclaredLocation,
    questions: &mut dyn Questions,
) -> Option<(FileChange, AutomationMode)> {
    let rules = &config.loaded.rules;
    let did_act = rules.effective_mode(rules.find_policy(&FAN_POLICY.into())?) == AutomationMode::Act;
    let mode = if did_act { AutomationMode::Approve } else { AutomationMode::Act };
    let file = config.loaded.file.policies.as_ref()?.join(format!("{FAN_POLICY}.yaml"));
    let change = FileChange::to_edit(&file, |policy| set_policy_mode(policy, mode))?;

    let others = list_other_acting_policies(config);
    let side_effect = if others.is_empty() || config.loaded.mode == AutomationMode::Act {
        Message::new()
    } else {
        message!(" A yes sets the mode act, so these policies then act unasked too: {}.", format_list(others))
    };

    let acts = questions.ask_choice(&FAN_ACTS.with_default(did_act), side_effect).await;
    if acts && *location == DeclaredLocation::Unset {
        questions.print_line(message!("pitlane will ask first, because it might otherwise drain its own host."));
        return None;
    }
    (acts != did_act).then_some((change, mode))
}

fn list_other_acting_policies(config: &CurrentConfig) -> Vec<&str> {
    let policies = config.loaded.rules.policies.iter().filter(|policy| policy.respond.action.needs_case());
    let acting = policies.filter(|policy| policy.respond.mode == AutomationMode::Act);
    acting.map(|policy| policy.name.as_str()).filter(|name| *name != FAN_POLICY).collect()
}

fn to_section(location: &DeclaredLocation) -> Value {
    match location {
        DeclaredLocation::Unset => Value::Null,
        DeclaredLocation::Outside => json!({"outside": true}),
        DeclaredLocation::Guest(id) => json!({"vmid": id}),
        DeclaredLocation::Node(node) => json!({"node": node}),
    }
}
