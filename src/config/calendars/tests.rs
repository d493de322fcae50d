//! Tests that mistakes in calendar files are reported with their position.

use super::*;
use crate::tests::assert_each_edit_causes_one_mistake;

const GOOD: &str = "calendar: staffed-hours
zone: Europe/Berlin
open:
  - {days: [mon, fri], from: 07:00, to: 17:00}
closed:
  - {day: 2026-12-24, until: 2027-01-01, why: Christmas}
also_open:
  - {day: 2026-11-28, from: 22:00, to: 04:00}
";

fn calendar_mistakes_in(text: &str) -> String {
    let mut mistakes = Mistakes::for_file("x.calendar.yaml");
    let calendar = parse_calendar(text, &mut mistakes);
    mistakes
        .into_result(calendar)
        .map(|c| panic!("{} should not be right", c.name))
        .expect_err("panics first")
        .to_string()
}

#[test]
fn a_good_file_becomes_a_calendar() {
    let mut mistakes = Mistakes::for_file("x.calendar.yaml");
    let calendar = parse_calendar(GOOD, &mut mistakes);
    let calendar = mistakes.into_result(calendar).expect("a good file");
    assert_eq!(calendar.zone.to_string(), "Europe/Berlin");
    let opens = calendar.next_opening("2026-12-23T12:00:00Z".parse().expect("an instant"));
    // 23 December is a Wednesday, and the calendar stays closed from then until New Year. It opens on Mondays and
    // Fridays, so the next opening is on 4 January.
    assert_eq!(opens, Some("2027-01-04T06:00:00Z".parse().expect("an instant")));
}

#[test]
fn the_shipped_ones_are_good_and_are_not_named_by_shipped_policies() {
    let mut mistakes = Mistakes::default();
    let (policies, calendars) = crate::policy::load_policies_and_calendars(None, &mut mistakes);
    assert!(mistakes.is_empty(), "{mistakes}");
    let names: Vec<&str> = calendars.iter().map(|calendar| calendar.name.as_str()).collect();
    assert_eq!(names, ["nights", "staffed-hours"]);
    assert!(policies.iter().all(|policy| policy.respond.when.is_none()));
}

#[test]
fn every_mistake_has_its_place_and_its_remedy() {
    assert_each_edit_causes_one_mistake(
        GOOD,
        &[
            (
                "Europe/Berlin",
                "Europe/Berlni",
                "2:7: zone: there is no time zone \"Europe/Berlni\"; did you mean Europe/Berlin?",
            ),
            ("Europe/Berlin", "Berlin", "2:7: zone: there is no time zone \"Berlin\"; did you mean Europe/Berlin?"),
            ("Europe/Berlin", "UTC+1", "2:7: zone: there is no time zone \"UTC+1\"; "),
            ("Europe/Berlin", "localtime", "2:7: zone: there is no time zone \"localtime\"; "),
            ("zone: Europe/Berlin\n", "", "1:1: zone is missing; write for example Europe/Berlin"),
            ("fri]", "fir]", "4:18: open.0.days.1 cannot be \"fir\"; did you mean fri?"),
            ("fri]", "mon]", "4:18: open.0.days.1: mon is there twice; keep one"),
            ("[mon, fri]", "[]", "4:12: open.0.days needs at least 1 entry"),
            (
                "from: 07:00, to: 17:00",
                "from: 7:00, to: 17:00",
                "4:30: open.0.from: \"7:00\" is no time of day; write for example 07:00",
            ),
            ("to: 17:00", "to: 25:00", "open.0.to: \"25:00\" is no time of day"),
            (
                "to: 17:00",
                "to: 07:00",
                "4:41: open.0.to: a window from 07:00 to 07:00 has no length; for the whole day write from: 00:00 and to: 24:00",
            ),
            ("from: 22:00", "from: 24:00", "8:29: also_open.0.from: a window cannot begin at 24:00"),
            (
                "day: 2026-12-24",
                "day: 2026-02-30",
                "6:11: closed.0.day: there is no 2026-02-30: that month has 28 days",
            ),
            (
                "day: 2026-12-24",
                "day: 24.12.2026",
                "6:11: closed.0.day: \"24.12.2026\" is no date; write year, month and day",
            ),
            (
                "until: 2027-01-01",
                "until: 2026-01-01",
                "6:30: closed.0.until: it ends before it begins; write 2026-12-24 or later",
            ),
            ("closed:", "closd:", "5:1: closd is not known; did you mean closed?"),
            (
                "calendar: staffed-hours",
                "calendar: staffed hours",
                "1:11: calendar: \"staffed hours\" is not a calendar's name",
            ),
        ],
        calendar_mistakes_in,
    );
}

#[test]
fn all_mistakes_are_reported_at_once() {
    let said = calendar_mistakes_in(
        "calendar: x\nzone: Mars\nopen:\n  - {days: [mon], from: 9, to: 10:00}\n  - {days: [mno], from: 09:00, to: 09:00}\n",
    );
    assert_eq!(said.lines().count(), 4, "{said}");
}

