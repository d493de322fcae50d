//! Reasons to wait: a set of checks that did not pass.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::{BudgetWait, MaintenanceWait, ResolvedBy, Wait, select_shown_reasons};
use crate::ids::{GuestId, NodeName};
use crate::message::{CommandWord, JoinMessages, Message, ToMessage, display_as_message, message, name_guests};

/// A reason to wait that concerns a set of checks that did not pass.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CheckWait {
    Verdict {
        reasons: Vec<Wait>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        shutdown_offer: Option<ShutdownOffer>,
    },
    NotInPlaceNow {
        reasons: Vec<Wait>,
    },
    UpdateInPlaceBlocked {
        reasons: Vec<Wait>,
    },
}

/// The drain would pass its checks if a person had these guests shut down.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ShutdownOffer {
    pub node: NodeName,
    pub guests: BTreeSet<GuestId>,
}

/// The options of `pitlane drain` that have these guests shut down.
pub fn list_shutdown_options(guests: &BTreeSet<GuestId>) -> Vec<CommandWord> {
    guests.iter().flat_map(|guest| ["--shut-down".into(), CommandWord::Value(guest.to_string())]).collect()
}

impl ToMessage for CheckWait {
    fn to_message(&self) -> Message {
        match self {
            Self::Verdict { reasons, .. } => message!("cannot be drained now: {}", summarize_reasons(reasons)),
            Self::NotInPlaceNow { reasons } => {
                message!("no disk may be taken out now: {}", summarize_reasons(reasons))
            }
            Self::UpdateInPlaceBlocked { reasons } => message!("cannot install now: {}", summarize_reasons(reasons)),
        }
    }
}

display_as_message!(CheckWait);

impl Reason for CheckWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        let remedy = select_shown_reasons(self.reasons())
            .first()
            .map(|first| first.as_subject().remedy(case))
            .unwrap_or_default();
        let Self::Verdict { shutdown_offer: Some(ShutdownOffer { node, guests }), .. } = self else { return remedy };

        let options = list_shutdown_options(guests);
        let guests = name_guests(&Vec::from_iter(guests.iter().copied()));
        message!("{remedy}; or have {guests} shut down during the work: [pitlane drain {node} {options..}]")
    }

    fn resolved_by(&self) -> ResolvedBy {
        // The next turn's detailed read of the cluster may change every reason, so no operator is called before it.
        if self.needs_detailed_read() {
            return ResolvedBy::Time;
        }
        self.reasons().iter().map(Wait::resolved_by).max().unwrap_or(ResolvedBy::Itself)
    }

    fn key_suffix(&self) -> Option<String> {
        Some(join_deduplication_keys(self.reasons()))
    }

    fn needs_detailed_read(&self) -> bool {
        self.reasons().iter().any(Wait::needs_detailed_read)
    }

    fn has_advice(&self) -> bool {
        // The remedy is that of the first reason.
        self.reasons().first().is_some_and(Wait::has_advice)
    }

    fn coarser_key(&self, _name: &str) -> Option<String> {
        Some(self.reasons().first().map(Wait::notification_key).unwrap_or_default())
    }
}

impl CheckWait {
    /// A refused drain, without an offer.
    pub fn verdict(reasons: Vec<Wait>) -> Self {
        Self::Verdict { reasons, shutdown_offer: None }
    }

    fn reasons(&self) -> &[Wait] {
        match self {
            Self::Verdict { reasons, .. }
            | Self::NotInPlaceNow { reasons }
            | Self::UpdateInPlaceBlocked { reasons } => reasons,
        }
    }
}

impl Wait {
    pub fn shutdown_offer(&self) -> Option<&ShutdownOffer> {
        match self {
            Self::Check(CheckWait::Verdict { shutdown_offer, .. }) => shutdown_offer.as_ref(),
            _ => None,
        }
    }

    /// The reasons that refer the operator to the work on other nodes. Their keys do not include those nodes.
    pub fn reasons_naming_other_nodes(&self) -> Vec<&Self> {
        match self {
            Self::Check(check) => check.reasons().iter().flat_map(Self::reasons_naming_other_nodes).collect(),
            Self::Budget(
                BudgetWait::NodesOut { .. }
                | BudgetWait::SharedBudgetSpent { .. }
                | BudgetWait::DomainOut { .. }
                | BudgetWait::OtherDrainFirst { .. },
            )
            | Self::Maintenance(MaintenanceWait::HelperLimit { .. }) => vec![self],
            _ => Vec::new(),
        }
    }
}

fn summarize_reasons(reasons: &[Wait]) -> Message {
    let reasons = select_shown_reasons(reasons);
    let listed: Vec<_> = reasons.iter().take(REASONS_SHOWN).map(|reason| reason.message()).collect();
    match reasons.len().saturating_sub(REASONS_SHOWN) {
        0 => listed.iter().join_messages("; "),
        more => message!("{}; and {more} more", listed.iter().join_messages("; ")),
    }
}

/// How many reasons a summary spells out. The rest are only counted, because most of them follow from the first.
const REASONS_SHOWN: usize = 3;

fn join_deduplication_keys(reasons: &[Wait]) -> String {
    let mut subjects: Vec<String> = reasons.iter().map(Wait::deduplication_key).collect();
    subjects.sort_unstable();
    subjects.dedup();
    subjects.join(",")
}
