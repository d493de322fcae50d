//! A node with a firing fault whose policy drains is no target, whatever became of its case. Neither is a node whose
//! update in place has begun and has not passed its health checks. A drain may use a node that is only doubtful, if a
//! person has accepted that risk.

use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::GuestId;
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;

use super::intent::{ActionKind, Intent};
use super::{RuleScope, refuse_target};
use crate::rules::target_risks::find_unaccepted_risk;
use crate::rules::targets::{MigrationObstacle, find_faulty_targets, find_unfit_targets};
use crate::view::{DecisionView, latest_period_start};

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate => RuleScope::Checked(ensure_risks_are_accepted),
        Return | Failback | RestoreTest => RuleScope::Checked(ensure_targets_are_sound),
        HaReturn => RuleScope::Checked(ensure_abort_covers_faults),
        Recover => RuleScope::Exempt("the guest is down, so the plan takes a faulty node if no other fits"),
        MoveBack => RuleScope::Exempt("the guest is down, and ran there a moment ago"),
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_risks_are_accepted(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let Some(case) = intent.case else { return ensure_targets_are_sound(intent, view) };
    for (guest, node) in &intent.guests {
        refuse_target(*guest, node, find_unfit_targets(Some(&case.node), view)?.remove(node))?;
        refuse_target(*guest, node, find_unaccepted_risk(*guest, node, case, view)?)?;
    }
    Ok(())
}

fn ensure_targets_are_sound(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (guest, node) in &intent.guests {
        let mut faulty = find_faulty_targets(intent.case.map(|case| &case.node), view)?;
        refuse_target(*guest, node, faulty.remove(node))?;
    }
    ensure_abort_covers_faults(intent, view)
}

/// An abort accepts the faults that the node had at that time. A later fault keeps the guests from returning to it.
fn ensure_abort_covers_faults(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let Some(case) = intent.case else { return Ok(()) };
    let Some((guest, _)) = intent.guests.iter().find(|(_, node)| node == &case.node) else { return Ok(()) };
    ensure_no_fault_since_abort(*guest, case, view)
}

pub(crate) fn ensure_no_fault_since_abort(guest: GuestId, case: &Case, view: &DecisionView) -> Result<(), Wait> {
    let when = if case.belongs_to_round() { "during the rolling update" } else { "after the abort" };
    let obstacle = find_faults_since_abort(case, view)?.first().map(|fault| {
        MigrationObstacle::new(
            format!("{} began to fail {when}", fault.key),
            "check the part; the return goes on if the alert ends, and a repair is planned if it is confirmed",
        )
    });
    refuse_target(guest, &case.node, obstacle)
}

/// The firing faults that drain the node of an aborted case, and that the abort does not cover.
pub(crate) fn find_faults_since_abort<'v>(case: &Case, view: &'v DecisionView) -> Result<Vec<&'v Fault>, Wait> {
    let Phase::GivingBack { why: CaseEnding::Aborted { .. }, since, .. } = &case.phase else { return Ok(Vec::new()) };
    let aborted_at = case.owed.abort_before_giving_back.unwrap_or(*since);
    let mut faults = view.blocking_faults(case)?;
    faults.retain(|fault| {
        view.does_fault_drain(fault)
            && (has_begun_after(aborted_at, fault, case, view) || has_begun_during_update(fault, case))
    });
    Ok(faults)
}

/// Stopping a rolling update dismisses no fault.
fn has_begun_during_update(fault: &Fault, case: &Case) -> bool {
    case.belongs_to_round()
        && fault.episodes.iter().any(|episode| episode.is_firing() && episode.received_at > case.opened_at)
}

fn has_begun_after(aborted_at: Time, fault: &Fault, case: &Case, view: &DecisionView) -> bool {
    if !case.faults.contains(&fault.key) {
        let mut firing = fault.episodes.iter().filter(|episode| episode.is_firing());
        return firing.all(|episode| episode.received_at > aborted_at);
    }
    // A known fault that goes on flapping is not new, or its case could never be aborted.
    let had_ended = fault.episodes.iter().any(|episode| episode.ends_at.is_some_and(|end| end <= aborted_at));
    let policy = view.rules.find_policy(&fault.policy);
    had_ended && policy.is_some_and(|policy| latest_period_start(fault, policy, view.now) > aborted_at)
}