#[test]
fn a_calendar_that_never_opens_is_reported() {
    for text in ["calendar: x\nzone: UTC\n", "calendar: x\nzone: UTC\nopen: []\n"] {
        let said = calendar_mistakes_in(text);
        assert!(said.contains("this calendar never opens"), "{said}");
    }
    // An invalid window does not also cause the "never opens" mistake.
    let said = calendar_mistakes_in("calendar: x\nzone: UTC\nopen: 7\n");
    assert!(!said.contains("never opens"), "{said}");
}

/// Loads a policy that refers to `calendar_name`, with `files` in the same directory. Returns the name of the calendar
/// that it got, or the mistakes.
fn loaded_calendar_name_or_mistakes(calendar_name: &str, files: &[(&str, &str)]) -> String {
    let dir = tempfile::tempdir().expect("a directory");
    let fan = crate::shipped::shipped_policy_text("fan").expect("it is shipped");
    let fan = fan.replace("mode: approve", &format!("mode: approve, when: {calendar_name}"));
    std::fs::write(dir.path().join("fan.yaml"), fan).expect("writable");
    for (name, text) in files {
        std::fs::write(dir.path().join(name), text).expect("writable");
    }
    let mut mistakes = Mistakes::default();
    let (policies, _) = crate::policy::load_policies_and_calendars(Some(dir.path()), &mut mistakes);
    let when = policies.iter().find(|p| p.name.as_str() == "fan").and_then(|p| p.respond.when.clone());
    match mistakes.into_result(Some(())) {
        Ok(()) => when.map_or_else(|| "no calendar".to_owned(), |calendar| calendar.name.to_string()),
        Err(mistakes) => mistakes.to_string().replace(&format!("{}/", dir.path().display()), ""),
    }
}

#[test]
fn a_policy_gets_the_calendar_that_it_names() {
    assert_eq!(
        loaded_calendar_name_or_mistakes("staffed-hours", &[("staffed-hours.calendar.yaml", GOOD)]),
        "staffed-hours"
    );
    let line = "fan.yaml:7:47: respond.when: there is no calendar";
    assert_eq!(
        loaded_calendar_name_or_mistakes("nights", &[]),
        format!("{line} nights; put nights.calendar.yaml beside the policies, or take `when` out")
    );
    assert_eq!(
        loaded_calendar_name_or_mistakes("stafed-hours", &[("staffed-hours.calendar.yaml", GOOD)]),
        format!("{line} stafed-hours; did you mean staffed-hours?")
    );
    assert_eq!(
        loaded_calendar_name_or_mistakes("weekends", &[("staffed-hours.calendar.yaml", GOOD)]),
        format!("{line} weekends; put weekends.calendar.yaml beside the policies, or write one of: staffed-hours")
    );
    let said = loaded_calendar_name_or_mistakes("two words", &[]);
    assert!(said.contains("respond.when: \"two words\" is not a calendar's name"), "{said}");
}

#[test]
fn an_invalid_calendar_is_not_reported_as_missing() {
    let wrong = GOOD.replace("Europe/Berlin", "Europe/Berlni");
    let said = loaded_calendar_name_or_mistakes("staffed-hours", &[("staffed-hours.calendar.yaml", &wrong)]);
    assert_eq!(said.lines().count(), 1, "{said}");
    assert!(said.starts_with("staffed-hours.calendar.yaml:2:7: zone: "), "{said}");
}

#[test]
fn duplicate_calendars_and_calendars_with_a_policy_suffix_are_reported() {
    let said =
        loaded_calendar_name_or_mistakes("staffed-hours", &[("a.calendar.yaml", GOOD), ("b.calendar.yaml", GOOD)]);
    assert!(said.contains("b.calendar.yaml:1:1: another file already holds the calendar staffed-hours"), "{said}");
    let said = loaded_calendar_name_or_mistakes("staffed-hours", &[("staffed-hours.yaml", GOOD)]);
    assert!(said.contains("staffed-hours.yaml:1:1: this is a calendar"), "{said}");
}

proptest::proptest! {
    /// Any file yields either a working calendar or mistakes; never both and never neither.
    #[test]
    fn any_file_is_a_calendar_or_a_mistake(
        cut in 0_usize..GOOD.len(),
        length in 0_usize..12,
        put in "(:|-|, |[0-9]{1,4}|24:00|00:00|9999-12-31|0000-01-01|mon|UTC|\\[|\\]|\\{|\\}|\n|[ -~]{0,6}|é|\u{2028})",
    ) {
        let until = (cut + length).min(GOOD.len());
        let text = format!("{}{put}{}", &GOOD[..cut], &GOOD[until..]);
        let mut mistakes = Mistakes::for_file("x.calendar.yaml");
        let parsed = parse_calendar(&text, &mut mistakes);
        proptest::prop_assert_eq!(parsed.is_some(), mistakes.is_empty(), "{}", mistakes);
        let Some(calendar) = parsed else { return Ok(()) };
        for now in ["2026-12-23T12:00:00Z", "9999-12-28T00:00:00Z", "-009999-01-05T00:00:00Z"] {
            let now = now.parse().expect("an instant");
            if let Some(span) = calendar.find_open_span(now, |_| true) {
                proptest::prop_assert!(calendar.is_open(span.opens) && span.opens >= now);
                proptest::prop_assert!(span.closes.is_none_or(|closes| !calendar.is_open(closes)));
            }
            let _ = calendar.local_moment(now);
        }
    }
}
