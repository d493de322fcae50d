//! Failed migrations and unhealthy guests. They are stored with the debts, so they survive a restart of pitlane.

use crate::text::sanitize::sanitize_name;
use crate::wait::{GuestDownCause, GuestWait, Wait};
use serde::{Deserialize, Serialize};

use super::Owed;
use crate::ids::{GuestId, NodeName};
use crate::observed::GuestKind;
use crate::text::words::format_guest_ids;
use crate::time::Time;

/// The failed migrations of one guest within one phase.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedMigrations {
    /// The start of the phase in which the failures were counted. They are ignored in any other phase.
    pub phase: Time,
    pub failed: u32,
    /// When the last migration failed. `why` holds its error.
    pub last: Time,
    pub why: String,
    /// True if one attempt failed on a process that an earlier migration had left on the target. Such an attempt
    /// removes the process, so it is not counted as a failure.
    #[serde(default)]
    pub cleared: bool,
    /// The migration is not retried unless an operator asks for it.
    #[serde(default)]
    pub given_up: bool,
}

/// A move to `node` that left its guest crashed or hung.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedArrival {
    pub node: NodeName,
    /// A person has asked for a retry, so the node gets guests again.
    pub retried: bool,
    /// The guest was seen running on that node before it failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_run_there: bool,
}

/// A guest that was running before the case and is not running now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnhealthyGuest {
    pub since: Time,
    pub node: NodeName,
    pub how: GuestProblem,
    /// A notice about this guest was sent.
    #[serde(rename = "told", default)]
    pub is_reported: bool,
    /// QEMU's run state, while the VM hangs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hung_state: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum GuestProblem {
    /// The migration aborted at the last moment: QEMU still exists but does not run the guest.
    Frozen,
    Down,
    /// The guest is off. As far as pitlane knows, its owner or the guest itself shut it down.
    Off,
}

impl Owed {
    /// Each guest whose failure keeps a node closed to further guests, with that node.
    pub fn unanswered_failed_arrivals(&self) -> impl Iterator<Item = (GuestId, &NodeName)> {
        self.failed_arrivals.iter().filter(|(_, arrival)| !arrival.retried).map(|(id, arrival)| (*id, &arrival.node))
    }

    /// The first guest that is reported as not running.
    pub fn find_reported_guest(&self) -> Option<ReportedGuest> {
        let (&guest, unhealthy) = self.unhealthy.iter().find(|(_, unhealthy)| unhealthy.is_reported)?;
        let debt = self.guests.get(&guest)?;
        let node = unhealthy.node.clone();
        let down = |why| GuestWait::GuestDown { guest, kind: debt.kind, node: node.clone(), why };
        let (verb, wait) = match (unhealthy.how, &unhealthy.hung_state) {
            (GuestProblem::Frozen, _) => ("is frozen", GuestWait::GuestFrozen { guest, node: node.clone() }),
            (_, Some(state)) => ("hangs", down(GuestDownCause::Hung(state.clone()))),
            (_, None) => ("is off", down(GuestDownCause::NotStarted)),
        };
        let headline = format!("guest {guest} ({}) {verb} on {node}", sanitize_name(&debt.name));
        Some(ReportedGuest { headline, wait: wait.into() })
    }

    pub fn is_hung(&self, guest: GuestId) -> bool {
        self.unhealthy.get(&guest).is_some_and(|unhealthy| unhealthy.hung_state.is_some())
    }

    /// Names the guests that should run and do not: `guest 101 does not run`.
    pub fn describe_down_guests(&self) -> Option<String> {
        // Every migration freezes a VM for a moment, and restarts a container.
        let is_vm = |id| self.guests.get(id).is_none_or(|debt| debt.kind == GuestKind::Qemu);
        let down = self
            .unhealthy
            .iter()
            .filter(|(id, guest)| guest.is_reported || (guest.how == GuestProblem::Down && is_vm(*id)));
        let guests: Vec<_> = down.map(|(id, _)| *id).collect();
        let verb = if guests.len() == 1 { "does" } else { "do" };
        (!guests.is_empty()).then(|| format!("{} {verb} not run", format_guest_ids(&guests)))
    }
}

/// What people are told of a guest that does not run, whatever its case waits for.
pub struct ReportedGuest {
    /// For example `guest 204 (web2) hangs on pve3`.
    pub headline: String,
    /// It has the remedy. Only the case's own wait knows why a start has failed.
    pub wait: Wait,
}
