//! How the guests of a case move: when each is expected to, and when it did.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::StoryLine;
use crate::case::{Case, Phase};
use crate::ids::{GuestId, NodeName};
use crate::note::Noted;
use crate::owed::{GuestDebt, Whereabouts};
use crate::plan::Move;
use crate::time::{Time, after};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestMove {
    pub guest: GuestId,
    pub name: String,
    /// `None`: home, or where HA takes it, which is known when it has arrived.
    pub to: Option<NodeName>,
    /// By the plan.
    pub expected: Option<(Time, Time)>,
    /// `None`: it has not set out, or only its arrival was seen.
    pub began: Option<Time>,
    /// `None`: it has not arrived.
    pub ended: Option<Time>,
    /// It did not move; it is tried again.
    pub failed: bool,
}

impl GuestMove {
    fn new(guest: GuestId, name: &str, to: Option<&NodeName>) -> Self {
        let (name, to) = (name.to_owned(), to.cloned());
        Self { guest, name, to, expected: None, began: None, ended: None, failed: false }
    }
}

/// What this phase is to move: our own moves, and HA's.
fn planned(case: &Case) -> Vec<GuestMove> {
    let ours = |step: &Move| GuestMove::new(step.guest, &step.name, Some(&step.to));
    let by_ha = |(id, debt): (&GuestId, &GuestDebt)| GuestMove::new(*id, &debt.name, None);
    match &case.phase {
        Phase::Draining { since, clearance, course, .. } => {
            let plan = clearance.plan();
            let of_ha = case.owed.guests.iter().filter(|(id, _)| plan.ha.contains_key(id)).map(by_ha);
            // Planned again on the way, it is no longer known when each was to begin.
            if !course.is_empty() {
                return course.iter().map(ours).chain(of_ha).collect();
            }
            let began = case.took.map_or(*since, |took| took.since.max(*since));
            let at = |secs| after(began, Duration::from_secs(secs));
            let expected = |guest| plan.expected(guest).map(|span| (at(span.begins), at(span.ends)));
            let all = plan.moves.iter().map(ours).chain(of_ha);
            all.map(|one| GuestMove { expected: expected(one.guest), ..one }).collect()
        }
        Phase::GivingBack { course, .. } => {
            let away = |debt: &GuestDebt| {
                matches!(debt.at, Whereabouts::Away { .. } | Whereabouts::Returning { .. })
            };
            let of_ha = case.owed.guests.iter().filter(|(_, debt)| debt.ha && away(debt)).map(by_ha);
            of_ha.chain(course.iter().map(ours)).collect()
        }
        _ => Vec::new(),
    }
}

/// The moves that these lines of a case's journal tell of. `here`: they are of the phase that it is in, so those that are still to come
/// are among them.
pub fn moves<'a>(case: &Case, story: impl Iterator<Item = &'a StoryLine>, here: bool) -> Vec<GuestMove> {
    let planned = if here { planned(case) } else { Vec::new() };
    let mut all: BTreeMap<GuestId, GuestMove> = planned.into_iter().map(|one| (one.guest, one)).collect();
    for line in story {
        let mut begins = |guest: GuestId, name: &str, to: Option<&NodeName>| {
            let known = all.entry(guest).or_insert_with(|| GuestMove::new(guest, name, to));
            (known.began, known.ended, known.failed) = (Some(line.at), None, false);
            known.to = to.cloned();
        };
        match &line.note.what {
            Noted::Leaves { guest, name, to, .. } | Noted::MakesRoom { guest, name, to, .. } => {
                begins(*guest, name, Some(to));
            }
            Noted::HaMoves { guest, name, to } => begins(*guest, name, to.as_ref()),
            Noted::GoesHome { guest, name, .. } | Noted::HaBringsHome { guest, name } => {
                begins(*guest, name, None);
            }
            // HA may begin and end a move between two looks: then only the arrival is in the journal.
            Noted::Arrived { guest, name, node, .. } | Noted::MovedByOthers { guest, name, node } => {
                let known = all.entry(*guest).or_insert_with(|| GuestMove::new(*guest, name, None));
                (known.to, known.ended, known.failed) = (Some(node.clone()), Some(line.at), false);
            }
            Noted::Home { guest, name, .. }
                if all.contains_key(guest) || case.owed.guests.get(guest).is_some_and(|debt| debt.ha) =>
            {
                all.entry(*guest).or_insert_with(|| GuestMove::new(*guest, name, None)).ended = Some(line.at);
            }
            Noted::MoveFailed { guest, .. } | Noted::MoveCancelled { guest, .. } => {
                if let Some(known) = all.get_mut(guest) {
                    (known.ended, known.failed) = (Some(line.at), true);
                }
            }
            _ => {}
        }
    }
    let mut all: Vec<GuestMove> = all.into_values().collect();
    let begins = |one: &GuestMove| {
        one.began.or(one.ended).or(one.expected.map(|(begins, _)| begins)).unwrap_or(Time::MAX)
    };
    all.sort_by_key(begins);
    all
}
