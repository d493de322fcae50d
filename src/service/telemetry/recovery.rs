//! Metrics of recovery cards, restore tests and outages. The card series are absent until the cards are first computed,
//! because reporting zero red cards would mislead. No label names a guest or a customer.

use pitlane_model::recovery::{
    CardColour, CardCounts, GuestRestore, Outage, RestoreMethod, RestoreTestResult, TestCopy, TestCopyPhase,
};
use pitlane_model::state::StoredState;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::{MetricResult, replace_series};

const STAGES: [&str; 5] = ["waiting", "left-to-ha", "queued", "running", "failed"];

#[derive(Clone, Debug)]
pub(crate) struct RecoveryMetrics {
    cards: IntGaugeVec,
    read_at: IntGaugeVec,
    over_promise: IntGaugeVec,
    last_tests: IntGaugeVec,
    tests_overdue: IntGaugeVec,
    oldest_test_at: IntGaugeVec,
    test_copies: IntGaugeVec,
    down: IntGaugeVec,
    down_by_stage: IntGaugeVec,
}

impl RecoveryMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricResult<Self> {
        let gauges = |name: &str, help: &str, labels: &[&str]| -> MetricResult<IntGaugeVec> {
            let metric = IntGaugeVec::new(Opts::new(name, help), labels)?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        Ok(Self {
            cards: gauges("pitlane_recovery_cards", "Guests by recovery status.", &["colour"])?,
            read_at: gauges(
                "pitlane_recovery_read_timestamp_seconds",
                "When the recovery status was last updated, seconds since 1970.",
                &[],
            )?,
            over_promise: gauges(
                "pitlane_recovery_guests_over_promise",
                "Guests whose recovery time or data loss would exceed what was promised.",
                &["promise"],
            )?,
            last_tests: gauges(
                "pitlane_restore_test_guests",
                "Guests by the result of their last restore test.",
                &["result"],
            )?,
            tests_overdue: gauges(
                "pitlane_restore_tests_overdue",
                "Guests whose automatic restore test is overdue.",
                &[],
            )?,
            oldest_test_at: gauges(
                "pitlane_restore_test_oldest_timestamp_seconds",
                "The oldest of the guests' last restore tests, seconds since 1970.",
                &[],
            )?,
            test_copies: gauges("pitlane_restore_test_copies", "Copies of restore tests that may exist.", &["state"])?,
            down: gauges("pitlane_recovery_guests_down", "Guests that wait for their recovery.", &["node"])?,
            down_by_stage: gauges(
                "pitlane_recovery_guests",
                "Guests that are down, by the stage of their recovery.",
                &["stage"],
            )?,
        })
    }

    pub(crate) fn update_from_state(&self, state: &StoredState) {
        self.update_from_card_counts(&state.card_counts);

        let copies = &state.test_ledger.copies;
        let is_over = |copy: &&TestCopy| !matches!(copy.phase, TestCopyPhase::Planned | TestCopyPhase::Sent);
        let to_remove = copies.iter().filter(is_over).count();
        replace_series(
            &self.test_copies,
            [("testing", (copies.len() - to_remove) as i64), ("awaiting-removal", to_remove as i64)],
        );

        let shown = state.outages.iter().filter(|outage| outage.is_reported_or_in_recovery());
        let stages: Vec<_> = shown.clone().flat_map(Outage::guests_still_down).map(recovery_stage).collect();
        let count = |stage: &str| stages.iter().filter(|found| **found == stage).count() as i64;
        replace_series(&self.down_by_stage, STAGES.map(|stage| (stage, count(stage))));
        replace_series(
            &self.down,
            shown.map(|outage| (outage.node.as_str(), outage.guests_still_down().count() as i64)),
        );
    }

    fn update_from_card_counts(&self, counts: &CardCounts) {
        let cards = CardColour::ALL.into_iter().filter(|_| counts.read_at.is_some());
        replace_series(&self.cards, cards.map(|colour| (colour.name(), counts.count_of(colour) as i64)));
        set_or_remove(&self.read_at, counts.read_at.map(|at| at.as_second()));

        let readiness = counts.readiness.as_ref();
        let over_promise = readiness.map(|counts| {
            [("recovery-time", counts.over_promised_time as i64), ("data-loss", counts.over_promised_loss as i64)]
        });
        replace_series(&self.over_promise, over_promise.into_iter().flatten());
        let last_tests = readiness.map(|counts| {
            let count = |result: RestoreTestResult| {
                (result.name(), counts.last_tests.get(&result).map_or(0, |count| *count as i64))
            };
            RestoreTestResult::ALL.map(count).into_iter().chain([("never-tested", counts.never_tested as i64)])
        });
        replace_series(&self.last_tests, last_tests.into_iter().flatten());
        set_or_remove(&self.tests_overdue, readiness.map(|counts| counts.tests_overdue as i64));
        set_or_remove(
            &self.oldest_test_at,
            readiness.and_then(|counts| counts.oldest_test_at).map(|at| at.as_second()),
        );
    }
}

