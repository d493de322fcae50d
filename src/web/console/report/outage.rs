//! The report of an outage: how many guests were down, for how long, what was lost, and which promise was broken.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use maud::{Html, html};
use pitlane_model::api::customers::CustomerLedger;
use pitlane_model::customers::RouteOutcome;
use pitlane_model::message::Message;
use pitlane_model::recovery::{DataState, GuestOutcome, OutcomeMethod};
use pitlane_model::report::{CaseReport, OutageSummary};
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::{Period, Time};

use crate::console::formatting::{self, format_percent, format_period};
use crate::console::marks::StatusMark;
use crate::console::{messages, words};

const NAMES_SHOWN: usize = 8;
/// A longer label would be cut off.
const NAMES_IN_LABEL: usize = 2;

/// `ledger` is `None` if the site has no customers.
pub(super) fn render_outage(
    report: &CaseReport,
    summary: OutageSummary,
    ledger: Option<&CustomerLedger>,
    now: Time,
) -> Html {
    let began = report.outage.map_or(now, |outage| outage.since);
    let mut outcomes: Vec<&GuestOutcome> = report.recovered.iter().collect();
    outcomes.sort_by_key(|outcome| (outcome.down.is_some(), Reverse(outcome.down), !outcome.has_lost_data()));
    html! {
        div {
            p.dim { (formatting::format_long_date(began)) " · outage · case " (report.case) }
            h1 { (report.node) " failed on " (formatting::format_day_and_month(began)) " at " (formatting::format_time_of_day(began)) }
            p { (describe_outage(&outcomes, summary, now))
                @if report.outage.is_some_and(|outage| outage.until.is_none()) && report.closed_at.is_none() { " The outage is not over." } }
        }
        section.card { (render_figures(&outcomes, summary)) }
        @if let Some(longest) = outcomes.iter().map(|outcome| outcome.down.or(outcome.promised).unwrap_or(Period::mins(1))).max() {
            (render_downtimes(&outcomes, longest, began, now))
        }
        section.card { h2 { "What happened" } ol.story { @for line in &report.milestones { li {
            (formatting::render_time(began, line.at)) span.whole { (messages::format_log_entry(now, line.at, &Message::from_stored(&line.text))) }
        } } } }
        (render_lessons(&outcomes, began))
        @if let Some(ledger) = ledger { (render_who_was_told(ledger, &outcomes, began)) }
    }
}

/// Empty if there are no guests.
fn list_names<'a>(outcomes: impl IntoIterator<Item = &'a &'a GuestOutcome>) -> String {
    let names: BTreeSet<String> = outcomes.into_iter().map(|outcome| words::truncate_line(&outcome.name, 40)).collect();
    if names.is_empty() {
        return String::new();
    }
    let mut names = Vec::from_iter(names);
    if names.len() > NAMES_SHOWN {
        let more = names.split_off(NAMES_SHOWN - 1).len();
        names.push(format!("{more} more"));
    }
    format_list(names)
}

fn count_guests(outcomes: &[&GuestOutcome], condition: impl Fn(&GuestOutcome) -> bool) -> usize {
    outcomes.iter().filter(|outcome| condition(outcome)).map(|outcome| outcome.guest).collect::<BTreeSet<_>>().len()
}

