//! Requests about when work begins: on a date, without waiting for customers' answers, or immediately in an emergency.

use std::collections::BTreeSet;

use pitlane_model::case::schedule::{WorkDate, WorkDateOutcome, WorkTiming};
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{Person, PolicyName};
use pitlane_model::journal::CustomerEvent;
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::rules::MANUAL_POLICY;
use pitlane_model::time::{Period, Time, age_at, format_in_days, time_after};
use pitlane_model::wait::{CustomerWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::{confirming_policy, withdraw_approval_of_old_date};
use crate::features::preflight::policy_of_manual_drain;
use crate::rules::planned_work::{MAX_LEAD_TIME, is_emergency};
use crate::view::{DecisionView, Reading};

const MAX_WORK_DURATION: Period = Period::hours(30 * 24);

/// Validates a requested date. `case` is the node's open case, if any.
///
/// # Errors
/// The work has begun, or cannot take place at that time or with that duration.
pub(super) fn validate_work_date(
    start_time: Time,
    duration: Option<Period>,
    case: Option<&Case>,
    view: &DecisionView,
) -> Result<WorkDate, Message> {
    if let Some(Case { id, node, .. }) = case.filter(|case| !is_work_unstarted(case)) {
        return Err(message!("the work on {node} has begun; [pitlane show {id}] tells how far it is"));
    }

    let name = case.map_or_else(|| PolicyName::from(MANUAL_POLICY), |case| policy_of_manual_drain(case, view));
    let policy = view
        .rules
        .find_policy(&name)
        .ok_or_else(|| message!("there is no policy {name}; put policies/{name}.yaml back"))?;

    let before = case.and_then(|case| case.schedule.date).map(|date| Period(age_at(date.ends, date.begins)));
    let requested = duration.or(before);
    let duration = requested.unwrap_or(policy.respond.time_box);
    let soak = policy.prove.soak;
    let at = start_time;

    let mut wrong = Vec::new();
    if start_time <= view.now {
        wrong.push(message!("{at} has passed; name a later time"));
    }
    if age_at(start_time, view.now) > MAX_LEAD_TIME.0 {
        wrong.push(message!("{at} is more than {} away; name an earlier time", format_in_days(MAX_LEAD_TIME)));
    }
    if requested.is_none() && duration <= soak {
        wrong.push(message!("policy {name} has a soak of {soak}, and the work must last longer; add --for DURATION"));
    } else if duration <= soak || duration > MAX_WORK_DURATION {
        let most = format_in_days(MAX_WORK_DURATION);
        wrong.push(message!("it cannot last {duration}; give it more than the soak of {soak}, and at most {most}"));
    }
    if let Some(calendar) =
        policy.respond.when.as_ref().filter(|when| when.next_opening(start_time) != Some(start_time))
    {
        let opens = calendar
            .next_opening(start_time)
            .map(|opens| message!(", such as {}", calendar.local_moment(opens).to_calendar_time()));
        wrong.push(message!(
            "{} is closed at {at}; name a time when it is open{}",
            calendar.name,
            opens.unwrap_or_default()
        ));
    }

    if wrong.is_empty() {
        Ok(WorkDate { begins: start_time, ends: time_after(start_time, duration.0) })
    } else {
        Err(wrong.iter().join_messages(". Also: "))
    }
}

/// Checks that a drain may begin immediately.
///
/// # Errors
/// The node's case is scheduled for a date.
pub(super) fn ensure_not_scheduled(case: Option<&Case>) -> Result<(), Message> {
    let Some((Case { id, node, .. }, date)) = case.and_then(|case| Some((case, case.schedule.pending_date()?))) else {
        return Ok(());
    };
    let at = date.begins;
    Err(message!("case {id} is planned for {at}; --at TIME moves it. To begin at once: [pitlane drain {node} --now]"))
}

pub(super) fn set_work_date(context: &mut CaseContext, operator: Person, date: WorkDate, reason: &str) {
    let confirmed_faults = confirmed_faults_of_case(&context.case, context.view);

    // Setting the first date drops an earlier approval. Approving scheduled work sends letters to customers, and the
    // earlier approver had not seen those letters.
    let schedule = &mut context.case.schedule;
    if schedule.date.is_none()
        && let Phase::Preparing { approval, shown, .. } = &mut context.case.phase
    {
        *approval = None;
        *shown = None;
        schedule.timing_changes.count_first_date(date.begins);
    }

    match schedule.set_date(date, confirmed_faults) {
        WorkDateOutcome::Scheduled => {
            context.record_event(CustomerEvent::Scheduled {
                by: operator,
                begins: date.begins,
                ends: date.ends,
                reason: reason.to_owned(),
            });
        }
        WorkDateOutcome::FaultsCanWait => {
            context.record_event(CustomerEvent::FaultCanWait { by: operator });
        }
        WorkDateOutcome::Unchanged => {}
    }
}

fn confirmed_faults_of_case(case: &Case, view: &DecisionView) -> BTreeSet<FaultKey> {
    let mut confirmed = BTreeSet::new();
    for key in &case.faults {
        let fault = view.find_fault(key).if_known("the fault counts as new later").flatten();
        if fault.is_some_and(|fault| confirming_policy(fault, view).is_some()) {
            confirmed.insert(key.clone());
        }
    }
    confirmed
}

/// Lets a case begin without the customers' answers or, in an emergency, immediately.
///
/// # Errors
/// The case is not waiting for a date or an answer, or `reason` is empty.
pub(super) fn proceed_without_waiting(
    context: &mut CaseContext,
    operator: Person,
    reason: &str,
    as_emergency: bool,
) -> Result<(), Message> {
    let id = context.case.id;
    if !matches!(context.case.phase, Phase::Preparing { .. }) {
        return Err(message!("case {id} waits for no date or answer; [pitlane show {id}] tells how far it is"));
    }
    if reason.trim().is_empty() {
        return Err(message!("a reason is needed: [pitlane proceed {id} --reason TEXT]"));
    }

    if as_emergency {
        begin_as_emergency(context, operator, reason.to_owned());
        return Ok(());
    }
    proceed_without_answers(context, operator, reason.to_owned())
}

fn begin_as_emergency(context: &mut CaseContext, operator: Person, reason: String) {
    let was_emergency = match context.case.schedule.timing() {
        WorkTiming::OnDate => false,
        WorkTiming::Emergency => true,
        // A case that an alarm has opened is an emergency without being declared one.
        WorkTiming::WhenReady => is_emergency(&context.case),
    };
    if !was_emergency {
        withdraw_approval_of_old_date(context);
    }

    context.case.schedule.declare_emergency();
    context.record_event(if context.view.rules.site_features().has_audience() {
        CustomerEvent::Emergency { by: operator, reason }
    } else {
        CustomerEvent::BeginsEarly { by: operator, reason }
    });

    // A faulty node needs a technician, so it is taken out of its round.
    if !context.case.faults.is_empty() {
        context.case.work = None;
    }
}

fn proceed_without_answers(context: &mut CaseContext, operator: Person, reason: String) -> Result<(), Message> {
    let id = context.case.id;
    let has_customers = context.view.rules.customers.is_some();
    let may_wait_for_answers = has_customers && context.case.schedule.approval_for_date.is_some();
    if !may_wait_for_answers {
        let advice = if has_customers || context.case.schedule.timing() == WorkTiming::OnDate {
            message!("if the work cannot wait: {}", context.case.command_to_begin_at_once())
        } else {
            message!("see [pitlane show {id}]")
        };
        return Err(message!("case {id} waits for no answer; {advice}"));
    }

    let unowned_guests = match &context.case.wait {
        Some(Wait::Customer(CustomerWait::OwnerUnknown { guests })) => guests.clone(),
        _ => Vec::new(),
    };
    context.case.schedule.waive_answers(context.view.now, unowned_guests);
    context.record_event(CustomerEvent::AnswersWaived { by: operator, reason });
    Ok(())
}

fn is_work_unstarted(case: &Case) -> bool {
    matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. })
        && case.owed.is_settled()
        && !case.schedule.has_begun()
}
