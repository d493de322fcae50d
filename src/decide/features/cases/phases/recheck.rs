//! A node that goes offline, reboots or loses a link while its guests return is checked before it gets more. The case
//! stays in its phase, because guests may run on the node, and it must not look ready for a technician.
//! `owed.recheck` stores how far these checks are: due, passing (in their soak) or passed.

use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::journal::RepairEvent;
use pitlane_model::owed::NodeRecheck;
use pitlane_model::rules::ProofCheck;
use pitlane_model::time::{Period, age_at, time_after};
use pitlane_model::wait::{ClusterWait, RepairWait, TargetWait, Wait};

use super::health_checks::failing_checks_among;
use crate::features::case_context::CaseContext;
use crate::features::cases::node_comparison::{is_link_missing, record_guest_bridges, track_differences};
use crate::rules::targets::why_node_is_being_emptied;
use crate::rules::time_box::MAX_SOAK_AFTER_ABORT;

/// What a boot can break. Faults stop the return in any case.
const REPEATED_CHECKS: [ProofCheck; 2] = [ProofCheck::NodeServices, ProofCheck::TimeSync];
/// Nodes report their uptime every ten seconds.
const UPTIME_LAG_SECS: u64 = 15;

/// Notices an outage of the case's node, and runs the checks that follow it.
///
/// # Errors
/// Why the node may get no guest yet.
pub(super) fn recheck_node_after_outage(context: &mut CaseContext) -> Result<(), Wait> {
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
        // The time is set once, so that the case is not stored again in every turn.
        if !matches!(context.case.owed.recheck, Some(NodeRecheck::DueSince(_))) {
            context.case.owed.recheck = Some(NodeRecheck::DueSince(now));
        }
        return Err(ClusterWait::NodeNotBack.into());
    }

    if has_rebooted_since_last_check(context)? {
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

    let due_since = match context.case.owed.recheck {
        None | Some(NodeRecheck::PassedAt(_)) => return Ok(()),
        Some(NodeRecheck::DueSince(since)) => since,
        Some(NodeRecheck::PassingSince(_)) => now,
    };
    track_differences(context);
    let Some(failure) = failing_checks_among(&REPEATED_CHECKS, context)?.into_iter().next() else {
        return wait_for_soak(context);
    };

    context.case.owed.recheck = Some(NodeRecheck::DueSince(due_since));
    let patience = context.view.rules.limits.proof_patience.0;
    let is_starting = node_uptime_secs(context)?.is_some_and(|secs| secs < patience.as_secs());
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

/// Finds a reboot that no turn saw, for example during a pause.
fn has_rebooted_since_last_check(context: &CaseContext) -> Result<bool, Wait> {
    let checked_at = match context.case.owed.recheck {
        None => context.case.phase.since(),
        Some(NodeRecheck::PassingSince(at) | NodeRecheck::PassedAt(at)) => at,
        Some(NodeRecheck::DueSince(_)) => return Ok(false),
    };
    let elapsed_secs = age_at(context.view.now, checked_at).as_secs().saturating_sub(UPTIME_LAG_SECS);
    Ok(node_uptime_secs(context)?.is_some_and(|secs| secs < elapsed_secs))
}

/// `None` if the node does not report. It then gets no guest, because its size is unknown too.
fn node_uptime_secs(context: &CaseContext) -> Result<Option<u64>, Wait> {
    Ok(context.view.cluster()?.nodes.get(&context.case.node).and_then(|row| row.uptime_secs()))
}

fn wait_for_soak(context: &mut CaseContext) -> Result<(), Wait> {
    let now = context.view.now;
    let policy = context.view.case_policy(&context.case)?;
    let soak = Period(context.case.soak_period(policy).0.min(MAX_SOAK_AFTER_ABORT));
    let since = match context.case.owed.recheck {
        Some(NodeRecheck::PassingSince(since)) if context.view.is_cluster_watched_continuously_since(since) => since,
        _ => {
            context.record_event(RepairEvent::ProofBegins { soak });
            context.case.owed.recheck = Some(NodeRecheck::PassingSince(now));
            now
        }
    };
    if age_at(now, since) < soak.0 {
        return Err(RepairWait::Soaking { until: time_after(since, soak.0) }.into());
    }
    context.record_event(RepairEvent::Proved { soak });
    context.case.owed.recheck = Some(NodeRecheck::PassedAt(now));
    Ok(())
}
