//! Compares today's plan of dated work with what was approved for that date.
//!
//! The state of the other nodes today says little about a date next month. So warnings about it are only noted at
//! first, and count against the approval from [`VERDICT_LEAD_TIME`] before the date.

use std::collections::BTreeMap;

use pitlane_model::case::Phase;
use pitlane_model::case::schedule::ApprovedEffect;
use pitlane_model::harm::GuestHarm;
use pitlane_model::journal::CustomerEvent;
use pitlane_model::plan::Plan;
use pitlane_model::time::time_after;
use pitlane_model::wait::{BackupWait, CephWait, ClusterWait, DrainWait, FlagWait, TargetRisk, TargetWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::schedule::{VERDICT_LEAD_TIME, list_unapproved_harm};
use crate::rules::planned_work::{harm_by_guest, time_until_scheduled_date};
use crate::view::DecisionView;

/// Takes new warnings that may pass before the date out of `plan`, if the approval covers all the rest. Such a plan
/// never begins, because its date is still far away. Otherwise it records why the approval does not cover the plan.
pub(crate) fn compare_plan_with_approval(context: &mut CaseContext, plan: &mut Plan) {
    let noted_before = std::mem::take(&mut context.case.schedule.deferred_warnings);
    context.case.schedule.unapproved_changes.clear();
    let Some(approved) = context.case.schedule.approval_for_date.clone() else { return };

    let (new_warnings, approved_warnings): (Vec<Wait>, Vec<Wait>) =
        plan.warnings.iter().cloned().partition(|warning| !approved.covers_warning(warning));
    let more_harm = describe_greater_harm(plan, &approved, context.view);
    let time_left = time_until_scheduled_date(&context.case, context.view.now);
    let may_defer = time_left > VERDICT_LEAD_TIME
        && more_harm.is_empty()
        && new_warnings.iter().all(may_pass_before_date)
        && !is_exactly_approved(&context.case.phase, plan);

    if !may_defer {
        // Planned downtime is already named as harm.
        let warnings = new_warnings.iter().filter(|warning| more_harm.is_empty() || !warning.is_planned_downtime());
        let warnings: Vec<String> = warnings.map(Wait::to_string).collect();
        context.case.schedule.unapproved_changes = [more_harm, warnings].concat();
        return;
    }

    plan.warnings = approved_warnings;
    let judged_at = time_after(context.view.now, time_left.saturating_sub(VERDICT_LEAD_TIME));
    let deferred: BTreeMap<String, Wait> =
        new_warnings.into_iter().map(|wait| (wait.deduplication_key(), wait)).collect();
    for (key, wait) in deferred {
        context.case.schedule.deferred_warnings.insert(key.clone(), wait.to_string());
        if !noted_before.contains_key(&key) {
            context.record_event(CustomerEvent::WarningDeferred { wait, judged_at });
        }
    }
}

/// The warnings that describe the present state of Ceph or of other nodes, or follow from it. Any other new warning asks
/// for a new approval at once.
fn may_pass_before_date(warning: &Wait) -> bool {
    matches!(
        warning,
        Wait::Cluster(
            ClusterWait::OtherNodeHasFault { .. }
                | ClusterWait::NoSpareQuorum { .. }
                | ClusterWait::TwoNodesOnly
                | ClusterWait::QdeviceDisconnected { .. }
                | ClusterWait::QdeviceClientDown { .. }
        ) | Wait::Ceph(
            CephWait::CephHealth { .. }
                | CephWait::OsdsDead { .. }
                | CephWait::OwnDaemonsDown { .. }
                | CephWait::NoSpareCopy { .. }
                | CephWait::CephMixedVersions { .. }
        ) | Wait::Flag(FlagWait::ForeignFlag { .. } | FlagWait::ForeignNoout { .. } | FlagWait::NooutForgotten { .. })
            | Wait::Backup(BackupWait::ReplicationUnseen { .. } | BackupWait::ReplicationUnhealthy { .. })
            | Wait::Drain(DrainWait::NoSpareCapacity { .. })
            | Wait::Target(
                TargetWait::TargetCpuDiffers { .. }
                    | TargetWait::FailbackCpuMismatch { .. }
                    | TargetWait::HomeIsOlder { .. }
                    | TargetWait::TargetAtRisk {
                        risk: TargetRisk::LostRedundancy | TargetRisk::FailingDisk | TargetRisk::Unread,
                        ..
                    }
            )
    )
}

/// Whether somebody has just approved this very plan, with its new warnings.
fn is_exactly_approved(phase: &Phase, plan: &Plan) -> bool {
    matches!(phase, Phase::Preparing { approval: Some(approval), .. } if approval.hash == plan.approval_hash())
}

fn describe_greater_harm(plan: &Plan, approved: &ApprovedEffect, view: &DecisionView) -> Vec<String> {
    list_unapproved_harm(&harm_by_guest(plan, view), &approved.harm)
        .into_iter()
        .map(|(guest, harm)| {
            let effect = if harm == GuestHarm::Off { "be off during the work" } else { "restart" };
            format!("guest {guest} would {effect}")
        })
        .collect()
}
