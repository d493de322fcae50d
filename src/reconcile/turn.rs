//! One turn of the loop: observe, decide, commit, act, and publish the result for the front ends.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use pitlane_decide::{ClearedActions, DecidedTurn, ReadShortcuts, Rereading};
use pitlane_model::case::Case;
use pitlane_model::fault::UnmappedAlert;
use pitlane_model::ids::Fingerprint;
use pitlane_model::journal::{JournalEntry, JournalEvent, NoticeEvent};
use pitlane_model::locks::MutexExt;
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::state::{StoredState, TurnDecision};
use pitlane_model::step::Step;
use pitlane_model::time::{Period, Time, is_within_last};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{GuestWait, RepairWait, Wait};
use pitlane_ports::CommitError;
use tracing::{error, info, warn};

use crate::{
    Ports, Reconciler, TurnError, TurnInputs, act, budget_slots, drain_requests, observe, reused_guests, token_expiry,
};

/// The maximum number of alerts that one turn logs as newly unmapped. The limit does not apply to the front ends, which
/// show all unmapped alerts.
const UNMAPPED_LOGGED_MAX: usize = 20;
const REPEATED_WITHIN: Duration = Duration::from_secs(60);

/// Lets a test compare a decision on a shortened reading with that on a full one, before the turn acts.
pub trait ShortcutAudit: Sync {
    fn is_judged(&self, state: &StoredState, decided: &DecidedTurn) -> bool;

    /// Ports that show the same cluster, and whose use the turn cannot notice.
    fn copy_ports(&self, ports: &Ports) -> Ports;

    fn judge_decision(&self, state: &StoredState, shortened: &Observed, decided: &DecidedTurn, full: Observed);
}

