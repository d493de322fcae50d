//! Plays a story: runs the real loop against the simulated cluster's ports, in simulated time.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::LocalBoxFuture;
use pitlane_model::customers::CustomerLetter;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::notice::NoticeId;
use pitlane_model::rules::{AlarmsSetup, CephSetup, HelperSetup, Rules};
use pitlane_model::seen::PortError;
use pitlane_model::step::StepOutcome;
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::ReadingSource;
use pitlane_ports::{Clock as _, LoopMetrics};
use pitlane_reconcile::delivery::NoticeDelivery;
use pitlane_reconcile::{Ports, Reconciler, TurnError};
use pitlane_sim::SimulatedPorts;

use crate::claims::{StoryFact, StoryObservations, audit_closed_story};
use crate::cluster_stop::StopProgress;
use crate::crash_injection::{CrashInjector, CrashingPorts};
use crate::script::{EventTime, ScriptEvent, StoryEnd, StoryScript};
use crate::setup::build_cluster_and_rules;
use crate::shortcut_judge::ShortcutJudge;
use crate::store_snapshot::{StoreSnapshot, has_store_snapshot};
use crate::story_store::{StoryStore, story_runtime};
use crate::ups::UpsScript;
use crate::views::ViewsJudge;
use crate::{customers, restore_script, unreported_guests};

/// A story without a time for its end is considered endless after this long, and fails. The history of a longer one
/// gives dates.
pub(crate) const MAX_STORY_DURATION: Duration = Duration::from_secs(14 * 24 * 3600);
const MAX_TURNS: usize = 60_000;

pub struct NoMetrics;

impl LoopMetrics for NoMetrics {
    fn record_turn(&self, _took: Duration, _shown: &TurnSnapshot) {}
    fn record_read(&self, _source: ReadingSource, _outcome: Result<(), &PortError>) {}
    fn record_step(&self, _action_name: &str, _outcome: &StepOutcome) {}
}

/// The state of one run of a story.
pub struct StoryRunner {
    pub ports: SimulatedPorts,
    pub store: Arc<StoryStore>,
    pub(crate) store_snapshot: Option<StoreSnapshot>,
    pub crashes: Arc<CrashInjector>,
    pub rules: Rules,
    pub reconciler: Reconciler,
    pub delivery: NoticeDelivery,
    pub customers: customers::MockCustomers,
    delivered_notices: BTreeSet<NoticeId>,
    pub began: Time,
    pub(crate) observations: StoryObservations,
    pub events: Vec<ScriptEvent>,
    /// When each phase was entered. Keys are `handed-over`, `handed-over-2` for the second time, and the same with a
    /// prefix such as `case-1:` or `pve1:`.
    phase_entry_times: BTreeMap<String, Time>,
    /// The phase in which each case was last seen.
    last_phases: BTreeMap<CaseId, String>,
    pub(crate) stop_progress: StopProgress,
    pub(crate) ups_script: Option<UpsScript>,
    /// When each fault's alarm began to fire.
    pub firing: BTreeMap<FaultKey, Time>,
    /// When each fault's alarm last began to fire, even if it has resolved since.
    pub last_fired: BTreeMap<FaultKey, Time>,
    /// Alertmanager left alerts out of a delivery.
    pub alerts_missed: Arc<AtomicBool>,
    pub request_count: u64,
    pub(crate) old_page: crate::old_page::OldPage,
    pub(crate) approvals: crate::safety_facts::GivenApprovals,
    pub remembered_plan: super::recovery_execution::RememberedPlan,
    /// Commands that a person has copied from a plan.
    pub clipboard: BTreeMap<GuestId, Vec<String>>,
    pub kill_file: Option<std::path::PathBuf>,
    /// How many more times the technician may retry when a page does not say "safe".
    pub technician_retries: u32,
    /// The steps of disk replacements whose commands the operator has run.
    pub followed_steps: BTreeSet<(pitlane_model::ids::CaseId, String)>,
    /// The nodes whose technician waits for their page to say "safe".
    pub awaiting_opening: BTreeSet<String>,
    /// The process does not run before this time.
    pub dead_until: Time,
    pub remarks: Vec<(Time, String)>,
    downtime_watch: unreported_guests::DowntimeWatch,
    /// The true time of each journal entry, by sequence number. It is recorded only once pitlane's clock has been
    /// offset.
    pub(crate) entry_times: BTreeMap<u64, Time>,
    turns: u64,
}

