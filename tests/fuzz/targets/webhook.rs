//! Fuzzes the body of an alert webhook. Every parsed episode must be storable and unique, and have the right
//! fingerprint.
#![no_main]

use std::collections::BTreeSet;

use libfuzzer_sys::fuzz_target;
use pitlane::adapters::alertmanager::{fingerprint, parse};
use pitlane::model::alert::Episode;
use pitlane::model::time::Time;

fuzz_target!(|body: &[u8]| {
    let Ok(parsed) = parse(body, Time::UNIX_EPOCH) else { return };
    let mut seen = BTreeSet::new();
    for episode in &parsed.episodes {
        // An alert without a fingerprint from Alertmanager gets one computed from its labels.
        let named = body.windows(11).any(|word| word == b"fingerprint");
        assert!(
            named || episode.fingerprint == fingerprint(&episode.labels),
            "an alert is named by its labels"
        );
        assert!(seen.insert((episode.fingerprint.clone(), episode.starts_at)), "told twice: {episode:?}");
        // A stored episode that cannot be read back would fail every later turn.
        let stored = serde_json::to_string(episode).expect("an episode can be written");
        let back: Episode = serde_json::from_str(&stored).expect("what was written can be read");
        assert_eq!(&back, episode);
    }
    assert!(parsed.bad.kept.len() <= 64 * 1024, "what is kept for people is bounded");
});
