//! The loop that this process runs: on a copy of the store to look, or on the store itself to work.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use pitlane_adapters::store::{CommandClaim, RunningCommand};
use pitlane_cli::{CliError, CliExit, LookAt, LoopTask};
use pitlane_config::{ClusterConfig, ServiceConfig};
use pitlane_decide::CommandScope;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::ids::NodeName;
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;
use pitlane_reconcile::{CommandRun, KeptReadings, Reconciler};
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
    pub(super) async fn start_looking(
        config: &ClusterConfig,
        alerts: Vec<AlertEpisode>,
        readings: KeptReadings,
    ) -> Result<Self, CliError> {
        let mut config = config.clone();
        // The BMCs' adapter writes into the state directory.
        config.file.bmc = Default::default();
        config.file.monitor.bmc_in_band = false;
        Self::start(config, CommandRun { scope: CommandScope::Look, alerts, readings }, None).await
    }

    /// The loop runs no turn until it takes up a task.
    pub(super) async fn start_working(
        config: &ClusterConfig,
        claim: CommandClaim,
        readings: KeptReadings,
    ) -> Result<Self, CliError> {
        let run = CommandRun { scope: CommandScope::Requests, alerts: Vec::new(), readings };
        Self::start(config.clone(), run, Some(claim)).await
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
            LoopTask::WorkOnceAccepted(wanted) => match &self.command.borrow().scope {
                CommandScope::NodeOnceAccepted { node, .. } | CommandScope::Node(node) => node == wanted,
                CommandScope::Look | CommandScope::Requests | CommandScope::ClusterStop => false,
            },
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

    /// Returns when the loop has something to show, or is ready for the request. `token` is what other commands may use
    /// to reach it.
    pub(super) async fn take_up_task(
        &mut self,
        task: &LoopTask,
        alerts: Vec<AlertEpisode>,
        token: &str,
    ) -> Result<(), CliError> {
        match task {
            LoopTask::Look(subject) => return self.look_at(*subject).await,
            LoopTask::WorkOnceAccepted(node) => {
                self.prepare_for_request(node, alerts).await?;
                return self.announce_task(task, token);
            }
            LoopTask::Work(node) => return self.take_up_node(node, alerts, token).await,
            LoopTask::ClusterStop => self.set_scope(CommandScope::ClusterStop, alerts),
            LoopTask::Requests => {}
        }

        self.announce_task(task, token)?;
        self.running.only_cluster().context.wake.notify_one();
        self.wait_for_first_turn().await;
        Ok(())
    }

    async fn look_at(&self, subject: LookAt) -> Result<(), CliError> {
        let Some(reconciler) = self.running.only_cluster().local_reconciler() else { return Ok(()) };
        let looked = reconciler.look_at_cluster(subject == LookAt::Backups).await;
        looked.map_err(|error| CliError::new(CliExit::Unseen, error.to_string()))
    }

    /// Storing the request wakes the loop.
    async fn prepare_for_request(&self, node: &NodeName, alerts: Vec<AlertEpisode>) -> Result<(), CliError> {
        let cluster = self.running.only_cluster();
        // A request that got its time from a wrong clock could expire at once.
        if let Some(reconciler) = cluster.local_reconciler() {
            reconciler.correct_clock_if_due().await;
        }
        let since = cluster.context.clock.now();
        self.set_scope(CommandScope::NodeOnceAccepted { node: node.clone(), since }, alerts);

        // The request may have been stored through another command, which has ended since.
        if !self.load_state().await?.requests.is_empty() {
            cluster.context.wake.notify_one();
        }
        Ok(())
    }

    /// Returns when a turn has advanced the node's case, because its wait is old until then.
    async fn take_up_node(&mut self, node: &NodeName, alerts: Vec<AlertEpisode>, token: &str) -> Result<(), CliError> {
        let cases = self.load_state().await?.cases;
        let is_closed = cases.iter().all(|case| &case.node != node);
        let is_advanced = is_closed || self.command.borrow().scope.is_awaited_decision_in(&cases);

        self.set_scope(CommandScope::Node(node.clone()), alerts);
        let has_begun_a_turn = *self.running.only_cluster().begun.borrow();
        self.announce_task(&LoopTask::Work(node.clone()), token)?;
        if has_begun_a_turn && is_advanced {
            self.wait_for_first_turn().await;
            return Ok(());
        }

        self.wake_and_wait_for_turn().await;
        // A turn that was already running had the earlier scope.
        if has_begun_a_turn || self.running.only_cluster().local_reconciler().is_some_and(Reconciler::needs_second_turn)
        {
            self.wake_and_wait_for_turn().await;
        }
        Ok(())
    }

    async fn load_state(&self) -> Result<StoredState, CliError> {
        let store = &self.running.only_cluster().context.stored.store;
        store.load_state_read_only().await.map_err(|error| CliError::new(CliExit::Unseen, error.to_string()))
    }

    fn set_scope(&self, scope: CommandScope, alerts: Vec<AlertEpisode>) {
        self.command.send_modify(|run| {
            run.scope = scope;
            run.alerts = alerts;
        });
    }

    /// Tells other commands what this loop does, and how to reach it.
    fn announce_task(&mut self, task: &LoopTask, token: &str) -> Result<(), CliError> {
        let command = RunningCommand {
            process: std::process::id(),
            url: self.url(),
            token: token.to_owned(),
            node: if let LoopTask::Work(node) = task { Some(node.clone()) } else { None },
            advances_cluster_stop: *task == LoopTask::ClusterStop,
        };
        let Some(claim) = &mut self.claim else { return Ok(()) };
        claim.announce(&command).map_err(|error| command_failed_error("the state", error))
    }

    async fn wait_for_first_turn(&self) {
        let mut snapshots = self.running.only_cluster().leadership.subscribe_snapshot();
        // An error means that the loop has ended, which the next call reports.
        let _ = snapshots.wait_for(|snapshot| snapshot.turn_at != Time::MIN || snapshot.failing.is_some()).await;
    }

    async fn wake_and_wait_for_turn(&self) {
        let cluster = self.running.only_cluster();
        let mut snapshots = cluster.leadership.subscribe_snapshot();
        cluster.context.wake.notify_one();
        // An error means that the loop has ended, which the next call reports.
        let _ = snapshots.changed().await;
    }

    /// Lets a turn finish that has decided, or has a request to answer. The claim ends only after the store is closed,
    /// so the next holder finds it free.
    pub(super) async fn shut_down(self) {
        let Self { running, command, claim, hardware_refresh } = self;
        // The loop gives up its observation when the last sender is gone.
        drop(hardware_refresh);
        drop(command);
        running.shut_down().await;

        let Some(claim) = claim else { return };
        let began = Instant::now();
        while claim.is_store_open() && began.elapsed() < STORE_CLOSES_WITHIN {
            tokio::time::sleep(STORE_POLL_INTERVAL).await;
        }
    }
}
