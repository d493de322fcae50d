//! How long each guest was locked for migration, restarting or off. This is derived from journal events, so failed
//! migrations count too.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::period_between;
use crate::guest_watch::GuestTrouble;
use crate::ids::GuestId;
use crate::journal::{CaseEvent, DrainEvent, JournalEntry, JournalEvent, ReturnEvent};
use crate::plan::MoveMethod;
use crate::text::sanitize::sanitize_name;
use crate::time::{Period, Time};
use crate::wait::{GuestWait, Wait};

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
    /// The guest was found down, so it was off for longer than `off`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_found_down: bool,
}

#[derive(Clone, Copy, PartialEq)]
enum Interruption {
    Locked,
    Restarting,
    Off,
}

/// Every guest that was interrupted, longest interruption first. Ongoing interruptions are measured until `end`.
pub(super) fn collect_guest_impacts(entries: &[JournalEntry], end: Time) -> Vec<GuestImpact> {
    let mut all: BTreeMap<GuestId, GuestHistory> = BTreeMap::new();
    for JournalEntry { at, what, .. } in entries {
        let Some((guest, name, change)) = guest_name_and_impact_change(what) else { continue };
        let history = all.entry(guest).or_insert_with(|| GuestHistory::new(guest));
        if let Some(name) = name {
            history.impact.name = sanitize_name(name);
        }
        history.apply_change(change, *at);
    }
    let is_closed = entries.iter().any(|entry| matches!(entry.what, JournalEvent::Case(CaseEvent::Closed { .. })));
    let over = all.into_values().map(|mut history| {
        // A case closes only when its guests run or were given up, so the last start has worked.
        history.end_interruption(history.start_requested.filter(|_| is_closed).unwrap_or(end));
        history.impact
    });
    let mut all: Vec<GuestImpact> = over.filter(|one| one.total_downtime() + one.locked.0 > Duration::ZERO).collect();
    all.sort_by_key(|one| (std::cmp::Reverse((one.total_downtime(), one.locked)), one.guest));
    all.truncate(super::LINES_MAX);
    all
}

/// One guest while the journal is read. It counts as off from when it is seen down until it is seen running; requests
/// to stop or start it count only where the journal has no such observation.
struct GuestHistory {
    impact: GuestImpact,
    current: Option<(Interruption, Time)>,
    /// Whether pitlane has ever asked it to shut down. Otherwise its owner stopped it, which is no downtime.
    was_asked_to_stop: bool,
    /// A shutdown whose effect was not seen yet.
    shutdown_requested: Option<Time>,
    /// The last start of a guest that is off, unless it is known to have failed.
    start_requested: Option<Time>,
    /// The start of a guest that the journal had not shown down, as after a crash, if that is its latest entry. It
    /// counts only once the guest is seen running, because not every start is followed by such an entry.
    unexpected_start: Option<Time>,
}

impl GuestHistory {
    fn new(guest: GuestId) -> Self {
        let zero = Period::secs(0);
        let impact = GuestImpact {
            guest,
            name: String::new(),
            locked: zero,
            restarting: zero,
            off: zero,
            was_found_down: false,
        };
        Self {
            impact,
            current: None,
            was_asked_to_stop: false,
            shutdown_requested: None,
            start_requested: None,
            unexpected_start: None,
        }
    }

    fn apply_change(&mut self, change: ImpactChange, at: Time) {
        let current = self.current.map(|(interruption, _)| interruption);
        let is_off = current == Some(Interruption::Off);
        let unexpected_start = self.unexpected_start.take();
        self.impact.was_found_down |= current.is_none() && matches!(change, ImpactChange::Begins(Interruption::Off));

        match change {
            ImpactChange::ShutdownRequested => {
                self.was_asked_to_stop = true;
                self.shutdown_requested = Some(at);
            }
            ImpactChange::SeenShutDown if self.was_asked_to_stop => self.begin_interruption(Interruption::Off, at),
            ImpactChange::SeenShutDown => {}
            ImpactChange::StartRequested => {
                // After an abort, a guest may go down without an entry of its own.
                match self.shutdown_requested.take().filter(|_| !is_off) {
                    Some(since) => self.begin_interruption(Interruption::Off, since),
                    None if !is_off => {
                        self.unexpected_start = Some(at);
                        return self.end_interruption(at);
                    }
                    None => {}
                }
                self.start_requested = Some(at);
            }
            ImpactChange::StillDown => self.start_requested = None,
            ImpactChange::Begins(Interruption::Off) if is_off => self.start_requested = None,
            // A guest that is moved while it is off stays off. But only a running guest migrates live or restarts.
            ImpactChange::Begins(next) if is_off => {
                if let Some(started) = self.start_requested {
                    self.end_interruption(started);
                    self.begin_interruption(next, at);
                }
            }
            ImpactChange::Begins(next) if current != Some(next) => self.begin_interruption(next, at),
            ImpactChange::Begins(_) => {}
            ImpactChange::RunsAgain => {
                if let Some(since) = unexpected_start {
                    self.begin_interruption(Interruption::Off, since);
                }
                self.end_interruption(at);
            }
            ImpactChange::Moved if is_off => {}
            ImpactChange::Moved | ImpactChange::Over => self.end_interruption(at),
        }
    }

