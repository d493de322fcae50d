//! The loop: look, decide, write down, act. Again whenever it is woken, and on a timer, always by the same path.
//!
//! A wake carries no orders: a lost one costs a minute and never a case. Nothing is remembered here between turns
//! but what faces show and when to try again after our own store failed.

mod act;
mod alarms;
mod clock_check;
pub mod delivery;
mod drain_requests;
mod gap;
mod heartbeat;
pub mod last_word;
mod learn;
mod lease;
mod letters;
mod look;
mod machines;
mod memory;
mod on_request;
mod places;
mod quick_look;
mod read_only;
mod reasons;
mod rest;
mod rounds;
mod silences;
mod spread;
mod storage_readings;
mod survey;
mod wills;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use backoff::backoff::Backoff;
use gap::TurnGap;
use heartbeat::Heartbeat;
use memory::Memory;
use pitlane_model::fault::Unplaced;
use pitlane_model::ids::{Fingerprint, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::{BackupFails, Observed};
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::round::{Round, RoundFile};
use pitlane_model::rules::Rules;
use pitlane_model::seen::Trouble;
use pitlane_model::shown::{Judged, Shown};
use pitlane_model::state::Decision;
use pitlane_model::time::{Period, Time};
use pitlane_ports::{
    Alarms, Bmc, Ceph, Clock, Fleet, Helper, LeaseCheck, Looker, Mailing, Meter, Pve, Records, Sensors,
    Store, Tickets, Uncommitted,
};
use quick_look::QuickLook;
pub use spread::Spread;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument, error, info, info_span, warn};
pub use wills::load as load_wills;

/// A turn that wants to be followed at once comes after this: the systems need a moment to change.
const AT_ONCE: Duration = Duration::from_secs(1);

/// A turn logs so many alerts that newly lead to no node; the faces show all.
const UNPLACED_LOGGED_MAX: usize = 20;

/// Everything outside.
#[derive(Clone)]
pub struct World {
    pub pve: Arc<dyn Pve>,
    pub helper: Option<Arc<dyn Helper>>,
    pub ceph: Option<Arc<dyn Ceph>>,
    pub sensors: Option<Arc<dyn Sensors>>,
    pub alarms: Option<Arc<dyn Alarms>>,
    /// Set when alerts were left out of a delivery: the next turn polls, however recent the last poll is.
    pub alerts_missed: Arc<AtomicBool>,
    pub bmc: Option<Arc<dyn Bmc>>,
    pub tickets: Arc<dyn Tickets>,
    pub mailing: Option<Arc<Mailing>>,
    pub store: Arc<dyn Store>,
    pub records: Arc<dyn Records>,
    /// Where there are other clusters, with which budgets are shared.
    pub fleet: Option<Arc<dyn Fleet>>,
    /// Asked immediately before each effect.
    pub lease: Arc<dyn LeaseCheck>,
    pub clock: Arc<dyn Clock>,
    pub meter: Arc<dyn Meter>,
    /// While one of these files is there, nothing is begun.
    pub kill_files: Vec<PathBuf>,
}

/// The outside systems and the rules of a turn: one snapshot, from its first look to its last step.
struct TurnInputs {
    world: World,
    rules: Rules,
}

/// The loop of one cluster.
pub struct Reconciler {
    spread: Spread,
    /// Replaced between two turns when the configuration is read again.
    inputs: watch::Sender<Arc<TurnInputs>>,
    wake: Arc<Notify>,
    shown: watch::Sender<Arc<Shown>>,
    /// Notified when there is something to deliver.
    delivery: Arc<Notify>,
    /// Held while logs are read; a turn never asks for it.
    log_reader: tokio::sync::Mutex<learn::LogReader>,
    /// Held while letters are sent; a turn never asks for it.
    letters: tokio::sync::Mutex<letters::LetterSender>,
    /// Held while the wills are renewed; a turn never asks for it.
    wills: tokio::sync::Mutex<wills::LastRenewal>,
    /// Why tasks failed.
    reasons: tokio::sync::Mutex<reasons::Reasons>,
    /// What runs between two turns.
    quick_look: tokio::sync::Mutex<QuickLook>,
    /// `None` before the first rest.
    heartbeat: Mutex<Option<Heartbeat>>,
    /// What was read of our store, until the next write to it.
    memory: Memory,
    /// Set by the task that makes backups of the store.
    backup_fails: Mutex<Option<BackupFails>>,
}

/// Why a turn ended without a decision.
#[derive(Debug, thiserror::Error)]
pub enum TurnFailed {
    #[error("reading what is remembered: {0}")]
    Load(Trouble),
    #[error("writing down what was decided: {0}")]
    Commit(Trouble),
    #[error("somebody else decided meanwhile")]
    Conflict,
}

impl Reconciler {
    pub fn new(world: World, rules: Rules, wake: Arc<Notify>) -> Self {
        let inputs = watch::Sender::new(Arc::new(TurnInputs { world, rules }));
        let shown = watch::Sender::new(Arc::new(Shown::nothing()));
        let (quick_look, log_reader, reasons, heartbeat, memory, backup_fails) = Default::default();
        let spread = Spread::default();
        Self {
            spread,
            inputs,
            wake,
            shown,
            delivery: Arc::default(),
            letters: Default::default(),
            wills: Default::default(),
            quick_look,
            log_reader,
            reasons,
            heartbeat,
            memory,
            backup_fails,
        }
    }

