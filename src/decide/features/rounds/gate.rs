//! Decides whether the next node of a round may begin. The checks run before the node's case is opened, then in every
//! turn until the node's guests leave, and once more before the work on the node starts.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::journal::UpdateEvent;
use pitlane_model::observed::PowerState;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rounds::{MultiMdsFilesystems, Round};
use pitlane_model::rules::rounds::StopOn;
use pitlane_model::time::{is_within_last, time_after};
use pitlane_model::wait::{BudgetWait, ReadingSource, RoundWait, RoundWaitReason, Wait};

use super::ceph_order::changes_ceph_version;
use super::in_place_update::{add_needed_drains_to_offer, align_node_plans};
use super::precedent::ensure_other_cluster_went_first;
use super::round_turn::RoundContext;
use super::software_checks::{adjusted_plan_and_package_differences, describe_script_mismatch, reasons_to_refuse_work};
use super::standing_approval::{add_unapproved_reboot_to_offer, approve_if_covered};
use super::versions::why_running_versions_forbid_work;
use crate::features::case_context::CaseContext;
use crate::features::preflight::next_opening_and_wait;
use crate::gate::ensure_orders_act;
use crate::rules::approval::is_approved_by_schedule;
use crate::view::{DecisionView, is_clock_trusted};

/// Nobody tells pitlane that such a guest is meant to stay off.
const GUESTS_LEFT_OFF_AWAITED_FOR: Duration = Duration::from_secs(3600);

pub(crate) fn ensure_not_halted(round: &Round) -> Result<(), Wait> {
    if !round.status.is_halted() {
        return Ok(());
    }
    let reasons: Vec<&str> = round.status.halts().iter().map(|halt| halt.why.as_str()).collect();
    Err(RoundWait::RoundHalted { round: round.name().to_owned(), why: reasons.join("; ") }.into())
}

/// Waits for other cases: a faulty node goes first, and so does planned work whose date comes before this node would be
/// back.
pub(crate) fn ensure_no_other_case_has_priority(
    context: &RoundContext,
    node: &NodeName,
    cases: &[CaseContext],
) -> Result<(), Wait> {
    let back_at = time_after(context.view.now, time_needed_for_node(&context.round, node));
    let mut others = cases.iter().map(|other| &other.case).filter(|other| !other.belongs_to_round());
    let first = others.find(|other| other.is_due_by(back_at));
    first.map_or(Ok(()), |first| {
        Err(Wait::Round(RoundWait::OtherCaseFirst { case: first.id, node: first.node.clone() }))
    })
}

/// A drain would move a guest that an outage or the cluster's start has left down as if it were off on purpose.
pub(super) fn ensure_no_guest_is_left_down(context: &RoundContext, node: &NodeName) -> Result<(), Wait> {
    let mut outages = context.view.state.outages.iter().filter(|outage| &outage.node == node);
    let has_outage = outages.any(|outage| outage.guests_still_down().next().is_some());
    if has_outage || has_cluster_start_left_guest_off(node, context.view)? {
        return Err(context.waiting_for(RoundWaitReason::GuestsDown { node: node.clone() }));
    }
    Ok(())
}

fn has_cluster_start_left_guest_off(node: &NodeName, view: &DecisionView) -> Result<bool, Wait> {
    let Some(stop) = &view.state.cluster_stop else { return Ok(false) };
    if !is_within_last(view.now, stop.phase_since, GUESTS_LEFT_OFF_AWAITED_FOR) {
        return Ok(false);
    }

    let guests = &view.cluster()?.guests;
    let mut left_off = stop.guests_left_off().filter_map(|(id, _)| guests.get(&id));
    Ok(left_off.any(|guest| guest.node == *node && guest.power != PowerState::Running))
}

/// Checks that the mode allows work, that the first node's soak is over, that another cluster went first if one must, and
/// that the round's time window is open.
/// `case` is the node's open case, if any. The window does not apply if an operator gave that case a date or declared
/// it an emergency.
pub(crate) fn ensure_node_may_begin_now(
    context: &RoundContext,
    node: &NodeName,
    case: Option<&Case>,
) -> Result<(), Wait> {
    let round = &context.round;
    let view = context.view;
    ensure_orders_act(view.rules)?;
    if let Some(until) = round.first_soak_end().filter(|until| *until > view.now) {
        return Err(RoundWait::FirstSoak { until }.into());
    }
    ensure_other_cluster_went_first(context, node)?;
    let calendar = view.rules.rounds.calendar_for(&round.file).map_err(|why| node_unfit_wait(round, node, why))?;
    let Some(calendar) =
        calendar.filter(|_| case.is_none_or(|case| case.schedule.date.is_none() && !case.schedule.emergency))
    else {
        return Ok(());
    };
    match next_opening_and_wait(calendar, time_needed_for_node(round, node), view.now) {
        Some((_, closed)) => Err(closed),
        // The members' clocks are read only once the case is open.
        None if case.is_some() && !is_clock_trusted(view) => Err(BudgetWait::ClocksDisagree.into()),
        None => Ok(()),
    }
}

