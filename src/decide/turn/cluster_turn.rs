//! The steps of [`crate::decide`], in their order, and the working state that they share.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use pitlane_model::attendance::WorkKey;
use pitlane_model::case::{Case, CaseEnding, CaseOrigin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::CaseEvent;
use pitlane_model::state::TurnDecision;
use pitlane_model::time::Period;

use super::attendance::save_attendance;
use super::display_state::fill_display_state;
use super::requests::{RequestTargets, apply_request};
use super::turn_interval::next_turn_interval;
use crate::features::case_context::CaseContext;
use crate::features::cases::{
    abort_if_late, add_case_notices, add_vendor_notices, current_vendor_entry, does_case_rely_on_approval,
    drop_undone_debts, escalate_to_drain_if_required, initial_in_place_state, is_queueable, leaked_silences,
    note_turn_without_checks, observe_arrivals, observe_guests, observe_silence, prepare_phase, record_end_of_pause,
    record_guests_found_elsewhere, record_paused_turn, release_noout_for_healing, report_passed_deadlines, run_phase,
    set_or_escalate_wait, warn_of_missed_backups, withdraw_approval_from_trial, withdraw_case_approval_if_old,
};
use crate::features::customers::inform_customers;
use crate::features::guest_watch::GuestWatches;
use crate::features::notices::{add_fault_notices, add_quorum_notices, add_self_health_notices, save_needs};
use crate::features::recovery::{OutageTracker, advance_restore_tests, is_test_waiting_for_backups};
use crate::features::rounds::{
    RoundSet, advance_schedules, announce_round, halt_for_failed_guest, run_helper_phase, save_schedule_ledger,
    update_round_from_case, wait_if_overtaken,
};
use crate::gate::ClearedActions;
use crate::rules::part_places::record_part_places;
use crate::rules::shared_budgets::wanted_budget_slots;
use crate::view::{DecisionView, pause_wait};

/// The most phases that one case may pass in one turn, so that a bug cannot cause an endless loop.
const PHASES_PER_TURN_MAX: usize = 4;
/// A power order takes several turns, for which an operator waits while guests are down.
const POWER_ORDER_TURN_INTERVAL: Period = Period::secs(2);

/// The cases, the rounds and the outages of a cluster while one turn is decided.
pub(crate) struct ClusterTurn<'a> {
    view: &'a DecisionView<'a>,
    cases: Vec<CaseContext<'a>>,
    /// The ID of the next case to be opened.
    next_case: u64,
    rounds: RoundSet<'a>,
    outages: OutageTracker<'a>,
    watches: GuestWatches<'a>,
    decision: TurnDecision,
    actions: ClearedActions,
    /// The work whose approval this turn has found recent, or has withdrawn.
    attended: BTreeSet<WorkKey>,
    /// Recoveries and restore tests outlast a command, so only the service carries them out.
    is_service: bool,
}

impl<'a> ClusterTurn<'a> {
    pub(crate) fn from_view(view: &'a DecisionView<'a>) -> Self {
        let mut decision = TurnDecision { pace: view.rules.limits.turn_quiet, ..TurnDecision::default() };
        Self {
            view,
            cases: view.state.cases.iter().map(|case| CaseContext::new(view, case.clone())).collect(),
            next_case: view.state.next_case,
            rounds: RoundSet::from_view(view),
            outages: OutageTracker::from_observation(view, &mut decision),
            watches: GuestWatches::from_view(view),
            decision,
            actions: ClearedActions::default(),
            attended: BTreeSet::new(),
            is_service: true,
        }
    }

    pub(crate) fn without_service(self) -> Self {
        Self { is_service: false, ..self }
    }

