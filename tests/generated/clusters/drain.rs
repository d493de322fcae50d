//! Asks for the verdict, and holds pitlane to it.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::verdict::Verdict;
use pitlane::model::wait::Wait;
use pitlane::ports::Looker as _;
use pitlane::sim::World;
use pitlane::sim::world::TaskState;

use super::cluster::Cluster;
use super::obstacles::{dependent_guests, is_real};
use super::trial::{self, Failure, FailureKind, Outcome, Story, Violation};

/// Several times what the largest generated drain and its return take.
const DRAIN_MAX: Duration = Duration::from_secs(20 * 60);

pub fn try_drain(cluster: &Cluster) -> Result<Outcome, Failure> {
    let node = &cluster.subject;
    trial::run(cluster.text(), async |story| {
        story.run_for(0).await?;
        let verdict = story.teller.reconciler.judge(node).await.map_err(|why| why.to_string())?.verdict;
        if verdict.clear() {
            return drain_and_return(story, &verdict).await.map(|()| Outcome::Drained);
        }
        let world = story.world();
        match verdict
            .reasons()
            .into_iter()
            .find(|reason| !is_real(reason, node, &world, &story.teller.rules.packing))
        {
            Some(reason) => Err(Violation(FailureKind::FalseNo, format!("check {node}: {reason}"))),
            None => Ok(Outcome::Refused),
        }
    })
}

async fn drain_and_return(story: &mut Story, verdict: &Verdict) -> Result<(), Violation> {
    let node = &verdict.node;
    if let Some(guest) = dependent_guests(&story.world(), node).first() {
        return Err(Violation(
            FailureKind::LostStorage,
            format!("guest {guest} loses its disks without {node}"),
        ));
    }
    let may_stay_away = heed_warnings(story, verdict)?;
    story.add_events(&format!(
        "at 2s ask drain {node} yes\n\
         after handed-over 1s technician opens {node}\n\
         after handed-over 20s technician closes {node}\n\
         after handed-over 90s ask done"
    ))?;
    for storage in &story.world().nodes[node].storages_lost_at_boot {
        story.add_events(&format!("after handed-over 4m storage {storage} works on {node}"))?;
    }
    loop {
        story.run_for(30).await?;
        check_no_harm(&story.teller.ports.world())?;
        let cases = story.teller.store.all_cases().await?;
        let open = cases.iter().find(|case| case.open());
        if open.is_none() && story.teller.events.is_empty() {
            break;
        }
        // Announced by the warning: maintenance stays on until a person has decided about the guest.
        let wait = open.and_then(|case| case.wait.as_ref());
        if matches!(wait, Some(Wait::HaBringsHome { guest, .. }) if may_stay_away.contains(guest)) {
            return Ok(());
        }
        if story.elapsed() > DRAIN_MAX {
            let phase = open.map(|case| case.phase.name().to_string()).unwrap_or_default();
            let wait = wait.map(Wait::to_string).unwrap_or_default();
            return Err(Violation(FailureKind::Unfinished, format!("the case stays in '{phase}': {wait}")));
        }
    }
    let world = story.world();
    match world.guests.iter().find(|(id, _)| !world.at_home(**id) && !may_stay_away.contains(id)) {
        Some((id, guest)) => Err(Violation(
            FailureKind::NotHome,
            format!("guest {id} is left {:?} on {}", guest.run, guest.node),
        )),
        None => Ok(()),
    }
}

/// Does what the warnings ask of the operator, and returns the guests that they say may not come home.
fn heed_warnings(story: &mut Story, verdict: &Verdict) -> Result<BTreeSet<GuestId>, String> {
    let nodes: Vec<String> = story.world().nodes.keys().map(NodeName::to_string).collect();
    let mut may_stay_away = BTreeSet::new();
    for warning in verdict.warnings() {
        match warning {
            Wait::HookscriptNeeded { guests, .. } => {
                for guest in guests {
                    story.add_events(&format!("at 1s give {guest} hookscript on {}", nodes.join(" ")))?;
                }
            }
            Wait::NoWayHome { guests } | Wait::HomeIsOlder { guests, .. } => may_stay_away.extend(guests),
            _ => {}
        }
    }
    Ok(may_stay_away)
}

fn check_no_harm(world: &World) -> Result<(), Violation> {
    if let Some(node) = world.safety.out_of_memory.first() {
        return Err(Violation(FailureKind::OutOfMemory, format!("{node} ran out of memory")));
    }
    if let Some(guest) = world.safety.lost_features.first() {
        let text = format!("guest {guest} has cpu: host and moved live to a processor with fewer features");
        return Err(Violation(FailureKind::LostProcessorFeature, text));
    }
    let has_failed = |state: &TaskState| matches!(state, TaskState::Ended { status, .. } if status != "OK");
    match world.tasks.iter().find(|task| has_failed(&task.state)) {
        Some(task) => {
            let (first, last) = (task.log.first(), task.log.last());
            let text = format!("{} of {:?} on {}: {first:?} … {last:?}", task.kind, task.guest, task.node);
            Err(Violation(FailureKind::RefusedByProxmox, text))
        }
        None => Ok(()),
    }
}
