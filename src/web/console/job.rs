//! The technician's job sheet: which machine, what is wrong, what to do, and whether it may be switched off now. Its link is a
//! secret of one case; it opens nothing else, and ends with the case.

use std::collections::BTreeSet;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use maud::{Markup, html};
use pitlane_model::case::{Origin, Phase};
use pitlane_model::jobs::{DONE, Machine};
use pitlane_model::note::Noted;
use pitlane_model::shown::CaseView;
use pitlane_model::time::Time;
use serde::Deserialize;

use super::job_story::{TECHNICIAN, right_machine, steps, steps_done};
use super::marks::Mark;
use super::{asked, frame, job_board, job_paper, when, words};
use crate::Shared;
use crate::api::view;
use crate::error::Refusal;
use crate::extract::{Path, Query};
use crate::photos;

const WRITTEN_SHOWN: usize = 20;

#[derive(Default, Deserialize)]
pub struct Asked {
    /// `sent`: what was written is stored.
    #[serde(default)]
    said: String,
    /// One that was refused.
    request: Option<String>,
}

/// The open case that a code stands for. One that is over looks as one that never was.
pub async fn case_of(shared: &Shared, code: &str) -> Result<CaseView, Refusal> {
    let ended = || Refusal::Missing("such job, or it is over".to_owned());
    let id = shared.jobs.case(code).ok_or_else(ended)?;
    let seen = view(shared, id).await.map_err(|refusal| match refusal {
        Refusal::Missing(_) => ended(),
        other => other,
    })?;
    if seen.case.open() && seen.case.owed.work_order.is_some() { Ok(seen) } else { Err(ended()) }
}

pub async fn sheet(
    State(shared): State<Shared>,
    Path(code): Path<String>,
    Query(asked): Query<Asked>,
) -> Response {
    match case_of(&shared, &code).await {
        Ok(seen) => page(&shared, &code, &seen, asked).await.into_response(),
        Err(refusal) => ended(&shared, &refusal),
    }
}

/// `code`: its sheet may still be there.
pub fn refused(shared: &Shared, code: &str, refusal: &Refusal) -> Response {
    let main = html! {
        section.card { h1 { "That did not work" } p { (words::sentence(&refusal.to_string(), 600)) "." }
            p { a.btn.main href={ (shared.base()) "/job/" (code) } { "Back to the sheet" } } }
    };
    let markup = frame::sheet(shared, "Job", "", main);
    (refusal.status(), markup).into_response()
}

pub fn ended(shared: &Shared, refusal: &Refusal) -> Response {
    let main = html! {
        section.card {
            @if refusal.status() == StatusCode::NOT_FOUND {
                h1 { "This job is over" }
                p { "Thank you. There is nothing more to do here. If you still stand at the machine, leave it as it is, and call the operator." }
            } @else { h1 { "No answer just now" } p { (refusal) ". Touch nothing, and try again." } }
        }
    };
    let markup = frame::sheet(shared, "Job", "ended", main);
    (refusal.status(), markup).into_response()
}

/// What the parts of one sheet are made of.
struct Sheet<'a> {
    /// What its forms are sent to.
    address: String,
    seen: &'a CaseView,
    machine: Machine,
    done: BTreeSet<&'a str>,
    /// `None`: nobody has said.
    right: Option<bool>,
    /// It is at the technician to say something.
    works: bool,
    now: Time,
}