/// `outcomes` begin with the worst.
fn describe_outage(outcomes: &[&GuestOutcome], summary: OutageSummary, now: Time) -> String {
    let stopped = format_count(summary.stopped, "guest");
    let mut sentences = vec![match list_names(outcomes.iter().filter(|outcome| outcome.has_broken_promise())) {
        names if names.is_empty() => format!("{stopped} stopped."),
        names => format!("{stopped} stopped, and the promised recovery time was missed for {names}."),
    }];
    let downtimes: Vec<Period> = outcomes.iter().filter_map(|outcome| outcome.down).collect();
    match downtimes[..] {
        [] => {}
        [only] => sentences.push(format!("1 was back after {}.", format_period(only))),
        [longest, second, ..] if longest.0 > 2 * second.0 => sentences.push(format!(
            "{} back within {}, the last after {}.",
            if downtimes.len() == 2 { "1 was".to_owned() } else { format!("{} were", downtimes.len() - 1) },
            format_period(second),
            format_period(longest)
        )),
        [longest, ..] => sentences.push(format!("{} were back within {}.", downtimes.len(), format_period(longest))),
    }
    if summary.not_back > 0 {
        sentences.push(format!("{} did not come back.", summary.not_back));
    }
    let losing: Vec<_> = outcomes.iter().filter(|outcome| outcome.has_lost_data()).collect();
    match losing[..] {
        [] if outcomes.is_empty() || outcomes.iter().any(|outcome| outcome.data != Some(DataState::Whole)) => {}
        [] => sentences.push("No data on their disks was lost.".to_owned()),
        [only] => sentences.push(format!("{} lost data: {}.", only.name, describe_loss(only, now))),
        _ => sentences.push(format!("{} lost data.", list_names(losing))),
    }
    sentences.join(" ")
}

fn describe_loss(outcome: &GuestOutcome, now: Time) -> String {
    match (outcome.data, outcome.down_since) {
        (Some(data), Some(failed_at)) => {
            let disks: Vec<String> = outcome.losses.disks.iter().map(|disk| disk.key.clone()).collect();
            messages::format_phrase(now, &data.describe_loss(failed_at, &disks))
        }
        _ => outcome.lost.clone(),
    }
}

fn render_figures(outcomes: &[&GuestOutcome], summary: OutageSummary) -> Html {
    let losing = count_guests(outcomes, GuestOutcome::has_lost_data);
    let promised = count_guests(outcomes, |outcome| outcome.promised.is_some());
    let broken = count_guests(outcomes, GuestOutcome::has_broken_promise);
    html! { dl.nums {
        div { dt { @if summary.stopped == 1 { "guest stopped" } @else { "guests stopped" } } dd.big { (summary.stopped) } }
        @if let Some(longest) = summary.longest_downtime { div {
            dt { "longest downtime" @if summary.not_back > 0 { " of those that are back" } } dd.big { (format_period(longest)) }
        } }
        @if summary.not_back > 0 { div { dt { "not back" } dd.big.say.no { (summary.not_back) } } }
        @if !outcomes.is_empty() { div { dt { "lost data" } dd.big.say[losing > 0].you[losing > 0] { (losing) } } }
        @if promised > 0 { div { dt { "back within the promise" } dd.big.say[broken > 0].no[broken > 0] { (promised - broken) " of " (promised) } } }
    } }
}

fn describe_method(outcome: &GuestOutcome, began: Time, now: Time) -> String {
    let copied_at = match outcome.data {
        Some(DataState::AsOf(at)) => format!(" of {}", formatting::format_time(began, at)),
        _ => String::new(),
    };
    let method = match outcome.method {
        Some(OutcomeMethod::Ha) => "restarted by HA".to_owned(),
        Some(OutcomeMethod::SharedDisks) => "started on another node".to_owned(),
        Some(OutcomeMethod::Replica) => format!("started from its replica{copied_at}"),
        Some(OutcomeMethod::Backup) => format!("restored from the backup{copied_at}"),
        Some(OutcomeMethod::AtHome) => "started on its own node".to_owned(),
        None => outcome.way.clone(),
    };
    if outcome.down.is_none() || (outcome.data == Some(DataState::Whole) && outcome.losses.is_empty()) {
        return method;
    }
    format!("{method}; lost: {}{}", describe_loss(outcome, now), outcome.losses)
}

