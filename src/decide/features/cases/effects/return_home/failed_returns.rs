//! Keeps a case open while guests are away because their migrations home have failed.

use pitlane_model::case::parts::AcceptedDifference;
use pitlane_model::ids::GuestId;
use pitlane_model::journal::RepairEvent;
use pitlane_model::owed::GuestLocation;
use pitlane_model::step_key::StepKey;
use pitlane_model::wait::{DrainWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::move_retries::failed_moves;

/// The name under which an operator accepts that they stay.
const ACCEPTED_AS: &str = "guests";

/// The last error, once the request for the guest's return has failed too often. A failed request begins no migration
/// and does not disturb the guest, so it gets twice as many tries.
pub(super) fn why_requests_keep_failing(context: &CaseContext, id: GuestId) -> Option<String> {
    let key = StepKey::Return(id);
    let is_exhausted = context.failed_attempt_count(&key) >= context.view.rules.limits.migration_tries_max * 2;
    context.step_failure(&key).filter(|_| is_exhausted).map(|wait| wait.to_string())
}

/// A rolling update halts for such guests by itself.
pub(crate) fn ensure_no_return_has_failed(context: &CaseContext) -> Result<(), Wait> {
    let case = &context.case;
    if case.belongs_to_round() || case.parts.comparison.accepted.contains_key(ACCEPTED_AS) {
        return Ok(());
    }
    let mut guests: Vec<GuestId> = Vec::new();
    for (id, debt) in case.owed.guests.iter().filter(|(_, debt)| matches!(debt.at, GuestLocation::Stays { .. })) {
        let has_failed = failed_moves(context, *id).is_some() || context.step_failure(&StepKey::Return(*id)).is_some();
        if has_failed && context.view.cluster()?.guests.get(id).is_some_and(|guest| guest.node != debt.home) {
            guests.push(*id);
        }
    }
    if guests.is_empty() { Ok(()) } else { Err(DrainWait::ReturnsFailed { guests }.into()) }
}

/// Returns `false` if the name is another one, or the case does not wait for such guests.
pub(crate) fn try_accept_failed_returns(context: &mut CaseContext, name: &str, accepted: &AcceptedDifference) -> bool {
    let is_awaited = matches!(context.case.wait, Some(Wait::Drain(DrainWait::ReturnsFailed { .. })));
    if !is_awaited || !name.eq_ignore_ascii_case(ACCEPTED_AS) {
        return false;
    }
    context.case.parts.comparison.accepted.insert(ACCEPTED_AS.to_owned(), accepted.clone());
    let AcceptedDifference { by, reason, .. } = accepted.clone();
    context.record_event(RepairEvent::DifferenceAccepted { name: ACCEPTED_AS.to_owned(), by, reason });
    true
}
