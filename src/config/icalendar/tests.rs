use jiff::ToSpan as _;
use jiff::civil::date;
use pitlane_model::customers::BusinessHours;

use super::*;
use crate::customers::CustomerListReader;
use crate::tests::{load_config_and_format_mistakes, load_config_with_files};

/// Wraps events, whose properties are separated by `|`, in a calendar.
fn calendar_file(events: &[&str]) -> String {
    let events: String = events.iter().map(|event| format!("BEGIN:VEVENT|{event}|END:VEVENT|")).collect();
    format!("BEGIN:VCALENDAR|VERSION:2.0|{events}END:VCALENDAR|").replace('|', "\r\n")
}

/// The days from 2026 to 2028 that the events cover.
fn covered_days(events: &[&str], usage: EventUse) -> String {
    days_covered_by_file(&calendar_file(events), usage)
}

fn days_covered_by_file(file: &str, usage: EventUse) -> String {
    let mut mistakes = Mistakes::default();
    let read = parse_icalendar(file.as_bytes(), usage, &mut mistakes).unwrap_or_else(|why| panic!("{why}: {mistakes}"));
    assert_eq!(mistakes, Mistakes::default());
    let days = date(2026, 1, 1).series(1.day()).take_while(|day| day.year() < 2029);
    let days = days.filter(|day| read.iter().any(|event| event.covers_day(*day)));
    days.map(|day| day.strftime("%y%m%d").to_string()).collect::<Vec<_>>().join(" ")
}

#[test]
fn all_day_events_cover_their_days() {
    for (event, expected) in [
        ("DTSTART;VALUE=DATE:20261224", "261224"),
        ("DTSTART;VALUE=DATE:20261224|DTEND;VALUE=DATE:2026| 1227", "261224 261225 261226"),
        ("DTSTART:20261224|DURATION:P2D|BEGIN:VALARM|DURATION:PT5M|END:VALARM", "261224 261225"),
        ("DTSTART;TZID=\"(UTC+01:00) Berlin\":20261224T000000|DTEND:20261225T000000", "261224"),
        ("DTSTART:20260403|RDATE;VALUE=DATE:20270326,20280414", "260403 270326 280414"),
        ("DTSTART:20001231|DTEND:20010102|RRULE:FREQ=YEARLY;UNTIL=20270101T000000Z", "260101 261231 270101"),
        ("DTSTART:20250501|RRULE:FREQ=YEARLY;COUNT=3|EXDATE:20260501", "270501"),
        ("DTSTART:20240501|RRULE:FREQ=YEARLY;INTERVAL=2;BYMONTH=5;BYMONTHDAY=1", "260501 280501"),
        ("DTSTART:20240229|RRULE:FREQ=YEARLY", "280229"),
        ("DTSTART:20200525|RRULE:FREQ=YEARLY;BYMONTH=5;BYDAY=-1MO", "260525 270531 280529"),
        ("DTSTART:20201126|RRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=TH;BYSETPOS=4", "261126 271125 281123"),
        ("DTSTART:20271117|RRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=WE;BYMONTHDAY=16,17,18,19,20,21,22", "271117 281122"),
    ] {
        assert_eq!(covered_days(&[event], EventUse::Holidays), expected, "{event}");
    }
    let moved_and_cancelled = [
        "UID:a|DTSTART:20260501|RRULE:FREQ=YEARLY",
        "UID:a|RECURRENCE-ID;VALUE=DATE:20270501|DTSTART:20270503",
        "UID:a|RECURRENCE-ID;VALUE=DATE:20280501|DTSTART:20280501|STATUS:CANCELLED",
    ];
    assert_eq!(covered_days(&moved_and_cancelled, EventUse::Holidays), "260501 270503");
}

