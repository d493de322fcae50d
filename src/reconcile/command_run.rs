//! The loop in the process of a command, when no service runs.

use std::sync::Arc;

use pitlane_decide::CommandScope;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::guest_watch::GuestWatch;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{CheckWait, Wait};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::{BackupLister, KeptReadings, Reconciler, TurnError};

/// What a command lets its loop do. The command widens this as it goes on, and drops the sender when it ends.
#[derive(Clone)]
pub struct CommandRun {
    pub scope: CommandScope,
    /// What the hardware monitor found when the command last asked it. These alerts are never stored.
    pub alerts: Vec<AlertEpisode>,
    /// The loop that looks and the loop that works share them.
    pub readings: KeptReadings,
}

impl Reconciler {
    /// Makes this the loop of a command; `None` leaves it the service's.
    #[must_use]
    pub fn with_command_run(self, command: Option<watch::Receiver<CommandRun>>) -> Self {
        let Some(command) = command else { return self };
        let readings = command.borrow().readings.clone();
        Self { command: Some(command), ..self }.with_kept_readings(readings)
    }

    /// Runs the turns that a command needs in order to show the present state.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn look_at_cluster(&self, reads_backups: bool) -> Result<(), TurnError> {
        self.run_turn().await?;
        if reads_backups {
            self.renew_recovery_catalog().await.map_err(TurnError::Load)?;
        }
        if reads_backups || self.needs_second_turn() {
            self.run_turn().await?;
        }
        self.renew_migration_progress().await;
        Ok(())
    }

    /// Only the first turn shows which members can be asked about a node that is out, which nodes have failed, and which
    /// moved guests have stopped.
    pub fn needs_second_turn(&self) -> bool {
        let snapshot = Arc::clone(&self.snapshot.borrow());
        let pve = &snapshot.observed.pve;
        let Some(cluster) = pve.first.last_value() else { return false };
        if !snapshot.state.outages.is_empty() || snapshot.state.guest_watches.iter().any(GuestWatch::needs_tasks) {
            return true;
        }

        let are_all_online = cluster.nodes.values().all(|row| row.online);
        let has_asked_other_members =
            pve.second.last_value().is_some() && snapshot.state.cases.iter().all(|case| case.node != cluster.member);
        let is_settled = snapshot.state.cases.is_empty() || (are_all_online && has_asked_other_members);
        !is_settled
    }

    /// A command wakes its loop when it has stored its request or set its scope. An earlier turn would only delay that.
    pub(crate) async fn wait_until_command_is_ready(&self, stop: &CancellationToken) {
        if self.command.is_some() {
            stop.run_until_cancelled(self.wake.notified()).await;
        }
    }

    /// Never returns in the service.
    pub(crate) async fn wait_until_command_ends(&self) {
        let Some(mut command) = self.command.clone() else { return std::future::pending().await };
        while command.changed().await.is_ok() {}
    }

    /// The catalog reads every guest of the cluster. A command needs it only if a node fails, or
    /// if its case may be waiting for a list of backups that is too slow for a turn.
    pub(crate) async fn maintain_recovery_catalog_once_needed(&self) {
        if self.command.is_some() {
            let mut turns = self.subscribe_snapshots();
            while turns.changed().await.is_ok() {
                let snapshot = Arc::clone(&turns.borrow());
                if needs_recovery_catalog(&snapshot) {
                    break;
                }
            }
        }
        self.maintain_recovery_catalog().await;
    }

    pub(crate) fn command_scope(&self) -> Option<CommandScope> {
        self.command.as_ref().map(|command| command.borrow().scope.clone())
    }

    pub(crate) fn add_alerts_of_command(&self, observed: &mut Observed) {
        if let Some(command) = &self.command {
            observed.episodes =
                Vec::from_iter(observed.episodes.iter().chain(&command.borrow().alerts).cloned()).into();
        }
    }

    /// Reads the slow lists that a verdict needs, if no background task has read them.
    pub(crate) async fn prepare_verdict_of_command(&self, node: &NodeName, lister: &BackupLister) {
        let snapshot = Arc::clone(&self.snapshot.borrow());
        let is_member =
            snapshot.observed.pve.first.last_value().is_some_and(|cluster| cluster.nodes.contains_key(node));
        if is_member && self.command_scope() == Some(CommandScope::Look) {
            self.prefetch_survey(node, lister, snapshot.observed.pve.privileges.last_value()).await;
        }
    }
}

fn needs_recovery_catalog(snapshot: &TurnSnapshot) -> bool {
    let mut waits = snapshot.state.cases.iter().filter_map(|case| case.wait.as_ref());
    !snapshot.state.outages.is_empty()
        || waits.any(|wait| matches!(wait, Wait::Check(CheckWait::Verdict { .. }) | Wait::Backup(_)))
}
