//! The report of a period: each case with its fault and ending, each guest that was interrupted, and the totals.

use serde::{Deserialize, Serialize};

use super::interruptions::{list_interrupted_guests, list_outages_without_case};
use super::{CaseReport, InterruptedGuest, InterruptionRow, OutageSummary, OutageWithoutCase, PromisedDuration};
use crate::guest_watch::MoveSummary;
use crate::ids::{CaseId, NodeName};
use crate::journal::JournalEntry;
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::text::sanitize::escape_markdown;
use crate::text::words::format_count;
use crate::time::{Period, Time};

const ROWS_MAX: usize = 1_000;

/// The cases of a period: open ones first, then the newest.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseReportList {
    pub since: Time,
    pub until: Time,
    pub totals: PeriodTotals,
    pub cases: Vec<CaseSummary>,
    /// `cases` lacks the oldest ones. The totals have them.
    pub cut: bool,
    /// The newest first.
    pub outages_without_case: Vec<OutageWithoutCase>,
}

/// A guest counts once for each case.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeriodTotals {
    pub cases: usize,
    pub open: usize,
    pub promised: usize,
    pub kept: usize,
    pub moved: usize,
    pub restarted: usize,
    pub shut_down: usize,
    pub stay: usize,
    pub interrupted: usize,
    /// Of the interruptions that have ended.
    pub interrupted_secs: u64,
    pub longest_interruption_secs: u64,
    pub outages: usize,
    pub measured: MoveSummary,
}

impl PeriodTotals {
    fn add_interruptions(&mut self, guests: &[InterruptedGuest]) {
        self.interrupted += guests.len();
        for secs in guests.iter().filter_map(|one| one.secs) {
            self.interrupted_secs += secs;
            self.longest_interruption_secs = self.longest_interruption_secs.max(secs);
        }
    }

    pub fn describe_interruptions(&self) -> String {
        if self.interrupted == 0 {
            return "No guest was interrupted.".to_owned();
        }
        let count = format_count(self.interrupted, "interruption");
        let all = Period::secs(self.interrupted_secs);
        let longest = Period::secs(self.longest_interruption_secs);
        let outages = format_count(self.outages, "outage");
        format!("Guests had {count} of {all} in all, and the longest lasted {longest}. The period had {outages}.")
    }

    pub fn describe_moves(&self) -> Option<String> {
        Some(format!(
            "In the migrations alone, with each guest counted once for each case: {}",
            self.measured.to_sentence()?
        ))
    }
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
    pub took: Period,
    /// As in [`CaseReport`].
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
    /// The longest interruption first.
    pub interrupted: Vec<InterruptedGuest>,
}

impl CaseSummary {
    /// It is shown wherever both durations appear.
    pub const DURATIONS_LEGEND: &str = "“Took” is the whole case, including confirming the alert and waiting for approval. “Out of \
         service” is the part of it from the start of the drain, or from the node's failure.";

    pub fn from_report(report: &CaseReport) -> Self {
        let promises = |kept: bool| report.promises.iter().filter(move |promise| promise.kept == Some(kept));
        Self {
            case: report.case,
            node: report.node.clone(),
            why: report.why.clone(),
            opened_at: report.opened_at,
            closed_at: report.closed_at,
            ending: report.ending.clone(),
            took: report.took,
            held_for: report.held_for,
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
            interrupted: list_interrupted_guests(report),
        }
    }

    /// The time by which it belongs to its period.
    pub fn listed_at(&self) -> Option<Time> {
        self.closed_at.or(self.opened_at)
    }
}

impl CaseReportList {
    pub fn new(since: Time, until: Time) -> Self {
        Self {
            since,
            until,
            totals: PeriodTotals::default(),
            cases: Vec::new(),
            cut: false,
            outages_without_case: Vec::new(),
        }
    }

    /// Adds a case to the totals, and to the rows while there is room.
    pub fn add_case(&mut self, case: CaseSummary) {
        let totals = &mut self.totals;
        totals.cases += 1;
        totals.open += usize::from(case.closed_at.is_none());
        totals.promised += case.promised;
        totals.kept += case.kept;
        totals.moved += case.moved;
        totals.restarted += case.restarted;
        totals.shut_down += case.shut_down;
        totals.stay += case.stay;
        totals.add_interruptions(&case.interrupted);
        totals.outages += usize::from(case.outage.is_some());
        totals.measured = totals.measured.combined_with(case.measured);

        if self.cases.len() < ROWS_MAX {
            self.cases.push(case);
        } else {
            self.cut = true;
        }
    }

