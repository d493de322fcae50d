//! What an alert's rule says to people: a summary and the link to a runbook. No decision depends on them.

use serde::{Deserialize, Serialize};

use super::labels::Labels;
use crate::text::sanitize::truncate_line;

const SUMMARY: &str = "summary";
const RUNBOOK_URL: &str = "runbook_url";

/// The service may hold a hundred thousand alerts, and a ticket must stay readable.
const SUMMARY_CHARS_MAX: usize = 300;
const RUNBOOK_URL_CHARS_MAX: usize = 500;

/// Marks an annotation among stored labels. Prometheus reserves the names that begin with two underscores.
const STORED_PREFIX: &str = "__annotation_";

/// An alert's summary and runbook link, each as one line of limited length. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AlertAnnotations(Option<Labels>);

impl AlertAnnotations {
    /// An empty text counts as absent.
    pub fn new(summary: &str, runbook_url: &str) -> Self {
        let lines = [
            (RUNBOOK_URL, truncate_line(runbook_url, RUNBOOK_URL_CHARS_MAX)),
            (SUMMARY, truncate_line(summary, SUMMARY_CHARS_MAX)),
        ];
        let packed: Labels = lines.into_iter().filter(|(_, line)| !line.is_empty()).collect();
        Self((!packed.is_empty()).then_some(packed))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub fn summary(&self) -> Option<&str> {
        self.0.as_ref()?.get(SUMMARY)
    }

    pub fn runbook_url(&self) -> Option<&str> {
        self.0.as_ref()?.get(RUNBOOK_URL)
    }

    /// The labels and the annotations as one set, because the store has one column for both.
    pub fn join_with_labels(&self, labels: &Labels) -> Labels {
        let Some(packed) = &self.0 else { return labels.clone() };
        let marked: Labels = packed.iter().map(|(name, line)| (format!("{STORED_PREFIX}{name}"), line)).collect();
        marked.iter().chain(labels.iter()).collect()
    }

    /// The reverse of [`Self::join_with_labels`].
    pub fn split_from_labels(stored: Labels) -> (Self, Labels) {
        if !stored.iter().any(|(name, _)| name.starts_with(STORED_PREFIX)) {
            return (Self::default(), stored);
        }

        let packed: Labels =
            stored.iter().filter_map(|(name, line)| Some((name.strip_prefix(STORED_PREFIX)?, line))).collect();
        let labels = stored.iter().filter(|(name, _)| !name.starts_with(STORED_PREFIX)).collect();
        (Self(Some(packed)), labels)
    }
}
