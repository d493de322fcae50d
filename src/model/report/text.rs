//! Renders a case report as Markdown that also reads well as plain text, in mail or in a ticket.

use std::fmt;

use super::{CaseReport, PromisedDuration};
use crate::text::sanitize::escape_markdown;
use crate::time::format_timestamp;
use crate::timeline::TimelineEntry;

impl fmt::Display for CaseReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "# Case {}: {} of {}\n", self.case, self.describe_kind(), self.node)?;
        let at = |at: Option<crate::time::Time>| at.map_or_else(|| "-".to_owned(), format_timestamp);
        if let Some(outage) = self.outage {
            let end = outage.until.map(|until| format!(", and ended {}", format_timestamp(until))).unwrap_or_default();
            writeln!(f, "The outage began {}{end}.", format_timestamp(outage.since))?;
        }
        writeln!(f, "Opened {}, closed {}.", at(self.opened_at), at(self.closed_at))?;
        match self.ending.as_str() {
            "" => writeln!(f, "It is still open.\n")?,
            ending => writeln!(f, "How it ended: {}.\n", escape_markdown(ending))?,
        }
        self.write_customer_impact(f)?;
        self.write_promises(f)?;
        if !self.vendor.is_empty() {
            writeln!(f, "## The vendor's clock\n")?;
            self.vendor.iter().try_for_each(|line| writeln!(f, "- {line}"))?;
            writeln!(f)?;
        }
        self.write_waits(f)?;
        self.write_held_items(f)?;
        self.write_notes(f)?;
        writeln!(f, "## How long each phase took\n")?;
        for span in &self.phases {
            writeln!(
                f,
                "- {}: {}, from {}",
                span.phase.label_for_work(span.updated_in_place),
                span.took,
                format_timestamp(span.since)
            )?;
        }
        writeln!(f)?;
        self.write_timeline(f)
    }
}

impl fmt::Display for PromisedDuration {
    /// Formats the promise and its result, for example: `the time box: promised 4h (people were told
    /// 2026-01-01T16:00:00Z), took 5h: NOT kept`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: promised {}", self.what, self.promised)?;
        if let Some(by) = self.by {
            write!(f, " (people were told {})", format_timestamp(by))?;
        }
        let took = self.took.map_or_else(|| "not finished".to_owned(), |took| format!("took {took}"));
        let kept = match self.kept {
            Some(true) => "kept",
            Some(false) => "NOT kept",
            None => "open",
        };
        write!(f, ", {took}: {kept}")
    }
}

impl fmt::Display for TimelineEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", format_timestamp(self.at), escape_markdown(&self.text))
    }
}

impl CaseReport {
    pub(super) fn write_timeline(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "## What happened\n")?;
        for line in &self.timeline {
            writeln!(f, "- {line}")?;
        }
        if self.cut > 0 {
            writeln!(f, "- and {} lines more: pitlane show {}", self.cut, self.case)?;
        }
        Ok(())
    }

    pub(super) fn write_customer_impact(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let guests = &self.guests;
        writeln!(f, "## What customers could notice\n")?;
        if !self.is_outage_only() {
            writeln!(f, "- moved to other nodes: {}, of these with a restart: {}", guests.moved, guests.restarted)?;
            writeln!(f, "- shut down for the work: {}", guests.shut_down)?;
            writeln!(f, "- moves that failed and were tried again: {}", guests.moves_failed)?;
        }
        if guests.aboard_when_it_died > 0 {
            writeln!(f, "- on the node when it failed: {}", guests.aboard_when_it_died)?;
        }
        if self.is_outage_only() {
            writeln!(f, "- moved back: {}", guests.home)?;
        } else if self.recovered.is_empty() || guests.home + guests.stay > 0 {
            writeln!(f, "- moved back: {}, not moved back: {}", guests.home, guests.stay)?;
        }
        if !self.recovered.is_empty() {
            writeln!(f, "\n### The outage\n")?;
        }
        for one in &self.recovered {
            writeln!(f, "- {}", escape_markdown(&one.to_string()))?;
        }
        if !self.touched.is_empty() {
            writeln!(f, "\n### Each guest, the longest interruption first\n")?;
        }
        for one in &self.touched {
            writeln!(f, "- {}", escape_markdown(&one.to_string()))?;
        }
        writeln!(f)
    }

    pub(super) fn write_promises(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "## Promised and kept\n")?;
        if self.promises.is_empty() {
            return writeln!(f, "Nothing was promised.\n");
        }
        for promise in &self.promises {
            writeln!(f, "- {promise}")?;
        }
        writeln!(f)
    }

    pub(super) fn write_waits(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "## What blocked the case, the longest first\n")?;
        if self.waits.is_empty() {
            return writeln!(f, "Nothing.\n");
        }
        let mut longest_first: Vec<_> = self.waits.iter().collect();
        longest_first.sort_by_key(|waited| (std::cmp::Reverse(waited.took), waited.first));
        for waited in longest_first {
            let times = if waited.times > 1 { format!(", {} times", waited.times) } else { String::new() };
            writeln!(
                f,
                "- {}: {} since {}{times}",
                escape_markdown(&waited.what),
                waited.took,
                format_timestamp(waited.first)
            )?;
            if let Some(would_have) = &waited.would_have {
                writeln!(f, "  - without this check: {}", escape_markdown(would_have))?;
            }
        }
        writeln!(f)
    }

    fn write_notes(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.written.is_empty() {
            return Ok(());
        }
        writeln!(f, "## What people wrote\n")?;
        for note in &self.written {
            let by = escape_markdown(&note.by);
            let text = escape_markdown(&note.text);
            writeln!(f, "- {} {by}: {text}", format_timestamp(note.at))?;
        }
        writeln!(f)
    }

    fn write_held_items(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "## What was changed and undone\n")?;
        if self.held.is_empty() {
            return writeln!(f, "Nothing was changed.\n");
        }
        for item in &self.held {
            let since = format_timestamp(item.since);
            match item.until {
                Some(until) => {
                    writeln!(f, "- {}: {since} to {}", escape_markdown(&item.what), format_timestamp(until))?
                }
                None => writeln!(f, "- {}: since {since}, NOT YET UNDONE", escape_markdown(&item.what))?,
            }
        }
        writeln!(f)
    }
}