impl Reconciler {
    /// Runs one turn and returns the maximum time until the next.
    ///
    /// # Errors
    /// Fails without acting if the store could not be read or written, or if another process committed first.
    pub fn run_turn(&self) -> BoxFuture<'_, Result<Period, TurnError>> {
        self.run_turn_with_audit(None)
    }

    /// Like [`Self::run_turn`].
    ///
    /// # Errors
    /// As there.
    pub fn run_turn_with_audit<'a>(
        &'a self,
        audit: Option<&'a dyn ShortcutAudit>,
    ) -> BoxFuture<'a, Result<Period, TurnError>> {
        Box::pin(async move {
            let began = Instant::now();
            let inputs = self.current_inputs();
            let ports = &inputs.ports;
            ports.meter.record_turn_start();
            self.correct_clock_if_due().await;

            let state = self.store_cache.load_state(ports).await.map_err(TurnError::Load)?;
            let previous = Arc::clone(&self.snapshot.borrow());
            let (observed, DecidedTurn { mut decision, actions }) = tokio::select! {
                decided = self.observe_and_decide(&inputs, &state, &previous, audit) => decided?,
                // Nothing is stored yet, so a command that has ended need not wait for this turn.
                () = self.wait_until_command_ends(), if may_abandon_turn(&state) => {
                    return Ok(inputs.rules.limits.turn_busy);
                }
            };
            if !actions.steps.is_empty() && self.has_request_overtaken(ports, &state).await {
                return Ok(Period::secs(0));
            }
            commit_decision(ports, &decision, observed.at).await?;
            log_journal_entries(&decision.notes);
            log_newly_unmapped_alerts(&decision.display.unplaced, &previous.display.unplaced);
            self.log_clock_and_visibility_changes(&observed, &state);
            if !actions.steps.is_empty() && opens_case(&decision, &state) {
                self.show_stored_state(ports).await;
            }
            let successful_steps = self.carry_out_decision(&inputs, &observed, &decision, &actions).await;
            // A further task shows with the end of one that runs already.
            let is_watching = self.has_something_to_watch().await;
            let mut with_effect =
                successful_steps.iter().filter(|step| !is_watching || step.action.guest_task().is_none());
            if with_effect.any(|step| !is_repeated(step, &state, observed.at)) {
                decision.pace = Period::secs(0);
            }

            let turn_interval = decision.pace;
            let state = self.store_cache.load_state(ports).await.unwrap_or(state);
            let snapshot = new_snapshot(&inputs, state, observed, decision, &previous);
            self.change_watch.lock().await.follow_turn(&snapshot, &successful_steps);
            self.publish_snapshot(ports, snapshot, began);
            Ok(turn_interval)
        })
    }

    /// Whether a request, such as a cancel, has arrived while the cluster was read. A turn that answers requests itself is
    /// never overtaken, so that a stream of them cannot keep the loop from acting.
    async fn has_request_overtaken(&self, ports: &Ports, state: &StoredState) -> bool {
        if !state.requests.is_empty() {
            return false;
        }
        // The commit reports a store that fails.
        let Ok(current) = self.store_cache.load_state(ports).await else { return false };
        !current.requests.is_empty()
    }

    /// Returns a decision for which nothing that it acts on was left unread.
    async fn observe_and_decide(
        &self,
        inputs: &TurnInputs,
        state: &StoredState,
        last_turn: &TurnSnapshot,
        audit: Option<&dyn ShortcutAudit>,
    ) -> Result<(Observed, DecidedTurn), TurnError> {
        let TurnInputs { ports, rules } = inputs;
        // The scope is read first, so that a turn that may act has the alerts that came with that permission.
        let scope = self.command_scope();
        let mut read_plan = drain_requests::add_requested_nodes(pitlane_decide::plan_reads(state), &state.requests);
        let has_just_advanced = last_turn.turn_interval.0.is_zero() && last_turn.turn_at != Time::MIN;
        let is_work_advancing =
            has_just_advanced || state.cases.iter().any(awaits_sign_of_life) || self.has_something_to_watch().await;
        let previous = self.readings.add_to(&last_turn.observed, state);
        let mut shortcuts = ReadShortcuts::for_turn(state, &read_plan, &previous, is_work_advancing, ports.clock.now());

        let just_read = reused_guests::list_guests_just_read_for_drain(&previous, state, ports.clock.now());
        read_plan.skipped_guests = &just_read - &read_plan.guests;
        let mut observed = self.observe_cluster(inputs, state, &read_plan, &previous, &shortcuts).await?;
        // The loop ends, because each pass leaves fewer shortcuts or fewer reused guests.
        let decided = loop {
            let draft =
                budget_slots::decide_and_claim_slots(ports, rules, state, &mut observed, scope.as_ref()).await?;
            match shortcuts.find_rereading(state, &observed, rules, &draft) {
                Rereading::Nothing => break draft,
                Rereading::Guests(guests) => {
                    reused_guests::read_guests_into(&mut observed.pve, ports, &guests, &read_plan).await;
                    observed.reused_guests.retain(|id| !guests.contains(id));
                    observe::advance_observation_to_now(&mut observed, ports);
                }
                Rereading::Everything => {
                    shortcuts = shortcuts.reduced(state, &read_plan, &observed);
                    let full = self.observe_cluster(inputs, state, &read_plan, &observed, &shortcuts).await?;
                    observed = observe::with_clock_changes_of(&observed, full);
                }
            }
        };

        if let Some(audit) =
            audit.filter(|audit| shortcuts.has_shortened(&observed) && audit.is_judged(state, &decided))
        {
            let copy = TurnInputs { ports: audit.copy_ports(ports), rules: rules.clone() };
            read_plan.skipped_guests.clear();
            let earlier = with_slow_lists_kept(&observed, &previous);
            let full = self.observe_cluster(&copy, state, &read_plan, &earlier, &ReadShortcuts::default()).await?;
            audit.judge_decision(state, &observed, &decided, observe::with_clock_changes_of(&observed, full));
        }
        Ok((observed, decided))
    }

    /// Reads everything that the decision about `state` needs. Slow lists are taken from `previous` while they are
    /// fresh.
    async fn observe_cluster(
        &self,
        inputs: &TurnInputs,
        state: &StoredState,
        read_plan: &ReadPlan,
        previous: &Observed,
        shortcuts: &ReadShortcuts,
    ) -> Result<Observed, TurnError> {
        let TurnInputs { ports, rules } = inputs;
        let round_files = state.unfinished_rounds().map(|round| &round.file).collect();
        let (observed, token, precedents) = tokio::join!(
            observe::observe_with_shortcuts(ports, rules, read_plan, state, previous, shortcuts),
            token_expiry::refresh_token_expiry_if_due(ports, &read_plan.avoided_members, &previous.pve.token),
            self.fleet_records.read_precedents(round_files, previous, ports.clock.now()),
        );
        let mut observed = observed.map_err(TurnError::Load)?;
        observed.pve.token = token;
        observed.access = self.current_access_tests(state, &observed);
        observed.precedents = precedents;
        self.add_alerts_of_command(&mut observed);
        observed.hardware = self.monitored_hardware(inputs, &observed);
        observed.fan_watch = self.track_fan_watch(rules, state, &observed, previous);
        observed.power_calls = self.power_reports.lock_ignoring_poison().clone();
        observed.call_reports = self.call_reports.lock_ignoring_poison().clone();
        observed.backup_fails = self.backup_failure.lock_ignoring_poison().clone();
        self.reasons.lock().await.explain_failed_tasks(ports, state, &mut observed).await;
        self.migration_logs.add_measurements(ports, state, &mut observed).await;
        Ok(observed)
    }

    /// Acts on a decision. Call it only after the decision is committed, so that every debt is stored before its step.
    /// Returns the steps that have succeeded.
    async fn carry_out_decision<'a>(
        &self,
        inputs: &TurnInputs,
        observed: &Observed,
        decision: &TurnDecision,
        actions: &'a ClearedActions,
    ) -> Vec<&'a Step> {
        let TurnInputs { ports, rules } = inputs;
        budget_slots::release_unused_slots(ports, rules, observed, decision).await;
        if !decision.notices.is_empty() {
            self.delivery.notify_one();
        }
        self.make_power_calls(ports, &actions.power_calls).await;
        let successful_steps = act::execute_steps(ports, &actions.steps).await;
        self.make_calls(ports, actions).await;
        act::end_leaked_silences(ports, &actions.leaked_silences).await;
        successful_steps
    }

    /// The first steps of a drain take seconds, in which guests move already, and `cancel` has to find their case.
    async fn show_stored_state(&self, ports: &Ports) {
        let Ok(state) = self.store_cache.load_state(ports).await else { return };
        self.snapshot.send_if_modified(|snapshot| {
            Arc::make_mut(snapshot).state = state;
            // The subscribers wait for the end of the turn.
            false
        });
    }

    /// Hands the turn's result to the metrics and the front ends.
    fn publish_snapshot(&self, ports: &Ports, snapshot: TurnSnapshot, turn_began: Instant) {
        ports.meter.record_turn(turn_began.elapsed(), &snapshot);
        let transfers = self.snapshot.borrow().transfers.clone();
        self.snapshot.send_replace(Arc::new(TurnSnapshot { transfers, ..snapshot }));
    }

    /// Logs when the cluster becomes unreadable or readable again. Without this, the log of an unreadable cluster would
    /// look like that of an idle one. Also logs clock jumps, which explain gaps between log lines.
    fn log_clock_and_visibility_changes(&self, observed: &Observed, state: &StoredState) {
        if let Some(secs) = observed.jumped {
            let way = if secs < 0 { "back" } else { "forward" };
            warn!("the system clock was set {way} by {} s; observation periods start again", secs.unsigned_abs());
        }
        let was_unreadable = self.snapshot.borrow().cluster_read_error().is_some();
        let is_stopped = state.stop_in_force().is_some();
        match observed.cluster_read_error() {
            Some(_) if !was_unreadable && is_stopped => info!("the stopped cluster no longer answers"),
            Some(why) if !was_unreadable => error!("the cluster cannot be read: {why}"),
            None if was_unreadable => info!("the cluster can be read again"),
            _ => {}
        }
    }
}

