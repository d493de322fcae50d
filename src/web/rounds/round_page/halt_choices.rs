//! The ways out of a halt, each with its consequence. A choice is offered only if it would be accepted and would help.

use maud::{Html, html};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::roles::AccessRight;
use pitlane_model::rules::rounds::RoundWork;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{AlarmWait, RepairWait, Wait, WorkWait};

use super::RoundFacts;
use crate::console::forms::{render_idempotency_key_field, render_revision_field};
use crate::console::words;

#[derive(Debug)]
pub(super) enum HaltChoice {
    TryAgain(NodeName),
    GiveUp(NodeName),
    /// `next` is the node that the rolling update goes on with.
    Resume {
        next: Option<NodeName>,
    },
    OpenRecovery(NodeName),
    /// No button of this page helps, so a person has to look after the node.
    OpenCase(CaseId),
}

impl RoundFacts<'_> {
    /// The best choice comes first.
    pub(super) fn list_choices(&self) -> Vec<HaltChoice> {
        let failed = self.list_nodes_with_guests_down();
        let mut choices = match self.stuck_case() {
            Some(case) => list_choices_for_stuck_case(case),
            None if failed.is_empty() => vec![HaltChoice::Resume { next: self.find_node_held_by_halt() }],
            None => failed.into_iter().cloned().map(HaltChoice::OpenRecovery).collect(),
        };
        let is_link = |choice: &HaltChoice| matches!(choice, HaltChoice::OpenRecovery(_) | HaltChoice::OpenCase(_));
        choices.retain(|choice| is_link(choice) || self.has_right(AccessRight::Operate));
        choices
    }

    /// A node that is under way is finished despite the halt, unless that holds its jobs.
    fn find_node_held_by_halt(&self) -> Option<NodeName> {
        let goes_on = self.node_under_way().map(|(case, ..)| &case.node).filter(|_| !self.round.status.are_jobs_held());
        let mut with_work =
            self.round.remaining_nodes().filter(|entry| entry.plan.as_ref().is_none_or(|plan| !plan.idle));
        with_work.find(|entry| Some(&entry.node) != goes_on).map(|entry| entry.node.clone())
    }

    pub(super) fn render_choice(&self, choice: &HaltChoice, is_first: bool) -> Html {
        let class = if is_first { "btn wide main" } else { "btn wide" };
        let stuck = self.stuck_case();
        let wait = stuck.and_then(|case| case.wait.as_ref());
        let is_in_place = stuck.is_some_and(Case::is_updated_in_place);
        match choice {
            HaltChoice::TryAgain(node) => self.render_choice_form("again", html! {
                h2 { "Fix it, then try again" }
                p.dim.fill { (self.describe_repetition(node, wait)) " " (self.describe_what_follows(node)) }
                input type="hidden" name="node" value=(node);
                button class=(class) { "Try " (node) " again" }
            }),
            HaltChoice::GiveUp(node) => self.render_choice_form("skip", html! {
                h2 { "Give up on " (node) }
                p.dim.fill { (self.describe_giving_up(wait, is_in_place)) " " (self.describe_what_follows(node)) }
                input type="hidden" name="node" value=(node);
                label { "Reason" input name="text" required maxlength="400"; }
                button class=(class) { @if is_in_place { "Leave " (node) " as it is" } @else { "Bring the guests back without the update" } }
            }),
            HaltChoice::Resume { next } => self.render_choice_form("resume", html! {
                h2 { "Resume" }
                p.dim.fill { (self.describe_halts_to_end()) " " (describe_start(next.as_ref())) }
                button class=(class) { @match next {
                    _ if self.view.to_approve.is_some() => { "Let it go on once it is approved" }
                    _ if self.round.is_upcoming() => { "Let it begin on its date" }
                    Some(node) => { "Go on with " (node) }
                    None => { "Finish the rolling update" }
                } }
            }),
            HaltChoice::OpenRecovery(node) => html! { div.card {
                h2 { "Look after " (node) " first" }
                p.dim.fill { "No installation or reboot begins while " (node) " is offline. Its plan shows which guests are down." }
                a class=(class) href={ (self.base) "/recovery/" (node) } { "Open the recovery plan of " (node) }
            } },
            HaltChoice::OpenCase(case) => html! { div.card {
                h2 { "What to do" }
                p.dim.fill { @if let Some(wait) = wait { (words::describe_remedy(wait, stuck)) } }
                a class=(class) href={ (self.base) "/cases/" (case) } { "Open the case" }
            } },
        }
    }

    fn render_choice_form(&self, request: &str, fields: Html) -> Html {
        html! { form.card method="post" action=(self.form_action(request)) {
            (render_idempotency_key_field())
            (render_revision_field(&self.round.facts()))
            (fields)
        } }
    }

    fn describe_repetition(&self, node: &NodeName, wait: Option<&Wait>) -> String {
        match self.round.file.work {
            _ if matches!(wait, Some(Wait::Work(WorkWait::RebootIgnored { .. }))) => {
                format!("See what holds up {node}. pitlane orders the reboot again.")
            }
            RoundWork::Upgrade => format!("Fix the cause on {node}. pitlane installs again."),
            RoundWork::Script | RoundWork::Reboot => format!("Fix the cause on {node}. pitlane repeats what failed."),
        }
    }

    fn describe_giving_up(&self, wait: Option<&Wait>, is_in_place: bool) -> String {
        let off = self.list_guests_shut_down();
        let guests = match off.len() {
            _ if is_in_place => "Its guests stay on it.".to_owned(),
            0 => "Its guests move back.".to_owned(),
            1 => format!("Its guests move back, and {} starts.", format_list(&off)),
            count => format!("Its guests move back, and the {count} that are off start."),
        };
        let risk = match wait {
            Some(Wait::Repair(RepairWait::NodeDiffers { .. })) => "What is missing is accepted.",
            Some(Wait::Work(WorkWait::RebootIgnored { .. })) => "Its reboot stays due.",
            _ if self.round.file.work == RoundWork::Upgrade => "Packages may be half installed.",
            _ => "Its work may be half done.",
        };
        format!("{guests} {risk}")
    }

    /// What the rolling update does once the node's own halt is lifted.
    fn describe_what_follows(&self, node: &NodeName) -> &'static str {
        if self.round.status.is_stopping() {
            "Then the update stops."
        } else if self.round.status.halts().iter().any(|halt| halt.node.as_ref() != Some(node)) {
            "The update stays halted for the other reasons."
        } else {
            "Then the update goes on."
        }
    }

    fn describe_halts_to_end(&self) -> String {
        let name_halt =
            |by: Option<String>| by.map_or_else(|| "the halt by pitlane".to_owned(), |by| format!("the pause by {by}"));
        let halts = self.round.status.halts().iter();
        let mut names: Vec<_> = halts.map(|halt| name_halt(halt.by.as_ref().map(ToString::to_string))).collect();
        names.dedup();
        format!("This ends {}.", format_list(names))
    }
}

fn describe_start(next: Option<&NodeName>) -> String {
    match next {
        Some(node) => format!("The update of {node} follows as soon as its checks and the window allow it."),
        None => "No further node has anything to do.".to_owned(),
    }
}

fn list_choices_for_stuck_case(case: &Case) -> Vec<HaltChoice> {
    let node = case.node.clone();
    match &case.wait {
        Some(Wait::Alarm(AlarmWait::SecondFailure { of: Some(failed), .. })) if failed.offline => {
            failed.nodes.iter().cloned().map(HaltChoice::OpenRecovery).collect()
        }
        _ if matches!(case.phase, Phase::Stranded { .. }) => vec![HaltChoice::OpenRecovery(node)],
        _ if case.pending_cancellation().is_some() => vec![HaltChoice::OpenCase(case.id)],
        _ if case.has_work_to_repeat() => vec![HaltChoice::TryAgain(node.clone()), HaltChoice::GiveUp(node)],
        Some(Wait::Repair(RepairWait::NodeDiffers { .. })) => {
            vec![HaltChoice::OpenCase(case.id), HaltChoice::GiveUp(node)]
        }
        _ => vec![HaltChoice::OpenCase(case.id)],
    }
}
