//! The chart of the last 24 hours: when each node had a fault, and when it was out of service.

use maud::{Markup, html};
use pitlane_model::api::views::{NodeSummary, PartHistory};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, age_at};

use super::formatting;

const DAY_SECS: u64 = 24 * 3600;
/// The chart shows every node if the cluster has at most this many. In a larger cluster, it shows only nodes with a
/// fault or a drain.
const SHOW_ALL_NODES_MAX: usize = 12;
/// The most fault marks for one node; more would merge into one bar.
const MARKS_MAX: usize = 100;

struct NodeTimeline<'a> {
    node: &'a NodeName,
    /// When each fault began, in seconds ago.
    faults: Vec<u64>,
    /// The start and end of each time out of service, in seconds ago.
    out: Vec<(u64, u64)>,
}

pub(crate) fn render_day_timeline<'a>(
    nodes: &'a [NodeSummary],
    part_histories: &[PartHistory],
    cases: impl Iterator<Item = &'a Case> + Clone,
    now: Time,
) -> Markup {
    let row = |node: &'a NodeName| NodeTimeline {
        node,
        faults: part_histories
            .iter()
            .filter(|history| &history.part.node == node)
            .flat_map(|history| &history.failed)
            .map(|failure| age_at(now, failure.from).as_secs())
            .filter(|ago| *ago < DAY_SECS)
            .take(MARKS_MAX)
            .collect(),
        out: cases
            .clone()
            .filter(|case| &case.node == node)
            .filter_map(|case| secs_since_node_left_and_returned(case, now))
            .collect(),
    };
    let quiet = |row: &NodeTimeline<'_>| row.faults.is_empty() && row.out.is_empty();
    let rows: Vec<NodeTimeline<'_>> = nodes.iter().map(|line| row(&line.name)).collect();
    let left_out = if rows.len() > SHOW_ALL_NODES_MAX { rows.iter().filter(|row| quiet(row)).count() } else { 0 };
    html! {
        div.head { h2 { "The last 24 hours" } small { "tall mark: a fault · block: in the pit" } }
        @if left_out == rows.len() { p.dim { "Nothing happened." } }
        @else { ul.gantt.day {
            @for row in rows.iter().filter(|row| left_out == 0 || !quiet(row)) { (render_timeline_row(row)) }
            li aria-hidden="true" { span {} svg {
                @for (n, hours) in [24, 18, 12, 6, 0].into_iter().enumerate() {
                    @let at = now - jiff::SignedDuration::from_hours(hours);
                    text x={ (n * 25) "%" } y="13" class=[(!matches!(n, 0 | 4)).then_some("m")]
                        text-anchor=[match n { 0 => None, 4 => Some("end"), _ => Some("middle") }] {
                        @if hours == 0 { "now" } @else { (formatting::format_time_of_day(at)) }
                    }
                }
            } }
        } }
        @if left_out > 0 && left_out < rows.len() { p.dim { (format_count(left_out, "other node")) " in service all day" } }
    }
}

fn render_timeline_row(row: &NodeTimeline<'_>) -> Markup {
    let label = match (row.faults.len(), row.out.is_empty()) {
        (0, true) => format!("{}: in service all day", row.node),
        (0, false) => format!("{}: was out", row.node),
        (n, true) => format!("{}: {}", row.node, format_count(n, "fault")),
        (n, false) => format!("{}: {}, and was out", row.node, format_count(n, "fault")),
    };
    let x = |ago: u64| formatting::format_percent(DAY_SECS - ago.min(DAY_SECS), DAY_SECS);
    html! {
        li { b title=(row.node) { (row.node) } svg role="img" aria-label=(label) {
            rect.base y="10" width="100%" height="4" rx="2" {}
            @for (from, until) in &row.out {
                rect.pit x=(x(*from)) width=(formatting::format_percent(from.min(&DAY_SECS) - until, DAY_SECS)) y="4" height="16" rx="2" {}
            }
            @for ago in &row.faults { rect.you x=(x(*ago)) y="2" width="3" height="20" rx="1" {} }
        } }
    }
}

/// The start of the drain and the close of the case, both in seconds ago. `None` if the node was not out of service
/// within the last day.
fn secs_since_node_left_and_returned(case: &Case, now: Time) -> Option<(u64, u64)> {
    let from = age_at(now, case.took?.since).as_secs();
    let until = match &case.phase {
        Phase::Closed { at, .. } => age_at(now, *at).as_secs(),
        _ => 0,
    };
    (until < DAY_SECS && from >= until).then_some((from, until))
}
