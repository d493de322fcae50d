//! Renders maintenances as an iCalendar file (RFC 5545) with the MAINTNOTE properties that network operators' tools
//! read.
//!
//! The file has no METHOD property, because with one, mail programs would write into their users' calendars.

use std::time::Duration;

use super::maintenance::{MaintenanceStage, MaintenanceUpdate};
use crate::harm::GuestHarm;
use crate::ids::CaseId;
use crate::settings::provider::HostingProvider;
use crate::text::sanitize::is_deceptive_char;
use crate::time::{Time, time_after};

/// The maximum length of a line in octets, excluding the line break.
const LINE_MAX: usize = 75;

/// A calendar must have at least one component (RFC 5545, 3.6). One without events gets this time zone, which no
/// calendar program shows.
const UTC_ZONE: [&str; 8] = [
    "BEGIN:VTIMEZONE",
    "TZID:UTC",
    "BEGIN:STANDARD",
    "DTSTART:19700101T000000",
    "TZOFFSETFROM:+0000",
    "TZOFFSETTO:+0000",
    "END:STANDARD",
    "END:VTIMEZONE",
];

/// One maintenance as it appears in one subscriber's calendar.
#[derive(Clone, Debug)]
pub struct CalendarEvent {
    pub case: CaseId,
    /// The revision of the event, which increases with each change.
    pub sequence: usize,
    pub update: MaintenanceUpdate,
    /// The customer's ID, or `public`.
    pub account: String,
    /// The affected objects; there is at least one.
    pub objects: Vec<String>,
    pub summary: String,
    pub description: String,
    pub link: String,
}

pub fn render_icalendar(provider: &HostingProvider, events: &[CalendarEvent]) -> String {
    let mut lines = vec![
        "BEGIN:VCALENDAR".to_owned(),
        "VERSION:2.0".to_owned(),
        "PRODID:-//pitlane//maintenance//EN".to_owned(),
        "REFRESH-INTERVAL;VALUE=DURATION:PT1H".to_owned(),
        "X-PUBLISHED-TTL:PT1H".to_owned(),
    ];
    lines.extend(events.iter().flat_map(|event| event.content_lines(provider)));
    if events.is_empty() {
        lines.extend(UTC_ZONE.map(str::to_owned));
    }
    lines.push("END:VCALENDAR".to_owned());
    lines.iter().map(|line| fold_line(line)).collect()
}

impl CalendarEvent {
    fn content_lines(&self, provider: &HostingProvider) -> Vec<String> {
        let MaintenanceUpdate { at, stage, begins, ends, harm, .. } = self.update;
        let (status, maintnote) = match stage {
            MaintenanceStage::Announced => ("CONFIRMED", "CONFIRMED"),
            MaintenanceStage::Postponed => ("TENTATIVE", "TENTATIVE"),
            MaintenanceStage::Moving | MaintenanceStage::Working | MaintenanceStage::Checking => {
                ("CONFIRMED", "IN-PROCESS")
            }
            MaintenanceStage::Done => ("CONFIRMED", "COMPLETED"),
            MaintenanceStage::Cancelled => ("CANCELLED", "CANCELLED"),
        };
        let impact = match harm {
            GuestHarm::Nothing if stage.is_under_way() => "REDUCED-REDUNDANCY",
            GuestHarm::Nothing => "NO-IMPACT",
            GuestHarm::Restart => "DEGRADED",
            GuestHarm::Off => "OUTAGE",
        };
        let mut lines = vec![
            "BEGIN:VEVENT".to_owned(),
            format!(
                "UID:maintenance-{}-{}@{}",
                self.case,
                escape_icalendar_text(&self.account),
                escape_icalendar_text(provider.site_id())
            ),
            format!("SEQUENCE:{}", self.sequence),
            format!("DTSTAMP:{}", format_utc(at)),
            format!("DTSTART:{}", format_utc(begins)),
            // Calendar programs reject an event that does not end after it begins.
            format!("DTEND:{}", format_utc(ends.max(time_after(begins, Duration::from_secs(1))))),
            format!("SUMMARY:{}", escape_icalendar_text(&self.summary)),
            format!("DESCRIPTION:{}", escape_icalendar_text(&self.description)),
            format!("URL:{}", self.link),
            format!("ORGANIZER;CN=\"{}\":mailto:{}", provider.name.replace('"', "'"), provider.mail),
            format!("STATUS:{status}"),
            "TRANSP:TRANSPARENT".to_owned(),
            format!("X-MAINTNOTE-PROVIDER:{}", escape_icalendar_text(&provider.name)),
            format!("X-MAINTNOTE-ACCOUNT:{}", escape_icalendar_text(&self.account)),
            format!("X-MAINTNOTE-MAINTENANCE-ID:{}", self.case),
            format!("X-MAINTNOTE-IMPACT:{impact}"),
            format!("X-MAINTNOTE-STATUS:{maintnote}"),
        ];
        lines.extend(
            self.objects.iter().map(|object| format!("X-MAINTNOTE-OBJECT-ID:{}", escape_icalendar_text(object))),
        );
        lines.push("END:VEVENT".to_owned());
        lines
    }
}

fn format_utc(time: Time) -> String {
    time.strftime("%Y%m%dT%H%M%SZ").to_string()
}

fn escape_icalendar_text(text: &str) -> String {
    text.replace('\\', "\\\\").replace(';', "\\;").replace(',', "\\,").replace('\n', "\\n")
}

/// Folds a long line and removes control characters, so that no value can start a line of its own.
fn fold_line(line: &str) -> String {
    let mut folded = String::new();
    let mut octets = 0;
    for c in line.chars().filter(|c| !is_deceptive_char(*c)) {
        if octets + c.len_utf8() > LINE_MAX {
            folded.push_str("\r\n ");
            octets = 1;
        }
        folded.push(c);
        octets += c.len_utf8();
    }
    folded + "\r\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_stays_one_property_in_lines_of_75_octets() {
        let line = fold_line(&escape_icalendar_text(&format!("a,b;c\\\r\nEND:VEVENT{}", "ü".repeat(90))));
        assert!(line.split("\r\n").all(|line| line.len() <= LINE_MAX), "{line}");
        assert_eq!(line.replace("\r\n ", ""), format!("a\\,b\\;c\\\\\\nEND:VEVENT{}\r\n", "ü".repeat(90)));
    }
}
