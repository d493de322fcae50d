//! Journals and announces the progress of a failback.

use pitlane_model::ids::GuestId;
use pitlane_model::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{FailbackEvent, Outage};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::Period;

use crate::features::notices::notice_text;
use crate::features::recovery::notices::add_recovery_notice;
use crate::features::recovery::plan::RecoveryFacts;

pub(super) fn record_arrival(
    outage: &mut Outage,
    guest: GuestId,
    restart: Option<Period>,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    outage.failback.moved_back.insert(guest);
    record_event(outage, FailbackEvent::Moved { guest, name: guest_name(guest, outage), restart }, facts, decision);
}

pub(super) fn record_failure(
    outage: &mut Outage,
    guest: GuestId,
    cause: &str,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let cause = join_into_one_line(cause).trim_end_matches(['.', '!']).to_owned();
    outage.failback.failures.insert(guest, cause.clone());
    record_event(outage, FailbackEvent::Failed { guest, name: guest_name(guest, outage), cause }, facts, decision);
}

pub(super) fn record_event(outage: &Outage, event: FailbackEvent, facts: &RecoveryFacts, decision: &mut TurnDecision) {
    let node = &outage.node;
    let notice = match &event {
        FailbackEvent::Failed { guest, .. } => Some((format!("failback-{guest}"), "goes on with the other guests.")),
        FailbackEvent::CalledOff { .. } => Some(("failback".to_owned(), "leaves these guests where they are.")),
        FailbackEvent::Ordered { .. } | FailbackEvent::FreesCloudinitDrive { .. } | FailbackEvent::Moved { .. } => None,
    };
    if let Some((subject, does)) = notice {
        let title = format!("{node}: {}", event.to_string().trim_end_matches('.'));
        let todo = format!("see that the guests run, and what is left: pitlane recovery {node}");
        let text = notice_text(Tell, &format!("outage/{}/{subject}", outage.key()), title, does, todo);
        add_recovery_notice(text, Some(node), true, facts.view, decision);
    }
    let what = JournalEvent::Recovery(RecoveryEvent::Failback { node: node.clone(), progress: event });
    decision.notes.push(JournalEntry { at: facts.view.now, case: outage.case, what });
}

fn guest_name(guest: GuestId, outage: &Outage) -> String {
    outage.find_restore(guest).map(|restore| restore.recovery_info.name.clone()).unwrap_or_default()
}
