//! Runs the loop in the process of a command while no service does. It is the service's own assembly, on a loopback
//! port, so a command asks it just as it would ask the service.

mod own_loop;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use own_loop::OwnLoop;
use pitlane_adapters::store::{self, LoopHolder, RunningCommand};
use pitlane_cli::{CliError, CliExit, CommandLoop, GlobalArgs, LoopCaller, LoopRoute, LoopTask};
use pitlane_config::ClusterConfig;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::api::access::KnownToken;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::roles::Role;
use pitlane_ports::random_hex;
use pitlane_reconcile::KeptReadings;
use sha2::{Digest as _, Sha256};
use tokio::sync::Mutex;
use tracing::level_filters::LevelFilter;

use super::hardware_reader::HardwareReader;
use super::{command_failed_error, load_service_config, start_logging, state_owner, usage_error};

/// How often a command looks whether the service has started, or another command has ended.
const CLAIM_POLL_INTERVAL: Duration = Duration::from_millis(200);
/// How long another command may take to start or end its loop.
const OTHER_COMMAND_SETTLES_WITHIN: Duration = Duration::from_secs(60);
/// Another command that only answers a request is done after a turn, so it is waited for this long.
const OTHER_REQUEST_ENDS_WITHIN: Duration = Duration::from_secs(15);

pub(super) struct InProcessLoop {
    /// The cluster's configuration, with this process's token added.
    config: ClusterConfig,
    config_path: PathBuf,
    own_token: String,
    /// The caller's token, if the configuration knows it. Its name and role then apply, as with the service.
    caller_token: Option<String>,
    hardware: Arc<HardwareReader>,
    readings: KeptReadings,
    own: SharedLoop,
}

type SharedLoop = Arc<Mutex<Option<OwnLoop>>>;

impl InProcessLoop {
    /// # Errors
    /// The configuration is invalid, or its cluster can be managed only by the service.
    pub(super) fn prepare(global: &GlobalArgs, caller: LoopCaller) -> Result<Self, CliError> {
        let service = load_service_config(global)?;
        let mut config = service.find_cluster(global.cluster.as_deref()).map_err(usage_error)?.clone();
        ensure_command_may_run_loop(&config)?;
        let caller_token = choose_caller_token(&config, caller)?;
        let own_token = random_hex::<32>();
        let login =
            ["SUDO_USER", "USER"].iter().find_map(|name| std::env::var(name).ok().filter(|name| !name.is_empty()));
        let name = login.unwrap_or_else(|| "root".to_owned());
        config.tokens.push(KnownToken { name, role: Role::Operate, sha256: hash_token(&own_token), clusters: None });
        config.file.http.tls = None;
        start_logging(&config, global, LevelFilter::ERROR);
        let hardware = Arc::new(HardwareReader::new(config.clone()));
        Ok(Self {
            config,
            config_path: global.config.clone(),
            own_token,
            caller_token,
            hardware,
            readings: KeptReadings::default(),
            own: Arc::default(),
        })
    }

    fn state_dir(&self) -> &Path {
        &self.config.state
    }

    fn route_to(&self, url: String, process_token: &str) -> LoopRoute {
        LoopRoute::Command { url, token: self.caller_token.clone().unwrap_or_else(|| process_token.to_owned()) }
    }

    /// Returns `None` if somebody else has claimed the directory meanwhile.
    async fn start_or_widen_own_loop(
        &self,
        task: &LoopTask,
        slot: &mut Option<OwnLoop>,
    ) -> Result<Option<LoopRoute>, CliError> {
        if let Some(own) = slot.as_ref().filter(|own| own.is_doing(task)) {
            return Ok(Some(self.route_to(own.url(), &self.own_token)));
        }
        let (task, alerts) = match self.run_unless_service_starts(self.read_hardware_if_needed(task)).await {
            None => return Ok(None),
            Some(Ok(alerts)) => (task.clone(), alerts),
            // The request is stored all the same, but no case goes on while the hardware's faults are unknown.
            Some(Err(_)) if matches!(task, LoopTask::WorkOnceAccepted(_)) => (LoopTask::Requests, Vec::new()),
            Some(Err(error)) => return Err(error),
        };
        let task = &task;

        if !slot.as_ref().is_some_and(OwnLoop::is_working) {
            if let Some(looking) = slot.take() {
                looking.shut_down().await;
            }
            *slot = self.start_own_loop(task, alerts.clone()).await?;
        }
        let Some(own) = slot else { return Ok(None) };
        if let LoopTask::Work(_) = task {
            own.keep_alerts_fresh(self.hardware.clone());
        }
        let taken_up = self.run_unless_service_starts(own.take_up_task(task, alerts, &self.own_token)).await;
        Ok(taken_up.transpose()?.map(|()| self.route_to(own.url(), &self.own_token)))
    }

