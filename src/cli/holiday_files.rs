//! The lines in which `config check` says what it has read from iCalendar files.

use jiff::civil::Date;
use pitlane_config::ClusterConfig;
use pitlane_model::calendar::AllDayEvent;
use pitlane_model::text::words::format_count;

/// One line for each calendar and each country that has events from files.
pub(crate) fn describe_holiday_files(config: &ClusterConfig) -> Vec<String> {
    let mut lines = Vec::new();
    for calendar in &config.calendars {
        lines.extend(describe_events(&format!("Closed days of calendar {}", calendar.name), &calendar.closed_events));
    }
    for (country, events) in config.rules.customers.iter().flat_map(|rules| &rules.holiday_events) {
        lines.extend(describe_events(&format!("customers.holidays.{country}"), events));
    }
    lines
}

fn describe_events(subject: &str, events: &[AllDayEvent]) -> Option<String> {
    let first = events.iter().map(|event| event.begins).min()?;
    let last_days: Option<Vec<Date>> = events.iter().map(AllDayEvent::last_day).collect();
    let end = match last_days.and_then(|days| days.into_iter().max()) {
        Some(last) => format!(" to {last}"),
        None => ", with series that never end".to_owned(),
    };
    Some(format!("{subject}: {} read from .ics, from {first}{end}", format_count(events.len(), "event")))
}

#[cfg(test)]
mod tests {
    use jiff::civil::date;
    use pitlane_model::calendar::{RepeatFrequency, RepeatRule};

    use super::*;

    #[test]
    fn the_line_counts_the_events_and_names_their_first_and_last_day() {
        let event = |begins, days, repeats| AllDayEvent { title: None, begins, days, repeats, except: Vec::new() };
        let yearly = |until| {
            let each_year = RepeatRule::new(date(2026, 3, 17), RepeatFrequency::Yearly);
            Some(RepeatRule { months: vec![3], days_of_month: vec![17], until, ..each_year })
        };
        for (repeats, end) in [
            (None, " to 2027-01-01"),
            (yearly(Some(date(2030, 1, 1))), " to 2029-03-17"),
            (yearly(None), ", with series that never end"),
        ] {
            let events = [event(date(2026, 12, 24), 9, None), event(date(2026, 3, 17), 1, repeats)];
            let expected = format!("IE: 2 events read from .ics, from 2026-03-17{end}");
            assert_eq!(describe_events("IE", &events), Some(expected));
        }
        assert_eq!(describe_events("IE", &[]), None);
    }
}
