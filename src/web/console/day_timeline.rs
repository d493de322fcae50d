//! The chart of the last 24 hours: when each node had a fault, and when it was out of service.

use maud::{Html, html};
use pitlane_model::api::views::NodeSummary;
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::node_state::NodeCondition;
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, age_at};
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::formatting;

const DAY_SECS: u64 = 24 * 3600;
/// The chart shows every node if the cluster has at most this many. In a larger cluster, it shows only nodes with a
/// fault or a drain.
const SHOW_ALL_NODES_MAX: usize = 12;
/// The most fault marks for one node; more would merge into one bar.
const MARKS_MAX: usize = 100;
/// A failure is drawn at least this long, so that one which has just begun can be seen.
const FAILURE_DRAWN_SECS_MIN: u64 = 20 * 60;

struct NodeTimeline<'a> {
    node: &'a NodeName,
    /// When each fault began, in seconds ago.
    faults: Vec<u64>,
    /// The start and end of each time out of service, in seconds ago.
    out: Vec<(u64, u64)>,
    /// The start and end of each failure of the node, in seconds ago.
    down: Vec<(u64, u64)>,
    /// The start and end of each time in which its fans were known to be watched, in seconds ago.
    watched: Vec<(u64, u64)>,
    /// pitlane cannot see whether the node is in service now.
    is_unseen: bool,
}

pub(crate) fn render_day_timeline<'a>(
    nodes: &'a [NodeSummary],
    snapshot: &TurnSnapshot,
    cases: impl Iterator<Item = &'a Case> + Clone,
    now: Time,
) -> Html {
    let part_histories = snapshot.part_histories();
    let row = |summary: &'a NodeSummary| NodeTimeline {
        node: &summary.name,
        is_unseen: summary.situation.condition == NodeCondition::NotSeen,
        watched: watched_periods_in_secs_ago(&summary.name, snapshot, now),
        down: failure_periods_in_secs_ago(summary, snapshot, now),
        faults: part_histories
            .iter()
            .filter(|history| history.part.node == summary.name)
            .flat_map(|history| &history.failed)
            .map(|failure| age_at(now, failure.from).as_secs())
            .filter(|ago| *ago < DAY_SECS)
            .take(MARKS_MAX)
            .collect(),
        out: cases
            .clone()
            .filter(|case| case.node == summary.name)
            .filter_map(|case| secs_since_node_left_and_returned(case, now))
            .collect(),
    };
    let quiet = |row: &NodeTimeline<'_>| row.faults.is_empty() && row.out.is_empty() && row.down.is_empty();
    let rows: Vec<NodeTimeline<'_>> = nodes.iter().map(row).collect();
    let left_out = if rows.len() > SHOW_ALL_NODES_MAX { rows.iter().filter(|row| quiet(row)).count() } else { 0 };
    let is_any_unseen = rows.iter().any(|row| row.is_unseen && quiet(row));
    html! {
        div.head { h2 { "The last 24 hours" } small { "green line: hardware watched · tall mark: a fault · blue block: in maintenance · red block: down" } }
        @if left_out == rows.len() && (is_any_unseen || rows.is_empty()) { p.dim { "pitlane cannot see every node." } }
        @else if left_out == rows.len() { p.dim { "Nothing happened." } }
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
        @if left_out > 0 && left_out < rows.len() { p.dim { (format_count(left_out, "other node")) @if is_any_unseen { " without a fault or maintenance" } @else { " in service all day" } } }
    }
}

