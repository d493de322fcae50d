//! The pause that operators set by command or on a page. The kill file is observed instead of stored.

use serde::{Deserialize, Serialize};

use crate::ids::Person;
use crate::message::{JoinMessages, Message, message};
use crate::revision::{FactTopic, SubjectFacts};
use crate::text::sanitize::join_into_one_line;
use crate::text::words::format_reason_as_suffix;
use crate::time::Time;

/// A script may pause again and again. The first pause and the newest others are kept.
const LATER_PAUSES_MAX: usize = 20;

/// The first pause in force, and those that were added to it. Resuming ends them all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperatorPause {
    pub by: Person,
    pub at: Time,
    pub reason: String,
    /// Oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub later: Vec<PauseReason>,
}

/// Who paused, when and why.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PauseReason {
    pub by: Person,
    pub at: Time,
    pub reason: String,
}

impl OperatorPause {
    pub fn new(by: Person, at: Time, reason: impl Into<String>) -> Self {
        Self { by, at, reason: reason.into(), later: Vec::new() }
    }

    /// Adds a pause beside those in force, if any.
    pub fn add_to(in_force: Option<Self>, added: PauseReason) -> Self {
        let Some(mut pause) = in_force else { return Self::new(added.by, added.at, added.reason) };
        pause.later.retain(|earlier| (&earlier.by, &earlier.reason) != (&added.by, &added.reason));
        pause.later.push(added);
        pause.later.drain(..pause.later.len().saturating_sub(LATER_PAUSES_MAX));
        pause
    }

    /// Every pause in force, oldest first.
    pub fn list_reasons(&self) -> Vec<PauseReason> {
        let first = PauseReason { by: self.by.clone(), at: self.at, reason: self.reason.clone() };
        [first].into_iter().chain(self.later.iter().cloned()).collect()
    }

    /// What a request to resume depends on.
    pub fn facts_of(in_force: Option<&Self>) -> SubjectFacts {
        let description = match in_force {
            Some(pause) => pause.list_reasons().iter().rev().map(PauseReason::describe).join_messages("; "),
            None => message!("pitlane was resumed"),
        };
        SubjectFacts::new("the pause").with_fact(FactTopic::Halts, &in_force, description)
    }
}

impl PauseReason {
    pub fn describe(&self) -> Message {
        message!("{} paused at {}{}", self.by, self.at, format_reason_as_suffix(&join_into_one_line(&self.reason)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pause_by(in_force: Option<OperatorPause>, by: &str, second: i64, reason: &str) -> OperatorPause {
        let at = Time::from_second(second).expect("a time");
        OperatorPause::add_to(in_force, PauseReason { by: by.into(), at, reason: reason.to_owned() })
    }

    #[test]
    fn a_script_that_repeats_its_pause_displaces_no_other() {
        let mut pause = pause_by(Some(pause_by(None, "day", 0, "lunch")), "night", 1, "move nothing");
        for second in 2..100 {
            pause = pause_by(Some(pause), "script", second, "backup");
        }
        let reasons: Vec<_> = pause.list_reasons().into_iter().map(|one| one.reason).collect();
        assert_eq!(reasons, ["lunch", "move nothing", "backup"]);
    }
}
