//! Advice for a cluster that has lost quorum: run `pvecm expected`, once an operator has confirmed that every missing
//! member is off.
//!
//! Without quorum, only that confirmation proves that a member is off. A member that is merely cut off from the network
//! may still have quorum with other members, or may be given quorum with the same command.

use pitlane_model::api::recovery::{RecoveryAction, RecoveryInstruction};
use pitlane_model::assessment::{LostQuorum, MissingNode, SPLIT_BRAIN_WARNING};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::message;
use pitlane_model::need::PageCause;
use pitlane_model::observed::{ClusterSnapshot, CorosyncVotes, Guest, PowerState};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::Outage;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::ReadingSource;

use super::OutageTracker;
use super::progress::{MAX_OBSERVATION_GAP, update_outage_cause};
use crate::features::recovery::plan::{RecoveryCapacity, RecoveryFacts, add_missing_restore_plans};
use crate::features::recovery::printed::{command_to_assert_offline, wrap_commands_in_shell_block};
use crate::rules::node_off::{ensure_node_is_silent, verified_power_state_or_reason};
use crate::view::{DecisionView, LastReading, Reading};

/// Returns the snapshot of the member that answers, if that member has no quorum.
fn snapshot_without_quorum<'a>(view: &DecisionView<'a>) -> Option<&'a ClusterSnapshot> {
    view.fresh_value_or_wait(ReadingSource::Cluster, &view.seen.pve.first)
        .if_known("silence does not show that quorum is lost")
        .filter(|cluster| !cluster.quorate)
}

/// Since when the members that are offline count as missing. No outage is opened without quorum, so that time is added.
/// The need of the quorum's page outlasts a restart, and is still there in the first turn with quorum.
pub(super) fn missing_since(view: &DecisionView) -> Time {
    let paged = view.state.needs.iter().filter(|need| need.cause == PageCause::LostQuorum).map(|need| need.since);
    paged.chain(view.seen.blind_since).fold(view.now, Time::min)
}

impl OutageTracker<'_> {
    /// Describes the loss of quorum, with the confirmations of this turn; `None` if there is quorum or nobody answers.
    pub(crate) fn find_lost_quorum(&self) -> Option<LostQuorum> {
        let view = self.view;
        let cluster = snapshot_without_quorum(view)?;
        let votes = last_known_votes(self.facts.as_ref(), view);
        let (present, absent): (Vec<_>, Vec<_>) = cluster.nodes.keys().partition(|node| cluster.is_online(node));

        let describe = |node: &&NodeName| {
            let ran = cluster.guests_on(node).filter(|(id, guest)| self.did_run(**id, guest));
            let (guests, guest_names) = ran.map(|(id, guest)| (*id, self.last_known_name(*id, guest))).unzip();
            let is_confirmed_off = is_confirmed_off(node, &self.outages, view);
            let answers = ensure_node_is_silent(node, view).is_err();
            MissingNode { node: NodeName::clone(node), guests, guest_names, is_confirmed_off, answers }
        };
        let missing: Vec<MissingNode> = absent.iter().map(describe).collect();

        let are_all_off = !missing.is_empty() && missing.iter().all(|node| node.is_confirmed_off && !node.answers);
        let commands = are_all_off.then(|| commands_to_lower_votes(&cluster.member, &present, &absent, votes));
        let votes_left = count_votes(&present, votes);
        Some(LostQuorum {
            since: missing_since(view),
            member: cluster.member.clone(),
            present: present.into_iter().cloned().collect(),
            missing,
            votes_left,
            votes_total: votes_left + count_votes(&absent, votes) + votes.map_or(0, |votes| votes.qdevice),
            commands: commands.unwrap_or_default(),
        })
    }

    fn last_known_name(&self, id: GuestId, guest: &Guest) -> String {
        self.facts.as_ref().and_then(|facts| facts.guests.get(&id)).map_or(&guest.name, |saved| &saved.name).clone()
    }

    /// Proxmox soon lists the guests of a missing node as unknown. What was saved about them counts then.
    fn did_run(&self, id: GuestId, guest: &Guest) -> bool {
        let saved = self.facts.as_ref().and_then(|facts| facts.guests.get(&id));
        match guest.power {
            PowerState::Running => true,
            PowerState::Stopped => false,
            PowerState::Unknown => !guest.template && saved.is_none_or(|info| info.was_running),
        }
    }
}

/// Opens an outage for a missing member while the cluster has no quorum, so that an operator's power-off confirmation
/// can be stored in it. The regular detection of outages needs quorum.
pub(crate) fn open_outage_without_quorum(node: &NodeName, all_outages: &mut Vec<Outage>, facts: &RecoveryFacts) {
    let is_missing = |cluster: &&ClusterSnapshot| cluster.nodes.get(node).is_some_and(|row| !row.online);
    let Some(cluster) = snapshot_without_quorum(facts.view).filter(is_missing) else { return };
    let at = all_outages
        .iter()
        .position(|outage| &outage.node == node && !outage.only_failback_remains())
        .unwrap_or(all_outages.len());
    if at == all_outages.len() {
        all_outages.push(Outage::new(node.clone(), missing_since(facts.view)));
    }
    let outage = &mut all_outages[at];
    outage.seen_at = facts.view.now;
    update_outage_cause(outage, cluster, facts);
    add_missing_restore_plans(outage, &mut RecoveryCapacity::new(facts), facts, true);
}

