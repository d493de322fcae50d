//! What blocked a case, and for how long.

use crate::ids::GuestId;
use std::time::Duration;

use super::{LINES_MAX, WaitSummary, phase_started_by};
use crate::case::PhaseName;
use crate::journal::{
    CaseEvent, DrainEvent, JournalEntry, JournalEvent, NoticeEvent, PersonEvent, PlanEvent, RecoveryEvent, RepairEvent,
    ReturnEvent,
};
use crate::time::{Period, Time, age_at};
use crate::wait::{ApprovalWait, CheckWait, DrainWait, GuestDownCause, GuestWait, RepairWait, Wait};

/// Sums up the waits. Each lasts from its journal entry to the next entry that ends a wait.
pub(super) fn summarize_waits(entries: &[JournalEntry], end: Time) -> Vec<WaitSummary> {
    let mut all: Vec<WaitSummary> = Vec::new();
    let mut phase = None;
    for (n, entry) in entries.iter().enumerate() {
        phase = phase_started_by(&entry.what).or(phase);
        let Some(wait) = wait_started_by(&entry.what, phase) else { continue };
        let ending = entries[n + 1..].iter().find(|later| is_end_of_wait(&later.what, wait));
        let over = ending.map_or(end, |later| later.at);
        let wait = &with_final_reason(wait, ending);
        let reasons: Vec<&Wait> = match wait {
            Wait::Check(
                CheckWait::Verdict { reasons, .. }
                | CheckWait::NotInPlaceNow { reasons }
                | CheckWait::UpdateInPlaceBlocked { reasons },
            ) => reasons.iter().collect(),
            // Waiting for the technician is the work itself, not a blocker.
            Wait::Repair(RepairWait::Technician | RepairWait::DisksWithTechnician { .. }) => continue,
            other => vec![other],
        };
        let judged = matches!(wait, Wait::Check(CheckWait::Verdict { .. } | CheckWait::NotInPlaceNow { .. }));
        let took = age_at(over, entry.at);
        for reason in reasons {
            let what = reason.to_string();
            let would_have = judged.then(|| reason.prevented_harm()).flatten();
            match all.iter_mut().find(|known| known.what == what) {
                Some(known) => {
                    known.took = Period(known.took.0 + Duration::from_secs(took.as_secs()));
                    known.times += 1;
                }
                None => all.push(WaitSummary {
                    what,
                    first: entry.at,
                    took: Period::secs(took.as_secs()),
                    times: 1,
                    would_have: would_have.map(str::to_owned),
                }),
            }
        }
    }
    all.sort_by_key(|waited| (std::cmp::Reverse(waited.took), waited.first));
    all.truncate(LINES_MAX);
    all
}

fn wait_started_by(event: &JournalEvent, phase: Option<PhaseName>) -> Option<&Wait> {
    let are_guests_moving = matches!(phase, Some(PhaseName::Draining | PhaseName::GivingBack));
    match event {
        JournalEvent::Case(CaseEvent::Waits { wait }) => Some(wait),
        // These hold back the other guests or the hand-over, and get no entry as a wait.
        JournalEvent::Drain(DrainEvent::GuestUnhealthy { wait })
            if is_failed_arrival(wait) || (are_guests_moving && find_stuck_guest(wait).is_some()) =>
        {
            Some(wait)
        }
        _ => None,
    }
}

/// A health check is journaled with its first reason, which is often only that its reading is too old.
fn with_final_reason(wait: &Wait, ending: Option<&JournalEntry>) -> Wait {
    match (wait, ending.map(|entry| &entry.what)) {
        (
            Wait::Repair(RepairWait::Unproved { .. }),
            Some(JournalEvent::Repair(RepairEvent::ProofBroken { check, why })),
        ) => RepairWait::Unproved { check: *check, why: why.clone(), delay: None }.into(),
        _ => wait.clone(),
    }
}

fn find_stuck_guest(wait: &Wait) -> Option<GuestId> {
    match wait {
        Wait::Guest(
            GuestWait::GuestFrozen { guest, .. } | GuestWait::GuestDown { guest, why: GuestDownCause::Hung(_), .. },
        ) => Some(*guest),
        _ => None,
    }
}

