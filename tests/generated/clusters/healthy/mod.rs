//! Judges needless caution. Each seed is a healthy cluster with harmless events, on which one piece of work runs: a
//! drain and return, a rolling update, or the recovery of a dead node. People only approve and repair.

mod events;
mod failing_guests;
mod ha_rules;
mod judge;
pub(super) mod site;
mod whole_updates;

use super::trial::{TrialFn, TrialOutcome};
use super::{assert_share, selected_seeds, try_seeds};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Work {
    Drain,
    Update,
    Recovery,
}

impl Work {
    fn of_seed(seed: u64) -> Self {
        [Self::Drain, Self::Update, Self::Recovery][(seed % 3) as usize]
    }
}

fn assert_work_is_unhindered(work: Work, trial: TrialFn, outcome: &TrialOutcome) {
    let mut seeds = selected_seeds();
    seeds.retain(|seed| Work::of_seed(*seed) == work);
    let outcomes = try_seeds(&seeds, site::draw_healthy_cluster, trial);
    assert!(outcomes.iter().all(|found| found == outcome), "{outcomes:?}");
}

#[test]
fn a_drain_and_return_go_unhindered() {
    assert_work_is_unhindered(Work::Drain, judge::try_drain, &TrialOutcome::Drained);
}

#[test]
fn a_rolling_update_goes_unhindered() {
    assert_work_is_unhindered(Work::Update, judge::try_update, &TrialOutcome::Updated);
}

#[test]
fn daily_life_halts_no_update_of_all_nodes() {
    let mut seeds = selected_seeds();
    seeds.retain(|seed| Work::of_seed(*seed) == Work::Update);
    try_seeds(&seeds, whole_updates::draw_site_with_daily_life, whole_updates::try_update);
}

#[test]
fn a_recovery_goes_unhindered() {
    assert_work_is_unhindered(Work::Recovery, judge::try_recovery, &TrialOutcome::Recovered);
}

#[test]
fn each_guest_that_fails_after_a_move_is_reported() {
    let mut outcomes = Vec::new();
    for (work, trial) in
        [(Work::Drain, failing_guests::try_drain as TrialFn), (Work::Update, failing_guests::try_update)]
    {
        let mut seeds = selected_seeds();
        seeds.retain(|seed| Work::of_seed(*seed) == work);
        outcomes.extend(try_seeds(&seeds, site::draw_cluster_with_failing_guests, trial));
    }
    assert_share(&outcomes, &TrialOutcome::FailuresReported, 40);
    assert!(outcomes.len() < 10 || outcomes.contains(&TrialOutcome::FailuresReported), "no guest has failed");
}
