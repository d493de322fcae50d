//! Answers the orders to stop and to start the cluster. Either may overtake the other, and keeps what is owed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::call::CallAction;
use pitlane_model::cluster_stop::{
    ClusterRequest, ClusterStop, StartDebt, StopAction, StopGuest, StopNode, StopOptions, StopOrder, StopPhase,
    StopPlan, StopScope,
};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::StopEvent;
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::on_off::OnOff;
use pitlane_model::proof::NodeEvidence;
use pitlane_model::record::Record;
use pitlane_model::request::{OperatorRequest, RequestKind};
use pitlane_model::seen::Seen;
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::wait::{AccessWait, Wait};

use super::deadline::leave_time_to_disarm;
use super::plan::{deadline_for, find_setup, plan_stop};
use super::stop::has_missed_deadline;
use crate::features::notices::add_journal_entry;
use crate::rules::approval::{ApprovalRule, Approvers, SECOND_PERSON_WITHIN};
use crate::rules::cluster_stop::has_rebooted;
use crate::view::{DecisionView, Reading};

/// How long an order stays unanswered while its plan lacks readings. The guests of a large cluster take several turns.
const READINGS_WITHIN: Duration = Duration::from_secs(30);
const READINGS_WITH_DEADLINE_WITHIN: Duration = Duration::from_secs(12);

/// Whether the request is an order to stop that a later turn can judge better.
pub(crate) fn awaits_readings(request: &OperatorRequest, view: &DecisionView) -> bool {
    let RequestKind::Cluster(ClusterRequest::Stop(options)) = request.ask else { return false };
    let patience = if options.within.is_some() { READINGS_WITH_DEADLINE_WITHIN } else { READINGS_WITHIN };
    let is_going_down = view.state.cluster_stop.as_ref().is_some_and(|stop| goes_on(stop, view.now));

    // A new process learns the members in its first turn. However old the order is, a plan needs their answers.
    let were_nodes_asked = !matches!(view.seen.whole_cluster.layout, Seen::NotAsked);
    let is_overdue = were_nodes_asked && !is_within_last(view.now, time_of_request(request, view), patience);
    if is_going_down || is_overdue {
        return false;
    }

    let is_unread = |wait: &Wait| matches!(wait, Wait::Access(AccessWait::CannotSee { .. }));
    plan_stop(options, view).is_known_and("the order is refused", |plan| plan.obstacles.iter().any(is_unread))
}

/// The stored records, as the requests of this turn have left them.
pub(crate) struct StopRecords {
    pub stop: Option<ClusterStop>,
    first_order: Option<StopOrder>,
}

impl StopRecords {
    pub(crate) fn from_view(view: &DecisionView) -> Self {
        Self { stop: view.state.cluster_stop.clone(), first_order: view.state.first_stop_order.clone() }
    }

    pub(crate) fn stop_in_force(&mut self) -> Option<&mut ClusterStop> {
        self.stop.as_mut().filter(|stop| stop.is_in_force())
    }

    pub(crate) fn save_changes(self, view: &DecisionView, decision: &mut TurnDecision) {
        if self.stop != view.state.cluster_stop {
            decision.records.extend(self.stop.as_ref().map(ClusterStop::to_write));
        }
        match (&self.first_order, &view.state.first_stop_order) {
            (Some(order), stored) if stored.as_ref() != Some(order) => decision.records.push(order.to_write()),
            (None, Some(stored)) => decision.records.push(stored.to_removal()),
            _ => {}
        }
    }

    /// # Errors
    /// The order is refused for the given reason, and nothing has changed.
    pub(crate) fn order_stop(
        &mut self,
        request: &OperatorRequest,
        options: StopOptions,
        view: &DecisionView,
        decision: &mut TurnDecision,
    ) -> Result<(), Message> {
        options.validate()?;
        let running = self.stop.as_ref().filter(|stop| goes_on(stop, view.now));
        // Whoever repeats the command only wants to follow it, or to have a stubborn guest asked again.
        if let Some(stop) = running
            && !asks_for_more(options, time_of_request(request, view), stop)
        {
            self.stop.iter_mut().for_each(|stop| allow_further_shutdowns(stop, view.now));
            return Ok(());
        }

        // An earlier deadline needs no new plan, and the nodes may be off already.
        if running.is_some_and(|stop| stop.powers_off) {
            let Some(order) = self.collect_approvals(request, options, view, decision)? else { return Ok(()) };
            if let Some(stop) = self.stop.take() {
                journal_order(&order, &stop.scope, view, decision);
                self.stop = Some(tighten_stop(stop, &order, view.now));
            }
            return Ok(());
        }

        let plan = plan_stop(options, view).map_err(|wait| describe_refusal(&[&wait]))?;
        if running.is_none() && !plan.blockers().is_empty() {
            return Err(describe_refusal(&plan.blockers()));
        }
        let Some(order) = self.collect_approvals(request, options, view, decision)? else { return Ok(()) };

        journal_order(&order, &plan.scope, view, decision);
        journal_warnings(&plan, view, decision);
        self.stop = Some(match self.stop.take().filter(ClusterStop::is_in_force) {
            Some(stop) if goes_on(&stop, view.now) => tighten_stop(stop, &order, view.now),
            Some(earlier) => take_over_debts(new_stop(order, plan, view.now), earlier, view),
            None => new_stop(order, plan, view.now),
        });
        Ok(())
    }

