//! Reasons to wait: `noout` and Ceph's other flags.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use super::shared_texts::{HARM_OF_OVERLAPPING_WORK, NOTHING_TO_DO};
use crate::ids::{HostName, NodeName};
use crate::text::words::{format_count, format_list};
use crate::time::Time;

/// A reason to wait that concerns `noout` and Ceph's other flags.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum FlagWait {
    #[says("Ceph's flag {flag} is set, not by pitlane")]
    #[remedy("ask who set it; [$ ceph osd unset {flag}]")]
    #[prevents(HARM_OF_OVERLAPPING_WORK)]
    // It only warns while Ceph is clean. pitlane leaves the flag, and a fresh one counts as a node that is out.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{flag}")]
    ForeignFlag { flag: String },

    #[says("noout is already set on {host}, not by pitlane; it stays set afterwards")]
    #[remedy("ask who set it; [$ ceph osd unset-group noout {host}]")]
    #[prevents(HARM_OF_OVERLAPPING_WORK)]
    // It only warns while Ceph is clean. pitlane leaves the flag, and a fresh one counts as a node that is out.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless)]
    ForeignNoout { host: HostName },

    /// `noout` is set on a running node, and no case owns the flag.
    #[says("noout is set on {host} although {node} runs, and no case of pitlane holds it")]
    #[remedy("if nobody works on it: [$ ceph osd unset-group noout {host}]")]
    // It only warns while Ceph is clean. pitlane leaves the flag, and a fresh one counts as a node that is out.
    #[wait(by = Operator, obstacle = Temporary, warning = Harmless, key = "{host}")]
    NooutForgotten { host: HostName, node: NodeName },

    /// Flags that no case owns use up the root helper's limit.
    #[says(
        "the root helper allows noout on at most {}, and it is set on {}",
        format_count(*max as usize, "host"),
        format_list(flagged)
    )]
    #[remedy(
        "if nobody needs it: [$ ceph osd unset-group noout {}]; or raise the number in /etc/pve/priv/pitlane-nodes-max",
        flagged.iter().map(HostName::as_str).collect::<Vec<_>>().join(" ")
    )]
    #[prevents(HARM_OF_OVERLAPPING_WORK)]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    NooutLimit { flagged: Vec<HostName>, max: u32 },

    #[says("noout on {host} is not yet set")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    NooutPending { host: HostName },

    #[says("noout on {host} is not yet cleared")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, journaled = false)]
    NooutStillSet { host: HostName },

    /// `flag` is `noout` or HA maintenance. A call of a process that has ended may still be running.
    #[says("{flag} is off, but an earlier request to set it may still arrive; that request expires at {until}")]
    #[remedy(NOTHING_TO_DO)]
    #[wait(by = Itself, obstacle = Temporary, warning = MustEndFirst, key = "{flag}/{until}", journaled = false)]
    EarlierRequestMayArrive { flag: String, until: Time },

    /// A flag on the node's own OSDs keeps them from being marked down or from coming up again.
    #[says(
        "{flag} is set on {place}: its OSDs could not {}",
        if flag == "noup" { "come up again" } else { "be marked down, and their data would hang" }
    )]
    #[remedy("ask who set it; [$ ceph osd unset-group {flag} {}]", place.bucket_or_device_class_name())]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{flag}@{place}")]
    OsdsPinned { flag: String, place: HostName },
}
