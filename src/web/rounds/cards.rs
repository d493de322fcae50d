//! The short forms in which other pages show a rolling update.

use maud::{Html, html};
use pitlane_model::api::rounds::{NodeProgress, NodeProgressState, RoundView};
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::Round;
use pitlane_model::time::Time;

use super::api;
use crate::WebState;
use crate::console::formatting;
use crate::console::marks::StatusMark;
use crate::console::messages;

/// A larger rolling update names only the nodes that are under way, and its line counts the others.
const NODES_NAMED_MAX: usize = 12;

/// Renders a round's status line and the state of its nodes.
pub(crate) fn render_round_card(base_path: &str, round: &RoundView, now: Time) -> Html {
    let is_named = |line: &&NodeProgress| {
        round.nodes.len() <= NODES_NAMED_MAX
            || matches!(node_progress_mark(line), StatusMark::Working | StatusMark::ActionNeeded)
    };
    html! {
        section.card {
            div.head { h2 { (render_round_link(base_path, round, now)) }
                small { (round.file.describe_work()) ", " (formatting::render_short_date(now, round.date.map_or(round.started_at, |date| date.begins))) } }
            @if round.needs_a_person { p { (StatusMark::ActionNeeded.render_inline("A person is needed")) } }
            ol.row { @for line in round.nodes.iter().filter(is_named) { li { (node_progress_mark(line).render_tag(&format!("{} {}", line.node, line.state))) } } }
        }
    }
}

pub(super) fn render_round_link(base_path: &str, round: &RoundView, now: Time) -> Html {
    html! { a href={ (base_path) "/rounds/" (round.id) } { "Rolling update " (messages::format_phrase(now, &round.line)) } }
}

pub(super) fn node_progress_mark(progress: &NodeProgress) -> StatusMark {
    match progress.state {
        NodeProgressState::Done => StatusMark::Good,
        NodeProgressState::Stuck => StatusMark::ActionNeeded,
        NodeProgressState::Waiting => StatusMark::NotStarted,
        NodeProgressState::Skipped | NodeProgressState::NotReached => StatusMark::Idle,
        NodeProgressState::Draining
        | NodeProgressState::Working
        | NodeProgressState::Soaking
        | NodeProgressState::Returning => StatusMark::Working,
    }
}

/// Renders the last output lines of a failed job.
pub(crate) fn render_job_output(lines: &[String]) -> Html {
    html! { @if !lines.is_empty() { pre tabindex="0" { (lines.join("\n")) } } }
}

/// When the rolling update's forecast has the node of its case back in service. A case's time limit is far later.
pub(crate) fn expected_return_of_node(web_state: &WebState, case: &Case) -> Option<Time> {
    let round = api::current_round_view(web_state)?;
    round.timeline.iter().find(|slot| slot.node == case.node).map(|slot| slot.ends)
}

/// Says which rolling update comes next, for the cluster or for `node`. It is empty if none is known.
pub(super) fn render_next_update(web_state: &WebState, node: Option<&NodeName>) -> Html {
    let base = web_state.base_path();
    let snapshot = web_state.last_turn.borrow().clone();
    let has_node = |round: &&Round| round.remaining_nodes().any(|entry| node.is_none_or(|node| entry.node == *node));
    if let Some(round) = snapshot.state.unfinished_rounds().find(has_node) {
        return html! { p {
            "Next update: " a href={ (base) "/rounds/" (round.key()) } { (round.name()) }
            @if let Some(date) = round.date.filter(|_| round.is_upcoming()) { ", " (formatting::format_weekday_and_date(date.begins)) } "."
        } };
    }
    let schedules = snapshot.state.schedules.schedules_in_use(&web_state.rules.rounds);
    let schedules = schedules.filter(|schedule| node.is_none_or(|node| schedule.file.includes_node(node)));
    let dates = schedules.filter_map(|schedule| {
        Some((snapshot.state.schedules.histories.get(schedule.name())?.next_begins?, schedule.name()))
    });
    html! { @if let Some((begins, name)) = dates.min() { p {
        "Next update: schedule " a href={ (base) "/schedules" } { (name) } ", " (formatting::format_weekday_and_date(begins)) "."
    } } }
}