fn is_failed_arrival(wait: &Wait) -> bool {
    matches!(wait, Wait::Guest(GuestWait::ArrivalFailed { .. }))
}

fn is_wait_for_recovery(wait: &Wait) -> bool {
    matches!(wait, Wait::Drain(DrainWait::StrandedGuests { .. } | DrainWait::StorageLost { .. }))
}

/// Whether this event ends the case's current wait. Some events, such as notes, can occur while a wait continues.
fn is_end_of_wait(event: &JournalEvent, wait: &Wait) -> bool {
    // Running migrations still end during a pause.
    if matches!(wait, Wait::Approval(ApprovalWait::Paused { .. })) {
        return matches!(
            event,
            JournalEvent::Case(CaseEvent::PauseEnded { .. } | CaseEvent::Waits { .. } | CaseEvent::Closed { .. })
        ) || phase_started_by(event).is_some();
    }
    // The whole recovery is journaled while the case waits for it.
    if is_wait_for_recovery(wait) {
        return matches!(event, JournalEvent::Case(CaseEvent::Waits { .. } | CaseEvent::Closed { .. }))
            || phase_started_by(event).is_some_and(|phase| phase != PhaseName::Stranded);
    }
    if let Some(stuck) = find_stuck_guest(wait) {
        return match event {
            JournalEvent::Drain(DrainEvent::RunsAgain { guest, .. } | DrainEvent::GuestGone { guest, .. })
            | JournalEvent::Return(ReturnEvent::StoppedByOwner { guest, .. }) => *guest == stuck,
            JournalEvent::Case(CaseEvent::Closed { .. }) => true,
            _ => phase_started_by(event).is_some(),
        };
    }
    // The guest's restart and the migrations that were running are journaled meanwhile.
    if is_failed_arrival(wait) {
        return matches!(
            event,
            JournalEvent::Drain(DrainEvent::Retried { .. }) | JournalEvent::Case(CaseEvent::Closed { .. })
        ) || phase_started_by(event).is_some();
    }
    // Other guests arrive, and other parts are compared, while these waits last.
    if matches!(
        wait,
        Wait::Guest(GuestWait::GuestSilent { .. } | GuestWait::GuestCutOff { .. })
            | Wait::Repair(RepairWait::Unproved { .. } | RepairWait::NodeDiffers { .. })
    ) {
        return matches!(
            event,
            JournalEvent::Case(CaseEvent::Waits { .. } | CaseEvent::Closed { .. })
                | JournalEvent::Drain(
                    DrainEvent::Retried { .. } | DrainEvent::AnswersAgain { .. } | DrainEvent::ReceivesAgain { .. }
                )
                | JournalEvent::Repair(RepairEvent::ProofBegins { .. })
        ) || phase_started_by(event).is_some();
    }

    !matches!(
        event,
        JournalEvent::Person(
            PersonEvent::Remark { .. }
                | PersonEvent::HelpRequested { .. }
                | PersonEvent::Conversation { .. }
                | PersonEvent::Refused { .. }
        ) | JournalEvent::Recovery(RecoveryEvent::VendorNoted { .. })
            | JournalEvent::Plan(PlanEvent::Warned { .. })
            | JournalEvent::Notice(
                NoticeEvent::WouldNotify { .. }
                    | NoticeEvent::ClockJumped { .. }
                    | NoticeEvent::MachineClockWrong { .. }
                    | NoticeEvent::MachineClockRight
            )
            | JournalEvent::Case(CaseEvent::FaultJoined { .. })
            | JournalEvent::Drain(DrainEvent::TroubleAfterMove { .. } | DrainEvent::RestartedAfterMove { .. })
            | JournalEvent::Repair(
                RepairEvent::TimeBoxOverrun { .. }
                    | RepairEvent::LastSafeAbort { .. }
                    | RepairEvent::WorkOrderWarned { .. }
            )
    )
}
