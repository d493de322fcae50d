//! Adds the approval and each guest's live progress to a recovery plan.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::api::recovery::{
    GuestExecutionView, GuestRestoreState, GuestRestoreView, RecoveryAction, RecoveryApprovalView, RecoveryInstruction,
    RecoveryOffer,
};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::recovery::{
    AutomaticRecoveryStage, DataState, FailedAttempt, GuestRestore, JobFailure, JobPurpose, JobRun, Outage,
    RestoreMethod, RestoreResult, RestoreStep,
};
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Period, age_at};
use pitlane_model::wait::Wait;

use super::jobs::nodes_for_recovery;
use super::offer::{RecoveredBy, ensure_approvable, guest_ids, guests_awaiting_approval, hash_of_offer, who_recovers};
use super::put_back::{can_put_back, needs_put_back};
use super::queue::find_waits;
use super::requests::first_approver_of;
use super::scripts::has_been_silent_for_long;
use super::tracking::{find_held_guests, why_job_is_held};
use crate::features::recovery::plan::{
    RecoveryFacts, failed_target, find_full_target, find_plan_warnings, forecast_recovery, is_waiting_for_backups,
    preview_next_plan, reported_status, why_script_is_not_used,
};
use crate::rules::node_off::may_run_recovery_commands;
use crate::view::{DecisionView, pause_wait};

/// `None` if pitlane has no key for the script, and never had one in this outage.
pub(crate) fn build_approval_view(
    outage: &Outage,
    earlier_outages: &[Outage],
    facts: &RecoveryFacts,
) -> Option<RecoveryApprovalView> {
    if !facts.rules.has_restore_key && outage.execution.is_empty() {
        return None;
    }

    let guests = guests_awaiting_approval(outage, facts);
    let may_follow = !guests.is_empty() || outage.lines.iter().any(|one| is_waiting_for_backups(one, outage, facts));
    let why_no_offer = if may_follow { ensure_approvable(outage, facts).err() } else { None };
    let offer = (!guests.is_empty() && why_no_offer.is_none()).then(|| {
        let hash = hash_of_offer(outage, &guests, facts);
        let times = forecast_recovery(outage, earlier_outages, facts.view.now, facts);
        let mut running = guests.iter().filter(|restore| restore.recovery_info.was_running);
        RecoveryOffer {
            first_approver: first_approver_of(&hash, outage).cloned(),
            guests: guest_ids(&guests),
            data_loss: describe_data_loss(&guests, outage),
            warnings: find_plan_warnings(&guests, outage, facts).iter().map(|text| text.capitalized() + ".").collect(),
            last_back_at: running
                .try_fold(facts.view.now, |last, restore| Some(last.max(*times.get(&restore.recovery_info.guest)?))),
            hash,
        }
    });

    let held_back = why_due_work_is_held_back(outage, facts);
    let given = outage.execution.approvals.clone();
    Some(RecoveryApprovalView { stage: find_stage(outage, facts), offer, why_no_offer, given, held_back })
}

/// Who has to act, for the overview and the outage's page alike. Returns `None` if no guest is down, or if pitlane has no
/// part in bringing them back.
pub(super) fn find_stage(outage: &Outage, facts: &RecoveryFacts) -> Option<AutomaticRecoveryStage> {
    outage.guests_still_down().next()?;

    let is_any_down = |test: &dyn Fn(&GuestRestore) -> bool| outage.guests_still_down().any(test);
    let can_approve = outage.is_cause_present()
        && why_script_is_not_used(facts.view).is_none()
        && guests_awaiting_approval(outage, facts).iter().any(|restore| restore.recovery_info.was_running);
    let needs_person = |restore: &GuestRestore| {
        failed_target(restore, outage, facts.view).is_some()
            || restore.execution.next_storage_retry().is_some()
            || matches!(
                describe_execution(restore, outage, None, facts),
                Some(GuestExecutionView::NeedsPerson { .. } | GuestExecutionView::Failed { .. })
            )
    };

    if can_approve {
        Some(AutomaticRecoveryStage::AwaitsApproval)
    } else if outage.execution.approvals.is_empty() || !outage.is_cause_present() {
        None
    } else if is_any_down(&needs_person) {
        Some(AutomaticRecoveryStage::NeedsOperator)
    } else if why_due_work_is_held_back(outage, facts).is_some() {
        Some(AutomaticRecoveryStage::HeldBack)
    } else if is_any_down(&|restore| restore.execution.approved.is_some()) {
        Some(AutomaticRecoveryStage::AtWork)
    } else {
        is_any_down(&|restore| restore.restore_plan.way != RestoreMethod::Ha)
            .then_some(AutomaticRecoveryStage::NeedsOperator)
    }
}

