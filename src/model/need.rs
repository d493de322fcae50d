//! What operators are woken for. Every page has a [`PageCause`], and is stored together with a [`PagedNeed`]. The
//! assessment lists that need until it ends, so whoever is woken finds the same thing on the overview.
//! `node_state/paged_needs.rs` says when that is.

use serde::{Deserialize, Serialize};

use crate::console_page::ConsolePage;
use crate::ids::{CaseId, NodeName};
use crate::notice::{NoticeId, NoticeUrgency};
use crate::record::Record;
use crate::time::Time;

/// Everything that pages, the most urgent first. The manual's table is made from the comments: the first paragraph says
/// when, and the second what ends the need.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PageCause {
    /// quorum is lost
    ///
    /// it is back
    LostQuorum,
    /// the cluster is unreadable for ten minutes, or three while a node is out
    ///
    /// it answers
    Unreadable,
    /// the store is unusable for a minute, or a cluster is not served
    ///
    /// it works
    StoreUnusable,
    /// a node is alive after its guests were recovered elsewhere
    ///
    /// it is off or rebooted
    MayRunTwice,
    /// guests are down after a node or storage failed, or their recovery fails, becomes unsafe or needs a further approval
    ///
    /// they are back or skipped
    Outage,
    /// a node that is out must not be switched off: a second failure, quorum, a storage, or a guest that came to it
    ///
    /// the cause is gone
    UnsafeWork,
    /// a stop of the cluster with a deadline is refused
    ///
    /// a stop begins, or an hour has passed
    StopRefused,
    /// a guest is down, frozen, silent or cut off after its move, or down after the cluster's start
    ///
    /// it runs, you run `retry` for one that is silent or cut off, or a day has passed
    GuestDown,
    /// a case's node dies with guests on it, and no outage reports that
    ///
    /// the case goes on
    NodeDied,
    /// a technician reports a problem or calls
    ///
    /// you answer
    Question,
    /// a drain, a return, planned work, a node's update or the cluster's stop or start is stuck, a step fails eight times, or `noout` stays for an hour
    ///
    /// the cause is gone
    WorkStuck,
    /// a move is given up, or leaves its guest crashed
    ///
    /// you run `retry`, or the phase ends
    MoveGivenUp,
    /// a part fails on a node that has planned work, or pitlane cannot tell which customers an emergency drain affects
    ///
    /// you decide whether it can wait, or the node is handed over
    UnplannedDrain,
    /// a health check fails after `done`, or a fault stops the return
    ///
    /// the work is reported as done again
    RepairFailed,
    /// the time limit is exceeded, unless the node has died, or `back_out` needs your choice
    ///
    /// you run `done`, `cancel` or `heal`
    TimeLimit,
    /// a node or guest goes down in a rolling update
    ///
    /// the update goes on and the guest runs, or it ends
    UpdateDisturbed,
    /// a vendor is late or a follow-up is due, while guests are down
    ///
    /// you note a new time
    VendorLate,
    /// a test copy cannot be removed
    ///
    /// it is gone
    TestCopyStuck,
    /// an incident's update is due, or its static copy fails
    ///
    /// that is done, or a day has passed
    StatusPage,
    /// a mistake in the configuration switches off an entry
    ///
    /// you correct it
    ConfigurationMistake,
    /// a channel does not answer
    ///
    /// it answers
    ChannelFails,
    /// a fault's policy says `page`, or one fault appears on many nodes
    ///
    /// the alert ends
    Alert,
}

/// A need for which a page was sent. The turn writes it; only a reminder's need is written by the status page's task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PagedNeed {
    /// The page's ID, without the number of a repetition.
    pub notice: NoticeId,
    pub cause: PageCause,
    pub since: Time,
    pub headline: String,
    /// What pitlane does, and what the reader should do.
    pub detail: String,
    pub node: Option<NodeName>,
    pub case: Option<CaseId>,
    /// Where the reader acts.
    pub page: ConsolePage,
}

/// The urgency of a notice that is being written. Whoever pages has to name the cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoticeKind {
    Page(PageCause),
    Tell,
}

impl NoticeKind {
    pub fn urgency(self) -> NoticeUrgency {
        if self == Self::Tell { NoticeUrgency::Tell } else { NoticeUrgency::Page }
    }
}

impl Record for PagedNeed {
    const KIND: &'static str = "paged-need";

    fn key(&self) -> String {
        self.notice.0.clone()
    }
}

impl PageCause {
    /// Whether every turn raises the need anew while its cause lasts. The first turn that does not raise it ends it.
    pub fn is_raised_by_every_turn(self) -> bool {
        use PageCause::{Alert, ChannelFails, ConfigurationMistake, UnsafeWork, VendorLate, WorkStuck};
        matches!(self, UnsafeWork | WorkStuck | VendorLate | ConfigurationMistake | ChannelFails | Alert)
    }
}
