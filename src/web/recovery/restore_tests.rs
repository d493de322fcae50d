//! The card about restore tests: which one runs, which is next, and why none starts.

use std::collections::BTreeSet;

use maud::{Html, html};
use pitlane_model::api::recovery::{RecoveryView, RestoreTestSchedule, RunningRestoreTest};
use pitlane_model::ids::GuestId;
use pitlane_model::message::Message;
use pitlane_model::rules::recovery::RestoreTestRules;
use pitlane_model::text::words::{capitalize_first, format_count, format_list};
use pitlane_model::time::Time;

use crate::WebState;
use crate::console::marks::{StatusMark, render_progress_bar};
use crate::console::messages;
use crate::console::{formatting, words};

const UNTESTABLE_SHOWN: usize = 10;

pub(super) fn has_automatic_tests(view: &RecoveryView) -> bool {
    view.tests.as_ref().is_some_and(|schedule| schedule.enabled)
}

pub(super) fn render_restore_tests_card(web_state: &WebState, view: &RecoveryView) -> Html {
    let base = web_state.base_path();
    let now = web_state.clock.now();
    html! { section.card #tests {
        @if let Some(schedule) = &view.tests {
            h2 { "Automatic restore tests" }
            div.parts { (render_schedule(web_state, schedule, now)) }
        } @else { h2 { "The next restore test" } }
        @if !has_automatic_tests(view) {
            p { "Only a test shows that a backup boots, and how long it takes. Each guest's page has the commands." }
            @if let Some(test) = &view.trial { p { a.btn.whole href={ (base) "/guests/" (test.guest) } { "Test " (test.name) " next" } } }
        }
    } }
}

fn render_schedule(web_state: &WebState, schedule: &RestoreTestSchedule, now: Time) -> Html {
    let base = web_state.base_path();
    let link = |guest: GuestId, name: &str| html! { a href={ (base) "/guests/" (guest) } { (name) } };
    html! {
        dl.facts {
            @if let Some(rules) = web_state.rules.recovery.tests.as_ref().filter(|_| schedule.enabled) { (render_test_rules(rules)) }
            @if !schedule.enabled { dt { "When" } dd { "never: they are turned off" } }
            @for test in &schedule.running { dt { "Now" } dd { (link(test.guest, &test.name)) ": " (render_running_test(test, now)) } }
            @if let Some(next) = &schedule.next { dt { "Next" } dd {
                (link(next.guest, &next.name))
                @if let Some(at) = next.not_before.filter(|at| *at > now) { ", from " (formatting::render_time(now, at)) }
            } }
            @if let Some(why) = &schedule.waits { dt { "Waiting" } dd { (messages::format_phrase(now, &Message::from_stored(why))) } }
        }
        @if !schedule.untestable.is_empty() { details.fold.rule {
            summary { (StatusMark::Warning.render_inline(&format!("{} cannot be tested", format_count(schedule.untestable.len(), "guest")))) }
            ul.list { @for guest in schedule.untestable.iter().take(UNTESTABLE_SHOWN) { li.whole { (link(guest.guest, &guest.name)) ": " (guest.reason) } } }
            @if schedule.untestable.len() > UNTESTABLE_SHOWN { p.dim { "Each guest's page has its reason." } }
        } }
    }
}

fn render_test_rules(rules: &RestoreTestRules) -> Html {
    let storages: BTreeSet<&String> = rules.storage.iter().chain(rules.storage_by_node.values()).collect();
    html! {
        dt { "When" } dd {
            "each guest every " (formatting::format_period(rules.every)) ", at most " (rules.per_day) " a day"
            @if let Some(calendar) = &rules.when { ", in the calendar " (calendar) }
        }
        dt { "Where" } dd { "on " (format_list(storages)) ", without a network; the copy is removed" }
    }
}

pub(super) fn render_running_test(test: &RunningRestoreTest, now: Time) -> Html {
    let mark = if test.problem.is_some() { StatusMark::Warning } else { StatusMark::Working };
    html! {
        (mark.render_inline(&capitalize_first(&test.stage.to_string())))
        @if let Some(percent) = test.percent { " " (percent) "\u{a0}%" }
        " " small { "as " (test.copy) " on " (test.node) ", " (test.storage) ", since " (formatting::render_time(now, test.started_at)) }
        @if let Some(percent) = test.percent { (render_progress_bar(percent)) }
        @if let Some(problem) = &test.problem { p { (messages::format_phrase(now, &Message::from_stored(&words::to_sentence(problem, 400)))) "." } }
    }
}
