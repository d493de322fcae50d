//! One bar for each node of a rolling update, on one chart for each maintenance window.

use std::time::Duration;

use jiff::tz::TimeZone;
use jiff::{SignedDuration, ZonedDateTime};
use maud::{Html, html};
use pitlane_model::api::rounds::{NodeProgress, NodeProgressState};
use pitlane_model::calendar::Calendar;
use pitlane_model::rounds::{RoundNode, RoundNodeState};
use pitlane_model::text::words::{capitalize_first, format_count};
use pitlane_model::time::{Time, age_at, time_after};

use super::RoundFacts;
use crate::console::{formatting, words};
use crate::rounds::cards::node_progress_mark;

const HOUR: u64 = 3_600;
/// Without a window, a pause of this length begins a new chart.
const PAUSE_SECS_MAX: u64 = 5 * HOUR;
/// A longer window, such as a weekend, would leave no room for the bars, so only a part of it is drawn.
const WINDOW_DRAWN_SECS_MAX: u64 = 14 * HOUR;
const ROWS_PER_CHART_MAX: usize = 12;
/// The charts before and after these are folded.
const CHARTS_SHOWN: usize = 2;
const TICK_SECS: [u64; 9] = [300, 600, 900, 1_800, HOUR, 2 * HOUR, 3 * HOUR, 6 * HOUR, 12 * HOUR];
const TICKS_MAX: u64 = 7;

#[derive(Clone, Copy, PartialEq)]
struct TimeSpan {
    begins: Time,
    ends: Time,
}

struct NodeRow<'a> {
    node: &'a RoundNode,
    progress: &'a NodeProgress,
    /// When the node was or will be worked on; `None` if it is left out, or if nothing can be forecast.
    span: Option<TimeSpan>,
    /// The end of the time for which the first nodes run their guests, if this is the last of them.
    watched_until: Option<Time>,
}

struct Chart<'a> {
    window: Option<TimeSpan>,
    rows: Vec<NodeRow<'a>>,
}

impl TimeSpan {
    fn secs(self) -> u64 {
        age_at(self.ends, self.begins).as_secs()
    }

    fn contains_time(self, at: Time) -> bool {
        (self.begins..self.ends).contains(&at)
    }

    fn joined_with(self, other: Self) -> Self {
        Self { begins: self.begins.min(other.begins), ends: self.ends.max(other.ends) }
    }

    /// The position of `at` on this axis, in percent. A margin on each side leaves room for the outer labels.
    fn position_of(self, at: Time) -> f64 {
        5.0 + 90.0 * age_at(at, self.begins).as_secs().min(self.secs()) as f64 / self.secs().max(1) as f64
    }

    /// Draws `span` on this axis, wide enough to be seen.
    fn render_bar(self, class: &str, span: Self, height: i32) -> Html {
        let from = self.position_of(span.begins);
        let to = self.position_of(span.ends);
        let x = format!("{from:.1}%");
        let width = format!("{:.1}%", (to - from).max(0.6));
        html! { rect class=(class) x=(x) width=(width) y=(12 - height / 2) height=(height) rx=(if class == "window" { 0 } else { height / 4 }) {} }
    }
}

/// The calendar's window that is open at `at`; `None` if there is none, or if it has been open for more than a week.
fn window_around(calendar: &Calendar, at: Time) -> Option<TimeSpan> {
    let from = at.checked_sub(SignedDuration::from_hours(7 * 24)).ok().filter(|_| calendar.is_open(at))?;
    let span = calendar.find_open_span(from, |span| span.closes.is_none_or(|closes| closes > at))?;
    Some(TimeSpan { begins: span.opens, ends: span.closes? }).filter(|window| window.begins > from)
}

