//! Fuzzes the reader of a schedule's days. What it accepts must survive being stored, and must have a day in every year.
#![cfg_attr(not(test), no_main)]

#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::model::calendar::CalendarDate;
use pitlane::model::rules::rounds::schedule::DayRule;

fuzz_target!(|text: &str| {
    if let Ok(rule) = text.parse::<DayRule>() {
        assert_eq!(rule.to_string().parse::<DayRule>().as_ref(), Ok(&rule));
        let new_year: CalendarDate = "2027-01-01".parse().expect("a day");
        assert_eq!(rule.days_from(new_year.0).next().map(|day| day.year()), Some(2027));
    }
});
