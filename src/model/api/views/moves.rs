//! The migrations of a case's guests, with their expected and actual times.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::JournalLine;
use crate::case::{Case, Phase};
use crate::ids::{GuestId, NodeName};
use crate::journal::{DrainEvent, JournalEvent, ReturnEvent};
use crate::owed::{GuestDebt, GuestLocation};
use crate::plan::PlannedMigration;
use crate::time::{Time, time_after};

/// The progress of a drain or a failback, counted in guests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveProgress {
    pub done: usize,
    pub all: usize,
}

impl MoveProgress {
    /// Counts the guests that have left during `Draining`, or are back during `GivingBack`. Returns `None` in other
    /// phases.
    pub fn from_case(case: &Case) -> Option<Self> {
        let debts = case.owed.guests.iter();
        let is_done: Vec<bool> = match &case.phase {
            Phase::Draining { clearance, .. } => {
                let moving = debts.filter(|(id, _)| !clearance.plan().stops.contains_key(id));
                moving
                    .map(|(_, debt)| !matches!(debt.at, GuestLocation::OnNode | GuestLocation::Leaving { .. }))
                    .collect()
            }
            Phase::GivingBack { .. } => debts
                .map(|(_, debt)| {
                    matches!(debt.at, GuestLocation::OnNode | GuestLocation::Home | GuestLocation::Stays { .. })
                })
                .collect(),
            _ => return None,
        };
        Some(Self { done: is_done.iter().filter(|is_done| **is_done).count(), all: is_done.len() })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestMove {
    pub guest: GuestId,
    pub name: String,
    /// The target node. `None` if the guest returns to its home node, or if HA chooses the target and the guest has not
    /// arrived yet.
    pub to: Option<NodeName>,
    /// The planned start and end.
    pub expected: Option<(Time, Time)>,
    /// When the migration began. `None` if it has not started, or only its end was observed.
    pub began: Option<Time>,
    /// When the migration ended, or `None` until then.
    pub ended: Option<Time>,
    /// The migration failed and will be retried.
    pub failed: bool,
}

impl GuestMove {
    fn new(guest: GuestId, name: &str, target: Option<&NodeName>) -> Self {
        let name = name.to_owned();
        let target = target.cloned();
        Self { guest, name, to: target, expected: None, began: None, ended: None, failed: false }
    }
}

/// The migrations planned for the case's current phase, by pitlane and by HA.
fn planned_moves(case: &Case) -> Vec<GuestMove> {
    let by_pitlane = |step: &PlannedMigration| GuestMove::new(step.guest, &step.name, Some(&step.to));
    let by_ha = |(id, debt): (&GuestId, &GuestDebt)| GuestMove::new(*id, &debt.name, None);
    match &case.phase {
        Phase::Draining { since, clearance, replanned_moves, .. } => {
            let plan = clearance.plan();
            let of_ha = case.owed.guests.iter().filter(|(id, _)| plan.ha.contains_key(id)).map(by_ha);
            // After replanning, the expected start times are unknown.
            if !replanned_moves.is_empty() {
                return replanned_moves.iter().map(by_pitlane).chain(of_ha).collect();
            }
            let began = case.drain_timer.map_or(*since, |timer| timer.since.max(*since));
            let at = |secs| time_after(began, Duration::from_secs(secs));
            let expected = |guest| plan.expected_timing(guest).map(|span| (at(span.begins), at(span.ends)));
            let all = plan.moves.iter().map(by_pitlane).chain(of_ha);
            all.map(|one| GuestMove { expected: expected(one.guest), ..one }).collect()
        }
        Phase::GivingBack { return_moves, .. } => {
            let away =
                |debt: &GuestDebt| matches!(debt.at, GuestLocation::Away { .. } | GuestLocation::Returning { .. });
            let of_ha = case.owed.guests.iter().filter(|(_, debt)| debt.ha && away(debt)).map(by_ha);
            of_ha.chain(return_moves.iter().map(by_pitlane)).collect()
        }
        _ => Vec::new(),
    }
}

/// Collects the migrations that these journal lines record. `include_planned` adds the migrations that are still to
/// come; set it only if the lines belong to the case's current phase.
pub fn collect_guest_moves<'a>(
    case: &Case,
    journal: impl Iterator<Item = &'a JournalLine>,
    include_planned: bool,
) -> Vec<GuestMove> {
    let planned = if include_planned { planned_moves(case) } else { Vec::new() };
    let mut all: BTreeMap<GuestId, GuestMove> = planned.into_iter().map(|one| (one.guest, one)).collect();
    for line in journal {
        let mut begins = |guest: GuestId, name: &str, to: Option<&NodeName>| {
            let known = all.entry(guest).or_insert_with(|| GuestMove::new(guest, name, to));
            known.began = Some(line.at);
            known.ended = None;
            known.failed = false;
            known.to = to.cloned();
        };
        match &line.note.what {
            JournalEvent::Drain(
                DrainEvent::GuestLeaves { guest, name, to, .. } | DrainEvent::MakesRoom { guest, name, to, .. },
            ) => {
                begins(*guest, name, Some(to));
            }
            JournalEvent::Drain(DrainEvent::HaMoves { guest, name, to }) => begins(*guest, name, to.as_ref()),
            JournalEvent::Return(
                ReturnEvent::GoesHome { guest, name, .. } | ReturnEvent::HaBringsHome { guest, name },
            ) => {
                begins(*guest, name, None);
            }
            // HA may start and finish a migration between two observations. Then the journal has only the arrival.
            JournalEvent::Drain(
                DrainEvent::GuestArrived { guest, name, node, .. } | DrainEvent::MovedByOthers { guest, name, node },
            ) => {
                let known = all.entry(*guest).or_insert_with(|| GuestMove::new(*guest, name, None));
                known.to = Some(node.clone());
                known.ended = Some(line.at);
                known.failed = false;
            }
            JournalEvent::Return(ReturnEvent::GuestHome { guest, name, .. })
                if all.contains_key(guest) || case.owed.guests.get(guest).is_some_and(|debt| debt.ha) =>
            {
                all.entry(*guest).or_insert_with(|| GuestMove::new(*guest, name, None)).ended = Some(line.at);
            }
            JournalEvent::Drain(DrainEvent::MoveFailed { guest, .. } | DrainEvent::MoveCancelled { guest, .. }) => {
                if let Some(known) = all.get_mut(guest) {
                    known.ended = Some(line.at);
                    known.failed = true;
                }
            }
            _ => {}
        }
    }
    let mut all: Vec<GuestMove> = all.into_values().collect();
    let begins =
        |one: &GuestMove| one.began.or(one.ended).or(one.expected.map(|(begins, _)| begins)).unwrap_or(Time::MAX);
    all.sort_by_key(begins);
    all
}

/// Ends the migrations that still ran when their phase ended, as after a cancel. `later` is the rest of the journal.
pub fn end_guest_moves(moves: &mut [GuestMove], later: &[JournalLine]) {
    for one in moves.iter_mut().filter(|one| one.ended.is_none()) {
        let end = later.iter().find_map(|line| match &line.note.what {
            JournalEvent::Drain(DrainEvent::GuestArrived { guest, .. }) if *guest == one.guest => {
                Some((line.at, false))
            }
            JournalEvent::Drain(DrainEvent::MoveFailed { guest, .. } | DrainEvent::MoveCancelled { guest, .. })
                if *guest == one.guest =>
            {
                Some((line.at, true))
            }
            _ => None,
        });
        if let Some((at, has_failed)) = end {
            one.ended = Some(at);
            one.failed = has_failed;
        }
    }
}
