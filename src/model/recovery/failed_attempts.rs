//! The attempts to recover a guest that were given up, and what the next plan avoids because of them.

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

/// The stored list has one entry for each attempt, because released versions count them by its length. These entries
/// stand for an attempt that rules nothing out; the first is the one that is written.
const STORED_PLACEHOLDERS: [&str; 3] = ["outdated-plan", "@withdrawn", "@full/past"];

/// No ID of a storage, a volume or a replication job begins like these.
const STORED_FULL_STORAGE: &str = "@full/storage/";
const STORED_FULL_NODE: &str = "@full/node/";

/// What an attempt rules out for the next plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FailedAttempt {
    /// The ID of a backup, of a backup storage, of a replication job, or of the guest's own disks.
    Source(String),
    /// A storage that had no room. `node` is `None` if it is shared.
    FullStorage { storage: String, node: Option<NodeName> },
    /// A node that had no memory left.
    FullNode(NodeName),
}

impl FailedAttempt {
    pub fn source(&self) -> Option<&str> {
        match self {
            Self::Source(id) => Some(id),
            Self::FullStorage { .. } | Self::FullNode(_) => None,
        }
    }

    pub fn is_of_source(&self, id: &str) -> bool {
        self.source() == Some(id)
    }

    fn from_stored(stored: String) -> Self {
        if let Some(node) = stored.strip_prefix(STORED_FULL_NODE) {
            return Self::FullNode(node.into());
        }
        let Some(place) = stored.strip_prefix(STORED_FULL_STORAGE) else { return Self::Source(stored) };
        match place.split_once('/') {
            Some((storage, node)) => Self::FullStorage { storage: storage.to_owned(), node: Some(node.into()) },
            None => Self::FullStorage { storage: place.to_owned(), node: None },
        }
    }

    fn into_stored(self) -> String {
        match self {
            Self::Source(id) => id,
            Self::FullStorage { storage, node: None } => format!("{STORED_FULL_STORAGE}{storage}"),
            Self::FullStorage { storage, node: Some(node) } => format!("{STORED_FULL_STORAGE}{storage}/{node}"),
            Self::FullNode(node) => format!("{STORED_FULL_NODE}{node}"),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<String>", into = "Vec<String>")]
pub struct FailedAttempts {
    count: usize,
    avoided: Vec<FailedAttempt>,
}

impl FailedAttempts {
    /// `attempt` is `None` if it rules nothing out.
    pub fn record(&mut self, attempt: Option<FailedAttempt>) {
        self.count += 1;
        let new = attempt.filter(|attempt| !self.avoided.contains(attempt));
        self.avoided.extend(new);
    }

    /// Lets plans use this backup again. Its attempts still count, because they may have left files behind.
    pub fn stop_avoiding(&mut self, id: &str) {
        self.avoided.retain(|attempt| !attempt.is_of_source(id));
    }

    pub fn count(&self) -> usize {
        self.count
    }

    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The attempts that rule something out, oldest first.
    pub fn avoided(&self) -> &[FailedAttempt] {
        &self.avoided
    }

    pub fn is_avoided(&self, source_id: &str) -> bool {
        self.avoided.iter().any(|attempt| attempt.is_of_source(source_id))
    }
}

impl From<Vec<String>> for FailedAttempts {
    fn from(mut stored: Vec<String>) -> Self {
        let count = stored.len();
        stored.retain(|id| !STORED_PLACEHOLDERS.contains(&id.as_str()));
        Self { count, avoided: stored.into_iter().map(FailedAttempt::from_stored).collect() }
    }
}

impl From<FailedAttempts> for Vec<String> {
    fn from(attempts: FailedAttempts) -> Self {
        let mut stored: Self = attempts.avoided.into_iter().map(FailedAttempt::into_stored).collect();
        stored.resize(attempts.count, STORED_PLACEHOLDERS[0].to_owned());
        stored
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_of_attempt_keeps_its_released_string() {
        let stored = r#"["101-0","@full/storage/nfs","@full/storage/tank/pve2","@full/node/pve3"]"#;
        let attempts: FailedAttempts = serde_json::from_str(stored).expect("a list");
        let expected = [
            FailedAttempt::Source("101-0".into()),
            FailedAttempt::FullStorage { storage: "nfs".into(), node: None },
            FailedAttempt::FullStorage { storage: "tank".into(), node: Some("pve2".into()) },
            FailedAttempt::FullNode("pve3".into()),
        ];
        assert_eq!(attempts.avoided(), expected);
        assert_eq!(serde_json::to_string(&attempts).expect("JSON"), stored);
    }

    #[test]
    fn an_attempt_that_rules_nothing_out_still_counts_in_the_stored_list() {
        let stored = r#"["@withdrawn","pbs:a","@full/past","pbs:b"]"#;
        let mut attempts: FailedAttempts = serde_json::from_str(stored).expect("a list");
        attempts.stop_avoiding("pbs:a");
        attempts.record(None);
        assert_eq!(attempts.count(), 5);
        assert_eq!(attempts.avoided(), [FailedAttempt::Source("pbs:b".into())]);
        let written = serde_json::to_string(&attempts).expect("JSON");
        assert_eq!(serde_json::from_str::<Vec<String>>(&written).expect("a list").len(), 5);
        assert_eq!(serde_json::from_str::<FailedAttempts>(&written).expect("a list"), attempts);
    }
}
