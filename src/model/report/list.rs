//! Summarizes many case reports in one table: what was promised in a period, and how much of it was kept.

use serde::{Deserialize, Serialize};

use super::{CaseReport, OutageSummary, PromisedDuration};
use crate::guest_watch::MoveSummary;
use crate::ids::{CaseId, NodeName};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::sanitize::escape_markdown;
use crate::time::{Period, Time, age_at};

/// The cases of a period: open ones first, then the newest.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseReportList {
    pub since: Time,
    pub until: Time,
    pub cases: Vec<CaseSummary>,
    /// The list was truncated. Request a shorter period to see earlier cases.
    pub cut: bool,
}

/// A case report reduced to one table row.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseSummary {
    pub case: CaseId,
    pub node: NodeName,
    /// The failed parts, or the reason that the operator gave.
    #[serde(default)]
    pub why: String,
    pub opened_at: Option<Time>,
    /// When the case was closed; `None` while it is open.
    pub closed_at: Option<Time>,
    pub ending: String,
    /// The time from the case's first debt until its last debt was undone. It is zero if the case had no debts.
    pub held_for: Period,
    /// The number of promises with a known result. `kept` counts those that were kept.
    pub promised: usize,
    pub kept: usize,
    /// Descriptions of the promises that were not kept.
    pub broken: Vec<String>,
    /// The same promises, for the web UI. The API has only their descriptions.
    #[serde(skip)]
    pub broken_promises: Vec<PromisedDuration>,
    pub moved: usize,
    pub restarted: usize,
    pub shut_down: usize,
    pub stay: usize,
    #[serde(default, skip_serializing_if = "MoveSummary::is_empty")]
    pub measured: MoveSummary,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<OutageSummary>,
}

impl CaseSummary {
    /// Explains the difference between the columns "took" and "held for". It is shown wherever both appear.
    const DURATIONS_LEGEND: &str = "“Took” is the whole case, including confirming the alert and waiting for approval. “Held for” is the part \
         of it in which pitlane held something: HA maintenance, noout or a work order.";

    /// The time from the opening of the case to its closing, or to `now`.
    pub fn total_duration(&self, now: Time) -> Period {
        super::period_between(self.opened_at.unwrap_or(now), self.closed_at.unwrap_or(now))
    }

    /// Reduces a report to one table row. A setting that the case still holds is measured until `now`.
    pub fn from_report(report: &CaseReport, now: Time) -> Self {
        let first = report.held.iter().map(|held| held.since).min();
        let last = report.held.iter().map(|held| held.until.unwrap_or(now)).max();
        let held_secs = first.zip(last).map_or(0, |(first, last)| age_at(last, first).as_secs());
        let promises = |kept: bool| report.promises.iter().filter(move |promise| promise.kept == Some(kept));
        Self {
            case: report.case,
            node: report.node.clone(),
            why: report.why.clone(),
            opened_at: report.opened_at,
            closed_at: report.closed_at,
            ending: report.ending.clone(),
            held_for: Period::secs(held_secs),
            promised: promises(true).count() + promises(false).count(),
            kept: promises(true).count(),
            broken: promises(false).map(ToString::to_string).collect(),
            broken_promises: promises(false).cloned().collect(),
            moved: report.guests.moved,
            restarted: report.guests.restarted,
            shut_down: report.guests.shut_down,
            stay: report.guests.stay,
            measured: report.summarize_moves(),
            outage: report.summarize_outage(),
        }
    }
}

impl CaseReportList {
    pub fn summarize_moves(&self) -> MoveSummary {
        self.cases.iter().map(|case| case.measured).fold(MoveSummary::default(), MoveSummary::combined_with)
    }
}

impl ToMessage for CaseReportList {
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        let sum = |of: fn(&CaseSummary) -> usize| self.cases.iter().map(of).sum::<usize>();
        let since = self.since;
        let until = self.until;
        out.push(message!("# Maintenance from {since} to {until}\n\n"));
        out.push(message!(
            "- cases: {}, of these still open: {}\n",
            self.cases.len(),
            sum(|c| usize::from(c.closed_at.is_none()))
        ));
        out.push(message!("- expected durations: {}, kept: {}\n", sum(|c| c.promised), sum(|c| c.kept)));
        out.push(message!("- guests moved: {}, of these with a restart: {}\n", sum(|c| c.moved), sum(|c| c.restarted)));
        out.push(message!(
            "- guests shut down for the work: {}, not moved back: {}\n\n",
            sum(|c| c.shut_down),
            sum(|c| c.stay)
        ));
        out.extend(self.summarize_moves().to_sentence().map(|summary| message!("{summary}\n\n")));
        if self.cases.is_empty() {
            return out;
        }
        out.push(message!("| case | node | opened | ended | took | held for | kept | moved |\n"));
        out.push(message!("|---|---|---|---|---|---|---|---|\n"));
        for one in &self.cases {
            let opened = one.opened_at.map_or_else(|| message!("-"), Message::from);
            let ending = if one.closed_at.is_none() { "still open" } else { &one.ending };
            // The text that describes how the case ended is escaped, because a person may have written part of it.
            let ending = escape_markdown(ending).replace('|', "\\|");
            let took = one.total_duration(self.until);
            let case = one.case;
            let node = &one.node;
            let held = one.held_for;
            let kept = one.kept;
            let all = one.promised;
            out.push(message!(
                "| {case} | {node} | {opened} | {ending} | {took} | {held} | {kept} of {all} | {} |\n",
                one.moved
            ));
        }
        out.push(message!("\n{}\n", CaseSummary::DURATIONS_LEGEND));
        let broken: Vec<_> = self.cases.iter().filter(|one| !one.broken.is_empty()).collect();
        if !broken.is_empty() {
            out.push(message!("\n## Not kept\n\n"));
        }
        for one in broken {
            for promise in &one.broken {
                out.push(message!("- case {} ({}): {promise:stored}\n", one.case, one.node));
            }
        }
        if self.cut {
            out.push(message!("\nThere are more cases than fit; ask for a shorter span.\n"));
        }
        out
    }
}

display_as_message!(CaseReportList);