fn why_due_work_is_held_back(outage: &Outage, facts: &RecoveryFacts) -> Option<Message> {
    let is_unsent = |run: &JobRun| run.steps_done.is_none();
    let has_work =
        outage.lines.iter().any(|one| one.execution.is_queued() || one.execution.run.as_ref().is_some_and(is_unsent));
    if has_work { why_held_back(outage, facts) } else { None }
}

fn why_held_back(outage: &Outage, facts: &RecoveryFacts) -> Option<Message> {
    let view = facts.view;
    if let Some(by) = view.name_of_pausing_person_or_file() {
        Some(pause_wait(&by, view.seen).message())
    } else if let Some(why) = why_script_is_not_used(view) {
        Some(why)
    } else if let Err(wait) = view.cluster() {
        Some(message!("{wait}"))
    } else {
        (outage.is_node_offline() && !may_run_recovery_commands(outage, view))
            .then(|| message!("there is no longer any evidence that {} is off", outage.node))
    }
}

/// Names the guests with the same loss together, the greatest loss first.
fn describe_data_loss(guests: &[&GuestRestore], outage: &Outage) -> Message {
    let mut losses = BTreeMap::<_, Vec<&str>>::new();
    for restore in guests {
        let GuestRestore { recovery_info, restore_plan: plan, .. } = restore;
        let failed_at = restore.failure_time(outage.since);
        let age = match plan.data {
            DataState::Whole => None,
            DataState::AsOf(copied) => Some(Period::rounded_up_to_minutes(age_at(failed_at, copied)).0),
            DataState::Unknown => Some(Duration::MAX),
        };
        let lost: Vec<_> = plan.unrecovered_disks.iter().filter(|key| !plan.intact_at_home.contains(key)).collect();
        if age.is_some() || !lost.is_empty() {
            losses.entry((age, lost)).or_default().push(&recovery_info.name);
        }
    }

    if losses.is_empty() {
        return message!("No data on their disks is lost.");
    }

    let sentences = losses.into_iter().rev().map(|((age, disks), names)| {
        let recent = age.map(|age| {
            if age == Duration::MAX {
                message!("everything since a backup of unknown age")
            } else {
                message!("up to {} of data", Period(age))
            }
        });
        let disks = (!disks.is_empty()).then(|| message!("all of {}", format_list(disks)));
        let verb = if names.len() == 1 { "loses" } else { "lose" };
        message!("{} {verb} {}. ", format_list(names), recent.into_iter().chain(disks).join_messages(", and "))
    });
    sentences.collect::<Message>() + "The old disks stay untouched."
}

/// The instructions that concern the whole plan.
pub(crate) fn approval_instructions(
    approval: &RecoveryApprovalView,
    outage: &Outage,
    view: &DecisionView,
) -> Vec<RecoveryInstruction> {
    let node = &outage.node;
    let mut all = Vec::new();

    if let Some(why) = &approval.held_back {
        all.push(RecoveryInstruction::new(message!("pitlane begins no approved guest at the moment: {why}."), []));
    } else if outage.lines.iter().any(|restore| restore.execution.is_queued()) {
        let text = "pitlane is bringing the approved guests back. To stop before the next one:";
        all.push(
            RecoveryInstruction::suggesting(text, [message!("[pitlane recovery stop {node}]")])
                .with_action(RecoveryAction::Stop { node: node.clone() }),
        );
    }

    if let Some(offer) = &approval.offer {
        let begins = if outage.response.was_begun() {
            String::new()
        } else {
            format!(" Approving {}.", view.rules.site_features().describe_recovery_start())
        };
        let second = offer.first_approver.as_ref().map(|by| format!(" {by} has approved; a second person has to."));
        let consequences = std::iter::once(&offer.data_loss).chain(&offer.warnings);
        let ran =
            outage.guests_that_ran().filter(|restore| offer.guests.contains(&restore.recovery_info.guest)).count();
        let text = message!(
            "pitlane can {}. {}{begins}{} To approve:",
            Outage::describe_recovery_of(ran, offer.guests.len() - ran),
            consequences.join_messages(" "),
            second.unwrap_or_default()
        );
        let command = message!("[pitlane recovery approve {node} --plan {}]", offer.hash.short_form());
        all.push(
            RecoveryInstruction::suggesting(text, [command])
                .with_action(RecoveryAction::Approve { node: node.clone() }),
        );
    }

    // The instruction before these says how to confirm that the node is off.
    let lacks_evidence = outage.is_node_offline() && !may_run_recovery_commands(outage, view);
    if !lacks_evidence && let Some(why) = &approval.why_no_offer {
        all.push(RecoveryInstruction::new(message!("The plan cannot be approved yet: {why}."), []));
    }
    all
}