/// A story that was played to its end.
pub struct PlayedStory {
    pub history: String,
    pub facts: Vec<StoryFact>,
    /// The false claims, what the views got wrong, and the findings of the final audit.
    pub failures: Vec<String>,
    pub turns: u64,
    pub simulated: Duration,
}

pub fn play_story(script: &StoryScript) -> Result<PlayedStory, String> {
    play_and_judge(script, None)
}

/// Like [`play_story`], and judges the pages and commands whenever the situation changes.
pub fn play_story_with_views(script: &StoryScript) -> Result<PlayedStory, String> {
    play_and_judge(script, Some(ViewsJudge::default()))
}

fn play_and_judge(script: &StoryScript, mut views: Option<ViewsJudge>) -> Result<PlayedStory, String> {
    let runtime = story_runtime();
    let mut runner = StoryRunner::new(script, CrashInjector::never_crashing())?;
    runtime.block_on(async {
        let mut wrong_views = Vec::new();
        let judge_views =
            |runner: &StoryRunner| wrong_views.extend(views.iter_mut().flat_map(|judge| judge.judge_turn(runner)));
        let ran = runner.run_and_watch_until(&script.until, Box::new(judge_views)).await;
        let ran = ran.and_then(|()| restore_script::check_that_no_copy_is_left(script, &runner.ports.lock_cluster()));
        let history = runner.render_history().await?;
        ran.map_err(|why| format!("{why}\n{history}"))?;
        let facts = runner.collect_facts().await?;
        let mut failures: Vec<String> = script.claims.iter().filter_map(|claim| claim.check(&facts).err()).collect();
        failures.extend(wrong_views);
        if matches!(script.until, StoryEnd::Closed) {
            failures.extend(audit_closed_story(&runner.ports.lock_cluster(), &script.claims));
        }
        Ok(PlayedStory { history, facts, failures, turns: runner.turns, simulated: age_at(runner.now(), runner.began) })
    })
}

impl StoryRunner {
    pub fn new(script: &StoryScript, crashes: Arc<CrashInjector>) -> Result<Self, String> {
        let (world, rules) = build_cluster_and_rules(script)?;
        let began = world.now;
        let ports = SimulatedPorts::new(world);
        let store = if has_store_snapshot(script) { StoryStore::in_memory(&ports) } else { StoryStore::new(&ports) };
        let alerts_missed = Arc::default();
        let customers = customers::MockCustomers::from_script(script)?;
        let reconciler = Reconciler::new(
            build_ports(&ports, &store, &crashes, &rules, &alerts_missed, &customers),
            rules.clone(),
            Arc::default(),
        );
        let delivery = new_delivery(&ports, &store, &crashes, &rules);
        Ok(Self {
            ports,
            store,
            store_snapshot: None,
            crashes,
            rules,
            reconciler,
            delivery,
            customers,
            delivered_notices: BTreeSet::new(),
            began,
            observations: StoryObservations::new(began),
            events: script.events.clone(),
            phase_entry_times: BTreeMap::new(),
            last_phases: BTreeMap::new(),
            stop_progress: StopProgress::default(),
            ups_script: None,
            technician_retries: 60,
            followed_steps: BTreeSet::new(),
            awaiting_opening: BTreeSet::new(),
            dead_until: began,
            firing: BTreeMap::new(),
            last_fired: BTreeMap::new(),
            alerts_missed,
            request_count: 0,
            old_page: Default::default(),
            approvals: crate::safety_facts::GivenApprovals::default(),
            remembered_plan: super::recovery_execution::RememberedPlan::default(),
            clipboard: BTreeMap::new(),
            kill_file: None,
            remarks: Vec::new(),
            downtime_watch: unreported_guests::DowntimeWatch::default(),
            entry_times: BTreeMap::new(),
            turns: 0,
        })
    }

    pub fn now(&self) -> Time {
        self.ports.lock_cluster().now
    }

    /// Plays events and runs turns until the end condition is met. The future is boxed so that it is compiled in this
    /// crate, which is optimised, and not in the test that awaits it.
    pub fn run_until<'a>(&'a mut self, until: &'a StoryEnd) -> LocalBoxFuture<'a, Result<(), String>> {
        self.run_and_watch_until(until, Box::new(|_| {}))
    }

