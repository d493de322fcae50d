//! Reasons to wait: a set of checks that did not pass.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::{BudgetWait, MaintenanceWait, ResolvedBy, Wait, select_shown_reasons};
use crate::ids::{GuestId, NodeName};
use crate::message::{CommandWord, JoinMessages, Message, message, name_guests};

/// A reason to wait that concerns a set of checks that did not pass.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum CheckWait {
    #[says("cannot be drained now: {}", summarize_reasons(reasons))]
    #[remedy(verdict_remedy(reasons, shutdown_offer.as_ref(), case))]
    #[wait(
        by = select_resolver(reasons),
        obstacle = Temporary,
        warning = MustEndFirst,
        key = join_deduplication_keys(reasons)
    )]
    Verdict {
        reasons: Vec<Wait>,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        shutdown_offer: Option<ShutdownOffer>,
    },

    #[says("nothing may be taken out now: {}", summarize_reasons(reasons))]
    #[remedy(first_remedy(reasons, case))]
    #[wait(
        by = select_resolver(reasons),
        obstacle = Temporary,
        warning = MustEndFirst,
        key = join_deduplication_keys(reasons)
    )]
    NotInPlaceNow { reasons: Vec<Wait> },

    #[says("cannot install now: {}", summarize_reasons(reasons))]
    #[remedy(first_remedy(reasons, case))]
    #[wait(
        by = select_resolver(reasons),
        obstacle = Temporary,
        warning = MustEndFirst,
        key = join_deduplication_keys(reasons)
    )]
    UpdateInPlaceBlocked { reasons: Vec<Wait> },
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

fn verdict_remedy(reasons: &[Wait], shutdown_offer: Option<&ShutdownOffer>, case: CaseArgument) -> Message {
    let remedy = first_remedy(reasons, case);
    let Some(ShutdownOffer { node, guests }) = shutdown_offer else { return remedy };

    let options = list_shutdown_options(guests);
    let guests = name_guests(&Vec::from_iter(guests.iter().copied()));
    message!("{remedy}; or have {guests} shut down during the work: [pitlane drain {node} {options..}]")
}

fn first_remedy(reasons: &[Wait], case: CaseArgument) -> Message {
    select_shown_reasons(reasons).first().map(|first| first.as_subject().remedy(case)).unwrap_or_default()
}

fn select_resolver(reasons: &[Wait]) -> ResolvedBy {
    // The next turn's detailed read of the cluster may change every reason, so no operator is called before it.
    if reasons.iter().any(Wait::needs_detailed_read) {
        return ResolvedBy::Time;
    }
    reasons.iter().map(Wait::resolved_by).max().unwrap_or(ResolvedBy::Itself)
}

impl CheckWait {
    /// A refused drain, without an offer.
    pub fn verdict(reasons: Vec<Wait>) -> Self {
        Self::Verdict { reasons, shutdown_offer: None }
    }

    pub(super) fn reasons(&self) -> &[Wait] {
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