fn set_or_remove(gauge: &IntGaugeVec, value: Option<i64>) {
    match value {
        Some(value) => gauge.with_label_values::<&str>(&[]).set(value),
        None => gauge.reset(),
    }
}

/// One of [`STAGES`]. A guest is `waiting` if it needs an approval or an operator's commands.
fn recovery_stage(restore: &GuestRestore) -> &'static str {
    let execution = &restore.execution;
    if execution.failure.is_some() {
        "failed"
    } else if execution.is_queued() {
        "queued"
    } else if execution.run.is_some() || execution.finished_at.is_some() || restore.progress.running_since().is_some() {
        "running"
    } else if restore.restore_plan.way == RestoreMethod::Ha {
        "left-to-ha"
    } else {
        "waiting"
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::GuestKind;
    use pitlane_model::recovery::{GuestRecoveryInfo, JobFailure, OutageResponse, ReadinessCounts};
    use pitlane_model::time::Time;

    use super::*;

    fn export(state: &StoredState) -> String {
        let registry = Registry::new();
        RecoveryMetrics::new(&registry).expect("names differ").update_from_state(state);
        prometheus::TextEncoder::new().encode_to_string(&registry.gather()).expect("text")
    }

    fn guest_that_is_down(id: u32) -> GuestRestore {
        GuestRestore::new(GuestRecoveryInfo {
            memory_used: None,
            guest: GuestId(id),
            name: String::new(),
            kind: GuestKind::Lxc,
            node: "pve3".into(),
            was_running: true,
            stopped_at: None,
            ha: false,
            template: false,
            memory: 0,
            pool: None,
            owner: None,
            setup: Default::default(),
            replicas: Vec::new(),
            backups: Vec::new(),
            descriptions: Default::default(),
            created_at: None,
            history: Default::default(),
            paged: Default::default(),
            red_since: None,
        })
    }

    #[test]
    fn totals_are_absent_until_they_are_known_and_guests_are_counted_by_stage() {
        let mut state = StoredState::default();
        assert!(!export(&state).contains("over_promise") && !export(&state).contains("never-tested"));
        state.card_counts.readiness = Some(ReadinessCounts {
            over_promised_loss: 2,
            last_tests: [(RestoreTestResult::BootNotSeen, 3)].into(),
            never_tested: 4,
            oldest_test_at: Time::from_second(60).ok(),
            ..ReadinessCounts::default()
        });
        let mut outage = Outage { response: OutageResponse::Reported, ..Outage::new("pve3".into(), Time::UNIX_EPOCH) };
        outage.lines = (1..=4).map(guest_that_is_down).collect();
        let plan = outage.lines[0].restore_plan.clone();
        outage.lines[..2].iter_mut().for_each(|line| line.execution.approved = Some(plan.clone()));
        let node = "pve1".into();
        let at = Time::UNIX_EPOCH;
        outage.lines[0].execution.failure = Some(JobFailure {
            node,
            at,
            step: String::new(),
            cause: String::new(),
            lines: Vec::new(),
            outside_cause: None,
        });
        state.outages.push(outage);
        let text = export(&state);
        for line in [
            r#"pitlane_recovery_guests_over_promise{promise="data-loss"} 2"#,
            r#"pitlane_recovery_guests_over_promise{promise="recovery-time"} 0"#,
            r#"pitlane_restore_test_guests{result="boot-not-seen"} 3"#,
            r#"pitlane_restore_test_guests{result="never-tested"} 4"#,
            "pitlane_restore_test_oldest_timestamp_seconds 60",
            r#"pitlane_recovery_guests{stage="failed"} 1"#,
            r#"pitlane_recovery_guests{stage="queued"} 1"#,
            r#"pitlane_recovery_guests{stage="waiting"} 2"#,
        ] {
            assert!(text.lines().any(|found| found == line), "{line} is not in\n{text}");
        }
    }
}