impl Chart<'_> {
    fn work_span(&self) -> Option<TimeSpan> {
        self.rows.iter().filter_map(|row| row.span).reduce(TimeSpan::joined_with)
    }

    fn axis(&self) -> Option<TimeSpan> {
        let work = self.work_span()?;
        let window = self.window.filter(|window| window.secs() <= WINDOW_DRAWN_SECS_MAX);
        Some(window.map_or(work, |window| window.joined_with(work)))
    }

    fn takes_span(&self, span: TimeSpan) -> bool {
        let is_near = self.work_span().is_none_or(|work| age_at(span.begins, work.ends).as_secs() < PAUSE_SECS_MAX);
        match self.window {
            Some(window) => window.contains_time(span.begins) && (is_near || window.secs() <= WINDOW_DRAWN_SECS_MAX),
            None => is_near,
        }
    }
}

impl RoundFacts<'_> {
    fn collect_rows(&self) -> Vec<NodeRow<'_>> {
        let span_of = |node: &RoundNode| {
            let slot = self.slot_of(&node.node);
            match (&node.state, node.work_began_at) {
                (RoundNodeState::Done { at, .. }, left) => Some(TimeSpan { begins: left?, ends: *at }),
                (RoundNodeState::Skipped { .. }, _) => None,
                (RoundNodeState::Waiting, _) if self.view.end.is_some() => None,
                (RoundNodeState::Waiting, Some(begins)) => {
                    Some(TimeSpan { begins, ends: slot.map_or(self.now, |slot| slot.ends).max(self.now) })
                }
                (RoundNodeState::Waiting, None) => slot.map(|slot| TimeSpan { begins: slot.begins, ends: slot.ends }),
            }
        };
        let nodes = self.round.nodes.iter().zip(&self.view.nodes);
        let mut rows: Vec<NodeRow<'_>> = nodes
            .map(|(node, progress)| NodeRow { node, progress, span: span_of(node), watched_until: None })
            .collect();
        rows.sort_by_key(|row| row.span.map_or(Time::MAX, |span| span.begins));
        let first = &self.round.file.first;
        let has_follower = rows.get(first.nodes).is_some_and(|row| row.span.is_some()) && !first.soak.0.is_zero();
        if let Some(row) = first.nodes.checked_sub(1).filter(|_| has_follower).and_then(|last| rows.get_mut(last)) {
            row.watched_until = row.span.map(|span| time_after(span.ends, first.soak.0));
        }
        rows
    }

    fn split_into_charts(&self) -> Vec<Chart<'_>> {
        let mut charts: Vec<Chart<'_>> = Vec::new();
        for row in self.collect_rows() {
            let fits = |chart: &&mut Chart<'_>| {
                chart.rows.len() < ROWS_PER_CHART_MAX && row.span.is_none_or(|span| chart.takes_span(span))
            };
            match charts.last_mut().filter(fits) {
                Some(chart) => chart.rows.push(row),
                None => {
                    let window = self.calendar.zip(row.span).and_then(|(open, span)| window_around(open, span.begins));
                    charts.push(Chart { window, rows: vec![row] });
                }
            }
        }
        charts
    }

    /// Renders the charts. `numbers` stand above the first one that is not folded.
    pub(super) fn render_charts(&self, numbers: Option<Html>) -> Html {
        let charts = self.split_into_charts();
        let has_work_left = |chart: &Chart<'_>| chart.rows.iter().any(|row| row.node.state == RoundNodeState::Waiting);
        let current = charts.iter().position(has_work_left).filter(|_| charts.len() > CHARTS_SHOWN).unwrap_or(0);
        let (earlier, rest) = charts.split_at(current);
        let (shown, later) = rest.split_at(rest.len().min(CHARTS_SHOWN));
        let fold = |title: &str, charts: &[Chart<'_>]| {
            let nodes: usize = charts.iter().map(|chart| chart.rows.len()).sum();
            html! { @if nodes > 0 { details.fold.rule { summary { (title) ": " (format_count(nodes, "node")) }
                @for chart in charts { (self.render_chart_head(chart)) (self.render_chart(chart)) }
            } } }
        };
        html! { section.card {
            @for (n, chart) in shown.iter().enumerate() {
                (self.render_chart_head(chart))
                @match numbers.as_ref().filter(|_| n == 0) {
                    Some(numbers) => { (numbers) div.rule { (self.render_chart(chart)) } }
                    None => { (self.render_chart(chart)) }
                }
            }
            (fold("Earlier", earlier)) (fold("Later", later))
            @if !self.round.has_begun() && self.view.end.is_none() { p.dim { (self.describe_precautions()) } }
            details.fold.rule { summary { "Each node in words" } (self.render_node_list()) }
        } }
    }

    fn describe_precautions(&self) -> String {
        let file = &self.round.file;
        let mut sentences = Vec::new();
        if file.first.nodes > 0 && file.first.nodes < self.count_nodes_with_work() && !file.first.soak.0.is_zero() {
            let first = match file.first.nodes {
                1 => "The first node runs its guests".to_owned(),
                count => format!("The first {count} nodes run their guests"),
            };
            sentences
                .push(format!("{first} for {} before the others follow.", formatting::format_period(file.first.soak)));
        }
        sentences
            .extend(file.check.iter().map(|check| format!("Your check {check} must pass before and after each node.")));
        sentences.push("If a node fails its health checks, the update halts and you are notified.".to_owned());
        let spare = self.spare_window_secs().map(formatting::format_rough_duration);
        sentences.extend(spare.map(|spare| format!("{spare} of the window are spare.")));
        sentences.join(" ")
    }

    /// How long the last node's window stays open after the expected end.
    pub(super) fn spare_window_secs(&self) -> Option<u64> {
        let last = self.view.timeline.last().filter(|_| self.view.over_by.is_some())?;
        let window = window_around(self.calendar?, last.begins)?;
        Some(age_at(window.ends, last.ends).as_secs()).filter(|secs| *secs >= 60)
    }

    /// When the window closes that is open at the moment.
    pub(super) fn window_closes_at(&self) -> Option<Time> {
        window_around(self.calendar?, self.now).map(|window| window.ends)
    }

    fn render_chart_head(&self, chart: &Chart<'_>) -> Html {
        let Some(axis) = chart.axis() else { return html! { h2 { "Nodes, in their order" } } };
        let is_planned = chart.rows.iter().any(|row| row.span.is_some_and(|span| span.ends > self.now));
        let window = chart.window.map(|window| {
            let opens = formatting::format_time_of_day(window.begins);
            let closes = formatting::format_time_of_day(window.ends);
            if window.secs() < 24 * HOUR {
                format!("grey: the window, {opens} to {closes}")
            } else {
                "grey: the window".to_owned()
            }
        });
        let keys =
            [window, is_planned.then(|| "dashed: planned".into()), self.shows_now(axis).then(|| "line: now".into())];
        let is_night =
            local_time(axis.begins).hour() >= 18 && local_time(axis.begins).date() != local_time(axis.ends).date();
        html! { div.head {
            h2 { @if is_night { "The night of " } (formatting::format_weekday_and_date(axis.begins)) }
            small { (keys.into_iter().flatten().collect::<Vec<_>>().join(" · ")) }
        } }
    }

    fn shows_now(&self, axis: TimeSpan) -> bool {
        self.view.end.is_none() && self.round.has_begun() && (axis.begins..=axis.ends).contains(&self.now)
    }

    fn render_chart(&self, chart: &Chart<'_>) -> Html {
        let axis = chart.axis();
        html! { ul.gantt.nodes {
            @for row in &chart.rows { li {
                b title=(row.node.node) { (row.node.node) }
                @match axis {
                    Some(axis) => { svg aria-hidden="true" {
                        @if let Some(window) = chart.window { (axis.render_bar("window", window, 34)) }
                        (self.render_node_bars(axis, row))
                        @if self.shows_now(axis) { rect.now x=(format!("{:.1}%", axis.position_of(self.now))) y="-5" width="2" height="34" {} }
                    } }
                    None => { span.m {} }
                }
                small { (self.render_row_note(row)) }
            } }
            @if let Some(axis) = axis { li aria-hidden="true" { span {} svg { (render_ticks(axis)) } } }
        } }
    }

    fn render_node_bars(&self, axis: TimeSpan, row: &NodeRow<'_>) -> Html {
        let Some(span) = row.span else { return html! {} };
        let is_done = row.progress.state == NodeProgressState::Done;
        html! {
            @if is_done { (axis.render_bar("done", span, 16)) }
            @else {
                @if span.ends > self.now { (axis.render_bar("plan", span, 16)) }
                @if row.node.work_began_at.is_some() {
                    @let class = if row.progress.state == NodeProgressState::Stuck { "no" } else { "run" };
                    (axis.render_bar(class, TimeSpan { ends: self.now, ..span }, 16))
                } @else if !self.guests_shut_down_on(&row.node.node).is_empty() { (axis.render_bar("late", span, 8)) }
            }
            @if let Some(ends) = row.watched_until.filter(|_| span.ends < axis.ends) {
                (axis.render_bar(if is_done && ends <= self.now { "done" } else { "" }, TimeSpan { begins: span.ends, ends }, 2))
                @if axis.position_of(ends) < 82.0 { text.m x=(format!("{:.1}%", axis.position_of(ends) + 1.0)) y="16" { "watched" } }
            }
        }
    }

    /// The words beside a bar. They say all that the bar shows, because screen readers skip it.
    fn render_row_note(&self, row: &NodeRow<'_>) -> Html {
        let class = format!("say {}", node_progress_mark(row.progress).css_class());
        let in_place = if super::is_updated_in_place(row.node) { " in place" } else { "" };
        let off = self.guests_shut_down_on(&row.node.node);
        html! { @match row.progress.state {
            NodeProgressState::Done => {
                span class=(class) { "Updated" (in_place) }
                @if let Some(span) = row.span { " in " (formatting::format_rough_duration(span.secs())) }
            }
            NodeProgressState::Waiting if row.node.plan.as_ref().is_some_and(|plan| plan.idle) => "nothing to do",
            NodeProgressState::Waiting => {
                @if let Some(span) = row.span { (formatting::format_time_of_day(span.begins)) ", " }
                @match (off.as_slice(), &row.node.plan) {
                    _ if !in_place.is_empty() => "in place",
                    ([], Some(plan)) => (format_count(plan.guests, "guest")),
                    ([], None) => "not planned yet",
                    ([only], _) => span.say.you { (only) " is off" },
                    _ => span.say.you { (off.len()) " guests are off" },
                }
                @if row.watched_until.is_some() { ", goes first" }
            }
            NodeProgressState::Skipped => { "Skipped: " (words::truncate_line(&row.progress.text, 60)) }
            NodeProgressState::NotReached => "Not done",
            NodeProgressState::Stuck => span.say.no { "Needs a person" },
            _ => {
                span class=(class) { (capitalize_first(self.describe_activity(row.progress))) }
                @if let Some(slot) = self.slot_of(&row.node.node) { ", done at " (formatting::format_time_of_day(slot.ends)) }
            }
        } }
    }
}

fn local_time(at: Time) -> ZonedDateTime {
    at.to_zoned_datetime(TimeZone::system())
}

/// Labels round times of day along the axis. Phones show every second one.
fn render_ticks(axis: TimeSpan) -> Html {
    let days = axis.secs().div_ceil(TICKS_MAX * 24 * HOUR).max(1);
    let step = TICK_SECS.into_iter().find(|step| axis.secs() / step < TICKS_MAX).unwrap_or(days * 24 * HOUR);
    let local_secs = (axis.begins.as_second() + i64::from(local_time(axis.begins).offset().seconds())).unsigned_abs();
    let offsets = (local_secs.next_multiple_of(step) - local_secs..=axis.secs()).step_by(step as usize);
    html! { @for (n, offset) in offsets.enumerate() {
        @let at = time_after(axis.begins, Duration::from_secs(offset));
        text x=(format!("{:.1}%", axis.position_of(at))) y="16" text-anchor="middle" class=[(n % 2 == 1).then_some("m")] {
            @if step < 24 * HOUR { (formatting::format_time_of_day(at)) } @else { (local_time(at).strftime("%-d %b")) }
        }
    } }
}
