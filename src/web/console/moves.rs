//! The Gantt chart of a case's guest moves: dashed bars for the forecast, filled bars for what happened.

use maud::{Markup, html};
use pitlane_model::api::views::GuestMove;
use pitlane_model::time::{Time, age_at};

use super::formatting;

/// `until` is the end of the phase that the moves belong to, or `None` while it is running.
pub(crate) fn render_moves_chart(moves: &[GuestMove], since: Time, until: Option<Time>, now: Time) -> Markup {
    let expected = moves.iter().filter_map(|one| one.expected);
    let end = until.unwrap_or_else(|| expected.map(|(_, ends)| ends).fold(now, Time::max));
    let span = age_at(end, since).as_secs().max(1);
    let x = |at: Time| formatting::format_percent(age_at(at, since).as_secs().min(span), span);
    let width = |from: Time, to: Time| formatting::format_percent(age_at(to, from).as_secs().max(span / 100), span);
    html! {
        @if !moves.is_empty() {
            @if until.is_none() && moves.iter().any(|one| one.expected.is_some()) {
                p { small { "Dashed: expected. Filled: what happened. Line: now." } }
            }
            ul.gantt { @for one in moves { li {
                span { b title=(one.name) { (one.name) } @if let Some(to) = &one.to { " " small { "→ " (to) } } }
                svg aria-hidden="true" {
                    @if let Some((begins, ends)) = one.expected {
                        rect.plan x=(x(begins)) width=(width(begins, ends)) y="4" height="16" rx="4" {}
                    }
                    @if let Some(began) = one.began.or(one.ended) {
                        rect class=(move_css_class(one)) x=(x(began)) width=(width(began, one.ended.unwrap_or(end.min(now)))) y="4" height="16" rx="4" {}
                    }
                    @if until.is_none() { rect.now x=(x(now)) width="2" y="-5" height="34" shape-rendering="crispEdges" {} }
                }
                small { (describe_move(one, until.unwrap_or(now))) }
            } }
            li.axis aria-hidden="true" { span {} svg { text x="0%" y="13" { (formatting::format_time_of_day(since)) } text x="100%" y="13" text-anchor="end" { (formatting::format_time_of_day(end)) } } } }
        }
    }
}

fn move_css_class(one: &GuestMove) -> &'static str {
    match one.ended {
        Some(_) if one.failed => "late",
        Some(_) => "done",
        None => "run",
    }
}

fn describe_move(one: &GuestMove, now: Time) -> Markup {
    let took = |from, to| formatting::format_duration(age_at(to, from).as_secs());
    html! {
        @match (one.began, one.ended) {
            (_, Some(_)) if one.failed => "did not move; is tried again",
            (Some(began), Some(ended)) => { "arrived after " (took(began, ended)) }
            (Some(began), None) => {
                "moves for " (took(began, now))
                @if let Some((begins, ends)) = one.expected { ", about " (took(begins, ends)) " expected" }
            }
            (None, Some(_)) => "arrived",
            (None, None) => { @match one.expected {
                Some((begins, _)) if begins > now => { "at about " (formatting::render_time(now, begins)) }
                _ => "waits for its turn",
            } }
        }
    }
}