#[test]
fn an_event_closes_every_day_that_it_touches_in_the_calendars_zone() {
    let berlin = TimeZone::get("Europe/Berlin").expect("a zone");
    for (event, expected) in [
        ("DTSTART;VALUE=DATE:20261224|DTEND;VALUE=DATE:20261225", "261224"),
        ("DTSTART;TZID=Europe/Berlin:20261224T180000|DTEND:20261226T080000", "261224 261225 261226"),
        ("DTSTART:20261224T000000|DTEND:20261225T235959", "261224 261225"),
        ("DTSTART:20261223T230000Z|DTEND:20261224T230000Z", "261224"),
        ("DTSTART;TZID=/example.org/America/New_York:20261224T200000", "261225"),
        ("DTSTART:20261224T000000Z|DURATION:P1D|X-MICROSOFT-CDO-ALLDAYEVENT:TRUE", "261224"),
        ("DTSTART:20261224|DURATION:PT24H", "261224"),
        ("DTSTART:20261224T180000|DURATION:P1DT7H", "261224 261225 261226"),
        ("DTSTART:20261224|RRULE:FREQ=DAILY;COUNT=3|EXDATE:20261225", "261224 261226"),
        ("DTSTART:20261224T000000|RRULE:FREQ=DAILY;UNTIL=20261224T230000Z", "261224 261225"),
        ("DTSTART;VALUE=DATE:20261224|RRULE:FREQ=DAILY;UNTIL=20261224T230000Z", "261224 261225"),
        ("DTSTART;VALUE=DATE:20261224|RRULE:FREQ=DAILY;COUNT=3|EXDATE:20261224T230000Z", "261224 261226"),
        ("DTSTART:20261224T080000|RRULE:FREQ=HOURLY;UNTIL=20261225T020000", "261224 261225"),
        ("DTSTART:20261204|RRULE:FREQ=WEEKLY;UNTIL=20261211", "261204 261211"),
        ("DTSTART:20261204|RRULE:FREQ=WEEKLY;COUNT=-1;UNTIL=20261211", "261204 261211"),
        ("DTSTART:20261204|RRULE:FREQ=WEEKLY;INTERVAL=2;BYDAY=MO,FR;COUNT=3", "261204 261214 261218"),
        ("DTSTART:20261223T230000Z|RRULE:FREQ=YEARLY;UNTIL=20271223T230000Z", "261224 271224"),
    ] {
        assert_eq!(covered_days(&[event], EventUse::ClosedDays(&berlin)), expected, "{event}");
    }
}

#[test]
fn every_repeat_rule_closes_its_days() {
    for (first, rule, expected) in [
        ("20281208", "WEEKLY", "281208 281215 281222 281229"),
        ("20281027", "MONTHLY;BYDAY=-1FR", "281027 281124 281229"),
        ("20270125", "MONTHLY;UNTIL=20270324T230000Z;BYMONTHDAY=25", "270125 270225"),
        ("20270129", "MONTHLY;COUNT=3;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1", "270129 270226 270331"),
        ("20280331", "MONTHLY;INTERVAL=3;BYMONTHDAY=-1", "280331 280630 280930 281231"),
        ("20280831", "MONTHLY", "280831 281031 281231"),
        ("20240105", "MONTHLY;UNTIL=20240630;BYDAY=1FR", ""),
        ("20260518", "YEARLY;BYDAY=20MO", "260518 270517 280515"),
        ("20261228", "YEARLY;BYWEEKNO=-1", "261228 271227 281225"),
        ("20270410", "YEARLY;BYYEARDAY=100,-1", "270410 271231 280409 281231"),
        ("20281205", "WEEKLY;INTERVAL=2;COUNT=4;BYDAY=TU,SU;WKST=SU", "281205 281217 281219 281231"),
        ("20281229", "HOURLY;INTERVAL=6", "281229 281230 281231"),
    ] {
        let event = format!("DTSTART;VALUE=DATE:{first}|RRULE:FREQ={rule}");
        assert_eq!(covered_days(&[&event], EventUse::ClosedDays(&TimeZone::UTC)), expected, "{event}");
    }
}