/// Completes the lines of the stored outage with this index.
pub(crate) fn add_execution_to_lines(lines: &mut [GuestRestoreView], outage_index: usize, facts: &RecoveryFacts) {
    let outages = &facts.view.state.outages;
    let outage = &outages[outage_index];
    let mut waits = find_waits(outages, facts);
    let is_held = why_held_back(outage, facts).is_some();
    let is_approvable = ensure_approvable(outage, facts).is_ok();
    let times = forecast_recovery(outage, &outages[..outage_index], facts.view.now, facts);

    for (index, (line, restore)) in lines.iter_mut().zip(&outage.lines).enumerate() {
        if restore.progress.is_open()
            && let Some(target) = failed_target(restore, outage, facts.view)
        {
            let why = message!("its target {target} has failed too; go on with [pitlane recovery {target}]");
            line.execution = Some(GuestExecutionView::NeedsPerson { why });
            line.state = GuestRestoreState::NoWay;
            line.todo = None;
            line.back_at = None;
            continue;
        }

        let wait = waits.remove(&(outage_index, index)).flatten();
        line.execution = describe_execution(restore, outage, wait, facts);

        // No commands are printed for a job that the gate holds back.
        let is_silent = |node: &NodeName| {
            has_been_silent_for_long(node, outage, facts.view.now)
                && find_held_guests(node, outage, facts.view).is_empty()
        };
        match &line.execution {
            Some(GuestExecutionView::Running { node, .. }) if !is_silent(node) => {
                line.state = if line.state.is_open() { GuestRestoreState::UnderWay } else { line.state };
                line.todo = None;
            }
            Some(GuestExecutionView::Finished { .. }) => line.todo = None,
            Some(GuestExecutionView::Queued { .. })
                if !is_held && !nodes_for_recovery(restore, outage).any(is_silent) =>
            {
                line.state = GuestRestoreState::Waits;
                line.todo = None;
            }
            Some(GuestExecutionView::Failed { .. }) => {
                line.state = GuestRestoreState::NoWay;
                if needs_put_back(restore, outage) && can_put_back(restore, outage, facts.view) {
                    line.todo = None;
                }
            }
            // With a dead storage, the commands and their times are withheld until the approval begins the recovery.
            Some(GuestExecutionView::Offered) if is_approvable => line.back_at = times.get(&line.guest).copied(),
            _ => {}
        }

        if restore.execution.parked.is_some() && !outage.affects_guest(&restore.recovery_info) {
            let node = &outage.node;
            line.notes = match restore.progress.result() {
                None if restore.recovery_info.was_running => {
                    vec![message!("its own disks on {node} are newer, so pitlane starts it there instead")]
                }
                None | Some(RestoreResult::Skipped) => {
                    vec![message!("pitlane puts its own file back on {node}, and does not start it")]
                }
                Some(_) => Vec::new(),
            };
        }
        if restore.execution.run.is_none()
            && let Some(parked) = &restore.execution.parked
        {
            line.notes.push(message!(
                "its own file is parked on {}, with the suffix parked-{}",
                parked.node,
                parked.suffix
            ));
        }
    }
}

