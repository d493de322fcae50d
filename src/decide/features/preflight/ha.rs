//! Checks that HA is working, that pitlane can put the node into HA maintenance, and that HA has a target for each of
//! its guests.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    GuestDetail, HA_WORKER_SERVICE, HaNodeState, HaRuleDoubt, HaRules, PowerState, ReplicationJob,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::rules::HelperSetup;
use pitlane_model::text::words::format_count;
use pitlane_model::time::age_at;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{ClusterWait, HaWait, MaintenanceWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::ha::{DEAD_AFTER_SECS, is_failback_disabled, nodes_allowed_by_node_affinity};
use crate::rules::maintenance_route::{check_api_can_switch, other_nodes_in_maintenance};
use crate::rules::nodes_out::nodes_out_wait;
use crate::view::{DecisionView, LastReading, Reading};

const UNUSED: &str = "HA manages no guest";

pub(super) fn check_ha(context: &CheckContext) -> VerdictCheck {
    let is_unused = context.view.ha_status().is_known_and("the check runs, and reports it", |ha| !ha.is_in_use());
    let foreign_maintenance = find_foreign_maintenance(context);
    if is_unused && foreign_maintenance.is_none() {
        return context.not_applicable_check(CheckName::Ha, UNUSED);
    }

    let mut result = if is_unused { Ok(CheckResult::new(UNUSED)) } else { evaluate_ha(context) };
    // If unknown, the check gives that as its answer.
    if let (Ok(result), Some(warning)) = (&mut result, foreign_maintenance) {
        result.add_warning(warning);
    }
    context.finish_check(CheckName::Ha, &context.view.seen.pve.ha, result)
}

/// It says that somebody works on the node, also where HA has no guest to move.
fn find_foreign_maintenance(context: &CheckContext) -> Option<MaintenanceWait> {
    let ha = context.view.ha_status().if_known("the check reports it")?;
    let is_ours = context.debts_for_node().any(|owed| owed.maintenance.is_some());
    (ha.is_maintenance_requested(context.node) && !is_ours)
        .then(|| MaintenanceWait::ForeignMaintenance { node: context.node.clone() })
}

fn evaluate_ha(context: &CheckContext) -> Result<CheckResult, Wait> {
    let ha = context.view.ha_status()?;
    let mut result = CheckResult::new(format!("{} managed", format_count(ha.services.len(), "guest")));
    if !ha.armed {
        result.add_blocker(HaWait::HaDisarmed);
    }

    let dead = |at: Option<pitlane_model::time::Time>| {
        at.is_none_or(|at| age_at(context.view.now, at).as_secs() > DEAD_AFTER_SECS)
    };
    if dead(ha.crm_at) {
        result.add_blocker(HaWait::HaDead { who: "HA's manager (CRM)".to_owned() });
    }
    for (node, state) in ha.nodes.iter().filter(|(_, n)| n.state == HaNodeState::Online && dead(n.lrm_at)) {
        // A worker without a timestamp may only be idle. The node's list of services tells.
        if state.lrm_at.is_some() {
            result.add_blocker(HaWait::HaDead { who: format!("HA's worker (LRM) of {node}") });
        }
    }

    check_ha_services(context, &mut result)?;
    match context.view.rules.helper {
        HelperSetup::Absent if context.view.rules.maintenance_api => {
            match check_api_can_switch(context.view, context.node, OnOff::On) {
                Err(blocker @ Wait::Maintenance(MaintenanceWait::NoMaintenanceCall { .. })) => {
                    result.add_blocker(blocker)
                }
                seen => seen?,
            }
        }
        HelperSetup::Absent => {
            result.add_blocker(MaintenanceWait::NoHelper {
                what: "keep HA from filling the node again (HA maintenance)".to_owned(),
            });
        }
        // The helper's limit applies even where the API would be used.
        HelperSetup::Installed => {
            let helper = context.view.helper_status()?;
            if !helper.quorate {
                result.add_blocker(ClusterWait::NoQuorum { member: helper.member.clone() });
            }
            let out = other_nodes_in_maintenance(context.view, context.node)?;
            let max = helper.nodes_max.max(1);
            if out.len() >= max as usize {
                let out = out.into_iter().collect();
                // The helper limits how many nodes may be in HA maintenance. If the budget is at least as strict as
                // that limit, report the budget instead.
                let budget_allows = context.view.rules.budgets.nodes_out_max > max;
                result.add_blocker(if budget_allows {
                    Wait::Maintenance(MaintenanceWait::HelperLimit { out, max })
                } else {
                    nodes_out_wait(out, max, context.view)
                });
            }
        }
    }

    for (rule, text) in &context.view.ha_rules()?.broken {
        result.add_warning(HaWait::HaRuleBroken { rule: rule.clone(), text: text.clone() });
    }

    Ok(result)
}

/// HA also chooses a node on which its daemons do not run. A guest there has no watchdog and is never restarted.
fn check_ha_services(context: &CheckContext, result: &mut CheckResult) -> Result<(), Wait> {
    let stopped = list_stopped_ha_services(context.node, context.view)?;
    if is_node_up(context.node, context.view) && is_worker_unseen(context)? {
        // The check is unknown until the survey has been read again.
        context.view.node_capabilities(context.node, context.node)?;
    }
    for reason in stopped.blockers {
        result.add_blocker(reason);
    }
    for reason in stopped.warnings {
        result.add_warning(reason);
    }
    Ok(())
}

/// Repeats the verdict's check of HA's daemons, for the guests that are on the node or on their way there by now.
pub(crate) fn ensure_ha_services_run(leaving: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    let stopped = list_stopped_ha_services(leaving, view)?;
    stopped.blockers.into_iter().next().map_or(Ok(()), |reason| Err(reason.into()))
}

#[derive(Default)]
struct StoppedHaServices {
    blockers: Vec<HaWait>,
    warnings: Vec<HaWait>,
}

fn list_stopped_ha_services(leaving: &NodeName, view: &DecisionView) -> Result<StoppedHaServices, Wait> {
    let ha = view.ha_status()?;
    let rules = view.ha_rules()?;
    // HA notices later than the cluster that a node has died or is back.
    let members =
        ha.nodes.iter().filter(|(node, member)| member.state != HaNodeState::Maintenance && is_node_up(node, view));
    let online = members.map(|(node, _)| node);
    let staying: BTreeSet<&NodeName> = online.clone().filter(|node| *node != leaving).collect();

    let mut stopped = StoppedHaServices::default();
    for node in online {
        let machine = view.node_capabilities(node, leaving);
        let Some(machine) = machine.if_known("the gate moves no running guest without the survey") else { continue };
        let services: Vec<String> = machine.stopped_ha_services().map(str::to_owned).collect();
        if services.is_empty() {
            continue;
        }

        let may_go_there = |guest: &GuestId| {
            let allowed = nodes_allowed_by_node_affinity(*guest, &staying, rules);
            allowed.is_known_and("HA has no node for the guest", |nodes| nodes.contains(node))
        };
        let is_needed = if node == leaving {
            // The node's own worker enters maintenance mode and migrates the guests.
            services.iter().any(|service| service == HA_WORKER_SERVICE)
        } else {
            ha.services.iter().any(|(guest, service)| {
                let is_here_or_arriving = &service.node == leaving || service.target.as_ref() == Some(leaving);
                is_here_or_arriving && may_go_there(guest)
            })
        };

        let reason = HaWait::HaServicesStopped { node: node.clone(), services };
        if is_needed {
            stopped.blockers.push(reason);
        } else if node == leaving || ha.services.keys().any(may_go_there) {
            stopped.warnings.push(reason);
        }
    }
    Ok(stopped)
}

fn is_node_up(node: &NodeName, view: &DecisionView) -> bool {
    view.cluster().is_known_and("other checks report it", |cluster| cluster.is_online(node))
}

/// Whether the node's worker has never reported, and the survey was read while the node was offline.
fn is_worker_unseen(context: &CheckContext) -> Result<bool, Wait> {
    let is_silent = context.view.ha_status()?.nodes.get(context.node).is_some_and(|member| member.lrm_at.is_none());
    let survey = context.view.node_survey(context.node);
    let lacks_node = survey.is_known_and("the gate moves no running guest without the survey", |survey| {
        !survey.machines.is_empty() && !survey.machines.contains_key(context.node)
    });
    Ok(is_silent && lacks_node)
}

/// Checks before the drain that every HA guest on the node has a target, because HA would silently do nothing.
pub(super) fn check_ha_candidates(context: &CheckContext) -> VerdictCheck {
    let name = CheckName::HaCandidates;
    match context.view.ha_status() {
        Ok(ha) if !ha.services.values().any(|service| &service.node == context.node) => {
            context.not_applicable_check(name, "no HA guest on the node")
        }
        _ => context.finish_check(name, &context.view.seen.pve.ha_rules, evaluate_ha_candidates(context)),
    }
}

fn evaluate_ha_candidates(context: &CheckContext) -> Result<CheckResult, Wait> {
    let planned = context.plan_result()?;
    let mut result = CheckResult::new(format!("{} with a place", format_count(planned.plan.ha.len(), "HA guest")));
    for stuck in &planned.stuck {
        if matches!(stuck, Wait::Ha(HaWait::HaNoCandidate { .. })) {
            result.add_blocker(stuck.clone());
        }
    }

    let ha = context.view.ha_status()?;
    let rules = context.view.ha_rules()?;
    let here = || ha.services.iter().filter(|(_, service)| &service.node == context.node).map(|(id, _)| *id);
    for guest in here() {
        let state = &ha.services[&guest].state;
        let trouble = Wait::Ha(HaWait::HaGuestInError { guest, state: state.clone() });
        match state.as_str() {
            // HA has given this guest up and will not start it, so it may stay on the node if it is stopped.
            "error" if is_guest_stopped(context, guest) => result.add_warning(trouble),
            "error" | "fence" | "recovery" => result.add_blocker(trouble),
            _ => {}
        }
    }

    report_rules_in_doubt(here(), rules, &mut result);
    let away: Vec<GuestId> = planned.plan.ha.keys().copied().filter(|id| is_failback_disabled(*id, rules)).collect();
    if !away.is_empty() {
        result.add_warning(HaWait::HaFailbackOff { guests: away });
    }
    let bound: Vec<GuestId> = here().filter(|id| has_unreplicated_disks(context, *id)).collect();
    if !bound.is_empty() {
        result.add_warning(HaWait::HaLocalDisks { guests: bound });
    }

    Ok(result)
}

/// Guests with the same doubt share one line.
fn report_rules_in_doubt(guests: impl Iterator<Item = GuestId>, rules: &HaRules, result: &mut CheckResult) {
    let mut guests_by_doubt: BTreeMap<&HaRuleDoubt, Vec<GuestId>> = BTreeMap::new();
    for id in guests.filter(|id| !is_kept_off_by_ha(*id, rules)) {
        if let Some(doubt) = rules.doubts.get(&id) {
            guests_by_doubt.entry(doubt).or_default().push(id);
        }
    }

    for (doubt, guests) in guests_by_doubt {
        match doubt.clone() {
            HaRuleDoubt::UnknownValue(what) => result.add_blocker(HaWait::HaValueUnknown { guests, what }),
            HaRuleDoubt::Contradicted(why) => result.add_warning(HaWait::HaRulesNotUnderstood { guests, why }),
        }
    }
}

/// HA leaves such a guest on its node, whatever the rules say.
fn is_kept_off_by_ha(guest: GuestId, rules: &HaRules) -> bool {
    rules.resources.get(&guest).is_some_and(|resource| matches!(resource.requested.as_str(), "stopped" | "disabled"))
}

fn is_guest_stopped(context: &CheckContext, guest: GuestId) -> bool {
    context.view.cluster().is_known_and("the guest counts as running", |cluster| {
        cluster.guests.get(&guest).is_some_and(|g| g.power == PowerState::Stopped)
    })
}

/// Whether the guest has local disks that exist nowhere else, not even as a replica.
fn has_unreplicated_disks(context: &CheckContext, guest: GuestId) -> bool {
    let copies = context
        .view
        .node_survey(context.node)
        .if_known("the disks count as not replicated")
        .and_then(|survey| survey.replicas.last_known("the disks count as not replicated"));
    let copied = |job: &ReplicationJob| job.guest == guest && !job.disabled && job.synced.is_some();
    context
        .view
        .guest_detail(guest)
        .is_known_and("the plan waits for a guest that is unread", GuestDetail::has_attached_local_disk)
        && !copies.is_some_and(|jobs| jobs.iter().any(copied))
}
