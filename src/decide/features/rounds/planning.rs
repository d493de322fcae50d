//! Builds the plan of a round. That takes several observations, each of which reads the guests and the software of a
//! few nodes.

use std::collections::BTreeSet;

use pitlane_model::case::rounds::WorkResult;
use pitlane_model::ids::{GuestId, NodeName, Person};
use pitlane_model::observation::Observed;
use pitlane_model::observed::software::{NodeSoftware, PROXMOX_PACKAGE};
use pitlane_model::plan::PlanEffect;
use pitlane_model::rounds::{
    PlannedDowntime, Round, RoundEnding, RoundNode, RoundNodePlan, RoundNodeState, RoundPlan, RoundPlanState,
    RoundStatus,
};
use pitlane_model::rules::rounds::{RebootMode, RoundFile, RoundWork};
use pitlane_model::rules::{DeclaredLocation, MANUAL_POLICY, Rules};
use pitlane_model::state::StoredState;
use pitlane_model::wait::{ApprovalWait, BudgetWait, GuestWait, HaWait, Wait};

use super::ceph_order::{add_multi_mds_filesystems, ceph_order_warnings, changes_ceph_version};
use super::drain_obstacles::{DrainObstacles, judge_missing_targets};
use super::in_place_update::plan_node_in_place;
use super::kept_back::{describe_unmet_dependencies, kept_back_packages, why_node_stays_behind};
use super::node_order::{describe_untried_guests, list_containers_to_leave, sort_nodes};
use super::obstacles::obstacle_warnings;
use super::own_check::reason_to_refuse_check;
use super::planned_work::add_planned_work_warnings;
use super::precedent::add_precedent_warnings;
use super::repositories::repository_warnings;
use super::round_turn::RoundContext;
use super::software_checks::{
    adjusted_plan_and_package_differences, describe_script_mismatch, has_work_on_node, pending_upgrade,
    reasons_to_refuse_work, reboot_reason, software_warnings,
};
use super::versions::{
    example_host_by_running_version, proxmox_and_ceph_versions, refusal_if_three_ceph_versions_coexist,
};
use super::warnings::{NodesByMessage, RoundWarning, put_marked_warnings_first};
use crate::features::preflight::{find_staged_network_changes, verdict_and_plan};
use crate::rules::cluster_needs::is_off_on_purpose;
use crate::rules::consent::UpdateWarning;
use crate::rules::drain_plan::list_limited_containers;
use crate::rules::own_guest::find_guest_running_pitlane;
use crate::rules::placement::proxmox_version::{is_older_release, would_drop_guest_identity};
use crate::view::{DecisionView, Reading};

/// The number of nodes whose guests are read in one observation. Each node costs several hundred API calls.
pub(crate) const NODES_PER_READ: usize = 4;

