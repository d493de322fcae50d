//! The plan for a cluster that has lost quorum: Proxmox's `pvecm expected`, once a person has seen every missing member off.
//!
//! Without quorum no other witness counts. A member that is only cut off may have quorum on its side, or get it in the same way.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Opinion;
use pitlane_model::recovery::{Advice, Outage};
use pitlane_model::step::Switch;
use pitlane_model::time::age;
use pitlane_model::wait::Source;
use pitlane_model::words::list;

use super::facts::Facts;
use super::lines::UNSEEN_MAX;
use super::rooms::Rooms;
use super::{commands, lines, plan, witnesses};
use crate::view::View;

const WARNING: &str = "If a missing member runs after all, both sides may start the same guest and destroy its disks. Keep the \
                       missing members off until they can reach this one, and do not change the cluster's members meanwhile. A \
                       restart of corosync undoes the command.";

/// What a member says that answers and has no quorum.
fn minority<'a>(view: &View<'a>) -> Option<&'a Opinion> {
    view.fresh(Source::Cluster, &view.seen.pve.first).ok().filter(|cluster| !cluster.quorate)
}

/// Opens the outage of a missing member, so that it can hold a person's word. Outages are otherwise seen only with quorum.
pub fn open_outage(node: &NodeName, all: &mut Vec<Outage>, facts: &Facts) {
    let is_missing = |cluster: &&Opinion| cluster.nodes.get(node).is_some_and(|row| !row.online);
    let Some(cluster) = minority(facts.view).filter(is_missing) else { return };
    let at = all.iter().position(|outage| &outage.node == node && !outage.is_past()).unwrap_or(all.len());
    if at == all.len() {
        all.push(Outage::new(node.clone(), facts.view.seen.blind_since.unwrap_or(facts.view.now)));
    }
    let outage = &mut all[at];
    outage.seen_at = facts.view.now;
    lines::observe_cause(outage, cluster, facts);
    plan::complete(outage, &mut Rooms::new(facts), facts, true);
}

/// A person's word ends when the member shows up, or was not watched for long.
pub fn watch(all: &mut [Outage], view: &View) {
    let Some(cluster) = minority(view) else { return };
    for outage in all.iter_mut().filter(|outage| outage.seen_off_by.is_some()) {
        let unseen = age(view.now, outage.seen_at);
        if cluster.online(&outage.node)
            || unseen > UNSEEN_MAX
            || witnesses::power(&outage.node, view) == Ok(Switch::On)
        {
            outage.seen_off_by = None;
        } else if unseen > UNSEEN_MAX / 5 {
            outage.seen_at = view.now;
        }
    }
}

/// The next step while the cluster has no quorum; `None` while it has, or cannot be seen.
pub fn advice(facts: &Facts) -> Option<Advice> {
    let (view, cluster) = (facts.view, minority(facts.view)?);
    let (present, missing): (Vec<_>, Vec<_>) = cluster.nodes.keys().partition(|node| cluster.online(node));
    missing.first()?;
    let is_seen_off = |node: &NodeName| {
        let mut outages =
            view.state.outages.iter().filter(|outage| &outage.node == node && !outage.is_past());
        outages.any(|outage| outage.seen_off_by.is_some() && age(view.now, outage.seen_at) <= UNSEEN_MAX)
    };
    let member = &cluster.member;
    let unconfirmed: Vec<_> = missing.iter().filter(|node| !is_seen_off(node)).collect();
    Some(if unconfirmed.is_empty() {
        let text = format!(
            "{member} has no quorum, and a person has seen {} off. {WARNING} As root on {member}:",
            list(&missing)
        );
        Advice::new(text, lower_expected_votes(member, &present, &missing, facts))
    } else {
        let text = format!(
            "{member} has no quorum, so no guest can start, and nodes with guests of HA reset themselves. Bring members back if you \
             can. Do not lower the expected votes yet, because the other side may be at work. If they will not be back soon, switch \
             {} off, read the serial number on the machine, and say so; then this plan shows the next step:",
            list(&unconfirmed)
        );
        Advice::new(
            text,
            unconfirmed.iter().map(|node| format!("pitlane recovery off {node} --serial SERIAL")),
        )
    })
}

/// For the plan that is printed before the day, if this node's death will cost quorum.
pub fn advice_beforehand(node: &NodeName, facts: &Facts) -> Option<Advice> {
    let votes = facts.losses.quorum.get(node).filter(|_| minority(facts.view).is_none())?;
    let stays = |other: &&NodeName| *other != node && facts.nodes.get(*other).is_some_and(|row| row.online);
    let (present, missing): (Vec<_>, Vec<_>) = facts.nodes.keys().partition(stays);
    let member = present.first()?;
    let text = format!(
        "Without {node}, {} of {} votes stay: the cluster has no quorum, and no guest can start. Lower the expected votes only when \
         you have seen {} off. {WARNING} As root on {member}:",
        votes.left,
        votes.total,
        list(&missing)
    );
    let block = lower_expected_votes(member, &present, &missing, facts);
    Some(Advice::new(text, block.into_iter().map(|line| format!("# {line}"))))
}

fn lower_expected_votes(
    on: &NodeName,
    present: &[&NodeName],
    missing: &[&NodeName],
    facts: &Facts,
) -> Vec<String> {
    let votes_of =
        |node: &&NodeName| facts.losses.votes.and_then(|votes| votes.nodes.get(*node)).copied().unwrap_or(1);
    let expected = present.iter().map(votes_of).sum::<u32>().max(1);
    let checks = missing.iter().map(|node| commands::still_offline(node));
    commands::on(on, checks.chain([format!("pvecm expected {expected}")]))
}
