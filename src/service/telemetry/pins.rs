//! When the pinned certificates of the members expire.

use pitlane_model::certificate_pin::PinState;
use pitlane_model::shown::Shown;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::{MetricResult, refill};

#[derive(Clone, Debug)]
pub struct PinMetrics {
    expires_at: IntGaugeVec,
}

impl PinMetrics {
    pub fn new(registry: &Registry) -> MetricResult<Self> {
        let help =
            "When the member's pinned certificate expires, seconds since 1970; 0 if it shows another one.";
        let options = Opts::new("pitlane_pinned_certificate_expiry_timestamp_seconds", help);
        let expires_at = IntGaugeVec::new(options, &["node"])?;
        registry.register(Box::new(expires_at.clone()))?;
        Ok(Self { expires_at })
    }

    pub fn show(&self, shown: &Shown) {
        let seconds = |pin: &PinState| match pin {
            PinState::Matches { expires_at, .. } => expires_at.as_second(),
            PinState::Replaced { .. } => 0,
        };
        refill(&self.expires_at, shown.pins.iter().map(|(node, pin)| (node.as_str(), seconds(pin))));
    }
}
