//! The pages of the console to which a notice can link.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::{Deserialize, Serialize};

use crate::ids::{CaseId, NodeName};

/// A page of one cluster. Every one of them needs a sign-in, so its address may be posted in any channel. The job sheet
/// is left out on purpose: its address alone lets a reader report the work as done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConsolePage {
    Overview,
    Case(CaseId),
    Node(NodeName),
    /// A round, by its name or its key.
    Round(String),
    /// The schedules for rolling updates.
    Schedules,
    /// The recovery cards and the restore tests.
    Recovery,
    /// The plan that restores the guests of this node.
    RestorePlan(NodeName),
    /// The form for posts on the status page.
    StatusPageEditor,
}

impl ConsolePage {
    /// The page's path below the address of the cluster's pages.
    pub fn path(&self) -> String {
        match self {
            Self::Overview => "/".to_owned(),
            Self::Case(case) => format!("/cases/{case}"),
            Self::Node(node) => format!("/nodes/{}", encode_path_segment(node.as_str())),
            Self::Round(round) => format!("/rounds/{}", encode_path_segment(round)),
            Self::Schedules => "/schedules".to_owned(),
            Self::Recovery => "/recovery".to_owned(),
            Self::RestorePlan(node) => format!("/recovery/{}", encode_path_segment(node.as_str())),
            Self::StatusPageEditor => "/news".to_owned(),
        }
    }
}

/// Percent-encodes a name. Templates put links into Markdown, where a bracket would end the link.
fn encode_path_segment(name: &str) -> String {
    const ENCODED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(name, ENCODED).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_one_segment_of_the_path() {
        assert_eq!(ConsolePage::Node("pve-2".into()).path(), "/nodes/pve-2");
        assert_eq!(ConsolePage::Node("a/b) <x>".into()).path(), "/nodes/a%2Fb%29%20%3Cx%3E");
    }
}