    /// Like [`Self::run_until`], and calls `after_turn` after every turn.
    pub fn run_and_watch_until<'a>(
        &'a mut self,
        until: &'a StoryEnd,
        mut after_turn: Box<dyn FnMut(&Self) + 'a>,
    ) -> LocalBoxFuture<'a, Result<(), String>> {
        Box::pin(async move {
            for _ in 0..MAX_TURNS {
                self.play_due_events().await?;
                self.follow_own_host();
                let pace = match age_at(self.dead_until, self.now()) {
                    Duration::ZERO => self.run_turn().await?,
                    dead => dead,
                };
                self.advance_ups_script().await?;
                after_turn(self);
                let now = self.now();
                let spent = age_at(now, self.began);
                let done = match until {
                    StoryEnd::At(end) => spent >= *end,
                    StoryEnd::Phase(phase) => self.phase_entry_times.contains_key(phase),
                    StoryEnd::Closed => self.is_story_finished().await?,
                };
                if done {
                    return Ok(());
                }
                if spent > MAX_STORY_DURATION && !matches!(until, StoryEnd::At(_)) {
                    return Err("the story does not end".to_owned());
                }
                let mut next = time_after(now, pace.max(Duration::from_secs(1)));
                for at in self.events.iter().filter_map(|event| self.due_time(event)) {
                    next = next.min(at.max(time_after(now, Duration::from_secs(1))));
                }
                self.wait_for_next_turn(next).await?;
            }
            Err("the story does not end".to_owned())
        })
    }

    /// Advances time to `until`, or less far if the loop's poll between turns sees a change.
    async fn wait_for_next_turn(&mut self, until: Time) -> Result<(), String> {
        let dead = age_at(self.dead_until, self.now()) > Duration::ZERO;
        let is_watching = !dead && self.reconciler.has_something_to_watch().await;
        if !is_watching && self.ups_script.is_none() {
            self.ports.lock_cluster().advance_to(until);
            return Ok(());
        }

        while self.now() < until {
            self.ports.advance_secs(1);
            self.advance_ups_script().await?;
            if is_watching && self.reconciler.poll_for_change().await {
                break;
            }
        }
        Ok(())
    }

    /// Runs one turn and returns the delay until the next. If the process crashes during it, it is restarted with only
    /// what was stored.
    async fn run_turn(&mut self) -> Result<Duration, String> {
        self.turns += 1;
        self.report_safety_facts().await?;
        let crashes = Arc::clone(&self.crashes);
        let judge = ShortcutJudge::new(&self.ports, &self.store, &self.rules);
        let turned = tokio::select! {
            biased;
            turned = async {
                let turned = self.reconciler.run_turn_with_audit(Some(&judge)).await;
                // The service runs these tasks in the background. Here they follow each turn, so that the history is
                // deterministic.
                self.reconciler.measure_migrations().await;
                self.reconciler.run_due_monitor_reads().await;
                self.reconciler.run_due_access_tests().await;
                if self.rules.rounds.schedules.iter().any(|schedule| schedule.reboot_due.is_some()) {
                    self.reconciler.refresh_patch_state().await;
                }
                self.reconciler.renew_recovery_catalog().await.map_err(TurnError::Commit)?;
                // Sending fails while a story's customer list is down; the history shows which letters arrived.
                let _ = self.reconciler.send_letters_and_report_if_more().await;
                if self.store.has_undelivered_notices().await.map_err(TurnError::Load)? {
                    self.delivery.deliver_due_notices().await.map_err(|_| TurnError::Conflict)?;
                }
                turned
            } => Some(turned),
            () = crashes.wait_for_crash() => None,
        };
        judge.into_verdict()?;
        let pace = match turned {
            Some(Ok(pace)) => {
                self.record_stop_phase();
                self.report_stop_status();
                pace.0
            }
            Some(Err(failed)) => {
                self.remarks.push((self.now(), format!("(the turn failed: {failed})")));
                Duration::from_secs(5)
            }
            None => {
                let downtime = Duration::from_secs(crashes.downtime_secs.load(Ordering::SeqCst));
                self.dead_until = time_after(self.now(), downtime);
                self.restart_process();
                Duration::from_secs(1)
            }
        };
        self.remark_deliveries();
        let now = self.now();
        if self.ports.lock_cluster().our_clock != 0 || !self.entry_times.is_empty() {
            let first = self.entry_times.is_empty();
            let ours = self.ports.now();
            let last_seen = self.entry_times.keys().next_back().copied().unwrap_or(0);
            for (seq, note) in self.store.read_journal(None, last_seen, 10_000).await.map_err(|t| t.to_string())? {
                // Entries from before the clock was offset already carry the true time.
                let before = first && age_at(ours, note.at).max(age_at(note.at, ours)) > Duration::from_secs(60);
                let at = if before { note.at } else { now };
                self.entry_times.insert(seq, at);
            }
        }
        let cases = self.store.cached_cases().await?;
        self.downtime_watch.check_after_turn(&self.ports.lock_cluster(), &cases, &self.store)?;
        for case in cases.iter() {
            let phase = case.phase.name().to_string();
            if self.last_phases.insert(case.id, phase.clone()).as_ref() == Some(&phase) {
                continue;
            }
            self.record_phase_entry(&phase);
            self.record_phase_entry(&format!("case-{}:{phase}", case.id));
            self.record_phase_entry(&format!("{}:{phase}", case.node));
        }
        self.observations.record_changed_waits(now, &cases);
        Ok(pace)
    }

    pub(crate) fn record_phase_entry(&mut self, entry: &str) {
        let now = self.now();
        let again = (2..).map(|n| format!("{entry}-{n}"));
        let free = std::iter::once(entry.to_owned()).chain(again).find(|e| !self.phase_entry_times.contains_key(e));
        self.phase_entry_times.extend(free.map(|entry| (entry, now)));
    }

    /// Adds the notices and letters delivered since the last call to the history.
    fn remark_deliveries(&mut self) {
        let now = self.now();
        self.remarks.extend(self.customers.lock_mailboxes().history_lines.drain(..).map(|text| (now, text)));
        let is_new = |id: &&NoticeId| !self.delivered_notices.contains(id);
        let heard: Vec<NoticeId> = self.ports.lock_cluster().delivered_notices.keys().filter(is_new).cloned().collect();
        if heard.is_empty() {
            return;
        }
        for notice in self.store.recorded_notices() {
            if heard.contains(&notice.id) && self.delivered_notices.insert(notice.id.clone()) {
                crate::notice_contents::assert_linked_and_explained(&notice);
                self.observations.record_delivery(now, &notice);
                let to: Vec<&str> = notice.to.iter().map(|channel| channel.0.as_str()).collect();
                let text = format!("({} to {}: {})", notice.urgency.name(), to.join(", "), notice.title);
                self.remarks.push((self.now(), text));
            }
        }
    }

    /// Simulates a restart of the process, which loses everything that was not stored.
    pub fn restart_process(&mut self) {
        self.ports.lock_cluster().report_stop_hindrance();

        // The flag for truncated deliveries is not stored, so a restart loses it.
        self.alerts_missed = Arc::default();
        if self.store.is_in_file() {
            // Drop every reference to the old store before reopening it, because each one keeps its file lock.
            let store = std::mem::replace(&mut self.store, StoryStore::in_memory(&self.ports));
            self.rebuild_loop_and_delivery();
            self.store = StoryStore::reopen(store, &self.ports);
        }
        self.rebuild_loop_and_delivery();
    }

    fn rebuild_loop_and_delivery(&mut self) {
        self.reconciler = self.new_reconciler();
        self.delivery = new_delivery(&self.ports, &self.store, &self.crashes, &self.rules);
    }

    fn new_reconciler(&self) -> Reconciler {
        let outside =
            build_ports(&self.ports, &self.store, &self.crashes, &self.rules, &self.alerts_missed, &self.customers);
        let kill_files = self.kill_file.iter().cloned().collect();
        Reconciler::new(Ports { kill_files, ..outside }, self.rules.clone(), Arc::default())
    }

    async fn is_story_finished(&self) -> Result<bool, String> {
        let cases = self.store.cached_cases().await?;
        if !self.events.is_empty() || cases.iter().any(|case| case.is_open()) {
            return Ok(false);
        }
        if self.stop_progress.phase.is_some_and(|phase| phase != "started") {
            return Ok(false);
        }
        let has_no_work_begun = cases.is_empty() && self.stop_progress.phase.is_none();
        if self.newest_round().await?.map_or(has_no_work_begun, |round| !round.status.has_ended()) {
            return Ok(false);
        }
        Ok(self
            .read_case_records::<CustomerLetter>()
            .await?
            .iter()
            .all(|letter| letter.delivery.ended || letter.delivery.exhausted))
    }

    pub fn due_time(&self, event: &ScriptEvent) -> Option<Time> {
        match &event.when {
            EventTime::At(span) => Some(time_after(self.began, *span)),
            EventTime::After(phase, span) => self.phase_entry_times.get(phase).map(|at| time_after(*at, *span)),
        }
    }

    /// Repairs all channels and lets the delivery finish. Returns how many notices remain undelivered.
    pub async fn flush_notices(&mut self) -> Result<usize, String> {
        self.ports.lock_cluster().clear_injected_failures();
        for _ in 0..10 {
            // An injected crash needs no restart here, because the delivery is created anew for each attempt.
            let crashes = Arc::clone(&self.crashes);
            self.delivery = new_delivery(&self.ports, &self.store, &crashes, &self.rules);
            tokio::select! {
                biased;
                round = self.delivery.deliver_due_notices() => round.map_err(|t| t.to_string())?,
                () = crashes.wait_for_crash() => {}
            }
            let left = self.store.list_undelivered().await.map_err(|t| t.to_string())?.len();
            if left == 0 {
                return Ok(0);
            }
            self.ports.advance_secs(300);
        }
        Ok(self.store.list_undelivered().await.map_err(|t| t.to_string())?.len())
    }
}

