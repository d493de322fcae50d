//! Fuzzes the body of an alert webhook. Every parsed episode must be storable and unique, and have the right
//! fingerprint.
#![cfg_attr(not(test), no_main)]

use std::collections::BTreeSet;

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::alertmanager::{compute_fingerprint, parse_delivery};
use pitlane::model::alert::AlertEpisode;
use pitlane::model::time::Time;

fuzz_target!(|body: &[u8]| {
    let Ok(parsed) = parse_delivery(body, Time::UNIX_EPOCH) else { return };
    let mut seen = BTreeSet::new();
    for episode in &parsed.episodes {
        // An alert without a fingerprint from Alertmanager gets one computed from its labels.
        let named = body.windows(11).any(|word| word == b"fingerprint");
        assert!(
            named || episode.fingerprint == compute_fingerprint(&episode.labels),
            "the fingerprint does not match the labels"
        );
        assert!(seen.insert((episode.fingerprint.clone(), episode.starts_at)), "a duplicate: {episode:?}");
        // A stored episode that cannot be read back would fail every later turn.
        let stored = serde_json::to_string(episode).expect("an episode can be written");
        let back: AlertEpisode = serde_json::from_str(&stored).expect("what was written can be read");
        assert_eq!(&back, episode);
    }
    assert!(parsed.unreadable.sample.len() <= 64 * 1024, "the sample of unreadable alerts is bounded");
});