    /// One of several clusters in a process: they take turns.
    #[must_use]
    pub fn spread(self, spread: Spread) -> Self {
        Self { spread, ..self }
    }

    /// Shows where others look already: several loops of one cluster, one after the other.
    #[must_use]
    pub fn showing(self, shown: watch::Sender<Arc<Shown>>) -> Self {
        Self { shown, ..self }
    }

    /// From the next turn on another world and other rules count. The turn that runs ends with what it began with.
    /// The store must be the same: it remembers what is owed.
    pub fn replace(&self, world: World, rules: Rules) {
        self.inputs.send_replace(Arc::new(TurnInputs { world, rules }));
        self.wake.notify_one();
    }

    fn inputs(&self) -> Arc<TurnInputs> {
        Arc::clone(&self.inputs.borrow())
    }

    /// Whether backups of the store succeed: the next turn notifies people.
    pub fn backup_fails(&self, fails: Option<BackupFails>) {
        *self.backup_fails.lock().unwrap_or_else(PoisonError::into_inner) = fails;
        self.wake.notify_one();
    }

    /// Wakes the delivery of notices.
    pub fn delivery(&self) -> Arc<Notify> {
        Arc::clone(&self.delivery)
    }

    /// What the last turn saw, for faces.
    pub fn shown(&self) -> watch::Receiver<Arc<Shown>> {
        self.shown.subscribe()
    }

    /// One turn. The answer is when the next one is due at the latest.
    ///
    /// # Errors
    /// Our own store could not be read or written: nothing was done.
    pub async fn turn(&self) -> Result<Period, TurnFailed> {
        let began = Instant::now();
        let inputs = self.inputs();
        let TurnInputs { world, rules } = &*inputs;
        world.meter.begins();
        self.check_clock().await;
        let state = self.memory.state(world).await.map_err(TurnFailed::Load)?;
        let wish = drain_requests::look_at_drained(pitlane_decide::wish(&state), &state.requests);
        let before = Arc::clone(&self.shown.borrow());
        let mut observed = look::look(world, rules, &self.memory, &wish, &state, &before.observed)
            .await
            .map_err(TurnFailed::Load)?;
        observed.backup_fails = self.backup_fails.lock().unwrap_or_else(PoisonError::into_inner).clone();
        self.reasons.lock().await.explain(world, &state, &mut observed).await;
        let decision = places::decide(world, rules, &state, &mut observed).await?;
        if !nothing_to_write(&decision) {
            match world.store.commit(&decision, observed.at).await {
                Ok(()) => {}
                Err(Uncommitted::Conflict) => return Err(TurnFailed::Conflict),
                Err(Uncommitted::Trouble(trouble)) => return Err(TurnFailed::Commit(trouble)),
            }
        }
        log_unplaced(&decision, &before.show.unplaced);
        places::give_back(world, rules, &observed, &decision).await;
        if !decision.notices.is_empty() {
            self.delivery.notify_one();
        }
        self.log_oddities(&observed);
        act::act(world, &decision.steps).await;
        act::end_leaked(world, &decision.leaked).await;

        let Decision { show, pace, .. } = decision;
        let state = self.memory.state(world).await.unwrap_or(state);
        let (turn_at, not_asked) = (world.clock.now(), world.pve.not_asked());
        let last_seen = before.remembered(&observed);
        let pins = world.pve.certificate_pins();
        let shown = Shown {
            state,
            observed,
            show,
            turn_at,
            pace,
            failing: None,
            not_asked,
            pins,
            led_by: None,
            last_seen,
        };
        world.meter.turn(began.elapsed(), &shown);
        *self.quick_look.lock().await = QuickLook::of(&shown);
        self.shown.send_replace(Arc::new(shown));
        Ok(pace)
    }

    /// Says so when the cluster cannot be seen, and when it can be seen again: a blind service looks like a quiet one. And when
    /// our clock was set: lines of the log that follow one another are hours apart.
    fn log_oddities(&self, observed: &Observed) {
        if let Some(secs) = observed.jumped {
            let way = if secs < 0 { "back" } else { "forward" };
            warn!(
                "the clock of this machine was set {way} by {} s; what was watched is watched anew",
                secs.unsigned_abs()
            );
        }
        let was = self.shown.borrow().blind().is_some();
        match observed.blind() {
            Some(why) if !was => error!("the cluster cannot be seen: {why}"),
            None if was => info!("the cluster can be seen again"),
            _ => {}
        }
    }

    /// Reads the logs of migrations that the last turn saw ending.
    pub async fn learn(&self) {
        let (inputs, shown) = (self.inputs(), Arc::clone(&self.shown.borrow()));
        self.log_reader.lock().await.round(&inputs.world, &shown).await;
    }

