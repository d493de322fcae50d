//! The keys under which a case's steps are stored in the attempt log.
//!
//! A key's text is stored and is sent to ticket systems, so it must never change. If it did, pitlane would treat the
//! step as never tried. Only this module writes or parses that text.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::helper_job::HelperJobKind;
use super::ids::{GuestId, NodeName};
use super::observed::{LocateTarget, PartKey, PartKind};
use super::on_off::OnOff;

/// Identifies a step within its case. `Display` and serde give the stored text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum StepKey {
    FailMgr,
    Maintenance(OnOff),
    Noout(OnOff),
    Silence(OnOff),
    Locate(LocateTarget, OnOff),
    /// Migrates a guest off the node.
    Evacuate(GuestId),
    /// Migrates a guest to its home node after the work.
    Return(GuestId),
    /// Migrates a guest back during the drain, because it does not start on its target.
    MoveBack(GuestId),
    CancelMigration(GuestId),
    Shutdown(GuestId),
    /// Starts a guest that pitlane shut down.
    Start(GuestId),
    /// Starts a guest that stopped unexpectedly. The attempts are counted for each node.
    Restart(GuestId, NodeName),
    /// Resumes a guest that a migration left frozen.
    Resume(GuestId),
    /// Begins a job of a round.
    Job {
        kind: HelperJobKind,
        attempt: u32,
    },
    WorkOrder(WorkOrderStep),
    /// A stored key that this version does not write.
    Unknown(String),
}

/// The messages to the ticket system. Each is sent only once.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WorkOrderStep {
    Open,
    Reopen {
        repair_attempt: u32,
    },
    Close {
        repair_attempt: u32,
    },
    /// Reports a fault that joined the case after the work order was written.
    FaultJoined {
        class: String,
        component: String,
    },
    /// Reports that a faulty part is in another bay. Moves are numbered from 1.
    PartMoved(u32),
    Cancelled,
    /// Reports a danger to the technician. Warnings are numbered from 1.
    Warning(u32),
    WarningOver(u32),
}

impl StepKey {
    pub const OPEN_WORK_ORDER: Self = Self::WorkOrder(WorkOrderStep::Open);

    /// The guest that the step moves, starts or shuts down.
    pub fn affected_guest(&self) -> Option<GuestId> {
        match self {
            Self::Evacuate(guest)
            | Self::Return(guest)
            | Self::MoveBack(guest)
            | Self::Shutdown(guest)
            | Self::Start(guest)
            | Self::Restart(guest, _)
            | Self::Resume(guest) => Some(*guest),
            Self::CancelMigration(_)
            | Self::FailMgr
            | Self::Maintenance(_)
            | Self::Noout(_)
            | Self::Silence(_)
            | Self::Locate(..)
            | Self::Job { .. }
            | Self::WorkOrder(_)
            | Self::Unknown(_) => None,
        }
    }
}

impl fmt::Display for StepKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::FailMgr => f.write_str("mgr"),
            Self::Maintenance(to) => write!(f, "maintenance-{}", on_off_text(*to)),
            Self::Noout(to) => write!(f, "noout-{}", on_off_text(*to)),
            Self::Silence(to) => write!(f, "silence-{}", on_off_text(*to)),
            Self::Locate(LocateTarget::Chassis, to) => write!(f, "locate-{}/the chassis", on_off_text(*to)),
            Self::Locate(LocateTarget::Part(part), to) => write!(f, "locate-{}/{part}", on_off_text(*to)),
            Self::Evacuate(guest) => write!(f, "away-{guest}"),
            Self::Return(guest) => write!(f, "home-{guest}"),
            Self::MoveBack(guest) => write!(f, "back-{guest}"),
            Self::CancelMigration(guest) => write!(f, "cancel-{guest}"),
            Self::Shutdown(guest) => write!(f, "shutdown-{guest}"),
            Self::Start(guest) => write!(f, "start-{guest}"),
            Self::Restart(guest, node) => write!(f, "start-{guest}-on-{node}"),
            Self::Resume(guest) => write!(f, "wake-{guest}"),
            Self::Job { kind, attempt } => write!(f, "{}-{attempt}", kind.name()),
            Self::WorkOrder(step) => write_work_order_step(f, step),
            Self::Unknown(text) => f.write_str(text),
        }
    }
}

