//! Decides who may approve a plan. If the policy requires two people, the second can be neither the person who
//! requested the drain nor the first approver. A login that might belong to one of them counts as theirs.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::ids::Person;
use pitlane_model::journal::{JournalEvent, PlanEvent};
use pitlane_model::people::{People, PersonMatch};
use pitlane_model::plan::{Plan, PlanApproval};
use pitlane_model::rules::Policy;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::turn::CaseContext;

/// Records a person's approval of the plan that was shown.
///
/// # Errors
/// The approval is for another plan, there is no plan, or a different person must approve.
pub(super) fn approve_plan(context: &mut CaseContext, new_approval: PlanApproval) -> Result<(), String> {
    let id = context.case.id;
    let Phase::Preparing { approval, shown, .. } = &context.case.phase else {
        return Err(format!("case {id} is {}; there is nothing to approve", context.case.phase_label()));
    };
    let Some(shown) = shown else {
        return Err(format!("case {id} has no plan to approve yet; pitlane show {id} says why"));
    };
    shown.verify_starts_with(&new_approval.hash.0).map_err(|why| format!("case {id}: {why}"))?;
    let hash = shown.clone();
    let first = approval.clone().or_else(|| approval_given_in_advance(&context.case, new_approval.at, &hash));
    let wants_two = context.view.case_policy(&context.case).is_ok_and(|policy| policy.respond.second_person);
    let (now, entry) = match first.filter(|first| wants_two && first.hash == hash) {
        None => {
            let entry = JournalEvent::Plan(PlanEvent::Approved { by: new_approval.by.clone(), hash: hash.clone() });
            (PlanApproval { hash, ..new_approval }, entry)
        }
        Some(PlanApproval { second: Some(second), by, .. }) => {
            return Err(format!("case {id}: {by} and {second} have approved that plan already"));
        }
        Some(first) => {
            let besides = excluded_approvers(&context.case, &first);
            ensure_other_person(
                &context.view.rules.people,
                &new_approval.by,
                &besides,
                "asked for it or approved first",
            )
            .map_err(|why| format!("case {id}: {why}"))?;
            let entry = JournalEvent::Plan(PlanEvent::SecondApproval {
                by: new_approval.by.clone(),
                first: first.by.clone(),
                hash,
            });
            (PlanApproval { second: Some(new_approval.by), ..first }, entry)
        }
    };
    if let Phase::Preparing { approval, .. } = &mut context.case.phase {
        *approval = Some(now);
    }
    context.record_event(entry);
    Ok(())
}

/// Returns the approval implied by a request with `--yes`. For scheduled work, that covers only the first plan.
pub(super) fn approval_given_in_advance(
    case: &Case,
    approved_at: pitlane_model::time::Time,
    hash: &pitlane_model::ids::PlanHash,
) -> Option<PlanApproval> {
    match &case.origin {
        CaseOrigin::Person { by, yes: true, .. } if case.schedule.approved.is_none() => {
            Some(PlanApproval { by: by.clone(), at: approved_at, hash: hash.clone(), second: None })
        }
        _ => None,
    }
}

/// Checks that the plan has all the approvals that the policy requires.
pub(super) fn ensure_fully_approved(
    policy: &Policy,
    case: &Case,
    approval: Option<&PlanApproval>,
    plan: &Plan,
) -> Result<(), Wait> {
    let hash = plan.approval_hash();
    match approval {
        None => Err(ApprovalWait::Approval { hash }.into()),
        Some(first) if policy.respond.second_person && first.second.is_none() => {
            Err(ApprovalWait::SecondPerson { hash, besides: excluded_approvers(case, first) }.into())
        }
        Some(_) => Ok(()),
    }
}

/// Returns the people who may not give the second approval.
fn excluded_approvers(case: &Case, first_approval: &PlanApproval) -> BTreeSet<Person> {
    let mut all = BTreeSet::from([first_approval.by.clone()]);
    if let CaseOrigin::Person { by, .. } = &case.origin {
        all.insert(by.clone());
    }
    all
}

/// Checks that `approver` is known to be none of the `excluded` people. `involvement` says what those did.
///
/// # Errors
/// The approver is one of them, or might be.
pub(super) fn ensure_other_person<'a>(
    people: &People,
    approver: &Person,
    excluded: impl IntoIterator<Item = &'a Person>,
    involvement: &str,
) -> Result<(), String> {
    let mut outcome = Ok(());
    for person in excluded {
        match people.compare(person, approver) {
            PersonMatch::Different => {}
            PersonMatch::Same => return Err(format!("a second person has to approve, and {approver} {involvement}")),
            PersonMatch::Unknown => {
                outcome = Err(format!(
                    "a second person has to approve, and {approver} may be the same person as {person}, who {involvement}; \
                     list the accounts of both under http.people, reload, and approve again"
                ));
            }
        }
    }
    outcome
}
