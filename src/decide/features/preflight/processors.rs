//! Checks that guests with `cpu: host` find a compatible processor elsewhere. The planner keeps pitlane's own moves off
//! incompatible nodes; HA does not check, so the node may not leave if HA might choose one.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, Worker};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, GuestKind, NodeCapabilities, PowerState};
use pitlane_model::plan::{MoveMethod, Plan};
use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{TargetWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::migratability::MigrationTargets;
use crate::rules::placement::host_processor::{
    find_host_processor_mismatch, is_host_cpu_passed_through, missing_cpu_features,
};
use crate::rules::placement::proxmox_version::describe_proxmox_version_conflict;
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

    let stranded = guests_unable_to_return(context, plan);
    if !stranded.is_empty() {
        result.add_warning(TargetWait::FailbackCpuMismatch { guests: stranded.into_iter().collect() });
    }

    // A rolling update upgrades the node before its guests return.
    let upgraded_meanwhile = match context.case.map(Case::worker) {
        Some(Worker::Helper(_)) => true,
        Some(Worker::Technician) | None => false,
    };
    let on_newer = guests_going_to_newer_proxmox(context, cluster, plan);
    if !upgraded_meanwhile && !on_newer.is_empty() {
        result.add_warning(TargetWait::HomeIsOlder { node: context.node.clone(), guests: on_newer });
    }

    Ok(result)
}

/// The running virtual machines that may go to a node with a newer Proxmox. They must not migrate back.
fn guests_going_to_newer_proxmox(context: &CheckContext, cluster: &ClusterSnapshot, plan: &Plan) -> Vec<GuestId> {
    let is_newer = |node: &NodeName| {
        let both = node_processor(context, node).zip(node_processor(context, context.node));
        both.is_some_and(|(there, home)| describe_proxmox_version_conflict(there, home).is_some())
    };
    let live = plan.moves.iter().filter(|step| step.kind == GuestKind::Qemu && step.how != MoveMethod::Offline);
    let mut guests: BTreeSet<GuestId> =
        live.filter(|step| step.from.is_none() && is_newer(&step.to)).map(|step| step.guest).collect();
    for (id, nodes) in &plan.ha {
        let is_live =
            cluster.guests.get(id).is_some_and(|row| row.kind == GuestKind::Qemu && row.power != PowerState::Stopped);
        if is_live && nodes.iter().any(is_newer) {
            guests.insert(*id);
        }
    }
    guests.into_iter().collect()
}

/// Guests whose target may have more processor features than this node. Software started there may rely on them, so the
/// guest cannot return live. pitlane then leaves its own guests there; for HA guests it keeps maintenance until a
/// person decides.
fn guests_unable_to_return(context: &CheckContext, plan: &Plan) -> BTreeSet<GuestId> {
    let ha = plan.ha.iter().flat_map(|(guest, nodes)| nodes.iter().map(|node| (*guest, node)));
    let ours = plan.moves.iter().filter(|step| step.from.is_none() && step.how != MoveMethod::Offline);
    let ours = ours.map(|step| (step.guest, &step.to));
    let more = |(guest, node): &(GuestId, &NodeName)| {
        let home = node_processor(context, context.node);
        let there = node_processor(context, node);
        context.view.guest_detail(*guest).is_known_and("the plan waits for a guest that is unread", |detail| {
            is_host_cpu_passed_through(&detail.requirements)
        }) && home.zip(there).is_some_and(|(home, there)| !missing_cpu_features(there, home).is_empty())
    };
    ha.chain(ours).filter(more).map(|(guest, _)| guest).collect()
}

fn node_processor<'a>(context: &CheckContext<'a>, node: &NodeName) -> Option<&'a NodeCapabilities> {
    context
        .view
        .node_survey(context.node)
        .if_known("it only adds warnings; the gate compares the processors")?
        .capabilities_if_cpu_flags_known(node)
}
