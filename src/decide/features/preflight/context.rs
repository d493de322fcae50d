//! The input and the result of a single check.

use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::message::Message;
use pitlane_model::owed::Owed;
use pitlane_model::seen::Seen;
use pitlane_model::time::{Period, age_at};
use pitlane_model::verdict::{CheckAnswer, CheckName, VerdictCheck};
use pitlane_model::wait::{BackupWait, CephWait, Wait, WarningKind};

use crate::rules::drain_plan::PlanWithProblems;
use crate::view::DecisionView;

/// Everything that a check may read.
pub(super) struct CheckContext<'a> {
    pub node: &'a NodeName,
    /// The case that needs the verdict, if there is one. Its own changes to the cluster, such as noout, do not count
    /// against it.
    pub case: Option<&'a Case>,
    pub view: &'a DecisionView<'a>,
    /// The plan for the current observation, which several checks read.
    pub planned: Result<PlanWithProblems, Wait>,
}

/// What one check found, before it is labelled with the check's name and the age of its data.
pub(super) struct CheckResult {
    reading: Message,
    pub reasons: Vec<Wait>,
    warnings: Vec<Wait>,
    notes: Vec<Wait>,
}

impl CheckResult {
    pub(super) fn new(reading: impl Into<Message>) -> Self {
        Self { reading: reading.into(), reasons: Vec::new(), warnings: Vec::new(), notes: Vec::new() }
    }

    pub(crate) fn add_blocker(&mut self, reason: impl Into<Wait>) {
        self.reasons.push(reason.into());
    }

    /// Adds what follows from the cluster's design or from the policy. The check still passes.
    pub(crate) fn add_note(&mut self, reason: impl Into<Wait>) {
        self.notes.push(reason.into());
    }

    /// Adds something that is worse than designed. Its remedy must name something to do, and its kind says whether it
    /// blocks.
    pub(crate) fn add_warning(&mut self, reason: impl Into<Wait>) {
        let reason = reason.into();
        match reason.warning_kind() {
            WarningKind::Harmless | WarningKind::NeedsPerson => self.warnings.push(reason),
            WarningKind::MustEndFirst => self.reasons.push(reason),
        }
    }
}

impl CheckContext<'_> {
    /// Turns a check's result into a named check with the age of its source. An error becomes "unknown".
    pub(crate) fn finish_check<T>(
        &self,
        name: CheckName,
        source: &Seen<T>,
        result: Result<CheckResult, Wait>,
    ) -> VerdictCheck {
        let age = source.observed_at().map(|at| Period(Duration::from_secs(age_at(self.view.now, at).as_secs())));
        match result {
            Err(wait) => {
                // These prevent a plan, but they are observed facts, so the answer is a refusal and not "unknown".
                let seen = matches!(
                    wait,
                    Wait::Ceph(CephWait::HostSplit { .. } | CephWait::CephUnexpected { .. })
                        | Wait::Backup(BackupWait::ReplicationInterrupted { .. })
                );
                let answer = if seen { CheckAnswer::Block } else { CheckAnswer::Unknown };
                VerdictCheck { name, answer, reading: wait.message(), age, reasons: vec![wait], notes: Vec::new() }
            }
            Ok(CheckResult { reading, reasons, .. }) if !reasons.is_empty() => {
                VerdictCheck { name, answer: CheckAnswer::Block, reading, age, reasons, notes: Vec::new() }
            }
            Ok(CheckResult { reading, warnings, notes, .. }) if !warnings.is_empty() => {
                VerdictCheck { name, answer: CheckAnswer::Warn, reading, age, reasons: warnings, notes }
            }
            Ok(CheckResult { reading, notes, .. }) => {
                VerdictCheck { name, answer: CheckAnswer::Pass, reading, age, reasons: Vec::new(), notes }
            }
        }
    }

    /// A check that does not apply. `reading` says why.
    pub(crate) fn not_applicable_check(&self, name: CheckName, reading: &str) -> VerdictCheck {
        VerdictCheck {
            name,
            answer: CheckAnswer::NotApplicable,
            reading: reading.into(),
            age: None,
            reasons: Vec::new(),
            notes: Vec::new(),
        }
    }

    /// The debts of every case for this node, including cases other than the one being checked.
    pub(crate) fn debts_for_node(&self) -> impl Iterator<Item = &Owed> {
        let stored = self.view.state.cases.iter().filter(|case| &case.node == self.node);
        self.case.into_iter().chain(stored).map(|case| &case.owed)
    }

    pub(crate) fn plan_result(&self) -> Result<&PlanWithProblems, Wait> {
        self.planned.as_ref().map_err(Wait::clone)
    }
}
