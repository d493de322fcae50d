//! The last day of each node: when something failed, and when it was out.

use maud::{Markup, html};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::NodeName;
use pitlane_model::shown::{NodeLine, PartHistory};
use pitlane_model::time::{Time, age};
use pitlane_model::words::count;

use super::when;

const DAY_SECS: u64 = 24 * 3600;
/// More nodes than these are shown only if something happened to them.
const ALL_UP_TO: usize = 12;
/// Marks of one node; more of them are one black bar anyway.
const MARKS_MAX: usize = 100;

struct Row<'a> {
    node: &'a NodeName,
    /// Seconds ago.
    faults: Vec<u64>,
    /// From and until, seconds ago.
    out: Vec<(u64, u64)>,
}

pub fn last_day<'a>(
    nodes: &'a [NodeLine],
    parts: &[PartHistory],
    cases: impl Iterator<Item = &'a Case> + Clone,
    now: Time,
) -> Markup {
    let row = |node: &'a NodeName| Row {
        node,
        faults: parts
            .iter()
            .filter(|history| &history.part.node == node)
            .flat_map(|history| &history.failed)
            .map(|failure| age(now, failure.from).as_secs())
            .filter(|ago| *ago < DAY_SECS)
            .take(MARKS_MAX)
            .collect(),
        out: cases.clone().filter(|case| &case.node == node).filter_map(|case| out(case, now)).collect(),
    };
    let quiet = |row: &Row<'_>| row.faults.is_empty() && row.out.is_empty();
    let rows: Vec<Row<'_>> = nodes.iter().map(|line| row(&line.name)).collect();
    let left_out = if rows.len() > ALL_UP_TO { rows.iter().filter(|row| quiet(row)).count() } else { 0 };
    html! {
        div.head { h2 { "The last 24 hours" } small { "tall mark: a fault · block: in the pit" } }
        @if left_out == rows.len() { p.dim { "Nothing happened." } }
        @else { ul.gantt.day {
            @for row in rows.iter().filter(|row| left_out == 0 || !quiet(row)) { (one(row)) }
            li aria-hidden="true" { span {} svg {
                @for (n, hours) in [24, 18, 12, 6, 0].into_iter().enumerate() {
                    @let at = now - jiff::SignedDuration::from_hours(hours);
                    text x={ (n * 25) "%" } y="13" class=[(!matches!(n, 0 | 4)).then_some("m")]
                        text-anchor=[match n { 0 => None, 4 => Some("end"), _ => Some("middle") }] {
                        @if hours == 0 { "now" } @else { (when::hour(at)) }
                    }
                }
            } }
        } }
        @if left_out > 0 && left_out < rows.len() { p.dim { (count(left_out, "other node")) " in service all day" } }
    }
}

fn one(row: &Row<'_>) -> Markup {
    let label = match (row.faults.len(), row.out.is_empty()) {
        (0, true) => format!("{}: in service all day", row.node),
        (0, false) => format!("{}: was out", row.node),
        (n, true) => format!("{}: {}", row.node, count(n, "fault")),
        (n, false) => format!("{}: {}, and was out", row.node, count(n, "fault")),
    };
    let x = |ago: u64| when::percent(DAY_SECS - ago.min(DAY_SECS), DAY_SECS);
    html! {
        li { b title=(row.node) { (row.node) } svg role="img" aria-label=(label) {
            rect.base y="10" width="100%" height="4" rx="2" {}
            @for (from, until) in &row.out {
                rect.pit x=(x(*from)) width=(when::percent(from.min(&DAY_SECS) - until, DAY_SECS)) y="4" height="16" rx="2" {}
            }
            @for ago in &row.faults { rect.you x=(x(*ago)) y="2" width="3" height="20" rx="1" {} }
        } }
    }
}

/// While guests were on their way, or away.
fn out(case: &Case, now: Time) -> Option<(u64, u64)> {
    let from = age(now, case.took?.since).as_secs();
    let until = match &case.phase {
        Phase::Closed { at, .. } => age(now, *at).as_secs(),
        _ => 0,
    };
    (until < DAY_SECS && from >= until).then_some((from, until))
}