#[test]
fn a_zone_that_only_the_file_defines_has_its_offsets() {
    let eastern = "BEGIN:STANDARD|DTSTART:16010101T020000|TZOFFSETFROM:-0400|TZOFFSETTO:-0500|\
        RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=1SU;BYMONTH=11|END:STANDARD|\
        BEGIN:DAYLIGHT|DTSTART:16010101T020000|TZOFFSETFROM:-0500|TZOFFSETTO:-0400|\
        RRULE:FREQ=YEARLY;INTERVAL=1;BYDAY=2SU;BYMONTH=3|END:DAYLIGHT";
    let ends_summer_time = eastern.replace("BYMONTH=3", "BYMONTH=3;UNTIL=20260308T070000Z");
    let listed = "BEGIN:DAYLIGHT|DTSTART:20260308T020000|RDATE:20270314T020000|TZOFFSETFROM:-0500|TZOFFSETTO:-0400|\
        END:DAYLIGHT|BEGIN:STANDARD|DTSTART:20261101T020000|TZOFFSETFROM:-0400|TZOFFSETTO:-0500|END:STANDARD";
    let fixed = "BEGIN:STANDARD|DTSTART:16010101T000000|TZOFFSETFROM:+0530|TZOFFSETTO:+0530|END:STANDARD";
    for (definition, start, expected) in [
        (eastern, "20270313T193000", "270314"),
        (eastern, "20270314T193000", "270314"),
        (eastern, "20271106T193000", "271106"),
        (eastern, "20271107T193000", "271108"),
        (&ends_summer_time, "20260701T193000", "260701"),
        (&ends_summer_time, "20270701T193000", "270702"),
        (listed, "20260101T193000", "260102"),
        (listed, "20261201T193000", "261202"),
        (listed, "20270701T193000", "270701"),
        (fixed, "20270701T052900", "270630"),
        (fixed, "20270701T053000", "270701"),
    ] {
        for (id, parameter) in
            [("Eastern Standard Time", "Eastern Standard Time"), (r"(UTC) A\, B\; C", "\"(UTC) A, B; C\"")]
        {
            let zone =
                format!("BEGIN:VTIMEZONE|TZID:{id}|{definition}|END:VTIMEZONE|END:VCALENDAR").replace('|', "\r\n");
            let file = calendar_file(&[&format!("DTSTART;TZID={parameter}:{start}")]).replace("END:VCALENDAR", &zone);
            assert_eq!(days_covered_by_file(&file, EventUse::ClosedDays(&TimeZone::UTC)), expected, "{file}");
        }
    }
}

#[test]
fn an_empty_property_says_nothing() {
    for empty in ["RRULE:", "EXRULE:", "RDATE:", "EXDATE;VALUE=DATE:", "DTEND:", "DURATION:", "EXDATE:20260502,"] {
        assert_eq!(covered_days(&[&format!("DTSTART:20260501|{empty}")], EventUse::Holidays), "260501", "{empty}");
    }
}

#[test]
fn a_listed_period_has_its_own_length() {
    for (periods, expected) in [
        ("RDATE;VALUE=PERIOD:20270405T080000Z/PT2H", "270305 270405"),
        (
            "RDATE;VALUE=PERIOD:20270405T230000Z/PT2H,20270501T080000Z/20270503T000000Z",
            "270305 270405 270406 270501 270502",
        ),
        ("RDATE;TZID=Asia/Tokyo;VALUE=PERIOD:20270405T080000/20270405T100000", "270305 270404 270405"),
        ("RDATE;VALUE=PERIOD:20270405T080000Z/P2D|EXDATE:20270405T080000Z", "270305"),
    ] {
        let event = format!("DTSTART:20270305T080000Z|DTEND:20270305T100000Z|{periods}");
        assert_eq!(covered_days(&[&event], EventUse::ClosedDays(&TimeZone::UTC)), expected, "{event}");
    }
}

#[test]
fn only_the_present_revision_of_a_series_and_of_each_occurrence_counts() {
    let series = "UID:a|SEQUENCE:2|DTSTART:20270706|RRULE:FREQ=WEEKLY;UNTIL=20270721|EXDATE:20270720";
    for (others, expected) in [
        (&["RECURRENCE-ID:20270713|DTSTART:20270714|RRULE:FREQ=WEEKLY|RDATE:20280101|SEQUENCE:2"][..], "270706 270714"),
        (&["SEQUENCE:1|DTSTART:20270705|RRULE:FREQ=WEEKLY"], "270706 270713"),
        (&["DTSTART:20270705"], "270706 270713"),
        (&["SEQUENCE:10|DTSTART:20270705"], "270705"),
        (&["SEQUENCE:3|DTSTART:20270706|STATUS:CANCELLED"], ""),
        // Some feeds give all their events one UID.
        (&["SEQUENCE:2|DTSTART:20271224"], "270706 270713 271224"),
        (
            &[
                "RECURRENCE-ID:20270713|DTSTART:20270715|SEQUENCE:4",
                "RECURRENCE-ID:20270713|DTSTART:20270714|SEQUENCE:3",
            ],
            "270706 270715",
        ),
        // The occurrence was moved, and then deleted.
        (&["RECURRENCE-ID:20270720|DTSTART:20270722|SEQUENCE:1"], "270706 270713"),
        // It belonged to an earlier revision of the series.
        (&["RECURRENCE-ID:20270727|DTSTART:20270728|RRULE:FREQ=WEEKLY|SEQUENCE:1"], "270706 270713"),
        (&["RECURRENCE-ID:20270713|DTSTART:20270714|SEQUENCE:1"], "270706 270714"),
    ] {
        let others: Vec<_> = others.iter().map(|event| format!("UID:a|{event}")).collect();
        let mut events = vec!["DTSTART:20200101", series];
        events.extend(others.iter().map(String::as_str));
        for _ in 0..2 {
            assert_eq!(covered_days(&events, EventUse::ClosedDays(&TimeZone::UTC)), expected, "{events:?}");
            events.reverse();
        }
    }
}