    /// Returns `None` after storing the order, if it needs a second person.
    fn collect_approvals(
        &mut self,
        request: &OperatorRequest,
        options: StopOptions,
        view: &DecisionView,
        decision: &mut TurnDecision,
    ) -> Result<Option<StopOrder>, Message> {
        let at = time_of_request(request, view);
        let first = self
            .first_order
            .as_ref()
            .filter(|first| first.options == options && is_within_last(view.now, first.at, SECOND_PERSON_WITHIN.0));
        let approvers = ApprovalRule::for_cluster_stop(view).approve(first.map(|first| &first.by), &request.by);

        match approvers.map_err(|why| why.to_string())? {
            Approvers::FirstOfTwo(by) => {
                let order = StopOrder { by, second: None, at, options };
                add_journal_entry(view, decision, StopEvent::ClusterStopNeedsSecondPerson { order: order.clone() });
                self.first_order = Some(order);
                Ok(None)
            }
            Approvers::Complete { by, second } => {
                self.first_order = None;
                Ok(Some(StopOrder { by, second, at, options }))
            }
        }
    }

    /// It also withdraws an order that waits for its second person.
    ///
    /// # Errors
    /// `without` names a node that is not part of the stop, or that is back.
    pub(crate) fn order_start(
        &mut self,
        request: &OperatorRequest,
        without: &BTreeSet<NodeName>,
        view: &DecisionView,
        decision: &mut TurnDecision,
    ) -> Result<(), Message> {
        if let Some(stop) = self.stop_in_force() {
            without.iter().try_for_each(|node| ensure_node_may_be_left_out(node, stop, view))?;
            if begin_or_widen_start(stop, without, view.now) {
                let without = without.iter().cloned().collect();
                add_journal_entry(view, decision, StopEvent::ClusterStartOrdered { by: request.by.clone(), without });
            }
        }
        self.first_order = None;
        Ok(())
    }
}

/// Whether a further order joins this stop, instead of beginning a new one.
fn goes_on(stop: &ClusterStop, now: Time) -> bool {
    stop.is_going_down() && !has_missed_deadline(stop, now)
}

fn time_of_request(request: &OperatorRequest, view: &DecisionView) -> Time {
    view.seen.clock.corrected_time(request.at).min(view.now)
}

fn describe_refusal(reasons: &[&Wait]) -> Message {
    let reasons = reasons.iter().map(|wait| message!("{wait}; {}", wait.remedy()));
    message!("the cluster cannot be stopped now: {}", reasons.join_messages(". Also: "))
}

fn asks_for_more(options: StopOptions, ordered_at: Time, stop: &ClusterStop) -> bool {
    let has_earlier_deadline = deadline_for(options, ordered_at, &stop.scope)
        .is_some_and(|new| stop.deadline.is_none_or(|old| new.nodes_off_by < old.nodes_off_by));
    has_earlier_deadline || (options.powers_off() && !stop.powers_off)
}

fn allow_further_shutdowns(stop: &mut ClusterStop, now: Time) {
    stop.advanced_at = now;
    for (id, guest) in &stop.scope.guests {
        let shutdown = StopAction::Shutdown { guest: *id, kind: guest.kind, on: guest.node.clone() };
        if let Some(attempt) = stop.attempts.get_mut(&shutdown.key()) {
            attempt.accepted_count = 0;
        }
    }
}

fn journal_order(order: &StopOrder, scope: &StopScope, view: &DecisionView, decision: &mut TurnDecision) {
    let guests = scope.owed_guests().count();
    let nodes = scope.nodes.len();
    add_journal_entry(view, decision, StopEvent::ClusterStopOrdered { order: order.clone(), guests, nodes });
}

fn journal_warnings(plan: &StopPlan, view: &DecisionView, decision: &mut TurnDecision) {
    let overridden = plan.obstacles.iter().chain(&plan.running_work).map(Wait::to_string);
    for warning in overridden.chain(plan.warnings.iter().map(Message::to_string)) {
        add_journal_entry(view, decision, StopEvent::ClusterStopWarning { warning });
    }
}

