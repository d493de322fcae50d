//! Fuzzes policy and calendar files. Parsing must yield exactly one of a value or errors with line and column.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::config::{Mistakes, calendars, policy};
use pitlane::model::alert::matcher::{LabelMatcher, Labels};

fuzz_target!(|text: &str| {
    let mut mistakes = Mistakes::for_file("x.calendar.yaml");
    let calendar = calendars::parse_calendar(text, &mut mistakes);
    assert_eq!(calendar.is_some(), mistakes.is_empty(), "{mistakes}");
    if let Some(calendar) = calendar {
        let now = "2026-03-28T12:00:00Z".parse().expect("an instant");
        let opens = calendar.next_opening(now);
        assert!(opens.is_none_or(|at| at >= now && calendar.is_open(at)), "{calendar:?}");
    }
    let mut mistakes = Mistakes::for_file("policy.yaml");
    let parsed = policy::parse_policy(text, &mut mistakes);
    assert_eq!(parsed.is_some(), mistakes.is_empty(), "{mistakes}");
    // In YAML a carriage return also ends a line.
    let lines = text.split(['\n', '\r']).count();
    for mistake in mistakes.as_slice() {
        assert!(mistake.place.line >= 1 && mistake.place.column >= 1, "{mistake}");
        assert!(mistake.place.line <= lines + 1, "{mistake} of {lines} lines");
        assert!(!mistake.text.is_empty());
    }
    let Some(policy) = parsed else { return };
    let labels = Labels::from([("alarm_class", "fan"), ("severity", "critical")]);
    let _ = policy.matches_alert(&labels);
    for matcher in &policy.matchers {
        let again: LabelMatcher = matcher.to_string().parse().expect("a printed matcher parses");
        assert_eq!(&again, matcher);
    }
});