/// What a full reading starts from, so that it renews the surveys in the same turns as a shortened one. Otherwise it would
/// do so for a node that has just come online, and for the backups that a return does not list.
fn with_slow_lists_kept(observed: &Observed, previous: &Observed) -> Observed {
    let mut earlier = observed.clone();
    earlier.pve.first = previous.pve.first.clone();
    earlier.surveys_without_backups.clear();
    earlier
}

/// A request needs its answer, and no later turn of a command would record that the work order is written.
fn may_abandon_turn(state: &StoredState) -> bool {
    let awaits_work_order = |case: &Case| case.wait == Some(RepairWait::WorkOrderPending.into());
    state.requests.is_empty() && !state.cases.iter().any(awaits_work_order)
}

fn awaits_sign_of_life(case: &Case) -> bool {
    matches!(case.wait, Some(Wait::Guest(GuestWait::SignOfLifeAwaited { .. })))
}

fn opens_case(decision: &TurnDecision, state: &StoredState) -> bool {
    decision.cases.iter().any(|case| case.id.0 >= state.next_case)
}

/// A step that has to be repeated makes no progress, even if it succeeds.
fn is_repeated(step: &Step, state: &StoredState, now: Time) -> bool {
    state.ledger.get(&step.id).is_some_and(|last| is_within_last(now, last.at, REPEATED_WITHIN))
}

