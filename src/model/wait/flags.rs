//! Reasons to wait: `noout` and Ceph's other flags.

use serde::{Deserialize, Serialize};

use super::ResolvedBy;
use super::reason::{CaseArgument, Reason};
use super::shared_texts::{HARM_OF_OVERLAPPING_WORK, NOTHING_TO_DO};
use crate::ids::{HostName, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::words::{format_count, format_list};

/// A reason to wait that concerns `noout` and Ceph's other flags.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FlagWait {
    ForeignFlag {
        flag: String,
    },
    ForeignNoout {
        host: HostName,
    },
    /// `noout` is set on a running node, and no case owns the flag.
    NooutForgotten {
        host: HostName,
        node: NodeName,
    },
    /// Flags that no case owns use up the root helper's limit.
    NooutLimit {
        flagged: Vec<HostName>,
        max: u32,
    },
    NooutPending {
        host: HostName,
    },
    NooutStillSet {
        host: HostName,
    },
    /// A flag on the node's own OSDs keeps them from being marked down or from coming up again.
    OsdsPinned {
        flag: String,
        place: HostName,
    },
}

impl ToMessage for FlagWait {
    fn to_message(&self) -> Message {
        match self {
            Self::ForeignFlag { flag } => message!("Ceph's flag {flag} is set, not by pitlane"),
            Self::ForeignNoout { host } => {
                message!("noout is already set on {host}, not by pitlane; it stays set afterwards")
            }
            Self::NooutForgotten { host, node } => {
                message!("noout is set on {host} although {node} runs, and no case of pitlane holds it")
            }
            Self::NooutLimit { flagged, max } => message!(
                "the root helper allows noout on at most {}, and it is set on {}",
                format_count(*max as usize, "host"),
                format_list(flagged)
            ),
            Self::NooutPending { host } => message!("noout on {host} is not yet set"),
            Self::NooutStillSet { host } => message!("noout on {host} is not yet cleared"),
            Self::OsdsPinned { flag, place } => message!(
                "{flag} is set on {place}: its OSDs could not {}",
                if flag == "noup" { "come up again" } else { "be marked down, and their data would hang" }
            ),
        }
    }
}

display_as_message!(FlagWait);

impl Reason for FlagWait {
    fn remedy(&self, _case: CaseArgument) -> Message {
        match self {
            Self::ForeignFlag { flag } => message!("ask who set it; [$ ceph osd unset {flag}]"),
            Self::ForeignNoout { host } => message!("ask who set it; [$ ceph osd unset-group noout {host}]"),
            Self::NooutForgotten { host, .. } => {
                message!("if nobody works on it: [$ ceph osd unset-group noout {host}]")
            }
            Self::NooutLimit { flagged, .. } => message!(
                "if nobody needs it: [$ ceph osd unset-group noout {}]; or raise the number in /etc/pve/priv/pitlane-nodes-max",
                flagged.iter().map(HostName::as_str).collect::<Vec<_>>().join(" ")
            ),
            Self::OsdsPinned { flag, place } => {
                message!("ask who set it; [$ ceph osd unset-group {flag} {}]", place.bucket_or_device_class_name())
            }
            Self::NooutPending { .. } | Self::NooutStillSet { .. } => NOTHING_TO_DO.into(),
        }
    }

    fn resolved_by(&self) -> ResolvedBy {
        match self {
            Self::NooutPending { .. } | Self::NooutStillSet { .. } => ResolvedBy::Itself,
            Self::ForeignFlag { .. }
            | Self::ForeignNoout { .. }
            | Self::NooutForgotten { .. }
            | Self::NooutLimit { .. }
            | Self::OsdsPinned { .. } => ResolvedBy::Operator,
        }
    }

    fn key_suffix(&self) -> Option<String> {
        match self {
            Self::ForeignFlag { flag } => Some(flag.clone()),
            Self::NooutForgotten { host, .. } => Some(host.to_string()),
            Self::OsdsPinned { flag, place } => Some(format!("{flag}@{place}")),
            Self::ForeignNoout { .. }
            | Self::NooutLimit { .. }
            | Self::NooutPending { .. }
            | Self::NooutStillSet { .. } => None,
        }
    }

    fn prevented_harm(&self) -> Option<&'static str> {
        Some(match self {
            Self::ForeignNoout { .. } | Self::ForeignFlag { .. } | Self::NooutLimit { .. } => HARM_OF_OVERLAPPING_WORK,
            _ => return None,
        })
    }

    fn is_omitted_from_journal(&self) -> bool {
        matches!(self, Self::NooutPending { .. } | Self::NooutStillSet { .. })
    }
}
