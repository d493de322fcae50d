//! Holds a round back until the cluster that its `after` names has run the same packages for long enough.

mod judgement;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use judgement::{Demands, judge_precedent};
use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{NodeSoftware, PackageVersions, kernel_release};
use pitlane_model::rounds::{PrecedentOutlook, Round, RoundPlan};
use pitlane_model::rules::rounds::{ChangeKind, FleetPrecedent, RebootMode};
use pitlane_model::seen::Seen;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Time, format_timestamp};
use pitlane_model::wait::{PrecedentObstacle, PrecedentWait, ReadingSource, RoundWaitReason, Wait};

use super::round_turn::RoundContext;
use super::warnings::RoundWarning;
use crate::rules::consent::UpdateWarning;
use crate::view::{DecisionView, unread_source_wait};

/// Checks the round's current packages, and the kernel that `node` will boot.
///
/// # Errors
/// The other cluster has not run them for long enough, or that is unknown.
pub(super) fn ensure_other_cluster_went_first(context: &RoundContext, node: &NodeName) -> Result<(), Wait> {
    let round = &context.round;
    let view = context.view;
    let Some((after, plan)) = round.file.after.as_ref().zip(round.latest_plan()) else { return Ok(()) };
    let mut demands = collect_demands(round, after, plan, view);
    let software = view.node_software(node)?;
    let installs = software.upgrade.as_ref().map_or(&plan.packages, |upgrade| &upgrade.installs);
    demands.kernels.extend(find_new_kernel(round, software, installs).filter(|_| after.applies_to(ChangeKind::Kernel)));
    match judge_by_observation(after, &demands, view)?.obstacle {
        Some(obstacle) => Err(context.waiting_for(RoundWaitReason::Precedent(Box::new(to_wait(after, obstacle))))),
        None => Ok(()),
    }
}

/// Says in the plan what the round will wait for, and which packages the other cluster cannot try out.
///
/// # Errors
/// The other cluster's records were not read in this turn.
pub(super) fn add_precedent_warnings(plan: &mut RoundPlan, round: &mut Round, view: &DecisionView) -> Result<(), Wait> {
    let Some(after) = &round.file.after else { return Ok(()) };
    let judgement = judge_by_observation(after, &collect_demands(round, after, plan, view), view)?;
    if !judgement.lacking.is_empty() {
        let packages = format_list(&judgement.lacking);
        let text = format!("no node of cluster {} has {packages}, so it cannot go first there", after.cluster);
        RoundWarning::new(UpdateWarning::NoPrecedent, text).add_to_plan(plan);
    }
    round.preparation.precedent = judgement.outlook;
    let Some(obstacle) = judgement.obstacle else { return Ok(()) };
    let is_met_by = |time: Time| matches!(obstacle, PrecedentObstacle::Running { until, .. } if until <= time);
    let has_end = matches!(obstacle, PrecedentObstacle::Running { .. });
    let consequence = match round.date {
        Some(date) if is_met_by(date.begins) => return Ok(()),
        Some(date) if is_met_by(date.begin_by) => "the first node begins later than the date".to_owned(),
        Some(date) if has_end => format!("the date {} will be missed", format_timestamp(date.begins)),
        Some(date) => format!("the date {} may be missed", format_timestamp(date.begins)),
        None => "no node begins yet".to_owned(),
    };
    RoundWarning::new(UpdateWarning::WillWait, format!("{consequence}: {}", to_wait(after, obstacle)))
        .add_to_plan(plan);
    Ok(())
}

/// Keeps the time from which the forecast lets nodes begin.
pub(super) fn update_precedent_outlook(context: &mut RoundContext) {
    let round = &context.round;
    let view = context.view;
    let Some((after, plan)) = round.file.after.as_ref().zip(round.latest_plan()) else { return };
    // If unknown, the forecast stays.
    let Ok(judgement) = judge_by_observation(after, &collect_demands(round, after, plan, view), view) else { return };
    // A reading that fails for some minutes must not withdraw a forecast that customers have been told.
    let is_unread = matches!(judgement.obstacle, Some(PrecedentObstacle::Unknown { .. }));
    if !round.status.has_ended() && (!is_unread || round.preparation.precedent.is_none()) {
        context.round.preparation.precedent = judgement.outlook;
    }
}

fn judge_by_observation(
    after: &FleetPrecedent,
    demands: &Demands,
    view: &DecisionView,
) -> Result<judgement::Judgement, Wait> {
    if demands.packages.is_empty() && demands.kernels.is_empty() {
        return Ok(judgement::Judgement::default());
    }
    match view.seen.precedents.get(&after.cluster) {
        Some(Seen::Known { value, .. }) => Ok(judge_precedent(demands, after.duration, value, view.now)),
        Some(Seen::Unknown { why }) => Ok(judgement::Judgement {
            obstacle: Some(PrecedentObstacle::Unknown { why: why.to_string() }),
            outlook: Some(PrecedentOutlook::Unknown),
            lacking: Vec::new(),
        }),
        Some(Seen::NotAsked) | None => Err(unread_source_wait(ReadingSource::Cluster)),
    }
}

/// The kernels come from this cluster's patch state, which is there in every turn. A node without one is taken to boot
/// the plan's newest kernel.
fn collect_demands(round: &Round, after: &FleetPrecedent, plan: &RoundPlan, view: &DecisionView) -> Demands {
    let mut packages = plan.packages.clone();
    packages.retain(|name, _| after.applies_to(ChangeKind::of_package(name)));

    let releases = plan.packages.keys().filter_map(|name| kernel_release(name));
    let newest = releases.max_by(|left, right| compare_debian_versions(left, right));
    let kernel_of = |node: &NodeName| match view.state.patches.current_software(node, view.now) {
        None => newest.map(str::to_owned),
        Some(known) => {
            let kernel = known.kernel.clone();
            let next_kernel = known.next_kernel.clone();
            let pinned_kernel = known.pinned_kernel.clone();
            let software = NodeSoftware { kernel, next_kernel, pinned_kernel, ..NodeSoftware::default() };
            find_new_kernel(round, &software, &plan.packages)
        }
    };
    let kernels: BTreeSet<String> = if after.applies_to(ChangeKind::Kernel) {
        round.remaining_nodes().filter_map(|entry| kernel_of(&entry.node)).collect()
    } else {
        BTreeSet::new()
    };

    Demands { packages, kernels }
}

/// The kernel that the round installs for the node's next boot, or that it boots although it was installed before.
fn find_new_kernel(round: &Round, software: &NodeSoftware, installs: &PackageVersions) -> Option<String> {
    let next = software.next_kernel_after_installing(installs).filter(|next| *next != software.kernel)?;
    let is_installed_by_round = installs.keys().any(|name| kernel_release(name) == Some(next));
    (is_installed_by_round || round.file.reboot_mode() != RebootMode::Never).then(|| next.to_owned())
}

fn to_wait(after: &FleetPrecedent, obstacle: PrecedentObstacle) -> PrecedentWait {
    PrecedentWait { cluster: after.cluster.clone(), duration: after.duration, obstacle }
}
