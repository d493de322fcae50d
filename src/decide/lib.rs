//! The decision logic, all of it pure: what to do next follows from the stored state, the observation and the rules.
//!
//! [`decide`] is called once per turn. It never fails and never acts. It waits for whatever it cannot observe, and
//! returns the steps to take, together with their debts and journal entries.
//!
//! The modules are floors, and each uses only those before it: `view`, `rules`, `gate`, `features`, `turn`.

#![cfg_attr(test, allow(clippy::disallowed_methods))]

mod features;
#[cfg(test)]
mod fixture;
mod gate;
mod rules;
mod turn;
mod view;

use std::time::Duration;

use features::cases::plan_guest_reads;
pub use features::cluster_stop::preview_cluster_stop;
use features::cluster_stop::{plan_installation_reads, plan_stop_reads};
pub use features::fan_watch::{WatchEvidence, judge_fan_watch};
use features::guest_watch::plan_watch_reads;
use features::preflight::find_open_window;
pub use features::preflight::{
    REQUIRED_PRIVILEGES, guests_that_might_make_room, preview_drain_by_policy, verdict_and_plan_for_node,
};
use features::recovery::{plan_outage_reads, plan_test_reads};
pub use features::rounds::{continue_planning, draft_round};
use features::rounds::{plan_owner_reads, plan_round_reads};
pub use features::status_page::decide_reminders;
pub use features::{learning, monitor, patches, recovery};
pub use gate::{Cleared, ClearedActions};
use pitlane_model::case::Case;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::rules::Rules;
use pitlane_model::state::StoredState;
use pitlane_model::wait::Wait;
pub use rules::capacity::guests_to_read_for_huge_pages;
pub use rules::cluster_needs;
use turn::{ClusterTurn, StopTurnScope, decide_stop_turn};
pub use turn::{CommandScope, DecidedTurn, ReadShortcuts, Rereading, assess_case, assess_cluster, decide_for_command};
use view::DecisionView;
pub use view::{
    CEPH_REUSED_FOR, REUSED_GUEST_MAX_AGE, ResolveStep, ResolverCluster, fault_confirmation, map_alert_to_fault,
    resolve_node_with_explanation,
};

/// What the next turn has to read.
pub fn plan_reads(state: &StoredState) -> ReadPlan {
    if let Some(whole_cluster) = plan_stop_reads(state) {
        return ReadPlan {
            whole_cluster: Some(whole_cluster),
            software: plan_installation_reads(state),
            ..ReadPlan::default()
        };
    }

    let mut reads = turn::plan_reads(state);
    plan_guest_reads(state, &mut reads);
    plan_watch_reads(state, &mut reads);
    plan_round_reads(state, &mut reads);
    plan_owner_reads(state, &mut reads);

    let other_guests = std::mem::take(&mut reads.guests);
    plan_outage_reads(state, &mut reads);
    plan_test_reads(state, &mut reads);
    reads.watched_guests.extend(&reads.guests);
    reads.guests.extend(other_guests);
    reads
}

/// Decides what to do next, from the stored state, the observation and the rules.
pub fn decide(state: &StoredState, observed: &Observed, rules: &Rules) -> DecidedTurn {
    let view = DecisionView::new(state, observed, rules);
    if plan_stop_reads(state).is_some() {
        return decide_stop_turn(StopTurnScope::Work, &view);
    }

    let mut turn = ClusterTurn::from_view(&view);
    turn.withdraw_old_approvals(|_| true);
    turn.apply_requests();
    turn.open_cases_for_faults();
    turn.advance_outages();
    turn.advance_rounds();
    turn.watch_moved_guests();
    turn.advance_cases(|_| true);
    turn.report_watched_guests();
    turn.announce_rounds();
    turn.into_decision()
}

/// Checks whether the policy's calendar allows work on this case to begin at this time.
///
/// # Errors
/// The calendar forbids it. The reason includes the next allowed time, if that is known.
pub fn ensure_calendar_allows_work(
    case: &Case,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> Result<(), Wait> {
    let view = DecisionView::new(state, observed, rules);
    find_open_window(Some(case), view.case_policy(case)?, Duration::ZERO, &view)
        .map(drop)
        .map_err(|closed| *closed.wait)
}
