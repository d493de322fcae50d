//! What happened to each guest of a case: whether it moved, and how long it was locked, restarting or off. The journal has
//! the failed migrations too, and the watch has the exact pauses.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::period_between;
use crate::guest_watch::{GuestTrouble, MovedGuest, SignOfLife};
use crate::ids::GuestId;
use crate::journal::{CaseEvent, DrainEvent, JournalEntry, JournalEvent, RecoveryEvent, ReturnEvent};
use crate::observed::GuestKind;
use crate::plan::MoveMethod;
use crate::recovery::FailbackEvent;
use crate::text::sanitize::sanitize_name;
use crate::text::words::format_count;
use crate::time::{Period, Time, time_before};
use crate::wait::{GuestWait, Wait};

/// One guest's moves and interruptions, summed over the whole case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestImpact {
    pub guest: GuestId,
    pub name: String,
    /// It has changed its node at least once.
    pub moved: bool,
    /// It was off when it left its node.
    pub moved_while_off: bool,
    /// pitlane asked it to shut down for the work.
    pub shut_down: bool,
    pub restarts: usize,
    /// The guest was running, but locked by a migration, so it could not be started, stopped or changed.
    pub locked: Period,
    /// The whole seconds for which a VM stood still in its live migrations.
    pub paused: Period,
    /// The guest was being stopped, moved and started again.
    pub restarting: Period,
    /// `restarting` comes from the logs of the migrations, and not from the times of two polls.
    pub is_restart_measured: bool,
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

/// Every guest that was moved or interrupted, longest interruption first. Ongoing interruptions are measured until `end`.
pub(super) fn collect_guest_impacts(entries: &[JournalEntry], measured: &[MovedGuest], end: Time) -> Vec<GuestImpact> {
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
    for history in all.values_mut() {
        // A case closes only when its guests run or were given up, so the last start has worked.
        history.end_interruption(history.start_requested.filter(|_| is_closed).unwrap_or(end));
    }
    for guest in measured {
        all.entry(guest.guest).or_insert_with(|| GuestHistory::new(guest.guest)).apply_measurements(guest);
    }

    let is_affected = |one: &GuestImpact| one.moved || one.shut_down || one.is_interrupted() || !one.locked.0.is_zero();
    let mut all: Vec<GuestImpact> = all.into_values().map(|history| history.impact).filter(is_affected).collect();
    all.sort_by_key(|one| Reverse((one.total_downtime(), one.locked)));
    all
}

/// Sums each guest's impacts over several cases, because a guest that makes room can move in more than one.
pub(super) fn sum_guest_impacts<'a>(impacts: impl Iterator<Item = &'a GuestImpact>) -> Vec<GuestImpact> {
    let mut all: BTreeMap<GuestId, GuestImpact> = BTreeMap::new();
    for one in impacts {
        all.entry(one.guest).and_modify(|sum| sum.add(one)).or_insert_with(|| one.clone());
    }
    let mut all: Vec<GuestImpact> = all.into_values().collect();
    all.sort_by_key(|one| (Reverse(one.total_downtime()), !one.is_interrupted() && one.locked.0.is_zero()));
    all
}

/// One guest while the journal is read. It counts as off from when it is seen down until it is seen running; requests
/// to stop or start it count only where the journal has no such observation.
struct GuestHistory {
    impact: GuestImpact,
    current: Option<(Interruption, Time)>,
    has_failed_move: bool,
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
            moved: false,
            moved_while_off: false,
            shut_down: false,
            restarts: 0,
            locked: zero,
            paused: zero,
            restarting: zero,
            is_restart_measured: false,
            off: zero,
            was_found_down: false,
        };
        Self {
            impact,
            current: None,
            has_failed_move: false,
            shutdown_requested: None,
            start_requested: None,
            unexpected_start: None,
        }
    }

    /// The journal has only the turns that saw a move begin and end, and does not know that HA restarts a container.
    fn apply_measurements(&mut self, measured: &MovedGuest) {
        let impact = &mut self.impact;
        let pauses = measured.moves.iter().filter_map(|one| one.pause_ms);
        let known_pause = Period::secs(pauses.map(|millis| millis / 1000).sum());
        impact.name.clone_from(&measured.name);
        impact.moved = true;
        impact.moved_while_off = false;

        if measured.kind == GuestKind::Qemu {
            impact.paused = known_pause;
            impact.restarts = usize::from(measured.sign_of_life() == SignOfLife::Stopped);
            return;
        }

        let seen_by_turns = Period(impact.restarting.0 + std::mem::take(&mut impact.locked).0);
        let is_all_measured = measured.total_pause_ms().is_some() && !self.has_failed_move;
        impact.restarting = if is_all_measured { known_pause } else { seen_by_turns.max(known_pause) };
        impact.is_restart_measured = is_all_measured;
        impact.restarts = impact.restarts.max(measured.moves.len());
    }

    fn apply_change(&mut self, change: ImpactChange, at: Time) {
        let current = self.current.map(|(interruption, _)| interruption);
        let is_off = current == Some(Interruption::Off);
        let unexpected_start = self.unexpected_start.take();
        self.impact.was_found_down |= current.is_none() && matches!(change, ImpactChange::Begins(Interruption::Off));
        self.impact.moved |= matches!(change, ImpactChange::Arrived | ImpactChange::ArrivedAfterRestart(_));
        // After a restart of pitlane, HA may have brought a guest back whose arrival nobody saw.
        self.impact.moved |= matches!(change, ImpactChange::Home) && current == Some(Interruption::Locked);
        self.impact.moved_while_off |= matches!(change, ImpactChange::LeavesWhileOff);
        self.has_failed_move |= matches!(change, ImpactChange::MoveFailed);

        match change {
            ImpactChange::ShutdownRequested => {
                self.impact.shut_down = true;
                self.shutdown_requested = Some(at);
            }
            // Otherwise its owner has stopped it, which is no downtime.
            ImpactChange::SeenShutDown if self.impact.shut_down => self.begin_interruption(Interruption::Off, at),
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
            ImpactChange::ArrivedAfterRestart(took) => {
                self.begin_interruption(Interruption::Restarting, time_before(at, took.0));
                self.end_interruption(at);
            }
            ImpactChange::Home | ImpactChange::Over => self.end_interruption(at),
            // What remains is the beginning of an offline migration, or the end of any.
            _ if is_off => {}
            _ => self.end_interruption(at),
        }
    }

    fn begin_interruption(&mut self, interruption: Interruption, since: Time) {
        self.end_interruption(since);
        self.impact.restarts += usize::from(interruption == Interruption::Restarting);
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
    LeavesWhileOff,
    ReturnsWhileOff,
    /// It is on another node.
    Arrived,
    ArrivedAfterRestart(Period),
    /// Its migration has failed or was cancelled.
    MoveFailed,
    /// The guest was seen running after it had been down.
    RunsAgain,
    Home,
    /// The guest is gone, or meant to be off.
    Over,
}