fn write_work_order_step(f: &mut fmt::Formatter<'_>, step: &WorkOrderStep) -> fmt::Result {
    match step {
        WorkOrderStep::Open => f.write_str("work-order"),
        WorkOrderStep::Reopen { repair_attempt } => write!(f, "work-order/reopen-{repair_attempt}"),
        WorkOrderStep::Close { repair_attempt } => write!(f, "work-order/close-{repair_attempt}"),
        WorkOrderStep::FaultJoined { class, component } => write!(f, "work-order/also/{class}/{component}"),
        WorkOrderStep::PartMoved(number) => write!(f, "work-order/moved-{number}"),
        WorkOrderStep::Cancelled => f.write_str("work-order/called-off"),
        WorkOrderStep::Warning(number) => write!(f, "work-order/warned-{number}"),
        WorkOrderStep::WarningOver(number) => write!(f, "work-order/warned-{number}-over"),
    }
}

fn on_off_text(state: OnOff) -> &'static str {
    match state {
        OnOff::On => "on",
        OnOff::Off => "off",
    }
}

/// Parses a stored key. Formatting the result always gives exactly `text` again.
impl From<&str> for StepKey {
    fn from(text: &str) -> Self {
        parse_step_key(text).filter(|key| key.to_string() == text).unwrap_or_else(|| Self::Unknown(text.to_owned()))
    }
}

impl From<String> for StepKey {
    fn from(text: String) -> Self {
        Self::from(text.as_str())
    }
}

impl From<StepKey> for String {
    fn from(key: StepKey) -> Self {
        key.to_string()
    }
}

fn parse_step_key(text: &str) -> Option<StepKey> {
    let guest = |digits: &str| digits.parse().ok().map(GuestId);
    let on_off = |text: &str| [OnOff::On, OnOff::Off].into_iter().find(|state| on_off_text(*state) == text);
    let (name, rest) = text.split_once('-').unwrap_or((text, ""));
    Some(match name {
        "mgr" => StepKey::FailMgr,
        "maintenance" => StepKey::Maintenance(on_off(rest)?),
        "noout" => StepKey::Noout(on_off(rest)?),
        "silence" => StepKey::Silence(on_off(rest)?),
        "locate" => {
            let (to, target) = rest.split_once('/')?;
            StepKey::Locate(parse_locate_target(target)?, on_off(to)?)
        }
        "away" => StepKey::Evacuate(guest(rest)?),
        "home" => StepKey::Return(guest(rest)?),
        "back" => StepKey::MoveBack(guest(rest)?),
        "cancel" => StepKey::CancelMigration(guest(rest)?),
        "shutdown" => StepKey::Shutdown(guest(rest)?),
        "start" => match rest.split_once("-on-") {
            Some((id, node)) => StepKey::Restart(guest(id)?, NodeName::from(node)),
            None => StepKey::Start(guest(rest)?),
        },
        "wake" => StepKey::Resume(guest(rest)?),
        "work" => StepKey::WorkOrder(parse_work_order_step(text)?),
        _ => {
            let kind = HelperJobKind::ALL.into_iter().find(|kind| kind.name() == name)?;
            StepKey::Job { kind, attempt: rest.parse().ok()? }
        }
    })
}

fn parse_locate_target(text: &str) -> Option<LocateTarget> {
    if text == "the chassis" {
        return Some(LocateTarget::Chassis);
    }
    PartKind::ALL.into_iter().find_map(|kind| {
        let slot = text.strip_prefix(&format!("{kind} "))?;
        Some(LocateTarget::Part(PartKey { kind, slot: slot.to_owned() }))
    })
}

