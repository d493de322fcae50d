//! Reasons to wait: approvals, the mode and the policy.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Wait;
use super::reason::Reason;
use crate::ids::{GuestId, Person, PlanHash, PolicyName};
use crate::message::{Message, message};
use crate::text::sanitize::quote_for_shell;
use crate::text::words::format_list;

/// A reason to wait that concerns approvals, the mode and the policy.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum ApprovalWait {
    #[says("observe mode: nothing is changed")]
    #[remedy("set mode: approve or mode: act when you trust it")]
    #[wait(by = ModeChange, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    ObserveOnly,

    #[says("paused by {by}")]
    #[remedy(pause_remedy(kill_files))]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    Paused {
        by: String,
        /// The kill files that exist. `resume` does not end their pause.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        kill_files: Vec<String>,
    },

    #[says("the policy {policy} is no longer there")]
    #[remedy("put policies/{policy}.yaml back")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    PolicyGone { policy: PolicyName },

    #[says("a person has to approve plan {}", hash.short_form())]
    #[remedy("[pitlane approve {case} --plan {}]", hash.short_form())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{hash}")]
    Approval { hash: PlanHash },

    /// The plan needs a second approval, from somebody who is not listed in `besides`.
    #[says("a second person, other than {}, has to approve plan {}", format_list(besides), hash.short_form())]
    #[remedy("somebody other than {}: [pitlane approve {case} --plan {}]", format_list(besides), hash.short_form())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{hash}")]
    SecondPerson { hash: PlanHash, besides: BTreeSet<Person> },

    #[says("moving guest {guest} is not part of what was approved")]
    #[remedy("look at the new plan, then [pitlane approve {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{guest}")]
    OutsideApproval { guest: GuestId },

    /// The gate found no approval for an action.
    #[says("the action is not approved as its policy requires")]
    #[remedy("ask for it again, and have it approved")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NotApproved,
}

fn pause_remedy(kill_files: &[String]) -> Message {
    if kill_files.is_empty() { message!("[pitlane resume]") } else { kill_file_remedy(kill_files) }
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

/// How to end the pause of the kill files.
pub fn kill_file_remedy(paths: &[String]) -> Message {
    let quoted: Vec<_> = paths.iter().map(|path| quote_for_shell(path)).collect();
    message!("[$ rm {}]", quoted.join(" "))
}
