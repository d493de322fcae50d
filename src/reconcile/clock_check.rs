//! Compares pitlane's time with the members' clocks at startup and after the machine's clock has jumped. Other turns do
//! not ask the members for their time.

use std::time::Duration;

use pitlane_model::clock::{ClockCheck, STEP_MIN};
use pitlane_model::state::StoredState;
use pitlane_model::time::Time;

use super::{Ports, Reconciler};

/// The usual timeout for asking the members for their time. It is short because a dead cluster must be reported soon, and
/// observing the cluster may take 11 s.
const SHORT_TIMEOUT: Duration = Duration::from_secs(3);
/// The timeout for asking the members again, if they are reachable but did not answer within `SHORT_TIMEOUT`.
const LONG_TIMEOUT: Duration = Duration::from_secs(10);

impl Reconciler {
    /// Asks the members for their time if that is due. Each turn starts with this, and an instance without the lease
    /// calls it separately.
    pub async fn correct_clock_if_due(&self) {
        let inputs = self.current_inputs();
        let is_blind = self.snapshot.borrow().observed.cluster_read_error().is_some();
        match inputs.ports.clock.as_corrected_clock().and_then(|clock| clock.due_clock_comparison()) {
            Some(ClockCheck::Repeated) if !is_blind => correct_clock_from_members(&inputs.ports, LONG_TIMEOUT).await,
            Some(_) => correct_clock_from_members(&inputs.ports, SHORT_TIMEOUT).await,
            None => {}
        }
    }
}

/// Checks the time if the clock has just jumped. Call this before judging the age of a reading or a step, because the
/// machine may have been suspended since the turn began.
pub(super) async fn correct_clock_if_jumped(ports: &Ports) {
    if ports.clock.needs_comparison_with_member_clocks() {
        correct_clock_from_members(ports, SHORT_TIMEOUT).await;
    }
}

async fn correct_clock_from_members(ports: &Ports, timeout: Duration) {
    let Some(clock) = ports.clock.as_corrected_clock() else { return };
    // Load the state read-only. A normal load deletes old data, and would judge its age by a clock that may be wrong.
    let state = ports.store.load_state_read_only().await.unwrap_or_default();
    let asked_at = (ports.clock.now(), ports.clock.monotonic_elapsed());
    let members_ahead =
        ports.pve.read_member_clock_offsets_secs(&pitlane_decide::plan_reads(&state).avoided_members, timeout).await;
    // Discard the answers if another caller corrected the time meanwhile, or the correction would be applied twice.
    let passed = ports.clock.monotonic_elapsed().saturating_sub(asked_at.1);
    let by_clock = ports.clock.now().duration_since(asked_at.0).as_secs();
    if by_clock.abs_diff(passed.as_secs().cast_signed()) < STEP_MIN.as_secs() {
        clock.apply_member_offsets(&members_ahead, newest_stored_time(&state));
    }
}

fn newest_stored_time(state: &StoredState) -> Option<Time> {
    let cases = state.cases.iter().map(|case| case.phase.since());
    let closed = state.past.iter().map(|case| case.closed_at);
    let requests = state.requests.iter().map(|request| request.at);
    let letters = state.letters.iter().map(|letter| letter.update.at);
    cases.chain(closed).chain(requests).chain(letters).chain(state.card_counts.read_at).max()
}
