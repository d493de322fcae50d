//! The report of one case: what happened, the promised and actual durations, what blocked it, and what was held and
//! released. It is built from the journal, so it works for cases of any age. Only the measurements of the moves
//! come from a record.

mod guest_impact;
mod held_items;
mod interruptions;
mod list;
mod moves;
mod outage;
mod pauses;
mod people;
mod period;
#[cfg(test)]
mod period_tests;
mod post_mortem;
mod promises;
mod recovery;
mod rounds;
#[cfg(test)]
mod tests;
mod text;
mod waits;

use std::collections::BTreeSet;

pub use guest_impact::GuestImpact;
pub use interruptions::{InterruptedGuest, InterruptionRow, OutageWithoutCase};
pub use list::{CaseReportList, CaseSummary, PeriodTotals};
pub use outage::OutageSummary;
pub use pauses::paused_between;
pub use people::WrittenNote;
pub use period::ReportPeriod;
pub use post_mortem::PostMortem;
pub use recovery::OutagePeriod;
pub use rounds::RoundReport;
use serde::{Deserialize, Serialize};

use super::case::PhaseName;
use super::guest_watch::MovedGuest;
use super::ids::{CaseId, NodeName};
use super::journal::{JournalEntry, JournalEvent};
use super::recovery::{FailbackEvent, GuestOutcome};
use super::rounds::InPlaceUpdateEvent;
use super::time::{Period, Time, age_at};
use super::timeline::TimelineEntry;
use crate::journal::{
    CaseEvent, DiskEvent, DrainEvent, PersonEvent, PlanEvent, RecoveryEvent, RepairEvent, ReturnEvent, WorkEvent,
};

/// The maximum number of lines in a section of a report. Longer sections are truncated.
pub const LINES_MAX: usize = 500;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseReport {
    pub case: CaseId,
    pub node: NodeName,
    /// The failed parts, or the reason that the operator gave.
    #[serde(default)]
    pub why: String,
    pub opened_at: Option<Time>,
    /// When the case was closed; `None` while it is open.
    pub closed_at: Option<Time>,
    /// A description of the ending; empty while the case is open.
    pub ending: String,
    /// From the opening, or an earlier failure, until the closing, or until now.
    pub took: Period,
    /// From a failure or the start of the drain until the closing. It is zero if the node stayed in service.
    pub held_for: Period,
    pub promises: Vec<PromisedDuration>,
    /// The checks and other waits that blocked the case, longest first.
    pub waits: Vec<WaitSummary>,
    /// What pitlane held, and when it was released.
    pub held: Vec<HeldItem>,
    pub guests: GuestCounts,
    /// Every guest that was moved or interrupted, longest interruption first.
    #[serde(default)]
    pub touched: Vec<GuestImpact>,
    /// The pause and the sign of life of each move.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moved_guests: Vec<MovedGuest>,
    /// Set if guests were down because the node or its storage failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outage: Option<OutagePeriod>,
    /// The outcome for each guest of an outage.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub recovered: Vec<GuestOutcome>,
    /// The main events of an outage.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub milestones: Vec<TimelineEntry>,
    /// Each update of the vendor's support case.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vendor: Vec<TimelineEntry>,
    /// Journal entries that show when the case went off plan, and until when it could be aborted.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub late: Vec<TimelineEntry>,
    /// The notes that people wrote about the work.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub written: Vec<WrittenNote>,
    /// The duration of each phase, in order.
    pub phases: Vec<PhaseSpan>,
    /// The case's journal.
    pub timeline: Vec<TimelineEntry>,
    /// The number of journal entries omitted from `timeline`.
    pub cut: usize,
}

/// A promised duration and the actual one.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PromisedDuration {
    pub what: String,
    pub promised: Period,
    /// The deadline that a notice named, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Time>,
    /// The actual duration; `None` if the activity did not finish.
    pub took: Option<Period>,
    pub kept: Option<bool>,
}

/// One reason that blocked the case.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WaitSummary {
    pub what: String,
    pub first: Time,
    /// The total time for which this reason blocked the case.
    pub took: Period,
    pub times: u32,
    /// For a check of the verdict: what would have happened without it.
    pub would_have: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct HeldItem {
    pub what: String,
    pub since: Time,
    /// When the item was released; `None` if the journal records no release.
    pub until: Option<Time>,
}

