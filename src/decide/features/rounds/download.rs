//! Downloads a node's packages while it still has its guests, if possible during the soak of the node before it. So the
//! download adds nothing to the time that a node is out, and one that fails leaves the node in service.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::NodeName;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::software::{JobReport, JobState, NodeSoftware};
use pitlane_model::rounds::{DownloadStage, PackageDownload, Round};
use pitlane_model::rules::rounds::RoundWork;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::text::words::format_reason_as_suffix;
use pitlane_model::time::{Period, Time, is_within_last};
use pitlane_model::wait::{RoundWait, Wait, WorkWait};

use super::in_place_update::is_approved_in_place;
use super::refresh::pick_error_line;
use super::round_turn::RoundContext;
use crate::features::case_context::CaseContext;
use crate::gate::ensure_orders_act;
use crate::rules::node_jobs::{JobHistory, JobLimits, JobProgress, UnlistedJob, follow_job, is_silence_too_long};

const JOB_PREFIX: &str = "download-";
/// A mirror may fail once, or another apt may hold a lock. Only a second failure is reported.
const FIRST_RETRY_AFTER: Duration = Duration::from_secs(60);
const RETRY_AFTER: Duration = Duration::from_secs(300);
const MAX_AGE_DURING_SOAK: Period = Period::mins(1);

/// Advances the download of the node that is drained next.
pub(super) fn download_ahead(context: &mut RoundContext, cases: &[CaseContext]) {
    let own_case = cases.iter().map(|other| &other.case).find(|case| case.belongs_to_round());
    let Some(node) = find_next_node(&context.round, own_case).cloned() else { return };
    // The result counts only when the node's drain is due.
    drop(ensure_packages_are_downloaded(context, &node));
}

/// # Errors
/// The node downloads its packages, or has failed to.
pub(super) fn ensure_packages_are_downloaded(context: &mut RoundContext, node: &NodeName) -> Result<(), Wait> {
    if !needs_download(&context.round, node) {
        return Ok(());
    }
    ensure_orders_act(context.view.rules)?;
    let software = context.view.node_software(node)?;
    // Other work, or too little space, keeps the node from beginning anyway.
    let Some(upgrade) = software.upgrade.as_ref().filter(|upgrade| upgrade.refusal.is_none()) else { return Ok(()) };

    let stored = context.round.preparation.download.take();
    let stored = stored.filter(|download| download.node == *node && download.hash == upgrade.hash);
    let mut download = stored.unwrap_or_else(|| PackageDownload {
        node: node.clone(),
        hash: upgrade.hash.clone(),
        stage: DownloadStage::Due,
        failure_count: 0,
        failure: None,
    });

    // It may be the download of an earlier upgrade or round. Its lock would keep any installation from beginning.
    let is_busy = software.jobs.iter().any(|(id, job)| id.starts_with(JOB_PREFIX) && job.state == JobState::Running);
    if !is_busy && upgrade.download_bytes == 0 {
        download.stage = DownloadStage::Done;
    } else if !is_busy {
        advance_download(context, &mut download, software);
    }

    let result = match &download.failure {
        _ if download.stage == DownloadStage::Done && !is_busy => Ok(()),
        Some(why) if download.failure_count > 1 => {
            Err(RoundWait::NodeUnfit { round: context.round_name(), node: node.clone(), why: why.clone() }.into())
        }
        _ => Err(WorkWait::HelperWorking { node: node.clone(), doing: "downloads its packages".to_owned() }.into()),
    };
    context.round.preparation.download = Some(download);
    result
}

fn advance_download(context: &mut RoundContext, download: &mut PackageDownload, software: &NodeSoftware) {
    let now = context.view.now;
    let pause = if download.failure_count > 1 { RETRY_AFTER } else { FIRST_RETRY_AFTER };
    let (since, sent_at) = match download.stage {
        DownloadStage::Done => return,
        DownloadStage::Failed { at } if is_within_last(now, at, pause) => return,
        DownloadStage::Due | DownloadStage::Failed { .. } => return send_download(context, download, now),
        DownloadStage::Requested { since, sent_at } => (since, sent_at),
    };

    // If unknown, nothing is sent or given up.
    let Some(Seen::Known { at: read_at, .. }) = context.view.seen.software.get(&download.node) else { return };
    // A list from before the call cannot show the job, unless the clock was set back.
    if *read_at <= sent_at && sent_at <= now {
        return;
    }

    let listed = Ok::<_, Wait>(software.jobs.get(&format_job_id(since)));
    let history = JobHistory::Sent { at: sent_at, failed_calls: 0 };
    let failure = match follow_job(listed, *read_at, history, &JobLimits::DOWNLOAD) {
        JobProgress::Ended(JobReport { code: Some(0), .. }) => {
            download.stage = DownloadStage::Done;
            return;
        }
        JobProgress::Ended(JobReport { lines, .. }) => {
            format!("its packages could not be downloaded{}", format_reason_as_suffix(&pick_error_line(lines)))
        }
        JobProgress::Unlisted(_) if is_silence_too_long(since, now, &JobLimits::DOWNLOAD) => {
            "it does not start the download of its packages; see journalctl -t pitlane-work there".to_owned()
        }
        JobProgress::Unlisted(UnlistedJob::Send) => return send_download(context, download, since),
        JobProgress::Unlisted(_) | JobProgress::Running(_) | JobProgress::Unread(_) => return,
    };

    download.stage = DownloadStage::Failed { at: now };
    download.failure_count += 1;
    download.failure = Some(failure);
}

fn send_download(context: &mut RoundContext, download: &mut PackageDownload, since: Time) {
    context.send_job(&download.node, &format_job_id(since), HelperJob::Download);
    download.stage = DownloadStage::Requested { since, sent_at: context.view.now };
}

fn format_job_id(since: Time) -> String {
    format!("{JOB_PREFIX}{}", since.as_second())
}

/// A node that is updated in place keeps its guests during the download anyway.
fn needs_download(round: &Round, node: &NodeName) -> bool {
    round.file.work == RoundWork::Upgrade && !is_approved_in_place(round, node)
}

/// `None` unless the round is approved and under way.
fn find_next_node<'a>(round: &'a Round, own_case: Option<&'a Case>) -> Option<&'a NodeName> {
    let status = &round.status;
    let is_held = status.has_ended() || status.is_halted() || status.is_stopping();
    if is_held || round.is_upcoming() || !round.plan.was_approved() {
        return None;
    }
    match own_case {
        Some(case) if matches!(case.phase, Phase::Preparing { .. }) => case.owed.is_settled().then_some(&case.node),
        _ => round
            .remaining_nodes()
            .map(|entry| &entry.node)
            .find(|node| own_case.is_none_or(|case| case.node != **node)),
    }
}

/// While another node is out, the next one is read only during the health checks, when no turn is in a hurry.
pub(super) fn plan_download_reads(state: &StoredState, read_plan: &mut ReadPlan) {
    let Some(round) = &state.round else { return };
    let own_case = state.cases.iter().find(|case| case.belongs_to_round());
    let Some(node) = find_next_node(round, own_case).filter(|node| needs_download(round, node)) else { return };
    let download = round.preparation.download.as_ref().filter(|download| download.node == *node);

    let age_max = match (own_case.map(|case| &case.phase), download.map(|download| download.stage)) {
        (_, Some(DownloadStage::Done)) => return,
        (Some(Phase::Proving { .. }), _) => MAX_AGE_DURING_SOAK,
        (None | Some(Phase::Preparing { .. }), Some(DownloadStage::Requested { .. })) => Period::secs(0),
        _ => return,
    };
    read_plan.software.insert(node.clone(), age_max);
}
