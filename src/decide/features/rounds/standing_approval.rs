//! Approves the plan of a scheduled round as far as its schedule's standing approval reaches.

use std::collections::BTreeSet;

use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::plan::PlanApproval;
use pitlane_model::rounds::{PlanOffer, Round, RoundEvent, RoundPlan, RoundPlanState};
use pitlane_model::rules::rounds::{ApprovedDowntime, ChangeKind, StandingApproval};
use pitlane_model::text::words::format_list;

use super::round_turn::RoundContext;
use super::software_checks::reboot_reason;
use crate::rules::approval::{is_approved_by_schedule, standing_approval_of};
use crate::view::DecisionView;

/// Approves the offered plan if the standing approval covers it. Otherwise returns what goes beyond that approval.
/// Returns `None` as well if there is no such approval or no offer.
pub(super) fn approve_if_covered(context: &mut RoundContext) -> Option<String> {
    let schedule = context.round.schedule.clone()?;
    let round = &context.round;
    let standing = schedule.standing_approval.as_ref()?;
    let plan = &round.plan.pending_offer()?.plan;

    // What a person has approved needs no standing approval, and neither does what has been under way.
    let settled = round.plan.approved_plan().filter(|_| !is_approved_by_schedule(round) || round.has_begun());
    let beyond = describe_uncovered(standing, round, plan, settled.map(|approved| &approved.plan));
    if !beyond.is_empty() {
        return Some(format!("the standing approval does not cover {}", format_list(beyond)));
    }

    let hash = plan.approval_hash(&round.file);
    if settled.is_some() {
        context.round.plan.adopt_changed_plan();
    } else {
        let approval =
            PlanApproval { by: schedule.acting_person(), at: context.view.now, hash: hash.clone(), second: None };
        context.round.plan.approve_offer(approval);
    }
    context.note_event(RoundEvent::ApprovedBySchedule { schedule: schedule.name, hash });
    None
}

/// Extends `offer`, a changed plan with a description of its changes, if the next node needs a reboot that nobody has
/// approved. That happens without any other package, if something else has installed a kernel since the plan was made.
pub(super) fn add_unapproved_reboot_to_offer(
    round: &Round,
    software: &NodeSoftware,
    offer: Option<(RoundPlan, String)>,
    view: &DecisionView,
) -> Option<(RoundPlan, String)> {
    let may_reboot = !is_approved_by_schedule(round)
        || standing_approval_of(round).is_some_and(|standing| standing.covers_change(ChangeKind::Reboot));
    let approved = round.plan.approved_plan().filter(|approved| !may_reboot && !approved.plan.reboots);
    let Some((approved, reason)) = approved.zip(reboot_reason(&round.file, software, view)) else { return offer };
    let (plan, news) = offer
        .unwrap_or_else(|| (approved.plan.clone(), format!("the approved packages, but needs a reboot ({reason})")));
    Some((RoundPlan { reboots: true, ..plan }, news))
}

/// Takes back what the `earlier` standing approval has approved, if the round's present one would not. An upcoming round
/// asks for an approval again. A running one halts, so that a node that is out of service can still be finished.
pub(super) fn withdraw_if_narrowed(context: &mut RoundContext, earlier: &StandingApproval) {
    let round = &context.round;
    let Some((schedule, approved)) = round.schedule.as_ref().zip(round.plan.approved_plan()) else { return };

    // The schedule may have added to a plan that a person approved.
    let is_as_a_person_approved =
        !is_approved_by_schedule(round) && approved.approval.hash == approved.plan.approval_hash(&round.file);
    let needed = approval_needed_for(&approved.plan, &RoundPlan::default());
    let present = schedule.standing_approval.clone().unwrap_or_default();
    let is_narrowed = needed.changes.iter().any(|kind| earlier.covers_change(*kind) && !present.covers_change(*kind))
        || earlier.downtime.difference(&present.downtime).any(|kind| needed.downtime.contains(kind));
    if is_as_a_person_approved || !is_narrowed {
        return;
    }

    let name = schedule.name.clone();
    if !round.is_upcoming() {
        return context.halt_round(format!("schedule {name} has withdrawn the standing approval for its plan"), None);
    }
    let offer = round.plan.pending_offer().cloned();
    let offer = offer.unwrap_or_else(|| PlanOffer { plan: approved.plan.clone(), first_approver: None });
    context.round.plan = RoundPlanState::Offered(offer);
    context.note_event(RoundEvent::StandingApprovalEnded { schedule: name });
}

/// The narrowest standing approval that covers what `plan` has beyond the plan that is `settled` already.
fn approval_needed_for(plan: &RoundPlan, settled: &RoundPlan) -> StandingApproval {
    let new_packages = plan.packages.iter().filter(|(name, version)| settled.packages.get(*name) != Some(version));
    let mut changes: BTreeSet<ChangeKind> = new_packages.map(|(name, _)| ChangeKind::of_package(name)).collect();
    changes.extend((!plan.removals.is_subset(&settled.removals)).then_some(ChangeKind::Removals));
    changes.extend((plan.script != settled.script).then_some(ChangeKind::Script));
    let is_reboot_explained = changes.contains(&ChangeKind::Kernel) || changes.contains(&ChangeKind::Ceph);
    changes.extend((plan.reboots && !settled.reboots && !is_reboot_explained).then_some(ChangeKind::Reboot));
    let new_downtime = plan.downtime.0.iter().filter(|(guest, kind)| !settled.downtime.covers_guest(**guest, **kind));
    StandingApproval { changes, downtime: new_downtime.map(|(_, kind)| ApprovedDowntime::needed_for(*kind)).collect() }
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
    let needed = approval_needed_for(plan, settled);
    // Once the first node is done, later nodes would get another kernel, Proxmox or Ceph than the one that was tried.
    let is_covered =
        |kind: ChangeKind| standing.covers_change(kind) && (kind == ChangeKind::Packages || !round.has_begun());
    let changes = needed.changes.iter().filter(|kind| !is_covered(**kind)).map(|kind| {
        if standing.covers_change(*kind) {
            format!("{} changes after the first node has begun", kind.name())
        } else {
            format!("{} changes", kind.name())
        }
    });
    let downtime = needed.downtime.difference(&standing.downtime).map(|kind| format!("downtime by {}", kind.name()));
    let has_new_warning = !plan.needs_person.is_subset(&settled.needs_person);
    changes.chain(downtime).chain(has_new_warning.then(|| "the warnings that need a person".to_owned())).collect()
}