/// Counts of what happened to guests that customers could have noticed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestCounts {
    /// Guests migrated off the node by pitlane or by HA, or back to it after an outage.
    pub moved: usize,
    /// The moved guests that were restarted.
    pub restarted: usize,
    pub shut_down: usize,
    pub home: usize,
    pub stay: usize,
    pub moves_failed: usize,
    /// Guests that were on the node when it failed.
    pub aboard_when_it_died: usize,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PhaseSpan {
    pub phase: PhaseName,
    /// Whether the node was being updated in place, with its guests on it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub updated_in_place: bool,
    pub since: Time,
    pub took: Period,
    /// The part of `took` in which pitlane was paused.
    pub paused: Period,
}

impl CaseReport {
    /// Builds the report from one case's journal entries, oldest first. Unfinished activities are measured until `now`.
    pub fn new(
        case: CaseId,
        node: NodeName,
        entries: &[JournalEntry],
        moved_guests: Vec<MovedGuest>,
        now: Time,
    ) -> Self {
        let closed = entries.iter().rev().find_map(|entry| match &entry.what {
            JournalEvent::Case(CaseEvent::Closed { ending, .. }) => Some((entry.at, ending.to_string())),
            _ => None,
        });
        let end = closed.as_ref().map_or(now, |(at, _)| *at);
        let promises = [
            promises::collect_promised_durations(entries, end, closed.is_some()),
            recovery::promised_recovery_durations(entries, end),
        ]
        .concat();
        let held = held_items::collect_held_items(entries);
        let outage = recovery::outage_period(entries);
        let failed_at = outage.map(|outage| outage.since);
        let began = entries.first().map(|entry| entry.at).into_iter().chain(failed_at).min();
        let left_service_at = entries.iter().find(|entry| has_left_service(&entry.what)).map(|entry| entry.at);
        let left_service_at = left_service_at.into_iter().chain(failed_at).min();
        let touched = guest_impact::collect_guest_impacts(entries, &moved_guests, end);
        Self {
            case,
            node,
            why: people::describe_case_reason(entries),
            opened_at: entries.first().map(|entry| entry.at),
            closed_at: closed.as_ref().map(|(at, _)| *at),
            ending: closed.map(|(_, ending)| ending).unwrap_or_default(),
            took: period_between(began.unwrap_or(end), end),
            held_for: period_between(left_service_at.unwrap_or(end), end),
            promises,
            waits: waits::summarize_waits(entries, end),
            held,
            guests: count_guests(entries, &touched),
            touched,
            moved_guests,
            outage,
            recovered: recovery::guest_outcomes(entries),
            milestones: outage::collect_outage_milestones(entries),
            vendor: recovery::vendor_updates(entries),
            written: people::written_notes(entries),
            phases: phase_spans(entries, end),
            late: entries.iter().filter(|entry| is_off_plan_event(&entry.what)).map(TimelineEntry::from).collect(),
            timeline: entries.iter().take(LINES_MAX).map(TimelineEntry::from).collect(),
            cut: entries.len().saturating_sub(LINES_MAX),
        }
    }
}

fn has_left_service(event: &JournalEvent) -> bool {
    matches!(
        event,
        JournalEvent::Drain(DrainEvent::DrainBegins { .. }) | JournalEvent::Case(CaseEvent::NodeDied { .. })
    )
}

fn is_off_plan_event(event: &JournalEvent) -> bool {
    matches!(
        event,
        JournalEvent::Repair(
            RepairEvent::LastSafeAbort { .. }
                | RepairEvent::TimeBoxOverrun { .. }
                | RepairEvent::ProofBroken { .. }
                | RepairEvent::Cancelled { .. }
                | RepairEvent::CalledOffHalfway { .. }
                | RepairEvent::CalledOffProving { .. }
        ) | JournalEvent::Case(CaseEvent::NodeDied { .. })
            | JournalEvent::Disk(DiskEvent::CalledOffInPlace { .. })
    )
}

fn period_between(from: Time, to: Time) -> Period {
    Period::secs(age_at(to, from).as_secs())
}

