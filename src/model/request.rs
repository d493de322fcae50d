//! What people ask of pitlane. Faces write requests; only `decide` answers them.

use serde::{Deserialize, Serialize};

use super::ids::{CaseId, GuestId, NodeName, Person, PlanHash, RequestId};
use super::recovery::{RecoveryAsk, VendorEntry};
use super::round::RoundAsk;
use super::time::{Period, Time};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub id: RequestId,
    pub by: Person,
    pub at: Time,
    pub ask: Ask,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "ask")]
pub enum Ask {
    /// Take this node out. `yes`: the person who asks approves any plan.
    Drain {
        node: NodeName,
        reason: String,
        yes: bool,
    },
    /// The same at a date, or another date for work that has not begun. A request of its own, so that an older service refuses
    /// it and does not drain at once.
    Schedule {
        node: NodeName,
        reason: String,
        yes: bool,
        at: Time,
        #[serde(default)]
        lasts: Option<Period>,
    },
    /// Go on without the customers' missing answers; in an emergency also before the date and against objections.
    Proceed {
        case: CaseId,
        reason: String,
        #[serde(default)]
        emergency: bool,
    },
    Approve {
        case: CaseId,
        hash: PlanHash,
    },
    Abort {
        case: CaseId,
        reason: String,
    },
    /// The work is done; with `hands_off` after a cancellation: the machine is left alone.
    Done {
        case: CaseId,
        note: String,
        hands_off: bool,
    },
    Note {
        case: CaseId,
        text: String,
        /// A person has to hear of it now: whoever wrote it stands at the machine.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        call: bool,
    },
    /// Close a case whose node does not come back.
    Retire {
        case: CaseId,
        reason: String,
    },
    /// A difference in the machine's parts is meant: a part by its name, a source (`bmc`), or the `led`.
    Accept {
        case: CaseId,
        part: String,
        reason: String,
    },
    /// Give noout back although OSDs are down, so that Ceph heals.
    Heal {
        case: CaseId,
    },
    /// Try failed moves and starts again now: of this guest, or of all.
    Retry {
        case: CaseId,
        #[serde(default)]
        guest: Option<GuestId>,
    },
    Pause {
        reason: String,
    },
    Resume,
    Round(RoundAsk),
    Recovery(RecoveryAsk),
    /// Set the vendor's clock.
    Vendor {
        case: CaseId,
        #[serde(flatten)]
        entry: Box<VendorEntry>,
    },
}

/// What became of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "reply")]
pub enum Reply {
    Accepted { case: Option<CaseId> },
    Refused { why: String },
}
