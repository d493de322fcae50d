//! The facts about a saved schedule that saving or removing it depends on: that it exists, and each of its settings.

use serde_json::Value;

use super::ScheduleLedger;
use crate::message::message;
use crate::revision::{FactTopic, LastDecision, SubjectFacts};
use crate::rules::rounds::schedule::UpdateSchedule;
use crate::text::sanitize::join_into_one_line;

/// The subject has no name, because the form for a new schedule is tied to a name that is typed later.
const SUBJECT: &str = "the schedule";
const STANDING_APPROVAL: &str = "standing_approval";
/// Every key of a schedule except its name.
const SETTINGS: [&str; 22] = [
    STANDING_APPROVAL,
    "every",
    "reboot_due",
    "plan_ahead",
    "work",
    "script",
    "nodes",
    "except",
    "order",
    "first",
    "reboot",
    "when",
    "soak",
    "back_within",
    "stop_on",
    "at_once",
    "refresh",
    "in_place",
    "leave_containers",
    "check",
    "check_within",
    "after",
];

impl UpdateSchedule {
    pub fn facts(&self) -> SubjectFacts {
        let name = self.name();
        let facts = SubjectFacts::new(SUBJECT).with_fact(FactTopic::Identity, &name, message!("{name} exists"));
        self.describe_settings().into_iter().fold(facts, |facts, (key, value)| {
            let description = if key == STANDING_APPROVAL { value.clone() } else { format!("{key} is {value}") };
            facts.with_fact(FactTopic::Setting(key), &value, description)
        })
    }

    /// The facts of a name that no saved schedule has. They are the same for every name.
    pub fn facts_of_free_name() -> SubjectFacts {
        SubjectFacts::new(SUBJECT).with_fact(FactTopic::Identity, &None::<&str>, "it was removed")
    }

    /// Each setting's key, with its value in words.
    pub fn describe_settings(&self) -> Vec<(&'static str, String)> {
        let written = serde_json::to_value(self).expect("a schedule always serialises");
        let describe =
            |key| if key == STANDING_APPROVAL { self.describe_approval() } else { describe_value(&written[key]) };
        SETTINGS.into_iter().map(|key| (key, describe(key))).collect()
    }
}

impl ScheduleLedger {
    pub fn facts_of_schedule(&self, name: &str) -> SubjectFacts {
        if let Some(saved) = self.saved.get(name) {
            return saved
                .schedule
                .facts()
                .with_last_decision(Some(&LastDecision { by: saved.by.clone(), at: saved.at }));
        }
        let removal = self.last_removal.as_ref().filter(|removal| removal.name == name);
        UpdateSchedule::facts_of_free_name().with_last_decision(removal.map(|removal| &removal.decision))
    }
}

fn describe_value(value: &Value) -> String {
    match value {
        Value::Null => "not set".to_owned(),
        Value::String(text) => join_into_one_line(text),
        Value::Array(items) if items.is_empty() => "empty".to_owned(),
        Value::Array(items) => items.iter().map(describe_value).collect::<Vec<_>>().join(", "),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{key} {}", describe_value(value)));
            fields.collect::<Vec<_>>().join(", ")
        }
        Value::Bool(_) | Value::Number(_) => value.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_key_of_a_schedule_is_a_fact() {
        let schema = schemars::schema_for!(UpdateSchedule);
        let keys = schema.get("properties").and_then(Value::as_object).expect("its keys").keys();
        let settings: BTreeSet<_> = keys.map(String::as_str).filter(|key| *key != "name").collect();
        assert_eq!(settings, BTreeSet::from(SETTINGS));
    }
}