    /// Withdraws the approvals of work that pitlane has not followed. Call it before the requests, which may bring new
    /// ones. A turn that cannot see the cluster attends to nothing.
    pub(crate) fn withdraw_old_approvals(&mut self, may_judge: impl Fn(&Case) -> bool) {
        let Self { view, cases, rounds, outages, decision, attended, is_service, .. } = self;
        if view.cluster().is_err() {
            return;
        }

        let mut is_round_old = *is_service && view.unattended_work.contains(&WorkKey::of_running_round());
        for context in cases.iter_mut().filter(|context| may_judge(&context.case)) {
            // If unknown, the drain lacks the same readings, and the next turn asks again.
            let Ok(was_old) = withdraw_case_approval_if_old(context) else { continue };
            drop_undone_debts(context);
            is_round_old |= was_old && context.case.belongs_to_round();
            attended.insert(WorkKey::of_case(context.case.id));
        }
        if is_round_old {
            rounds.halt_for_old_approval(cases);
        }
        if !*is_service {
            return;
        }

        attended.insert(WorkKey::of_running_round());
        if !view.unattended_work.contains(&WorkKey::of_recoveries()) || outages.try_withdraw_old_approvals(decision) {
            attended.insert(WorkKey::of_recoveries());
        }
    }

    /// A command looks at every drain, but renews only the approvals of the cases that it advances.
    pub(crate) fn attend_only_to(&mut self, work: &BTreeSet<WorkKey>) {
        self.attended.retain(|attended| work.contains(attended));
    }

    fn list_approved_work(&self) -> Vec<WorkKey> {
        let cases = self.cases.iter().map(|context| &context.case).filter(|case| does_case_rely_on_approval(case));
        let round = self.rounds.relies_on_approval(&self.cases).then(WorkKey::of_running_round);
        let recoveries = self.outages.relies_on_approval().then(WorkKey::of_recoveries);
        cases.map(|case| WorkKey::of_case(case.id)).chain(round).chain(recoveries).collect()
    }

    /// Applies or refuses each request of an operator, oldest first.
    pub(crate) fn apply_requests(&mut self) {
        let Self { view, cases, next_case, rounds, outages, watches, decision, .. } = self;
        cases.iter_mut().for_each(withdraw_approval_from_trial);
        for request in view.state.requests.iter().filter(|request| !is_test_waiting_for_backups(request, view)) {
            let targets = RequestTargets { contexts: cases, round_set: rounds, outages, watches };
            apply_request(request, targets, next_case, view, decision);
            // A drain with `--yes` is accepted in mode observe, but its yes is never stored.
            cases.iter_mut().for_each(withdraw_approval_from_trial);
        }
    }

    /// Opens a case for each fault on a node without one. A fault on a node that has a case joins that case.
    pub(crate) fn open_cases_for_faults(&mut self) {
        let view = self.view;
        // If unknown, no case opens, and the alerts stay stored.
        let Ok(faults) = view.all_faults() else { return };
        let mut first_case_index: BTreeMap<NodeName, usize> = BTreeMap::new();
        for (index, context) in self.cases.iter().enumerate() {
            first_case_index.entry(context.case.node.clone()).or_insert(index);
        }

        for fault in faults {
            if !view.rules.find_policy(&fault.policy).is_some_and(|policy| policy.respond.action.needs_case()) {
                continue;
            }
            match first_case_index.get(&fault.key.node).map(|index| &mut self.cases[*index]) {
                // Whoever cancelled the case did not know of this fault, so the fault gets its own case after this one
                // has closed.
                Some(context) if is_cancelled(&context.case) && !context.case.faults.contains(&fault.key) => {}
                Some(context) => add_fault_to_case(context, fault),
                None => {
                    first_case_index.insert(fault.key.node.clone(), self.cases.len());
                    self.cases.push(open_alarm_case(CaseId(self.next_case), fault, view));
                    self.next_case += 1;
                }
            }
        }

        // An alias is another name under which a second source reports the same fault.
        for (alias, fault) in &view.derived.aliases {
            if let Some(context) = self.cases.iter_mut().find(|context| context.case.faults.contains(fault)) {
                context.case.parts.aliases.insert(alias.clone(), fault.clone());
            }
        }

        for context in &mut self.cases {
            record_part_places(&mut context.case, view.seen);
        }
    }

    pub(crate) fn advance_outages(&mut self) {
        let actions = self.is_service.then_some(&mut self.actions);
        self.outages.advance_outages(&mut self.cases, actions, &mut self.decision);
    }

