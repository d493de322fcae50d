//! Which nodes are updated in place. The approved plan lists them, and a listed node is drained only after a plan that
//! does not list it has been approved.

use pitlane_model::case::Phase;
use pitlane_model::case::rounds::WorkStage;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rounds::{InPlaceUpdateEvent, Round, RoundNodePlan, RoundNodeState, RoundPlan};
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::text::words::format_list;

use super::phases::record_step;
use crate::features::case_context::CaseContext;
use crate::features::rounds::software_checks::{pending_upgrade, reboot_reason};
use crate::features::rounds::warnings::{RoundWarning, put_marked_warnings_first};
use crate::rules::consent::UpdateWarning;
use crate::view::DecisionView;

/// The number of packages that are named as the reason for a drain; the rest are only counted.
const PACKAGES_NAMED_MAX: usize = 5;

/// Turns a node's plan into an update in place, if the round file and the node's packages allow that. Otherwise it
/// adds the reason to the node's warnings. A node with nothing to do is planned in place too, so that it is not drained
/// without a question if it gets packages later.
pub(crate) fn plan_node_in_place(
    file: &RoundFile,
    node: &NodeName,
    software: &NodeSoftware,
    node_plan: &mut RoundNodePlan,
    view: &DecisionView,
) {
    if !file.in_place {
        return;
    }
    let Some(reason) = why_drain_is_needed(file, software, view) else { return node_plan.switch_to_in_place(true) };
    RoundWarning::new(UpdateWarning::NeedsDrain, format!("needs a drain {reason}")).add_to_node(node_plan);
    if view.rules.own.declared == DeclaredLocation::Node(node.clone()) {
        node_plan.refusals.push(format!("pitlane runs on it, and it needs a drain {reason}; write except: [{node}]"));
    }
}

/// Whether the round would drain the node, if it has anything to do there.
pub(crate) fn needs_drain(file: &RoundFile, software: &NodeSoftware, view: &DecisionView) -> bool {
    !file.in_place || why_drain_is_needed(file, software, view).is_some()
}

/// Why the node cannot be updated in place, as words that follow "needs a drain". The node's script decides which
/// packages are harmless, and a script that does not say counts as a no.
fn why_drain_is_needed(file: &RoundFile, software: &NodeSoftware, view: &DecisionView) -> Option<String> {
    let upgrade = pending_upgrade(file, software).filter(|upgrade| !upgrade.is_empty());
    // The outer `None` means that there is nothing to install, the inner one that the script gives no judgement.
    match upgrade.map(|upgrade| upgrade.needs_drain.as_ref()) {
        Some(None) => Some("because its pitlane-work cannot tell which packages are harmless".to_owned()),
        Some(Some(packages)) if !packages.is_empty() => {
            let named = packages.iter().take(PACKAGES_NAMED_MAX).map(|(name, why)| format!("{name} ({why})"));
            let more =
                (packages.len() > PACKAGES_NAMED_MAX).then(|| format!("{} more", packages.len() - PACKAGES_NAMED_MAX));
            Some(format!("for {}", format_list(named.chain(more))))
        }
        _ => reboot_reason(file, software, view).map(|why| format!("for a reboot ({why})")),
    }
}

pub(crate) fn is_approved_in_place(round: &Round, node: &NodeName) -> bool {
    round.plan.approved_plan().is_some_and(|approved| approved.plan.in_place.contains(node))
}

/// Extends `offer`, a changed plan with a description of its changes, if `node` is approved in place but needs a drain.
/// If packages are the reason, the other remaining nodes will get them too, so one question covers them all.
pub(crate) fn add_needed_drains_to_offer(
    round: &Round,
    node: &NodeName,
    software: &NodeSoftware,
    offer: Option<(RoundPlan, String)>,
    view: &DecisionView,
) -> Option<(RoundPlan, String)> {
    let approved = round.plan.approved_plan().filter(|_| is_approved_in_place(round, node));
    let Some((approved, reason)) = approved.zip(why_drain_is_needed(&round.file, software, view)) else { return offer };
    let (mut plan, news) = match offer {
        Some((plan, packages)) => (plan, format!("{packages}, and needs a drain {reason}")),
        None => (approved.plan.clone(), format!("the approved packages, but needs a drain {reason}")),
    };

    let packages = software.upgrade.as_ref().and_then(|upgrade| upgrade.needs_drain.as_ref());
    let concerns_all = packages.is_some_and(|packages| !packages.is_empty());
    let mut drained = Vec::new();
    let mut warnings = Vec::new();
    for entry in round.remaining_nodes().filter(|entry| concerns_all || &entry.node == node) {
        let (true, Some(own)) = (plan.in_place.remove(&entry.node), &entry.plan) else { continue };
        let drain = own.plan_with_drain();
        plan.downtime.0.extend(&drain.downtime.0);
        plan.needs_person.extend(drain.needs_person.iter().cloned());
        warnings.extend(drain.refusals.iter().chain(&drain.warnings).map(|text| format!("{}: {text}", entry.node)));
        drained.push(&entry.node);
    }

    let reboots = reboot_reason(&round.file, software, view).is_some();
    plan.reboots |= reboots;
    let reboot = if reboots { " and rebooted" } else { "" };
    let text = format!("{}: drained{reboot} instead of updated in place, {reason}", format_list(drained));
    RoundWarning::new(UpdateWarning::NeedsDrain, text).add_to_plan(&mut plan);
    plan.warnings.extend(warnings);
    put_marked_warnings_first(&mut plan);
    Some((plan, news))
}

/// Makes the plans of the remaining nodes agree with the round's latest plan, so that people see what they are asked to
/// approve. `node` is the next node; its reboot is expected of every node that was planned in place and is drained.
pub(crate) fn align_node_plans(round: &mut Round, node: &NodeName, software: &NodeSoftware, view: &DecisionView) {
    let Some(in_place) = round.latest_plan().filter(|_| round.file.in_place).map(|plan| plan.in_place.clone()) else {
        return;
    };
    let reboot = reboot_reason(&round.file, software, view);
    let packages = pending_upgrade(&round.file, software).map_or(0, |all| all.installs.len() + all.removals.len());
    for entry in round.nodes.iter_mut().filter(|entry| entry.state == RoundNodeState::Waiting) {
        let is_listed = in_place.contains(&entry.node);
        let Some(own) = entry.plan.as_mut().filter(|own| own.in_place != is_listed) else { continue };
        own.switch_to_in_place(is_listed);
        own.reboot = reboot.clone().filter(|_| !is_listed);
        if &entry.node == node {
            own.packages = packages;
            own.idle = packages == 0 && reboot.is_none();
        }
    }
}

/// Turns a case that has not begun its installation into an ordinary one, once a plan that drains its node is approved.
pub(crate) fn drain_if_approved_plan_does(round: &mut Round, context: &mut CaseContext) {
    let is_waiting = matches!(context.case.phase, Phase::Preparing { .. } | Phase::HandedOver { cancelled: None, .. });
    let node = context.case.node.clone();
    let Some(work) = context.case.work.as_deref_mut().filter(|work| work.in_place_update.is_some()) else { return };
    if !is_waiting || work.stage != WorkStage::NotBegun || is_approved_in_place(round, &node) {
        return;
    }
    work.in_place_update = None;
    work.result.in_place = false;
    if let Some(entry) = round.node_mut(&node) {
        entry.work_began_at = None;
    }
    context.case.phase = Phase::new_preparing(context.view.now);
    // The node's guests have not been read for a drain yet.
    context.postpone_start_to_next_turn();
    record_step(context, InPlaceUpdateEvent::BecomesDrain);
}
