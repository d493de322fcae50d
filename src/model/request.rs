//! What people ask of pitlane. Faces write requests; only `decide` answers them.

use serde::{Deserialize, Serialize};

use super::ids::{CaseId, GuestId, NodeName, Person, PlanHash, RequestId};
use super::recovery::{RecoveryAsk, VendorEntry};
use super::round::RoundAsk;
use super::time::{Period, Time};

/// How long a request that [expires](Ask::expires) waits for a turn. Enough for a restart, or for another instance to take over.
pub const REQUEST_VALID_FOR: Period = Period::mins(10);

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

impl Ask {
    /// It begins or releases something, so it counts only for [`REQUEST_VALID_FOR`]. Requests that stop work or record a fact
    /// count however late they are answered.
    pub fn expires(&self) -> bool {
        !matches!(
            self,
            Self::Abort { .. }
                | Self::Pause { .. }
                | Self::Note { .. }
                | Self::Vendor { .. }
                | Self::Round(RoundAsk::Pause { .. } | RoundAsk::Stop { .. })
                | Self::Recovery(RecoveryAsk::Failed { .. } | RecoveryAsk::Tried { .. })
        )
    }

    /// The command that makes it, without options.
    pub fn command(&self) -> String {
        match self {
            Self::Drain { node, .. } | Self::Schedule { node, .. } => format!("drain {node}"),
            Self::Proceed { case, .. } => format!("proceed {case}"),
            Self::Approve { case, .. } => format!("approve {case}"),
            Self::Abort { case, .. } => format!("abort {case}"),
            Self::Done { case, .. } => format!("done {case}"),
            Self::Note { case, .. } => format!("note {case}"),
            Self::Retire { case, .. } => format!("retire {case}"),
            Self::Accept { case, .. } => format!("accept {case}"),
            Self::Heal { case } => format!("heal {case}"),
            Self::Retry { case, .. } => format!("retry {case}"),
            Self::Vendor { case, .. } => format!("vendor {case}"),
            Self::Pause { .. } => "pause".to_owned(),
            Self::Resume => "resume".to_owned(),
            Self::Round(ask) => match ask {
                RoundAsk::Start { file, .. } => format!("round start {}", file.round),
                RoundAsk::Approve { round, .. } => format!("round approve {round}"),
                RoundAsk::Pause { round, .. } => format!("round pause {round}"),
                RoundAsk::Resume { round, .. } => format!("round resume {round}"),
                RoundAsk::Stop { round, .. } => format!("round stop {round}"),
                RoundAsk::Skip { round, node, .. } => format!("round skip {round} {node}"),
                RoundAsk::Again { round, node } => format!("round again {round} {node}"),
            },
            Self::Recovery(ask) => match ask {
                RecoveryAsk::Begin { node, .. } => format!("recovery begin {node}"),
                RecoveryAsk::Off { node, .. } => format!("recovery off {node}"),
                RecoveryAsk::Close { node } => format!("recovery close {node}"),
                RecoveryAsk::Done { guest } => format!("recovery done {guest}"),
                RecoveryAsk::Failed { guest, .. } => format!("recovery failed {guest}"),
                RecoveryAsk::Skip { guest, .. } => format!("recovery skip {guest}"),
                RecoveryAsk::Tried { guest, .. } => format!("recovery tried {guest}"),
            },
        }
    }
}

/// What became of a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "reply")]
pub enum Reply {
    Accepted { case: Option<CaseId> },
    Refused { why: String },
}