/// Guests that fared alike share a row.
fn render_downtimes(outcomes: &[&GuestOutcome], longest: Period, began: Time, now: Time) -> Html {
    let mut rows: Vec<(String, Vec<&GuestOutcome>)> = Vec::new();
    for &outcome in outcomes {
        let method = describe_method(outcome, began, now);
        let has_same_times = |other: &GuestOutcome| (other.down, other.promised) == (outcome.down, outcome.promised);
        match rows.iter_mut().find(|(known, alike)| *known == method && has_same_times(alike[0])) {
            Some((_, alike)) => alike.push(outcome),
            None => rows.push((method, vec![outcome])),
        }
    }
    // A much longer promise gets no mark, because it would shrink every bar.
    let promises = outcomes.iter().filter_map(|outcome| outcome.promised);
    let scale = promises.filter(|promised| promised.0 <= 2 * longest.0).fold(longest, Ord::max).0.as_secs();
    let share = |period: Period| format_percent(period.0.as_secs(), scale);
    html! { section.card {
        div.head { h2 { "Each guest, the worst first" } small { "bar: down · mark: promised" } }
        ul.gantt.downtimes { @for (method, alike) in &rows { @let first = alike[0]; li {
            b { @if alike.len() <= NAMES_IN_LABEL { (list_names(alike)) } @else { (format_count(alike.len(), "guest")) } }
            svg aria-hidden="true" {
                rect.no y="5" height="14" rx="3" width=(first.down.map_or_else(|| "100%".to_owned(), share)) {}
                @if let Some(promised) = first.promised.filter(|promised| promised.0.as_secs() <= scale) {
                    rect.now x=(share(promised)) width="2" height="24" {}
                }
            }
            span.say[first.has_broken_promise()].no[first.has_broken_promise()] { (first.down.map_or_else(|| "not back".to_owned(), format_period)) }
            small.whole {
                @if alike.len() > NAMES_IN_LABEL { (list_names(alike)) ": " } (method)
                @if let Some(promised) = first.promised { "; promised: " (format_period(promised)) }
            }
        } } }
    } }
}

fn render_lessons(outcomes: &[&GuestOutcome], began: Time) -> Html {
    let red: Vec<_> = outcomes.iter().filter(|outcome| outcome.red_since.is_some()).collect();
    let red_since = red.iter().filter_map(|outcome| outcome.red_since).min();
    let incomplete = list_names(outcomes.iter().filter(|outcome| !outcome.losses.disks.is_empty()));
    let lesson = |title: String, text: Html| {
        html! { li.you { (StatusMark::Warning.render_icon()) div { b { (title) } p { (text) } } } }
    };
    html! { @if red_since.is_some() || !incomplete.is_empty() { section.card { h2 { "What would have helped" } ul.list.why {
        @if let Some(since) = red_since { (lesson(
            format!("The recovery status of {} was red before the failure", list_names(red.iter().copied())),
            html! { "Since " (formatting::render_time(began, since)) ". The page Recovery lists what to fix." },
        )) }
        @if !incomplete.is_empty() { (lesson(
            format!("{incomplete} came back without a disk"),
            html! { "The backup or replica that was used did not have every disk." },
        )) }
    } } } }
}

/// It names no customer, because every role can read a report.
fn render_who_was_told(ledger: &CustomerLedger, outcomes: &[&GuestOutcome], began: Time) -> Html {
    let first_sent = ledger.customers.iter().filter_map(|customer| {
        let attempts = customer.letters.iter().flat_map(|letter| &letter.delivery.tries);
        let sent = attempts.filter(|attempt| attempt.outcome == RouteOutcome::Accepted).map(|attempt| attempt.last_at);
        sent.filter(|at| *at >= began).min()
    });
    let first_sent: Vec<Time> = first_sent.collect();
    let not_reached = ledger.customers.len() - first_sent.len();
    let unowned = list_names(outcomes.iter().filter(|outcome| outcome.has_no_owner));
    html! { section.card { h2 { "Who was told" } p.whole {
        @match first_sent.iter().min() {
            Some(at) => { (format_count(first_sent.len(), "customer")) ", from " (formatting::render_time(began, *at)) "." }
            None => { "No customer." }
        }
        @if not_reached > 0 { " Nothing about the outage was sent to " (format_count(not_reached, "customer")) "." }
        @if !unowned.is_empty() { " No owner was known for " (unowned) "." }
    } } }
}
