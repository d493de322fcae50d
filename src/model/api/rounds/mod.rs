//! A round as operators see it: a summary line, and one line per node.

mod schedule;
mod waiting;

use std::fmt;

pub use schedule::{ComingDate, LastDate, ScheduleSource, ScheduleView};
use serde::{Deserialize, Serialize};
pub use waiting::RoundBlocker;
use waiting::is_case_stuck;

use crate::case::rounds::{WorkResult, WorkStage};
use crate::case::{Case, Phase};
use crate::ids::{CaseId, NodeName, PlanHash};
use crate::message::{JoinMessages, Message, ToMessage, display_as_message, message};
use crate::record::Record as _;
use crate::rounds::{
    NodeSlot, Round, RoundDate, RoundEnd, RoundEnding, RoundHalt, RoundNode, RoundNodePlan, RoundNodeState, RoundPlan,
    SOAK_OF_LATER_NODE,
};
use crate::rules::rounds::{FirstNodes, RoundFile, RoundRules};
use crate::text::sanitize::join_into_one_line;
use crate::text::words::{capitalize_first, format_count, format_list};
use crate::time::{Period, Time};
use crate::timeline::TimelineEntry;
use crate::wait::{BudgetWait, CheckProgress, RoundWait, RoundWaitReason, Wait};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoundView {
    /// Distinguishes rounds with the same name.
    pub id: String,
    pub file: RoundFile,
    /// How long a later node stays empty, if that is less than the file's `soak`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub later_nodes_empty_for: Option<Period>,
    pub started_at: Time,
    /// The summary, such as `december: 3 of 6 done, next window …, over by about …`.
    pub line: Message,
    /// The expected end; `None` if it is unknown, for example because an operator has to act.
    pub over_by: Option<Time>,
    pub end: Option<RoundEnd>,
    pub halted: bool,
    /// The halts in force, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub halts: Vec<RoundHalt>,
    pub needs_a_person: bool,
    pub waits_for: Option<Message>,
    pub remedy: Option<Message>,
    pub plan: Option<RoundPlan>,
    /// The hash of the plan that awaits approval.
    pub to_approve: Option<PlanHash>,
    pub nodes: Vec<NodeProgress>,
    pub story: Vec<TimelineEntry>,
    /// The real times of the finished nodes, and the expected ones of the others if `over_by` is known.
    #[serde(default)]
    pub timeline: Vec<NodeSlot>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub date: Option<RoundDate>,
    /// Why the plan of an upcoming round is refused so far.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<String>,
    /// The name of the schedule that started the round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub schedule: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeProgress {
    pub node: NodeName,
    pub state: NodeProgressState,
    pub text: Message,
    pub case: Option<CaseId>,
    /// The last output lines of a failed job.
    pub lines: Vec<String>,
}

/// How far a round has got with one node. JSON has the published word, `Display` the one for people.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeProgressState {
    #[serde(rename = "waits")]
    Waiting,
    Draining,
    Working,
    Soaking,
    Returning,
    /// The node's case needs an operator.
    Stuck,
    Done,
    Skipped,
    /// The round ended before this node.
    #[serde(rename = "left")]
    NotReached,
}

impl fmt::Display for NodeProgressState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Waiting => "waits",
            Self::Draining => "draining",
            Self::Working => "working",
            Self::Soaking => "verifying",
            Self::Returning => "returning",
            Self::Stuck => "stuck",
            Self::Done => "done",
            Self::Skipped => "skipped",
            Self::NotReached => "not done",
        })
    }
}

