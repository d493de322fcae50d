//! The facts about a round that operators' decisions depend on.

use super::{Round, RoundHalt, RoundNode, RoundNodeState};
use crate::message::{Message, message};
use crate::record::Record as _;
use crate::revision::{FactTopic, SubjectFacts};
use crate::text::words::format_count;

impl Round {
    pub fn facts(&self) -> SubjectFacts {
        let begins = self.date.map(|date| date.begins);
        let timing = begins.map_or_else(|| message!("it waits for no date"), |at| message!("it begins at {at}"));
        let is_approved = self.plan.was_approved();
        let approval = if is_approved { "its plan is approved" } else { "its plan is not approved" };
        let is_stopping = self.status.is_stopping();
        let phase = if is_stopping { "it is stopping" } else { "it is not stopping" };
        let facts = SubjectFacts::new(message!("rolling update {}", self.name()))
            .with_fact(FactTopic::Identity, &self.key(), message!("it is a new one, started at {}", self.started_at))
            .with_fact(FactTopic::Phase, &is_stopping, phase)
            .with_fact(FactTopic::Timing, &begins, timing)
            .with_fact(FactTopic::Approval, &is_approved, approval)
            .with_fact(FactTopic::Halts, &self.status.halts(), self.describe_halts())
            .with_last_decision(self.last_decision.as_ref());
        self.nodes.iter().fold(facts, |facts, entry| self.add_fact_of_node(facts, entry))
    }

    fn describe_halts(&self) -> Message {
        match self.status.halts() {
            [] => message!("it is not halted"),
            halts => RoundHalt::describe_all(halts.iter().rev()),
        }
    }

    /// The node's halt is part of its fact, because `again` and `skip` lift it.
    fn add_fact_of_node(&self, facts: SubjectFacts, entry: &RoundNode) -> SubjectFacts {
        let node = &entry.node;
        let halt = self.status.halt_of_node(node);
        let state = match &entry.state {
            RoundNodeState::Waiting => message!("{node} is not updated yet"),
            RoundNodeState::Done { .. } => message!("{node} is updated"),
            RoundNodeState::Skipped { why } => message!("{node} is skipped: {why:stored}"),
        };
        let retries = match entry.retries {
            0 => Message::new(),
            count => message!(", and was tried again {}", format_count(count, "time")),
        };
        let failure = halt.map(|halt| message!(": {}", halt.describe())).unwrap_or_default();
        let value = (node, std::mem::discriminant(&entry.state), entry.retries, halt);
        facts.with_fact(FactTopic::Node(node.clone()), &value, message!("{state}{retries}{failure}"))
    }
}
