//! Refreshes the package lists of a round's nodes before it is planned.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::JobReport;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{format_list, format_reason_as_suffix};
use pitlane_model::time::age_at;
use pitlane_model::wait::{RoundWaitReason, Wait};

use super::preparation::abandon_pass;
use super::round_turn::RoundContext;
use crate::gate::ensure_orders_act;
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, follow_job, is_silence_too_long};

/// The time that the nodes still get once a stall is noticed. pitlane itself may have been down until then.
const LAST_CHANCE: Duration = Duration::from_secs(2 * 60);

/// Sends the refresh jobs of the current pass, and records their results.
///
/// # Errors
/// Some nodes have not finished yet.
pub(super) fn refresh_package_lists(context: &mut RoundContext) -> Result<(), Wait> {
    let view = context.view;
    let nodes = Vec::from_iter(context.round.preparation.refreshing_nodes().cloned());
    let Some(mut pass) = context.round.preparation.pass.clone().filter(|_| !nodes.is_empty()) else { return Ok(()) };
    if let Err(wait) = ensure_orders_act(view.rules) {
        abandon_pass(&mut context.round);
        return Err(wait);
    }

    if is_silence_too_long(pass.progress_at, view.now, &JobLimits::REFRESH) {
        pass.stalled_at.get_or_insert(view.now);
    }
    let is_stalled = pass.stalled_at.is_some_and(|since| age_at(view.now, since) >= LAST_CHANCE);

    let job_id = format!("refresh-{}", pass.since.as_second());
    for node in nodes {
        let failure = match follow_refresh_job(context, &node, &job_id) {
            RefreshProgress::Succeeded => None,
            RefreshProgress::Failed(why) => Some(why),
            RefreshProgress::Pending(why) if is_stalled => Some(why),
            RefreshProgress::Pending(_) => continue,
        };
        pass.to_refresh.remove(&node);
        pass.refresh_failures.extend(failure.map(|why| (node, why)));
        pass.progress_at = view.now;
        pass.stalled_at = None;
    }

    context.round.preparation.pass = Some(pass);
    // Even if all nodes are done, the plan needs the readings of another turn.
    Err(context.waiting_for(RoundWaitReason::PackageLists))
}

enum RefreshProgress {
    Succeeded,
    Failed(String),
    /// The text says what has not happened yet.
    Pending(String),
}

/// Reads the state of a node's job, and sends the job if the node does not list it.
fn follow_refresh_job(context: &mut RoundContext, node: &NodeName, job_id: &str) -> RefreshProgress {
    let listed = context.view.node_software(node).map(|software| software.jobs.get(job_id));

    match follow_job(listed, context.view.now, JobHistory::Stored, &JobLimits::REFRESH) {
        JobProgress::Unread(wait) => RefreshProgress::Pending(wait.to_string()),
        JobProgress::Running(_) => RefreshProgress::Pending("apt-get update does not end".to_owned()),
        JobProgress::Ended(JobReport { code: Some(0), .. }) => RefreshProgress::Succeeded,
        JobProgress::Ended(JobReport { lines, .. }) => RefreshProgress::Failed(format!(
            "apt-get update failed{}",
            format_reason_as_suffix(&pick_error_line(lines))
        )),
        JobProgress::Unlisted(next) => {
            if next == UnlistedJob::Send {
                context.send_job(node, job_id, HelperJob::Refresh);
            }
            RefreshProgress::Pending("the node does not start the job; see journalctl -t pitlane-work there".to_owned())
        }
    }
}

/// apt's first error, which names the repository; else the last line.
pub(super) fn pick_error_line(lines: &[String]) -> String {
    let line = lines.iter().find(|line| line.starts_with("E: ")).or(lines.last());
    line.map(|line| join_into_one_line(line.trim_end_matches('.')).to_string()).unwrap_or_default()
}

/// One refusal for each distinct failure.
pub(super) fn describe_refresh_failures(failures: &BTreeMap<NodeName, String>) -> Vec<String> {
    let mut nodes_by_failure = BTreeMap::<&String, Vec<&NodeName>>::new();
    for (node, why) in failures {
        nodes_by_failure.entry(why).or_default().push(node);
    }
    let describe =
        |(why, nodes)| format!("{}: the package lists could not be refreshed; {why}", format_list::<&NodeName>(nodes));
    nodes_by_failure.into_iter().map(describe).collect()
}