fn new_delivery(
    ports: &SimulatedPorts,
    store: &Arc<StoryStore>,
    crashes: &Arc<CrashInjector>,
    rules: &Rules,
) -> NoticeDelivery {
    let crashing = Arc::new(CrashingPorts::new(ports.clone(), Arc::clone(store), Arc::clone(crashes)));
    let channels = rules.notify.page.iter().chain(&rules.notify.tell);
    let channels = channels.map(|name| (name.clone(), crashing.clone() as Arc<dyn pitlane_ports::Notifier>)).collect();
    NoticeDelivery::new(store.inner.clone(), channels, Arc::new(ports.clone()), Arc::new(|_, _| ()))
}

pub fn build_ports(
    ports: &SimulatedPorts,
    store: &Arc<StoryStore>,
    crashes: &Arc<CrashInjector>,
    rules: &Rules,
    missed: &Arc<AtomicBool>,
    customers: &customers::MockCustomers,
) -> Ports {
    let crashing = Arc::new(CrashingPorts::new(ports.clone(), Arc::clone(store), Arc::clone(crashes)));
    let has_helper = rules.helper == HelperSetup::Installed;
    let has_prometheus = rules.alarms == AlarmsSetup::Polled || !(rules.monitor.is_enabled() || rules.monitor.webhook);
    Ports {
        pve: crashing.clone(),
        helper: has_helper.then(|| crashing.clone() as Arc<dyn pitlane_ports::HelperPort>),
        ceph: (rules.ceph == CephSetup::Hyperconverged).then(|| crashing.clone() as Arc<dyn pitlane_ports::CephPort>),
        sensors: has_prometheus.then(|| crashing.clone() as Arc<dyn pitlane_ports::SensorPort>),
        alarms: (rules.alarms == AlarmsSetup::Polled).then(|| crashing.clone() as Arc<dyn pitlane_ports::AlarmPort>),
        alerts_missed: Arc::clone(missed),
        shared_links: None,
        lease: Arc::new(pitlane_ports::FileLock),
        bmc: Some(crashing.clone()),
        restore: rules.recovery.has_restore_key.then(|| crashing.clone() as Arc<dyn pitlane_ports::RestorePort>),
        backup_server: None,
        disk_monitor: Some(Arc::new(ports.clone())),
        bmc_monitor: Some(Arc::new(ports.clone())),
        tickets: crashing.clone(),
        store: crashing.clone(),
        clock: crate::clock::ProcessClock::new(ports),
        meter: Arc::new(NoMetrics),
        records: crashing.clone(),
        fleet: None,
        mailing: rules.customers.is_some().then(|| customers.build_mailing(&crashing)),
        kill_files: Vec::new(),
    }
}
