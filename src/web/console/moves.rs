//! The Gantt chart of a case's guest moves: dashed bars for the forecast, filled bars for what happened.

use maud::{Html, html};
use pitlane_model::api::views::GuestMove;
use pitlane_model::guest_watch::{MoveSummary, MovedGuest};
use pitlane_model::report::GuestImpact;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::{Time, age_at};

use super::formatting;
use super::marks::StatusMark;

/// Renders the Gantt chart of the guest moves in one phase. `until` is the end of that phase, or `None` while it is
/// running.
pub(crate) fn render_moves_chart(moves: &[GuestMove], since: Time, until: Option<Time>, now: Time) -> Html {
    let expected = moves.iter().filter_map(|guest_move| guest_move.expected);
    let end = match until {
        Some(until) => moves.iter().filter_map(|guest_move| guest_move.ended).fold(until, Time::max),
        None => expected.map(|(_, ends)| ends).fold(now, Time::max),
    };
    let span = age_at(end, since).as_secs().max(1);
    let x = |at: Time| formatting::format_percent(age_at(at, since).as_secs().min(span), span);
    let width = |from: Time, to: Time| formatting::format_percent(age_at(to, from).as_secs().max(span / 100), span);
    html! {
        @if !moves.is_empty() {
            @if until.is_none() && moves.iter().any(|guest_move| guest_move.expected.is_some()) {
                p { small { "Dashed: expected. Filled: what happened. Line: now." } }
            }
            ul.gantt { @for guest_move in moves { li {
                span { b title=(guest_move.name) { (guest_move.name) } @if let Some(to) = &guest_move.to { " " small { "→ " (to) } } }
                svg aria-hidden="true" {
                    @if let Some((begins, ends)) = guest_move.expected {
                        rect.plan x=(x(begins)) width=(width(begins, ends)) y="4" height="16" rx="4" {}
                    }
                    @if let Some(began) = guest_move.began.or(guest_move.ended) {
                        rect class=(move_css_class(guest_move)) x=(x(began)) width=(width(began, guest_move.ended.unwrap_or(end.min(now)))) y="4" height="16" rx="4" {}
                    }
                    @if until.is_none() { rect.now x=(x(now)) width="2" y="-5" height="34" shape-rendering="crispEdges" {} }
                }
                small { (describe_move(guest_move, until.is_some(), now)) }
            } }
            li.axis aria-hidden="true" { span {} svg { text x="0%" y="13" { (formatting::format_time_of_day(since)) } text x="100%" y="13" text-anchor="end" { (formatting::format_time_of_day(end)) } } } }
        }
    }
}

/// One sentence for all guests, with the guests in trouble below it. Each guest's moves are folded.
pub(crate) fn render_measured_moves(summary: MoveSummary, guests: &[MovedGuest], unmeasured: &[&GuestImpact]) -> Html {
    let Some(summary) = summary.to_sentence() else { return html! {} };
    html! {
        p { (summary) }
        @for trouble in guests.iter().filter_map(MovedGuest::describe_trouble) {
            p { (StatusMark::Stop.render_inline(&capitalize_first(&trouble))) }
        }
        details.fold { summary { "Each guest " small { (guests.len() + unmeasured.len()) } } ul.list { @for guest in guests { li {
            b { (guest.name) }
            @for one in &guest.moves { br; small { (guest.describe_move(one)) } }
        } }
            @for guest in unmeasured { li { b { (guest.name) } br; small { (guest.describe_unmeasured_move()) } } }
        } }
    }
}

pub(crate) fn render_interrupted_guests<'a>(guests: impl IntoIterator<Item = &'a GuestImpact>) -> Html {
    let guests: Vec<&GuestImpact> = guests.into_iter().collect();
    html! { @if !guests.is_empty() { ul.list { @for one in guests {
        li.head { span { b { (one.name) } " " small { (one.guest) } } span { (one.describe_downtime()) } }
    } } } }
}

fn move_css_class(guest_move: &GuestMove) -> &'static str {
    match guest_move.ended {
        Some(_) if guest_move.failed => "late",
        Some(_) => "done",
        None => "run",
    }
}

fn describe_move(guest_move: &GuestMove, is_phase_over: bool, now: Time) -> Html {
    let took = |from, to| formatting::format_duration(age_at(to, from).as_secs());
    html! {
        @match (guest_move.began, guest_move.ended) {
            (_, Some(_)) if guest_move.failed => { "did not move" @if !is_phase_over { "; is tried again" } }
            (_, None) if is_phase_over => "had not arrived when this phase ended",
            (Some(began), Some(ended)) => { "arrived after " (took(began, ended)) }
            (Some(began), None) => {
                "moves for " (took(began, now))
                @if let Some((begins, ends)) = guest_move.expected { ", about " (took(begins, ends)) " expected" }
            }
            (None, Some(_)) => "arrived",
            (None, None) => { @match guest_move.expected {
                Some((begins, _)) if begins > now => { "at about " (formatting::render_time(now, begins)) }
                _ => "queued",
            } }
        }
    }
}
