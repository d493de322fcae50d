//! The facts of a played story, and the patterns by which claims select them.

use std::fmt;
use std::time::Duration;

use serde_json::Value;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FactKind {
    /// An event of the script was played.
    Event,
    /// The simulated cluster accepted an action of pitlane.
    Did,
    /// A migration task began, whoever asked for it.
    Migrate,
    Paged,
    Told,
    Journal,
    Waits,
    Warned,
    /// The script asked for a verdict or a clearance.
    Shown,
    /// A line of the history.
    Says,
    // The other kinds describe the end of the story.
    Guest,
    Node,
    /// The phase of the cluster's stop, and whether HA is armed.
    Cluster,
    Case,
    Round,
    Request,
    Held,
    /// A rule that the stop of the cluster has broken.
    Harm,
    Disk,
    /// An old volume, as the last `recovery home` event listed it.
    Volume,
    Channel,
}

/// Keys with their values. A key can occur several times.
pub(super) type FactFields = Vec<(String, String)>;

#[derive(Clone, Debug)]
pub struct StoryFact {
    /// The time since the story began.
    pub(super) at: Duration,
    pub(super) kind: FactKind,
    pub(super) fields: FactFields,
    pub(super) text: String,
}

impl fmt::Display for StoryFact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}s {:?}", self.at.as_secs(), self.kind)?;
        // A value with spaces is a sentence, which no claim should depend on.
        for (key, value) in self.fields.iter().filter(|(_, value)| !value.contains(char::is_whitespace)) {
            write!(f, " {key}={value}")?;
        }
        write!(f, " | {}", self.text.replace('\n', " "))
    }
}

#[derive(Clone, Debug)]
pub(super) struct FactPattern {
    pub kind: FactKind,
    pub fields: FactFields,
    /// A part of the fact's text; empty for any text.
    pub text: String,
}

impl FactPattern {
    pub(super) fn new(kind: FactKind, fields: &[(&str, &str)]) -> Self {
        let fields = fields.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        Self { kind, fields, text: String::new() }
    }

    pub(super) fn matches(&self, fact: &StoryFact) -> bool {
        self.kind == fact.kind
            && self.fields.iter().all(|field| fact.fields.contains(field))
            && fact.text.contains(&self.text)
    }
}

/// Lists every value at any depth under its nearest key, so that a claim also finds a reason inside another one.
pub(super) fn flatten_fields(key: &str, value: &Value) -> FactFields {
    match value {
        Value::Null => Vec::new(),
        Value::Object(fields) => fields.iter().flat_map(|(key, value)| flatten_fields(key, value)).collect(),
        Value::Array(items) => items.iter().flat_map(|item| flatten_fields(key, item)).collect(),
        Value::String(text) => vec![(key.to_owned(), text.clone())],
        Value::Bool(_) | Value::Number(_) => vec![(key.to_owned(), value.to_string())],
    }
}
