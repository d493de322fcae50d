//! The facts about a case that operators' decisions depend on.

use super::{Case, Phase};
use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::revision::{FactTopic, SubjectFacts};

impl Case {
    pub fn facts(&self) -> SubjectFacts {
        self.add_facts_to(SubjectFacts::new(message!("case {}", self.id)))
    }

    /// What a request to drain the node depends on. `case` is the node's open case, if it has one.
    pub fn facts_of_node(node: &NodeName, case: Option<&Self>) -> SubjectFacts {
        let facts = SubjectFacts::new(message!("the work on {node}"));
        match case {
            Some(case) => case.add_facts_to(facts),
            None => facts.with_fact(FactTopic::Identity, &node, message!("{node} has no open case")),
        }
    }

    fn add_facts_to(&self, facts: SubjectFacts) -> SubjectFacts {
        let Self { id, node, .. } = self;
        let is_cancelled = self.pending_cancellation().is_some();
        let is_reported_done = matches!(self.phase, Phase::HandedOver { claim: Some(_), .. });
        let phase = (self.phase.name(), self.phase.since(), is_cancelled, is_reported_done);
        let cancelled = if is_cancelled { ", and cancelled" } else { "" };
        let done = if is_reported_done { ", and reported as done" } else { "" };
        let is_approved = self.has_approval();
        let approval = if is_approved { "its plan is approved" } else { "its plan is not approved" };
        facts
            .with_fact(FactTopic::Identity, id, message!("{node} has case {id}, see [pitlane show {id}]"))
            .with_fact(
                FactTopic::Phase,
                &phase,
                message!("it is {} since {}{cancelled}{done}", phase.0.label(), phase.1),
            )
            .with_fact(
                FactTopic::Timing,
                &(self.schedule.pending_date(), self.schedule.emergency),
                self.describe_timing(),
            )
            .with_fact(FactTopic::Phase, &self.schedule.undecided_faults, self.describe_undecided_faults())
            .with_fact(FactTopic::Approval, &is_approved, approval)
            .with_last_decision(self.last_decision.as_ref())
    }

    fn has_approval(&self) -> bool {
        match &self.phase {
            Phase::Confirming { .. } => false,
            Phase::Preparing { approval, .. } => approval.is_some() || self.schedule.approval_for_date.is_some(),
            _ => true,
        }
    }

    fn describe_undecided_faults(&self) -> Message {
        match self.schedule.undecided_faults.len() {
            0 => message!("no fault waits for a decision"),
            _ => message!("undecided is {}", crate::text::words::format_list(&self.schedule.undecided_faults)),
        }
    }

    fn describe_timing(&self) -> Message {
        match self.schedule.pending_date() {
            Some(date) => message!("it is planned from {} to {}", date.begins, date.ends),
            None if self.schedule.emergency => message!("it is an emergency, and waits for no date or answer"),
            None => message!("it waits for no date"),
        }
    }
}
