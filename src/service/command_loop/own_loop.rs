//! The loop that this process runs: on a copy of the store to look, or on the store itself to work.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane_adapters::store::{CommandClaim, RunningCommand};
use pitlane_cli::{CliError, CliExit, LookAt, LoopTask};
use pitlane_config::{ClusterConfig, ServiceConfig};
use pitlane_decide::CommandScope;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::time::Time;
use pitlane_reconcile::CommandRun;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::service::command_failed_error;
use crate::service::hardware_reader::{HardwareReader, READING_VALID_FOR};
use crate::service::running::RunningService;

/// How long the last tasks of an ended loop may keep the store open.
const STORE_CLOSES_WITHIN: Duration = Duration::from_secs(5);
const STORE_POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(super) struct OwnLoop {
    running: RunningService,
    command: watch::Sender<CommandRun>,
    /// `None` while the loop only looks.
    claim: Option<CommandClaim>,
    /// Dropping it ends its task.
    hardware_refresh: JoinSet<()>,
}

impl OwnLoop {
    pub(super) async fn start_looking(config: &ClusterConfig, alerts: Vec<AlertEpisode>) -> Result<Self, CliError> {
        let mut config = config.clone();
        // The BMCs' adapter writes into the state directory.
        config.file.bmc = Default::default();
        Self::start(config, CommandRun { scope: CommandScope::Look, alerts }, None).await
    }

    /// The loop only answers requests until it takes up a node.
    pub(super) async fn start_working(config: &ClusterConfig, claim: CommandClaim) -> Result<Self, CliError> {
        Self::start(config.clone(), CommandRun { scope: CommandScope::Requests, alerts: Vec::new() }, Some(claim)).await
    }

    async fn start(config: ClusterConfig, run: CommandRun, claim: Option<CommandClaim>) -> Result<Self, CliError> {
        let (command, receiver) = watch::channel(run);
        let service = ServiceConfig::Single(Box::new(config));
        let listen = SocketAddr::from(([127, 0, 0, 1], 0));
        Ok(Self {
            running: RunningService::start_service(service, listen, None, Some(receiver)).await?,
            command,
            claim,
            hardware_refresh: JoinSet::new(),
        })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.running.address)
    }

    pub(super) fn is_working(&self) -> bool {
        self.claim.is_some()
    }

    pub(super) fn is_doing(&self, task: &LoopTask) -> bool {
        match task {
            LoopTask::Look(_) => true,
            LoopTask::Requests => self.is_working(),
            LoopTask::Work(node) => self.command.borrow().scope == CommandScope::Node(node.clone()),
            LoopTask::ClusterStop => self.command.borrow().scope == CommandScope::ClusterStop,
        }
    }

    /// Reads the hardware again and again, so that a fault that begins during the work counts.
    pub(super) fn keep_alerts_fresh(&mut self, hardware: Arc<HardwareReader>) {
        let command = self.command.clone();
        self.hardware_refresh.abort_all();
        self.hardware_refresh.spawn(async move {
            loop {
                tokio::time::sleep(READING_VALID_FOR).await;
                // While the cluster cannot be read, the loop does nothing either.
                if let Ok(alerts) = hardware.read_unless_recent().await {
                    command.send_modify(|run| run.alerts = alerts);
                }
            }
        });
    }

    /// Returns when the loop has something to show. `token` is what other commands may use to reach it.
    pub(super) async fn take_up_task(
        &mut self,
        task: &LoopTask,
        alerts: Vec<AlertEpisode>,
        token: &str,
    ) -> Result<(), CliError> {
        let url = self.url();
        let cluster = self.running.only_cluster();
        let node = match task {
            LoopTask::Look(subject) => {
                let Some(reconciler) = cluster.local_reconciler() else { return Ok(()) };
                let looked = reconciler.look_at_cluster(*subject == LookAt::Backups).await;
                return looked.map_err(|error| CliError::new(CliExit::Unseen, error.to_string()));
            }
            LoopTask::Requests | LoopTask::ClusterStop => None,
            LoopTask::Work(node) => Some(node.clone()),
        };
        let advances_cluster_stop = *task == LoopTask::ClusterStop;
        if let Some(node) = &node {
            self.command.send_replace(CommandRun { scope: CommandScope::Node(node.clone()), alerts });
        } else if advances_cluster_stop {
            self.command.send_replace(CommandRun { scope: CommandScope::ClusterStop, alerts });
            cluster.context.wake.notify_one();
        }
        // The case's wait is old until a turn has advanced it, and the turn that runs now may have the earlier scope.
        let turns_to_await = if node.is_some() { 2 } else { 0 };
        if let Some(claim) = &mut self.claim {
            let command = RunningCommand {
                process: std::process::id(),
                url,
                token: token.to_owned(),
                node,
                advances_cluster_stop,
            };
            claim.announce(&command).map_err(|error| command_failed_error("the state", error))?;
        }
        let mut snapshots = cluster.leadership.subscribe_snapshot();
        // An error means that the loop has ended, which the next call reports.
        let _ = snapshots.wait_for(|snapshot| snapshot.turn_at != Time::MIN || snapshot.failing.is_some()).await;
        for _ in 0..turns_to_await {
            cluster.context.wake.notify_one();
            let _ = snapshots.changed().await;
        }
        Ok(())
    }

    /// Lets the running turn finish. The claim ends only after the store is closed, so the next holder finds it free.
    pub(super) async fn shut_down(self) {
        self.running.shut_down().await;
        let Some(claim) = self.claim else { return };
        let began = Instant::now();
        while claim.is_store_open() && began.elapsed() < STORE_CLOSES_WITHIN {
            tokio::time::sleep(STORE_POLL_INTERVAL).await;
        }
    }
}