impl RoundView {
    /// Builds the operators' view of a round.
    pub fn from_round(round: &Round, open_cases: &[Case], rules: &RoundRules, now: Time) -> Self {
        let runs = !round.status.has_ended();
        let case = round.current_case(open_cases);
        let RoundBlocker { what, remedy, needs_a_person } = RoundBlocker::for_round(round, case, open_cases);
        // No end is forecast while the round needs a person, except that a wait for the first approval is forecast as
        // if the approval came now.
        let has_an_end = match round.wait {
            Some(Wait::Round(RoundWait::RoundApproval { .. })) => !round.plan.was_approved(),
            Some(Wait::Round(RoundWait::RoundWaiting {
                reason: RoundWaitReason::OwnCheck { progress: CheckProgress::Failing { .. }, .. },
                ..
            })) => false,
            _ => !needs_a_person,
        };
        let known = round.latest_plan().is_some() && !round.status.is_stopping() && has_an_end;
        let calendar = rules.calendar_for(&round.file).ok().filter(|_| runs && known);
        let timeline = calendar.and_then(|calendar| round.expected_timeline(calendar, open_cases, now));
        let over_by = timeline.as_ref().map(|slots| round.end_of_timeline(slots, now));
        let forecast = match over_by {
            Some(at) => Some(message!("over by about {}", at)),
            None => calendar.and_then(|_| explain_unknown_end(round, case, open_cases, now)),
        };
        let is_idle_until_date = round.is_upcoming() && round.has_nothing_to_do();
        let progress = |node: &RoundNode| node_progress(node, case.filter(|case| case.node == node.node), runs);
        Self {
            id: round.key(),
            file: round.file.with_soak_filled_in(),
            later_nodes_empty_for: round.file.soak.is_none().then_some(SOAK_OF_LATER_NODE),
            started_at: round.started_at,
            line: summary_line(round, case, needs_a_person, forecast),
            over_by,
            end: round.status.round_end().cloned(),
            halted: round.status.is_halted() && !round.status.is_stopping(),
            halts: round.status.halts().to_vec(),
            needs_a_person,
            waits_for: what,
            remedy,
            plan: round.latest_plan().cloned(),
            to_approve: round
                .plan
                .pending_offer()
                .filter(|_| runs && !is_idle_until_date)
                .map(|offer| offer.plan.approval_hash(&round.file)),
            nodes: round.nodes.iter().map(progress).collect(),
            story: round.journal.clone(),
            timeline: timeline.unwrap_or_else(|| round.finished_slots()),
            date: round.date,
            refusals: round.preparation.refusals.clone(),
            schedule: round.schedule.as_ref().map(|schedule| schedule.name.clone()),
        }
    }

    /// The summary, followed by every halt in force.
    pub fn line_with_halts(&self) -> Message {
        if self.halted {
            message!("{}: {}", self.line, RoundHalt::describe_all(&self.halts))
        } else {
            self.line.clone()
        }
    }

    pub fn is_upcoming(&self) -> bool {
        self.end.is_none() && self.date.is_some_and(|date| !date.is_reached)
    }

    /// The text for the terminal includes the plan while it awaits approval or its date, or if it was refused.
    pub fn shows_plan(&self) -> bool {
        self.to_approve.is_some() || self.is_refused() || self.is_upcoming()
    }

    pub fn is_refused(&self) -> bool {
        self.end.as_ref().is_some_and(|end| end.how == RoundEnding::Refused)
    }
}

/// Names what keeps the end from being forecast, unless the round already says that it waits for it.
fn explain_unknown_end(round: &Round, own_case: Option<&Case>, open_cases: &[Case], now: Time) -> Option<Message> {
    if matches!(round.wait, Some(Wait::Round(RoundWait::OtherCaseFirst { .. }))) {
        return None;
    }
    if let Some(late) = round.find_overdue_node(now) {
        return Some(message!("end unknown, because {} takes much longer than expected", late.node));
    }
    let is_met_too_late = |met| !round.has_begun() && round.date.is_some_and(|date| met > date.begin_by);
    match round.file.after.as_ref().map(|after| &after.cluster).zip(round.preparation.precedent) {
        Some((cluster, crate::rounds::PrecedentOutlook::Unknown)) => {
            return Some(message!("end unknown until cluster {cluster} runs its packages"));
        }
        Some((cluster, crate::rounds::PrecedentOutlook::MetFrom(met))) if is_met_too_late(met) => {
            return Some(message!("will miss its date, because it waits for {cluster} until {}", met));
        }
        _ => {}
    }
    let mut others = open_cases.iter().filter(|case| own_case.is_none_or(|own| own.id != case.id));
    let is_undated = |case: &&Case| {
        if case.has_missed_date() {
            round.remaining_nodes().any(|node| node.node == case.node && !round.may_overtake_case(node, case, now))
        } else {
            case.planned_end(now).is_none() && round.earliest_start(now) == now
        }
    };
    if let Some(case) = others.find(is_undated) {
        return Some(message!("end unknown while case {} of {} is open", case.id, case.node));
    }
    let has_date = |node: &RoundNode| own_case.is_some_and(|own| own.node == node.node && own.schedule.date.is_some());
    let needs_date = |node: &&RoundNode| node.work_began_at.is_none() && !has_date(node) && round.needs_own_date(node);
    let node = round.remaining_nodes().find(needs_date)?;
    Some(message!("end unknown until the work on {} is announced with a date", node.node))
}