    /// Call it after the cases are added. `ends` has the journal's entries about the period's outages.
    pub fn add_outages_without_case(&mut self, ends: &[JournalEntry]) {
        self.outages_without_case = list_outages_without_case(ends);
        for outage in &self.outages_without_case {
            // A recovery may be begun for the repair alone, when all guests are back.
            let has_later_case = self.cases.iter().any(|case| {
                case.node == outage.node && case.outage.is_some_and(|of_case| Some(of_case.since) == outage.since)
            });
            self.totals.outages += usize::from(!has_later_case);
            self.totals.add_interruptions(&outage.interrupted);
        }
    }

    /// The newest first.
    pub fn list_interruptions(&self) -> Vec<InterruptionRow<'_>> {
        let mut rows = Vec::new();
        for case in &self.cases {
            let row = |guest| InterruptionRow { at: case.listed_at(), node: &case.node, case: Some(case.case), guest };
            rows.extend(case.interrupted.iter().map(row));
        }
        for outage in &self.outages_without_case {
            let row = |guest| InterruptionRow { at: Some(outage.ended_at), node: &outage.node, case: None, guest };
            rows.extend(outage.interrupted.iter().map(row));
        }
        rows.sort_by_key(|row| std::cmp::Reverse(row.at));
        rows
    }

    /// `None` if every case has its row.
    pub fn describe_cut(&self) -> Option<String> {
        let all = self.totals.cases;
        let shown = self.cases.len();
        self.cut.then(|| {
            format!("The totals cover all {all} cases, and the tables the newest {shown}. Choose an earlier end for the others.")
        })
    }

    fn describe_totals(&self) -> Message {
        let PeriodTotals { cases, open, promised, kept, moved, restarted, shut_down, stay, .. } = self.totals;
        let mut out = Message::new();
        out.push(message!("- cases: {cases}, of these still open: {open}\n"));
        out.push(message!("- guests moved: {moved}, of these with a restart: {restarted}\n"));
        out.push(message!("- guests shut down for the work: {shut_down}, not moved back: {stay}\n"));
        out.push(message!("- durations as expected: {kept} of {promised}\n"));
        out.push(message!("\n{}\n", self.totals.describe_interruptions()));
        out.extend(self.totals.describe_moves().map(|summary| message!("\n{summary}\n")));
        out.extend(self.describe_cut().map(|cut| message!("\n{cut}\n")));
        out
    }

    fn describe_cases(&self) -> Message {
        let mut out = message!("\n## Cases\n\n");
        out.push(message!(
            "| date | node | case | fault or reason | how it ended | took | out of service | guests moved |\n"
        ));
        out.push(message!("|---|---|---|---|---|---|---|---|\n"));
        for one in &self.cases {
            let CaseSummary { case, node, took, held_for, moved, .. } = one;
            let date = describe_date(one.listed_at());
            let why = escape_cell(&one.why);
            let ending = escape_cell(if one.closed_at.is_none() { "still open" } else { &one.ending });
            out.push(message!("| {date} | {node} | {case} | {why} | {ending} | {took} | {held_for} | {moved} |\n"));
        }
        out.push(message!("\n{}\n", CaseSummary::DURATIONS_LEGEND));
        out
    }

    fn describe_interruptions(&self) -> Message {
        let mut out = message!("\n## Guests that were interrupted\n\n");
        out.push(message!("| date | node | case | guest | cause | seconds |\n|---|---|---|---|---|---|\n"));
        for InterruptionRow { at, node, case, guest } in self.list_interruptions() {
            let name = escape_cell(&guest.name);
            let case = case.map_or_else(|| "-".to_owned(), |case| case.to_string());
            out.push(message!("| {} | {node} | {case} ", describe_date(at)));
            out.push(message!(
                "| {} ({name}) | {} | {} |\n",
                guest.guest,
                guest.describe_cause(),
                guest.describe_secs()
            ));
        }
        out
    }
}

fn describe_date(at: Option<Time>) -> Message {
    at.map_or_else(|| message!("-"), Message::from)
}

fn escape_cell(text: &str) -> String {
    escape_markdown(text).replace('|', "\\|")
}

impl ToMessage for CaseReportList {
    fn to_message(&self) -> Message {
        let mut out = message!("# Maintenance from {} to {}\n\n", self.since, self.until);
        out.push(self.describe_totals());
        if !self.cases.is_empty() {
            out.push(self.describe_cases());
        }
        if self.totals.interrupted > 0 {
            out.push(self.describe_interruptions());
        }

        let broken: Vec<_> = self.cases.iter().filter(|one| !one.broken.is_empty()).collect();
        if !broken.is_empty() {
            out.push(message!("\n## What took longer than expected\n\n{}\n\n", PromisedDuration::TOLERANCE_LEGEND));
        }
        for one in broken {
            for promise in &one.broken {
                out.push(message!("- case {} ({}): {promise:stored}\n", one.case, one.node));
            }
        }
        out
    }
}

display_as_message!(CaseReportList);
