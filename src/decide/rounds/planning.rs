//! The plan of a round. It takes several looks: each brings the guests and the software of a few nodes.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName, Person};
use pitlane_model::observed::Observed;
use pitlane_model::observed::software::{PROXMOX, Software};
use pitlane_model::round::{
    Downtime, NodePlan, NodeStanding, Round, RoundEnding, RoundFile, RoundNode, RoundPlan, Work, WorkResult,
};
use pitlane_model::rules::{Declared, Rules};
use pitlane_model::state::State;
use pitlane_model::wait::Wait;
use pitlane_model::words::{guests, list};

use super::round_turn::RoundTurn;
use super::{fitness, obstacles, versions};
use crate::cluster_needs::spare_nodes::is_off_on_purpose;
use crate::own_guest::{moves_itself, own_guest};
use crate::placement::proxmox_version::is_older;
use crate::preflight::judge;
use crate::requests::MANUAL;
use crate::view::View;

/// Nodes whose guests one look reads: some hundred calls for each.
pub const AT_ONCE: usize = 4;

/// A round that is not planned yet.
///
/// # Errors
/// Everything that is wrong with the file for this cluster.
pub fn draft(
    file: &RoundFile,
    by: Person,
    state: &State,
    seen: &Observed,
    rules: &Rules,
) -> Result<Round, String> {
    let view = View::new(state, seen, rules);
    let cluster = view.cluster().map_err(|wait| format!("{wait}; try again when the cluster can be seen"))?;
    let mut wrong: Vec<String> =
        file.mistakes().into_iter().map(|(key, text)| format!("{key}: {text}")).collect();
    if !rules.rounds.allowed {
        wrong.push("rounds need a key of their own, hand.work_key (docs/ROUNDS-ACCESS.md)".to_owned());
    }
    wrong.extend(rules.rounds.calendar(file).err());
    let named = file.listed().iter().chain(&file.except).chain(&file.order);
    let unknown: BTreeSet<_> = named.filter(|node| !cluster.nodes.contains_key(*node)).collect();
    if !unknown.is_empty() {
        wrong.push(format!(
            "the cluster has no {}; members are {}",
            list(unknown),
            list(cluster.nodes.keys())
        ));
    }
    let is_left_out = |node: &NodeName| file.listed().is_empty() && is_off_on_purpose(node, cluster, &view);
    let nodes: Vec<&NodeName> =
        cluster.nodes.keys().filter(|node| file.takes(node) && !is_left_out(node)).collect();
    for node in &nodes {
        if !cluster.online(node) {
            wrong.push(format!("{node} is offline; bring it back, or write except: [{node}]"));
        } else if rules.own.declared == Declared::Node((*node).clone()) {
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
        state: NodeStanding::Waiting,
        plan: None,
        cases: Vec::new(),
        left_at: None,
        uptimes_when_done: Default::default(),
        result: WorkResult::default(),
    };
    Ok(Round {
        file: file.clone(),
        by,
        started_at: view.now,
        yes: false,
        nodes: nodes.into_iter().map(entry).collect(),
        offer: None,
        first_approver: None,
        approved: None,
        halt: None,
        stop: None,
        end: None,
        wait: None,
        known_faults: BTreeSet::new(),
        story: Vec::new(),
    })
}

/// Adds what one look brought to a draft; and what is missing, if it has no plan after that.
pub fn plan_further(
    round: Round,
    state: &State,
    seen: &Observed,
    rules: &Rules,
) -> (Round, Result<(), Wait>) {
    let view = View::new(state, seen, rules);
    let mut turn = RoundTurn::new(&view, round);
    let result = plan(&mut turn);
    (turn.round, result)
}

/// Makes the offer, and ends a round whose plan has refusals.
///
/// # Errors
/// Not everything is seen yet.
pub fn plan(turn: &mut RoundTurn) -> Result<(), Wait> {
    let (view, round) = (turn.view, &mut turn.round);
    for entry in
        round.nodes.iter_mut().filter(|entry| entry.state == NodeStanding::Waiting && entry.plan.is_none())
    {
        entry.plan = Some(of_its_guests(&entry.node, view)?);
    }
    let named = |entry: &RoundNode| {
        round.file.order.iter().position(|node| *node == entry.node).unwrap_or(usize::MAX)
    };
    round.nodes.sort_by_key(|entry| {
        (named(entry), entry.plan.as_ref().map(|plan| (plan.runs_pitlane, plan.guests)))
    });
    let read = round.waiting().map(|entry| Ok((entry.node.clone(), view.software(&entry.node)?)));
    let all: Vec<(NodeName, &Software)> = read.collect::<Result<_, Wait>>()?;

    let mut plan = of_all_nodes(&round.file, &all, view)?;
    let (file, mut warnings, mut refusals) = (round.file.clone(), ByText::default(), ByText::default());
    for (node, software) in &all {
        let Some(RoundNode { plan: Some(own), result, .. }) = round.node_mut(node) else { continue };
        let upgrade = fitness::upgrade(&file, software);
        own.packages = upgrade.map_or(0, |upgrade| upgrade.installs.len() + upgrade.removals.len());
        result.hypervisor = software.hypervisor().unwrap_or_default();
        (own.reboot, own.idle) =
            (fitness::reboot(&file, software, view), !fitness::has_work(&file, software, result, view));
        refusals.add(node, fitness::refusals(&file, software));
        refusals.add(node, differences(&file, &plan, software, &all[0]));
        warnings.add(node, fitness::warnings(&file, software, own.reboot.is_some()));
        if own.reboot.is_some() && !own.start_at_boot.is_empty() {
            warnings.add(
                node,
                vec![format!(
                    "the reboot starts the stopped {}; switch onboot off to keep that from happening",
                    guests(&own.start_at_boot)
                )],
            );
        }
        let of_verdict = std::mem::take(&mut own.warnings);
        if !own.idle {
            warnings.add(node, of_verdict);
            refusals.add(node, std::mem::take(&mut own.refusals));
            plan.downtime.0.extend(&own.downtime.0);
        }
    }
    plan.warnings.extend(obstacles::warnings(round, view));
    plan.warnings.extend(warnings.lines(all.len()));
    plan.refusals.extend(refusals.lines(all.len()));
    let refused = !plan.refusals.is_empty();
    round.offer = Some(plan);
    if refused {
        turn.end(RoundEnding::Refused);
    }
    Ok(())
}

fn of_its_guests(node: &NodeName, view: &View) -> Result<NodePlan, Wait> {
    let policy =
        view.rules.policy(&MANUAL.into()).ok_or_else(|| Wait::PolicyGone { policy: MANUAL.into() })?;
    view.node(node)?;
    view.survey(node)?;
    let (verdict, planned) = judge(node, None, policy, view);
    let (plan, cluster, own) = (planned?.plan, view.cluster()?, own_guest(node, view)?);
    let counts = |reason: &Wait| match reason {
        Wait::SelfOnNode { .. } => !own.is_some_and(|(id, guest)| moves_itself(id, guest, &plan)),
        Wait::DrainsToday { .. } | Wait::OutsideWindow { .. } | Wait::HaDisarmed => false,
        _ => true,
    };
    // These do not pass by themselves, and the round would wait at this node without end.
    let (lasting, reasons): (Vec<_>, Vec<_>) =
        verdict.reasons().into_iter().filter(counts).partition(|reason| {
            matches!(reason, Wait::NodeServesStorage { .. } | Wait::GuestServesStorage { .. })
        });
    let reasons = reasons.into_iter().map(|reason| format!("could not leave now, {reason}"));
    let refusals =
        lasting.iter().map(|reason| format!("{reason}; {}; or write except: [{node}]", reason.remedy()));
    let starts = |id: &GuestId| {
        cluster.guests.get(id).is_some_and(|guest| !guest.ha && !guest.template)
            && view.guest(*id).is_ok_and(|detail| detail.onboot)
    };
    Ok(NodePlan {
        guests: plan.moves.len() + plan.ha.len(),
        move_secs: plan.forecast.map_or(0, |forecast| forecast.secs),
        downtime: Downtime::of(&plan, Some(cluster)),
        runs_pitlane: own.is_some(),
        needs_announcement: obstacles::needs_announcement(&plan, view),
        start_at_boot: plan.stays.keys().copied().filter(starts).collect(),
        warnings: reasons.chain(plan.warnings.iter().map(Wait::to_string)).collect(),
        refusals: refusals.collect(),
        ..NodePlan::default()
    })
}

/// `all`: in the order of the work. The packages and the script of the first node are those of all.
fn of_all_nodes(file: &RoundFile, all: &[(NodeName, &Software)], view: &View) -> Result<RoundPlan, Wait> {
    let mut plan =
        RoundPlan { versions: versions::running(view)?.into_keys().collect(), ..RoundPlan::default() };
    for (_, software) in all.iter().rev() {
        plan.versions.extend(versions::named(|package| software.packages.get(package)));
        plan.script =
            file.script.as_ref().and_then(|name| software.scripts.get(name).cloned()).or(plan.script);
        if let Some(upgrade) = fitness::upgrade(file, software) {
            plan.packages.extend(upgrade.installs.clone());
            plan.removals.extend(upgrade.removals.clone());
        }
    }
    plan.refusals.extend(versions::three_of_ceph(
        file,
        all.iter().map(|(node, software)| (node, *software)),
        view,
    )?);
    if view.ha()?.in_use() && !view.ha()?.armed {
        plan.refusals.push(format!("{}; {}", Wait::HaDisarmed, Wait::HaDisarmed.remedy()));
    }
    let mut now = all.iter().filter_map(|(_, software)| software.packages.get(PROXMOX));
    if let Some(new) = plan.packages.get(PROXMOX).filter(|new| now.any(|old| is_older(old, new))) {
        plan.warnings.push(format!("running VMs cannot go back from Proxmox {new}, so the first node can be drained only when a second one is done"));
    }
    Ok(plan)
}

/// How a node differs from the first one.
fn differences(
    file: &RoundFile,
    plan: &RoundPlan,
    software: &Software,
    (first, of_first): &(NodeName, &Software),
) -> Vec<String> {
    if file.work != Work::Upgrade {
        return Vec::from_iter(
            fitness::other_script(file, plan, software).map(|why| format!("{why}, which {first} has")),
        );
    }
    let other: Vec<&String> = software.repositories.symmetric_difference(&of_first.repositories).collect();
    if software.suite != of_first.suite {
        vec![format!(
            "it runs Debian {}, and {first} runs {}; finish that upgrade by hand",
            software.suite, of_first.suite
        )]
    } else if !other.is_empty() {
        vec![format!("its repositories differ from those of {first} in {}; make them the same", list(other))]
    } else {
        let other = fitness::other_packages(file, plan, software);
        Vec::from_iter(
            other.map(|(_, news)| format!("it would end with {news}; run apt-get update on every node")),
        )
    }
}

/// What holds for many nodes is said once.
#[derive(Default)]
struct ByText(BTreeMap<String, BTreeSet<NodeName>>);

impl ByText {
    fn add(&mut self, node: &NodeName, texts: Vec<String>) {
        for text in texts {
            self.0.entry(text).or_default().insert(node.clone());
        }
    }

    fn lines(self, all: usize) -> impl Iterator<Item = String> {
        self.0.into_iter().map(move |(text, nodes)| match nodes.len() {
            n if n == all && n > 1 => format!("each node: {text}"),
            _ => format!("{}: {text}", list(nodes)),
        })
    }
}
