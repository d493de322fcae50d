//! Fuzzes the reports of other monitoring systems, one on each line. Whatever is stored must be readable again, and one
//! key must never fire twice at a time.
#![cfg_attr(not(test), no_main)]

use std::collections::BTreeMap;

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::webhook::parse_report;
use pitlane::model::text::sanitize::is_deceptive_char;
use pitlane::model::time::Time;
use pitlane::model::webhook::WebhookAlert;

fuzz_target!(|bodies: &[u8]| {
    let mut alerts = BTreeMap::<String, WebhookAlert>::new();
    let mut episodes = BTreeMap::new();
    for body in bodies.split(|byte| *byte == b'\n') {
        let report = match parse_report(body) {
            Ok(parsed) => parsed.report,
            Err(mistakes) => {
                assert!(!mistakes.is_empty() && !mistakes.concat().contains(char::is_control), "{mistakes:?}");
                continue;
            }
        };
        let applied = report.apply_to(alerts.get(&report.id), Time::UNIX_EPOCH);
        for episode in applied.episodes {
            assert!(episode.labels.values().all(|value| !value.contains(is_deceptive_char)), "{episode:?}");
            episodes.insert(episode.key(), episode);
        }
        if let Some(alert) = applied.alert {
            let stored = serde_json::to_string(&alert).expect("an alert can be written");
            assert_eq!(serde_json::from_str::<WebhookAlert>(&stored).expect("and read"), alert);
            alerts.insert(report.id, alert);
        }
    }
    let firing = alerts.values().filter_map(WebhookAlert::current_firing).count();
    assert_eq!(episodes.values().filter(|episode| episode.is_firing()).count(), firing);
});
