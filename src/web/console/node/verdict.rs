//! Whether the node can be drained, why not, what a drain would do, and the form that asks for one.
//!
//! A verdict reads the cluster, so it is not renewed with the rest of the page. Once it is out of date, the style sheet
//! hides everything of the class `judged`.

use maud::{Html, html};
use pitlane_model::api::views::{LastVerdict, VerdictOutcome, VerdictWithPlan};
use pitlane_model::case::Case;
use pitlane_model::message::Message;
use pitlane_model::text::words::{format_count, format_guest_ids, format_list};
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::{AccessWait, BudgetWait, Wait};

use super::{NodePage, checks};
use crate::console::case_actions::render_shutdown_offer;
use crate::console::forms::render_decision_form;
use crate::console::marks::StatusMark;
use crate::console::{date, formatting, messages, paused, plan, tiles, words};

impl NodePage<'_> {
    /// The large answer of a node that has neither a fault nor a case.
    pub(super) fn render_large_answer(&self, judged: &VerdictWithPlan) -> Html {
        let verdict = &judged.verdict;
        let outcome = VerdictOutcome::from_verdict(verdict);
        let (mark, word) = tiles::verdict_mark_and_label(outcome);
        let first_reason = Message::from_stored(&LastVerdict::from(verdict).why);
        html! {
            section class={ "card answer " (mark.css_class()) } { div.cols {
                section {
                    h2 { "Can " (self.node) " be drained now? " b.judged { (mark.render_icon()) (word) } }
                    (self.render_outdated_note())
                    p {
                        span.judged { @match outcome {
                            VerdictOutcome::Yes => { @if let Some(duration) = format_drain_duration(judged) { "It takes about " (duration) ". " } }
                            VerdictOutcome::Unseen => "Unknown counts as no: pitlane changes nothing while it cannot read the cluster. ",
                            VerdictOutcome::No | VerdictOutcome::NotNow => { (messages::format_sentence(&first_reason, None, self.now)) ". " }
                        } }
                        (self.render_check_time(verdict))
                    }
                }
                (self.render_drain_form(outcome == VerdictOutcome::Yes))
            } }
        }
    }

    /// The details below the large answer.
    pub(super) fn render_answer_details(&self, judged: &VerdictWithPlan) -> Html {
        let title = if judged.verdict.is_clear() { "What a drain would do" } else { "What is in the way" };
        html! { section.card.judged { h2 { (title) } (self.render_reasons_and_plan(judged)) (self.render_tables(&judged.verdict)) } }
    }

    /// The verdict of a node whose page begins with a banner.
    pub(super) fn render_verdict_card(&self, judged: &VerdictWithPlan) -> Html {
        let outcome = VerdictOutcome::from_verdict(&judged.verdict);
        let (mark, word) = tiles::verdict_mark_and_label(outcome);
        let answer = match format_drain_duration(judged) {
            _ if paused::is_paused(self.last_turn) => StatusMark::Idle.render_inline("Not now: paused"),
            Some(duration) if outcome == VerdictOutcome::Yes => {
                mark.render_inline(&format!("{word}, in about {duration}"))
            }
            _ => mark.render_inline(word),
        };
        html! { section.card #verdict {
            div.head { h2 { "Can it be drained now?" } span.judged { (answer) } }
            (self.render_outdated_note())
            div.judged.parts { (self.render_reasons_and_plan(judged)) (self.render_tables(&judged.verdict)) }
            p { small { (self.render_check_time(&judged.verdict)) } }
            @if self.offers_drain() { div.rule { (self.render_drain_form(outcome == VerdictOutcome::Yes)) } }
        } }
    }

    /// For a node that is out of service or has failed, so that nobody asks whether it can be drained.
    pub(super) fn render_checks_card(&self, verdict: &Verdict) -> Html {
        html! { section.card {
            h2 { "Checks" }
            (self.render_outdated_note())
            div.judged.parts { (self.render_tables(verdict)) }
            p { small { (self.render_check_time(verdict)) } }
        } }
    }

    fn render_outdated_note(&self) -> Html {
        html! { @if self.is_verdict_outdated { p.outdated { (StatusMark::Idle.render_inline("This check is out of date.")) } } }
    }

    fn render_check_time(&self, verdict: &Verdict) -> Html {
        html! {
            "Checked at " (formatting::render_time_with_seconds(self.now, verdict.at)) ". "
            a href={ (self.base_path) "/nodes/" (self.node) } data-check { "Check again now" }
        }
    }

    fn render_tables(&self, verdict: &Verdict) -> Html {
        html! {
            (checks::render_checks_table(&verdict.checks))
            @if !verdict.cards.is_empty() { (checks::render_backup_table(self.node.as_str(), &verdict.cards, self.now)) }
        }
    }

    /// Lists what blocks the drain; if nothing does, shows the warnings and the plan.
    fn render_reasons_and_plan(&self, judged: &VerdictWithPlan) -> Html {
        let Self { base_path, last_turn, now, .. } = *self;
        let verdict = &judged.verdict;
        let warnings = verdict.planned_downtime().chain(verdict.warnings());
        html! {
            (render_blocking_reasons(base_path, verdict, last_turn, now))
            @if !judged.clear_if_shut_down.is_empty() {
                p { (self.node) " can be drained if you have " (format_guest_ids(&Vec::from_iter(judged.clear_if_shut_down.iter().copied()))) " shut down instead of moved." }
                @if let Some(case) = self.case { (render_shutdown_offer(base_path, self.caller, case)) }
            }
            @if verdict.is_clear() {
                @if let Some(list) = plan::render_warning_list(self.node, warnings, judged.plan.as_ref(), last_turn, now) { (list) }
                @if let Some(found) = &judged.plan { (plan::render_folded_plan(found, last_turn.observed.pve.first.last_value())) }
            }
            @if let Some(disks) = &judged.in_place {
                h3 { "Its case replaces a part without a drain" }
                p { "While the node stays in service, " @if disks.verdict.is_clear() { "it may be taken out now." } @else { "it may not be taken out now." } }
                (render_blocking_reasons(base_path, &disks.verdict, last_turn, now))
            }
        }
    }

    fn render_drain_form(&self, is_clear: bool) -> Html {
        let node = self.node;
        html! { @if self.offers_drain() {
            (render_decision_form(&format!("{}/drain", self.base_path), &Case::facts_of_node(node, None), html! {
                input type="hidden" name="node" value=(node);
                label { "Why is it drained? " small.dim { "It becomes part of the work order." } input name="text" required maxlength="400"; }
                details.fold { summary { "Shut guests down instead of moving them" }
                    label { "Their IDs " small.dim { "They are started again when the node returns." } input name="shut_down" placeholder="101, 102" maxlength="400"; }
                }
                details.fold { summary { "At a later date" } (date::render_date_fields(false, self.now)) }
                @if is_clear { button.btn.main.wide { "Ask for a plan to drain " (node) } }
                @else { button.btn.wide { "Ask me when " (node) " can be drained" } }
                p { small { "A case opens. Nothing moves before its plan is approved." } }
            }))
        } }
    }
}

