//! Operators and technicians who do what pitlane asks of them.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::node_state::{NextActor, OperatorNeed, RecoveryStep};
use pitlane_model::observed::HA_SERVICES;
use pitlane_model::wait::{ClusterWait, GuestWait, HaWait, RepairWait, TargetWait, Wait, WorkWait};
use pitlane_sim::world::ha::SimHaServiceState;

use super::plan::SERIAL;
use super::run::SequenceRun;
use super::{damage, judge, parts};

/// Where two people are required, the second one is sometimes missing, and the first one tries twice.
pub(super) fn approvers(run: &mut SequenceRun) -> Vec<&'static str> {
    if run.teller.rules.policies.iter().any(|policy| policy.respond.second_person) {
        vec!["alice", run.pick_word(&["alice", "bob", "bob", "bob"])]
    } else {
        vec!["alice"]
    }
}

/// Approves plans, recovers failed nodes, and repairs those that are handed over.
pub(super) async fn do_what_pitlane_asks(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for person in approvers(run) {
        for case in run.turn_snapshot().state.cases.iter().filter(|case| case.needs_approval()) {
            if let Some(hash) = case.approvable_plan() {
                run.play_line(&format!("ask by {person} case {} approve {}", case.id, hash.short_form())).await?;
            }
        }
        let newest = run.teller.newest_round().await?;
        if newest == run.turn_snapshot().state.round && run.round_view().is_some_and(|view| view.to_approve.is_some()) {
            run.play_line(&format!("round by {person} approve")).await?;
        }
    }
    for case in &run.turn_snapshot().state.cases {
        if matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. }) {
            run.play_line(&format!("ask case {} hands-off", case.id)).await?;
        }
    }
    damage::answer_differences(run).await?;
    parts::follow_repairs(run).await?;
    for situation in run.turn_snapshot().node_situations() {
        let node = &situation.node;
        if situation.failure.is_some_and(|failure| failure.next_step != RecoveryStep::Repair) {
            recover_guests(run, node).await?;
        } else if let (NextActor::Technician, Some(case)) = (situation.actor, situation.case) {
            // A technician repairs hardware, and knows nothing of the guests' hook scripts.
            run.end_troubles(|line| line.contains(node.as_str()) && !line.starts_with("hook")).await?;
            damage::damage_repaired_node(run, case)?;
            let choice = run.rng.feature("leave the guests", 25).map_or("", |_| " leave-guests");
            run.play_line(&format!("ask case {case} done{choice}")).await?;
        }
    }
    Ok(())
}

/// Confirms that the node is off, which is a mistake if it is only cut off, and approves what pitlane then offers.
pub(super) async fn recover_guests(run: &mut SequenceRun<'_>, node: &NodeName) -> Result<(), String> {
    if run.failed_nodes().contains(node) {
        run.play_line(&format!("recovery off {node} {SERIAL}")).await?;
        run.run_for(10).await?;
    }
    for person in approvers(run) {
        // There is no plan while the cluster cannot be read.
        let Ok(plan) = run.teller.recovery_plan(node.as_str()).await else { break };
        if plan.approval.is_some_and(|approval| approval.offer.is_some()) {
            run.play_line(&format!("recovery approve {node} as {person}")).await?;
        }
    }
    Ok(())
}

/// Unlocks and starts the guests that are down, but only if pitlane has named them or their node's failure.
pub(super) async fn start_reported_guests(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for id in find_reported_guests(run) {
        let Some(guest) = run.world().guests.get(&id).cloned() else { continue };
        if guest.lock.is_some() {
            run.queue_line(&format!("unlock {id}"))?;
        }
        if !judge::guests_down(&run.world()).contains(&id) {
            continue;
        }
        // A failed start names a missing hook script or snippet, which an operator then copies to every node.
        let nodes = Vec::from_iter(run.world().nodes.keys().map(NodeName::as_str)).join(" ");
        if guest.hookscript.is_some() {
            run.queue_line(&format!("give {id} hookscript on {nodes}"))?;
        }
        if guest.hardware.cicustom.is_some() {
            run.queue_line(&format!("give {id} cicustom on {nodes}"))?;
        }
        // So does a start that fails for a device or a bridge.
        if run.world().guest_start_refusal_message(id, &guest.node).is_some() {
            run.queue_line(&format!("give {id} needs everywhere"))?;
        }
        if run.world().ha.services.get(&id).is_some_and(|service| service.state == SimHaServiceState::Error) {
            clear_ha_error(run, id).await?;
        } else {
            run.queue_line(&format!("human starts {id}"))?;
        }
    }
    Ok(())
}