    /// The service cannot start until this process has given way, so nothing slow may keep that from happening.
    async fn run_unless_service_starts<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            result = work => Some(result),
            () = wait_for_service(self.state_dir()) => None,
        }
    }

    async fn start_own_loop(&self, task: &LoopTask, alerts: Vec<AlertEpisode>) -> Result<Option<OwnLoop>, CliError> {
        if let LoopTask::Look(_) = task {
            return OwnLoop::start_looking(&self.config, alerts, self.readings.clone()).await.map(Some);
        }
        let failed = |error: store::StoreError| command_failed_error("the state", error.full_message());
        store::validate_state_dir(self.state_dir()).map_err(failed)?;
        let Some(claim) = store::claim_for_command(self.state_dir()).map_err(failed)? else { return Ok(None) };
        let own = OwnLoop::start_working(&self.config, claim, self.readings.clone()).await?;
        state_owner::record_state_owner(&self.config_path);
        tokio::spawn(give_way_to_service(self.config.state.clone(), self.own.clone()));
        Ok(Some(own))
    }

    async fn read_hardware_if_needed(&self, task: &LoopTask) -> Result<Vec<AlertEpisode>, CliError> {
        if !task.needs_hardware() {
            return Ok(Vec::new());
        }
        match self.hardware.read_unless_recent().await {
            // The look itself shows that the cluster cannot be read, and why.
            Err(error) if error.exit == CliExit::Unseen && matches!(task, LoopTask::Look(_)) => Ok(Vec::new()),
            alerts => alerts,
        }
    }
}

#[async_trait]
impl CommandLoop for InProcessLoop {
    async fn connect(&self, task: &LoopTask) -> Result<LoopRoute, CliError> {
        let began = Instant::now();
        loop {
            let mut own = self.own.lock().await;
            let holder = match store::find_loop_holder(self.state_dir()) {
                LoopHolder::Command(_) if own.as_ref().is_some_and(OwnLoop::is_working) => LoopHolder::Nobody,
                LoopHolder::Command(Some(other)) if is_process_stopped(other.process) => match task {
                    LoopTask::Look(_) => LoopHolder::Nobody,
                    LoopTask::Requests | LoopTask::WorkOnceAccepted(_) | LoopTask::Work(_) | LoopTask::ClusterStop => {
                        return Err(stopped_command_error(other.process));
                    }
                },
                holder => holder,
            };
            match holder {
                LoopHolder::Service => return Ok(LoopRoute::Service),
                LoopHolder::Nobody => {
                    if let Some(route) = self.start_or_widen_own_loop(task, &mut own).await? {
                        return Ok(route);
                    }
                }
                LoopHolder::Command(Some(other)) if is_command_doing(&other, task) => {
                    return Ok(self.route_to(other.url, &other.token));
                }
                LoopHolder::Command(Some(RunningCommand { process, node: Some(node), .. }))
                    if began.elapsed() >= OTHER_REQUEST_ENDS_WITHIN =>
                {
                    let text = format!(
                        "another command (process {process}) works on {node}, and only the service works on several \
                         nodes at once. Repeat this command when that one has ended"
                    );
                    return Err(CliError::new(CliExit::Waiting, text));
                }
                LoopHolder::Command(Some(RunningCommand { process, advances_cluster_stop: true, .. })) => {
                    let text = format!("another command (process {process}) stops or starts the whole cluster");
                    return Err(CliError::new(CliExit::Waiting, text));
                }
                LoopHolder::Command(_) => {}
            }
            drop(own);
            if began.elapsed() >= OTHER_COMMAND_SETTLES_WITHIN {
                let text = format!("another command keeps {} and does not answer; end it", self.state_dir().display());
                return Err(CliError::new(CliExit::Unseen, text));
            }
            tokio::time::sleep(CLAIM_POLL_INTERVAL).await;
        }
    }

