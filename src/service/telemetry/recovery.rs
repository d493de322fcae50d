//! Numbers about cards and outages. The cards have no series until they are made: zero red cards would be a lie.

use pitlane_model::recovery::Colour;
use pitlane_model::state::State;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::{MetricResult, refill};

#[derive(Clone, Debug)]
pub struct Recovery {
    cards: IntGaugeVec,
    read_at: IntGaugeVec,
    down: IntGaugeVec,
}

impl Recovery {
    pub fn new(registry: &Registry) -> MetricResult<Self> {
        let gauges = |name: &str, help: &str, labels: &[&str]| -> MetricResult<IntGaugeVec> {
            let metric = IntGaugeVec::new(Opts::new(name, help), labels)?;
            registry.register(Box::new(metric.clone()))?;
            Ok(metric)
        };
        Ok(Self {
            cards: gauges(
                "pitlane_recovery_cards",
                "Guests by the colour of their recovery card.",
                &["colour"],
            )?,
            read_at: gauges(
                "pitlane_recovery_read_timestamp_seconds",
                "When the cards were renewed, seconds since 1970.",
                &[],
            )?,
            down: gauges("pitlane_recovery_guests_down", "Guests that wait for their recovery.", &["node"])?,
        })
    }

    pub fn show(&self, state: &State) {
        let counts = &state.card_counts;
        let cards = Colour::ALL.into_iter().filter(|_| counts.read_at.is_some());
        refill(&self.cards, cards.map(|colour| (colour.name(), counts.of(colour) as i64)));
        match counts.read_at {
            Some(at) => self.read_at.with_label_values::<&str>(&[]).set(at.as_second()),
            None => self.read_at.reset(),
        }
        let shown = state.outages.iter().filter(|outage| outage.is_shown());
        refill(&self.down, shown.map(|outage| (outage.node.as_str(), outage.down().count() as i64)));
    }
}
