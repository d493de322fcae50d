//! Runs actions only while this instance holds the lease. No action starts shortly before the lease ends, and a running
//! action is cancelled when the lease ends.
//!
//! All actions of one lease holder have therefore ended before the next holder starts.

use std::time::Duration;

use pitlane_model::seen::PortError;
use pitlane_ports::LeaseCheck;

/// An action starts only if at least this much of the lease is left. With less, it would be cancelled before its answer
/// arrives.
const LEASE_LEFT_MIN: Duration = Duration::from_secs(1);

/// How often the lease is checked during an action. The clock may be set or the process stopped at any time.
const CHECK_EVERY: Duration = Duration::from_millis(250);

/// Whether enough of the lease is left to start an action.
pub(super) fn may_start_action(lease: &dyn LeaseCheck) -> bool {
    lease.time_left() >= LEASE_LEFT_MIN
}

/// Awaits `action` for at most `timeout`, and no longer than the lease lasts.
///
/// # Errors
/// Returns [`PortError::TooSlow`] on either limit. The action may still have taken effect.
pub(super) async fn run_within_lease<T>(
    lease: &dyn LeaseCheck,
    timeout: Duration,
    action: impl Future<Output = T>,
) -> Result<T, PortError> {
    tokio::select! {
        // Check the lease before the action. If the process was suspended, its lease may have expired, and the pending
        // request must then not be sent.
        biased;
        () = wait_for_expiry(lease) => Err(PortError::TooSlow(
            "this instance's lease of the cluster ended meanwhile; it may have happened, and the new leader will check".to_owned(),
        )),
        answer = tokio::time::timeout(timeout, action) => answer.map_err(|_| {
            PortError::TooSlow(format!("no answer within {} s; it may have happened", timeout.as_secs()))
        }),
    }
}

async fn wait_for_expiry(lease: &dyn LeaseCheck) {
    loop {
        match lease.time_left() {
            Duration::ZERO => return,
            // A lease that never ends needs no timer.
            Duration::MAX => std::future::pending::<()>().await,
            left => tokio::time::sleep(left.min(CHECK_EVERY)).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;
    use std::time::Instant;

    use pitlane_ports::{FencingToken, FileLock, NoLease};

    use super::*;

    struct ExpiringLease(Mutex<Instant>);

    impl LeaseCheck for ExpiringLease {
        fn fencing_token(&self) -> Option<FencingToken> {
            Some(FencingToken { holder: "me".into(), term: 1 })
        }

        fn time_left(&self) -> Duration {
            self.0.lock().expect("whole").saturating_duration_since(Instant::now())
        }
    }

    #[tokio::test]
    async fn a_call_is_cancelled_when_the_lease_ends() {
        let soon = ExpiringLease(Mutex::new(Instant::now() + Duration::from_millis(20)));
        assert!(!may_start_action(&soon), "too little is left to begin");
        let ended = run_within_lease(&soon, Duration::from_secs(60), std::future::pending::<()>()).await;
        assert!(matches!(&ended, Err(PortError::TooSlow(text)) if text.contains("lease")), "{ended:?}");
    }

    #[tokio::test]
    async fn nothing_is_sent_without_a_lease() {
        let mut sent = false;
        let ended = run_within_lease(&NoLease, Duration::from_secs(60), async { sent = true }).await;
        assert!(ended.is_err() && !sent);
    }

    #[tokio::test]
    async fn an_endless_lease_leaves_only_the_calls_own_timeout() {
        assert!(may_start_action(&FileLock));
        let ended = run_within_lease(&FileLock, Duration::from_millis(5), std::future::pending::<()>()).await;
        assert!(matches!(&ended, Err(PortError::TooSlow(text)) if text.contains("no answer")), "{ended:?}");
        assert_eq!(run_within_lease(&FileLock, Duration::from_secs(60), async { 7 }).await, Ok(7));
    }
}
