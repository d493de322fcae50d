//! What a check may look at, and how it answers.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::owed::Owed;
use pitlane_model::seen::Seen;
use pitlane_model::time::{Period, age};
use pitlane_model::verdict::{Answer, Check, CheckName};
use pitlane_model::wait::Wait;

use crate::plan::Planned;
use crate::view::View;

/// What a check may look at.
pub(super) struct Question<'a> {
    pub node: &'a NodeName,
    /// The case that asks, if there is one: what it holds itself is not in its way.
    pub case: Option<&'a Case>,
    pub view: &'a View<'a>,
    /// The plan as it would be now. Several checks read different things from it.
    pub planned: Result<Planned, Wait>,
}

/// The answer of one check, before it has a name and an age.
pub(super) struct CheckResult {
    reading: String,
    pub reasons: Vec<Wait>,
    warnings: Vec<Wait>,
}

impl CheckResult {
    pub fn new(reading: impl Into<String>) -> Self {
        Self { reading: reading.into(), reasons: Vec::new(), warnings: Vec::new() }
    }

    pub fn block(&mut self, reason: Wait) {
        self.reasons.push(reason);
    }

    pub fn warn(&mut self, reason: Wait) {
        self.warnings.push(reason);
    }
}

impl Question<'_> {
    /// Puts a name and an age to what was found; what could not be seen becomes "unknown".
    pub fn answer<T>(&self, name: CheckName, source: &Seen<T>, result: Result<CheckResult, Wait>) -> Check {
        let age = source.at().map(|at| Period(Duration::from_secs(age(self.view.now, at).as_secs())));
        match result {
            Err(wait) => {
                // Seen clearly, and a no: nothing of it is unknown.
                let seen = matches!(wait, Wait::HostSplit { .. });
                let answer = if seen { Answer::Block } else { Answer::Unknown };
                Check { name, answer, reading: wait.to_string(), age, reasons: vec![wait] }
            }
            Ok(CheckResult { reading, reasons, .. }) if !reasons.is_empty() => {
                Check { name, answer: Answer::Block, reading, age, reasons }
            }
            Ok(CheckResult { reading, warnings, .. }) if !warnings.is_empty() => {
                Check { name, answer: Answer::Warn, reading, age, reasons: warnings }
            }
            Ok(CheckResult { reading, .. }) => {
                Check { name, answer: Answer::Pass, reading, age, reasons: Vec::new() }
            }
        }
    }

    /// Declared absent. `reading` says by what it is confirmed.
    pub fn not_applicable(&self, name: CheckName, reading: &str) -> Check {
        Check {
            name,
            answer: Answer::NotApplicable,
            reading: reading.to_owned(),
            age: None,
            reasons: Vec::new(),
        }
    }

    /// What pitlane holds of the node, also where the question is not its case's.
    pub fn owed(&self) -> impl Iterator<Item = &Owed> {
        let stored = self.view.state.cases.iter().filter(|case| &case.node == self.node);
        self.case.into_iter().chain(stored).map(|case| &case.owed)
    }

    pub fn planned(&self) -> Result<&Planned, Wait> {
        self.planned.as_ref().map_err(Wait::clone)
    }
}
