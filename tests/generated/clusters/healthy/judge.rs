//! Runs the work on a healthy cluster, and fails on any caution that nothing calls for.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::api::recovery::{GuestExecutionView, GuestRestoreState};
use pitlane_model::case::{CaseOrigin, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::{JournalEvent, UpdateEvent};
use pitlane_model::rules::FaultResponse::Drain;
use pitlane_model::wait::{CephWait, ClusterWait, DrainWait, Wait};
use pitlane_ports::LiveQueries as _;

use super::super::cluster::GeneratedCluster;
use super::super::trial::{PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, TrialStory, run_trial};
use super::failing_guests::{find_failed_guest, read_journal};

/// Until then the monitor has read everything, and its lasting alerts fire.
const SETTLING_SECS: u64 = 240;
const WATCH_ENDS_WITHIN_SECS: u64 = 11 * 60;
const STEP_SECS: u64 = 30;
/// Several times as long as any of the work takes.
const WORK_TIMEOUT: Duration = Duration::from_secs(40 * 60);
/// No passing event lasts so long, together with the time that pitlane takes to notice its end.
const CALL_LASTS_MAX: Duration = Duration::from_secs(5 * 60);

pub(super) fn try_drain(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    run_trial(cluster.to_script(), async |story| {
        begin_drain(story, &cluster.subject).await?;
        run_until_guests_are_home(story).await?;
        ensure_no_guest_raises_anything(story).await.map(|()| TrialOutcome::Drained)
    })
}

pub(super) fn try_update(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    run_trial(cluster.to_script(), async |story| {
        begin_update(story, &cluster.subject).await?;
        run_until_guests_are_home(story).await?;
        ensure_no_guest_raises_anything(story).await.map(|()| TrialOutcome::Updated)
    })
}

pub(super) async fn begin_drain(story: &mut TrialStory, node: &NodeName) -> Result<(), PropertyViolation> {
    judge_verdict(story, node).await?;
    Ok(story.add_events(&format!(
        "at {SETTLING_SECS}s ask drain {node} yes\n\
         after handed-over 30s technician opens {node}\n\
         after handed-over 50s technician closes {node}\n\
         after handed-over 2m ask done"
    ))?)
}

pub(super) async fn begin_update(story: &mut TrialStory, node: &NodeName) -> Result<(), PropertyViolation> {
    judge_verdict(story, node).await?;
    // An update halts for an alert that is confirmed while it runs.
    while story.teller.store.cached_cases().await?.iter().any(|case| matches!(case.phase, Phase::Confirming { .. })) {
        run_one_step(story, || "an alert stays unconfirmed".to_owned()).await?;
    }
    let now = story.elapsed_time().as_secs();
    Ok(story.add_events(&format!("at {now}s round begin \"nodes: [{node}]\" \"first: {{soak: 0s}}\""))?)
}

/// Runs until the last watch has ended, and fails on any finding about a guest and on any halt.
async fn ensure_no_guest_raises_anything(story: &mut TrialStory) -> Result<(), PropertyViolation> {
    story.run_for(WATCH_ENDS_WITHIN_SECS).await?;
    let snapshot = story.teller.reconciler.subscribe_snapshots().borrow().clone();
    if snapshot.state.guest_watches.iter().any(|watch| !watch.is_case_open) {
        return Err(PropertyViolation(TrialFailureKind::Unfinished, "a guest is still watched".to_owned()));
    }

    let is_halt = |event: &JournalEvent| matches!(event, JournalEvent::Update(UpdateEvent::RoundHalted { .. }));
    let journal = read_journal(story).await?;
    let alarm =
        journal.iter().map(|entry| &entry.what).find(|event| find_failed_guest(event).is_some() || is_halt(event));
    alarm.map_or(Ok(()), |event| Err(PropertyViolation(TrialFailureKind::NeedlessCall, event.to_string())))
}

pub(super) fn try_recovery(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    let node = &cluster.subject;
    run_trial(cluster.to_script(), async |story| {
        story.add_events(&format!("at 4m dies {node}\nat 7m recovery off {node} X"))?;
        story.run_for(7 * 60 + STEP_SECS).await?;
        let mut is_approved = false;
        let mut pasted = BTreeSet::new();
        loop {
            let plan = story.teller.recovery_plan(node.as_str()).await?;
            let Some(open) = plan.lines.iter().find(|line| line.state.is_open()) else {
                return Ok(TrialOutcome::Recovered);
            };
            let now = story.elapsed_time().as_secs();
            if !is_approved && plan.approval.is_some_and(|approval| approval.offer.is_some()) {
                is_approved = true;
                story.add_events(&format!("at {now}s recovery approve {node}"))?;
            }
            // Only a person may accept that a thin disk is larger than the free space.
            for line in plan.lines.iter().filter(|line| line.state == GuestRestoreState::Ready) {
                let is_thin = story.teller.ports.lock_cluster().backups.thin_data_bytes.contains_key(&line.guest);
                let is_left = matches!(line.execution, Some(GuestExecutionView::NeedsPerson { .. }));
                if is_thin && is_left && pasted.insert(line.guest) {
                    story.add_events(&format!("at {now}s recovery paste {}", line.guest))?;
                }
            }
            run_one_step(story, || format!("guest {} stays down: {}: {:?}", open.guest, open.way, open.execution))
                .await?;
        }
    })
}

async fn judge_verdict(story: &mut TrialStory, node: &NodeName) -> Result<(), PropertyViolation> {
    story.run_for(SETTLING_SECS).await?;
    let verdict = story.teller.reconciler.assess_node(node).await.map_err(|why| why.to_string())?.verdict;
    if let Some(reason) = verdict.blocking_reasons().first() {
        return Err(PropertyViolation(TrialFailureKind::FalseNo, format!("check {node}: {reason}")));
    }
    let node_count = story.teller.ports.lock_cluster().nodes.len();
    let is_justified = |warning: &Wait| match warning {
        // Three nodes have no quorum after a second loss, however much room they have.
        Wait::Drain(DrainWait::NoSpareCapacity { .. }) => node_count > 3,
        Wait::Ceph(CephWait::PgsMisplaced { .. }) | Wait::Cluster(ClusterWait::OtherNodeHasFault { .. }) => true,
        _ => false,
    };
    let needless = verdict.warnings().find(|warning| !is_justified(warning));
    needless.map_or(Ok(()), |warning| Err(PropertyViolation(TrialFailureKind::NeedlessWarning, warning.to_string())))
}

async fn run_until_guests_are_home(story: &mut TrialStory) -> Result<(), PropertyViolation> {
    let mut called_since = None;
    loop {
        let cases = story.teller.store.cached_cases().await?;
        let work = cases.iter().find(|case| !matches!(case.origin, CaseOrigin::Alarm { .. }));
        if work.is_some_and(|case| !case.is_open()) {
            break;
        }
        let state =
            work.map_or("has not begun".to_owned(), |case| format!("is {}: {:?}", case.phase.name(), case.wait));
        let now = story.elapsed_time();
        called_since = work.filter(|case| case.needs_a_person()).map(|_| called_since.unwrap_or(now));
        if called_since.is_some_and(|since| now - since > CALL_LASTS_MAX) {
            return Err(PropertyViolation(TrialFailureKind::NeedlessCall, format!("the work {state}")));
        }
        run_one_step(story, || format!("the work {state}")).await?;
    }
    let world = story.cluster_copy();
    let away = world.guests.keys().find(|id| !world.is_in_initial_state(**id));
    away.map_or(Ok(()), |id| Err(PropertyViolation(TrialFailureKind::NotHome, format!("guest {id} is not as before"))))
}

/// Fails if the time for the work is over, or an alert has got beyond its confirmation towards a drain.
async fn run_one_step(story: &mut TrialStory, describe_work: impl Fn() -> String) -> Result<(), PropertyViolation> {
    if story.elapsed_time() > WORK_TIMEOUT {
        return Err(PropertyViolation(TrialFailureKind::Unfinished, describe_work()));
    }
    story.run_for(STEP_SECS).await?;
    for case in story.teller.store.cached_cases().await?.iter() {
        if let CaseOrigin::Alarm { fault } = &case.origin
            && story.teller.rules.find_policy(&case.policy).is_some_and(|policy| policy.respond.action == Drain)
            && !matches!(case.phase, Phase::Confirming { .. } | Phase::Closed { .. })
        {
            return Err(PropertyViolation(TrialFailureKind::NeedlessDrain, format!("a drain is planned for {fault}")));
        }
    }
    Ok(())
}
