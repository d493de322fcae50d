//! When restore tests give way: everything else that pitlane or an operator does in the cluster comes first.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::observation::Observed;
use pitlane_model::rules::Rules;
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::time::{Time, age_at, format_timestamp, time_after};

use crate::gate::ensure_orders_act;
use crate::view::{DecisionView, paused_by};

/// No test runs in this time before planned maintenance, so that its copy is gone when the drain is planned.
const MAINTENANCE_LEAD: Duration = Duration::from_secs(3600);
/// For how long a drain that has not begun holds up tests. It may wait for days for an approval or for its calendar, and
/// a test is still cancelled when it begins.
const WAITING_DRAIN_MAX: Duration = Duration::from_secs(3600);

/// What goes on in the cluster, apart from restore tests.
pub(super) struct ClusterActivity<'a> {
    pub state: &'a StoredState,
    pub observed: &'a Observed,
    pub rules: &'a Rules,
    /// The cases that this turn has opened or changed.
    changed_cases: Vec<Case>,
}

impl<'a> ClusterActivity<'a> {
    pub(super) fn from_state(state: &'a StoredState, observed: &'a Observed, rules: &'a Rules) -> Self {
        Self { state, observed, rules, changed_cases: Vec::new() }
    }

    pub(super) fn after_decision(view: &DecisionView<'a>, decision: &TurnDecision) -> Self {
        Self { changed_cases: decision.cases.clone(), ..Self::from_state(view.state, view.seen, view.rules) }
    }

    /// Why no job may be sent to a node, not even one that removes a copy.
    pub(super) fn reason_not_to_act(&self) -> Option<String> {
        if paused_by(self.state, self.observed).is_some() {
            return Some("pitlane is paused".to_owned());
        }
        ensure_orders_act(self.rules).is_err().then(|| "pitlane is in mode observe".to_owned())
    }

    /// Why no test may run in the next `duration`, as a clause.
    pub(super) fn reason_to_give_way(&self, duration: Duration) -> Option<String> {
        if let Some(reason) = self.reason_not_to_act() {
            return Some(reason);
        }
        for outage in &self.state.outages {
            if !outage.only_failback_remains() && !outage.response.is_closed() {
                return Some(format!("{} has an outage", outage.node));
            }
        }
        if let Some(round) = &self.state.round {
            return Some(format!("rolling update {} is under way", round.file.round));
        }

        // A case that changed in this turn counts in its new form.
        let unchanged_cases =
            self.state.cases.iter().filter(|stored| self.changed_cases.iter().all(|changed| changed.id != stored.id));
        let mut cases = self.changed_cases.iter().chain(unchanged_cases);
        cases.find_map(|case| reason_to_give_way_to_case(case, duration, self.observed.at))
    }
}

fn reason_to_give_way_to_case(case: &Case, duration: Duration, now: Time) -> Option<String> {
    let node = &case.node;
    match (&case.phase, case.schedule.pending_date()) {
        _ if case.in_place.as_ref().is_some_and(|repair| repair.needs_no_flag()) => None,
        (Phase::Preparing { .. }, Some(date)) => {
            let is_near = date.begins <= time_after(now, duration.saturating_add(MAINTENANCE_LEAD));
            (is_near && !date.is_missed(now))
                .then(|| format!("maintenance of {node} is planned for {}", format_timestamp(date.begins)))
        }
        (Phase::Preparing { since, .. }, None) => {
            (age_at(now, *since) < WAITING_DRAIN_MAX).then(|| format!("{node} is about to be drained"))
        }
        (Phase::Draining { .. }, _) => Some(format!("{node} is being drained")),
        _ => case.is_holding_node().then(|| format!("{node} is in maintenance")),
    }
}
