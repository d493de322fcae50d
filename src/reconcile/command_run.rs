//! The loop in the process of a command, when no service runs.

use std::sync::Arc;

use pitlane_decide::CommandScope;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use tokio::sync::watch;

use crate::{BackupLister, Reconciler, TurnError};

/// What a command lets its loop do. The command widens this as it goes on.
#[derive(Clone)]
pub struct CommandRun {
    pub scope: CommandScope,
    /// What the hardware monitor found when the command last asked it. These alerts are never stored.
    pub alerts: Vec<AlertEpisode>,
}

impl Reconciler {
    /// Makes this the loop of a command; `None` leaves it the service's.
    #[must_use]
    pub fn with_command_run(self, command: Option<watch::Receiver<CommandRun>>) -> Self {
        Self { command, ..self }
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
        let snapshot = Arc::clone(&self.snapshot.borrow());
        // Only the first turn shows which members can be asked about a node that is out, and which nodes have failed.
        let is_unsettled = !snapshot.state.cases.is_empty() || !snapshot.state.outages.is_empty();
        if reads_backups || (is_unsettled && snapshot.cluster_read_error().is_none()) {
            self.run_turn().await?;
        }
        self.renew_migration_progress().await;
        Ok(())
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
    pub(crate) async fn prepare_verdict_of_command(&self, node: &NodeName) {
        let snapshot = Arc::clone(&self.snapshot.borrow());
        let is_member =
            snapshot.observed.pve.first.last_value().is_some_and(|cluster| cluster.nodes.contains_key(node));
        if is_member && self.command_scope() == Some(CommandScope::Look) {
            let lister = BackupLister::from_ports(&self.current_inputs().ports);
            self.prefetch_survey(node, &lister, snapshot.observed.pve.privileges.last_value()).await;
        }
    }
}