async fn page(shared: &Shared, code: &str, seen: &CaseView, asked: Asked) -> Markup {
    let case = &seen.case;
    let works = matches!(case.phase, Phase::HandedOver { claim: None, .. });
    let sheet = Sheet {
        address: format!("{}/job/{code}", shared.base()),
        seen,
        machine: shared.jobs.machines.get(&case.node).cloned().unwrap_or_default(),
        done: steps_done(&seen.story),
        right: right_machine(&seen.story),
        works,
        now: shared.clock.now(),
    };
    let title = case.owed.work_order.as_ref().and_then(|order| order.ticket.as_ref());
    let title =
        title.map_or_else(|| format!("Job {}", case.id), |ticket| words::short(&format!("Job {ticket}"), 44));
    let cancelled = matches!(case.phase, Phase::HandedOver { cancelled: Some(_), claim: None, .. });
    if works && !cancelled && sheet.right == Some(false) {
        return frame::sheet(shared, &title, "wrong", sheet.wrong_machine());
    }
    let cluster = shared.shown.borrow().clone();
    let around = job_board::Around {
        place: &sheet.machine.place,
        cluster: cluster.observed.pve.first.any_age(),
        led_by: cluster.led_by.as_deref(),
    };
    let board = job_board::of(seen, &around);
    let steps = steps(shared, seen);
    let photos = photos::of(shared, case.id).len();
    let main = html! {
        (asked::answer(shared, asked.request).await.unwrap_or_default())
        @if asked.said == "sent" { p.say.ok role="status" { (Mark::Good.icon()) "Stored. The operator sees it." } }
        (board.shown(sheet.now))
        @if cancelled { (sheet.has_left()) }
        (job_paper::ask_first(shared, case.id))
        @if case.called_off().is_none() { (job_board::proof(&seen.proof)) }
        (sheet.which_machine())
        (sheet.subject())
        (super::vendor::clock(shared, case.id))
        @if !works { (sheet.meanwhile()) } @else if !cancelled { (sheet.what_to_do(&steps)) }
        @if works && shared.jobs.photos.is_some() { (sheet.photos(photos)) }
        (sheet.written())
        (sheet.something_else())
    };
    let shape = format!("job {} {works} {cancelled} {:?}", case.phase.name(), sheet.right);
    frame::sheet(shared, &title, &shape, main)
}