/// Provides what a recovery plan names as missing for a guest that is down.
pub(super) async fn provide_named_needs(run: &mut SequenceRun<'_>) -> Result<(), String> {
    let down = judge::guests_down(&run.world());
    for outage in &run.turn_snapshot().state.outages {
        // There is no plan while the cluster cannot be read.
        let Ok(plan) = run.teller.recovery_plan(outage.node.as_str()).await else { continue };
        for line in plan.lines.iter().filter(|line| down.contains(&line.guest)) {
            let Some(node) = run.world().guests.get(&line.guest).map(|guest| guest.node.clone()) else { continue };
            if line.notes.iter().any(|note| note.contains("may lack") || note.contains("may not support")) {
                run.queue_line(&format!("give {} needs everywhere", line.guest))?;
            }
            for service in HA_SERVICES {
                if line.todo.as_ref().is_some_and(|todo| todo.text.contains(service)) {
                    run.queue_line(&format!("service {node} {service} runs"))?;
                }
            }
        }
    }
    Ok(())
}

/// Starts HA's daemons on each node whose state says that a guest waits for them.
pub(super) fn start_reported_ha_services(run: &mut SequenceRun) -> Result<(), String> {
    for situation in run.turn_snapshot().node_situations() {
        if situation.needs.iter().any(|need| matches!(need, OperatorNeed::GuestDown { waiting_for_ha: Some(_) })) {
            for service in HA_SERVICES {
                run.queue_line(&format!("service {} {service} runs", situation.node))?;
            }
        }
    }
    Ok(())
}

/// Stops, moves and starts each guest that HA must not bring back live, as the remedy of its case says.
pub(super) async fn return_guests_offline(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for case in &run.turn_snapshot().state.cases {
        let Some(Wait::Ha(HaWait::HaFailbackCpuMismatch { guest, node, .. })) = &case.wait else { continue };
        run.queue_line(&format!("human ha {guest} stopped"))?;
        run.run_for(120).await?;
        run.queue_line(&format!("human moves {guest} to {node}"))?;
        run.run_for(60).await?;
        run.queue_line(&format!("human ha {guest} started"))?;
    }
    Ok(())
}

/// Disables the guest, repairs it and enables it. The repair is to put it on the node that has all that it needs.
async fn clear_ha_error(run: &mut SequenceRun<'_>, id: GuestId) -> Result<(), String> {
    run.queue_line(&format!("human ha {id} disabled"))?;
    run.run_for(20).await?;
    let home = run.world().origin[&id].0.clone();
    run.queue_line(&format!("human moves-config {id} to {home}"))?;
    run.queue_line(&format!("human ha {id} started"))
}

fn find_reported_guests(run: &SequenceRun) -> Vec<GuestId> {
    let notices = run.teller.store.recorded_notices();
    let snapshot = run.turn_snapshot();
    let situations = snapshot.node_situations();
    let world = run.world();
    if world.restore_script.has_running_job() {
        return Vec::new();
    }
    let idle =
        world.guests.iter().filter(|(id, guest)| !guest.is_empty_shell && world.running_migration(**id).is_none());
    let reported = idle.filter(|(id, guest)| {
        let name = id.to_string();
        notices.iter().any(|notice| notice.title.contains(&name) || notice.body.contains(&name))
            || snapshot.state.cases.iter().flat_map(|case| &case.wait).any(|wait| wait.remedy().contains(&name))
            || situations.iter().any(|one| one.node == guest.node && one.needs_operator())
    });
    reported.map(|(id, _)| *id).collect()
}

/// Resets a node on which recovered guests still run, if pitlane asks for an operator there.
pub(super) fn reset_reported_nodes(run: &mut SequenceRun) -> Result<(), String> {
    let doubles = run.world().guests_running_twice();
    for situation in run.turn_snapshot().node_situations() {
        if situation.needs_operator() && doubles.values().any(|node| *node == situation.node) {
            run.queue_line(&format!("dies {}", situation.node))?;
        }
    }
    Ok(())
}