/// What a stop means for the node whose turn it is: work that has begun is finished, and a mere drain is undone.
fn describe_stop(case: Option<&Case>) -> Message {
    let Some(case) = case else { return message!("is stopping") };
    let has_work_begun = case.work.as_ref().is_some_and(|work| match work.stage {
        WorkStage::NotBegun => false,
        // Work that is called off before its first job is over too.
        WorkStage::Over => {
            work.result != WorkResult { hypervisor: work.result.hypervisor.clone(), ..WorkResult::default() }
        }
        _ => true,
    });
    if has_work_begun {
        if case.is_updated_in_place() {
            message!("stops when {} is updated", case.node)
        } else {
            message!("stops when {} is back in service", case.node)
        }
    } else if case.is_updated_in_place() {
        message!("stops without updating {}", case.node)
    } else {
        message!("stops without updating {}; guests that have moved go back", case.node)
    }
}

fn summary_line(round: &Round, case: Option<&Case>, needs_a_person: bool, forecast: Option<Message>) -> Message {
    let done = round.completion_times().len();
    let all = round.nodes.len();
    let skipped = all - done - round.remaining_nodes().count();
    let state = match (round.status.round_end().map(|end| end.how), &round.wait) {
        (Some(RoundEnding::Refused), _) => return message!("{}: refused, nothing was changed", round.name()),
        (Some(RoundEnding::Finished), _) => Some(message!("finished")),
        (Some(RoundEnding::Stopped), _) => Some(message!("stopped")),
        (Some(RoundEnding::Missed), _) => Some(message!("missed its date")),
        _ if round.status.is_stopping() => Some(describe_stop(case)),
        _ if round.status.is_halted() => Some(message!("halted")),
        _ if !round.preparation.refusals.is_empty() => Some(message!("its plan is refused so far")),
        _ if round.latest_plan().is_none() => Some(message!("is being planned")),
        (_, Some(Wait::Round(RoundWait::RoundApproval { .. }))) => Some(message!("waits for an approval")),
        (_, Some(Wait::Round(RoundWait::RoundWaiting { reason: RoundWaitReason::Date { begins }, .. }))) => {
            Some(message!("begins {}", begins))
        }
        (_, Some(Wait::Budget(BudgetWait::OutsideWindow { shut }))) => {
            shut.opens.as_ref().map(|opens| message!("next window {}", opens.at))
        }
        (_, Some(Wait::Round(RoundWait::PlannedWorkFirst { node, begins, .. }))) => {
            Some(message!("waits for the maintenance of {node} at {}", begins))
        }
        (_, Some(Wait::Round(RoundWait::OtherCaseFirst { case, node }))) if !needs_a_person => {
            Some(message!("waits for case {case} of {node}"))
        }
        _ => needs_a_person.then(|| message!("needs a person")),
    };
    let parts = [
        Some(message!("{}: {done} of {all} done", round.name())),
        (skipped > 0).then(|| message!("{skipped} skipped")),
        state,
        forecast,
    ];
    parts.into_iter().flatten().join_messages(", ")
}

/// What the case waits for. Between two polls it waits for nothing that a person would care about, so its phase speaks.
fn describe_case_activity(case: &Case) -> Message {
    if let Some(wait) = case.wait.as_ref().filter(|wait| !wait.needs_detailed_read()) {
        return message!("{wait}");
    }
    match (&case.phase, &case.work) {
        (Phase::Confirming { .. } | Phase::Preparing { .. }, _) => message!("the preflight checks run"),
        (Phase::Draining { .. }, _) => message!("its guests move to other nodes"),
        (Phase::Proving { .. }, _) => message!("the health checks run"),
        (Phase::GivingBack { .. }, _) => message!("it returns to service"),
        (Phase::HandedOver { .. }, Some(work)) => message!("{} {}", case.node, work.describe_activity()),
        _ => case.wait.as_ref().map(Message::from).unwrap_or_default(),
    }
}

fn node_progress(node: &RoundNode, case: Option<&Case>, is_round_running: bool) -> NodeProgress {
    let result = case.and_then(|case| case.work.as_ref()).map_or(&node.result, |work| &work.result);
    let wait = case.map(describe_case_activity).unwrap_or_default();
    let (state, text) = match (case.map(|case| &case.phase), &node.state) {
        (Some(Phase::Confirming { .. } | Phase::Preparing { .. }), _) => (NodeProgressState::Waiting, wait),
        _ if case.is_some_and(is_case_stuck) => (NodeProgressState::Stuck, wait),
        (Some(Phase::Draining { .. }), _) => (NodeProgressState::Draining, wait),
        (Some(Phase::Proving { .. }), _) => {
            (NodeProgressState::Soaking, message!("{}; {wait}", result.describe_result()))
        }
        (Some(Phase::GivingBack { .. }), _) => (NodeProgressState::Returning, wait),
        (Some(_), _) => (NodeProgressState::Working, wait),
        (None, RoundNodeState::Done { .. }) => (NodeProgressState::Done, result.describe_result().into()),
        (None, RoundNodeState::Skipped { why }) => (NodeProgressState::Skipped, Message::from_stored(why)),
        (None, RoundNodeState::Waiting) => {
            let text = result.failure.clone().or_else(|| node.plan.as_ref().map(RoundNodePlan::describe_work));
            (
                if is_round_running { NodeProgressState::Waiting } else { NodeProgressState::NotReached },
                Message::from_stored(&text.unwrap_or_default()),
            )
        }
    };
    NodeProgress { node: node.node.clone(), state, text, case: node.cases.last().copied(), lines: result.lines.clone() }
}

