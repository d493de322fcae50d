//! Moves that were begun and did not arrive: each counts, whatever the lists of tasks say, and each makes the next one wait
//! longer. After some of them only a person lets it begin again.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::note::Noted;
use pitlane_model::owed::Tries;
use pitlane_model::step::Outcome;
use pitlane_model::time::{Time, after};
use pitlane_model::wait::Wait;

use super::guest::Moving;
use crate::turn::Turn;

/// Doubled with each failure …
const PAUSE: Duration = Duration::from_secs(10);
/// … up to 10 min 40 s.
const DOUBLINGS_MAX: u32 = 6;
/// In about an hour. A move that takes the guest down is tried as often as the limits say, and no more.
const TRIES_MAX: u32 = 10;
/// QEMU's word for the half of a broken move that is still on the target. The move that meets it clears it away.
const LEFTOVER: &str = "already running";
const NOT_LISTED: &str = "its task has ended, and its node does not list how";

/// What became of a move that was asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MoveResult {
    /// Or it has ended well, and the cluster's list is older than that.
    GoesOn,
    Failed,
    /// It failed, and cleared the way for the next one to the same node.
    Cleared,
    /// Nothing happened.
    Never,
}

/// Looks at the move that the step `subject` asked for at `since`; counts and journals it when it failed.
pub(super) fn check_move(
    turn: &mut Turn,
    id: GuestId,
    subject: &str,
    moving: &Moving,
    since: Time,
) -> MoveResult {
    let now = turn.view.now;
    let counted = turn.case.owed.tries.get(&id).map(|tries| tries.last);
    if moving.goes_on(since, counted, now) {
        return MoveResult::GoesOn;
    }
    let (at, why) = match moving.failed_since(since, counted) {
        Some((at, why)) => (at, why.to_owned()),
        None if taken(turn, subject, since) => (now, NOT_LISTED.to_owned()),
        None => return MoveResult::Never,
    };
    turn.note(Noted::MoveFailed { guest: id, error: why.clone() });
    let phase = turn.case.phase.since();
    let fresh = Tries { phase, failed: 0, last: at, why: String::new(), cleared: false, given_up: false };
    let tries = turn.case.owed.tries.entry(id).or_insert_with(|| fresh.clone());
    if tries.phase != phase {
        *tries = fresh;
    }
    let clears = why.contains(LEFTOVER) && !tries.cleared;
    (tries.last, tries.why) = (at, why);
    if clears {
        tries.cleared = true;
        return MoveResult::Cleared;
    }
    tries.failed += 1;
    MoveResult::Failed
}

/// Proxmox has accepted it: if the guest is still where it was, it did not succeed.
fn taken(turn: &Turn, subject: &str, since: Time) -> bool {
    turn.attempt(subject)
        .is_some_and(|attempt| attempt.at >= since && matches!(attempt.outcome, Outcome::Done { .. }))
}

/// Failed moves of the guest in this phase.
pub(super) fn of<'a>(turn: &'a Turn, id: GuestId) -> Option<&'a Tries> {
    turn.case.owed.tries.get(&id).filter(|tries| tries.phase == turn.case.phase.since())
}

/// May its next move begin now? `down`: a move takes the guest down, and each try again.
///
/// # Errors
/// It has failed so often that people get a notice, with the time of the next try, if there is one; or it went and came back.
pub(super) fn may_go(turn: &mut Turn, id: GuestId, down: bool) -> Result<bool, Wait> {
    let Some(tries) = of(turn, id).cloned() else { return Ok(true) };
    let report_after = turn.view.rules.limits.migration_tries_max;
    let last = if down { report_after } else { TRIES_MAX.max(report_after) };
    let fails = |next| Wait::MoveFails { guest: id, tries: tries.failed, error: tries.why.clone(), next };
    if tries.given_up && tries.failed == 0 {
        let help = format!("mend the cause; pitlane retry CASE {id} tries at once");
        return Err(Wait::Unmovable { guest: id, why: tries.why, help: Some(help) });
    }
    if tries.given_up || tries.failed >= last {
        if !tries.given_up {
            give_up(turn, id, &tries, tries.failed > report_after);
        }
        return Err(fails(None));
    }
    let next = next(&tries);
    if next <= turn.view.now {
        return Ok(true);
    }
    if tries.failed >= report_after { Err(fails(Some(next))) } else { Ok(false) }
}

fn next(tries: &Tries) -> Time {
    if tries.failed == 0 {
        return tries.last;
    }
    after(tries.last, PAUSE.saturating_mul(2_u32.saturating_pow(tries.failed.min(DOUBLINGS_MAX))))
}

/// `people_expect_more`: an earlier notice said that it fails and is tried again.
fn give_up(turn: &mut Turn, id: GuestId, tries: &Tries, people_expect_more: bool) {
    if let Some(tries_of_guest) = turn.case.owed.tries.get_mut(&id) {
        tries_of_guest.given_up = true;
    }
    if people_expect_more {
        let name = turn.case.owed.guests.get(&id).map_or_else(String::new, |debt| debt.name.clone());
        let (tries, error) = (tries.failed, tries.why.clone());
        turn.note(Noted::MoveGivenUp { guest: id, name, tries, error });
    }
}

/// It is not moved again by itself: where it went it cannot live.
pub(super) fn never_again(turn: &mut Turn, id: GuestId, why: String) {
    let (phase, last) = (turn.case.phase.since(), turn.view.now);
    let tries = Tries { phase, failed: 0, last, why, cleared: false, given_up: true };
    turn.case.owed.tries.insert(id, tries);
}