fn upgrade_to_version_of_host(run: &mut SequenceRun, node: &NodeName, guest: GuestId) -> Result<(), String> {
    let Some(host) = run.world().guests.get(&guest).map(|guest| guest.node.clone()) else { return Ok(()) };
    let version = run.world().nodes[&host].version.clone();
    run.queue_line(&format!("node {node} runs {version}"))
}

/// Answers each case that is stuck and asks for a person. Work that cannot go on is given up.
pub(super) fn answer_stuck_cases(run: &mut SequenceRun) -> Result<(), String> {
    let snapshot = run.turn_snapshot();
    let technician = Some(Wait::Repair(RepairWait::Technician));
    for case in snapshot.state.cases.iter().filter(|case| case.needs_a_person() || case.wait == technician) {
        if let Some(Wait::Work(WorkWait::HaFailbackToOlder { guest, node })) = &case.wait {
            upgrade_to_version_of_host(run, node, *guest)?;
        }
        if let Some(Wait::Cluster(ClusterWait::NodeNeverOff { node, .. })) = &case.wait {
            run.queue_line(&format!("dies {node}"))?;
        }
        if let Some(Wait::Target(TargetWait::NoTarget { guest, help: Some(help), .. })) = &case.wait
            && help.contains("switch off the failback")
        {
            run.queue_line(&format!("failback off {guest}"))?;
        }
        if let Some(Wait::Target(TargetWait::NoTarget { blockers, .. })) = &case.wait
            && blockers.iter().any(|(node, why)| *node == case.node && why.starts_with("memory:"))
        {
            run.queue_line(&format!("node {} uses 2", case.node))?;
        }
        if let Some(Wait::Ha(HaWait::HaServicesStopped { node, services })) = &case.wait
            && matches!(case.phase, Phase::GivingBack { .. })
        {
            for service in services {
                run.queue_line(&format!("service {node} {service} runs"))?;
            }
        }
        // A return cannot be given up, so the operator provides the storage of the unused volume.
        if let Some(Wait::Target(TargetWait::NoTarget { blockers, .. })) = &case.wait
            && matches!(case.phase, Phase::GivingBack { .. })
            && blockers.iter().any(|(_, why)| why.contains("has no storage spare"))
        {
            run.queue_line(&format!("shared-storage spare on {}", case.node))?;
        }
        if let Some(Wait::Target(TargetWait::NoTarget { blockers, .. })) = &case.wait
            && matches!(case.phase, Phase::GivingBack { .. })
            && blockers.iter().any(|(_, why)| why.contains("does not carry VLAN"))
        {
            run.queue_line(&format!("interface {} vmbr1 vlans 2-4094", case.node))?;
        }
        if let Some(Wait::Target(TargetWait::NoTarget { blockers, .. })) = &case.wait
            && matches!(case.phase, Phase::GivingBack { .. })
            && blockers.iter().any(|(_, why)| why.contains("has no working uplink"))
        {
            run.queue_line(&format!("interface {} bond0 up", case.node))?;
        }
        if let Some(Wait::Target(TargetWait::NoTarget { blockers, .. })) = &case.wait
            && matches!(case.phase, Phase::GivingBack { .. })
            && let Some(bridge) = blockers.iter().find_map(|(_, why)| why.strip_prefix("it has no bridge "))
        {
            run.queue_line(&format!("interface {} {bridge} bridge", case.node))?;
        }
        // The guest that failed may never run at home, so the operator lets another one go first.
        if let Some(Wait::Guest(GuestWait::ArrivalFailed { .. })) = &case.wait
            && matches!(case.phase, Phase::GivingBack { .. })
            && let Some((next, _)) = case
                .owed
                .guests_to_return()
                .find(|(id, _)| !case.owed.failed_arrivals.contains_key(id) && !case.owed.unhealthy.contains_key(id))
        {
            run.queue_line(&format!("ask case {} retry {next}", case.id))?;
            continue;
        }
        let answer = match case.phase {
            Phase::GivingBack { .. } => "retry",
            Phase::HandedOver { .. } => run.pick_word(&["done", "abort stuck"]),
            _ => run.pick_word(&["retry", "abort stuck"]),
        };
        run.queue_line(&format!("ask case {} {answer}", case.id))?;
    }
    if run.round_view().is_some_and(|view| view.halted) {
        run.queue_line("round resume")?;
    }
    Ok(())
}
