//! Checks that guests with `cpu: host` find a compatible processor elsewhere. The planner keeps pitlane's own moves off
//! incompatible nodes; HA does not check, so the node may not leave if HA might choose one.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, NodeCapabilities};
use pitlane_model::plan::Plan;
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{TargetWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::migratability::MigrationTargets;
use crate::rules::placement::host_processor::{find_host_processor_mismatch, is_host_cpu_passed_through};
use crate::rules::return_obstacles::{ReturnObstacle, find_return_obstacles};
use crate::view::{LastReading, Reading};

pub(super) fn check_processors(context: &CheckContext) -> VerdictCheck {
    context.finish_check(CheckName::Processors, &context.view.seen.pve.first, evaluate_processors(context))
}

fn evaluate_processors(context: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    let plan = &context.plan_result()?.plan;
    let compared = context
        .view
        .node_survey(context.node)?
        .machines
        .values()
        .filter(|seen| seen.last_for_display().is_some())
        .count();
    let mut result = CheckResult::new(format!("{} compared", format_count(compared, "processor")));

    for (guest, nodes) in &plan.ha {
        let Some(row) = cluster.guests.get(guest) else { continue };
        let targets =
            MigrationTargets::for_drain(*guest, row, context.view.guest_detail(*guest)?, context.node, context.view)?;
        for node in nodes.iter().filter_map(|node| targets.node_offer(node)) {
            if let Some(unmet) =
                find_host_processor_mismatch(targets.guest_needs(), &node).filter(|unmet| unmet.is_certain)
            {
                let why = format!("it {}", unmet.reason);
                result.add_blocker(TargetWait::HaTargetCpuDiffers { guest: *guest, node: node.name.clone(), why });
            }
        }
    }

    // Warn if the target has all features but another processor model than the guest was started with.
    let mut others: Vec<GuestId> = Vec::new();
    for step in &plan.moves {
        // If unknown, the plan has waited for the guest, unless HA already moves it.
        let (Some(row), Ok(detail)) = (cluster.guests.get(&step.guest), context.view.guest_detail(step.guest)) else {
            continue;
        };
        let model = |node| node_processor(context, node).map(|machine| &machine.model);
        if is_host_cpu_passed_through(&detail.requirements) && model(&row.node) != model(&step.to) {
            others.push(step.guest);
        }
    }
    if !others.is_empty() {
        others.sort_unstable();
        result.add_warning(TargetWait::TargetCpuDiffers { guests: others });
    }

    warn_of_guests_unable_to_return(context, cluster, plan, &mut result);
    Ok(result)
}

/// pitlane leaves such guests on their targets. For HA's guests it keeps maintenance until a person decides.
fn warn_of_guests_unable_to_return(
    context: &CheckContext,
    cluster: &ClusterSnapshot,
    plan: &Plan,
    result: &mut CheckResult,
) {
    let by_ha = plan.ha.iter().flat_map(|(guest, nodes)| nodes.iter().map(|node| (*guest, node)));
    let ours = plan.moves.iter().map(|step| (step.guest, &step.to));

    let mut on_better_cpu = BTreeSet::new();
    let mut by_older_home: BTreeMap<&NodeName, BTreeSet<GuestId>> = BTreeMap::new();
    for (id, target) in by_ha.chain(ours) {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        for obstacle in find_return_obstacles(id, guest, target, context.node, context.case, context.view) {
            match obstacle {
                ReturnObstacle::FewerCpuFeatures => on_better_cpu.insert(id),
                ReturnObstacle::OlderProxmox => by_older_home.entry(&guest.node).or_default().insert(id),
            };
        }
    }

    if !on_better_cpu.is_empty() {
        result.add_warning(TargetWait::FailbackCpuMismatch { guests: on_better_cpu.into_iter().collect() });
    }
    for (home, guests) in by_older_home {
        result.add_warning(TargetWait::HomeIsOlder { node: home.clone(), guests: guests.into_iter().collect() });
    }
}

fn node_processor<'a>(context: &CheckContext<'a>, node: &NodeName) -> Option<&'a NodeCapabilities> {
    context
        .view
        .node_survey(context.node)
        .if_known("it only adds warnings; the gate compares the processors")?
        .capabilities_if_cpu_flags_known(node)
}