/// Formats the round for the terminal.
impl ToMessage for RoundView {
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        out.push(message!("{}\n", self.line));
        let width = self.nodes.iter().map(|line| line.node.0.len()).max().unwrap_or(0);
        for NodeProgress { node, state, text, lines, .. } in &self.nodes {
            out.push(message!("  {node:width$}  {state:9}  {}\n", text.to_one_line()));
            lines.iter().for_each(|line| out.push(message!("    | {}\n", join_into_one_line(line))));
        }
        if let Some(plan) = self.plan.as_ref().filter(|_| self.shows_plan()) {
            out.push(describe_plan(plan, &self.file));
            out.extend((!self.is_refused()).then(|| describe_soaks(self)));
        }
        self.waits_for.iter().for_each(|wait| out.push(message!("Waiting: {}.\n", wait.to_one_line())));
        self.remedy.iter().for_each(|remedy| out.push(message!("To do: {}\n", remedy.to_one_line())));
        out
    }
}

display_as_message!(RoundView);

/// These usually take longer than the work itself.
fn describe_soaks(view: &RoundView) -> Message {
    let FirstNodes { nodes, soak } = view.file.first;
    let node_count = view.nodes.len();
    let mut out = message!("Each node has to pass its health checks for {}", view.file.full_soak());
    if let Some(empty_for) = view.later_nodes_empty_for.filter(|_| node_count > nodes.max(1)) {
        out.push(message!(" (later nodes get their guests after {empty_for})"));
    }
    if (1..node_count).contains(&nodes) && !soak.0.is_zero() {
        out.push(message!("; after {}, the others wait for {soak}", format_count(nodes, "node")));
    }
    out + message!(".\n")
}

impl RoundPlan {
    pub fn describe_warnings(&self) -> impl Iterator<Item = Message> {
        self.warnings.iter().map(|text| message!("Warning: {:stored}.", join_into_one_line(text)))
    }
}

fn describe_plan(plan: &RoundPlan, file: &RoundFile) -> Message {
    let mut out = Message::new();
    out.extend(file.describe_nodes_left_out().map(|text| message!("{text}\n")));
    if !plan.packages.is_empty() {
        out.push(message!("{}:\n", format_count(plan.packages.len(), "package")));
    }
    for (name, version) in &plan.packages {
        out.push(message!("  {}\n", join_into_one_line(&message!("{name} {version}"))));
    }
    if !plan.removals.is_empty() {
        out.push(message!("Removed: {}.\n", join_into_one_line(&format_list(&plan.removals))));
    }
    plan.check.iter().for_each(|hash| out.push(message!("The check has the SHA-256 {}.\n", join_into_one_line(hash))));
    plan.script
        .iter()
        .for_each(|hash| out.push(message!("The script has the SHA-256 {}.\n", join_into_one_line(hash))));
    out.push(message!("{}.\n", capitalize_first(&plan.describe_downtime(file))));
    if let Some(saving) = plan.describe_restarts_saved(file).filter(|_| plan.refusals.is_empty()) {
        out.push(message!("With --leave-containers, containers stay on updated nodes: {saving}.\n"));
    }
    out.extend(plan.describe_warnings().map(|warning| warning + "\n"));
    plan.refusals.iter().for_each(|text| out.push(message!("Refused: {:stored}.\n", join_into_one_line(text))));
    out
}

#[cfg(test)]
mod tests {
    use super::NodeProgressState::*;

    #[test]
    fn every_node_state_keeps_its_published_word() {
        for (state, word) in [
            (Waiting, "waits"),
            (Draining, "draining"),
            (Working, "working"),
            (Soaking, "soaking"),
            (Returning, "returning"),
            (Stuck, "stuck"),
            (Done, "done"),
            (Skipped, "skipped"),
            (NotReached, "left"),
        ] {
            assert_eq!(state.to_string(), word.replace("soaking", "verifying").replace("left", "not done"));
            assert_eq!(serde_json::to_value(state).expect("it is a word"), word);
        }
    }
}