    /// Turns until `stop`. A turn that has begun is finished; learning, letters and wills go on beside them, and are torn.
    pub async fn run(&self, stop: CancellationToken) {
        let mut shown = self.shown.subscribe();
        let learning = async {
            while shown.changed().await.is_ok() {
                self.learn().await;
            }
        };
        tokio::select! {
            () = self.turns(stop) => {}
            () = learning => {}
            () = self.keep_sending() => {}
            () = self.keep_wills() => {}
        }
    }

    /// With what is stored: a process that starts on a full disk has had no turn, and must not show that there are no cases.
    async fn show_failure(&self, failed: &TurnFailed) {
        self.shown.send_modify(|shown| Arc::make_mut(shown).failing = Some(failed.to_string()));
        let (inputs, has_turned) = (self.inputs(), self.shown.borrow().turn_at != Time::MIN);
        if !has_turned && let Ok(state) = inputs.world.store.snapshot().await {
            self.shown.send_modify(|shown| Arc::make_mut(shown).state = Arc::new(state));
        }
    }

    async fn turns(&self, stop: CancellationToken) {
        let mut patience = backoff::ExponentialBackoff {
            initial_interval: Duration::from_secs(1),
            max_interval: Duration::from_secs(30),
            // A reconciler never gives up.
            max_elapsed_time: None,
            ..backoff::ExponentialBackoff::default()
        };
        rest::first(self.spread.first(), &self.wake, &stop).await;
        let mut gap = TurnGap::at(Instant::now());
        let mut slowness = rest::Slowness::default();
        while !stop.is_cancelled() {
            let began = Instant::now();
            let pause = match self.turn().instrument(info_span!("turn")).await {
                Ok(pace) => {
                    patience.reset();
                    slowness.took(began.elapsed());
                    let now = self.inputs().world.clock.now();
                    slowness.shorten(self.pause(pace), &self.shown.borrow(), now).max(AT_ONCE)
                }
                Err(TurnFailed::Conflict) => {
                    info!("another decision came first; deciding again");
                    AT_ONCE
                }
                Err(failed) => {
                    error!(error = %failed, "the turn failed: {failed}");
                    self.show_failure(&failed).await;
                    patience.next_backoff().unwrap_or(AT_ONCE)
                }
            };
            let wakes_from = tokio::time::Instant::now() + gap::for_alerts(self.memory.alerts());
            let woken = async {
                tokio::time::sleep_until(wakes_from).await;
                self.wake.notified().await;
            };
            tokio::time::sleep(gap.rest(began, Instant::now())).await;
            tokio::select! {
                () = self.rest(pause) => {}
                () = woken => {}
                () = stop.cancelled() => {}
            }
        }
    }
}

/// Records nothing. A look on a person's request is no sign of life of the loop: an open console would hide a loop that
/// hangs.
struct NoMeter;

impl Meter for NoMeter {
    fn turn(&self, _took: Duration, _shown: &Shown) {}
    fn look(&self, _source: pitlane_model::wait::Source, _outcome: Result<(), &Trouble>) {}
    fn step(&self, _action: &pitlane_model::step::Action, _outcome: &pitlane_model::step::Outcome) {}
}

#[async_trait]
impl Looker for Reconciler {
    async fn recovery(&self, query: &RecoveryQuery) -> Result<RecoveryView, Trouble> {
        self.show_recovery(query.clone()).await
    }

    async fn plan_round(&self, file: &RoundFile) -> Result<Result<Round, String>, Trouble> {
        let inputs = self.inputs();
        let world = inputs.world.for_reading();
        rounds::plan(&world, &inputs.rules, &self.memory, file).await
    }

    async fn judge(&self, node: &NodeName) -> Result<Judged, Trouble> {
        let state = self.memory.state(&self.inputs().world.for_reading()).await?;
        self.judge_with(node, &state).await
    }
}

/// A quiet turn writes nothing.
fn nothing_to_write(decision: &Decision) -> bool {
    decision.cases.is_empty()
        && decision.notes.is_empty()
        && decision.notices.is_empty()
        && decision.records.is_empty()
        && decision.steps.is_empty()
        && decision.replies.is_empty()
        && decision.pause.is_none()
}

/// The journal's new entries, in the log as well. `logged`: alerts that led to no node at the last turn.
fn log_unplaced(decision: &Decision, logged: &[Unplaced]) {
    for note in &decision.notes {
        match note.case {
            // The one line about it: reported spans may be wrong by as much.
            None if matches!(note.what, Noted::ClockJumped { .. } | Noted::MachineClockWrong { .. }) => {
                warn!("{}", note.what);
            }
            Some(case) => info!(case.id = %case, "case {case}: {}", note.what),
            None => info!("{}", note.what),
        }
    }
    let logged: BTreeSet<&Fingerprint> = logged.iter().map(|unplaced| &unplaced.fingerprint).collect();
    let new = decision.show.unplaced.iter().filter(|unplaced| !logged.contains(&unplaced.fingerprint));
    for unplaced in new.take(UNPLACED_LOGGED_MAX) {
        warn!(fingerprint = %unplaced.fingerprint, "{unplaced}");
    }
}
