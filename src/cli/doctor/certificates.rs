//! Warns before the pinned certificate of a mail relay, or pitlane's own certificate, ends.

use std::collections::BTreeMap;

use pitlane_config::ClusterConfig;
use pitlane_model::certificate_pin::PinState;
use pitlane_model::message::{Message, message};
use pitlane_model::time::{Period, Time, time_after};
use pitlane_net::tls::read_certificate_expiry;

/// ACME clients renew 30 days before the end, which needs no warning.
const WARN_OF_OWN_BEFORE: Period = Period::hours(28 * 24);

/// A self-signed certificate counts too, because Exim replaces its own by itself.
pub(super) fn describe_ending_relay_pins(pins: &BTreeMap<String, PinState>, now: Time) -> Vec<Message> {
    let describe = |(section, pin): (&String, &PinState)| {
        let state = match pin {
            PinState::Matches { expires_at, .. } => {
                format!("ends on {}, and no mail leaves once it is renewed", expires_at.strftime("%Y-%m-%d"))
            }
            PinState::Replaced { .. } => "was replaced, so no mail leaves".to_owned(),
        };
        message!("{section}: the relay's pinned certificate {state}; [pitlane init root@NODE] sets the relay up again")
    };
    pins.iter().filter(|(_, pin)| pin.needs_attention(now)).map(describe).collect()
}

pub(super) fn describe_ending_own_certificate(config: &ClusterConfig, now: Time) -> Option<Message> {
    let pem = pitlane_files::read_text(&config.http.tls.as_ref()?.cert).ok()?;
    let end = read_certificate_expiry(&pem).filter(|end| *end <= time_after(now, WARN_OF_OWN_BEFORE.0))?;
    let day = end.strftime("%Y-%m-%d").to_string();
    Some(message!("http.tls.cert ends on {day}; replace it, or if init has made it, run [pitlane init root@NODE]"))
}
