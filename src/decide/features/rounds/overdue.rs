//! Detects a round's work that takes too long: a node that stays down, does not reboot, or makes no progress. A person
//! is then called; a round never switches power and never ends a job.

use std::time::Duration;

use pitlane_model::case::rounds::{NodeWork, WorkStage};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{AlarmWait, DrainWait, InterruptedWork, RoundWait, Wait, WorkWait};

use crate::features::case_context::CaseContext;
use crate::rules::node_jobs::{JobLimits, is_silence_too_long, record_silence};

/// A node with less uptime than this counts as still booting, because sshd may start later than corosync.
const JUST_BOOTED_SECS: u64 = 300;
/// How long a node may be offline and silent without an ordered reboot. An installation restarts corosync and sshd
/// within a few seconds, and the page has to go out within a minute.
const DOWN_AFTER: Duration = Duration::from_secs(20);

/// The node's software state. `None` if the node does not answer, which is not yet a failure, because the work may
/// restart sshd and corosync.
///
/// # Errors
/// The node is down or overdue, or the cluster is not observed.
pub(super) fn poll_node_software_until_overdue<'a>(
    context: &CaseContext<'a>,
    work: &mut NodeWork,
) -> Result<Option<&'a NodeSoftware>, Wait> {
    let view = context.view;
    let node = &context.case.node;
    let online_member = view.cluster()?.nodes.get(node).filter(|row| row.online);
    let answers_over_ssh = match view.node_software(node) {
        Ok(software) if online_member.is_some() => {
            work.silent_since = None;
            return Ok(Some(software));
        }
        // The node was not asked in this turn, which is no silence.
        Err(wait) if wait.needs_detailed_read() => return Err(wait),
        other => other.is_ok(),
    };
    let state = match online_member {
        Some(row) if row.capacity.is_some_and(|capacity| capacity.uptime > JUST_BOOTED_SECS) => SilentNode::Up,
        Some(_) => SilentNode::Booting,
        None if answers_over_ssh => SilentNode::OutsideCluster,
        None => SilentNode::Down,
    };

    // A cancelled case does not wait for the helper of a node that is up, unless a job may still be running normally.
    let is_idle = matches!(work.stage, WorkStage::NotBegun | WorkStage::Installed);
    if state == SilentNode::Up && context.case.pending_cancellation().is_some() && (is_idle || work.is_stuck()) {
        work.stage = WorkStage::Over;
        return Ok(None);
    }

    let since = record_silence(&mut work.silent_since, view.now);
    if state == SilentNode::Down
        && age_at(view.now, since) >= DOWN_AFTER
        && let Some(during) = find_interrupted_work(work)
    {
        let is_off = read_power_state(context) == Some(OnOff::Off);
        let holds_no_noout = holds_no_noout(context);
        let wait = WorkWait::WentDownInWork { node: node.clone(), during, is_off, holds_no_noout };
        return Err(record_work_failure(work, wait.into()));
    }

    let is_overdue = is_silence_too_long(since, view.now, &JobLimits::for_node_work(work.back_within.0));
    // A node that is booting after the operator was paged gets time to answer.
    let gets_more_time = state == SilentNode::Booting && work.reported;
    if is_overdue && !gets_more_time {
        let wait = wait_for_overdue_node(context, work, state, since);
        return Err(record_work_failure(work, wait));
    }

    // Stuck work keeps its wait.
    match &context.case.wait {
        Some(wait) if work.is_stuck() => Err(wait.clone()),
        _ => Ok(None),
    }
}

/// What is seen of a node that is not both online and answering.
#[derive(Clone, Copy, PartialEq, Eq)]
enum SilentNode {
    /// It has been online for a while, but its helper does not answer.
    Up,
    /// It is online, and its uptime is short or unknown. Its helper does not answer.
    Booting,
    /// Its helper answers, but it is not online in the cluster.
    OutsideCluster,
    Down,
}

fn wait_for_overdue_node(context: &CaseContext, work: &NodeWork, state: SilentNode, since: Time) -> Wait {
    let node = context.case.node.clone();
    if work.in_place_update.is_some() {
        return WorkWait::WorkHangs { node, at: "pitlane-work does not answer".to_owned() }.into();
    }

    let seen = match state {
        SilentNode::Up | SilentNode::Booting => "it is online, but pitlane-work does not answer",
        SilentNode::OutsideCluster => "it answers over SSH, but is not in the cluster",
        SilentNode::Down => describe_power_state(context),
    };
    let kernel = match &work.stage {
        WorkStage::Rebooting { kernel: Some(kernel), .. } => kernel.clone(),
        _ => work.old_kernel.clone(),
    };
    Wait::Work(WorkWait::NotBackAfterReboot {
        node,
        since,
        kernel,
        old_kernel: work.old_kernel.clone(),
        seen: seen.to_owned(),
        holds_no_noout: holds_no_noout(context),
        is_off: state == SilentNode::Down && read_power_state(context) == Some(OnOff::Off),
    })
}

