//! Renders a case report as Markdown that also reads well as plain text, in mail or in a ticket.

use super::{CaseReport, CaseSummary, PromisedDuration};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::sanitize::escape_markdown;
use crate::timeline::TimelineEntry;

impl ToMessage for CaseReport {
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("# Case {}: {} of {}\n\n", self.case, self.describe_kind(), self.node));
        out.push(message!("Reason: {}.\n", escape_markdown(&self.why)));
        let at = |at: Option<crate::time::Time>| at.map_or_else(|| message!("-"), Message::from);
        if let Some(outage) = self.outage {
            let end = outage.until.map(|until| message!(", and ended {}", until)).unwrap_or_default();
            out.push(message!("The outage began {}{end}.\n", outage.since));
        }
        out.push(message!("Opened {}, closed {}.\n", at(self.opened_at), at(self.closed_at)));
        match self.ending.as_str() {
            "" => out.push(message!("It is still open.\n\n")),
            ending => out.push(message!("How it ended: {}.\n\n", escape_markdown(ending))),
        }
        out.push(message!("Took {}, out of service for {}.\n", self.took, self.held_for));
        out.push(message!("{}\n\n", CaseSummary::DURATIONS_LEGEND));
        out.push(self.describe_guest_impact());
        out.push(self.describe_promises());
        if !self.vendor.is_empty() {
            out.push(message!("## The vendor's clock\n\n"));
            self.vendor.iter().for_each(|line| out.push(message!("- {line}\n")));
            out.push("\n");
        }
        out.push(self.describe_waits());
        out.push(self.describe_held_items());
        out.push(self.describe_notes());
        out.push(message!("## How long each phase took\n\n"));
        for span in &self.phases {
            let label = span.phase.label_for_work(span.updated_in_place);
            let paused = (!span.paused.0.is_zero()).then(|| message!(", of which {} paused", span.paused));
            out.push(message!("- {label}: {}{}, from {}\n", span.took, paused.unwrap_or_default(), span.since));
        }
        out.push("\n");
        out.push(self.describe_timeline());
        out
    }
}

display_as_message!(CaseReport);

impl PromisedDuration {
    /// For example: `the time limit: expected 4h (people were told 2026-01-01T16:00:00Z), took 5h`.
    pub fn describe_durations(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("{}: expected {}", self.what, self.promised));
        if let Some(by) = self.by {
            out.push(message!(" (people were told {})", by));
        }
        let took = self.took.map_or_else(|| message!("not finished"), |took| message!("took {took}"));
        out.push(message!(", {took}"));
        out
    }
}

impl ToMessage for PromisedDuration {
    fn to_message(&self) -> Message {
        let mut out = self.describe_durations();
        out.extend(self.kept.map(|is_kept| message!(": {}", if is_kept { "kept" } else { "NOT kept" })));
        out
    }
}

display_as_message!(PromisedDuration);

impl ToMessage for TimelineEntry {
    fn to_message(&self) -> Message {
        message!("{} {:stored}", self.at, escape_markdown(&self.text))
    }
}

display_as_message!(TimelineEntry);

impl CaseReport {
    pub(super) fn describe_timeline(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("## What happened\n\n"));
        for line in &self.timeline {
            out.push(message!("- {line}\n"));
        }
        if self.cut > 0 {
            out.push(message!("- and {} lines more: [pitlane show {}]\n", self.cut, self.case));
        }
        out
    }

    pub(super) fn describe_guest_impact(&self) -> Message {
        let mut out = Message::new();
        let guests = &self.guests;
        out.push(message!("## Effect on the guests\n\n"));
        if !self.is_outage_only() {
            out.push(message!(
                "- moved to other nodes: {}, of these with a restart: {}\n",
                guests.moved,
                guests.restarted
            ));
            out.push(message!("- shut down for the work: {}\n", guests.shut_down));
            out.push(message!("- moves that failed and were tried again: {}\n", guests.moves_failed));
        }
        if guests.aboard_when_it_died > 0 {
            out.push(message!("- on the node when it failed: {}\n", guests.aboard_when_it_died));
        }
        if self.is_outage_only() {
            out.push(message!("- moved back: {}\n", guests.home));
        } else if self.recovered.is_empty() || guests.home + guests.stay > 0 {
            out.push(message!("- moved back: {}, not moved back: {}\n", guests.home, guests.stay));
        }
        if !self.recovered.is_empty() {
            out.push(message!("\n### The outage\n\n"));
        }
        for one in &self.recovered {
            out.push(message!("- {}\n", Message::from_stored(&escape_markdown(&one.to_string()))));
        }
        if self.interrupted_guests().next().is_some() {
            out.push(message!("\n### Interruptions, the longest first\n\n"));
        }
        for one in self.interrupted_guests() {
            out.push(message!("- {}\n", Message::from_stored(&escape_markdown(&one.to_string()))));
        }
        if let Some(summary) = self.summarize_moves().to_sentence() {
            out.push(message!("\n### What was measured\n\n{summary}\n\n"));
        }
        for one in &self.moved_guests {
            out.push(message!("- {}\n", escape_markdown(&one.to_string())));
        }
        for one in self.unmeasured_guests() {
            out.push(message!("- {} ({}) {}\n", one.guest, escape_markdown(&one.name), one.describe_unmeasured_move()));
        }
        out.push("\n");
        out
    }

    pub(super) fn describe_promises(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("## Expected and actual durations\n\n"));
        if self.promises.is_empty() {
            return out + message!("No duration was forecast.\n\n");
        }
        for promise in &self.promises {
            out.push(message!("- {promise}\n"));
        }
        out.push("\n");
        out
    }

    pub(super) fn describe_waits(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("## What blocked the case, the longest first\n\n"));
        if self.waits.is_empty() {
            return out + message!("Nothing.\n\n");
        }
        for waited in &self.waits {
            let times = if waited.times > 1 { message!(", {} times", waited.times) } else { Message::new() };
            out.push(message!(
                "- {:stored}: {} since {}{times}\n",
                escape_markdown(&waited.what),
                waited.took,
                waited.first
            ));
            if let Some(would_have) = &waited.would_have {
                out.push(message!("  - without this check: {}\n", escape_markdown(would_have)));
            }
        }
        out.push("\n");
        out
    }

    fn describe_notes(&self) -> Message {
        let mut out = Message::new();
        if self.written.is_empty() {
            return out;
        }
        out.push(message!("## What people wrote\n\n"));
        for note in &self.written {
            let by = escape_markdown(&note.by);
            let text = escape_markdown(&note.text);
            out.push(message!("- {} {by}: {text}\n", note.at));
        }
        out.push("\n");
        out
    }

    fn describe_held_items(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("## What was changed and undone\n\n"));
        if self.held.is_empty() {
            return out + message!("Nothing was changed.\n\n");
        }
        for item in &self.held {
            let since = item.since;
            match item.until {
                Some(until) => out.push(message!("- {}: {since} to {}\n", escape_markdown(&item.what), until)),
                None => out.push(message!("- {}: since {since}, NOT YET UNDONE\n", escape_markdown(&item.what))),
            }
        }
        out.push("\n");
        out
    }
}