#[test]
fn a_change_for_all_later_occurrences_moves_or_ends_the_series() {
    let series = "UID:a|DTSTART:20270706T100000Z|RRULE:FREQ=WEEKLY;INTERVAL=2;COUNT=4";
    let from = |day: &str, rest: &str| format!("UID:a|RECURRENCE-ID;RANGE=THISANDFUTURE:{day}T100000Z|{rest}");
    let moved = from("20270720", "DTSTART:20270721T230000Z|DURATION:PT2H");
    let cancelled = from("20270817", "DTSTART:20270817T100000Z|STATUS:CANCELLED");
    let closed = |events: &[&str]| covered_days(events, EventUse::ClosedDays(&TimeZone::UTC));
    assert_eq!(closed(&[series, &moved]), "270706 270721 270722 270804 270805 270818 270819");
    assert_eq!(closed(&[series, &cancelled, &moved]), "270706 270721 270722 270804 270805");
}

#[test]
fn summer_time_moves_only_the_occurrences_that_it_affects() {
    let berlin = TimeZone::get("Europe/Berlin").expect("a zone");
    let file = calendar_file(&["DTSTART:20870115T223000Z|RRULE:FREQ=MONTHLY"]);
    let read =
        parse_icalendar(file.as_bytes(), EventUse::ClosedDays(&berlin), &mut Mistakes::default()).expect("events");
    let is_closed = |(month, day)| read.iter().any(|event| event.covers_day(date(2088, month, day)));
    assert_eq!([(1, 15), (1, 16), (7, 15), (7, 16)].map(is_closed), [true, false, false, true]);
}

#[test]
fn an_event_that_is_over_is_no_mistake() {
    let file = calendar_file(&["DTSTART:20261224", "DTSTART:20200101|RRULE:FREQ=OFTEN;UNTIL=20210101"]);
    let mut mistakes = Mistakes::default();
    parse_icalendar(file.as_bytes(), EventUse::ClosedDays(&TimeZone::UTC), &mut mistakes).expect("one event");
    assert!(mistakes.is_empty() && mistakes.notes().len() == 1, "{mistakes:?}");
}

#[test]
fn closed_days_that_are_unreadable_are_a_mistake_and_doubtful_ones_are_noted() {
    let dir = tempfile::tempdir().expect("a directory");
    let events = ["DTSTART;TZID=Office:20201224T080000", "SUMMARY:Freeze|DTSTART:20261218|RRULE:FREQ=OFTEN"];
    std::fs::write(dir.path().join("a.ics"), calendar_file(&events)).expect("writable");
    let calendar = "calendar: a\nzone: UTC\nopen: [{days: [wed], from: 00:00, to: 24:00}]\nclosed: [{file: a.ics}]\n";
    let files = [("a.calendar.yaml".to_owned(), Some(calendar.to_owned()))];
    let mut mistakes = Mistakes::default();
    assert!(crate::calendars::CalendarSet::from_files(&files, Some(dir.path()), &mut mistakes).to_list().is_empty());
    assert!(mistakes.to_string().contains("a.ics:6:1: the event \"Freeze\" cannot be read"), "{mistakes}");
    let notes: String = mistakes.notes().iter().map(ToString::to_string).collect();
    assert!(notes.contains("unknown time zone \"Office\"") && notes.contains("the last on 2020-12-24"), "{notes}");
}