/// Validates the round file and returns a round that is not planned yet.
///
/// # Errors
/// Everything that is wrong with the file for this cluster.
pub fn draft_round(
    file: &RoundFile,
    operator: Person,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> Result<Round, String> {
    let view = DecisionView::new(state, observed, rules);
    let cluster = view.cluster().map_err(|wait| format!("{wait}; try again when the cluster answers"))?;

    let mut wrong: Vec<String> =
        file.invalid_keys_with_remedies().into_iter().map(|(key, text)| format!("{key}: {text}")).collect();
    if !rules.rounds.allowed {
        wrong.push(
            "rolling updates need their own SSH key, hand.work_key; pitlane init root@NODE --update-key makes it"
                .to_owned(),
        );
    }
    wrong.extend(rules.rounds.calendar_for(file).err());
    wrong.extend(rules.rounds.find_precedent_mistake(file).map(|remedy| format!("after: {remedy}")));
    wrong.extend(file.describe_unknown_nodes(cluster.nodes.keys()));

    let is_left_out = |node: &NodeName| file.listed_nodes().is_empty() && is_off_on_purpose(node, cluster, &view);
    let nodes: Vec<&NodeName> =
        cluster.nodes.keys().filter(|node| file.includes_node(node) && !is_left_out(node)).collect();
    for node in &nodes {
        if !cluster.is_online(node) {
            wrong.push(format!("{node} is offline; bring it back, or write except: [{node}]"));
        } else if !file.in_place && rules.own.declared == DeclaredLocation::Node((*node).clone()) {
            wrong.push(format!("pitlane runs on {node} and cannot watch its reboot; write except: [{node}]"));
        }
    }
    if nodes.is_empty() {
        wrong.push("no node takes part; look at nodes and except".to_owned());
    }

    if !wrong.is_empty() {
        return Err(wrong.join(". Also: "));
    }

    let entry = |node: &NodeName| RoundNode {
        node: node.clone(),
        state: RoundNodeState::Waiting,
        plan: None,
        cases: Vec::new(),
        work_began_at: None,
        uptimes_when_done: Default::default(),
        boot: Default::default(),
        result: WorkResult::default(),
        check: Default::default(),
        guest_outcome: None,
        retries: 0,
        supervision: Default::default(),
        is_given_back: false,
    };
    Ok(Round {
        file: file.clone(),
        by: operator,
        started_at: view.now,
        is_approved_in_advance: false,
        agreed_plan: None,
        nodes: nodes.into_iter().map(entry).collect(),
        plan: RoundPlanState::Planning,
        status: RoundStatus::Running,
        wait: None,
        known_faults: BTreeSet::new(),
        journal: Vec::new(),
        date: None,
        preparation: Default::default(),
        schedule: None,
        announcement: None,
        last_decision: None,
    })
}

/// Adds one observation to a draft. Also returns what is still missing, if the plan remains incomplete.
pub fn continue_planning(
    round: Round,
    state: &StoredState,
    observed: &Observed,
    rules: &Rules,
) -> (Round, Result<(), Wait>) {
    let view = DecisionView::new(state, observed, rules);
    let mut context = RoundContext::new(&view, round);
    let result = plan_round(&mut context);
    (context.round, result)
}

/// Builds the plan and offers it for approval. A round whose plan has refusals is ended.
///
/// # Errors
/// Some of the required facts have not been observed yet.
pub(super) fn plan_round(context: &mut RoundContext) -> Result<(), Wait> {
    let view = context.view;
    let round = &mut context.round;
    for entry in round.nodes.iter_mut().filter(|entry| entry.state == RoundNodeState::Waiting && entry.plan.is_none()) {
        entry.plan = Some(plan_node_drain(&entry.node, &round.file, view)?);
    }
    let nodes_to_update = sort_nodes(round, view)?;
    let read = round.remaining_nodes().map(|entry| Ok((entry.node.clone(), view.node_software(&entry.node)?)));
    let all: Vec<(NodeName, &NodeSoftware)> = read.collect::<Result<_, Wait>>()?;

    let mut plan = plan_work_common_to_all_nodes(&round.file, &all, view)?;
    let file = round.file.clone();
    let mut warnings = NodesByMessage::default();
    let mut refusals = NodesByMessage::default();
    for (node, software) in &all {
        let Some(RoundNode { plan: Some(own), result, .. }) = round.node_mut(node) else { continue };
        let upgrade = pending_upgrade(&file, software);
        own.packages = upgrade.map_or(0, |upgrade| upgrade.installs.len() + upgrade.removals.len());
        own.has_kept_back = kept_back_packages(&file, software).is_some();
        result.hypervisor = software.hypervisor_versions().unwrap_or_default();
        own.reboot = reboot_reason(&file, software, view);
        own.idle = !has_work_on_node(&file, software, result, view);
        judge_missing_targets(&file, software, &all, own);
        plan_node_in_place(&file, node, software, own, view);
        plan.in_place.extend(own.in_place.then(|| node.clone()));
        refusals.add_messages(node, reasons_to_refuse_work(&file, software));
        refusals.add_messages(node, Vec::from_iter(reason_to_refuse_check(&file, &plan, software)));
        refusals.add_messages(node, differences_from_first_node(&file, &plan, software, &all[0]));
        for warning in software_warnings(&file, software, own.reboot.is_some()) {
            warning.add_for_node(node, &mut warnings, &mut plan);
        }
        if own.reboot.is_some() && !own.start_at_boot.is_empty() {
            let started = GuestWait::StartsAtBoot { guests: own.start_at_boot.clone(), is_rebooted: true };
            RoundWarning::of_drain(&started.into(), &file).add_for_node(node, &mut warnings, &mut plan);
        }
        let of_verdict = std::mem::take(&mut own.warnings);
        if !own.idle {
            warnings.add_messages(node, of_verdict);
            plan.needs_person.extend(own.needs_person.iter().cloned());
            refusals.add_messages(node, std::mem::take(&mut own.refusals));
            plan.downtime.0.extend(&own.downtime.0);
            plan.reboots |= own.reboot.is_some();
        }
    }
    // If unmet dependencies leave nothing to install, refuse the round instead of reporting success.
    if round.remaining_nodes().all(|entry| entry.plan.as_ref().is_some_and(|own| own.idle)) {
        for (node, software) in &all {
            refusals.add_messages(node, Vec::from_iter(describe_unmet_dependencies(&file, software)));
        }
    }
    if file.work == RoundWork::Upgrade {
        let channel_refusals = super::repositories::channel_refusals(&all);
        if channel_refusals.is_empty() {
            for (node, text) in repository_warnings(&all) {
                RoundWarning::new(UpdateWarning::RepositoriesDiffer, text).add_for_node(
                    &node,
                    &mut warnings,
                    &mut plan,
                );
            }
        }
        for (node, text) in channel_refusals {
            refusals.add_messages(&node, vec![text]);
        }
    }
    let changing = all.iter().filter(|(_, software)| changes_ceph_version(&file, software, view));
    let changing: Vec<&NodeName> = changing.map(|(node, _)| node).collect();
    if !changing.is_empty() {
        add_multi_mds_filesystems(&mut plan, view)?;
        for text in ceph_order_warnings(round, &changing, view)? {
            RoundWarning::new(UpdateWarning::CephOrder, text).add_to_plan(&mut plan);
        }
    }
    if let Some(text) = describe_untried_guests(&file, &nodes_to_update).filter(|_| !round.has_begun()) {
        RoundWarning::new(UpdateWarning::GuestsNotTried, text).add_to_plan(&mut plan);
    }
    plan.containers_to_leave = list_containers_to_leave(round, &nodes_to_update);
    if file.leave_containers && may_balancer_move_any(&plan.containers_to_leave, view)? {
        let text = "HA's balancer (ha-auto-rebalance) may move and restart the containers that are left again";
        RoundWarning::new(UpdateWarning::BalancerMovesContainers, text.to_owned()).add_to_plan(&mut plan);
    }
    let one_way_guests = describe_one_way_guests(&plan, &all);
    add_planned_work_warnings(&mut plan, round, one_way_guests, view);
    add_precedent_warnings(&mut plan, round, view)?;
    if file.refresh && round.preparation.pass.is_none() {
        let text = "a preview does not refresh the package lists, so the real plan may have other packages";
        RoundWarning::new(UpdateWarning::OnlyPreview, text.to_owned()).add_to_plan(&mut plan);
    }
    for text in obstacle_warnings(round, view) {
        RoundWarning::new(UpdateWarning::WillWait, text).add_to_plan(&mut plan);
    }
    warnings.remove_messages_of(&refusals);
    plan.warnings.extend(warnings.into_lines(all.len()));
    put_marked_warnings_first(&mut plan);
    plan.refusals.extend(refusals.into_lines(all.len()));
    let refused = !plan.refusals.is_empty();
    round.plan.offer_plan_for_approval(plan);
    if refused {
        context.end_round(RoundEnding::Refused);
    }
    Ok(())
}

fn may_balancer_move_any(guests: &BTreeSet<GuestId>, view: &DecisionView) -> Result<bool, Wait> {
    let rules = view.ha_rules()?;
    Ok(rules.auto_rebalance && guests.iter().any(|id| rules.resources.contains_key(id)))
}

fn describe_hardware(node: &NodeName, view: &DecisionView) -> Option<String> {
    let processor = &view.node_capabilities(node, node).if_known("the node gets the whole soak")?.model;
    let firmware = view.state.patches.nodes.get(node).and_then(|state| state.firmware.value.as_ref());
    let server = firmware.and_then(|firmware| firmware.model.as_deref());
    (!processor.is_empty()).then(|| server.map_or_else(|| processor.clone(), |server| format!("{server}, {processor}")))
}

fn plan_node_drain(node: &NodeName, file: &RoundFile, view: &DecisionView) -> Result<RoundNodePlan, Wait> {
    let policy = view
        .rules
        .find_policy(&MANUAL_POLICY.into())
        .ok_or_else(|| ApprovalWait::PolicyGone { policy: MANUAL_POLICY.into() })?;
    // Wait until the node is read, so that missing data does not become an obstacle in its plan.
    view.node_detail(node)?;
    view.node_survey(node)?;

    let (verdict, planned) = verdict_and_plan(node, None, policy, view);
    let planned = planned?;
    let plan = planned.plan;
    let cluster = view.cluster()?;
    let own_guest = find_guest_running_pitlane(node, view)?;

    let mut reasons: Vec<Wait> = verdict.blocking_reasons();
    reasons.retain(is_obstacle_in_round);
    if file.reboot_mode() != RebootMode::Never {
        reasons.extend(find_staged_network_changes(node, view));
    }
    let obstacles = DrainObstacles::from_reasons(node, &reasons, !planned.guests_to_read.is_empty(), view);

    let mut node_plan = RoundNodePlan {
        guests: plan.moves.len() + plan.ha.len(),
        has_blocked_guests: !planned.stuck.is_empty() || !planned.unplaced.is_empty(),
        move_secs: plan.forecast.map_or(0, |forecast| forecast.secs),
        downtime: PlannedDowntime::from_plan(&plan, Some(cluster)),
        effect: Some(PlanEffect::from_plan(&plan, Some(cluster))),
        restart_pauses: super::obstacles::restart_pauses(&plan, view),
        limited_containers: list_limited_containers(&plan, view)?,
        runs_pitlane: own_guest.is_some(),
        needs_announcement: super::obstacles::needs_announcement(&plan, view),
        refusals: obstacles.refusals,
        missing_targets: obstacles.missing_targets,
        goes_last: obstacles.goes_last,
        hardware: describe_hardware(node, view),
        ..RoundNodePlan::default()
    };

    for text in obstacles.warnings {
        RoundWarning::new(UpdateWarning::WillWait, text).add_to_node(&mut node_plan);
    }
    // The obstacles and the plan's downtime already say the others.
    for warning in plan.warnings.iter().filter(|warning| !reasons.contains(warning) && !warning.is_planned_downtime()) {
        match warning {
            // It matters only if the node is rebooted, which is not known yet.
            Wait::Guest(GuestWait::StartsAtBoot { guests, .. }) => node_plan.start_at_boot.clone_from(guests),
            _ => RoundWarning::of_drain(warning, file).add_to_node(&mut node_plan),
        }
    }
    Ok(node_plan)
}

/// Whether a reason against a single drain also counts against the node in a round.
fn is_obstacle_in_round(reason: &Wait) -> bool {
    // A round has its own window, and reports disarmed HA once for all nodes.
    !matches!(reason, Wait::Budget(BudgetWait::OutsideWindow { .. }) | Wait::Ha(HaWait::HaDisarmed))
}

/// Plans the work that all nodes share. `software_by_node` is in the order of the work; the first node's packages and
/// script become the plan for all.
fn plan_work_common_to_all_nodes(
    file: &RoundFile,
    software_by_node: &[(NodeName, &NodeSoftware)],
    view: &DecisionView,
) -> Result<RoundPlan, Wait> {
    let mut plan =
        RoundPlan { versions: example_host_by_running_version(view)?.into_keys().collect(), ..RoundPlan::default() };
    for (_, software) in software_by_node.iter().rev() {
        plan.versions.extend(proxmox_and_ceph_versions(|package| software.packages.get(package)));
        plan.check = file.check.as_ref().and_then(|name| software.checks.get(name).cloned()).or(plan.check);
        plan.script = file.script.as_ref().and_then(|name| software.scripts.get(name).cloned()).or(plan.script);
        if let Some(upgrade) = pending_upgrade(file, software) {
            plan.packages.extend(upgrade.installs.clone());
            let replaced = software.packages.iter().filter(|(name, _)| upgrade.installs.contains_key(*name));
            plan.installed.extend(replaced.map(|(name, version)| (name.clone(), version.clone())));
            plan.removals.extend(upgrade.removals.clone());
        }
    }

    plan.refusals.extend(refusal_if_three_ceph_versions_coexist(
        file,
        software_by_node.iter().map(|(node, software)| (node, *software)),
        view,
    )?);
    let needs_drain =
        |(_, software): &(NodeName, &NodeSoftware)| super::in_place_update::needs_drain(file, software, view);
    if software_by_node.iter().any(needs_drain) && view.ha_status()?.is_in_use() && !view.ha_status()?.armed {
        plan.refusals.push(format!("{}; {}", Wait::Ha(HaWait::HaDisarmed), Wait::Ha(HaWait::HaDisarmed).remedy()));
    }

    if let Some(guests) = describe_one_way_guests(&plan, software_by_node)
        && let Some(new) = plan.packages.get(PROXMOX_PACKAGE)
    {
        let text = format!(
            "{guests} cannot go back from Proxmox {new}, so the first node can be drained only when a second one is done"
        );
        RoundWarning::new(UpdateWarning::OneWayGuests, text).add_to_plan(&mut plan);
    }

    Ok(plan)
}

/// The kinds of guest that cannot move from an updated node back to one that is not updated yet, if any.
fn describe_one_way_guests(plan: &RoundPlan, software_by_node: &[(NodeName, &NodeSoftware)]) -> Option<&'static str> {
    let new = plan.packages.get(PROXMOX_PACKAGE)?;
    let mut installed = software_by_node.iter().filter_map(|(_, software)| software.packages.get(PROXMOX_PACKAGE));
    if installed.clone().any(|old| would_drop_guest_identity(new, old)) {
        return Some("VMs and containers");
    }
    installed.any(|old| is_older_release(old, new)).then_some("running VMs")
}

/// Describes how a node's software differs from that of the first node.
fn differences_from_first_node(
    file: &RoundFile,
    plan: &RoundPlan,
    software: &NodeSoftware,
    (first, first_software): &(NodeName, &NodeSoftware),
) -> Vec<String> {
    if file.work != RoundWork::Upgrade {
        return Vec::from_iter(
            describe_script_mismatch(file, plan, software).map(|why| format!("{why}, which {first} has")),
        );
    }
    if software.suite != first_software.suite {
        vec![format!(
            "it runs Debian {}, and {first} runs {}; finish that upgrade by hand",
            software.suite, first_software.suite
        )]
    } else if let Some(why) = why_node_stays_behind(file, plan, software) {
        vec![why]
    } else {
        let other = adjusted_plan_and_package_differences(file, plan, software);
        Vec::from_iter(
            other.map(|(_, mismatch)| format!("it would end with {mismatch}; run apt-get update on every node")),
        )
    }
}