fn render_timeline_row(row: &NodeTimeline<'_>) -> Html {
    let label = match (row.faults.len(), row.out.is_empty()) {
        _ if row.down.iter().any(|(_, until)| *until == 0) => format!("{}: has failed", row.node),
        _ if !row.down.is_empty() => format!("{}: had failed", row.node),
        _ if row.is_unseen => format!("{}: its state is unknown", row.node),
        (0, true) => format!("{}: in service all day", row.node),
        (0, false) => format!("{}: was out of service", row.node),
        (n, true) => format!("{}: {}", row.node, format_count(n, "fault")),
        (n, false) => format!("{}: {}, and was out of service", row.node, format_count(n, "fault")),
    };
    let x = |ago: u64| formatting::format_percent(DAY_SECS - ago.min(DAY_SECS), DAY_SECS);
    html! {
        li { b title=(row.node) { (row.node) } svg role="img" aria-label=(label) {
            rect.unwatched y="10" width="100%" height="4" rx="2" {}
            @for (from, until) in &row.watched {
                rect.base x=(x(*from)) width=(formatting::format_percent(from - until, DAY_SECS)) y="10" height="4" rx="2" {}
            }
            @if row.is_unseen && row.down.is_empty() { rect.you x="98.5%" y="2" width="1.5%" height="20" rx="2" {} }
            @for (from, until) in &row.out {
                rect.pit x=(x(*from)) width=(formatting::format_percent(from.min(&DAY_SECS) - until, DAY_SECS)) y="4" height="16" rx="2" {}
            }
            @for (from, until) in &row.down {
                @let from = (*from).max(until + FAILURE_DRAWN_SECS_MIN).min(DAY_SECS);
                rect.no x=(x(from)) width=(formatting::format_percent(from - until, DAY_SECS)) y="2" height="20" rx="2" {}
            }
            @for ago in &row.faults { rect.you x=(x(*ago)) y="2" width="3" height="20" rx="1" {} }
        } }
    }
}

fn watched_periods_in_secs_ago(node: &NodeName, snapshot: &TurnSnapshot, now: Time) -> Vec<(u64, u64)> {
    let ago = |at: Time| age_at(now, at).as_secs().min(DAY_SECS);
    let periods = snapshot.observed.fan_watch.get(node).into_iter().flat_map(|tracked| &tracked.watched_periods);
    // A clock that was set back can put the end before the start.
    periods.map(|(from, until)| (ago(*from), ago(*until))).filter(|(from, until)| from >= until).collect()
}

/// The node's present failure, and its earlier ones of the last day whose outage is still stored.
fn failure_periods_in_secs_ago(node: &NodeSummary, snapshot: &TurnSnapshot, now: Time) -> Vec<(u64, u64)> {
    let ago = |at: Time| age_at(now, at).as_secs();
    let outages = snapshot.state.outages.iter().filter(|outage| outage.node == node.name);
    let earlier = outages.filter_map(|outage| Some((ago(outage.since), ago(outage.returned_at?).max(1))));
    let lost_quorum = snapshot.display.assessment.lost_quorum.as_ref();
    let missing_since = lost_quorum.filter(|lost| lost.find_missing(&node.name).is_some()).map(|lost| lost.since);
    let failed_since = node.situation.failure.as_ref().map(|failure| failure.since);
    let present = failed_since.or(missing_since).map(|since| (ago(since), 0));
    earlier.filter(|(_, until)| *until < DAY_SECS).chain(present).collect()
}

/// The start of the drain and the close of the case, both in seconds ago. `None` if the node was not out of service
/// within the last day.
fn secs_since_node_left_and_returned(case: &Case, now: Time) -> Option<(u64, u64)> {
    // A case that was opened for a failed node has no drain. Its node was out from the start.
    let was_out = matches!(case.phase, Phase::Closed { ending: CaseEnding::Returned | CaseEnding::Retired { .. }, .. })
        || case.is_holding_node() && case.in_place.is_none();
    let left_at = case.drain_timer.map(|timer| timer.since).or(was_out.then(|| case.active_since()))?;
    let from = age_at(now, left_at).as_secs();
    let until = match &case.phase {
        Phase::Closed { at, .. } => age_at(now, *at).as_secs(),
        _ => 0,
    };
    (until < DAY_SECS && from >= until).then_some((from, until))
}