fn format_drain_duration(judged: &VerdictWithPlan) -> Option<String> {
    Some(formatting::format_rough_duration(judged.plan.as_ref()?.forecast.as_ref()?.secs))
}

/// Lists the reasons why the node may not leave. Known problems come before things that pitlane could not read. If
/// another node is out of service, that is shown as the main cause. The other reasons are then collapsed, because they
/// may go away when that node returns.
fn render_blocking_reasons(base_path: &str, verdict: &Verdict, last_turn: &TurnSnapshot, now: Time) -> Html {
    let unseen = |wait: &Wait| matches!(wait, Wait::Access(AccessWait::CannotSee { .. }));
    let (out, mut others): (Vec<Wait>, Vec<Wait>) = verdict
        .blocking_reasons()
        .into_iter()
        .partition(|wait| matches!(wait, Wait::Budget(BudgetWait::NodesOut { .. } | BudgetWait::DomainOut { .. })));
    others.sort_by_key(unseen);
    let cluster = last_turn.observed.pve.first.last_value();
    let one = |mark: StatusMark, wait: &Wait| {
        html! { li class=(mark.css_class()) { (mark.render_icon()) div { b { (messages::format_sentence(&wait.message(), cluster, now)) } p { (words::describe_remedy(wait, None)) } } } }
    };
    let rest = html! { ul.list.why { @for wait in &others { (one(if unseen(wait) { StatusMark::Unknown } else { StatusMark::Stop }, wait)) } } };
    html! {
        @if !out.is_empty() {
            ul.list.why { @for wait in &out { (render_wait_for_other_node(base_path, wait, last_turn)) } }
            @if !others.is_empty() {
                details.fold { summary { (format_count(others.len(), "other reason")) ", which may pass with it" } (rest) }
            }
        } @else if !others.is_empty() { (rest) }
    }
}

fn render_wait_for_other_node(base_path: &str, wait: &Wait, last_turn: &TurnSnapshot) -> Html {
    let (names, why) = match wait {
        Wait::Budget(BudgetWait::NodesOut { out, max, .. }) => {
            (out.clone(), format!("At most {} may be out at once.", format_count(*max as usize, "node")))
        }
        Wait::Budget(BudgetWait::DomainOut { out, domain }) => {
            (vec![out.clone()], format!("Both belong to {domain}, where one may be out at a time."))
        }
        other => (Vec::new(), other.to_string()),
    };
    let case = last_turn.state.cases.iter().find(|case| names.contains(&case.node));
    html! {
        li.idle { (StatusMark::Idle.render_icon()) div {
            b { (format_list(&names)) @if names.len() == 1 { " is out of service" } @else { " are out of service" } }
            p { (why) @if let Some(case) = case { " " a href={ (base_path) "/cases/" (case.id) } { "Watch its case" } } }
        } }
    }
}
