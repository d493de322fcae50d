//! Rounds (rolling updates): which node is next, whether it may begin, and how the result of its case affects the other
//! nodes.
//!
//! A round opens one case at a time. That case is checked, drained, proved and given back like any other;
//! `working` installs and reboots.

mod announcement;
mod announcement_notices;
mod ceph_order;
mod dates;
mod dkms_modules;
mod download;
mod drain_obstacles;
mod gate;
mod in_place_update;
mod kept_back;
mod node_order;
mod notices;
mod obstacles;
mod old_approval;
mod outcome;
mod overdue;
mod own_case;
mod own_check;
mod planned_work;
mod planning;
mod precedent;
mod preparation;
mod public_progress;
mod read_plan;
mod refresh;
mod repositories;
mod requests;
mod restarts;
mod revisions;
mod round_set;
mod round_turn;
mod schedules;
mod software_checks;
mod standing_approval;
mod supervision;
mod versions;
mod warnings;
mod working;

pub(crate) use announcement::{
    announce_round, is_request_to_proceed_for_round, plan_owner_reads, waive_missing_answers,
};
pub(crate) use outcome::{halt_for_failed_guest, update_round_from_case};
use pitlane_model::case::rounds::{NodeWork, WorkResult, WorkStage};
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::journal::CaseEvent;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::rounds::{Round, RoundEnding, RoundNode};
use pitlane_model::rules::MANUAL_POLICY;
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;
pub(crate) use planned_work::wait_if_overtaken;
pub use planning::{continue_planning, draft_round};
pub(crate) use read_plan::plan_round_reads;
pub(crate) use requests::apply_round_request;
pub(crate) use revisions::{facts_of_round_request, facts_of_waiver};
pub(crate) use round_set::RoundSet;
use round_turn::RoundContext;
pub(crate) use schedules::{advance_schedules, save_schedule_ledger};

use crate::features::case_context::CaseContext;

/// Opens the round's next case, or holds back the open one. Call it before the cases are decided.
fn advance_round<'a>(context: &mut RoundContext<'a>, cases: &mut Vec<CaseContext<'a>>, next_case_id: &mut u64) {
    let own = cases.iter().position(|case| case.case.belongs_to_round());
    outcome::halt_on_cluster_changes(context, cases);
    supervision::supervise_finished_nodes(context);
    own_check::forget_results_during_work(&mut context.round, cases);
    download::download_ahead(context, cases);
    let result = match own {
        Some(own) => {
            let result = own_case::continue_or_withdraw_round_case(context, cases, own);
            cases[own].reason_not_to_start = result.clone().err();
            in_place_update::drain_if_approved_plan_does(&mut context.round, &mut cases[own]);
            result
        }
        None => open_next_case(context, cases, next_case_id),
    };
    context.set_wait(result.err());
}

fn open_next_case<'a>(
    context: &mut RoundContext<'a>,
    cases: &mut Vec<CaseContext<'a>>,
    next_case_id: &mut u64,
) -> Result<(), Wait> {
    dates::end_if_stopped_or_missed(context);
    if context.round.status.has_ended() {
        return Ok(());
    }

    dates::postpone_if_date_lies_ahead(context);
    if context.round.latest_plan().is_none() && !context.round.is_upcoming() {
        // A plan with refusals ends the round.
        make_first_plan(context)?;
    }
    if context.round.status.has_ended() {
        return Ok(());
    }

    if !context.round.plan.was_approved() {
        context.ensure_no_plan_awaits_approval(String::new())?;
        return dates::ensure_date_has_come(context);
    }
    dates::ensure_date_has_come(context)?;
    gate::ensure_not_halted(&context.round)?;

    loop {
        own_check::ensure_check_passed_after_work(context, cases)?;
        planned_work::choose_next_node(context, cases);
        let Some(RoundNode { node, result: done, .. }) = context.round.remaining_nodes().next().cloned() else {
            supervision::ensure_finished_nodes_are_sound(context)?;
            context.end_round(RoundEnding::Finished);
            return Ok(());
        };

        gate::ensure_no_other_case_has_priority(context, &node, cases)?;
        let software = gate::ensure_software_fits_approved_plan(context, &node)?;
        // If the order has changed, another node may be next.
        if ceph_order::sort_nodes_for_unplanned_ceph_version(&mut context.round, software, context.view)? {
            continue;
        }

        if !software_checks::has_work_on_node(&context.round.file, software, &done, context.view) {
            let has_kept_back = kept_back::kept_back_packages(&context.round.file, software).is_some();
            let earlier = done.job_done || done.rebooted_at.is_some();
            context.mark_node_skipped(
                &node,
                if earlier {
                    "its work was done before its case was given up"
                } else {
                    dates::describe_idle_node(has_kept_back)
                }
                .to_owned(),
            );
            continue;
        }

        planned_work::ensure_own_maintenance_leaves_time(context, &node, cases)?;
        gate::ensure_node_may_begin_now(context, &node, None)?;
        supervision::ensure_finished_nodes_are_sound(context)?;

        let work = new_node_work(&context.round, &node, software, done, context.view.now);
        cases.push(open_round_case(context, &node, work, CaseId(*next_case_id)));
        *next_case_id += 1;
        return Ok(());
    }
}

