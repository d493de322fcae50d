//! Metrics of recovery cards and outages. The card series are absent until the cards are first computed, because
//! reporting zero red cards would mislead.

use pitlane_model::recovery::CardColour;
use pitlane_model::state::StoredState;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::{MetricResult, replace_series};

#[derive(Clone, Debug)]
pub(crate) struct RecoveryMetrics {
    cards: IntGaugeVec,
    read_at: IntGaugeVec,
    down: IntGaugeVec,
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
            down: gauges("pitlane_recovery_guests_down", "Guests that wait for their recovery.", &["node"])?,
        })
    }

    pub(crate) fn update_from_state(&self, state: &StoredState) {
        let counts = &state.card_counts;
        let cards = CardColour::ALL.into_iter().filter(|_| counts.read_at.is_some());
        replace_series(&self.cards, cards.map(|colour| (colour.name(), counts.count_of(colour) as i64)));
        match counts.read_at {
            Some(at) => self.read_at.with_label_values::<&str>(&[]).set(at.as_second()),
            None => self.read_at.reset(),
        }
        let shown = state.outages.iter().filter(|outage| outage.is_reported_or_in_recovery());
        replace_series(
            &self.down,
            shown.map(|outage| (outage.node.as_str(), outage.guests_still_down().count() as i64)),
        );
    }
}
