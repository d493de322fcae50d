//! A round as people see it: one line for all, and one for each node.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::waiting::{Waiting, is_stuck};
use super::{
    NodePlan, NodeStanding, Round, RoundEnd, RoundEnding, RoundFile, RoundNode, RoundPlan, RoundRules,
};
use crate::case::{Case, Phase};
use crate::ids::{CaseId, NodeName, PlanHash};
use crate::plain::one_line;
use crate::record::Record as _;
use crate::report::Line;
use crate::time::{Time, to_the_second};
use crate::wait::Wait;
use crate::words::{count, list, upper};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoundView {
    /// Tells rounds of one name apart.
    pub id: String,
    pub file: RoundFile,
    pub started_at: Time,
    /// `december: 3 of 6 done, next window …, over by about …`
    pub line: String,
    /// `None` where that depends on a person.
    pub over_by: Option<Time>,
    pub end: Option<RoundEnd>,
    pub halted: bool,
    pub needs_a_person: bool,
    pub waits_for: Option<String>,
    pub remedy: Option<String>,
    pub plan: Option<RoundPlan>,
    /// The plan waits for an approval.
    pub to_approve: Option<PlanHash>,
    pub nodes: Vec<NodeProgress>,
    pub story: Vec<Line>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProgress {
    pub node: NodeName,
    /// `waits`, `draining`, `working`, `soaking`, `returning`, `stuck`, `done`, `skipped`, or `left` by a round that ended early.
    pub state: String,
    pub text: String,
    pub case: Option<CaseId>,
    /// The end of the output of a job that failed.
    pub lines: Vec<String>,
}

impl RoundView {
    /// `cases`: the open ones.
    pub fn of(round: &Round, cases: &[Case], rules: &RoundRules, now: Time) -> Self {
        let runs = round.end.is_none();
        let case = round.own_case(cases);
        let Waiting { what, remedy, needs_a_person } = Waiting::of(round, case, cases);
        // Planned work ends by itself, and a first plan is forecast as if it were approved now.
        let has_an_end = match round.wait {
            Some(Wait::PlannedWorkFirst { .. }) => true,
            Some(Wait::RoundApproval { .. }) => round.approved.is_none(),
            _ => !needs_a_person,
        };
        let known = round.plan().is_some() && round.stop.is_none() && has_an_end;
        let calendar = rules.calendar(&round.file).ok().filter(|_| runs && known);
        let over_by = calendar.and_then(|calendar| round.over_by(calendar, cases, now));
        let progress = |node: &RoundNode| progress(node, case.filter(|case| case.node == node.node), runs);
        Self {
            id: round.key(),
            file: round.file.clone(),
            started_at: round.started_at,
            line: line(round, needs_a_person, over_by),
            over_by,
            end: round.end.clone(),
            halted: round.halt.is_some(),
            needs_a_person,
            waits_for: what,
            remedy,
            plan: round.plan().cloned(),
            to_approve: round.offer.as_ref().filter(|_| runs).map(|plan| plan.hash(&round.file)),
            nodes: round.nodes.iter().map(progress).collect(),
            story: round.story.clone(),
        }
    }

    pub fn is_refused(&self) -> bool {
        self.end.as_ref().is_some_and(|end| end.how == RoundEnding::Refused)
    }
}

fn line(round: &Round, needs_a_person: bool, over_by: Option<Time>) -> String {
    let (done, all) = (round.done_at().len(), round.nodes.len());
    let skipped = all - done - round.waiting().count();
    let state = match (round.end.as_ref().map(|end| end.how), &round.wait) {
        (Some(RoundEnding::Refused), _) => return format!("{}: refused, nothing was touched", round.name()),
        (Some(RoundEnding::Finished), _) => Some("finished".to_owned()),
        (Some(RoundEnding::Stopped), _) => Some("stopped".to_owned()),
        _ if round.stop.is_some() => Some("stops after this node".to_owned()),
        _ if round.halt.is_some() => Some("halted".to_owned()),
        _ if round.plan().is_none() => Some("is being planned".to_owned()),
        (_, Some(Wait::RoundApproval { .. })) => Some("waits for an approval".to_owned()),
        (_, Some(Wait::OutsideWindow { shut })) => {
            shut.opens.as_ref().map(|opens| format!("next window {}", to_the_second(opens.at)))
        }
        (_, Some(Wait::PlannedWorkFirst { node, begins, .. })) => {
            Some(format!("needs a person or waits for the work on {node} at {}", to_the_second(*begins)))
        }
        (_, Some(Wait::OtherCaseFirst { case, node })) if !needs_a_person => {
            Some(format!("waits for case {case} of {node}"))
        }
        _ => needs_a_person.then(|| "needs a person".to_owned()),
    };
    let parts = [
        Some(format!("{}: {done} of {all} done", round.name())),
        (skipped > 0).then(|| format!("{skipped} skipped")),
        state,
        over_by.map(|at| format!("over by about {}", to_the_second(at))),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn progress(node: &RoundNode, case: Option<&Case>, round_runs: bool) -> NodeProgress {
    let result = case.and_then(|case| case.work.as_ref()).map_or(&node.result, |work| &work.result);
    let wait = case.and_then(|case| case.wait.as_ref()).map(Wait::to_string).unwrap_or_default();
    let (state, text) = match (case.map(|case| &case.phase), &node.state) {
        (Some(Phase::Confirming { .. } | Phase::Preparing { .. }), _) => ("waits", wait),
        _ if case.is_some_and(is_stuck) => ("stuck", wait),
        (Some(Phase::Draining { .. }), _) => ("draining", wait),
        (Some(Phase::Proving { .. }), _) => ("soaking", format!("{}; {wait}", result.in_words())),
        (Some(Phase::GivingBack { .. }), _) => ("returning", wait),
        (Some(_), _) => ("working", wait),
        (None, NodeStanding::Done { .. }) => ("done", result.in_words()),
        (None, NodeStanding::Skipped { why }) => ("skipped", why.clone()),
        (None, NodeStanding::Waiting) => {
            let text = result.failure.clone().or_else(|| node.plan.as_ref().map(NodePlan::in_words));
            (if round_runs { "waits" } else { "left" }, text.unwrap_or_default())
        }
    };
    let (state, case, lines) = (state.to_owned(), node.cases.last().copied(), result.lines.clone());
    NodeProgress { node: node.node.clone(), state, text, case, lines }
}

/// With the plan while that is to be read.
impl fmt::Display for RoundView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.line)?;
        let width = self.nodes.iter().map(|line| line.node.0.len()).max().unwrap_or(0);
        for NodeProgress { node, state, text, lines, .. } in &self.nodes {
            writeln!(f, "  {node:width$}  {state:9}  {}", one_line(text))?;
            lines.iter().try_for_each(|line| writeln!(f, "    | {}", one_line(line)))?;
        }
        if let Some(plan) = self.plan.as_ref().filter(|_| self.to_approve.is_some() || self.is_refused()) {
            write_plan(f, plan)?;
        }
        self.waits_for.iter().try_for_each(|wait| writeln!(f, "Waiting: {}.", one_line(wait)))?;
        self.remedy.iter().try_for_each(|remedy| writeln!(f, "To do: {}", one_line(remedy)))
    }
}

fn write_plan(f: &mut fmt::Formatter<'_>, plan: &RoundPlan) -> fmt::Result {
    if !plan.packages.is_empty() {
        writeln!(f, "{}:", count(plan.packages.len(), "package"))?;
    }
    for (name, version) in &plan.packages {
        writeln!(f, "  {}", one_line(&format!("{name} {version}")))?;
    }
    if !plan.removals.is_empty() {
        writeln!(f, "Removed: {}.", one_line(&list(&plan.removals)))?;
    }
    plan.script.iter().try_for_each(|hash| writeln!(f, "The script has the SHA-256 {}.", one_line(hash)))?;
    writeln!(f, "{}.", upper(&plan.downtime.in_words()))?;
    plan.warnings.iter().try_for_each(|text| writeln!(f, "Warning: {}.", one_line(text)))?;
    plan.refusals.iter().try_for_each(|text| writeln!(f, "Refused: {}.", one_line(text)))
}
