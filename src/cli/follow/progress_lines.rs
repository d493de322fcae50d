//! The lines that a person at a terminal sees while a case goes on.

use jiff::tz::TimeZone;
use pitlane_model::api::views::JournalLine;
use pitlane_model::case::{Case, CaseEnding};
use pitlane_model::journal::{CaseEvent, DrainEvent, HoldEvent, JournalEvent, PlanEvent, RepairEvent, ReturnEvent};
use pitlane_model::message::{Message, message};
use pitlane_model::wait::{RepairWait, Wait};

use crate::show::format_log_line_with_time;

/// `None` if the entry tells that person nothing new.
pub(crate) fn format_progress_line(line: &JournalLine) -> Option<Message> {
    let event = &line.note.what;
    if is_bookkeeping(event) || is_start_of_planned_step(event) {
        return None;
    }
    let time = line.at.to_zoned_datetime(TimeZone::system()).strftime("%H:%M:%S").to_string();
    Some(format_log_line_with_time(line, &time))
}

/// `None` unless the case is in its soak.
pub(crate) fn describe_soak(case: &Case, has_service: bool) -> Option<Message> {
    let Some(Wait::Repair(RepairWait::Soaking { until })) = &case.wait else { return None };
    let until = until.to_zoned_datetime(TimeZone::system()).strftime("%H:%M").to_string();
    let caveat = if has_service { "" } else { " Without the service, Ctrl-C restarts this wait." };
    Some(message!("{} is healthy, and must stay so until {until}.{caveat}", case.node))
}

/// The question has shown the plan, a wait is shown with its remedy, and the last lines give the result.
fn is_bookkeeping(event: &JournalEvent) -> bool {
    matches!(
        event,
        JournalEvent::Case(CaseEvent::Waits { .. } | CaseEvent::PhaseChanged { .. } | CaseEvent::Closed { .. })
            | JournalEvent::Plan(PlanEvent::Planned { .. } | PlanEvent::Approved { .. })
            | JournalEvent::Drain(
                DrainEvent::PartsListed { .. }
                    | DrainEvent::DrainBegins { .. }
                    | DrainEvent::NodeEmpty { .. }
                    | DrainEvent::DrainTimed { .. }
            )
            | JournalEvent::Repair(
                RepairEvent::HandedOver { .. }
                    | RepairEvent::WorkOrderAsked { .. }
                    | RepairEvent::WorkOrderWritten { .. }
                    | RepairEvent::WorkOrderClosed
                    | RepairEvent::ClaimedDone { .. }
                    | RepairEvent::NodeBack { .. }
                    | RepairEvent::ProofBegins { .. }
            )
            | JournalEvent::Return(ReturnEvent::ReturnBegins { why: CaseEnding::Returned })
    )
}

/// The status line shows such a step while it runs, and its end has a line of its own or is the result.
fn is_start_of_planned_step(event: &JournalEvent) -> bool {
    matches!(
        event,
        JournalEvent::Drain(DrainEvent::GuestLeaves { .. } | DrainEvent::HaMoves { .. })
            | JournalEvent::Return(
                ReturnEvent::GoesHome { .. } | ReturnEvent::HaBringsHome { .. } | ReturnEvent::StartedAgain { .. }
            )
            | JournalEvent::Hold(
                HoldEvent::MaintenanceAsked { .. }
                    | HoldEvent::NooutAsked { .. }
                    | HoldEvent::NooutReturned { .. }
                    | HoldEvent::MaintenanceReturned { .. }
            )
    )
}
