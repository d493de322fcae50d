//! Will guests that see their node's own processor find the same elsewhere? Ours are kept off unlike nodes by the planner;
//! HA does not check, so where it might choose one the node does not leave.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, Machine};
use pitlane_model::plan::{How, Plan};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};
use crate::placement::host_processor::{self, missing_features, sees_host_processor};
use crate::placement::proxmox_version;
use crate::way::Targets;

pub(super) fn check(q: &Question) -> Check {
    q.answer(CheckName::Processors, &q.view.seen.pve.first, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let cluster = q.view.cluster()?;
    let plan = &q.planned()?.plan;
    let compared = q.view.survey(q.node)?.machines.values().filter(|seen| seen.any_age().is_some()).count();
    let mut result = CheckResult::new(format!("{} compared", count(compared, "processor")));
    for (guest, nodes) in &plan.ha {
        let Some(row) = cluster.guests.get(guest) else { continue };
        let targets = Targets::of_drain(*guest, row, q.view.guest(*guest)?, q.node, q.view)?;
        for node in nodes.iter().filter_map(|node| targets.offer(node)) {
            if let Some(unmet) =
                host_processor::check(targets.needs(), &node).filter(|unmet| unmet.is_certain)
            {
                let why = format!("it {}", unmet.reason);
                result.block(Wait::UnlikeProcessor { guest: *guest, node: node.name.clone(), why });
            }
        }
    }
    // All features are there, and still: the guest was started with another model.
    let mut others: Vec<GuestId> = Vec::new();
    for step in &plan.moves {
        let (Some(row), Ok(detail)) = (cluster.guests.get(&step.guest), q.view.guest(step.guest)) else {
            continue;
        };
        let model = |node| processor(q, node).map(|machine| &machine.model);
        if sees_host_processor(&detail.requirements) && model(&row.node) != model(&step.to) {
            others.push(step.guest);
        }
    }
    if !others.is_empty() {
        others.sort_unstable();
        result.warn(Wait::OtherProcessor { guests: others });
    }
    let stranded = no_way_home(q, plan);
    if !stranded.is_empty() {
        result.warn(Wait::NoWayHome { guests: stranded.into_iter().collect() });
    }
    // A rolling update upgrades the node before its guests return.
    let upgraded_meanwhile = q.case.is_some_and(|case| case.work.is_some());
    let on_newer = go_to_newer_proxmox(q, plan);
    if !upgraded_meanwhile && !on_newer.is_empty() {
        result.warn(Wait::HomeIsOlder { node: q.node.clone(), guests: on_newer });
    }
    Ok(result)
}

/// Our running virtual machines whose target has a newer Proxmox than this node: pitlane does not migrate them back.
fn go_to_newer_proxmox(q: &Question, plan: &Plan) -> Vec<GuestId> {
    let is_newer = |node| {
        let both = processor(q, node).zip(processor(q, q.node));
        both.is_some_and(|(there, home)| proxmox_version::reason_against(there, home).is_some())
    };
    let live = plan.moves.iter().filter(|step| step.kind == GuestKind::Qemu && step.how != How::Offline);
    let guests: BTreeSet<GuestId> =
        live.filter(|step| step.from.is_none() && is_newer(&step.to)).map(|step| step.guest).collect();
    guests.into_iter().collect()
}

/// Guests that may go where a processor has more than this one: whatever begins there counts on it, so while they run they
/// do not come home. Ours are left where they are then; for HA's, maintenance is kept until a person has chosen.
fn no_way_home(q: &Question, plan: &Plan) -> BTreeSet<GuestId> {
    let ha = plan.ha.iter().flat_map(|(guest, nodes)| nodes.iter().map(|node| (*guest, node)));
    let ours = plan.moves.iter().filter(|step| step.from.is_none() && step.how != How::Offline);
    let ours = ours.map(|step| (step.guest, &step.to));
    let more = |(guest, node): &(GuestId, &NodeName)| {
        let (home, there) = (processor(q, q.node), processor(q, node));
        q.view.guest(*guest).is_ok_and(|detail| sees_host_processor(&detail.requirements))
            && home.zip(there).is_some_and(|(home, there)| !missing_features(there, home).is_empty())
    };
    ha.chain(ours).filter(more).map(|(guest, _)| guest).collect()
}

fn processor<'a>(q: &Question<'a>, node: &NodeName) -> Option<&'a Machine> {
    q.view.survey(q.node).ok()?.processor(node)
}
