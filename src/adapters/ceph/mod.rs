//! Talks to Ceph through its command-line client, which runs on a node or on this host. It reads the status, asks
//! `ok-to-stop` for all OSDs of a host together, sets `noout` on one host, and fails over the manager.
//!
//! Every poll must check the monitors' quorum. Without quorum they report an old health status, even `HEALTH_OK`.
//! Commands may name only OSDs and buckets that are in the CRUSH tree, because Ceph also approves ones that do not
//! exist. A value that is already set must not be written again. Where a result can be read back, that counts instead
//! of the exit code.
//!
//! A local client's key needs exactly these: `mon 'allow r, allow command "osd set-group" with flags=noout, allow
//! command "osd unset-group" with flags=noout, allow command "mgr fail"' mgr 'allow r'`.

mod command;
mod crashes;
mod error;
mod hosts;
mod ok_to_stop;
mod pools;
mod rights;
mod runner;
mod through_helper;
mod tracking;
mod view;
mod wire;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
pub use command::CephCommand;
pub use error::CephError;
use ok_to_stop::parse_ok_to_stop;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::finished_nodes::CephCrash;
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::{CephPort, Clock};
pub use runner::{CephOutput, CephProgram, CephRunner};
use serde::de::DeserializeOwned;
pub use through_helper::CephThroughHelper;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout_at};
use tracking::{NooutTracker, machine_by_daemon_name, unlocated_daemon_addresses_by_kind};
use wire::{
    CephStatusResponse, FsDumpResponse, MgrDumpResponse, OsdDumpResponse, QuorumStatusResponse, RawCrushRule,
    RawDaemonMetadata, RawOsdMetadata,
};

/// Deadlines for calls to Ceph.
#[derive(Clone, Copy, Debug)]
pub struct CephTimeouts {
    /// The deadline for one call. A read takes 0.4 s and a write 1 s more. Without quorum or a manager, a call hangs.
    pub call: Duration,
    /// The deadline for all calls of one observation together. A failed observation must be reported as unknown within
    /// 15 s.
    pub observation: Duration,
    /// The deadline for `ok-to-stop`. During a manager failover, that command blocks for 30 s before it answers EAGAIN.
    pub ok_to_stop: Duration,
    /// The deadline for a write, including the reads before and after it.
    pub write: Duration,
    /// The pause between retries after EAGAIN, and between checks for a write's effect.
    pub pause: Duration,
}

impl Default for CephTimeouts {
    fn default() -> Self {
        Self {
            call: Duration::from_secs(15),
            observation: Duration::from_secs(14),
            ok_to_stop: Duration::from_secs(45),
            write: Duration::from_secs(45),
            pause: Duration::from_secs(1),
        }
    }
}

/// A check of all nodes asks `ok-to-stop` for several hosts side by side.
const CALLS_AT_ONCE: usize = 4;

/// A client for one Ceph cluster.
pub struct CephClient {
    runner: Arc<dyn CephRunner>,
    clock: Arc<dyn Clock>,
    timeouts: CephTimeouts,
    call_permit: Semaphore,
    /// The latest view, and when its reading began. It is locked during a reading, so that a struggling monitor gets
    /// one at a time, and views follow each other in order.
    latest_view: tokio::sync::Mutex<Option<(std::time::Instant, Seen<CephView>)>>,
    /// Allows one change of `noout` at a time. A cluster stop asks for all hosts at once, and their reads would
    /// otherwise use up the time before the first write.
    noout_permit: Semaphore,
    /// The helper has refused a poll that includes `ok-to-stop`, so it is not asked for one again.
    is_shared_question_refused: AtomicBool,
    map_cache: Mutex<Option<MapCache>>,
    daemon_host_cache: Mutex<Option<DaemonHostCache>>,
    noout_tracker: Mutex<NooutTracker>,
}

/// What all calls of one operation share.
#[derive(Clone, Copy)]
struct CallScope<'a> {
    deadline: Instant,
    avoid: &'a BTreeSet<NodeName>,
}

impl<'a> CallScope<'a> {
    fn new(limit: Duration, avoid: &'a BTreeSet<NodeName>) -> Self {
        Self { deadline: Instant::now() + limit, avoid }
    }

