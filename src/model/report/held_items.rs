//! Reads from a case's journal what the case set or opened, and how long each item stayed in place.

use std::fmt;

use super::HeldItem;
use crate::ids::HostName;
use crate::journal::{HoldEvent, JournalEntry, JournalEvent, RepairEvent};
use crate::observed::LocateTarget;

pub(super) fn collect_held_items(entries: &[JournalEntry]) -> Vec<HeldItem> {
    let mut all: Vec<(Hold, HeldItem)> = Vec::new();
    for entry in entries {
        if let Some(hold) = Hold::taken_in_event(&entry.what) {
            all.push((hold, HeldItem { what: hold.to_string(), since: entry.at, until: None }));
        } else if let Some(released) = Hold::released_in_event(&entry.what)
            && let Some((_, item)) = all.iter_mut().rev().find(|(hold, item)| *hold == released && item.until.is_none())
        {
            item.until = Some(entry.at);
        }
    }
    all.into_iter().map(|(_, item)| item).collect()
}

/// Something that a case sets or opens, and has to undo.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Hold<'a> {
    Maintenance,
    Noout(&'a HostName),
    WorkOrder,
    Silence,
    LocateLed(&'a LocateTarget),
}

impl<'a> Hold<'a> {
    fn taken_in_event(event: &'a JournalEvent) -> Option<Self> {
        match event {
            JournalEvent::Hold(HoldEvent::MaintenanceAsked { .. }) => Some(Self::Maintenance),
            JournalEvent::Hold(HoldEvent::NooutAsked { host }) => Some(Self::Noout(host)),
            JournalEvent::Repair(RepairEvent::WorkOrderAsked { .. }) => Some(Self::WorkOrder),
            JournalEvent::Hold(HoldEvent::SilenceAsked { .. }) => Some(Self::Silence),
            JournalEvent::Hold(HoldEvent::LocateAsked { target, .. }) => Some(Self::LocateLed(target)),
            _ => None,
        }
    }

    fn released_in_event(event: &'a JournalEvent) -> Option<Self> {
        match event {
            JournalEvent::Hold(HoldEvent::MaintenanceGone { .. }) => Some(Self::Maintenance),
            JournalEvent::Hold(HoldEvent::NooutGone { host }) => Some(Self::Noout(host)),
            JournalEvent::Repair(RepairEvent::WorkOrderClosed) => Some(Self::WorkOrder),
            JournalEvent::Hold(
                HoldEvent::SilenceGone { .. } | HoldEvent::SilenceLapsed { .. } | HoldEvent::SilenceTakenOver { .. },
            ) => Some(Self::Silence),
            JournalEvent::Hold(HoldEvent::LocateGone { target, .. } | HoldEvent::LocateLeftAsIs { target, .. }) => {
                Some(Self::LocateLed(target))
            }
            _ => None,
        }
    }
}

impl fmt::Display for Hold<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Maintenance => f.write_str("HA maintenance"),
            Self::Noout(host) => write!(f, "noout on {host}"),
            Self::WorkOrder => f.write_str("work order"),
            Self::Silence => f.write_str("silence in Alertmanager"),
            Self::LocateLed(target) => write!(f, "locate LED ({target})"),
        }
    }
}