#[test]
fn what_is_not_understood_is_said() {
    let file = calendar_file(&[
        "DTSTART:20261224",
        "SUMMARY:Party\\, upstairs|DTSTART:20261218T180000Z",
        "SUMMARY:Fridays|DTSTART:20261218|RRULE:FREQ=OFTEN",
        "DTSTART:20261218|RRULE:FREQ=YEARLY;BYDAY=60MO",
        "DTSTART:20260230",
    ]);
    let mut mistakes = Mistakes::for_file("h.ics");
    assert_eq!(parse_icalendar(file.as_bytes(), EventUse::Holidays, &mut mistakes).map(|events| events.len()), Ok(1));
    assert_eq!(
        mistakes.notes().iter().map(ToString::to_string).collect::<Vec<_>>(),
        [
            "h.ics:6:1: the event \"Party, upstairs\" is not read: it has a time of day; make it an all-day event",
            "h.ics:10:1: the event \"Fridays\" is not read: its rule is not one of RFC 5545; export single events (likewise in 1 other line: 15)",
            "h.ics:19:1: the event \"\" is not read: one of its dates is missing or does not exist",
        ]
    );
    for broken in ["", "<html>", &file[..100], &calendar_file(&[]), &file.replacen("END:VEVENT", "END:VTODO", 1)] {
        assert!(parse_icalendar(broken.as_bytes(), EventUse::Holidays, &mut mistakes).is_err(), "{broken}");
    }
}

#[test]
fn a_file_closes_a_calendar_and_holds_back_reminders() {
    let yaml = "policies: .
public: {provider: A, url: 'https://a.example', mail: help@a.example}
notify: {channels: {relay: {smtp: {host: mail.a.example, from: help@a.example, to: [ops@a.example]}}}}
customers: {file: list.csv, mail: [relay], holidays: {ie: [ie.ics]}}
";
    let dir = tempfile::tempdir().expect("a directory");
    let events = calendar_file(&["SUMMARY:St Patrick|DTSTART:20200317|RRULE:FREQ=YEARLY"]);
    let calendar =
        "calendar: days\nzone: UTC\nopen: [{days: [wed], from: 00:00, to: 24:00}]\nclosed: [{file: a.ics}]\n";
    let manual = crate::shipped::POLICIES.iter().find(|(name, _)| name.ends_with("manual.yaml")).expect("shipped").1;
    for (name, text) in
        [("manual.yaml", manual), ("days.calendar.yaml", calendar), ("a.ics", events.as_str()), ("b.ics", "")]
    {
        std::fs::write(dir.path().join(name), text).expect("writable");
    }
    let yaml = yaml.replace("policies: .", &format!("policies: {}", dir.path().display()));
    let config = load_config_with_files(&yaml, &[("ie.ics", &events)]).unwrap_or_else(|mistakes| panic!("{mistakes}"));
    let [holiday, next_week] = ["2027-03-17T12:00:00Z", "2027-03-24T12:00:00Z"].map(|at| at.parse().expect("a time"));
    let calendar = &config.calendars[0];
    assert!(!calendar.is_open(holiday) && calendar.is_open(next_week));
    assert_eq!(calendar.closure_reason(holiday), Some("St Patrick"));
    let unread: Vec<&str> =
        config.notes.iter().map(|note| note.text.as_str()).filter(|it| it.contains(".ics")).collect();
    assert!(matches!(unread[..], [note] if note.starts_with("b.ics is not read")), "{unread:?}");

    let reader = CustomerListReader::from_config(&config, config.texts.clone()).expect("configured");
    let (list, _) =
        reader.parse_list(b"id,mail,country\na,a@a.example,IE\n", &mut Mistakes::default()).expect("a list");
    let rules = config.rules.customers.as_ref().expect("configured");
    let hours = BusinessHours::for_customer(list.customers.values().next().expect("one"), rules);
    assert!(!hours.contains(holiday) && hours.contains(next_week));

    let said = load_config_and_format_mistakes(&yaml, &[("ie.ics", &events[..60])]);
    assert!(said.contains("customers.holidays.ie.0: ") && said.contains("it is cut off"), "{said}");
}

#[test]
fn indented_events_and_busy_times_are_not_dropped_silently() {
    let zone = TimeZone::UTC;
    for hidden in [" BEGIN:VEVENT\n DTSTART:20261225\n END:VEVENT", "BEGIN:VFREEBUSY\nEND:VFREEBUSY"] {
        let file = calendar_file(&["DTSTART:20261224"]).replace("2.0", &format!("2.0\n{hidden}"));
        let mut mistakes = Mistakes::default();
        let read = parse_icalendar(file.as_bytes(), EventUse::ClosedDays(&zone), &mut mistakes);
        assert!(read.is_err() || mistakes != Mistakes::default(), "{hidden}");
    }
}
