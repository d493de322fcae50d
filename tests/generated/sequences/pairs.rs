//! Counts which trouble has met which activity in progress.

use std::collections::BTreeMap;
use std::fmt;

use pitlane_model::case::Phase;

use super::absences::AIMED_ACTIVITIES;
use super::plan::EventKind;
use super::run::SequenceRun;

/// Each activity, with the event that leads to it. Add entries at the end, because seeds aim at them by position.
pub(super) const ACTIVITIES: [(&str, EventKind); 12] = [
    ("planned", EventKind::PlannedDrain),
    ("drain", EventKind::Drain),
    ("repair", EventKind::Drain),
    ("soak", EventKind::Drain),
    ("return", EventKind::Drain),
    ("update", EventKind::Update),
    ("schedule", EventKind::ScheduledUpdate),
    ("test", EventKind::RestoreTest),
    ("outage", EventKind::Death),
    ("recovery", EventKind::Recovery),
    ("failback", EventKind::Failback),
    ("power", EventKind::PowerOrder),
];

pub(super) type ActivityPair = (&'static str, EventKind);

pub(super) fn work_leading_to(activity: &str) -> EventKind {
    let (_, work) = ACTIVITIES.into_iter().find(|(name, _)| *name == activity).expect("the activity is listed");
    work
}

pub(super) fn activities_in_progress(run: &SequenceRun) -> Vec<&'static str> {
    let state = &run.turn_snapshot().state;
    let of_cases = state.cases.iter().filter_map(|case| match case.phase {
        Phase::Preparing { .. } => case.schedule.pending_date().map(|_| "planned"),
        Phase::Draining { .. } => Some("drain"),
        Phase::HandedOver { .. } if !case.belongs_to_round() => Some("repair"),
        Phase::Proving { .. } => Some("soak"),
        Phase::GivingBack { .. } => Some("return"),
        _ => None,
    });
    let is_updating = state.cases.iter().any(|case| case.belongs_to_round() && case.is_holding_node());
    let is_scheduled = run.round_view().is_some_and(|round| round.schedule.is_some());
    let is_testing = !state.test_ledger.copies.is_empty();
    let is_failing_back = state.outages.iter().any(|outage| outage.failback.current.is_some());
    let has_restore_job = run.world().restore_script.has_running_job();
    let mut orders = state.outages.iter().flat_map(|outage| &outage.power_order);
    let others = [
        ("update", is_updating && !is_scheduled),
        ("schedule", is_updating && is_scheduled),
        ("test", is_testing),
        ("outage", !run.failed_nodes().is_empty()),
        ("recovery", has_restore_job && !is_testing && !is_failing_back),
        ("failback", is_failing_back),
        ("power", orders.any(|order| !order.has_ended())),
    ];
    of_cases.chain(others.into_iter().filter(|(_, is_active)| *is_active).map(|(name, _)| name)).collect()
}

#[derive(Default)]
pub(super) struct PairTable(BTreeMap<ActivityPair, u64>);

impl PairTable {
    pub(super) fn count_pair(&mut self, pair: ActivityPair) {
        *self.0.entry(pair).or_default() += 1;
    }

    pub(super) fn unreached_pairs(&self) -> Vec<ActivityPair> {
        let all =
            ACTIVITIES.into_iter().flat_map(|(activity, _)| EventKind::TROUBLES.map(|trouble| (activity, trouble)));
        let of_absences =
            AIMED_ACTIVITIES.into_iter().flat_map(|activity| EventKind::ABSENCES.map(|trouble| (activity, trouble)));
        all.chain(of_absences).filter(|pair| !self.0.contains_key(pair)).collect()
    }
}

impl fmt::Display for PairTable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{:16}{}", "", ACTIVITIES.map(|(name, _)| format!("{name:>9}")).concat())?;
        for trouble in EventKind::TROUBLES.into_iter().chain(EventKind::ABSENCES) {
            let counts =
                ACTIVITIES.map(|(activity, _)| format!("{:9}", self.0.get(&(activity, trouble)).unwrap_or(&0)));
            writeln!(f, "{:16}{}", format!("{trouble:?}"), counts.concat())?;
        }
        Ok(())
    }
}