    fn begin_interruption(&mut self, interruption: Interruption, since: Time) {
        self.end_interruption(since);
        self.current = Some((interruption, since));
    }

    fn end_interruption(&mut self, until: Time) {
        self.shutdown_requested = None;
        self.start_requested = None;
        let Some((interruption, since)) = self.current.take() else { return };
        let sum = match interruption {
            Interruption::Locked => &mut self.impact.locked,
            Interruption::Restarting => &mut self.impact.restarting,
            Interruption::Off => &mut self.impact.off,
        };
        *sum = Period(sum.0 + period_between(since, until).0);
    }
}

/// How an event changes a guest's interruption.
#[derive(Clone, Copy)]
enum ImpactChange {
    Begins(Interruption),
    ShutdownRequested,
    SeenShutDown,
    StartRequested,
    /// pitlane has given the guest up, so a requested start proves nothing.
    StillDown,
    /// A migration ended, successfully or not.
    Moved,
    /// The guest was seen running after it had been down.
    RunsAgain,
    /// The guest is back, gone, or meant to be off.
    Over,
}

fn guest_name_and_impact_change(event: &JournalEvent) -> Option<(GuestId, Option<&String>, ImpactChange)> {
    let moving = |how: &MoveMethod| match how {
        MoveMethod::Offline => ImpactChange::Moved,
        how if how.is_restart() => ImpactChange::Begins(Interruption::Restarting),
        _ => ImpactChange::Begins(Interruption::Locked),
    };
    Some(match event {
        JournalEvent::Drain(DrainEvent::GuestLeaves { guest, name, how, .. })
        | JournalEvent::Return(ReturnEvent::GoesHome { guest, name, how }) => (*guest, Some(name), moving(how)),
        JournalEvent::Drain(DrainEvent::HaMoves { guest, name, .. })
        | JournalEvent::Return(ReturnEvent::HaBringsHome { guest, name }) => {
            (*guest, Some(name), ImpactChange::Begins(Interruption::Locked))
        }
        JournalEvent::Drain(DrainEvent::ShutsDown { guest, name, .. }) => {
            (*guest, Some(name), ImpactChange::ShutdownRequested)
        }
        JournalEvent::Drain(DrainEvent::GuestShutDown { guest, name }) => {
            (*guest, Some(name), ImpactChange::SeenShutDown)
        }
        JournalEvent::Return(ReturnEvent::StartedAgain { guest, name })
        | JournalEvent::Drain(DrainEvent::GuestResumed { guest, name, .. }) => {
            (*guest, Some(name), ImpactChange::StartRequested)
        }
        JournalEvent::Return(ReturnEvent::StaysAway { guest, .. } | ReturnEvent::StaysDown { guest, .. }) => {
            (*guest, None, ImpactChange::StillDown)
        }
        JournalEvent::Drain(DrainEvent::GuestUnhealthy {
            wait: Wait::Guest(GuestWait::GuestFrozen { guest, .. } | GuestWait::GuestDown { guest, .. }),
        })
        | JournalEvent::Drain(DrainEvent::TroubleAfterMove {
            guest,
            trouble: GuestTrouble::Off | GuestTrouble::Hung(_),
            ..
        }) => (*guest, None, ImpactChange::Begins(Interruption::Off)),
        JournalEvent::Drain(
            DrainEvent::GuestArrived { guest, name, .. } | DrainEvent::GuestBackOnNode { guest, name },
        ) => (*guest, Some(name), ImpactChange::Moved),
        JournalEvent::Drain(DrainEvent::MoveFailed { guest, .. } | DrainEvent::MoveCancelled { guest, .. }) => {
            (*guest, None, ImpactChange::Moved)
        }
        JournalEvent::Return(
            ReturnEvent::GuestHome { guest, name, .. } | ReturnEvent::StoppedByOwner { guest, name, .. },
        )
        | JournalEvent::Drain(DrainEvent::GuestGone { guest, name }) => (*guest, Some(name), ImpactChange::Over),
        JournalEvent::Drain(DrainEvent::RunsAgain { guest, name }) => (*guest, Some(name), ImpactChange::RunsAgain),
        _ => return None,
    })
}

impl GuestImpact {
    pub fn total_downtime(&self) -> Duration {
        self.restarting.0 + self.off.0
    }
}

impl fmt::Display for GuestImpact {
    /// For example: `101 (web): off 2h, restarting 30s`. A lock interrupts nothing, and is left out.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): ", self.guest, self.name)?;
        let off = if self.was_found_down { "off for at least" } else { "off" };
        let all = [(off, self.off), ("restarting", self.restarting)];
        let counts: Vec<String> =
            all.iter().filter(|(_, took)| !took.0.is_zero()).map(|(what, took)| format!("{what} {took}")).collect();
        f.write_str(&counts.join(", "))
    }
}
