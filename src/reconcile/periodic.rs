//! Runs the readings that the service renews in the background after each turn, if they are due.

use std::sync::{Arc, Mutex, Weak};

use futures::future::BoxFuture;
use pitlane_model::locks::MutexExt;

use crate::patches::PatchTask;
use crate::{Reconciler, TurnInputs};

impl Reconciler {
    /// A slow reading delays no other.
    pub(crate) async fn run_periodic_readings(&self) {
        tokio::join!(
            self.repeat_after_each_turn(|| self.run_patch_task(PatchTask::AdoptTurnReadings)),
            self.repeat_after_each_turn(|| self.run_patch_task(PatchTask::ReadSoftware)),
            self.repeat_after_each_turn(|| self.run_patch_task(PatchTask::ReadFirmware)),
            self.repeat_after_each_turn(|| self.run_due_access_tests()),
            self.repeat_after_each_turn(|| self.renew_alerting_if_due()),
        );
    }

    async fn repeat_after_each_turn<'a>(&self, read_if_due: impl Fn() -> BoxFuture<'a, ()>) {
        let mut turns = self.subscribe_snapshots();
        // The first turn may have ended before this task was first polled.
        turns.mark_changed();
        while turns.changed().await.is_ok() {
            read_if_due().await;
        }
    }
}

/// The last value of a periodic reading, and the configuration under which it was read.
#[derive(Default)]
pub(crate) struct KeptValue<T>(Mutex<(Arc<T>, Weak<TurnInputs>)>);

impl<T> KeptValue<T> {
    pub(crate) fn last(&self) -> Arc<T> {
        Arc::clone(&self.0.lock_ignoring_poison().0)
    }

    /// A reload may have fixed what made a reading fail, so the reading is due at once.
    pub(crate) fn is_from_before_reload(&self, inputs: &Arc<TurnInputs>) -> bool {
        !self.0.lock_ignoring_poison().1.ptr_eq(&Arc::downgrade(inputs))
    }

    /// Returns the value that it replaces.
    pub(crate) fn replace(&self, value: T, inputs: &Arc<TurnInputs>) -> Arc<T> {
        let kept = (Arc::new(value), Arc::downgrade(inputs));
        std::mem::replace(&mut *self.0.lock_ignoring_poison(), kept).0
    }
}
