//! Metrics of when pitlane's access ends: the expiry of the members' pinned certificates, and of the API token.

use pitlane_model::certificate_pin::PinState;
use pitlane_model::turn_snapshot::TurnSnapshot;
use prometheus::{IntGaugeVec, Opts, Registry};

use super::{MetricResult, replace_series};

#[derive(Clone, Debug)]
pub(crate) struct PinMetrics {
    expires_at: IntGaugeVec,
    token_expires_at: IntGaugeVec,
}

impl PinMetrics {
    pub(crate) fn new(registry: &Registry) -> MetricResult<Self> {
        let help = "When the node's pinned certificate expires, seconds since 1970; 0 if it shows another one.";
        let options = Opts::new("pitlane_pinned_certificate_expiry_timestamp_seconds", help);
        let expires_at = IntGaugeVec::new(options, &["node"])?;
        registry.register(Box::new(expires_at.clone()))?;
        let help = "When the Proxmox API token expires, seconds since 1970; absent if it never does.";
        let options = Opts::new("pitlane_proxmox_token_expiry_timestamp_seconds", help);
        let token_expires_at = IntGaugeVec::new(options, &["token"])?;
        registry.register(Box::new(token_expires_at.clone()))?;
        Ok(Self { expires_at, token_expires_at })
    }

    pub(crate) fn update_from_snapshot(&self, snapshot: &TurnSnapshot) {
        let seconds = |pin: &PinState| match pin {
            PinState::Matches { expires_at, .. } => expires_at.as_second(),
            PinState::Replaced { .. } => 0,
        };
        replace_series(&self.expires_at, snapshot.pins.iter().map(|(node, pin)| (node.as_str(), seconds(pin))));
        let token = snapshot.observed.pve.token.expiry.iter();
        replace_series(&self.token_expires_at, token.map(|end| (end.token.as_str(), end.expires_at.as_second())));
    }
}