impl Sheet<'_> {
    fn form(&self, what: &str, fields: Markup) -> Markup {
        html! {
            form method="post" action={ (self.address) "/" (what) } {
                input type="hidden" name="key" value=(pitlane_ports::random_hex::<16>());
                (fields)
            }
        }
    }

    /// Nothing green stands beside it, until somebody stands at the right one.
    fn wrong_machine(&self) -> Markup {
        let known = self.machine.serial_parts().is_some();
        html! {
            section.board.no role="alert" { (Mark::Stop.icon()) h1 { "WRONG MACHINE" }
                p { "Touch nothing at this one, and look for " (self.seen.case.node) "." } }
            section.card { h2 { "Which machine" } (self.place())
                @if known { (self.serial_form("It is this one")) }
                @else { (self.form("serial", html! { button.btn.main.wide { "I stand at " (self.seen.case.node) " now" } })) } }
            (self.something_else())
        }
    }

    fn place(&self) -> Markup {
        html! {
            p.big { (self.seen.case.node) }
            @if !self.machine.place.is_empty() { p { b { (self.machine.place) } } }
            @if let Some((known, _)) = self.machine.serial_parts() { p { "Serial " span.code { (known) "····" } } }
        }
    }

    fn serial_form(&self, button: &str) -> Markup {
        self.form("serial", html! {
            label for="serial" { "Read the serial on the machine. What are its last 4 characters?" }
            div.row { input #serial.code name="serial" maxlength="20" autocomplete="off" autocapitalize="characters" required; button.btn.main { (button) } }
        })
    }

    fn which_machine(&self) -> Markup {
        let case = &self.seen.case;
        let known = self.machine.serial_parts().is_some();
        html! {
            section.card {
                div.head { h2 { "Which machine" } @if !case.owed.locate.is_empty() { (Mark::Work.tag("its light blinks")) } }
                (self.place())
                @if known && self.right == Some(true) { p { (Mark::Good.say("It is the right machine.")) } }
                @else if known && self.works { (self.serial_form("It is this one")) }
                @else if let (false, Some(serial)) = (known, case.parts.machine_serial()) {
                    p { "Serial, as its own controller tells it: " span.code { (words::short(serial, 60)) } }
                }
            }
        }
    }

    fn subject(&self) -> Markup {
        let case = &self.seen.case;
        let text = words::sentence(&words::subject(case), 400);
        html! {
            section.card {
                @if matches!(case.origin, Origin::Person { .. }) { h2 { "What it is about" } p { (text) } }
                @else { h2 { "What is wrong" } ul.list.why { li.you { (Mark::Know.icon()) div { b { (text) } } } } }
            }
        }
    }

    fn what_to_do(&self, steps: &[String]) -> Markup {
        let fields = html! {
            fieldset { legend.hide { "Steps" } @for (n, step) in steps.iter().enumerate() {
                label.pick { input type="checkbox" name={ "step" (n) } checked[self.done.contains(step.as_str())]; span { (step) } }
            } }
            label { "What did you do? " small.dim { "New part? Write both numbers." } textarea name="text" rows="3" maxlength="2000" {} }
            button.btn.wide formaction={ (self.address) "/save" } { "Save, I am not done yet" }
            button.btn.main.wide { "The work is done" }
        };
        html! { section.card { h2 { "What to do" } (self.form("done", fields)) } }
    }

    /// The only thing that is still asked after "stop working".
    fn has_left(&self) -> Markup {
        let fields = html! {
            label { "Is it on or off, and is anything open? " textarea name="text" rows="2" maxlength="2000" {} }
            button.btn.main.wide { "I have left the machine" }
        };
        html! { section.card { (self.form("done", fields)) } }
    }

    /// What happens while there is nothing to do at the machine.
    fn meanwhile(&self) -> Markup {
        html! {
            @match self.seen.case.phase {
                Phase::Proving { good_since: Some(_), .. } | Phase::GivingBack { .. } => {
                    section.card { h2 { "Before you go" } p { "Is the rack closed, and are your tools with you?" } }
                }
                Phase::Preparing { .. } | Phase::Draining { .. } => {
                    section.card { h2 { "What happens now" }
                        p { "pitlane moves the servers away. You need not do anything. When it is done, this page turns green." } }
                }
                _ => {}
            }
        }
    }

    fn photos(&self, stored: usize) -> Markup {
        html! {
            section.card.screen { div.head { h2 { "Photos" } @if stored > 0 { small { (stored) " stored" } } }
                form method="post" enctype="multipart/form-data" action={ (self.address) "/photo" } {
                    label for="photo" { "Labels, cables, what is broken " small.dim { "at most " (photos::SIZE_MAX >> 20) " MB each" } }
                    input #photo type="file" name="photo" accept="image/*" multiple required;
                    button.btn.wide { "Send" }
                }
            }
        }
    }

    /// What was written on this sheet, so that nobody writes it twice.
    fn written(&self) -> Markup {
        let ours = self.seen.story.iter().rev().filter_map(|line| match &line.note.what {
            Noted::Remark { by, text } | Noted::Calls { by, text } if by.as_str() == TECHNICIAN => {
                (!text.starts_with(DONE)).then_some((line.at, text))
            }
            Noted::ClaimedDone { by, note } if by.as_str() == TECHNICIAN && !note.is_empty() => {
                Some((line.at, note))
            }
            _ => None,
        });
        let lines: Vec<_> = ours.take(WRITTEN_SHOWN).collect();
        html! {
            @if !lines.is_empty() { section.card { h2 { "What you wrote" }
                ul.list { @for (at, text) in lines { li { (words::short(text, 2000)) " " small { (when::clock(self.now, at)) } } } } } }
        }
    }

    fn something_else(&self) -> Markup {
        let at_the_machine =
            matches!(self.seen.case.phase, Phase::HandedOver { .. } | Phase::Stranded { .. });
        let ways = [
            ("wrong-machine", "This is the wrong machine", "What does its label say?"),
            ("cannot-finish", "I cannot finish", "What is missing?"),
            ("more-damage", "I found more damage", "What did you see?"),
        ];
        let note = |fields: Markup| self.form("note", fields);
        html! {
            section.card.screen { h2 { @if at_the_machine { "Something else?" } @else { "Anything to add?" } }
                @if at_the_machine { @for (what, summary, question) in ways {
                    details.fold { summary { (summary) } (self.form(what, html! {
                        label { (question) textarea name="text" rows="2" required maxlength="2000" {} }
                        button.btn.wide { "Tell the operator now" }
                    })) }
                } }
                details.fold { summary { "Add a note" } (note(html! {
                    label { "For everybody who reads this job" textarea name="text" rows="2" required maxlength="2000" {} }
                    button.btn.wide { "Add the note" }
                })) }
            }
        }
    }
}
