//! The work of a round that takes too long: a node that stays away, does not go down, or does not get on. A person is called;
//! pitlane never switches power and ends no job.

use pitlane_model::observed::software::Software;
use pitlane_model::round::{NodeWork, WorkStage};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::step::Switch;
use pitlane_model::time::age;
use pitlane_model::wait::Wait;

use crate::turn::Turn;

/// sshd may start later than corosync.
const JUST_BOOTED_SECS: u64 = 300;

/// What the node shows. `None`: it does not answer, which is no failure yet. Its work may restart sshd and corosync.
///
/// # Errors
/// It is late, or the cluster cannot be seen.
pub(super) fn answers<'a>(turn: &Turn<'a>, work: &mut NodeWork) -> Result<Option<&'a Software>, Wait> {
    let (view, node) = (turn.view, &turn.case.node);
    let member = view.cluster()?.nodes.get(node).filter(|row| row.online);
    let over_ssh = match view.software(node) {
        Ok(software) if member.is_some() => {
            work.silent_since = None;
            return Ok(Some(software));
        }
        Err(wait) if wait.wants_a_deeper_look() => return Err(wait),
        other => other.is_ok(),
    };
    let settled =
        member.is_some_and(|row| row.capacity.is_some_and(|capacity| capacity.uptime > JUST_BOOTED_SECS));
    let nothing_runs = matches!(work.stage, WorkStage::NotBegun | WorkStage::Installed);
    if settled && turn.case.called_off().is_some() && (nothing_runs || work.is_stuck()) {
        work.stage = WorkStage::Over;
        return Ok(None);
    }
    let since = *work.silent_since.get_or_insert(view.now);
    if age(view.now, since) < work.back_within.0 || (member.is_some() && !settled && work.reported) {
        return turn.case.wait.clone().filter(|_| work.is_stuck()).map_or(Ok(None), Err);
    }
    let seen = match member {
        Some(_) => "it is online, but pitlane-work does not answer",
        None if over_ssh => "it answers over SSH, but is not in the cluster",
        None => power(turn),
    };
    let (node, old_kernel) = (node.clone(), work.old_kernel.clone());
    let kernel = match &work.stage {
        WorkStage::Rebooting { kernel: Some(kernel), .. } => kernel.clone(),
        _ => old_kernel.clone(),
    };
    Err(report(work, Wait::NodeStaysAway { node, since, kernel, old_kernel, seen: seen.to_owned() }))
}

/// # Errors
/// Its time is over, and it still runs since the same boot.
pub(super) fn reboot_begins(turn: &Turn, work: &mut NodeWork) -> Result<(), Wait> {
    let since = work.since;
    if age(turn.view.now, since) < work.back_within.0 {
        return Ok(());
    }
    if turn.case.called_off().is_some() && work.reported {
        work.stage = WorkStage::Over;
        return Ok(());
    }
    Err(report(work, Wait::RebootIgnored { round: work.round.clone(), node: turn.case.node.clone(), since }))
}

/// A job may take twice as long as a reboot, and so may the wait before it.
pub(super) fn takes_too_long(turn: &Turn, work: &NodeWork) -> bool {
    age(turn.view.now, work.since.max(turn.case.phase.since())) >= work.back_within.0.saturating_mul(2)
}

/// What has not called a person by itself does so when it lasts.
pub(super) fn lasting(wait: Wait, turn: &Turn, work: &NodeWork) -> Wait {
    let has_called = matches!(
        wait,
        Wait::CameAboard { .. }
            | Wait::SecondFailure { .. }
            | Wait::RoundApproval { .. }
            | Wait::RoundHalted { .. }
            | Wait::NodeUnfit { .. }
    );
    match has_called || work.is_stuck() || wait.wants_a_deeper_look() || !takes_too_long(turn, work) {
        true => wait,
        false => Wait::WorkHangs { node: turn.case.node.clone(), at: wait.to_string() },
    }
}

pub(super) fn report(work: &mut NodeWork, wait: Wait) -> Wait {
    (work.reported, work.result.failure) = (true, Some(wait.to_string()));
    wait
}

fn power(turn: &Turn) -> &'static str {
    match turn.view.seen.bmc.get(&turn.case.node) {
        Some(Seen::Known { value, .. }) => match value.power {
            Some(Switch::On) => "its BMC says that it is on",
            Some(Switch::Off) => "its BMC says that it is off",
            None => "its BMC does not say whether it is on",
        },
        None | Some(Seen::Unknown { why: Trouble::NotConfigured(_) }) => "no BMC is configured",
        Some(_) => "its BMC does not answer",
    }
}