async fn commit_decision(ports: &Ports, decision: &TurnDecision, now: Time) -> Result<(), TurnError> {
    if has_nothing_to_write(decision) {
        return Ok(());
    }
    ports.store.commit_decision(decision, now).await.map_err(|failure| match failure {
        CommitError::Conflict => TurnError::Conflict,
        CommitError::Store(error) => TurnError::Commit(error),
    })
}

/// Whether the decision changes nothing in the store, as in a quiet turn.
fn has_nothing_to_write(decision: &TurnDecision) -> bool {
    decision.cases.is_empty()
        && decision.notes.is_empty()
        && decision.notices.is_empty()
        && decision.records.is_empty()
        && decision.steps.is_empty()
        && decision.replies.is_empty()
        && decision.pause.is_none()
}

fn new_snapshot(
    TurnInputs { ports, rules }: &TurnInputs,
    state: Arc<StoredState>,
    observed: Observed,
    decision: TurnDecision,
    previous: &TurnSnapshot,
) -> TurnSnapshot {
    let mut snapshot = TurnSnapshot {
        turn_at: ports.clock.now(),
        turn_interval: decision.pace,
        skipped_members: ports.pve.skip_reasons_by_member(),
        pins: ports.pve.certificate_pins(),
        last_seen: previous.last_known_cluster(&observed),
        display: decision.display,
        state,
        observed,
        transfers: Default::default(),
        failing: None,
        led_by: None,
        backup_privileges_accepted: rules.are_backup_privileges_accepted(),
        maintenance_privilege_accepted: rules.maintenance_api,
    };
    snapshot.display.assessment = pitlane_decide::assess_cluster(&snapshot);
    snapshot
}

pub(crate) fn log_journal_entries(entries: &[JournalEntry]) {
    for entry in entries {
        match entry.case {
            // Log clock problems as warnings, because the durations that pitlane reports may be off by as much as the
            // clock is.
            None if matches!(
                entry.what,
                JournalEvent::Notice(NoticeEvent::ClockJumped { .. } | NoticeEvent::MachineClockWrong { .. })
            ) =>
            {
                warn!("{}", entry.what);
            }
            Some(case) => info!(case.id = %case, "case {case}: {}", entry.what),
            None => info!("{}", entry.what),
        }
    }
}

fn log_newly_unmapped_alerts(current: &[UnmappedAlert], previous: &[UnmappedAlert]) {
    let logged: BTreeSet<&Fingerprint> = previous.iter().map(|alert| &alert.fingerprint).collect();
    for alert in current.iter().filter(|alert| !logged.contains(&alert.fingerprint)).take(UNMAPPED_LOGGED_MAX) {
        warn!(fingerprint = %alert.fingerprint, "{alert}");
    }
}