fn holds_no_noout(context: &CaseContext) -> bool {
    context.case.owed.noout.is_none() || context.case.may_ceph_heal
}

/// What a node that is down was doing. `None` if its reboot was ordered, or if it still has its guests, which makes its
/// failure that of any other node.
fn find_interrupted_work(work: &NodeWork) -> Option<InterruptedWork> {
    match work.stage {
        _ if work.in_place_update.is_some() => None,
        WorkStage::Rebooting { .. } | WorkStage::Failed { at_reboot: true, .. } | WorkStage::Over => None,
        WorkStage::Running { job: HelperJob::Script { .. }, .. } => Some(InterruptedWork::Script),
        WorkStage::Running { .. } => Some(InterruptedWork::Installation),
        WorkStage::NotBegun | WorkStage::Installed | WorkStage::Back | WorkStage::Failed { .. } => {
            Some(InterruptedWork::NoJob)
        }
    }
}

/// Checks that the requested reboot starts in time.
///
/// # Errors
/// The time is up and the node has not rebooted.
pub(super) fn enforce_reboot_start_deadline(context: &CaseContext, work: &mut NodeWork) -> Result<(), Wait> {
    let since = work.since;
    if age_at(context.view.now, since) < work.back_within.0 {
        return Ok(());
    }
    // The operator was paged about the missing reboot (`reported`), and has cancelled the case.
    if context.case.pending_cancellation().is_some() && work.reported {
        work.stage = WorkStage::Over;
        return Ok(());
    }
    Err(record_work_failure(
        work,
        WorkWait::RebootIgnored { round: work.round.clone(), node: context.case.node.clone(), since }.into(),
    ))
}

/// Whether the current stage of the work has taken too long. The limit is twice the time allowed for a reboot. It
/// applies to a job and, separately, to the wait before the job.
pub(super) fn is_work_overdue(context: &CaseContext, work: &NodeWork) -> bool {
    let since = work.not_before.into_iter().fold(work.since.max(context.case.phase.since()), Time::max);
    age_at(context.view.now, since) >= work.back_within.0.saturating_mul(2)
}

/// Replaces the wait with a report of hanging work once it has lasted too long. Waits that already notify an operator
/// are kept.
pub(super) fn escalate_if_overdue(wait: Wait, context: &CaseContext, work: &NodeWork) -> Wait {
    let has_called = matches!(
        wait,
        Wait::Drain(DrainWait::GuestsStartedOnNode { .. })
            | Wait::Alarm(AlarmWait::SecondFailure { .. })
            | Wait::Round(
                RoundWait::RoundApproval { .. }
                    | RoundWait::RoundHalted { .. }
                    | RoundWait::UpdatedNodeInDoubt { .. }
                    | RoundWait::NodeUnfit { .. }
            )
    );
    if has_called || work.is_stuck() || wait.needs_detailed_read() || !is_work_overdue(context, work) {
        wait
    } else {
        WorkWait::WorkHangs { node: context.case.node.clone(), at: wait.to_string() }.into()
    }
}

pub(super) fn record_work_failure(work: &mut NodeWork, wait: Wait) -> Wait {
    work.reported = true;
    work.result.failure = Some(wait.to_string());
    wait
}

fn read_power_state(context: &CaseContext) -> Option<OnOff> {
    match context.view.seen.bmc.get(&context.case.node)? {
        Seen::Known { value, .. } => value.power,
        Seen::Unknown { .. } | Seen::NotAsked => None,
    }
}

fn describe_power_state(context: &CaseContext) -> &'static str {
    match context.view.seen.bmc.get(&context.case.node) {
        Some(Seen::Known { value, .. }) => match value.power {
            Some(OnOff::On) => "its BMC says that it is on",
            Some(OnOff::Off) => "its BMC says that it is off",
            None => "its BMC does not say whether it is on",
        },
        None | Some(Seen::Unknown { why: PortError::NotConfigured(_) }) => "pitlane has no address of its BMC",
        Some(_) => "its BMC does not answer",
    }
}
