//! Keeps the finished nodes under test until their round ends, because many faults of an update need load.
//!
//! Each node is checked again and again, and all are checked before a further one begins. A finding holds the next node
//! back at once. If it lasts, the round halts and pages.

mod backups;
mod ceph;
mod findings;
mod guests;
mod record;

use std::time::Duration;

use findings::{Finding, take_lasting_findings, update_suspicions};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::UpdateEvent;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::finished_nodes::FinishedNodeReading;
use pitlane_model::rounds::supervision::{FindingSource, NodeSupervision};
use pitlane_model::rounds::{Round, RoundHalt, RoundNode};
use pitlane_model::rules::rounds::StopOn;
use pitlane_model::rules::{MANUAL_POLICY, ProofCheck};
use pitlane_model::state::StoredState;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Time, time_after};
use pitlane_model::wait::{ReadingSource, RoundWait, Wait};
pub(super) use record::{begin_supervision, record_node_for_supervision};

use super::restarts::ensure_no_boot_is_in_doubt;
use super::round_turn::RoundContext;
use crate::features::cases::{
    describe_reading, describe_working_node, describe_wrong_clock, find_losses_in_ceph, find_losses_of_node,
};
use crate::view::{DecisionView, Reading, unread_source_wait};

/// The finished nodes take turns, so that their checks cost the same however many there are.
const TIME_PER_CHECK: Duration = Duration::from_secs(60);
const CHECK_AGAIN_IN_DOUBT_AFTER: Duration = Duration::from_secs(30);

pub(super) fn plan_supervision_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    let Some(round) = state.round.as_ref().filter(|_| state.paused.is_none()) else { return };
    let due = round.supervised_nodes().map(|entry| (entry.node.clone(), entry.supervision.check_due_at()));
    read_plan.finished_nodes.extend(due);
    read_plan.nodes.extend(backups::find_node_to_compare_with(round).cloned());
}

/// Judges this turn's readings of the finished nodes, and halts the round for what has lasted.
pub(super) fn supervise_finished_nodes(context: &mut RoundContext) {
    let view = context.view;
    // What cannot be read while the cluster cannot says nothing about a node.
    if view.cluster().is_err() {
        return;
    }

    let nodes: Vec<NodeName> = context.round.supervised_nodes().map(|entry| entry.node.clone()).collect();
    for node in nodes {
        let Some(entry) = context.round.nodes.iter().find(|entry| entry.node == node) else { continue };
        let supervisor = NodeSupervisor { round: &context.round, entry, view, state: entry.supervision.clone() };
        let (state, lasting) = supervisor.judge_node();
        if let Some(entry) = context.round.node_mut(&node) {
            entry.supervision = state;
        }
        if !lasting.is_empty() {
            halt_for_findings(context, node, format_list(lasting));
        }
    }
}

/// # Errors
/// A finished node may have rebooted, is in doubt, or is yet to be checked.
pub(super) fn ensure_finished_nodes_are_sound(context: &RoundContext) -> Result<(), Wait> {
    ensure_no_boot_is_in_doubt(context)?;
    for entry in context.round.supervised_nodes() {
        if let Some(suspicion) = entry.supervision.suspicions.values().next() {
            let finding = suspicion.text.clone();
            return Err(RoundWait::UpdatedNodeInDoubt { node: entry.node.clone(), finding }.into());
        }
    }

    if context.round.supervised_nodes().any(|entry| entry.supervision.check_due_at() <= context.view.now) {
        context.view.cluster()?;
        return Err(unread_source_wait(ReadingSource::Node));
    }
    Ok(())
}

fn halt_for_findings(context: &mut RoundContext, node: NodeName, findings: String) {
    let result = context.round.nodes.iter().find(|entry| entry.node == node).map(|entry| &entry.result);
    let changes = result.and_then(|result| context.round.describe_changes_of(result));
    let cause = changes.map_or_else(|| "its reboot".to_owned(), |changes| format!("its update with {changes}"));
    let why = format!("{node} has got worse since {cause}: {findings}");

    // Somebody has been paged about a node that halts the round already.
    let is_news = context.round.status.harmed_nodes().all(|harmed| *harmed != node);
    if is_news {
        context.record_event(UpdateEvent::NodeGotWorse { round: context.round_name(), node: node.clone(), findings });
    }
    context.add_halt(RoundHalt::for_harmed_node(why, node, context.view.now));
}