    fn has_service_claim(&self) -> bool {
        store::is_service_running(self.state_dir())
    }

    fn find_other_command_on(&self, node: &NodeName) -> Option<u32> {
        let LoopHolder::Command(Some(other)) = store::find_loop_holder(self.state_dir()) else { return None };
        let is_at_work = other.node.as_ref() == Some(node) && !is_process_stopped(other.process);
        (is_at_work && other.process != std::process::id()).then_some(other.process)
    }

    fn is_service_expected(&self) -> bool {
        store::is_service_expected(self.state_dir())
    }

    async fn shut_down(&self) {
        if let Some(own) = self.own.lock().await.take() {
            own.shut_down().await;
        }
    }
}

fn ensure_command_may_run_loop(config: &ClusterConfig) -> Result<(), CliError> {
    if config.store.postgres.is_some() {
        return Err(usage_error(
            "the state is in a database that instances share, so only the service of its leader can manage the cluster",
        ));
    }
    // The service of the other clusters tracks the budgets, and it would have to be stopped.
    if config.rules.shared.is_some() {
        return Err(usage_error("this cluster shares budgets with others, so only their service can manage it"));
    }
    Ok(())
}

/// The token under whose name and role the command acts. Without one, it acts under the login name.
fn choose_caller_token(config: &ClusterConfig, caller: LoopCaller) -> Result<Option<String>, CliError> {
    let known = caller.token.as_ref().map(|token| config.tokens.iter().find(|known| known.sha256 == hash_token(token)));
    let token = match known {
        Some(Some(_)) => caller.token,
        Some(None) if !config.tokens.is_empty() => {
            return Err(usage_error("your token is not in the configuration's tokens file"));
        }
        _ => None,
    };
    // One person must not count as two, once by token and once by login name.
    if token.is_none() && config.rules.policies.iter().any(|policy| policy.respond.second_person) {
        return Err(usage_error("a policy needs a second person, so every command needs its user's token"));
    }
    Ok(token)
}

fn hash_token(token: &str) -> [u8; 32] {
    Sha256::digest(token.as_bytes()).into()
}

/// Whether the process is suspended, as by Ctrl-Z. It then keeps its claim, and answers nothing.
fn is_process_stopped(process: u32) -> bool {
    let status = pitlane_files::read_text(Path::new(&format!("/proc/{process}/status"))).unwrap_or_default();
    status.lines().any(|line| line.strip_prefix("State:").is_some_and(|state| state.trim_start().starts_with('T')))
}

fn stopped_command_error(process: u32) -> CliError {
    let text = message!(
        "another command (process {process}) has the cluster and is suspended, so nothing new starts. Continue it with \
         fg, or end it, which is safe: [$ kill -9 {process}]"
    );
    CliError::new(CliExit::Unseen, text)
}

fn is_command_doing(other: &RunningCommand, task: &LoopTask) -> bool {
    match task {
        LoopTask::Look(_) | LoopTask::Requests | LoopTask::WorkOnceAccepted(_) => true,
        LoopTask::Work(node) => other.node.as_ref() == Some(node),
        LoopTask::ClusterStop => other.advances_cluster_stop,
    }
}

/// Ends this process's loop when the service starts. The command then finds its connection closed, and connects again.
async fn give_way_to_service(state_dir: PathBuf, own: SharedLoop) {
    wait_for_service(&state_dir).await;
    let mut slot = own.lock().await;
    if let Some(own) = slot.take() {
        own.shut_down().await;
    }
}

async fn wait_for_service(state_dir: &Path) {
    while !store::is_service_running(state_dir) {
        tokio::time::sleep(CLAIM_POLL_INTERVAL).await;
    }
}