fn time_needed_for_node(round: &Round, node: &NodeName) -> Duration {
    round
        .nodes
        .iter()
        .find(|entry| &entry.node == node)
        .map(|entry| round.expected_node_duration(entry))
        .unwrap_or_default()
}

/// Waits while Proxmox restarts services. Its guided Ceph restart does not coordinate with pitlane, and Ceph looks
/// healthy between two daemons.
///
/// # Errors
/// A restart task is running, or the running tasks are unknown.
pub(crate) fn wait_if_proxmox_services_restart(view: &DecisionView) -> Result<(), Wait> {
    let tasks = view.fresh_value_or_wait(ReadingSource::Cluster, &view.seen.running_tasks)?;
    let restart = tasks.iter().find(|task| task.kind == "srvrestart");
    restart.map_or(Ok(()), |task| Err(Wait::Round(RoundWait::ServicesRestart { node: task.node.clone() })))
}

/// Checks that the node can do the approved work. If it would get other packages, an adjusted plan is offered for
/// approval.
pub(crate) fn ensure_software_fits_approved_plan<'a>(
    context: &mut RoundContext<'a>,
    node: &NodeName,
) -> Result<&'a NodeSoftware, Wait> {
    let view = context.view;
    let software = view.node_software(node).map_err(|unseen| match view.cluster() {
        Ok(cluster) if !cluster.is_online(node) => node_unfit_wait(&context.round, node, "it is offline".to_owned()),
        _ => unseen,
    })?;
    let Some(approved) = context.round.plan.approved_plan().map(|approved| &approved.plan) else {
        return Ok(software);
    };

    let mut refusals = reasons_to_refuse_work(&context.round.file, software);
    refusals.extend(describe_script_mismatch(&context.round.file, approved, software));
    refusals.extend(why_running_versions_forbid_work(&context.round, approved, node, software, view)?);
    if changes_ceph_version(&context.round.file, software, view) {
        refusals.extend(MultiMdsFilesystems::from_ceph(view.ceph_status()?).list_warnings());
    }

    let other = adjusted_plan_and_package_differences(&context.round.file, approved, software);
    let other = add_needed_drains_to_offer(&context.round, node, software, other, view);
    let other = add_unapproved_reboot_to_offer(&context.round, software, other, view);
    let (offer, differences) = other.filter(|_| refusals.is_empty()).unzip();
    let adds_drains = offer.as_ref().is_some_and(|offer| !offer.nodes_newly_drained(approved).is_empty());

    match offer {
        Some(plan) => context.round.plan.offer_plan_for_approval(plan),
        None => context.round.plan.withdraw_changed_plan(),
    }
    align_node_plans(&mut context.round, node, software, view);

    if !refusals.is_empty() {
        return Err(node_unfit_wait(&context.round, node, refusals.join(". Also: ")));
    }
    let Some(differences) = differences.map(|differences| format!("{node} would end with {differences}")) else {
        return Ok(software);
    };

    // A schedule cannot approve more than its standing approval names, whatever `stop_on` says.
    let takes_any_packages =
        !context.round.file.stop_on.contains(&StopOn::OtherPackages) && !is_approved_by_schedule(&context.round);
    if takes_any_packages && !adds_drains {
        context.round.plan.adopt_changed_plan();
        context
            .record_event(UpdateEvent::RoundTakesPackages { round: context.round_name(), news: differences.clone() });
    }

    let differences = match approve_if_covered(context) {
        Some(beyond) => format!("{differences}; {beyond}"),
        None => differences,
    };
    context.ensure_no_plan_awaits_approval(differences).map(|()| software)
}

fn node_unfit_wait(round: &Round, node: &NodeName, reason: String) -> Wait {
    RoundWait::NodeUnfit { round: round.name().to_owned(), node: node.clone(), why: reason }.into()
}
