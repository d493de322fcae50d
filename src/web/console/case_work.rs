//! The technician's side of a case: what is asked, whether the machine may be switched off, and how much time is left.

use maud::{Markup, html};
use pitlane_model::access::Right;
use pitlane_model::case::{Case, Claim, Phase};
use pitlane_model::shown::CaseView;
use pitlane_model::time::{Time, age};
use pitlane_model::time_box::TimeBox;

use super::case_asks::form;
use super::job_paper::qr;
use super::job_story::{steps, title};
use super::marks::Mark;
use super::{when, words};
use crate::Shared;
use crate::auth::Who;

pub fn technician(shared: &Shared, who: &Who, seen: &CaseView, now: Time) -> Markup {
    let case = &seen.case;
    let claim = match &case.phase {
        Phase::HandedOver { claim, .. } => claim.as_ref(),
        Phase::Proving { claim, .. } => Some(claim),
        _ => None,
    };
    let has_it =
        matches!(case.phase, Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::Stranded { .. });
    let ordered = case.open() && case.owed.work_order.is_some();
    let title = title(shared, seen).filter(|_| ordered);
    let reports = who.role.may(Right::Report);
    html! {
        @if let Some(work) = &case.work { section.card data-live="round" {
            h2 { a href={ (shared.base()) "/rounds/" (work.round) } { "Round " (work.round) } }
            p { "The node's helper does the work. Kernel before: " (work.old_kernel) "." }
            (super::rounds::output(&work.result.lines))
        } }
        @if (has_it && case.work.is_none()) || ordered { section.card {
            h2 { (title.as_deref().unwrap_or("The technician")) }
            @if matches!(case.phase, Phase::HandedOver { .. }) { div data-live="safe" { (safe(seen, now)) } }
            @if let Some(claim) = claim { (said(claim, now)) }
            @else if ordered && !matches!(case.phase, Phase::GivingBack { .. }) { ol.list { @for step in steps(shared, seen) { li { (step) } } } }
            @if ordered && reports { (sheet(shared, case)) }
            @if has_it && claim.is_none() && reports {
                details.fold { summary { "The technician told you that it is done?" }
                    (form(&shared.base(), case.id, "done", "", html! {
                        label { "What was done" input name="text" maxlength="400"; }
                        label.pick { input type="checkbox" name="hands_off" value="yes"; span { "Nobody works on the machine any more" } }
                        button.btn.main.wide { "It is done" }
                    }))
                }
            }
        } }
    }
}

fn said(claim: &Claim, now: Time) -> Markup {
    html! {
        p { b { (claim.by) } " said “done” at " (when::clock(now, claim.at))
            @if !claim.note.is_empty() { ": “" (words::short(&claim.note, 600)) "”" } "." }
    }
}

fn sheet(shared: &Shared, case: &Case) -> Markup {
    html! {
        p { a.btn href={ (shared.base()) "/job/" (shared.jobs.code(case.id)) } { "Open the job sheet" } }
        @if let Some(link) = shared.jobs.link(case.id) {
            details.fold { summary { "Its link, to be sent or scanned" } (qr(&link)) p { code.whole { (link) } } }
        }
        p { small { "Whoever has its link can tick steps, write notes and say “done”. Nothing else." } }
    }
}

/// Said only of a judgement that is fresh as the page is made; the page says when, for it stays on a screen.
fn safe(seen: &CaseView, now: Time) -> Markup {
    let line = |judged: &Result<Time, String>, yes: &str, no: &str| match judged {
        Ok(at) => {
            html! { p { (Mark::Good.say(yes)) br; small { "checked at " (when::second(now, *at)) ". Look again just before you do it." } } }
        }
        Err(why) => html! { p { (Mark::Stop.say(no)) br; small { (words::told(why, None, now)) } } },
    };
    html! {
        @if let Some(pull) = &seen.safe_to_pull { (line(pull, "The disk may be taken out", "Do not take the disk out")) }
        (line(&seen.safe_to_power_off, "Safe to power off", "Do not power it off"))
    }
}

/// The time box, with the last moments that still fit into it.
pub fn left(case: &Case, time_box: &TimeBox, now: Time) -> Markup {
    let all = time_box.within.0.as_secs().max(1);
    let used = age(now, time_box.since).as_secs().min(all);
    let x = |at: Time| when::percent(age(at, time_box.since).as_secs().min(all), all);
    html! {
        div.head { h2 { "Time left" } small { @if time_box.over(now) { "overrun" } @else { (when::span(all - used)) } } }
        ul.gantt.box { li { svg role="img" aria-label={ (when::span(used)) " of " (when::span(all)) " are used" } {
            rect.left y="6" width="100%" height="12" rx="3" {}
            rect class=(if time_box.late(now) { "late" } else { "run" }) y="6" width=(when::percent(used, all)) height="12" rx="3" {}
            rect.now x=(x(time_box.abort_by)) y="0" width="2" height="24" {}
        } } }
        dl.facts {
            @if let Some(at) = time_box.done_by { dt { (when::clock(now, at)) } dd { "latest “done”, so that the proof still fits" } }
            @if case.called_off().is_none() { dt { (when::clock(now, time_box.abort_by)) } dd { "latest moment to call it off, as it goes now" } }
            dt { (when::clock(now, time_box.ends)) } dd { (case.node) " has to be back. Later, pitlane tells you." }
        }
    }
}