    pub(crate) fn advance_rounds(&mut self) {
        let paused_by = self.view.name_of_pausing_person_or_file();
        advance_schedules(&mut self.rounds, paused_by.as_deref(), self.view, &mut self.decision);
        match paused_by {
            Some(by) => self.rounds.hold_rounds_while_paused(&by),
            None => self.rounds.advance_rounds(&mut self.cases, &mut self.next_case),
        }
        for round in self.rounds.all_mut() {
            round.flush_events(&mut self.decision);
        }
    }

    pub(crate) fn watch_moved_guests(&mut self) {
        let watches = self.watches.observe_guests(&mut self.decision);
        for context in &mut self.cases {
            context.guest_watches = Rc::clone(&watches);
        }
    }

    pub(crate) fn report_watched_guests(&mut self) {
        for failure in self.watches.report_findings(&self.cases, &mut self.decision) {
            if let Some(round) = &mut self.rounds.running {
                halt_for_failed_guest(round, &failure);
            }
        }
    }

    /// Advances the cases, oldest first. Each case takes into account the drain and the migrations that earlier cases
    /// begin in this turn.
    pub(crate) fn advance_cases(&mut self, may_advance: impl Fn(&Case) -> bool) {
        let paused_by = self.view.name_of_pausing_person_or_file();
        let mut starting_node = None;
        let mut queue_position = 0;

        for context in self.cases.iter_mut().filter(|context| may_advance(&context.case)) {
            if paused_by.is_none() {
                record_end_of_pause(context);
            }
            observe_guests(context);
            observe_arrivals(context, paused_by.is_some());
            if let Some(by) = &paused_by {
                record_paused_turn(context);
                note_turn_without_checks(context);
                context.set_wait(pause_wait(by, self.view.seen));
            } else if let Some(wait) = wait_if_overtaken(context) {
                context.set_wait(wait);
            } else {
                let was_holding_node = context.case.is_holding_node();
                context.starting_node = starting_node.clone();
                context.queue_position = queue_position;
                advance_case(context);
                queue_position += usize::from(is_queueable(&context.case));
                if !was_holding_node && context.case.is_holding_node() {
                    starting_node = Some(context.case.node.clone());
                }
            }

            warn_of_missed_backups(context);
            inform_customers(context, &mut self.decision);
            if let Some(round) = &mut self.rounds.running {
                update_round_from_case(round, context);
            }
        }

        self.actions.end_leaked_silences(leaked_silences(self.view, &self.cases), self.view);
    }

    /// Tells customers and the status page about each round.
    pub(crate) fn announce_rounds(&mut self) {
        for round in self.rounds.all_mut() {
            announce_round(round, &self.cases, &mut self.next_case, &mut self.decision);
        }
    }

    /// Collects what is to be stored, sent, done and shown, and chooses the time until the next turn.
    pub(crate) fn into_decision(mut self) -> DecidedTurn {
        save_attendance(self.list_approved_work(), &self.attended, self.view, &mut self.decision);

        let Self { view, mut cases, mut rounds, outages, watches, mut decision, mut actions, is_service, .. } = self;
        // A command that only looks advances no case, and shows the guests too.
        cases.iter_mut().for_each(record_guests_found_elsewhere);
        fill_display_state(&cases, view, &mut decision);
        let watch_pace = watches.finish_turn(&cases, &mut decision);
        let stored_cases: BTreeMap<CaseId, &Case> = view.state.cases.iter().map(|case| (case.id, case)).collect();
        for context in cases {
            let stored = stored_cases.get(&context.case.id).copied();
            collect_case_changes(context, stored, &mut actions, &mut decision);
        }

        save_schedule_ledger(&mut rounds, view, &mut decision);
        let round_is_busy = rounds.finish_turn_and_report_if_busy(&mut actions, &mut decision);
        decision.display.lost_quorum = outages.find_lost_quorum();
        let is_switching_power = outages.has_running_power_order();
        let has_failback_advanced = outages.has_failback_advanced();
        let guests_are_down = outages.finish_turn_and_report_if_busy(&mut decision);
        let test_pace = if is_service { advance_restore_tests(view, &mut actions, &mut decision) } else { None };
        actions.record_in(&mut decision);

        add_fault_notices(view, &mut decision);
        let quorum_pace = add_quorum_notices(view, &mut decision);
        add_self_health_notices(view, &mut decision);
        save_needs(view, &mut decision);
        decision.places = wanted_budget_slots(&decision, view);

        decision.pace = [test_pace, quorum_pace, watch_pace]
            .into_iter()
            .flatten()
            .fold(next_turn_interval(&decision, view), Period::min);
        if round_is_busy || guests_are_down {
            decision.pace = decision.pace.min(view.rules.limits.turn_busy);
        }
        if is_switching_power {
            decision.pace = decision.pace.min(POWER_ORDER_TURN_INTERVAL);
        }
        if has_failback_advanced {
            decision.pace = Period::secs(0);
        }

        DecidedTurn { decision, actions }
    }
}

