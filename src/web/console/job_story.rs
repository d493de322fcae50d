//! What the journal knows of a job sheet: steps that are done, whether it is the right machine, and what is asked of the operator.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::{Handover, Phase};
use pitlane_model::jobs::DONE;
use pitlane_model::note::Noted;
use pitlane_model::returned::{Returned, fill};
use pitlane_model::shown::{CaseView, StoryLine};

use super::words;
use crate::Shared;

/// How the journal calls whoever has the sheet.
pub const TECHNICIAN: &str = "technician at the machine";
pub const RIGHT_MACHINE: &str = "it is the right machine";
/// Remarks and calls that begin so say that somebody stood at another one.
pub const WRONG_MACHINE: &str = "Wrong machine";
/// A step of the shipped policies. The sheet asks for the serial itself, where it knows it.
const SERIAL_STEP: &str = "Compare the serial number on the sheet";

/// What the work order is called; `None`: its policy does not say, or is gone.
pub fn title(shared: &Shared, seen: &CaseView) -> Option<String> {
    let policy = shared.rules.policy(&seen.case.policy)?;
    let title = fill(&policy.work_order.title, &seen.case, &policy.class, &returned(&seen.story));
    (!title.is_empty()).then_some(title)
}

/// What the work order asks for, between what every work on a machine begins and ends with.
pub fn steps(shared: &Shared, seen: &CaseView) -> Vec<String> {
    let case = &seen.case;
    let Some(policy) = shared.rules.policy(&case.policy) else { return Vec::new() };
    let returned = returned(&seen.story);
    let replace = returned.iter().filter(|one| one.enough).map(Returned::replacement);
    let asked = policy.work_order.checklist.iter().map(|text| fill(text, case, &policy.class, &returned));
    let asked = replace.chain(asked).map(|text| words::sentence(&text, 600));
    let machine = shared.jobs.machines.get(&case.node);
    let asks_serial = machine.is_some_and(|machine| machine.serial_parts().is_some());
    let asked = asked.filter(|step| !(asks_serial && step.starts_with(SERIAL_STEP)));
    let in_place = matches!(case.phase, Phase::HandedOver { handover: Handover::InPlace { .. }, .. });
    let around = |text: &str| (!in_place).then(|| text.to_owned());
    around("If the work needs it, switch the machine off while the job sheet is green")
        .into_iter()
        .chain(asked)
        .chain(around("Put all cables back as they were, and switch the machine on"))
        .collect()
}

/// Parts that were served before, as the journal has them.
fn returned(story: &[StoryLine]) -> Vec<Returned> {
    let again = story.iter().filter_map(|line| match line.note.what.clone() {
        Noted::CameAgain { fault, times, within, cases, enough } => {
            Some((fault.clone(), Returned { fault, times, within, cases, enough }))
        }
        _ => None,
    });
    again.collect::<BTreeMap<_, _>>().into_values().collect()
}

/// Since the machine was handed over last.
pub fn steps_done(story: &[StoryLine]) -> BTreeSet<&str> {
    let mut done = BTreeSet::new();
    for line in story {
        match &line.note.what {
            Noted::HandedOver { .. } | Noted::HandedOverInPlace { .. } | Noted::ProofBroken { .. } => {
                done.clear();
            }
            Noted::Remark { text, .. } => done.extend(text.strip_prefix(DONE)),
            _ => {}
        }
    }
    done
}

/// `None`: nobody has said since the machine was handed over.
pub fn right_machine(story: &[StoryLine]) -> Option<bool> {
    story.iter().rev().find_map(|line| match &line.note.what {
        Noted::HandedOver { .. } | Noted::HandedOverInPlace { .. } => Some(None),
        Noted::Remark { text, .. } if text.strip_prefix(DONE) == Some(RIGHT_MACHINE) => Some(Some(true)),
        Noted::Remark { text, .. } | Noted::Calls { text, .. } if text.starts_with(WRONG_MACHINE) => {
            Some(Some(false))
        }
        _ => None,
    })?
}

/// What the technician needs an answer to. A note by somebody else answers it, and so does the end of the work.
pub fn open_call(story: &[StoryLine]) -> Option<&str> {
    let last = story.iter().rev().find(|line| match &line.note.what {
        Noted::Remark { by, .. } => by.as_str() != TECHNICIAN,
        Noted::Calls { .. }
        | Noted::ClaimedDone { .. }
        | Noted::HandedOver { .. }
        | Noted::HandedOverInPlace { .. } => true,
        _ => false,
    })?;
    match &last.note.what {
        Noted::Calls { by, text } if by.as_str() == TECHNICIAN => Some(text),
        _ => None,
    }
}
