//! What stands largest on a technician's sheet: what may be done to the machine at this moment.

use maud::{Markup, html};
use pitlane_model::case::{Ending, Handover, Phase};
use pitlane_model::note::Noted;
use pitlane_model::observed::Opinion;
use pitlane_model::rules::ProofCheck;
use pitlane_model::shown::{CaseView, StoryLine};
use pitlane_model::state::ProofLine;
use pitlane_model::time::{Period, Time, after};
use pitlane_model::wait::Wait;
use pitlane_model::words::list;

use super::marks::Mark;
use super::{when, words};

/// So long after the look a page without a script still says something about the machine.
const TRUST: std::time::Duration = std::time::Duration::from_secs(60);

pub struct Board {
    pub mark: Mark,
    title: &'static str,
    text: Markup,
    /// When that was seen to be so.
    seen: Option<Time>,
}

fn board(mark: Mark, title: &'static str, text: Markup) -> Board {
    Board { mark, title, text, seen: None }
}

/// What the service around the sheet knows.
pub struct Around<'a> {
    pub place: &'a str,
    pub cluster: Option<&'a Opinion>,
    /// Another instance looks after the cluster, so nothing is judged here.
    pub led_by: Option<&'a str>,
}

pub fn of(seen: &CaseView, around: &Around<'_>) -> Board {
    let (node, place) = (&seen.case.node, around.place);
    let at_the_machine = matches!(seen.case.phase, Phase::HandedOver { claim: None, .. });
    if at_the_machine && around.led_by.is_some() {
        let text = html! { "This page cannot see the machine at the moment. Call the operator before you touch anything." };
        return board(Mark::Stop, "DO NOT TOUCH", text);
    }
    if !at_the_machine && matches!(seen.case.wait, Some(Wait::Paused { .. })) {
        return board(
            Mark::Work,
            "PLEASE WAIT",
            html! { "The operator has paused the work. Call them if it takes long." },
        );
    }
    let only = html! { b { "Only " (node) @if !place.is_empty() { ": " (place) } "." } };
    let no = |why: &str| {
        let why = words::told(why, around.cluster, seen.now);
        board(
            Mark::Stop,
            "DO NOT TOUCH",
            html! { (why) ". Leave the machine as it is. This page turns green when it is free." },
        )
    };
    let safe = |judged: &Result<Time, String>, title, text| match judged {
        Ok(at) => Board { seen: Some(*at), ..board(Mark::Good, title, text) },
        Err(why) => no(why),
    };
    match &seen.case.phase {
        Phase::HandedOver { cancelled: Some(_), claim: None, .. } => board(
            Mark::Stop,
            "STOP WORKING",
            html! { "The job was called off. Leave the machine as it is, and say so below." },
        ),
        Phase::HandedOver { claim: Some(_), .. } => board(
            Mark::Work,
            "PLEASE WAIT",
            html! { "pitlane looks whether it is repaired. If the machine is off, switch it on." },
        ),
        Phase::HandedOver { handover: Handover::InPlace { .. }, .. } => match &seen.safe_to_pull {
            Some(pull) => {
                let disks = seen.case.in_place.as_ref().map(|served| list(&served.disks)).unwrap_or_default();
                safe(
                    pull,
                    "TAKE OUT THE DISK",
                    html! { b { "Only " (disks) " of " (node) "." } " Leave the machine on: it works on." },
                )
            }
            None => no("it is not known which disk it is"),
        },
        Phase::HandedOver { .. } => safe(&seen.safe_to_power_off, "SAFE TO POWER OFF", only),
        Phase::Proving { good_since: None, .. } => {
            let good = seen.proof.iter().filter(|line| line.why.is_none()).count();
            let text = html! { @if !seen.proof.is_empty() { (good) " of " (seen.proof.len()) " checks are good. " } "If the machine is off, switch it on." };
            board(Mark::Work, "PLEASE WAIT", text)
        }
        Phase::Proving { good_since: Some(since), .. } => {
            let until = soak(&seen.story).map(|soak| after(*since, soak.0));
            leave(
                html! { "pitlane watches " (node) @if let Some(until) = until { " until " (when::clock(seen.now, until)) } ", and calls if something fails." },
            )
        }
        Phase::GivingBack { why: Ending::Returned | Ending::Served, .. } => {
            leave(html! { (node) " is in service again." })
        }
        Phase::GivingBack { .. } => board(
            Mark::Stop,
            "DO NOT TOUCH",
            html! { "The operator has ended the job. There is nothing more to do here." },
        ),
        Phase::Stranded { .. } => no("it died with guests aboard"),
        _ => no("it is not empty yet"),
    }
}

fn leave(text: Markup) -> Board {
    board(Mark::Good, "YOU CAN LEAVE", html! { "All checks are good. Thank you! " (text) })
}

/// How long the checks have to stay good.
fn soak(story: &[StoryLine]) -> Option<Period> {
    story.iter().rev().find_map(|line| match line.note.what {
        Noted::ProofBegins { soak } => Some(soak),
        _ => None,
    })
}

impl Board {
    pub fn shown(&self, now: Time) -> Markup {
        html! {
            section class={ "board screen " (self.mark.class()) } data-live="board" {
                (self.mark.icon()) h1 { (self.title) } p { (self.text) }
                @if let Some(seen) = self.seen {
                    p { "Checked at " (when::second(now, seen)) ". Is it later than " (when::clock(now, after(seen, TRUST))) "? Then check again first." }
                }
                a.btn.wide href="" { "Check again now" }
            }
            // live.js shows it when the phone has had no answer for a minute.
            section.board.old role="status" {
                (Mark::Quiet.icon()) h2.big { "CHECK AGAIN FIRST" }
                p { b { "Touch nothing before you have looked again." } }
                p { "This answer is old. The phone has no network, or the page slept." }
                a.btn.wide href="" { "Check again now" }
            }
        }
    }
}

/// Each check in the words of somebody who stands at the machine.
pub fn proof(lines: &[ProofLine]) -> Markup {
    html! {
        div data-live="proof" { @if !lines.is_empty() {
            @let repaired = lines.iter().all(|line| line.why.is_none());
            section.card { h2 { @if repaired { "It is repaired" } @else { "Is it repaired?" } } ul.list { @for line in lines {
                li.head { span { (name(line.check)) } @match &line.why {
                    None => { (Mark::Good.say("good")) }
                    Some(why) => { span { (Mark::Quiet.say("not yet")) " " small { (words::short(why, 200)) } } }
                } }
            } } }
        } }
    }
}

fn name(check: ProofCheck) -> &'static str {
    match check {
        ProofCheck::AlertsClear => "No alarm",
        ProofCheck::SensorsOk => "The sensor of the part",
        ProofCheck::Inventory => "All parts are there",
        ProofCheck::NodeServices => "The machine answers",
        ProofCheck::TimeSync => "The clock is right",
        ProofCheck::OsdsUp => "Its disks have started",
        ProofCheck::PgsClean => "The storage is whole",
    }
}
