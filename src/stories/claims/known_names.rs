//! Refuses a `never` claim that is true only because a name in it is misspelt or was renamed.

use std::sync::LazyLock;

use super::facts::{FactFields, FactKind, FactPattern, StoryFact, flatten_fields};

/// The kinds of pitlane's effects on the simulated cluster.
const ACTIONS: &str = "cancel_task check close_work_order comment fail_mgr installation locate_off locate_on \
    maintenance_off maintenance_on migrate node_shutdown noout_off noout_on open_work_order power_off power_on reboot \
    refresh reopen_work_order restore_cancel restore_job script shutdown silence_off silence_on silence_renewed start \
    upgrade arm_ha disarm_ha force_stop end_backup";

// The model's tests ensure that these files have an example of every variant.
static WAITS: LazyLock<Vec<FactFields>> = LazyLock::new(|| read_examples("waits.txt"));
static JOURNAL_EVENTS: LazyLock<Vec<FactFields>> = LazyLock::new(|| read_examples("journal-events.txt"));

pub(super) fn ensure_pattern_can_match(pattern: &FactPattern, facts: &[StoryFact]) -> Result<(), String> {
    if !pattern.text.is_empty() {
        return Err("the text is unknown: it occurs nowhere in the story".to_owned());
    }
    if let Some((key, value)) = pattern.fields.iter().find(|(key, value)| !is_known_field(pattern, key, value, facts)) {
        return Err(format!("{key}={value} is unknown"));
    }
    let lacks = |kind| facts.iter().all(|fact| fact.kind != kind);
    match pattern.kind {
        FactKind::Paged | FactKind::Told if lacks(FactKind::Channel) => Err("the script has no channels".to_owned()),
        FactKind::Shown if lacks(FactKind::Shown) => Err("the script asks for no answer".to_owned()),
        FactKind::Warned if pattern.fields.is_empty() && lacks(FactKind::Shown) => {
            Err("the script asks for no answer".to_owned())
        }
        _ => Ok(()),
    }
}

fn is_known_field(pattern: &FactPattern, key: &str, value: &str, facts: &[StoryFact]) -> bool {
    let exists = |kind, key| facts.iter().any(|fact| fact.kind == kind && has_field(&fact.fields, key, value));
    let is_guest = exists(FactKind::Guest, "guest");
    let is_node = exists(FactKind::Node, "node");
    let is_in_examples = |examples: &[FactFields]| {
        // The first field of a pattern is the name of the variant.
        let of_variant = examples.iter().filter(|example| example.contains(&pattern.fields[0]));
        of_variant.flatten().filter(|(known, _)| known == key).any(|(_, example)| match key {
            "guest" | "guests" => is_guest,
            _ if example.starts_with("pve") => is_node,
            _ => example == value,
        })
    };
    match (pattern.kind, key) {
        (FactKind::Did, "action") => ACTIONS.split(' ').any(|action| action == value),
        (FactKind::Did, "on") => {
            let is_on = |actions: &str| actions.split(' ').any(|action| has_field(&pattern.fields, "action", action));
            let is_on_id = is_on("cancel_task close_work_order comment open_work_order reopen_work_order")
                || is_on("restore_cancel restore_job");
            if is_on("force_stop migrate shutdown start") { is_guest } else { is_node && !is_on_id }
        }
        (FactKind::Migrate, "guest") => is_guest,
        (FactKind::Migrate, "from" | "to") | (FactKind::Paged | FactKind::Told | FactKind::Shown, "node") => is_node,
        (FactKind::Shown, "answer") => matches!(value, "yes" | "no" | "safe" | "unsafe"),
        (FactKind::Paged | FactKind::Told | FactKind::Journal | FactKind::Waits | FactKind::Warned, "case") => {
            exists(FactKind::Case, "id")
        }
        (FactKind::Journal, _) => is_in_examples(&JOURNAL_EVENTS),
        (FactKind::Waits | FactKind::Warned, _) => is_in_examples(&WAITS),
        (FactKind::Guest, "changed") => true,
        _ => false,
    }
}

fn has_field(fields: &FactFields, key: &str, value: &str) -> bool {
    fields.iter().any(|field| field.0 == key && field.1 == value)
}

fn read_examples(file: &str) -> Vec<FactFields> {
    let text = std::fs::read_to_string(crate::repo_root().join("tests/data").join(file)).expect("a readable file");
    let objects = text.lines().filter_map(|line| serde_json::from_str(line.split(" | ").next()?).ok());
    objects.map(|object| flatten_fields("", &object)).collect()
}