/// One finished node during one turn.
struct NodeSupervisor<'t, 'a> {
    round: &'t Round,
    entry: &'t RoundNode,
    view: &'t DecisionView<'a>,
    state: NodeSupervision,
}

impl NodeSupervisor<'_, '_> {
    /// Returns the new state, and the findings that halt the round.
    fn judge_node(mut self) -> (NodeSupervision, Vec<String>) {
        let view = self.view;
        let node = &self.entry.node;
        let mut has_lasted = false;

        // If unknown, no node begins either, and the suspicions stay.
        if let Some(Ok(losses)) = self.state.baseline.as_ref().map(|working| find_losses_in_ceph(node, working, view)) {
            let found: Vec<Finding> = losses.into_iter().map(Finding::from).collect();
            has_lasted |= update_suspicions(&mut self.state, FindingSource::Ceph, &found, view.now);
            self.forget_reports_that_have_ended(FindingSource::Ceph, &found);
        }

        if let Some(reading) = view.seen.finished_nodes.nodes.get(node) {
            let found = match self.check_node(reading) {
                Ok(found) => {
                    self.forget_reports_that_have_ended(FindingSource::Node, &found);
                    self.state.checked_at = Some(reading.description.asked_at);
                    found
                }
                Err(unread) => vec![Finding::for_unread_node(&unread)],
            };
            has_lasted |= update_suspicions(&mut self.state, FindingSource::Node, &found, view.now);
            self.state.next_check_at = Some(self.find_time_of_next_check(reading.description.asked_at));
        } else if self.state.check_due_at() > self.find_time_of_next_check(view.now) {
            // The clock was set back.
            self.state.next_check_at = None;
        }

        let lasting = if has_lasted { take_lasting_findings(&mut self.state) } else { Vec::new() };
        (self.state, lasting)
    }

    /// # Errors
    /// The node has not answered.
    fn check_node(&mut self, reading: &FinishedNodeReading) -> Result<Vec<Finding>, Wait> {
        let view = self.view;
        let node = &self.entry.node;
        let current = describe_reading(&reading.description, view)?;
        let workload = view.fresh_value_or_wait(ReadingSource::Node, &reading.workload)?;

        // The description could not be saved when the node passed its health checks.
        if self.state.baseline.is_none() {
            let working =
                describe_working_node(node, current.clone(), view.now, view).if_known("the next check tries again");
            self.state.baseline = working.map(Box::new);
        }

        let mut found = Vec::new();
        let since = self.state.checked_at.or(self.entry.work_began_at).unwrap_or(view.now);
        if let Some(working) = &mut self.state.baseline {
            found.extend(find_losses_of_node(node, working, &current, view)?.into_iter().map(Finding::from));
            found.extend(ceph::find_restarted_osds(working, &workload.detail, since, view));
            found.extend(ceph::find_crashes(node, working, view));
        }

        let policy = view.rules.find_policy(&MANUAL_POLICY.into());
        if policy.is_some_and(|policy| policy.prove.checks.contains(&ProofCheck::TimeSync)) {
            found.extend(describe_wrong_clock(node, view).map(|text| Finding::once_settled("clock", text)));
        }
        if let Some(done_at) = self.entry.done_at() {
            found.extend(backups::find_failed_backup(self.round, done_at, &mut self.state, &workload.detail, view));
        }
        if self.round.file.stop_on.contains(&StopOn::StoppedGuest) {
            found.extend(guests::judge_guests(node, &mut self.state, workload, view));
        }
        Ok(found)
    }

    /// While the round is halted, a finding that comes and goes is not reported each time.
    fn forget_reports_that_have_ended(&mut self, source: FindingSource, found: &[Finding]) {
        if !self.round.status.is_halted() {
            self.state.reported.retain(|name, from| *from != source || found.iter().any(|one| one.name == *name));
        }
    }

    fn find_time_of_next_check(&self, checked_at: Time) -> Time {
        let soak_ends = [self.state.soak_ends_at, self.round.first_soak_end()];
        let soak_end = soak_ends.into_iter().flatten().filter(|end| *end > checked_at).min();
        let interval = match soak_end {
            _ if !self.state.suspicions.is_empty() => CHECK_AGAIN_IN_DOUBT_AFTER,
            Some(_) => TIME_PER_CHECK,
            None => self.round.supervised_nodes().map(|_| TIME_PER_CHECK).sum(),
        };

        // What follows a soak rests on a check at its end.
        time_after(checked_at, interval).min(soak_end.unwrap_or(Time::MAX))
    }
}
