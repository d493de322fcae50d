//! How long each guest was locked for migration, restarting or off. This is derived from journal events, so failed
//! migrations count too.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::period_between;
use crate::ids::GuestId;
use crate::journal::{JournalEntry, JournalEvent};
use crate::plan::MoveMethod;
use crate::text::sanitize::sanitize_name;
use crate::time::{Period, Time};
use crate::wait::Wait;

/// One guest's interruptions, summed over the whole case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestImpact {
    pub guest: GuestId,
    pub name: String,
    /// The guest was running, but locked by a migration, so it could not be started, stopped or changed.
    pub locked: Period,
    /// The guest was being stopped, moved and started again.
    pub restarting: Period,
    /// The guest was shut down for the work, or down or frozen after its migration.
    pub off: Period,
}

#[derive(Clone, Copy, PartialEq)]
enum Interruption {
    Locked,
    Restarting,
    Off,
}

/// Every guest that was interrupted, longest interruption first. Ongoing interruptions are measured until `end`.
pub(super) fn collect_guest_impacts(entries: &[JournalEntry], end: Time) -> Vec<GuestImpact> {
    let mut all: BTreeMap<GuestId, (GuestImpact, Option<(Interruption, Time)>)> = BTreeMap::new();
    for JournalEntry { at, what, .. } in entries {
        let Some((guest, name, next)) = guest_name_and_impact_change(what) else { continue };
        let new = || {
            let zero = Period::secs(0);
            (GuestImpact { guest, name: String::new(), locked: zero, restarting: zero, off: zero }, None)
        };
        let (impact, interruption) = all.entry(guest).or_insert_with(new);
        if let Some(name) = name {
            impact.name = sanitize_name(name);
        }
        match (&interruption, next) {
            // A guest that is moved while it is shut down still counts as off.
            (
                Some((Interruption::Off, _)),
                ImpactChange::Begins(Interruption::Locked | Interruption::Restarting) | ImpactChange::Moved,
            ) => continue,
            (Some((now, _)), ImpactChange::Begins(next)) if *now == next => continue,
            _ => {}
        }
        impact.add_interruption(interruption.take(), *at);
        if let ImpactChange::Begins(next) = next {
            *interruption = Some((next, *at));
        }
    }
    let over = all.into_values().map(|(mut impact, interruption)| {
        impact.add_interruption(interruption, end);
        impact
    });
    let mut all: Vec<GuestImpact> = over.filter(|one| one.total_downtime() + one.locked.0 > Duration::ZERO).collect();
    all.sort_by_key(|one| (std::cmp::Reverse((one.total_downtime(), one.locked)), one.guest));
    all.truncate(super::LINES_MAX);
    all
}

/// How an event changes a guest's interruption.
#[derive(Clone, Copy)]
enum ImpactChange {
    Begins(Interruption),
    /// A migration ended, successfully or not.
    Moved,
    /// The guest runs again, or pitlane has stopped tracking it.
    Over,
}

fn guest_name_and_impact_change(event: &JournalEvent) -> Option<(GuestId, Option<&String>, ImpactChange)> {
    let moving = |how: &MoveMethod| match how {
        MoveMethod::Offline => ImpactChange::Moved,
        how if how.is_restart() => ImpactChange::Begins(Interruption::Restarting),
        _ => ImpactChange::Begins(Interruption::Locked),
    };
    Some(match event {
        JournalEvent::GuestLeaves { guest, name, how, .. } | JournalEvent::GoesHome { guest, name, how } => {
            (*guest, Some(name), moving(how))
        }
        JournalEvent::HaMoves { guest, name, .. } | JournalEvent::HaBringsHome { guest, name } => {
            (*guest, Some(name), ImpactChange::Begins(Interruption::Locked))
        }
        JournalEvent::ShutsDown { guest, name, .. } => (*guest, Some(name), ImpactChange::Begins(Interruption::Off)),
        JournalEvent::GuestUnhealthy { wait: Wait::GuestFrozen { guest, .. } | Wait::GuestDown { guest, .. } } => {
            (*guest, None, ImpactChange::Begins(Interruption::Off))
        }
        JournalEvent::GuestArrived { guest, name, .. }
        | JournalEvent::GuestBackOnNode { guest, name }
        | JournalEvent::GuestHome { guest, name, .. } => (*guest, Some(name), ImpactChange::Moved),
        JournalEvent::MoveFailed { guest, .. } | JournalEvent::MoveCancelled { guest, .. } => {
            (*guest, None, ImpactChange::Moved)
        }
        JournalEvent::StartedAgain { guest, name }
        | JournalEvent::GuestResumed { guest, name, .. }
        | JournalEvent::RunsAgain { guest, name }
        | JournalEvent::GuestGone { guest, name }
        | JournalEvent::StoppedByOwner { guest, name, .. } => (*guest, Some(name), ImpactChange::Over),
        _ => return None,
    })
}

impl GuestImpact {
    fn total_downtime(&self) -> Duration {
        self.restarting.0 + self.off.0
    }

    fn add_interruption(&mut self, interruption: Option<(Interruption, Time)>, until: Time) {
        let Some((interruption, since)) = interruption else { return };
        let sum = match interruption {
            Interruption::Locked => &mut self.locked,
            Interruption::Restarting => &mut self.restarting,
            Interruption::Off => &mut self.off,
        };
        *sum = Period(sum.0 + period_between(since, until).0);
    }
}

impl fmt::Display for GuestImpact {
    /// Formats the impact, for example: `101 (web): off 2h, locked while it moved 3m5s`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): ", self.guest, self.name)?;
        let all = [("off", self.off), ("restarting", self.restarting), ("locked while it moved", self.locked)];
        let counts: Vec<String> =
            all.iter().filter(|(_, took)| !took.0.is_zero()).map(|(what, took)| format!("{what} {took}")).collect();
        f.write_str(&counts.join(", "))
    }
}