/// Drops an operator's power-off confirmation if the member shows up or was not observed for too long.
pub(crate) fn expire_power_off_confirmations(all_outages: &mut [Outage], view: &DecisionView) {
    let Some(cluster) = snapshot_without_quorum(view) else { return };
    for outage in all_outages.iter_mut().filter(|outage| outage.availability.power_off_confirmed_by().is_some()) {
        let unseen = age_at(view.now, outage.seen_at);
        if cluster.is_online(&outage.node)
            || unseen > MAX_OBSERVATION_GAP
            || verified_power_state_or_reason(&outage.node, view) == Ok(OnOff::On)
        {
            outage.availability.clear_power_off_confirmation();
        } else if unseen > MAX_OBSERVATION_GAP / 5 {
            // Renewing the time in every turn would rewrite the stored outage each time.
            outage.seen_at = view.now;
        }
    }
}

/// Returns the next step for a cluster without quorum; `None` if it has quorum or cannot be observed.
pub(crate) fn lost_quorum_advice(facts: &RecoveryFacts) -> Option<RecoveryInstruction> {
    let view = facts.view;
    let cluster = snapshot_without_quorum(facts.view)?;
    let (present, missing): (Vec<_>, Vec<_>) = cluster.nodes.keys().partition(|node| cluster.is_online(node));
    if missing.is_empty() {
        // Every member is present, so there is no node to confirm as off.
        return None;
    }

    let member = &cluster.member;
    if let Some(answer) = missing.iter().find_map(|node| ensure_node_is_silent(node, view).err()) {
        let text = message!(
            "{member} has no quorum, so no guest can start. {answer}. Do not lower the expected votes; {}.",
            answer.remedy()
        );
        return Some(RecoveryInstruction::new(text, []));
    }

    let unconfirmed: Vec<_> =
        missing.iter().filter(|node| !is_confirmed_off(node, &view.state.outages, view)).collect();
    Some(if unconfirmed.is_empty() {
        let text = format!(
            "{member} has no quorum, and a person has seen {} off. {SPLIT_BRAIN_WARNING} As root on {member}:",
            format_list(&missing)
        );
        RecoveryInstruction::new(
            text,
            commands_to_lower_votes(member, &present, &missing, last_known_votes(Some(facts), view)),
        )
    } else {
        let text = format!(
            "{member} has no quorum, so no guest can start, and nodes with HA guests reset themselves. Bring nodes \
             back if you can. Do not lower the expected votes yet, because the other partition may still be \
             running. If they will not be back soon, switch {} off, read the serial number on the server, and \
             confirm it; then this plan shows the next step:",
            format_list(&unconfirmed)
        );
        let commands = unconfirmed.iter().map(|node| message!("[pitlane recovery off {node} --serial SERIAL]"));
        let instruction = RecoveryInstruction::suggesting(text, commands);
        match unconfirmed[..] {
            [node] => instruction.with_action(RecoveryAction::ConfirmPowerOff { node: NodeName::clone(node) }),
            _ => instruction,
        }
    })
}

/// Returns the advice for a plan printed in advance, if the failure of this node would cost quorum.
pub(crate) fn quorum_advice_if_node_died(node: &NodeName, facts: &RecoveryFacts) -> Option<RecoveryInstruction> {
    if snapshot_without_quorum(facts.view).is_some() {
        // Quorum is lost already, and `lost_quorum_advice` says what to do.
        return None;
    }
    let votes = facts.losses.quorum.get(node)?;
    let stays = |other: &&NodeName| *other != node && facts.nodes.get(*other).is_some_and(|row| row.online);
    let (present, missing): (Vec<_>, Vec<_>) = facts.nodes.keys().partition(stays);
    let member = present.first()?;
    let text = format!(
        "Without {node}, {} of {} votes stay: the cluster has no quorum, and no guest can start. Lower the expected votes only when \
         you have seen {} off. {SPLIT_BRAIN_WARNING} As root on {member}:",
        votes.left,
        votes.total,
        format_list(&missing)
    );
    let block = commands_to_lower_votes(member, &present, &missing, facts.losses.votes);
    Some(RecoveryInstruction::new(text, block.into_iter().map(|line| format!("# {line}"))))
}

fn commands_to_lower_votes(
    executing_node: &NodeName,
    present_nodes: &[&NodeName],
    missing_nodes: &[&NodeName],
    votes: Option<&CorosyncVotes>,
) -> Vec<String> {
    let expected = count_votes(present_nodes, votes).max(1);
    let checks = missing_nodes.iter().map(|node| command_to_assert_offline(node));
    wrap_commands_in_shell_block(executing_node, checks.chain([format!("pvecm expected {expected}")]))
}

fn last_known_votes<'a>(facts: Option<&RecoveryFacts<'a>>, view: &DecisionView<'a>) -> Option<&'a CorosyncVotes> {
    facts.and_then(|facts| facts.losses.votes).or(view.seen.pve.votes.last_for_display())
}

/// A node whose votes were never read has Proxmox's default of one.
fn count_votes(nodes: &[&NodeName], votes: Option<&CorosyncVotes>) -> u32 {
    nodes.iter().map(|node| votes.and_then(|votes| votes.nodes.get(*node)).copied().unwrap_or(1)).sum()
}

fn is_confirmed_off(node: &NodeName, all_outages: &[Outage], view: &DecisionView) -> bool {
    let mut outages = all_outages.iter().filter(|outage| &outage.node == node && !outage.only_failback_remains());
    outages.any(|outage| {
        outage.availability.power_off_confirmed_by().is_some()
            && age_at(view.now, outage.seen_at) <= MAX_OBSERVATION_GAP
    })
}
