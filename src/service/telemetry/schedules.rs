//! Metrics of the schedules for rolling updates.

use pitlane_model::rounds::schedule::ScheduleLedger;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::{MetricResult, replace_series};

#[derive(Clone, Debug)]
pub(crate) struct ScheduleMetrics {
    next_date: IntGaugeVec,
    missed_dates: IntGaugeVec,
}

impl ScheduleMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricResult<Self> {
        let gauges = |name: &str, help: &str| -> MetricResult<IntGaugeVec> {
            let metric = IntGaugeVec::new(Opts::new(name, help), &["schedule"])?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        Ok(Self {
            next_date: gauges(
                "pitlane_schedule_next_date_timestamp_seconds",
                "When the next window of a schedule opens, seconds since 1970.",
            )?,
            missed_dates: gauges("pitlane_schedule_missed_dates", "Dates that a schedule has missed since it exists.")?,
        })
    }

    pub(crate) fn update_from_ledger(&self, ledger: &ScheduleLedger) {
        let histories = || ledger.histories.iter().map(|(name, history)| (name.as_str(), history));
        let dates = histories().filter_map(|(name, history)| Some((name, history.next_begins?.as_second())));
        replace_series(&self.next_date, dates);
        replace_series(&self.missed_dates, histories().map(|(name, history)| (name, history.missed.cast_signed())));
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::rounds::schedule::ScheduleHistory;
    use pitlane_model::time::Time;

    use super::*;

    #[test]
    fn a_schedule_without_a_date_has_only_its_count_of_missed_dates() {
        let registry = Registry::new();
        let idle = ScheduleHistory::beginning_at(Time::UNIX_EPOCH, None);
        let monthly = ScheduleHistory { missed: 2, next_begins: Time::from_second(60).ok(), ..idle.clone() };
        let histories = [("monthly".to_owned(), monthly), ("reboots".to_owned(), idle)].into();
        let metrics = ScheduleMetrics::new(&registry).expect("names differ");
        metrics.update_from_ledger(&ScheduleLedger { histories, ..ScheduleLedger::default() });
        let text = prometheus::TextEncoder::new().encode_to_string(&registry.gather()).expect("text");
        assert_eq!(
            text.lines().filter(|line| !line.starts_with('#')).collect::<Vec<_>>(),
            [
                r#"pitlane_schedule_missed_dates{schedule="monthly"} 2"#,
                r#"pitlane_schedule_missed_dates{schedule="reboots"} 0"#,
                r#"pitlane_schedule_next_date_timestamp_seconds{schedule="monthly"} 60"#,
            ]
        );
    }
}
