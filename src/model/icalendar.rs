//! Maintenances as a calendar file (RFC 5545) with the MAINTNOTE properties that network operators' tools read.
//!
//! It has no METHOD: with one, mail programs would write into their owners' calendars.

use std::time::Duration;

use super::ids::CaseId;
use super::maintenance::{Harm, Stage, Update};
use super::plain::deceives;
use super::public::Provider;
use super::time::{Time, after};

/// Octets of a line, without its end.
const LINE_MAX: usize = 75;

/// One maintenance for one reader.
#[derive(Clone, Debug)]
pub struct Event {
    pub case: CaseId,
    /// Grows with each change.
    pub sequence: usize,
    pub update: Update,
    /// The customer, or `public`.
    pub account: String,
    /// What is affected; at least one.
    pub objects: Vec<String>,
    pub summary: String,
    pub description: String,
    pub link: String,
}

pub fn calendar(provider: &Provider, events: &[Event]) -> String {
    let mut lines = vec![
        "BEGIN:VCALENDAR".to_owned(),
        "VERSION:2.0".to_owned(),
        "PRODID:-//pitlane//maintenance//EN".to_owned(),
        "REFRESH-INTERVAL;VALUE=DURATION:PT1H".to_owned(),
        "X-PUBLISHED-TTL:PT1H".to_owned(),
    ];
    lines.extend(events.iter().flat_map(|event| event.lines(provider)));
    lines.push("END:VCALENDAR".to_owned());
    lines.iter().map(|line| folded(line)).collect()
}

impl Event {
    fn lines(&self, provider: &Provider) -> Vec<String> {
        let Update { at, stage, begins, ends, harm, .. } = self.update;
        let (status, maintnote) = match stage {
            Stage::Announced => ("CONFIRMED", "CONFIRMED"),
            Stage::Postponed => ("TENTATIVE", "TENTATIVE"),
            Stage::Moving | Stage::Working | Stage::Checking => ("CONFIRMED", "IN-PROCESS"),
            Stage::Done => ("CONFIRMED", "COMPLETED"),
            Stage::Cancelled => ("CANCELLED", "CANCELLED"),
        };
        let impact = match harm {
            Harm::Nothing if stage.under_way() => "REDUCED-REDUNDANCY",
            Harm::Nothing => "NO-IMPACT",
            Harm::Restart => "DEGRADED",
            Harm::Off => "OUTAGE",
        };
        let mut lines = vec![
            "BEGIN:VEVENT".to_owned(),
            format!("UID:maintenance-{}-{}@{}", self.case, escaped(&self.account), escaped(provider.site())),
            format!("SEQUENCE:{}", self.sequence),
            format!("DTSTAMP:{}", utc(at)),
            format!("DTSTART:{}", utc(begins)),
            // Readers refuse an event that does not end after it begins.
            format!("DTEND:{}", utc(ends.max(after(begins, Duration::from_secs(1))))),
            format!("SUMMARY:{}", escaped(&self.summary)),
            format!("DESCRIPTION:{}", escaped(&self.description)),
            format!("URL:{}", self.link),
            format!("ORGANIZER;CN=\"{}\":mailto:{}", provider.name.replace('"', "'"), provider.mail),
            format!("STATUS:{status}"),
            "TRANSP:TRANSPARENT".to_owned(),
            format!("X-MAINTNOTE-PROVIDER:{}", escaped(&provider.name)),
            format!("X-MAINTNOTE-ACCOUNT:{}", escaped(&self.account)),
            format!("X-MAINTNOTE-MAINTENANCE-ID:{}", self.case),
            format!("X-MAINTNOTE-IMPACT:{impact}"),
            format!("X-MAINTNOTE-STATUS:{maintnote}"),
        ];
        lines.extend(self.objects.iter().map(|object| format!("X-MAINTNOTE-OBJECT-ID:{}", escaped(object))));
        lines.push("END:VEVENT".to_owned());
        lines
    }
}

fn utc(at: Time) -> String {
    at.strftime("%Y%m%dT%H%M%SZ").to_string()
}

fn escaped(text: &str) -> String {
    text.replace('\\', "\\\\").replace(';', "\\;").replace(',', "\\,").replace('\n', "\\n")
}

/// Without control characters, so that no value can begin a line of its own.
fn folded(line: &str) -> String {
    let (mut folded, mut octets) = (String::new(), 0);
    for c in line.chars().filter(|c| !deceives(*c)) {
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
        let line = folded(&escaped(&format!("a,b;c\\\r\nEND:VEVENT{}", "ü".repeat(90))));
        assert!(line.split("\r\n").all(|line| line.len() <= LINE_MAX), "{line}");
        assert_eq!(line.replace("\r\n ", ""), format!("a\\,b\\;c\\\\\\nEND:VEVENT{}\r\n", "ü".repeat(90)));
    }
}
