//! Decides whether a person's yes counts, for drains, rolling updates, recoveries, failbacks, power orders and the
//! cluster's stop. Each of them stores the result in its own record.
//!
//! Nothing can be approved in mode observe. If a policy requires two people, the second can be neither the requester nor
//! the first approver. A login that might belong to one of them counts as theirs.

mod rounds;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::fmt;

use pitlane_model::case::{Case, CaseOrigin};
use pitlane_model::ids::{NodeName, Person};
use pitlane_model::people::{People, PersonMatch};
use pitlane_model::rounds::Round;
use pitlane_model::rules::{AutomationMode, MANUAL_POLICY, Policy};
use pitlane_model::time::Period;
pub(crate) use rounds::{approval_from_round, is_approved_by_schedule, standing_approval_of};

use crate::view::DecisionView;

/// How long a power order or a failback waits for its second person.
pub(crate) const SECOND_PERSON_WITHIN: Period = Period::mins(10);

/// Who has to approve one piece of work.
pub(crate) struct ApprovalRule<'a> {
    people: &'a People,
    pub is_observing: bool,
    pub needs_second_person: bool,
    requester: Option<Person>,
    /// What the people who may not approve second have done, for the refusal.
    involvement: &'static str,
    /// How to get rid of a first approval, so that the requester can give it.
    restart_advice: String,
}

/// The people whose yes counts.
pub(crate) enum Approvers {
    FirstOfTwo(Person),
    Complete { by: Person, second: Option<Person> },
}

pub(crate) enum ApprovalRefusal {
    Observing,
    RequesterIsSecond { approver: Person, first: Person, restart_advice: String },
    SamePerson { approver: Person, involvement: &'static str },
    PossiblySamePerson { approver: Person, other: Person, involvement: &'static str },
}

impl<'a> ApprovalRule<'a> {
    pub(crate) fn for_case(case: &Case, view: &DecisionView<'a>) -> Self {
        let requester = match &case.origin {
            CaseOrigin::Person { by, .. } => Some(by.clone()),
            CaseOrigin::Alarm { .. } => None,
        };
        let policy = view.rules.find_policy(&case.policy);
        let Case { id, node, .. } = case;
        let restart_advice = match view.state.round.as_ref().filter(|_| case.belongs_to_round()) {
            Some(round) => describe_round_restart(round),
            None if case.schedule.pending_date().is_some() => {
                format!("move the date with pitlane drain {node} --at TIME")
            }
            None => format!("pitlane cancel {id}, and ask for the drain again"),
        };
        Self { requester, restart_advice, ..Self::from_policy(policy, "asked for it or approved first", view) }
    }

    pub(crate) fn for_round(round: &Round, view: &DecisionView<'a>) -> Self {
        // A schedule is no person, so nobody can be mistaken for it.
        let requester = round.schedule.is_none().then(|| round.by.clone());
        let policy = view.rules.find_policy(&MANUAL_POLICY.into());
        let restart_advice = describe_round_restart(round);
        Self { requester, restart_advice, ..Self::from_policy(policy, "started it or approved first", view) }
    }

    /// The policy `manual` governs what people ask for. The policy of the node's case can demand a second person too.
    pub(crate) fn for_recovery(node: &NodeName, view: &DecisionView<'a>) -> Self {
        let mut rule = Self::from_policy(view.rules.find_policy(&MANUAL_POLICY.into()), "approved first", view);
        let mut cases = view.state.cases.iter().filter(|case| &case.node == node);
        rule.needs_second_person |= cases.any(|case| Self::for_case(case, view).needs_second_person);
        rule
    }

    /// The rule for a power order or a failback.
    pub(crate) fn for_order(node: &NodeName, view: &DecisionView<'a>) -> Self {
        Self { involvement: "gave the first order", ..Self::for_recovery(node, view) }
    }

    pub(crate) fn for_cluster_stop(view: &DecisionView<'a>) -> Self {
        Self::from_policy(view.rules.find_policy(&MANUAL_POLICY.into()), "gave the first order", view)
    }

    fn from_policy(policy: Option<&Policy>, involvement: &'static str, view: &DecisionView<'a>) -> Self {
        let mode = policy.map_or(view.rules.mode, |policy| view.rules.effective_mode(policy));
        Self {
            people: &view.rules.people,
            is_observing: mode == AutomationMode::Observe,
            // A policy that was removed may have required two people.
            needs_second_person: policy.is_none_or(|policy| policy.respond.second_person),
            requester: None,
            involvement,
            restart_advice: String::new(),
        }
    }

    /// Adds the yes of `approver`. `first` is the person who has already approved exactly the same work, if anybody.
    pub(crate) fn approve(&self, first: Option<&Person>, approver: &Person) -> Result<Approvers, ApprovalRefusal> {
        if self.is_observing {
            return Err(ApprovalRefusal::Observing);
        }
        if !self.needs_second_person {
            return Ok(Approvers::Complete { by: approver.clone(), second: None });
        }
        let Some(first) = first else { return Ok(Approvers::FirstOfTwo(approver.clone())) };
        self.ensure_other_person(first, approver)?;
        Ok(Approvers::Complete { by: first.clone(), second: Some(approver.clone()) })
    }

    /// Returns the people who may not give the second approval.
    pub(crate) fn excluded_approvers(&self, first: &Person) -> BTreeSet<Person> {
        self.requester.iter().chain([first]).cloned().collect()
    }

    fn ensure_other_person(&self, first: &Person, approver: &Person) -> Result<(), ApprovalRefusal> {
        let involvement = self.involvement;
        let mut outcome = Ok(());
        for other in self.excluded_approvers(first) {
            let approver = approver.clone();
            match self.people.compare(&other, &approver) {
                PersonMatch::Different => {}
                PersonMatch::Same if matches!(self.people.compare(first, &approver), PersonMatch::Different) => {
                    let restart_advice = self.restart_advice.clone();
                    return Err(ApprovalRefusal::RequesterIsSecond { approver, first: first.clone(), restart_advice });
                }
                PersonMatch::Same => return Err(ApprovalRefusal::SamePerson { approver, involvement }),
                PersonMatch::Unknown => {
                    outcome = Err(ApprovalRefusal::PossiblySamePerson { approver, other, involvement });
                }
            }
        }
        outcome
    }
}

fn describe_round_restart(round: &Round) -> String {
    format!("pitlane cancel {}, and start it again", round.name())
}

impl fmt::Display for ApprovalRefusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Observing => f.write_str(
                "nothing can be approved in mode observe; set mode: approve in the configuration and the policy, \
                 reload, and approve again",
            ),
            Self::RequesterIsSecond { approver, first, restart_advice } => write!(
                f,
                "a second person has to approve, and {approver} asked for it; without a third person, \
                 {restart_advice}; then {approver} approves first and {first} second"
            ),
            Self::SamePerson { approver, involvement } => {
                write!(f, "a second person has to approve, and {approver} {involvement}")
            }
            Self::PossiblySamePerson { approver, other, involvement } => write!(
                f,
                "a second person has to approve, and {approver} may be the same person as {other}, who {involvement}; \
                 list the accounts of both under http.people, reload, and approve again"
            ),
        }
    }
}
