//! Requests a verdict and checks it: after YES the drain must succeed, and after NO the reasons must be real.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::{HaWait, TargetWait, Wait, WorkWait};
use pitlane_ports::LiveQueries as _;
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimTaskState;

use super::cluster::GeneratedCluster;
use super::obstacles::{dependent_guests, is_real_obstacle};
use super::trial::{self, PropertyViolation, TrialFailure, TrialFailureKind, TrialOutcome, TrialStory};

/// Several times as long as the largest generated drain and its return take.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(20 * 60);

pub(crate) fn try_drain(cluster: &GeneratedCluster) -> Result<TrialOutcome, TrialFailure> {
    let node = &cluster.subject;
    trial::run_trial(cluster.to_script(), async |story| {
        story.run_for(0).await?;
        let verdict = story.teller.reconciler.assess_node(node).await.map_err(|why| why.to_string())?.verdict;
        if verdict.is_clear() {
            return drain_and_return(story, &verdict).await.map(|()| TrialOutcome::Drained);
        }
        let world = story.cluster_copy();
        match verdict
            .blocking_reasons()
            .into_iter()
            .find(|reason| !is_real_obstacle(reason, node, &world, &story.teller.rules))
        {
            Some(reason) => Err(PropertyViolation(TrialFailureKind::FalseNo, format!("check {node}: {reason}"))),
            None => Ok(TrialOutcome::Refused),
        }
    })
}

async fn drain_and_return(story: &mut TrialStory, verdict: &Verdict) -> Result<(), PropertyViolation> {
    let node = &verdict.node;
    if let Some(guest) = dependent_guests(&story.cluster_copy(), node).first() {
        return Err(PropertyViolation(
            TrialFailureKind::LostStorage,
            format!("guest {guest} loses its disks without {node}"),
        ));
    }
    let may_stay_away = act_on_warnings(story, verdict)?;
    story.add_events(&format!(
        "at 2s ask drain {node} yes\n\
         after handed-over 1s technician opens {node}\n\
         after handed-over 20s technician closes {node}\n\
         after handed-over 90s ask done"
    ))?;
    for storage in &story.cluster_copy().nodes[node].storages_lost_at_boot {
        story.add_events(&format!("after handed-over 4m storage {storage} works on {node}"))?;
    }
    loop {
        story.run_for(30).await?;
        check_no_harm(&story.teller.ports.lock_cluster())?;
        let cases = story.teller.store.cached_cases().await?;
        let open = cases.iter().find(|case| case.is_open());
        if open.is_none() && story.teller.events.is_empty() {
            break;
        }
        // The verdict warned of this: maintenance mode stays on until a person decides about the guest.
        let wait = open.and_then(|case| case.wait.as_ref());
        if matches!(wait,
            Some(Wait::Ha(HaWait::HaFailbackCpuMismatch { guest, .. })
                | Wait::Work(WorkWait::HaFailbackToOlder { guest, .. }))
            if may_stay_away.contains(guest))
        {
            return Ok(());
        }
        if story.elapsed_time() > DRAIN_TIMEOUT {
            let phase = open.map(|case| case.phase.name().to_string()).unwrap_or_default();
            let wait = wait.map(Wait::to_string).unwrap_or_default();
            return Err(PropertyViolation(
                TrialFailureKind::Unfinished,
                format!("the case stays in '{phase}': {wait}"),
            ));
        }
    }
    let world = story.cluster_copy();
    match world.guests.iter().find(|(id, _)| !world.is_in_initial_state(**id) && !may_stay_away.contains(id)) {
        Some((id, guest)) => Err(PropertyViolation(
            TrialFailureKind::NotHome,
            format!("guest {id} is left {:?} on {}", guest.run, guest.node),
        )),
        None => Ok(()),
    }
}

/// Does what the verdict's warnings ask of the operator. Returns the guests that, according to the warnings, may be
/// unable to return.
fn act_on_warnings(story: &mut TrialStory, verdict: &Verdict) -> Result<BTreeSet<GuestId>, String> {
    let nodes: Vec<String> = story.cluster_copy().nodes.keys().map(NodeName::to_string).collect();
    let mut may_stay_away = BTreeSet::new();
    for warning in verdict.warnings() {
        match warning {
            Wait::Target(TargetWait::HookscriptNeeded { guests, .. }) => {
                for guest in guests {
                    story.add_events(&format!("at 1s give {guest} hookscript on {}", nodes.join(" ")))?;
                }
            }
            Wait::Target(TargetWait::TargetInDoubt { guest, .. }) => {
                story.add_events(&format!("at 1s give {guest} needs everywhere"))?;
            }
            Wait::Target(TargetWait::FailbackCpuMismatch { guests } | TargetWait::HomeIsOlder { guests, .. }) => {
                may_stay_away.extend(guests)
            }
            _ => {}
        }
    }
    Ok(may_stay_away)
}

fn check_no_harm(world: &SimCluster) -> Result<(), PropertyViolation> {
    if let Some(node) = world.safety.out_of_memory.first() {
        return Err(PropertyViolation(TrialFailureKind::OutOfMemory, format!("{node} ran out of memory")));
    }
    if let Some(guest) = world.safety.lost_features.first() {
        let text = format!("guest {guest} has cpu: host and moved live to a processor with fewer features");
        return Err(PropertyViolation(TrialFailureKind::LostProcessorFeature, text));
    }
    if let Some(guest) = world.safety.cut_off.first() {
        return Err(PropertyViolation(
            TrialFailureKind::LostNetwork,
            format!("guest {guest} arrived without its network"),
        ));
    }
    let has_failed = |state: &SimTaskState| matches!(state, SimTaskState::Ended { status, .. } if status != "OK");
    match world.tasks.iter().find(|task| has_failed(&task.state)) {
        Some(task) => {
            let first = task.log.first();
            let last = task.log.last();
            let text = format!("{} of {:?} on {}: {first:?} … {last:?}", task.kind, task.guest, task.node);
            Err(PropertyViolation(TrialFailureKind::RefusedByProxmox, text))
        }
        None => Ok(()),
    }
}
