//! What is wrong with a finished node, and how long it must last to halt the round.

use std::time::Duration;

use pitlane_model::rounds::supervision::{FindingSource, NodeSupervision, Suspicion};
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::{DifferenceKind, NodeDifference, Wait};

use crate::features::cases::SETTLES_WITHIN;

/// For a storage, and for whatever cannot be read. The cluster's list takes five minutes to show that the other nodes
/// have lost a storage too, and a busy node may answer late for minutes.
const SETTLES_SLOWLY_WITHIN: Duration = Duration::from_secs(420);

pub(super) struct Finding {
    pub name: String,
    text: String,
    halts_after: Duration,
}

impl Finding {
    /// Something that has happened, and will not mend itself.
    pub(super) fn at_once(name: impl Into<String>, text: String) -> Self {
        Self { name: name.into(), text, halts_after: Duration::ZERO }
    }

    /// A state that a restart of a service or a late answer also causes for a moment.
    pub(super) fn once_settled(name: impl Into<String>, text: String) -> Self {
        Self { name: name.into(), text, halts_after: SETTLES_WITHIN }
    }

    pub(super) fn for_unread_node(why: &Wait) -> Self {
        Self { name: "answers".to_owned(), text: why.to_string(), halts_after: SETTLES_SLOWLY_WITHIN }
    }
}

impl From<NodeDifference> for Finding {
    fn from(NodeDifference { kind, name, text }: NodeDifference) -> Self {
        let is_slow = matches!(kind, DifferenceKind::Storage | DifferenceKind::Unreadable);
        Self { name, text, halts_after: if is_slow { SETTLES_SLOWLY_WITHIN } else { SETTLES_WITHIN } }
    }
}

/// Replaces the suspicions from `source` with what it shows. Returns whether one of those has lasted long enough.
pub(super) fn update_suspicions(
    state: &mut NodeSupervision,
    source: FindingSource,
    found: &[Finding],
    now: Time,
) -> bool {
    let is_found = |name: &String| found.iter().any(|finding| finding.name == *name);
    state.suspicions.retain(|name, suspicion| suspicion.source != source || is_found(name));

    let mut has_lasted = false;
    for finding in found.iter().filter(|finding| !state.reported.contains_key(&finding.name)) {
        let halts_at = time_after(now, finding.halts_after);
        let new = Suspicion { text: finding.text.clone(), source, halts_at };
        let suspicion = state.suspicions.entry(finding.name.clone()).or_insert(new);
        suspicion.halts_at = suspicion.halts_at.min(halts_at);
        has_lasted |= suspicion.halts_at <= now;
    }
    has_lasted
}

/// Takes all suspicions, also the younger ones, so that one page tells all that is known.
pub(super) fn take_lasting_findings(state: &mut NodeSupervision) -> Vec<String> {
    let suspicions = std::mem::take(&mut state.suspicions);
    state.reported.extend(suspicions.iter().map(|(name, suspicion)| (name.clone(), suspicion.source)));
    suspicions.into_values().map(|suspicion| suspicion.text).collect()
}
