//! Who has to act on a need that was paged, and what ends it.

use std::time::Duration;

use crate::assessment::NextActor;
use crate::case::{Case, Phase};
use crate::ids::{GuestId, NodeName};
use crate::need::{PageCause, PagedNeed};
use crate::observation::Observed;
use crate::observed::PowerState;
use crate::recovery::{Outage, SignsOfLife};
use crate::state::StoredState;
use crate::time::age_at;
use crate::turn_snapshot::TurnSnapshot;

/// Nobody withdraws a reminder once the status page is taken out of the configuration, or says that a guest is meant to
/// stay off.
const REMINDER_AGE_MAX: Duration = Duration::from_secs(24 * 3600);
/// After this time, the power is back or the battery is empty.
const REFUSED_STOP_AGE_MAX: Duration = Duration::from_secs(3600);

impl TurnSnapshot {
    /// The needs for which operators were paged, and that have not ended.
    pub fn open_needs(&self) -> impl Iterator<Item = &PagedNeed> {
        self.state.needs.iter().filter(|need| need.lasts(&self.state, &self.observed))
    }
}

impl PagedNeed {
    /// Who has to act next.
    pub fn actor(&self, state: &StoredState) -> NextActor {
        let is_checked = |outage: &Outage| outage.is_back_with_guests_running() && !outage.has_unfinished_changes();
        let is_handed_over = |case: &Case| matches!(case.phase, Phase::HandedOver { .. });
        match self.cause {
            PageCause::Outage if self.find_outage(state).is_some_and(is_checked) => NextActor::Pitlane,
            PageCause::RepairFailed if self.find_case(state).is_some_and(is_handed_over) => NextActor::Technician,
            _ => NextActor::Operator,
        }
    }

    /// The outage of the need's node that is not over.
    pub fn find_outage<'s>(&self, state: &'s StoredState) -> Option<&'s Outage> {
        let mut outages = state.outages.iter().filter(|outage| self.node.as_ref() == Some(&outage.node));
        outages.rfind(|outage| outage.guests_still_down().next().is_some() || outage.has_unfinished_changes())
    }

    fn find_case<'s>(&self, state: &'s StoredState) -> Option<&'s Case> {
        state.cases.iter().find(|case| Some(case.id) == self.case)
    }

    fn has_watched_guest_in_trouble(&self, state: &StoredState) -> bool {
        state.guest_watches.iter().any(|watch| Some(watch.case) == self.case && watch.has_reported_trouble())
    }

    /// Whether the need is still open, as far as the stored state and the observation tell.
    pub fn lasts(&self, state: &StoredState, observed: &Observed) -> bool {
        let is_node = |node: &NodeName| self.node.as_ref() == Some(node);
        match self.cause {
            PageCause::LostQuorum | PageCause::Unreadable => observed.cluster_read_error().is_some(),
            PageCause::MayRunTwice => {
                state.takeovers.iter().any(|taken| is_node(&taken.node) && taken.signs == SignsOfLife::PagedAsAlive)
            }
            PageCause::Outage => self.find_outage(state).is_some(),
            PageCause::UpdateDisturbed => is_update_disturbed(state, observed),
            PageCause::TestCopyStuck => {
                state.test_ledger.copies.iter().any(|copy| is_node(&copy.job.node) && copy.is_reported_stuck)
            }
            PageCause::StopRefused => {
                let has_begun = state.cluster_stop.as_ref().is_some_and(|stop| stop.order.at > self.since);
                !has_begun && age_at(observed.at, self.since) < REFUSED_STOP_AGE_MAX
            }
            PageCause::StatusPage => age_at(observed.at, self.since) < REMINDER_AGE_MAX,
            PageCause::GuestDown if self.case.is_none() => {
                age_at(observed.at, self.since) < REMINDER_AGE_MAX && is_guest_off_after_cluster_start(state, observed)
            }
            PageCause::GuestDown if self.has_watched_guest_in_trouble(state) => true,
            _ => self.case.is_none() || self.find_case(state).is_some_and(|case| self.lasts_in_case(case)),
        }
    }

    fn lasts_in_case(&self, case: &Case) -> bool {
        let Case { phase, owed, conversation, .. } = case;
        let is_undecided = case.last_decision.as_ref().is_none_or(|decision| decision.at <= self.since);

        match self.cause {
            PageCause::GuestDown => owed.describe_down_guests().is_some(),
            PageCause::NodeDied => case.needs_a_person(),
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
    let outcomes = round.nodes.iter().filter_map(|entry| entry.guest_outcome.as_ref());
    let mut stopped_in_place = outcomes.flat_map(|outcome| &outcome.stopped_in_place);
    round.status.is_halted() || stopped_in_place.any(|id| is_listed_as_stopped(*id, observed))
}

fn is_guest_off_after_cluster_start(state: &StoredState, observed: &Observed) -> bool {
    let Some(stop) = &state.cluster_stop else { return false };
    stop.guests_left_off().any(|(id, _)| is_listed_as_stopped(id, observed))
}

fn is_listed_as_stopped(id: GuestId, observed: &Observed) -> bool {
    let guest = observed.pve.first.last_value().and_then(|cluster| cluster.guests.get(&id));
    guest.is_some_and(|guest| guest.power == PowerState::Stopped)
}