fn parse_work_order_step(text: &str) -> Option<WorkOrderStep> {
    if text == "work-order" {
        return Some(WorkOrderStep::Open);
    }
    let text = text.strip_prefix("work-order/")?;
    if let Some(fault) = text.strip_prefix("also/") {
        let (class, component) = fault.split_once('/')?;
        return Some(WorkOrderStep::FaultJoined { class: class.to_owned(), component: component.to_owned() });
    }
    Some(match text.split_once('-')? {
        ("called", "off") => WorkOrderStep::Cancelled,
        ("moved", number) => WorkOrderStep::PartMoved(number.parse().ok()?),
        ("reopen", number) => WorkOrderStep::Reopen { repair_attempt: number.parse().ok()? },
        ("close", number) => WorkOrderStep::Close { repair_attempt: number.parse().ok()? },
        ("warned", rest) => match rest.strip_suffix("-over") {
            Some(number) => WorkOrderStep::WarningOver(number.parse().ok()?),
            None => WorkOrderStep::Warning(rest.parse().ok()?),
        },
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::CaseId;
    use crate::step::StepId;

    #[test]
    fn every_key_keeps_its_stored_text() {
        let guest = GuestId(101);
        let bay = LocateTarget::Part(PartKey { kind: PartKind::Disk, slot: "Bay 1/2".into() });
        let fault = |component: &str| WorkOrderStep::FaultJoined { class: "fan".into(), component: component.into() };
        let stored = [
            (StepKey::FailMgr, "mgr"),
            (StepKey::Maintenance(OnOff::On), "maintenance-on"),
            (StepKey::Maintenance(OnOff::Off), "maintenance-off"),
            (StepKey::Noout(OnOff::On), "noout-on"),
            (StepKey::Noout(OnOff::Off), "noout-off"),
            (StepKey::Silence(OnOff::On), "silence-on"),
            (StepKey::Silence(OnOff::Off), "silence-off"),
            (StepKey::Locate(LocateTarget::Chassis, OnOff::On), "locate-on/the chassis"),
            (StepKey::Locate(bay, OnOff::Off), "locate-off/disk Bay 1/2"),
            (StepKey::Evacuate(guest), "away-101"),
            (StepKey::Return(guest), "home-101"),
            (StepKey::MoveBack(guest), "back-101"),
            (StepKey::CancelMigration(guest), "cancel-101"),
            (StepKey::Shutdown(guest), "shutdown-101"),
            (StepKey::Start(guest), "start-101"),
            (StepKey::Restart(guest, "pve-on-2".into()), "start-101-on-pve-on-2"),
            (StepKey::Resume(guest), "wake-101"),
            (StepKey::Job { kind: HelperJobKind::Upgrade, attempt: 1 }, "upgrade-1"),
            (StepKey::Job { kind: HelperJobKind::Script, attempt: 2 }, "script-2"),
            (StepKey::Job { kind: HelperJobKind::Reboot, attempt: 3 }, "reboot-3"),
            (StepKey::OPEN_WORK_ORDER, "work-order"),
            (StepKey::WorkOrder(WorkOrderStep::Reopen { repair_attempt: 2 }), "work-order/reopen-2"),
            (StepKey::WorkOrder(WorkOrderStep::Close { repair_attempt: 1 }), "work-order/close-1"),
            (StepKey::WorkOrder(fault("FAN3")), "work-order/also/fan/FAN3"),
            (StepKey::WorkOrder(fault("")), "work-order/also/fan/"),
            (StepKey::WorkOrder(WorkOrderStep::PartMoved(1)), "work-order/moved-1"),
            (StepKey::WorkOrder(WorkOrderStep::Cancelled), "work-order/called-off"),
            (StepKey::WorkOrder(WorkOrderStep::Warning(1)), "work-order/warned-1"),
            (StepKey::WorkOrder(WorkOrderStep::WarningOver(1)), "work-order/warned-1-over"),
        ];
        for (key, text) in stored {
            let id = StepId::new(CaseId(7), &key);
            assert_eq!(id.0, format!("case-7/{text}"));
            assert_eq!(id.step_key_if_in_case(CaseId(7)).as_ref(), Some(&key));
            assert_eq!(id.step_key_if_in_case(CaseId(70)), None);
            assert_eq!(serde_json::to_value(&key).expect("it is text"), text);
            assert_eq!(serde_json::from_value::<StepKey>(text.into()).expect("it is text"), key);
        }
    }

    #[test]
    fn the_names_of_parts_are_part_of_stored_keys() {
        let names = PartKind::ALL.map(|kind| kind.to_string());
        assert_eq!(names, ["disk", "network card", "memory", "processor", "power supply", "fan", "sensor", "board"]);
    }

    #[test]
    fn an_unknown_key_is_read_and_written_unchanged() {
        for text in ["", "mgr-2", "away-007", "away-", "locate-on", "work-order/later", "comment/1"] {
            let key = StepKey::from(text);
            assert_eq!(key, StepKey::Unknown(text.to_owned()));
            assert_eq!(key.to_string(), text);
        }
    }
}
