//! What operators are woken for. Every page has a [`PageCause`], and is stored together with a [`PagedNeed`]. The
//! assessment lists that need until it ends, so whoever is woken finds the same thing on the overview.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::assessment::NextActor;
use crate::case::{Case, Phase};
use crate::console_page::ConsolePage;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::notice::NoticeId;
use crate::observation::Observed;
use crate::observed::PowerState;
use crate::record::Record;
use crate::recovery::{Outage, SignsOfLife};
use crate::state::StoredState;
use crate::time::{Time, age_at};
use crate::turn_snapshot::TurnSnapshot;

/// Nobody withdraws a reminder once the status page is taken out of the configuration.
const REMINDER_AGE_MAX: Duration = Duration::from_secs(24 * 3600);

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
    /// a guest is down or frozen after its move
    ///
    /// it runs
    GuestDown,
    /// work is cancelled after the hand-over, or its node dies and no outage reports that
    ///
    /// the case goes on
    WorkStopped,
    /// a technician reports a problem or calls
    ///
    /// you answer
    Question,
    /// a drain, a return, planned work or a node's update is stuck, a step fails eight times, or `noout` stays for an hour
    ///
    /// the cause is gone
    WorkStuck,
    /// a move is given up, or leaves its guest crashed
    ///
    /// `retry`, or the phase ends
    MoveGivenUp,
    /// a fault stops a return or precedes planned work, or an emergency's customers are unknown
    ///
    /// you decide, or the hand-over
    UnplannedDrain,
    /// a health check fails after `done`
    ///
    /// the next `done`
    RepairFailed,
    /// the time limit is exceeded, or `back_out` needs your choice
    ///
    /// you decide, or the case closes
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

impl TurnSnapshot {
    /// The needs for which operators were paged, and that have not ended.
    pub fn open_needs(&self) -> impl Iterator<Item = &PagedNeed> {
        self.state.needs.iter().filter(|need| need.lasts(&self.state, &self.observed))
    }
}

impl PagedNeed {
    pub fn actor(&self) -> NextActor {
        if self.cause == PageCause::RepairFailed { NextActor::Technician } else { NextActor::Operator }
    }

    /// Whether the need is still open, as far as the stored state and the observation tell.
    pub fn lasts(&self, state: &StoredState, observed: &Observed) -> bool {
        let is_node = |node: &NodeName| self.node.as_ref() == Some(node);
        let is_unrecovered = |one: &Outage| one.guests_still_down().next().is_some() || one.has_unfinished_changes();

        match self.cause {
            PageCause::LostQuorum | PageCause::Unreadable => observed.cluster_read_error().is_some(),
            PageCause::MayRunTwice => {
                state.takeovers.iter().any(|taken| is_node(&taken.node) && taken.signs == SignsOfLife::Paged)
            }
            PageCause::Outage => state.outages.iter().any(|outage| is_node(&outage.node) && is_unrecovered(outage)),
            PageCause::UpdateDisturbed => is_update_disturbed(state, observed),
            PageCause::TestCopyStuck => {
                state.test_ledger.copies.iter().any(|copy| is_node(&copy.job.node) && copy.is_reported_stuck)
            }
            PageCause::StatusPage => age_at(observed.at, self.since) < REMINDER_AGE_MAX,
            _ if self.case.is_none() => true,
            _ => state.cases.iter().any(|case| Some(case.id) == self.case && self.lasts_in_case(case)),
        }
    }

    fn lasts_in_case(&self, case: &Case) -> bool {
        let Case { phase, owed, conversation, .. } = case;
        let is_undecided = case.last_decision.as_ref().is_none_or(|decision| decision.at <= self.since);

        match self.cause {
            PageCause::GuestDown => owed.describe_down_guests().is_some(),
            PageCause::WorkStopped => case.needs_a_person(),
            PageCause::Question => case.is_answer_awaited() || (conversation.last_call.is_some() && is_undecided),
            PageCause::MoveGivenUp => {
                let is_given_up = owed.tries.values().any(|tries| tries.given_up && tries.phase == phase.since());
                let is_moving = matches!(phase, Phase::Draining { .. } | Phase::GivingBack { .. });
                is_moving && (is_given_up || owed.unanswered_failed_arrivals().next().is_some())
            }
            PageCause::UnplannedDrain if case.has_undecided_fault() => true,
            PageCause::UnplannedDrain => {
                let is_draining = matches!(phase, Phase::Preparing { .. } | Phase::Draining { .. });
                let keeps_date = case.schedule.pending_date().is_some() && !case.schedule.emergency;
                is_draining && is_undecided && !keeps_date
            }
            PageCause::RepairFailed => matches!(
                phase,
                Phase::Preparing { .. } | Phase::Draining { .. } | Phase::HandedOver { claim: None, .. }
            ),
            PageCause::TimeLimit => is_undecided,
            _ => true,
        }
    }
}

fn is_update_disturbed(state: &StoredState, observed: &Observed) -> bool {
    let Some(round) = &state.round else { return false };
    let cluster = observed.pve.first.last_value();
    let is_stopped = |id: &GuestId| {
        cluster.and_then(|cluster| cluster.guests.get(id)).is_some_and(|guest| guest.power == PowerState::Stopped)
    };

    let outcomes = round.nodes.iter().filter_map(|entry| entry.guest_outcome.as_ref());
    round.status.is_halted() || outcomes.flat_map(|outcome| &outcome.stopped_in_place).any(is_stopped)
}