fn guest_name_and_impact_change(event: &JournalEvent) -> Option<(GuestId, Option<&String>, ImpactChange)> {
    let moving = |how: &MoveMethod| match how {
        MoveMethod::Offline => ImpactChange::ReturnsWhileOff,
        how if how.is_restart() => ImpactChange::Begins(Interruption::Restarting),
        _ => ImpactChange::Begins(Interruption::Locked),
    };
    Some(match event {
        JournalEvent::Drain(DrainEvent::GuestLeaves { guest, name, how: MoveMethod::Offline, .. }) => {
            (*guest, Some(name), ImpactChange::LeavesWhileOff)
        }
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
        JournalEvent::Recovery(RecoveryEvent::Failback {
            progress: FailbackEvent::Moved { guest, name, restart: Some(took) },
            ..
        }) => (*guest, Some(name), ImpactChange::ArrivedAfterRestart(*took)),
        JournalEvent::Drain(
            DrainEvent::GuestArrived { guest, name, .. }
            | DrainEvent::MovedByOthers { guest, name, .. }
            | DrainEvent::GuestBackOnNode { guest, name },
        )
        | JournalEvent::Recovery(RecoveryEvent::Failback {
            progress: FailbackEvent::Moved { guest, name, .. }, ..
        }) => (*guest, Some(name), ImpactChange::Arrived),
        JournalEvent::Drain(DrainEvent::MoveFailed { guest, .. } | DrainEvent::MoveCancelled { guest, .. }) => {
            (*guest, None, ImpactChange::MoveFailed)
        }
        JournalEvent::Return(ReturnEvent::GuestHome { guest, name, .. }) => (*guest, Some(name), ImpactChange::Home),
        JournalEvent::Return(ReturnEvent::StoppedByOwner { guest, name, .. })
        | JournalEvent::Drain(DrainEvent::GuestGone { guest, name }) => (*guest, Some(name), ImpactChange::Over),
        JournalEvent::Drain(DrainEvent::RunsAgain { guest, name }) => (*guest, Some(name), ImpactChange::RunsAgain),
        _ => return None,
    })
}

impl GuestImpact {
    pub fn total_downtime(&self) -> Duration {
        self.paused.0 + self.restarting.0 + self.off.0
    }

    /// A lock interrupts nothing.
    pub fn is_interrupted(&self) -> bool {
        !self.total_downtime().is_zero()
    }

    /// For example: `off for 2h, off for 26s in 2 restarts`.
    pub fn describe_downtime(&self) -> String {
        let at_least = if self.was_found_down { "at least " } else { "" };
        let about = if self.is_restart_measured { "" } else { "about " };
        let parts = [
            (self.off, format!("off for {at_least}{}", self.off)),
            (
                self.restarting,
                format!("off for {about}{} in {}", self.restarting, format_count(self.restarts, "restart")),
            ),
            (self.paused, format!("paused for {}", self.paused)),
        ];
        let texts: Vec<String> =
            parts.into_iter().filter(|(took, _)| !took.0.is_zero()).map(|(_, text)| text).collect();
        texts.join(", ")
    }

    fn add(&mut self, other: &Self) {
        self.moved |= other.moved;
        self.moved_while_off |= other.moved_while_off;
        self.shut_down |= other.shut_down;
        self.was_found_down |= other.was_found_down;
        self.is_restart_measured &= other.is_restart_measured;
        self.restarts += other.restarts;
        self.locked.0 += other.locked.0;
        self.paused.0 += other.paused.0;
        self.restarting.0 += other.restarting.0;
        self.off.0 += other.off.0;
    }
}

impl fmt::Display for GuestImpact {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): {}", self.guest, self.name, self.describe_downtime())
    }
}
