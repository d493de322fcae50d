//! Compares pitlane's time with the members' clocks: at the start, and after the machine's clock was set. Never in a quiet turn.

use std::time::Duration;

use pitlane_model::clock::{ClockCheck, STEP_MIN};
use pitlane_model::state::State;
use pitlane_model::time::Time;

use super::{Reconciler, World};

/// A verdict has 15 s, of which its look may take 11.
const QUICK: Duration = Duration::from_secs(3);
/// For members that answer looks, and were too slow for the quick question.
const PATIENT: Duration = Duration::from_secs(10);

impl Reconciler {
    /// Asks the members for their time if that is due. Each turn begins with it; an instance without the lease calls it by itself.
    pub async fn check_clock(&self) {
        let (inputs, is_blind) = (self.inputs(), self.shown.borrow().observed.blind().is_some());
        match inputs.world.clock.corrected().and_then(|clock| clock.due_check()) {
            Some(ClockCheck::Repeated) if !is_blind => ask_members(&inputs.world, PATIENT).await,
            Some(_) => ask_members(&inputs.world, QUICK).await,
            None => {}
        }
    }
}

/// For the moments at which the age of a reading or a step is judged: the machine may have been suspended since the turn began.
pub(super) async fn check_new_step(world: &World) {
    if world.clock.needs_check() {
        ask_members(world, QUICK).await;
    }
}

async fn ask_members(world: &World, within: Duration) {
    let Some(clock) = world.clock.corrected() else { return };
    // Not `load`, which deletes what is old by the very clock that is in doubt.
    let state = world.store.snapshot().await.unwrap_or_default();
    let asked_at = (world.clock.now(), world.clock.ran());
    let members_ahead = world.pve.clocks_ahead(&pitlane_decide::wish(&state).avoid, within).await;
    // Answers that were measured before another caller moved the time would move it a second time.
    let passed = world.clock.ran().saturating_sub(asked_at.1);
    let by_clock = world.clock.now().duration_since(asked_at.0).as_secs();
    if by_clock.abs_diff(passed.as_secs().cast_signed()) < STEP_MIN.as_secs() {
        clock.compare(&members_ahead, newest_stored(&state));
    }
}

fn newest_stored(state: &State) -> Option<Time> {
    let cases = state.cases.iter().map(|case| case.phase.since());
    let closed = state.past.iter().map(|case| case.closed_at);
    let requests = state.requests.iter().map(|request| request.at);
    let letters = state.letters.iter().map(|letter| letter.update.at);
    cases.chain(closed).chain(requests).chain(letters).chain(state.card_counts.read_at).max()
}