fn new_stop(order: StopOrder, plan: StopPlan, now: Time) -> ClusterStop {
    ClusterStop {
        phase: StopPhase::Stopping { idle_since: None },
        phase_since: now,
        advanced_at: now,
        powers_off: order.options.powers_off(),
        deadline: deadline_for(order.options, order.at, &plan.scope)
            .map(|deadline| leave_time_to_disarm(deadline, now)),
        scope: plan.scope,
        owed_noout: BTreeSet::new(),
        owes_arming_ha: false,
        attempts: BTreeMap::new(),
        wait: None,
        order,
        also_ordered_by: BTreeSet::new(),
    }
}

/// Adds a power-off or an earlier deadline to a stop that is under way, as when the battery runs low during it.
fn tighten_stop(mut stop: ClusterStop, order: &StopOrder, now: Time) -> ClusterStop {
    stop.advanced_at = now;
    stop.powers_off = true;
    stop.also_ordered_by.insert(order.by.clone());

    if let Some(deadline) = deadline_for(order.options, order.at, &stop.scope) {
        stop.deadline = Some(deadline);
        for guest in stop.scope.guests.values_mut() {
            // What is left of the shorter time is shared out anew.
            guest.share = guest.share.filter(|share| share.until <= now);
            guest.force_at = None;
        }
    }
    stop
}

/// For a stop that overtakes the start, or repeats a stop that has ended.
fn take_over_debts(mut stop: ClusterStop, earlier: ClusterStop, view: &DecisionView) -> ClusterStop {
    for (id, guest) in &earlier.scope.guests {
        let current = stop.scope.guests.entry(*id).or_insert_with(|| guest.clone());
        if find_setup(*id, view).is_none() {
            *current = StopGuest { node: current.node.clone(), debt: current.debt.clone(), ..guest.clone() };
        }

        current.forget_shutdown();
        current.was_stopped_through_ha = guest.was_stopped_through_ha && guest.debt != StartDebt::None;
        if guest.debt != StartDebt::None {
            current.debt = StartDebt::Owed;
        }
    }
    take_over_nodes(&mut stop, &earlier, view);
    stop.also_ordered_by = earlier.ordered_by();

    // The attempts of the flags tell whether they are pitlane's. Those of guests and nodes begin anew.
    let hosts = earlier.owed_noout.iter().cloned();
    let flags = hosts.map(|host| StopAction::Noout { host, to: OnOff::On });
    for key in flags.chain([earlier.disarming(), StopAction::ArmHa]).map(|action| action.key()) {
        stop.attempts.extend(earlier.attempts.get(&key).map(|attempt| (key.clone(), attempt.clone())));
    }
    ClusterStop { owed_noout: earlier.owed_noout, owes_arming_ha: earlier.owes_arming_ha, ..stop }
}

/// The start has to wait for the earlier stop's nodes too, and those that it has switched off cannot answer again.
fn take_over_nodes(stop: &mut ClusterStop, earlier: &ClusterStop, view: &DecisionView) {
    let has_any_booted = earlier.scope.nodes.keys().any(|node| has_rebooted(node, earlier, view) == Ok(true));
    let is_evidence_current = earlier.phase == StopPhase::Stopped && earlier.powers_off && !has_any_booted;

    for (name, node) in &earlier.scope.nodes {
        let absent = StopNode { evidence: NodeEvidence::default(), is_left_to_itself: false, ..node.clone() };
        let current = stop.scope.nodes.entry(name.clone()).or_insert(absent);
        if is_evidence_current && view.node_activity(name).is_err() {
            current.clone_from(node);
        }
    }
}

fn ensure_node_may_be_left_out(node: &NodeName, stop: &ClusterStop, view: &DecisionView) -> Result<(), Message> {
    if !stop.scope.nodes.contains_key(node) {
        return Err(message!(
            "the start does not wait for {node}; its nodes are {}",
            format_list(stop.scope.nodes.keys())
        ));
    }
    if view.node_activity(node).is_ok() {
        return Err(message!("{node} answers, so it is not dead; switch it off, or leave out --without"));
    }
    Ok(())
}

/// Returns whether anything has changed.
fn begin_or_widen_start(stop: &mut ClusterStop, absent: &BTreeSet<NodeName>, now: Time) -> bool {
    if let StopPhase::Starting { without, .. } = &mut stop.phase {
        let is_wider = !absent.is_subset(without);
        without.extend(absent.iter().cloned());
        return is_wider;
    }

    stop.phase = StopPhase::Starting { without: absent.clone(), ceph_active_since: None };
    stop.phase_since = now;
    stop.wait = None;
    true
}