    fn time_left(self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

/// The commands that every observation runs. `status` is last, so that the quorum which it reports confirms the earlier
/// answers.
const POLLED_COMMANDS: [CephCommand; 6] = [
    CephCommand::QuorumStatus,
    CephCommand::OsdTree,
    CephCommand::OsdDump,
    CephCommand::MgrDump,
    CephCommand::FsDump,
    CephCommand::Status,
];

/// What fills the [`MapCache`]. `status` is last here too.
const MAP_COMMANDS: [CephCommand; 3] = [CephCommand::CrushRules, CephCommand::OsdMetadata, CephCommand::Status];

/// Answers that were fetched in advance, keyed by the command's text.
type PrefetchedAnswers = BTreeMap<String, CephOutput>;

/// How long daemon hosts are cached. A daemon never changes its machine by itself, but an operator may move one and
/// keep its name.
const DAEMON_HOST_TTL: Duration = Duration::from_secs(600);

/// The machines of the daemons that are not named after their host, and when they were read.
#[derive(Clone)]
struct DaemonHostCache {
    read_at: Instant,
    daemons: BTreeMap<&'static str, BTreeMap<String, Option<String>>>,
    machines: BTreeMap<String, String>,
}

/// The CRUSH rules and OSD metadata, which change only with the OSD map.
#[derive(Clone)]
struct MapCache {
    map_version: (u64, Vec<(i64, u64)>),
    rules: Vec<RawCrushRule>,
    metadata: Vec<RawOsdMetadata>,
}

impl CephClient {
    pub fn new(runner: Arc<dyn CephRunner>, clock: Arc<dyn Clock>, timeouts: CephTimeouts) -> Self {
        Self {
            runner,
            clock,
            timeouts,
            call_permit: Semaphore::new(CALLS_AT_ONCE),
            latest_view: tokio::sync::Mutex::default(),
            noout_permit: Semaphore::new(1),
            is_shared_question_refused: AtomicBool::default(),
            map_cache: Mutex::new(None),
            daemon_host_cache: Mutex::new(None),
            noout_tracker: Mutex::default(),
        }
    }

    async fn wait_for_call_permit(
        &self,
        command: &CephCommand,
        scope: CallScope<'_>,
    ) -> Result<SemaphorePermit<'_>, CephError> {
        let too_slow = |_| CephError::TooSlow { command: command.command_line(), limit: self.timeouts.call };
        let permit = timeout_at(scope.deadline, self.call_permit.acquire()).await.map_err(too_slow)?;
        Ok(permit.expect("the semaphore is never closed"))
    }

    /// Runs a command before the deadline, and returns its output whatever the exit code.
    async fn run_command(&self, command: &CephCommand, scope: CallScope<'_>) -> Result<CephOutput, CephError> {
        let too_slow = |limit| CephError::TooSlow { command: command.command_line(), limit };
        let _permit = self.wait_for_call_permit(command, scope).await?;
        let limit = scope.time_left().min(match command {
            CephCommand::OkToStop(_) => self.timeouts.ok_to_stop,
            _ => self.timeouts.call,
        });
        // The runner should enforce the limit itself; this timeout guards against one that does not.
        let last = Instant::now() + limit + Duration::from_secs(2);
        timeout_at(last, self.runner.run_command(command, limit, scope.avoid)).await.map_err(|_| too_slow(limit))?
    }

    async fn query_json<T: DeserializeOwned>(
        &self,
        command: &CephCommand,
        scope: CallScope<'_>,
    ) -> Result<T, CephError> {
        self.query_unless_prefetched(&mut PrefetchedAnswers::new(), command, scope).await
    }

    /// Parses the prefetched answer if there is one, and otherwise runs the command.
    async fn query_unless_prefetched<T: DeserializeOwned>(
        &self,
        prefetched: &mut PrefetchedAnswers,
        command: &CephCommand,
        scope: CallScope<'_>,
    ) -> Result<T, CephError> {
        let answer = match prefetched.remove(&command.command_line()) {
            Some(answer) => answer,
            None => self.run_command(command, scope).await?,
        };
        match answer.rc {
            0 => wire::parse_output(command, &answer.stdout),
            _ => Err(CephError::from_output(&command.command_line(), &answer)),
        }
    }

    /// Runs the commands in one batch. Those without an answer are later run one by one.
    async fn prefetch_answers(
        &self,
        commands: &[CephCommand],
        scope: CallScope<'_>,
    ) -> Result<PrefetchedAnswers, CephError> {
        let _permit = self.wait_for_call_permit(&commands[0], scope).await?;
        let answers = self.runner.run_batch(commands, scope.time_left(), scope.avoid).await?;
        Ok(commands.iter().map(CephCommand::command_line).zip(answers).collect())
    }

    /// Fails unless the monitors have quorum. Every observation starts with this check.
    async fn read_quorum_or_fail(
        &self,
        prefetched: &mut PrefetchedAnswers,
        scope: CallScope<'_>,
    ) -> Result<QuorumStatusResponse, CephError> {
        let quorum: QuorumStatusResponse =
            self.query_unless_prefetched(prefetched, &CephCommand::QuorumStatus, scope).await?;
        let all: BTreeSet<&String> = quorum.monmap.mons.iter().map(|mon| &mon.name).collect();
        let have = quorum.quorum_names.iter().filter(|name| all.contains(name)).count();
        if have * 2 > all.len() { Ok(quorum) } else { Err(CephError::NoQuorum { have, all: all.len() }) }
    }

    /// A command such as `check` polls only once, and a second start of the client takes seconds on a busy node.
    fn list_commands_of_poll(&self) -> Vec<CephCommand> {
        if self.map_cache.lock_ignoring_poison().is_some() {
            return POLLED_COMMANDS.into();
        }
        let before_status = POLLED_COMMANDS.into_iter().filter(|command| !matches!(command, CephCommand::Status));
        before_status.chain(MAP_COMMANDS).collect()
    }

    /// Runs the commands of a poll, and then `question`, in one client.
    async fn prefetch_poll(
        &self,
        question: Option<CephCommand>,
        scope: CallScope<'_>,
    ) -> Result<PrefetchedAnswers, CephError> {
        let commands = self.list_commands_of_poll();
        if let Some(question) = question.filter(|_| !self.is_shared_question_refused.load(Ordering::Relaxed)) {
            match self.prefetch_answers(&[commands.as_slice(), &[question]].concat(), scope).await {
                Err(CephError::Helper(PortError::NotConfigured(_))) => {
                    self.is_shared_question_refused.store(true, Ordering::Relaxed)
                }
                answers => return answers,
            }
        }
        self.prefetch_answers(&commands, scope).await
    }

    /// Returns a view, and Ceph's yes if the same client has got one for `osds`.
    async fn observe_and_ask(
        &self,
        osds: Option<&BTreeSet<OsdId>>,
        avoid: &BTreeSet<NodeName>,
    ) -> (Seen<CephView>, Option<OkToStop>) {
        // Callers that have waited together share the next reading.
        let asked = std::time::Instant::now();
        let mut latest = self.latest_view.lock().await;
        if let Some((_, view)) = latest.as_ref().filter(|(began, _)| *began > asked) {
            return (view.clone(), None);
        }

        let began = std::time::Instant::now();
        // Date the view at the start of the observation, so that its age is never understated.
        let at = self.clock.now();
        let (view, approval) = match self.read_view_and_approval(osds, avoid).await {
            Ok((mut view, approval)) => {
                self.noout_tracker.lock_ignoring_poison().update_noout_times(&mut view, at);
                (Seen::known(view, at), approval)
            }
            Err(error) => (PortError::from(error).into(), None),
        };
        *latest = Some((began, view.clone()));
        (view, approval)
    }

    async fn read_view_and_approval(
        &self,
        osds: Option<&BTreeSet<OsdId>>,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<(CephView, Option<OkToStop>), CephError> {
        let scope = CallScope::new(self.timeouts.observation, avoid);
        let question = osds.cloned().map(CephCommand::OkToStop);
        let mut prefetched = self.prefetch_poll(question.clone(), scope).await?;
        let answer = question.and_then(|question| prefetched.remove(&question.command_line()));
        let view = self.read_view(prefetched, scope).await?;

        // Ceph would approve stopping OSDs that do not exist.
        let existing = osds.filter(|osds| osds.iter().all(|id| view.osds.contains_key(id)));
        let approval = existing.zip(answer).and_then(|(osds, answer)| parse_ok_to_stop(osds.clone(), &answer).ok());
        Ok((view, approval))
    }

    async fn read_view(&self, mut prefetched: PrefetchedAnswers, scope: CallScope<'_>) -> Result<CephView, CephError> {
        let quorum = self.read_quorum_or_fail(&mut prefetched, scope).await?;
        let tree = self.query_unless_prefetched(&mut prefetched, &CephCommand::OsdTree, scope).await?;
        let dump: OsdDumpResponse = self.query_unless_prefetched(&mut prefetched, &CephCommand::OsdDump, scope).await?;
        let mgrs = self.query_unless_prefetched(&mut prefetched, &CephCommand::MgrDump, scope).await?;
        let MapCache { rules, metadata, .. } =
            self.read_crush_rules_and_osd_metadata(&dump, &mut prefetched, scope).await?;
        let status: CephStatusResponse =
            self.query_unless_prefetched(&mut prefetched, &CephCommand::Status, scope).await?;
        // Skip `fs dump` if the status lists no filesystem, as in most clusters.
        let filesystems = if status.serves_no_filesystem() {
            None
        } else {
            Some(self.query_unless_prefetched(&mut prefetched, &CephCommand::FsDump, scope).await?)
        };
        let machines = self.read_machine_by_daemon_name(&quorum, &mgrs, filesystems.as_ref(), &metadata, scope).await;
        let responses =
            view::CephResponses { quorum, tree, dump, mgrs, rules, metadata, status, filesystems, machines };
        let view = responses.into_view()?;
        if view.has_quorum() {
            Ok(view)
        } else {
            Err(CephError::NoQuorum { have: view.quorum.len(), all: view.monitors.len() })
        }
    }

    /// Finds the machines of the daemons that are not named after their host. A daemon that cannot be located stays
    /// unknown, without failing the observation.
    async fn read_machine_by_daemon_name(
        &self,
        quorum: &QuorumStatusResponse,
        mgrs: &MgrDumpResponse,
        filesystems: Option<&FsDumpResponse>,
        osds: &[RawOsdMetadata],
        scope: CallScope<'_>,
    ) -> BTreeMap<String, String> {
        let daemons = unlocated_daemon_addresses_by_kind(quorum, mgrs, filesystems, osds);
        if daemons.is_empty() {
            return BTreeMap::new();
        }
        let cached = self.daemon_host_cache.lock_ignoring_poison().clone();
        if let Some(cached) = cached.filter(|k| k.daemons == daemons && k.read_at.elapsed() < DAEMON_HOST_TTL) {
            return cached.machines;
        }
        let mut found = BTreeMap::new();
        let mut complete = true;
        for (kind, names) in &daemons {
            let answer: Result<Vec<RawDaemonMetadata>, _> = self.query_json(&CephCommand::Metadata(kind), scope).await;
            complete &= answer.is_ok();
            found.extend(machine_by_daemon_name(kind, names, &answer.unwrap_or_default()));
        }
        let cache = DaemonHostCache { read_at: Instant::now(), daemons, machines: found.clone() };
        *self.daemon_host_cache.lock_ignoring_poison() = complete.then_some(cache);
        found
    }

    /// Returns the CRUSH rules and OSD metadata. They are read again only after the CRUSH map changes or an OSD starts,
    /// because each call costs a third of a second of CPU.
    async fn read_crush_rules_and_osd_metadata(
        &self,
        dump: &OsdDumpResponse,
        prefetched: &mut PrefetchedAnswers,
        scope: CallScope<'_>,
    ) -> Result<MapCache, CephError> {
        let starts: Option<Vec<(i64, u64)>> = dump.osds.iter().map(|o| Some((o.osd, o.up_from?))).collect();
        let map_version = dump.crush_version.zip(starts);
        let cached = self.map_cache.lock_ignoring_poison().clone();
        if let Some(cached) = cached.filter(|cached| Some(&cached.map_version) == map_version.as_ref()) {
            return Ok(cached);
        }
        if !prefetched.contains_key(&CephCommand::CrushRules.command_line()) {
            // The status must be read last, because its quorum confirms the earlier answers.
            prefetched.remove(&CephCommand::Status.command_line());
            prefetched.extend(self.prefetch_answers(&MAP_COMMANDS, scope).await?);
        }

        let rules = self.query_unless_prefetched(prefetched, &CephCommand::CrushRules, scope).await?;
        let metadata = self.query_unless_prefetched(prefetched, &CephCommand::OsdMetadata, scope).await?;
        let unversioned = map_version.is_none();
        let fresh = MapCache { map_version: map_version.unwrap_or_default(), rules, metadata };
        let keep = (!unversioned).then(|| fresh.clone());
        *self.map_cache.lock_ignoring_poison() = keep;
        Ok(fresh)
    }
}

#[async_trait]
impl CephPort for CephClient {
    async fn observe_ceph(&self, avoid: &BTreeSet<NodeName>) -> Seen<CephView> {
        self.observe_and_ask(None, avoid).await.0
    }

    async fn observe_ceph_with_approval(
        &self,
        osds: &BTreeSet<OsdId>,
        avoid: &BTreeSet<NodeName>,
    ) -> (Seen<CephView>, Option<OkToStop>) {
        self.observe_and_ask(Some(osds), avoid).await
    }

    async fn check_host_ok_to_stop(
        &self,
        host: &HostName,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop> {
        self.observation_from_result(self.query_host_ok_to_stop(host, view, avoid).await)
    }

    async fn check_osds_ok_to_stop(
        &self,
        osds: &BTreeSet<OsdId>,
        view: &CephView,
        avoid: &BTreeSet<NodeName>,
    ) -> Seen<OkToStop> {
        self.observation_from_result(self.query_osds_ok_to_stop(osds, view, avoid).await)
    }

    async fn read_crashes(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<CephCrash>, PortError> {
        let reports = self.query_json(&CephCommand::NewCrashes, CallScope::new(self.timeouts.call, avoid)).await?;
        Ok(crashes::list_crashes_of_daemons(reports))
    }

    async fn set_noout(&self, host: &HostName, to: OnOff, avoid: &BTreeSet<NodeName>) -> Result<(), PortError> {
        Ok(self.switch_noout(host, to, avoid).await?)
    }

    async fn fail_mgr(&self, mgr: &str, avoid: &BTreeSet<NodeName>) -> Result<(), PortError> {
        Ok(self.fail_over_manager(mgr, avoid).await?)
    }
}
