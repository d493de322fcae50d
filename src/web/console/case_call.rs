//! The one thing that matters most in a case: who must act, and with what. Its texts are renewed, its forms are not.

use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::case::{Case, Ending, Phase};
use pitlane_model::plan::Plan;
use pitlane_model::shown::CaseView;
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::case_asks::{call_off, form, may_be_called_off};
use super::cases::{ending_of, lasted};
use super::job_story::open_call;
use super::marks::Mark;
use super::{when, words};
use crate::auth::Who;

pub fn call(base: &str, who: &Who, seen: &CaseView, plan: Option<&Plan>, now: Time) -> Markup {
    let case = &seen.case;
    let (mark, title, text) = state(seen, plan, now);
    // Nobody approves what cannot be read here.
    let possible = case.awaits_approval().filter(|_| plan.is_some() && can_begin(case));
    let approves = possible.filter(|_| who.role.may(Right::Approve));
    html! {
        section class={ "call " (mark.class()) @if !case.open() { " calm" } } {
            span data-live="icon" { (mark.icon()) }
            div data-live="call" { h2 { (title) } p { (text) } }
            @if let Some(hash) = approves {
                (form(base, case.id, "approve", "row", html! {
                    input type="hidden" name="plan" value=(hash);
                    button.btn.main { @if case.schedule.awaited().is_some() { "Approve and announce it" } @else if case.asks_for_approval() { "Approve and begin now" } @else { "Approve; it begins when it may" } }
                }))
            } @else if case.called_off().is_some() && case.helper_work().is_none() && who.role.may(Right::Report) {
                @if matches!(case.phase, Phase::HandedOver { claim: None, .. }) {
                    (form(base, case.id, "done", "row", html! {
                        input type="hidden" name="hands_off" value="yes";
                        button.btn.main { "Nobody works on it any more" }
                    }))
                }
            } @else if case.awaits_approval().is_none() && may_be_called_off(who, case) {
                details.kill { summary.btn { "Call it off" } (call_off(base, case, "card")) }
            }
        }
    }
}

/// In mode observe an approval would be for nothing now, and for a surprise later.
pub fn can_begin(case: &Case) -> bool {
    !matches!(case.wait, Some(Wait::ObserveOnly))
}

/// What a person is asked to allow.
pub fn question(case: &Case, plan: Option<&Plan>) -> String {
    let node = &case.node;
    if case.in_place.is_some() {
        return format!("May a disk of {node} be changed while the node works on?");
    }
    match plan.map_or(0, |plan| plan.moves.len() + plan.ha.len()) {
        0 => format!("May pitlane take {node} out?"),
        guests => format!("May pitlane move {} away from {node}?", count(guests, "guest")),
    }
}

/// What happens now, where nobody has to do anything.
pub fn at_work(case: &Case) -> String {
    let node = &case.node;
    let what = match (&case.phase, case.in_place.is_some()) {
        _ if let Some(work) = case.helper_work() => format!("{node} {}", work.doing()),
        (Phase::Proving { .. }, _) if case.work.is_some() => format!("pitlane looks whether {node} is well"),
        (Phase::Proving { cancelled: Some(_), .. }, _) => {
            format!("Called off. pitlane looks whether {node} is well")
        }
        (Phase::HandedOver { claim: Some(_), .. }, _) => {
            format!("The work on {node} is done, and pitlane looks whether it is repaired")
        }
        (Phase::HandedOver { .. }, true) => format!("The technician changes a disk of {node}"),
        (Phase::HandedOver { .. }, false) => format!("The technician has {node}"),
        (Phase::Proving { .. }, true) => format!("pitlane watches the new disk of {node}"),
        (Phase::Proving { .. }, false) => format!("pitlane watches the repair of {node}"),
        (Phase::GivingBack { .. }, _) => format!("What was taken for {node} goes back"),
        (_, true) => format!("pitlane prepares the change of a disk of {node}"),
        (_, false) => format!("The guests of {node} are moving"),
    };
    format!("{what}. Nothing for you to do.")
}

