//! Is HA active, can pitlane keep it off the node, and does it have a place for each of its guests?

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaNodeState, Power, Replica};
use pitlane_model::rules::HelperSetup;
use pitlane_model::time::age;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::{Source, Wait};
use pitlane_model::words::count;

use super::question::{CheckResult, Question};
use crate::ha::keeps_away;

/// Proxmox itself calls a manager with an older timestamp dead.
const DEAD_AFTER_SECS: u64 = 30;

pub(super) fn check(q: &Question) -> Check {
    if q.view.ha().is_ok_and(|ha| !ha.in_use()) {
        return q.not_applicable(CheckName::Ha, "HA manages no guest");
    }
    q.answer(CheckName::Ha, &q.view.seen.pve.ha, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ha = q.view.ha()?;
    let mut result = CheckResult::new(format!("{} managed", count(ha.services.len(), "guest")));
    if !ha.armed {
        result.block(Wait::HaDisarmed);
    }
    let dead = |at: Option<pitlane_model::time::Time>| {
        at.is_none_or(|at| age(q.view.now, at).as_secs() > DEAD_AFTER_SECS)
    };
    if dead(ha.crm_at) {
        result.block(Wait::HaDead { who: "HA's manager (CRM)".to_owned() });
    }
    for (node, state) in ha.nodes.iter().filter(|(_, n)| n.state == HaNodeState::Online && dead(n.lrm_at)) {
        // A node that never ran an HA guest has a sleeping LRM without a timestamp; that is no fault.
        if state.lrm_at.is_some() {
            result.block(Wait::HaDead { who: format!("HA's worker (LRM) of {node}") });
        }
    }
    match q.view.rules.helper {
        HelperSetup::Absent => {
            result.block(Wait::NoHelper {
                what: "keep HA from filling the node again (HA maintenance)".to_owned(),
            });
        }
        HelperSetup::Installed => {
            let helper = q.view.fresh(Source::Helper, &q.view.seen.helper)?;
            if !helper.quorate {
                result.block(Wait::NoQuorum { member: helper.member.clone() });
            }
            let (out, max) = (maintained_beside(q)?, helper.nodes_max.max(1));
            if out.len() >= max as usize {
                let out = out.into_iter().collect();
                // Where the budget allows no more either, that is the reason to read.
                let budget_allows = q.view.rules.budgets.nodes_out_max > max;
                result.block(if budget_allows {
                    Wait::HelperLimit { out, max }
                } else {
                    Wait::NodesOut { out, max }
                });
            }
        }
    }
    let ours = q.owed().any(|owed| owed.maintenance.is_some());
    if ha.maintenance_requested(q.node) && !ours {
        result.warn(Wait::ForeignMaintenance { node: q.node.clone() });
    }
    for (rule, text) in &q.view.ha_rules()?.broken {
        result.warn(Wait::HaRuleBroken { rule: rule.clone(), text: text.clone() });
    }
    Ok(result)
}

/// Other nodes under HA maintenance, or soon: the helper counts them, also those that a person requested.
fn maintained_beside(q: &Question) -> Result<BTreeSet<NodeName>, Wait> {
    let members = &q.view.cluster()?.nodes;
    let requested = q.view.ha()?.nodes.iter();
    let requested =
        requested.filter(|(name, node)| node.maintenance_requested && members.contains_key(*name));
    let owed = q.view.state.cases.iter().filter(|case| case.owed.maintenance.is_some());
    let all = requested.map(|(name, _)| name).chain(owed.map(|case| &case.node));
    Ok(all.filter(|name| *name != q.node).cloned().collect())
}

/// Every HA guest on the node has somewhere to go, found before the drain: HA itself would say nothing and do nothing.
pub(super) fn candidates(q: &Question) -> Check {
    let name = CheckName::HaCandidates;
    match q.view.ha() {
        Ok(ha) if !ha.services.values().any(|service| &service.node == q.node) => {
            q.not_applicable(name, "no HA guest on the node")
        }
        _ => q.answer(name, &q.view.seen.pve.ha_rules, find_candidates(q)),
    }
}

fn find_candidates(q: &Question) -> Result<CheckResult, Wait> {
    let planned = q.planned()?;
    let mut result = CheckResult::new(format!("{} with a place", count(planned.plan.ha.len(), "HA guest")));
    for stuck in &planned.stuck {
        if matches!(stuck, Wait::HaNoCandidate { .. }) {
            result.block(stuck.clone());
        }
    }
    let (ha, rules) = (q.view.ha()?, q.view.ha_rules()?);
    let here = || ha.services.iter().filter(|(_, service)| &service.node == q.node).map(|(id, _)| *id);
    for guest in here() {
        let state = &ha.services[&guest].state;
        let trouble = Wait::HaGuestInError { guest, state: state.clone() };
        match state.as_str() {
            // HA has given it up. One that is down may stay aboard, and HA does not start it either.
            "error" if is_down(q, guest) => result.warn(trouble),
            "error" | "fence" | "recovery" => result.block(trouble),
            _ => {}
        }
    }
    let away: Vec<GuestId> = planned.plan.ha.keys().copied().filter(|id| keeps_away(*id, rules)).collect();
    if !away.is_empty() {
        result.warn(Wait::HaKeepsAway { guests: away });
    }
    let bound: Vec<GuestId> = here().filter(|id| only_here(q, *id)).collect();
    if !bound.is_empty() {
        result.warn(Wait::HaLocalDisks { guests: bound });
    }
    Ok(result)
}

fn is_down(q: &Question, guest: GuestId) -> bool {
    q.view
        .cluster()
        .is_ok_and(|cluster| cluster.guests.get(&guest).is_some_and(|g| g.power == Power::Stopped))
}

/// Its disks are on this node and nowhere else, not even as a replica.
fn only_here(q: &Question, guest: GuestId) -> bool {
    let copies = q.view.survey(q.node).ok().and_then(|survey| survey.replicas.any_age());
    let copied = |job: &Replica| job.guest == guest && !job.disabled && job.synced.is_some();
    q.view.guest(guest).is_ok_and(|detail| !detail.local_disks.is_empty())
        && !copies.is_some_and(|jobs| jobs.iter().any(copied))
}
