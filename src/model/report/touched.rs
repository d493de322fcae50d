//! What each guest went through: how long it was locked while it moved, restarting, or off. From what happened to it, so that a guest
//! whose move failed counts as well.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::span;
use crate::ids::GuestId;
use crate::note::{Note, Noted};
use crate::plain::plain;
use crate::plan::How;
use crate::time::{Period, Time};
use crate::wait::Wait;

/// One guest, with the interruptions of the whole case added up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestImpact {
    pub guest: GuestId,
    pub name: String,
    /// It ran, and could not be started, stopped or changed.
    pub locked: Period,
    /// Stopped, moved and started again.
    pub restarting: Period,
    /// Shut down for the work, or down or frozen by its move.
    pub off: Period,
}

#[derive(Clone, Copy, PartialEq)]
enum Interruption {
    Locked,
    Restarting,
    Off,
}

/// Every guest that was anything of it, the longest break first. `end`: how long what is not over has lasted.
pub(super) fn touched(notes: &[Note], end: Time) -> Vec<GuestImpact> {
    let mut all: BTreeMap<GuestId, (GuestImpact, Option<(Interruption, Time)>)> = BTreeMap::new();
    for Note { at, what, .. } in notes {
        let Some((guest, name, next)) = becomes(what) else { continue };
        let new = || {
            let zero = Period::secs(0);
            (GuestImpact { guest, name: String::new(), locked: zero, restarting: zero, off: zero }, None)
        };
        let (touched, interruption) = all.entry(guest).or_insert_with(new);
        if let Some(name) = name {
            touched.name = plain(name);
        }
        match (&interruption, next) {
            // Moved while it was down for the work, it is down all the same.
            (
                Some((Interruption::Off, _)),
                Next::Is(Interruption::Locked | Interruption::Restarting) | Next::Moved,
            ) => continue,
            (Some((now, _)), Next::Is(next)) if *now == next => continue,
            _ => {}
        }
        touched.add(interruption.take(), *at);
        if let Next::Is(next) = next {
            *interruption = Some((next, *at));
        }
    }
    let over = all.into_values().map(|(mut touched, interruption)| {
        touched.add(interruption, end);
        touched
    });
    let mut all: Vec<GuestImpact> = over.filter(|one| one.down() + one.locked.0 > Duration::ZERO).collect();
    all.sort_by_key(|one| (std::cmp::Reverse((one.down(), one.locked)), one.guest));
    all.truncate(super::LINES_MAX);
    all
}

/// What an event makes of a guest.
#[derive(Clone, Copy)]
enum Next {
    Is(Interruption),
    /// A move ended, this way or that.
    Moved,
    /// It runs, or pitlane no longer looks after it.
    Over,
}

fn becomes(what: &Noted) -> Option<(GuestId, Option<&String>, Next)> {
    let moving = |how: &How| match how {
        How::Offline => Next::Moved,
        how if how.restarts() => Next::Is(Interruption::Restarting),
        _ => Next::Is(Interruption::Locked),
    };
    Some(match what {
        Noted::Leaves { guest, name, how, .. } | Noted::GoesHome { guest, name, how } => {
            (*guest, Some(name), moving(how))
        }
        Noted::HaMoves { guest, name, .. } | Noted::HaBringsHome { guest, name } => {
            (*guest, Some(name), Next::Is(Interruption::Locked))
        }
        Noted::ShutsDown { guest, name, .. } => (*guest, Some(name), Next::Is(Interruption::Off)),
        Noted::Ill { wait: Wait::GuestFrozen { guest, .. } | Wait::GuestDown { guest, .. } } => {
            (*guest, None, Next::Is(Interruption::Off))
        }
        Noted::Arrived { guest, name, .. }
        | Noted::CameBack { guest, name }
        | Noted::Home { guest, name, .. } => (*guest, Some(name), Next::Moved),
        Noted::MoveFailed { guest, .. } | Noted::MoveCancelled { guest, .. } => (*guest, None, Next::Moved),
        Noted::StartedAgain { guest, name }
        | Noted::Woken { guest, name, .. }
        | Noted::RunsAgain { guest, name }
        | Noted::GuestGone { guest, name }
        | Noted::StoppedByOwner { guest, name, .. } => (*guest, Some(name), Next::Over),
        _ => return None,
    })
}

impl GuestImpact {
    fn down(&self) -> Duration {
        self.restarting.0 + self.off.0
    }

    fn add(&mut self, interruption: Option<(Interruption, Time)>, until: Time) {
        let Some((interruption, since)) = interruption else { return };
        let sum = match interruption {
            Interruption::Locked => &mut self.locked,
            Interruption::Restarting => &mut self.restarting,
            Interruption::Off => &mut self.off,
        };
        *sum = Period(sum.0 + span(since, until).0);
    }
}

impl fmt::Display for GuestImpact {
    /// `101 (web): off 2h, locked while it moved 3m5s`
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): ", self.guest, self.name)?;
        let all =
            [("off", self.off), ("restarting", self.restarting), ("locked while it moved", self.locked)];
        let counts: Vec<String> = all
            .iter()
            .filter(|(_, took)| !took.0.is_zero())
            .map(|(what, took)| format!("{what} {took}"))
            .collect();
        f.write_str(&counts.join(", "))
    }
}