fn open_alarm_case<'a>(id: CaseId, fault: &Fault, view: &'a DecisionView<'a>) -> CaseContext<'a> {
    let origin = CaseOrigin::Alarm { fault: fault.key.clone() };
    let phase = Phase::Confirming { since: view.now };
    let case = Case::new(id, fault.key.node.clone(), fault.policy.clone(), origin, phase, view.now);
    let mut context = CaseContext::new(view, case);
    context.case.faults.insert(fault.key.clone());
    context.case.in_place = view.rules.find_policy(&fault.policy).and_then(initial_in_place_state);
    context.record_event(CaseEvent::AlarmOpened { node: fault.key.node.clone(), fault: fault.key.clone() });
    context
}

/// Whether the case was aborted or found to be a false alarm. Further faults do not join such a case. When it
/// closes, the faults that it contains open no new case.
fn is_cancelled(case: &Case) -> bool {
    matches!(
        &case.phase,
        Phase::GivingBack { why: CaseEnding::Aborted { .. } | CaseEnding::FalseAlarm, .. }
            | Phase::HandedOver { cancelled: Some(_), .. }
            | Phase::Proving { cancelled: Some(_), .. }
    )
}

fn add_fault_to_case(context: &mut CaseContext, fault: &Fault) {
    if context.case.faults.insert(fault.key.clone()) {
        context.record_event(CaseEvent::FaultJoined { fault: fault.key.clone() });
    }
}

/// Advances the case through as many phases as possible in this turn.
fn advance_case(context: &mut CaseContext) {
    observe_silence(context);
    escalate_to_drain_if_required(context);
    abort_if_late(context);
    let healing = release_noout_for_healing(context);

    for _ in 0..PHASES_PER_TURN_MAX {
        prepare_phase(context);
        match run_helper_phase(context).unwrap_or_else(|| run_phase(context)) {
            Err(wait) => {
                // A danger takes priority over a failure to clear noout, because a technician may be at the machine.
                let is_danger = matches!(context.case.phase, Phase::HandedOver { .. }) && wait.needs_operator_action();
                set_or_escalate_wait(context, healing.err().filter(|_| !is_danger).unwrap_or(wait));
                break;
            }
            Ok(phase) => {
                context.case.phase = phase;
                context.case.wait = None;
                if !context.case.is_open() {
                    break;
                }
            }
        }
    }

    report_passed_deadlines(context);
}

/// Adds the case's notices, journal entries and steps to the decision, and the case itself if it has changed.
fn collect_case_changes(
    context: CaseContext,
    stored: Option<&Case>,
    actions: &mut ClearedActions,
    decision: &mut TurnDecision,
) {
    add_case_notices(&context, decision);
    if let Some(entry) = current_vendor_entry(&context) {
        add_vendor_notices(entry, &context, decision);
    }
    let CaseContext { case, journal, steps, .. } = context;
    if stored != Some(&case) {
        decision.cases.push(case);
    }
    decision.notes.extend(journal);
    actions.steps.extend(steps);
}

/// What is to be stored and shown, and what is to be done once it is stored.
pub struct DecidedTurn {
    pub decision: TurnDecision,
    pub actions: ClearedActions,
}
