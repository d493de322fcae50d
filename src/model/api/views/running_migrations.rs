//! The migrations of a case's guests that are running, with their progress.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::case::Case;
use crate::ids::{GuestId, NodeName};
use crate::observed::PveTask;
use crate::owed::GuestLocation;
use crate::rates::TransferProgress;
use crate::time::{Time, age_at};
use crate::turn_snapshot::TurnSnapshot;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningMigration {
    pub guest: GuestId,
    /// `None` if somebody else has chosen the target, and pitlane does not know it.
    pub to: Option<NodeName>,
    pub elapsed_secs: u64,
    /// `None` until the task's log has been read and names an amount.
    pub transfer: Option<TransferProgress>,
}

impl fmt::Display for RunningMigration {
    /// For example: `102 to pve1: 21 GiB sent, 500 MiB/s, 45 s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.to {
            Some(to) => write!(f, "{} to {to}: ", self.guest)?,
            None => write!(f, "{}: ", self.guest)?,
        }
        if let Some(transfer) = self.transfer {
            write!(f, "{transfer}, ")?;
        }
        match self.elapsed_secs {
            secs @ 0..120 => write!(f, "{secs} s"),
            secs => write!(f, "{} min {} s", secs / 60, secs % 60),
        }
    }
}

impl TurnSnapshot {
    /// The tasks that were migrating guests of this case in the last turn.
    pub fn running_migration_tasks(&self, case: &Case) -> Vec<&PveTask> {
        let nodes = self.observed.pve.nodes.values().filter_map(|seen| seen.last_value());
        nodes
            .flat_map(|node| &node.tasks)
            .filter(|task| case.is_open() && task.is_running() && task.is_migration())
            .filter(|task| task.guest.is_some_and(|guest| case.owed.guests.contains_key(&guest)))
            .collect()
    }

    /// The case's running migrations, in the order of the guests' IDs.
    pub fn running_migrations(&self, case: &Case, now: Time) -> Vec<RunningMigration> {
        let migrations = self.running_migration_tasks(case).into_iter().filter_map(|task| {
            let guest = task.guest?;
            let debt = case.owed.guests.get(&guest)?;
            let to = match &debt.at {
                GuestLocation::Leaving { to, .. } => to.clone(),
                GuestLocation::Returning { .. } => Some(debt.home.clone()),
                GuestLocation::Away { node } if *node != task.node => Some(node.clone()),
                _ => None,
            };
            let elapsed_secs = age_at(now, task.started).as_secs();
            Some(RunningMigration { guest, to, elapsed_secs, transfer: self.transfers.get(&task.upid).copied() })
        });

        let mut migrations: Vec<RunningMigration> = migrations.collect();
        migrations.sort_by_key(|migration| migration.guest);
        migrations
    }
}
