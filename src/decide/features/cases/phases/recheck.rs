//! A node that goes offline, reboots or loses a link while its guests return is checked before it gets more. The case
//! stays in its phase, because guests may run on the node, and it must not look ready for a technician.
//! `owed.recheck` stores how far these checks are: due, passing (in their soak) or passed.

use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::owed::NodeRecheck;
use pitlane_model::rules::ProofCheck;
use pitlane_model::time::{Period, age_at};
use pitlane_model::wait::{ClusterWait, RepairWait, TargetWait, Wait};

use super::health_checks::{failing_checks_among, run_proof_check};
use super::soak::{
    interrupt_soak, interrupt_soak_after_gap, interrupt_soak_after_gap_or_reboot, is_lack_of_reading, is_uptime_below,
    read_uptime_secs, wait_for_soak,
};
use crate::features::case_context::CaseContext;
use crate::features::cases::node_comparison::{is_link_missing, record_guest_bridges, track_differences};
use crate::rules::targets::why_node_is_being_emptied;
use crate::rules::time_box::MAX_SOAK_AFTER_ABORT;

/// What a boot can break. Faults stop the return in any case.
const REPEATED_CHECKS: [ProofCheck; 2] = [ProofCheck::NodeServices, ProofCheck::TimeSync];

/// Notices an outage of the case's node, and runs the checks that follow it.
///
/// # Errors
/// Why the node may get no guest yet.
pub(super) fn recheck_node_after_outage(context: &mut CaseContext) -> Result<(), Wait> {
    advance_recheck(context).inspect_err(|_| interrupt_soak_after_gap(context))
}

fn advance_recheck(context: &mut CaseContext) -> Result<(), Wait> {
    let node = context.case.node.clone();
    let now = context.view.now;
    if matches!(context.case.phase, Phase::GivingBack { why: CaseEnding::Retired { .. }, .. }) {
        return Ok(());
    }
    // Without a guest that has yet to return to the node, the checks protect nothing.
    let Some((guest, _)) = context.case.owed.guests_to_return().find(|(_, debt)| debt.home == node) else {
        return Ok(());
    };

    if !context.view.cluster()?.is_online(&node) {
        interrupt_soak(context, format!("{node} is offline"));
        // The time is set once, so that the case is not stored again in every turn.
        if !matches!(context.case.owed.recheck, Some(NodeRecheck::DueSince(_))) {
            context.case.owed.recheck = Some(NodeRecheck::DueSince(now));
        }
        return Err(ClusterWait::NodeNotBack.into());
    }

    if has_rebooted_since_checks_passed(context)? {
        context.case.owed.recheck = Some(NodeRecheck::DueSince(now));
    }
    if context.case.is_returning_after_health_checks() {
        record_guest_bridges(context)?;
        if matches!(context.case.owed.recheck, None | Some(NodeRecheck::PassedAt(_))) && is_link_missing(context) {
            context.case.owed.recheck = Some(NodeRecheck::DueSince(now));
        }
    }

    if let Some(why) = why_node_is_being_emptied(&node, context.view)? {
        return Err(RepairWait::Unproved { check: ProofCheck::NodeServices, why: why.to_owned(), delay: None }.into());
    }

    if matches!(context.case.owed.recheck, None | Some(NodeRecheck::PassedAt(_))) {
        return Ok(());
    }
    track_differences(context);
    let Some(failure) = failing_checks_among(&REPEATED_CHECKS, context)?.into_iter().next() else {
        return soak_again(context);
    };

    let Some(NodeRecheck::DueSince(due_since)) = context.case.owed.recheck else {
        if let Some(why) = describe_failure_of_node(context)? {
            interrupt_soak(context, why);
        }
        return Err(failure);
    };

    let patience = context.view.rules.limits.proof_patience.0;
    let is_starting = read_uptime_secs(context)?.is_some_and(|secs| secs < patience.as_secs());
    let is_overdue = !is_starting && age_at(now, due_since) >= patience;
    match failure {
        // The node has had its time to start, so the wait becomes one that calls an operator.
        Wait::Repair(RepairWait::Unproved { why, .. }) if is_overdue => {
            let help = Some(format!("fix that on {node}; its guests then return"));
            Err(TargetWait::NoTarget { guest, blockers: vec![(node, why)], help }.into())
        }
        other => Err(other),
    }
}

/// Finds a reboot that no turn saw, for example during a pause. A soak looks for one itself.
fn has_rebooted_since_checks_passed(context: &CaseContext) -> Result<bool, Wait> {
    let passed_at = match context.case.owed.recheck {
        None => context.case.phase.since(),
        Some(NodeRecheck::PassedAt(at)) => at,
        Some(NodeRecheck::DueSince(_) | NodeRecheck::PassingSince(_)) => return Ok(false),
    };
    is_uptime_below(context, age_at(context.view.now, passed_at).as_secs())
}

/// `None` if the checks that do not pass only lack a reading.
fn describe_failure_of_node(context: &CaseContext) -> Result<Option<String>, Wait> {
    let has_failed = |check: &ProofCheck| {
        run_proof_check(*check, context).is_err_and(|failure| !is_lack_of_reading(&failure, context))
    };
    let failed: Vec<ProofCheck> = REPEATED_CHECKS.into_iter().filter(has_failed).collect();
    Ok(failing_checks_among(&failed, context)?.into_iter().next().map(|wait| match wait {
        Wait::Repair(RepairWait::Unproved { why, .. }) => why,
        other => other.to_string(),
    }))
}

fn soak_again(context: &mut CaseContext) -> Result<(), Wait> {
    let policy = context.view.case_policy(&context.case)?;
    let soak = Period(context.case.soak_period(policy).0.min(MAX_SOAK_AFTER_ABORT));
    interrupt_soak_after_gap_or_reboot(context)?;
    wait_for_soak(context, soak)?;
    context.case.owed.recheck = Some(NodeRecheck::PassedAt(context.view.now));
    Ok(())
}
