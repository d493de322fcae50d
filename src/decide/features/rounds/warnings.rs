//! The one way in which a warning gets into a round's plan, so that its kind decides who may approve the plan.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::rounds::{RoundNodePlan, RoundPlan};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{Wait, WarningKind};

use super::own_check::describe_drain_warning;
use crate::rules::consent::{UpdateWarning, classify_in_update};

const NEEDS_PERSON_MARK: &str = " (needs a person)";

pub(super) struct RoundWarning {
    text: String,
    /// Empty if the warning is harmless.
    consent_keys: Vec<String>,
}

impl RoundWarning {
    pub(super) fn new(warning: UpdateWarning, text: String) -> Self {
        Self::of_kind(warning.kind(), text, vec![format!("{warning:?}")])
    }

    pub(super) fn of_drain(warning: &Wait, file: &RoundFile) -> Self {
        Self::of_kind(classify_in_update(warning, file), describe_drain_warning(warning, file), warning.consent_keys())
    }

    fn of_kind(kind: WarningKind, text: String, consent_keys: Vec<String>) -> Self {
        match kind {
            WarningKind::Harmless => Self { text, consent_keys: Vec::new() },
            // What must end first does so only if a person acts, who is therefore asked before the date.
            WarningKind::NeedsPerson | WarningKind::MustEndFirst => {
                Self { text: text + NEEDS_PERSON_MARK, consent_keys }
            }
        }
    }

    pub(super) fn add_to_plan(self, plan: &mut RoundPlan) {
        plan.warnings.push(self.text);
        plan.needs_person.extend(self.consent_keys);
    }

    pub(super) fn add_to_node(self, plan: &mut RoundNodePlan) {
        plan.warnings.push(self.text);
        plan.needs_person.extend(self.consent_keys);
    }

    /// `by_node` gets the text, and names it once for all nodes that have it.
    pub(super) fn add_for_node(self, node: &NodeName, by_node: &mut NodesByMessage, plan: &mut RoundPlan) {
        by_node.add_messages(node, vec![self.text]);
        plan.needs_person.extend(self.consent_keys);
    }
}

/// Notifications show only the first few warnings.
pub(super) fn put_marked_warnings_first(plan: &mut RoundPlan) {
    plan.warnings.sort_by_key(|text| !text.ends_with(NEEDS_PERSON_MARK));
}

/// Groups nodes by message, so that a message that applies to many nodes appears once.
#[derive(Default)]
pub(super) struct NodesByMessage(BTreeMap<String, BTreeSet<NodeName>>);

impl NodesByMessage {
    pub(super) fn add_messages(&mut self, node: &NodeName, texts: Vec<String>) {
        for text in texts {
            self.0.entry(text).or_default().insert(node.clone());
        }
    }

    pub(super) fn remove_messages_of(&mut self, other: &Self) {
        self.0.retain(|text, nodes| other.0.get(text) != Some(&*nodes));
    }

    pub(super) fn into_lines(self, node_count: usize) -> impl Iterator<Item = String> {
        self.0.into_iter().map(move |(text, nodes)| match nodes.len() {
            n if n == node_count && n > 1 => format!("each node: {text}"),
            _ => format!("{}: {text}", format_list(nodes)),
        })
    }
}
