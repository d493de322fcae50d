//! Chooses the crash points at which the process ends.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use pitlane_model::ids::TicketRef;
use pitlane_model::step::StepId;
use tokio::sync::Notify;

/// Counts crash points, and crashes the process at the chosen ones.
#[derive(Debug, Default)]
pub struct CrashInjector {
    points_passed: AtomicUsize,
    crash_points: BTreeSet<usize>,
    /// The value of `points_passed` at which a script wants a crash, or 0.
    scripted_crash: AtomicUsize,
    crashed: Notify,
    /// Simulated seconds that pass during each commit, as with a hanging disk or a suspended machine.
    pub commit_stall_secs: AtomicU64,
    /// Simulated seconds for which the process stays down after each crash, as when its host is off.
    pub downtime_secs: AtomicU64,
    /// The ticket that each recorded step has opened, across all restarts.
    pub(crate) opened_tickets: Mutex<BTreeMap<StepId, TicketRef>>,
}

impl CrashInjector {
    pub fn never_crashing() -> Arc<Self> {
        Arc::default()
    }

    /// Crashes at these crash points, which are numbered from 0 across all restarts.
    pub fn crashing_at(crash_points: impl IntoIterator<Item = usize>) -> Arc<Self> {
        Arc::new(Self { crash_points: crash_points.into_iter().collect(), ..Self::default() })
    }

    pub fn planned_crashes(&self) -> usize {
        self.crash_points.len()
    }

    /// How many crash points have been passed so far.
    pub fn points_passed(&self) -> usize {
        self.points_passed.load(Ordering::SeqCst)
    }

    /// Completes when a crash is injected.
    pub async fn wait_for_crash(&self) {
        self.crashed.notified().await;
    }

    /// Crashes at the `nth` crash point from now, counted from 1.
    pub(crate) fn crash_at_nth_point(&self, nth: usize) {
        self.scripted_crash.store(self.points_passed() + nth, Ordering::SeqCst);
    }

    pub(crate) async fn pass_crash_point(&self) {
        let boundary = self.points_passed.fetch_add(1, Ordering::SeqCst);
        if self.crash_points.contains(&boundary) || self.scripted_crash.load(Ordering::SeqCst) == boundary + 1 {
            self.crashed.notify_one();
            std::future::pending::<()>().await;
        }
    }
}
