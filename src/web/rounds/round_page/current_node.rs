//! The node whose turn it is: its steps, the output of a failed job, and what pitlane holds for it.

use maud::{Html, html};
use pitlane_model::api::rounds::{NodeProgress, NodeProgressState};
use pitlane_model::case::rounds::{NodeWork, WorkStage};
use pitlane_model::case::{Case, Phase};
use pitlane_model::rounds::RoundNode;
use pitlane_model::rules::rounds::RoundWork;
use pitlane_model::text::words::format_count;
use pitlane_model::time::Period;

use super::RoundFacts;
use crate::console::messages;
use crate::console::{formatting, words};
use crate::rounds::cards::render_job_output;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NodeStep {
    Drain,
    Job,
    Reboot,
    HealthChecks,
    Failback,
}

/// The step that the case is at; `None` before its work has begun.
fn current_step(case: &Case) -> Option<NodeStep> {
    Some(match (&case.phase, case.work.as_ref().map(|work| &work.stage)) {
        (Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Closed { .. }, _) => return None,
        (Phase::Draining { .. }, _) => NodeStep::Drain,
        (Phase::GivingBack { .. }, _) => NodeStep::Failback,
        (Phase::Proving { .. }, _) | (_, Some(WorkStage::Over)) => NodeStep::HealthChecks,
        (_, Some(WorkStage::Back)) if case.is_updated_in_place() => NodeStep::HealthChecks,
        (_, Some(WorkStage::Rebooting { .. } | WorkStage::Back | WorkStage::Failed { at_reboot: true, .. })) => {
            NodeStep::Reboot
        }
        _ if case.work.as_ref().is_some_and(|work| work.work == RoundWork::Reboot) => NodeStep::Reboot,
        _ => NodeStep::Job,
    })
}

impl RoundFacts<'_> {
    /// The node that is being worked on, with its case.
    pub(super) fn node_under_way(&self) -> Option<(&Case, &RoundNode, &NodeProgress)> {
        let case = self.round.current_case(&self.snapshot.state.cases).filter(|case| current_step(case).is_some())?;
        let (node, progress) =
            self.round.nodes.iter().zip(&self.view.nodes).find(|(node, _)| node.node == case.node)?;
        Some((case, node, progress))
    }

    /// What a node that is under way does, in words that follow `pve2 is`.
    pub(super) fn describe_activity(&self, progress: &NodeProgress) -> &'static str {
        let under_way = self.node_under_way().filter(|(case, ..)| case.node == progress.node);
        let work = under_way.and_then(|(case, ..)| case.work.as_ref());
        let has_not_begun = work.is_some_and(|work| work.stage == WorkStage::NotBegun);
        match under_way.and_then(|(case, ..)| current_step(case)) {
            Some(NodeStep::Job | NodeStep::Reboot) if has_not_begun => "waiting",
            Some(NodeStep::Drain) => "being drained",
            Some(NodeStep::Job) if self.round.file.work == RoundWork::Script => "running the script",
            Some(NodeStep::Job) => "installing",
            Some(NodeStep::Reboot) => "rebooting",
            Some(NodeStep::HealthChecks) => "being verified",
            Some(NodeStep::Failback) => "returning to service",
            None => "being updated",
        }
    }

    pub(super) fn render_current_node_card(&self) -> Html {
        let Some((case, node, progress)) = self.node_under_way() else { return html! {} };
        let current = current_step(case);
        let is_stuck = progress.state == NodeProgressState::Stuck;
        let steps = self.list_steps(case, node);
        html! { section.card {
            div.head { h2 { (node.node) ", now" } a href={ (self.base) "/cases/" (case.id) } { "Case " (case.id) } }
            ol.five { @for (step, title, detail) in &steps {
                @let is_current = Some(*step) == current;
                @let class = if is_current { Some(if is_stuck { "no" } else { "here" }) } else { (Some(*step) < current).then_some("past") };
                li class=[class] aria-current=[is_current.then_some("step")] { (title) " " small {
                    @match self.halted_since().filter(|_| is_current && is_stuck) { Some(at) => { "stuck since " (formatting::render_time(self.now, at)) } None => { (detail) } }
                } }
            } }
            @if !progress.text.is_empty() && !is_stuck { p.dim { (messages::format_sentence(&progress.text, self.cluster(), self.now)) "." } }
            @if !is_stuck { (render_job_output(&progress.lines)) }
        } }
    }

    /// The steps that this node takes, each with its title and a detail.
    fn list_steps(&self, case: &Case, node: &RoundNode) -> Vec<(NodeStep, &'static str, String)> {
        let current = current_step(case);
        let plan = node.plan.as_ref();
        let work = case.work.as_ref();
        let is_drained = !super::is_updated_in_place(node);
        let has_rebooted = work.is_some_and(|work| work.result.rebooted_at.is_some());
        let will_reboot = current < Some(NodeStep::Reboot) && plan.is_some_and(|plan| plan.reboot.is_some());
        let (job, job_detail) = match self.round.file.work {
            RoundWork::Script => ("Script", self.round.file.script.clone().unwrap_or_default()),
            _ => ("Installation", plan.map(|plan| format_count(plan.packages, "package")).unwrap_or_default()),
        };
        let guests = plan.map(|plan| format_count(plan.guests, "guest")).unwrap_or_default();
        let ends =
            self.slot_of(&node.node).map(|slot| format!("by about {}", formatting::format_time_of_day(slot.ends)));
        let reboot = work.map(|work| self.describe_reboot(work)).unwrap_or_default();
        // A case that is called off returns its guests without the steps in between.
        let is_called_off =
            current == Some(NodeStep::Failback) && work.is_some_and(|work| !work.result.job_done && !has_rebooted);
        let steps = [
            (is_drained, NodeStep::Drain, "Drain", guests),
            (self.round.file.work != RoundWork::Reboot && !is_called_off, NodeStep::Job, job, job_detail),
            (will_reboot || has_rebooted || current == Some(NodeStep::Reboot), NodeStep::Reboot, "Reboot", reboot),
            (!is_called_off, NodeStep::HealthChecks, "Health checks", format_span(self.round.soak_before_return(node))),
            (is_drained, NodeStep::Failback, "Guests move back", ends.unwrap_or_default()),
        ];
        steps
            .into_iter()
            .filter(|(is_taken, ..)| *is_taken)
            .map(|(_, step, title, detail)| (step, title, detail))
            .collect()
    }

    fn describe_reboot(&self, work: &NodeWork) -> String {
        match (&work.stage, work.result.back_after) {
            (WorkStage::Rebooting { .. }, _) => format!("began {}", formatting::format_time_ago(self.now, work.since)),
            (_, Some(took)) => format!("back after {}", format_span(took)),
            _ => String::new(),
        }
    }

    pub(super) fn render_held_card(&self) -> Html {
        let case = self.node_under_way().map(|(case, ..)| case).filter(|case| !case.owed.is_settled());
        let Some(cases) = case.map(std::slice::from_ref) else { return html! {} };
        html! { section.card { h2 { "Changes to undo" } (words::render_debts(cases, self.now)) (words::render_manual_undo_commands(cases)) } }
    }
}

fn format_span(span: Period) -> String {
    formatting::format_duration(span.0.as_secs())
}