fn count_guests(entries: &[JournalEntry], touched: &[GuestImpact]) -> GuestCounts {
    let count = |is_counted: fn(&GuestImpact) -> bool| touched.iter().filter(|one| is_counted(one)).count();
    let mut counts = GuestCounts {
        moved: count(|one| one.moved),
        restarted: count(|one| one.moved && one.restarts > 0),
        shut_down: count(|one| one.shut_down),
        ..GuestCounts::default()
    };

    let mut home = BTreeSet::new();
    for JournalEntry { what, .. } in entries {
        match what {
            JournalEvent::Return(ReturnEvent::GuestHome { guest, .. } | ReturnEvent::StaysDown { guest, .. })
            | JournalEvent::Recovery(RecoveryEvent::Failback {
                progress: FailbackEvent::Moved { guest, .. }, ..
            }) => {
                home.insert(*guest);
            }
            JournalEvent::Return(ReturnEvent::StaysAway { .. } | ReturnEvent::LeftThere { .. }) => counts.stay += 1,
            JournalEvent::Drain(DrainEvent::MoveFailed { .. }) => counts.moves_failed += 1,
            JournalEvent::Case(CaseEvent::NodeDied { aboard: on_node, .. }) => counts.aboard_when_it_died += on_node,
            JournalEvent::Recovery(RecoveryEvent::RecoveryBegun { guests, .. }) => {
                counts.aboard_when_it_died = counts.aboard_when_it_died.max(*guests)
            }
            _ => {}
        }
    }
    // The journal also calls a guest back that has never left.
    counts.home = touched.iter().filter(|one| one.moved && home.contains(&one.guest)).count();

    // The case also counts the guests that were off. The outage knows which ones ran.
    let ran: BTreeSet<_> = recovery::guest_outcomes(entries).iter().map(|one| one.guest).collect();
    if !ran.is_empty() {
        counts.aboard_when_it_died = ran.len();
    }
    counts
}

/// The phase that starts with this event, if any. The start of every phase is recorded in the journal.
pub fn phase_started_by(event: &JournalEvent) -> Option<PhaseName> {
    Some(match event {
        JournalEvent::Case(CaseEvent::AlarmOpened { .. }) => PhaseName::Confirming,
        JournalEvent::Case(
            CaseEvent::ConfirmedSteady { .. } | CaseEvent::ConfirmedFlapping { .. } | CaseEvent::PersonOpened { .. },
        )
        | JournalEvent::Plan(PlanEvent::ApprovalTooOld)
        | JournalEvent::Drain(DrainEvent::PlanOutdated { .. }) => PhaseName::Preparing,
        JournalEvent::Drain(DrainEvent::DrainBegins { .. }) | JournalEvent::Disk(DiskEvent::ServiceBegins { .. }) => {
            PhaseName::Draining
        }
        JournalEvent::Repair(
            RepairEvent::HandedOver { .. }
            | RepairEvent::CalledOffHalfway { .. }
            | RepairEvent::ProofBroken { .. }
            | RepairEvent::WorkResumed,
        )
        | JournalEvent::Disk(DiskEvent::HandedOverInPlace { .. } | DiskEvent::PartHandedOver { .. })
        | JournalEvent::Work(WorkEvent::HandedToHelper { .. })
        | JournalEvent::Person(PersonEvent::Conversation {
            entry: crate::conversation::ConversationEntry::DoneWithdrawn,
            ..
        }) => PhaseName::HandedOver,
        JournalEvent::Repair(RepairEvent::NodeBack { .. }) => PhaseName::Proving,
        JournalEvent::Work(WorkEvent::InPlaceUpdate { step, .. }) => return step.started_phase(),
        JournalEvent::Return(ReturnEvent::ReturnBegins { .. }) | JournalEvent::Case(CaseEvent::FalseAlarm { .. }) => {
            PhaseName::GivingBack
        }
        JournalEvent::Case(CaseEvent::NodeDied { .. })
        | JournalEvent::Recovery(RecoveryEvent::RecoveryBegun { .. }) => PhaseName::Stranded,
        _ => return None,
    })
}

fn phase_spans(entries: &[JournalEntry], end: Time) -> Vec<PhaseSpan> {
    let begins = |entry: &JournalEntry| Some((phase_started_by(&entry.what)?, entry.at));
    let mut begun: Vec<(PhaseName, Time)> = entries.iter().filter_map(begins).collect();
    begun.dedup_by_key(|(phase, _)| *phase);
    let ends = begun.iter().skip(1).map(|(_, at)| *at).chain([end]).collect::<Vec<_>>();
    let spans = begun.into_iter().zip(ends);
    let span = |((phase, since), until)| PhaseSpan {
        phase,
        updated_in_place: was_updated_in_place_at(entries, since),
        since,
        took: period_between(since, until),
        paused: paused_between(entries, since, until),
    };
    spans.map(span).collect()
}

fn was_updated_in_place_at(entries: &[JournalEntry], at: Time) -> bool {
    let latest = entries.iter().rev().filter(|entry| entry.at <= at).find_map(|entry| match &entry.what {
        JournalEvent::Work(WorkEvent::InPlaceUpdate { step, .. }) => Some(*step != InPlaceUpdateEvent::BecomesDrain),
        JournalEvent::Repair(RepairEvent::HandedOver { .. }) => Some(false),
        _ => None,
    });
    latest.unwrap_or(false)
}