fn make_first_plan(context: &mut RoundContext) -> Result<(), Wait> {
    if context.round.is_planned_in_passes() {
        return preparation::keep_plan_current(context);
    }
    planning::plan_round(context)?;
    if context.take_approval_given_in_advance() && !context.round.status.has_ended() {
        context.record_approval_given_in_advance();
    }
    Ok(())
}

fn open_round_case<'a>(context: &mut RoundContext<'a>, node: &NodeName, work: NodeWork, id: CaseId) -> CaseContext<'a> {
    let view = context.view;
    let round = &mut context.round;
    let by = round.by.clone();
    let reason = format!("rolling update {}, {}", round.name(), round.file.describe_work());
    let origin = CaseOrigin::Person { by: by.clone(), reason: reason.clone(), yes: false };
    let phase = Phase::new_preparing(view.now);
    let mut case = CaseContext::new(view, Case::new(id, node.clone(), MANUAL_POLICY.into(), origin, phase, view.now));
    case.case.work = Some(Box::new(work));
    case.record_event(CaseEvent::PersonOpened { node: node.clone(), by, reason });
    // From the next turn on, the round checks whether the case may begin.
    case.postpone_start_to_next_turn();
    if let Some(entry) = round.node_mut(node) {
        entry.cases.push(id);
    }
    case
}

fn new_node_work(
    round: &Round,
    node: &NodeName,
    software: &NodeSoftware,
    earlier_result: WorkResult,
    since: Time,
) -> NodeWork {
    let file = &round.file;
    let entry = round.nodes.iter().find(|entry| &entry.node == node);
    let in_place = in_place_update::is_approved_in_place(round, node);
    NodeWork {
        round: file.round.clone(),
        work: file.work,
        script: file.script.clone(),
        reboot: file.reboot_mode(),
        soak: entry.map_or(file.full_soak(), |entry| round.soak_before_return(entry)),
        back_within: file.back_within,
        not_before: round.supervised_nodes().filter_map(|entry| entry.supervision.soak_ends_at).max(),
        attempt: 1,
        stage: WorkStage::NotBegun,
        old_kernel: software.kernel.clone(),
        dkms_modules: software.list_dkms_modules_of(&software.kernel),
        bridges: software.bridges.clone(),
        since,
        nodes_with_new_hypervisor: versions::nodes_with_new_hypervisor(round),
        silent_since: None,
        was_job_listed: false,
        reported: false,
        result: WorkResult { failure: None, lines: Vec::new(), in_place, ..earlier_result },
        in_place_update: in_place.then(Default::default),
    }
}

/// Runs a phase in which the node's helper takes the technician's place. `None` if the case is in no such phase.
pub(crate) fn run_helper_phase(context: &mut CaseContext) -> Option<Result<Phase, Wait>> {
    if context.case.is_updated_in_place()
        && let Some(next) = in_place_update::run_in_place_update_phase(context)
    {
        return Some(next);
    }
    let work = context.case.active_helper_work()?.clone();
    Some(working::run_helper_work(context, work))
}
