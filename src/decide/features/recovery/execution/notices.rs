//! Journal entries and notifications about a recovery that pitlane carries out.

use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{ExecutionEvent, GuestRestore, Outage};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::{format_count, format_guest_ids};

use super::offer::{RecoveredBy, who_recovers};
use super::view::has_next_copy;
use crate::features::notices::notice_text;
use crate::features::recovery::notices::{OUTAGE_PAGE, add_recovery_notice};
use crate::features::recovery::plan::{RecoveryFacts, find_full_target, preview_next_plan};

pub(super) fn record_execution_event(
    outage: &Outage,
    event: ExecutionEvent,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    add_execution_notice(outage, &event, facts, decision);
    let what = JournalEvent::Recovery(RecoveryEvent::RecoveryExecution { node: outage.node.clone(), progress: event });
    decision.notes.push(JournalEntry { at: facts.view.now, case: outage.case, what });
}

/// A guest whose plan was just discarded is judged by its next one, whose approval is asked for by a page of its own.
fn will_need_person(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> bool {
    let mut planned = restore.clone();
    if !restore.has_restore_method() {
        planned.restore_plan = preview_next_plan(restore, outage, facts);
    }
    matches!(who_recovers(&planned, outage, facts), RecoveredBy::Person(_))
}

fn add_execution_notice(outage: &Outage, event: &ExecutionEvent, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    let node = &outage.node;
    let plan = format!("pitlane recovery {node}");
    let needs_person = |restore: &GuestRestore| will_need_person(restore, outage, facts);

    let (urgency, subject, does, todo) = match event {
        ExecutionEvent::FirstApproval { hash, .. } | ExecutionEvent::ApprovalNeeded { hash, .. } => (
            OUTAGE_PAGE,
            format!("approve-{}", hash.short_form()),
            "begins none of these guests until then.",
            format!("read it with {plan}, then: pitlane recovery approve {node} --plan {}", hash.short_form()),
        ),
        ExecutionEvent::Approved { hash, .. } => (
            Tell,
            format!("approved-{}", hash.short_form()),
            "moves, restores and starts these guests, and pages you if one fails.",
            format!("watch the progress, and see whether other guests need you: {plan}"),
        ),
        ExecutionEvent::Failed { guest, .. }
            if outage.find_restore(*guest).is_some_and(|restore| restore.execution.next_storage_retry().is_some()) =>
        {
            (
                OUTAGE_PAGE,
                format!("storage-{guest}"),
                "keeps asking the storage of the backup, and goes on with all guests when it answers.",
                format!("bring that storage back, or use a backup elsewhere: pitlane recovery choose {guest}"),
            )
        }
        ExecutionEvent::Failed { guest, .. } => {
            let mut todo = format!("read the job's log with {plan}. To try again: pitlane recovery retry {guest}");
            if outage.find_restore(*guest).is_some_and(|restore| has_next_copy(restore, outage, facts)) {
                todo += &format!("\nTo use the next backup or replica: pitlane recovery failed {guest} --reason WHY");
            }
            if outage.find_restore(*guest).is_some_and(|restore| find_full_target(restore, facts).is_some()) {
                todo +=
                    &format!("\nTo restore the same backup elsewhere: pitlane recovery failed {guest} --reason WHY");
            }
            let does = "goes on with the other guests. No disk or backup was removed.";
            (OUTAGE_PAGE, format!("failed-{guest}"), does, todo)
        }
        // Nobody is paged for a guest that needs no recovery any longer, or that the script can still bring back.
        ExecutionEvent::CalledOff { guest, .. } if !outage.find_restore(*guest).is_some_and(needs_person) => return,
        ExecutionEvent::CalledOff { guest, .. } | ExecutionEvent::LeftToPerson { guest, .. } => {
            (OUTAGE_PAGE, format!("left-{guest}"), "goes on with the other guests.", format!("follow the plan: {plan}"))
        }
        ExecutionEvent::PutBackFailed { guest, .. } => (
            OUTAGE_PAGE,
            format!("parked-{guest}"),
            "keeps trying. Until the file is back, no node knows the guest.",
            format!("fix the cause, or follow the plan: {plan}"),
        ),
        ExecutionEvent::ScriptSilent { on, .. } => (
            OUTAGE_PAGE,
            format!("silent-{on}"),
            "keeps asking. Jobs that have begun there go on by themselves.",
            format!("pitlane doctor tests the key and the script. Or paste the commands that {plan} shows"),
        ),
        ExecutionEvent::ApprovalWithdrawn { .. }
        | ExecutionEvent::Retried { .. }
        | ExecutionEvent::Begun { .. }
        | ExecutionEvent::FilePutBack { .. } => return,
    };

    let title = format!("{node}: {}", summarize_event(event));
    let text = notice_text(urgency, &format!("outage/{}/{subject}", outage.key()), title, does, todo);
    add_recovery_notice(text, Some(node), true, facts.view, decision);
}

/// The event's words without a plan's hash.
fn summarize_event(event: &ExecutionEvent) -> String {
    match event {
        ExecutionEvent::FirstApproval { by, .. } => {
            format!("{by} approves the recovery; a second person has to approve it too")
        }
        ExecutionEvent::ApprovalNeeded { guests, .. } => {
            format!("the recovery plan has changed; approve it for {}", format_guest_ids(guests))
        }
        ExecutionEvent::Approved { by, guests, .. } => {
            format!("{by} approves the recovery; pitlane brings {} back", format_count(guests.len(), "guest"))
        }
        _ => event.to_string().trim_end_matches('.').to_owned(),
    }
}
