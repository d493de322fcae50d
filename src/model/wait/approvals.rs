//! Reasons to wait: approvals, the mode and the policy.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::reason::{CaseArgument, Reason};
use super::{ResolvedBy, Wait};
use crate::ids::{GuestId, Person, PlanHash, PolicyName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::sanitize::quote_for_shell;
use crate::text::words::format_list;

/// A reason to wait that concerns approvals, the mode and the policy.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ApprovalWait {
    ObserveOnly,
    Paused {
        by: String,
        /// The kill files that exist. `resume` does not end their pause.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        kill_files: Vec<String>,
    },
    PolicyGone {
        policy: PolicyName,
    },
    Approval {
        hash: PlanHash,
    },
    /// The plan needs a second approval, from somebody who is not listed in `besides`.
    SecondPerson {
        hash: PlanHash,
        besides: BTreeSet<Person>,
    },
    OutsideApproval {
        guest: GuestId,
    },
    /// The gate found no approval for an action.
    NotApproved,
}

impl ToMessage for ApprovalWait {
    fn to_message(&self) -> Message {
        match self {
            Self::ObserveOnly => message!("observe mode: nothing is changed"),
            Self::Paused { by, .. } => message!("paused by {by}"),
            Self::PolicyGone { policy } => message!("the policy {policy} is no longer there"),
            Self::Approval { hash } => message!("a person has to approve plan {}", hash.short_form()),
            Self::SecondPerson { hash, besides } => message!(
                "a second person, other than {}, has to approve plan {}",
                format_list(besides),
                hash.short_form()
            ),
            Self::OutsideApproval { guest } => message!("moving guest {guest} is not part of what was approved"),
            Self::NotApproved => message!("the action is not approved as its policy requires"),
        }
    }
}

display_as_message!(ApprovalWait);

impl Reason for ApprovalWait {
    fn remedy(&self, case: CaseArgument) -> Message {
        match self {
            Self::ObserveOnly => message!("set mode: approve or mode: act when you trust it"),
            Self::Paused { kill_files, .. } if kill_files.is_empty() => message!("[pitlane resume]"),
            Self::Paused { kill_files, .. } => kill_file_remedy(kill_files),
            Self::PolicyGone { policy } => message!("put policies/{policy}.yaml back"),
            Self::Approval { hash } => message!("[pitlane approve {case} --plan {}]", hash.short_form()),
            Self::SecondPerson { hash, besides } => message!(
                "somebody other than {}: [pitlane approve {case} --plan {}]",
                format_list(besides),
                hash.short_form()
            ),
            Self::OutsideApproval { .. } => message!("look at the new plan, then [pitlane approve {case}]"),
            Self::NotApproved => message!("ask for it again, and have it approved"),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::ObserveOnly => ResolvedBy::ModeChange,
            Self::Paused { .. }
            | Self::PolicyGone { .. }
            | Self::Approval { .. }
            | Self::SecondPerson { .. }
            | Self::OutsideApproval { .. }
            | Self::NotApproved => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::Approval { hash } | Self::SecondPerson { hash, .. } => Some(hash.to_string()),
            Self::OutsideApproval { guest } => Some(guest.to_string()),
            Self::ObserveOnly | Self::Paused { .. } | Self::PolicyGone { .. } | Self::NotApproved => None,
        }
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::ObserveOnly)
    }
}

impl Wait {
    /// The kill files that cause this wait. Its key does not include them.
    pub fn kill_files(&self) -> &[String] {
        match self {
            Self::Approval(ApprovalWait::Paused { kill_files, .. }) => kill_files,
            _ => &[],
        }
    }
}

/// How to end the pause of the kill files. An older service does not report their `paths`.
pub fn kill_file_remedy(paths: &[String]) -> Message {
    if paths.is_empty() {
        return message!("remove the file that kill_file names");
    }
    let quoted: Vec<_> = paths.iter().map(|path| quote_for_shell(path)).collect();
    message!("[$ rm {}]", quoted.join(" "))
}
