//! Approves the plan of a scheduled round as far as its schedule's standing approval reaches.

use std::collections::BTreeSet;

use pitlane_model::case::PlanApproval;
use pitlane_model::rounds::{
    ApprovedDowntime, ChangeKind, DowntimeKind, PlanOffer, Round, RoundEvent, RoundPlan, RoundPlanState,
    ScheduleOrigin, StandingApproval,
};
use pitlane_model::text::words::format_list;

use super::round_turn::RoundContext;

/// Approves the offered plan if the standing approval covers it. Otherwise returns what goes beyond that approval.
/// Returns `None` as well if there is no such approval or no offer.
pub(super) fn approve_if_covered(turn: &mut RoundContext) -> Option<String> {
    let schedule = turn.round.schedule.clone()?;
    withdraw_if_narrowed(turn, &schedule);
    let (round, standing) = (&turn.round, schedule.standing_approval.as_ref()?);
    let plan = &round.plan.pending_offer()?.plan;
    // What a person has approved needs no standing approval, and neither does what has been under way.
    let settled = round
        .plan
        .approved_plan()
        .filter(|approved| approved.approval.by != schedule.acting_person() || round.has_begun());
    let beyond = describe_uncovered(standing, round, plan, settled.map(|approved| &approved.plan));
    if !beyond.is_empty() {
        return Some(format!("the standing approval does not cover {}", format_list(beyond)));
    }
    let hash = plan.approval_hash(&round.file);
    if settled.is_some() {
        turn.round.plan.adopt_changed_plan();
    } else {
        let approval =
            PlanApproval { by: schedule.acting_person(), at: turn.view.now, hash: hash.clone(), second: None };
        turn.round.plan.approve_offer(approval);
    }
    turn.note_event(RoundEvent::ApprovedBySchedule { schedule: schedule.name, hash });
    None
}

/// Whether the standing approval covers this downtime, which a node's drain plan has and the round's plan lacks.
pub(super) fn covers_downtime(round: &Round, kind: DowntimeKind) -> bool {
    let standing = round.schedule.as_ref().and_then(|schedule| schedule.standing_approval.as_ref());
    standing.is_some_and(|standing| standing.covers_downtime(kind))
}

/// Takes back the schedule's approval of an upcoming round if the schedule would not give it today.
fn withdraw_if_narrowed(turn: &mut RoundContext, schedule: &ScheduleOrigin) {
    let round = &turn.round;
    let Some(approved) = round.plan.approved_plan().filter(|approved| approved.approval.by == schedule.acting_person())
    else {
        return;
    };
    let still_covers = |standing| describe_uncovered(standing, round, &approved.plan, None).is_empty();
    if !round.is_upcoming() || schedule.standing_approval.as_ref().is_some_and(still_covers) {
        return;
    }
    let offer = round.plan.pending_offer().cloned();
    let offer = offer.unwrap_or_else(|| PlanOffer { plan: approved.plan.clone(), first_approver: None });
    turn.round.plan = RoundPlanState::Offered(offer);
    turn.note_event(RoundEvent::StandingApprovalEnded { schedule: schedule.name.clone() });
}

/// What `plan` has beyond both the standing approval and the plan that is `settled` already.
fn describe_uncovered(
    standing: &StandingApproval,
    round: &Round,
    plan: &RoundPlan,
    settled: Option<&RoundPlan>,
) -> Vec<String> {
    let nothing = RoundPlan::default();
    let settled = settled.unwrap_or(&nothing);
    let new_packages = plan.packages.iter().filter(|(name, version)| settled.packages.get(*name) != Some(version));
    let mut changes: BTreeSet<ChangeKind> = new_packages.map(|(name, _)| ChangeKind::of_package(name)).collect();
    changes.extend((!plan.removals.is_subset(&settled.removals)).then_some(ChangeKind::Removals));
    changes.extend((plan.script != settled.script).then_some(ChangeKind::Script));
    let is_reboot_explained = changes.contains(&ChangeKind::Kernel) || changes.contains(&ChangeKind::Ceph);
    changes.extend((plan.reboots && !settled.reboots && !is_reboot_explained).then_some(ChangeKind::Reboot));
    // Once the first node is done, later nodes would get another kernel, Proxmox or Ceph than the one that was tried.
    let is_covered =
        |kind: ChangeKind| standing.covers_change(kind) && (kind == ChangeKind::Packages || !round.has_begun());
    let changes =
        changes.into_iter().filter(|kind| !is_covered(*kind)).map(|kind| match standing.covers_change(kind) {
            true => format!("a change of the kind {} after the first node has begun", kind.name()),
            false => format!("changes of the kind {}", kind.name()),
        });

    let downtime =
        plan.downtime.0.iter().filter(|(guest, kind)| {
            !standing.covers_downtime(**kind) && !settled.downtime.covers_guest(**guest, **kind)
        });
    let downtime: BTreeSet<ApprovedDowntime> = downtime.map(|(_, kind)| ApprovedDowntime::needed_for(*kind)).collect();
    let downtime = downtime.into_iter().map(|kind| format!("downtime of the kind {}", kind.name()));
    changes.chain(downtime).chain(plan.needs_person.difference(&settled.needs_person).cloned()).collect()
}