fn describe_execution(
    restore: &GuestRestore,
    outage: &Outage,
    wait: Option<String>,
    facts: &RecoveryFacts,
) -> Option<GuestExecutionView> {
    let execution = &restore.execution;
    if let Some(JobFailure { node, at, step, cause, lines, .. }) = execution.failure.clone() {
        let next_data = find_data_of_next_copy(restore, outage, facts);
        let has_next_copy = next_data.is_some();
        let next_copy_at = if let Some(DataState::AsOf(at)) = next_data { Some(at) } else { None };
        let lacks_room = find_full_target(restore, facts).is_some();
        return Some(GuestExecutionView::Failed {
            node,
            at,
            step,
            cause,
            lines,
            has_next_copy,
            next_copy_at,
            lacks_room,
        });
    } else if let Some(run) = &execution.run {
        // The job of a failed target stays stored for a while after another recovery has brought the guest back.
        if restore.recovered_at().is_some() && reported_status(run, facts.view).is_none() {
            return None;
        }
        let hold = why_job_is_held(restore, outage, facts.view);
        return Some(describe_run(run, hold, facts));
    } else if !restore.progress.is_open() {
        return None;
    } else if let Some(at) = execution.finished_at {
        return Some(GuestExecutionView::Finished { at });
    } else if execution.is_queued() {
        let usual = if why_held_back(outage, facts).is_some() { "pitlane to go on" } else { "the next poll" };
        return Some(GuestExecutionView::Queued { waits_for: wait.unwrap_or_else(|| usual.to_owned()) });
    } else if is_waiting_for_backups(restore, outage, facts) || why_script_is_not_used(facts.view).is_some() {
        return None;
    }

    match who_recovers(restore, outage, facts) {
        RecoveredBy::Script => Some(GuestExecutionView::Offered),
        RecoveredBy::Person(why) => Some(GuestExecutionView::NeedsPerson { why: why.into() }),
        RecoveredBy::Others => None,
    }
}

fn describe_run(run: &JobRun, hold: Option<Wait>, facts: &RecoveryFacts) -> GuestExecutionView {
    let status = reported_status(run, facts.view);
    let is_restoring = matches!(run.remaining_steps().next(), Some(RestoreStep::Restore { .. }));
    let step = match run.purpose {
        _ if run.steps_done.is_none() => "starting its job",
        JobPurpose::Recover => run.describe_step(),
        JobPurpose::PutFileBack => "putting the configuration file back",
    };
    let is_old = run.steps_done.is_some() && status.is_none();
    GuestExecutionView::Running {
        node: run.current.node.clone(),
        since: run.since,
        step: match hold {
            Some(wait) => format!("waiting ({wait}) to start its job"),
            None => format!("{}{step}", if is_old { "last seen " } else { "" }),
        },
        steps_done: run.earlier_steps + run.steps_done.unwrap_or(0),
        steps: run.earlier_steps + run.jobs().map(|job| job.steps.len()).sum::<usize>(),
        percent: if is_restoring { status.and_then(|status| status.percent) } else { None },
    }
}

/// Whether the guest would be planned with another backup or replica if its present one were marked as failed.
pub(super) fn has_next_copy(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> bool {
    find_data_of_next_copy(restore, outage, facts).is_some()
}

fn find_data_of_next_copy(restore: &GuestRestore, outage: &Outage, facts: &RecoveryFacts) -> Option<DataState> {
    let present = restore.restore_plan.attempt_id()?;
    let has_outside_cause = restore.execution.failure.as_ref().is_some_and(|failure| failure.outside_cause.is_some());
    let are_own_disks_sound = restore.restore_plan.way == RestoreMethod::Move && has_outside_cause;
    // If the job failed for an outside cause, such as a lack of room, an older copy would only lose data.
    if are_own_disks_sound || find_full_target(restore, facts).is_some() {
        return None;
    }
    let mut without = restore.clone();
    without.failed.record(Some(FailedAttempt::Source(present.to_owned())));
    let next = preview_next_plan(&without, outage, facts);
    // An older backup is no way around a storage that does not answer.
    if has_outside_cause
        && let RestoreMethod::Restore { from, .. } = &restore.restore_plan.way
        && matches!(&next.way, RestoreMethod::Restore { from: next_from, .. } if next_from == from)
    {
        return None;
    }
    next.attempt_id().is_some_and(|next| !without.failed.is_avoided(next)).then_some(next.data)
}