fn state(seen: &CaseView, plan: Option<&Plan>, now: Time) -> (Mark, String, Markup) {
    let case = &seen.case;
    let node = &case.node;
    // Ours, and short: what is asked of Ceph at the moment is no news.
    let waits = case.wait.as_ref().filter(|wait| !wait.quiet());
    let wait = html! { @if let Some(wait) = waits {
        (words::told(&wait.to_string(), None, now)) ". " (words::remedy(wait, Some(case)))
    } };
    // Before anything is taken, whatever it waits for is the news.
    let why = html! { @if let Some(wait) = &case.wait { (words::told(&wait.to_string(), None, now)) ". " (words::remedy(wait, Some(case))) } };
    match &case.phase {
        Phase::Closed { ending, at, .. } => {
            let (mark, word) = ending_of(ending);
            let text = html! {
                @if let Ending::Aborted { by, reason } | Ending::Retired { by, reason } = ending {
                    "By " (by) @if !reason.is_empty() { ": “" (words::short(reason, 400)) "”" } ". "
                }
                "Everything was given back. It took " (when::span(lasted(case, now))) ", until " (when::clock(now, *at)) "."
            };
            (mark, word.to_owned(), text)
        }
        Phase::Stranded { .. } => (Mark::Stop, format!("{node} died with guests aboard"), wait),
        _ if case.asks_for_approval() => {
            let second = matches!(case.wait, Some(Wait::SecondPerson { .. }));
            let forecast = plan.and_then(|plan| plan.forecast.as_ref());
            let text = html! {
                @if let Some(forecast) = forecast { "It takes about " (when::rough(forecast.secs)) "; then the work on it can begin. " }
                "Asked at " (when::since(now, case.phase.since())) ". " @if second { (wait) }
            };
            (Mark::Person, question(case, plan), text)
        }
        _ if case.helper_work().is_some() => match case.needs_a_person() {
            true => (Mark::Person, format!("{node} needs you"), wait),
            false => (Mark::Work, at_work(case), wait),
        },
        Phase::HandedOver { cancelled: Some(off), claim: None, .. } => {
            let text = html! {
                (off.by) " called it off" @if !off.reason.is_empty() { ": “" (words::short(&off.reason, 400)) "”" }
                ". Everything goes back as soon as nobody has a hand in the machine."
            };
            (Mark::Person, format!("Does somebody still work on {node}?"), text)
        }
        Phase::HandedOver { claim: None, .. } if let Some(call) = open_call(&seen.story) => {
            let text =
                html! { "“" (words::short(call, 600)) "” A note here tells everybody that it is answered." };
            (Mark::Person, "The technician needs an answer".to_owned(), text)
        }
        _ if case.needs_a_person() => (Mark::Person, format!("{node} needs you"), wait),
        Phase::Confirming { .. } => {
            (Mark::Quiet, "pitlane makes sure that it is true. Nothing for you to do.".to_owned(), why)
        }
        Phase::Preparing { .. } if case.schedule.awaited().is_some() => {
            (Mark::Quiet, format!("{node} waits for its date"), why)
        }
        Phase::Preparing { .. } => (Mark::Quiet, format!("{node} waits until it may leave"), why),
        phase => {
            let text = html! {
                @match (phase, seen.progress) {
                    (Phase::Draining { .. }, Some(progress)) if progress.all > 0 => { b { (progress.done) " of " (progress.all) } " guests have left. " }
                    (Phase::GivingBack { .. }, Some(progress)) if progress.all > 0 => { b { (progress.done) " of " (progress.all) } " guests are home. " }
                    (Phase::HandedOver { claim: None, .. }, _) => "When the technician says “done”, pitlane watches the repair and gives everything back. ",
                    _ => "",
                }
                @if let Some(empty) = seen.time_box.and_then(|time_box| time_box.empty) { (node) " is free at about " (when::clock(now, empty)) ". " }
                (wait)
            };
            (Mark::Work, at_work(case), text)
        }
    }
}
