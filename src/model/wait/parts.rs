//! Reasons to wait: a power supply, a fan or a member of a ZFS pool that is replaced while its node runs.

use serde::{Deserialize, Serialize};

use super::reason::Reason;
use crate::ids::NodeName;
use crate::in_place_kind::InPlaceKind;

/// A reason to wait that concerns a part which others must stand in for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, Reason)]
#[serde(rename_all = "kebab-case")]
pub enum PartWait {
    #[says("pitlane cannot read whether {node} runs without that {kind}: {why}")]
    #[remedy("[pitlane drain {node}] empties the node first; if the part is already replaced: [pitlane done {case}]")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst)]
    SparesUnread { node: NodeName, kind: InPlaceKind, why: String },

    #[says("{node} may still need {part}: {why}")]
    #[remedy("[pitlane drain {node}] empties the node first")]
    #[prevents("the server could lose its power, its cooling or its data")]
    #[wait(by = Operator, obstacle = Temporary, warning = MustEndFirst, key = "{part}")]
    PartNeeded { node: NodeName, part: String, why: String },
}
