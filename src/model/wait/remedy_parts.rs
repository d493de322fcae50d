//! Remedies that depend on a reason's fields, and the case number in their commands.

use std::fmt;

use crate::calendar::CalendarClosure;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::observed::GuestKind;
use crate::observed::maintenance_api::MaintenanceCallObstacle;
use crate::on_off::OnOff;
use crate::rules::ProofCheck;
use crate::step_key::StepKey;

pub(super) const NOTHING_TO_DO: &str = "nothing; pitlane continues automatically";

/// The case argument of a command in a remedy: a case number or a placeholder.
#[derive(Clone, Copy)]
pub(super) enum CaseArgument {
    Number(CaseId),
    /// The word `CASE`, for remedies that are shown without a case.
    Placeholder,
}

impl fmt::Display for CaseArgument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(case) => write!(f, "{case}"),
            Self::Placeholder => f.write_str("CASE"),
        }
    }
}

/// The command that retries a guest, for the stored `help` of [`Wait::Unmovable`](super::Wait::Unmovable). The case
/// number is filled in when the remedy is shown.
pub fn retry_command_with_case_placeholder(guest: GuestId) -> String {
    format_retry_command(CaseArgument::Placeholder, guest)
}

fn format_retry_command(case: CaseArgument, guest: GuestId) -> String {
    format!("pitlane retry {case} {guest}")
}

/// The remedy for a guest that cannot migrate: `help` with the case number filled in, or else the standard remedy. The
/// placeholder `CASE` is replaced only inside the retry command, so a name that contains `CASE` stays intact.
pub(super) fn unmovable_guest_remedy(guest: GuestId, stored_remedy: Option<&str>, case: CaseArgument) -> String {
    match stored_remedy {
        Some(stored_remedy) => {
            stored_remedy.replace(&retry_command_with_case_placeholder(guest), &format_retry_command(case, guest))
        }
        None => "detach the device, move the disk to shared storage, or shut the guest down".to_owned(),
    }
}

pub(super) fn calendar_remedy(closure: &CalendarClosure) -> String {
    if closure.opens.is_some() {
        return "nothing; it starts automatically then; to begin sooner, add also_open to the calendar, and pitlane reload"
            .to_owned();
    }
    let which = if closure.needs.is_some() { "a longer window" } else { "a window" };
    format!("give {} {which} (open, also_open), and pitlane reload", closure.calendar)
}

/// The remedy for a locked guest. It suggests unlocking only for a migration's lock, because every other lock is
/// released when its task ends.
pub(super) fn guest_lock_remedy(
    guest: GuestId,
    lock: &str,
    kind: Option<GuestKind>,
    node: Option<&NodeName>,
) -> String {
    if lock != "migrate" {
        return "wait until it is done".to_owned();
    }
    let place = node.map_or_else(|| "its node".to_owned(), NodeName::to_string);
    let program = kind.unwrap_or(GuestKind::Qemu).cli_command();
    format!(
        "only when neither {place} nor another node runs a migration of guest {guest} (task lists): {program} unlock \
         {guest}, as root on {place}; then pitlane continues"
    )
}

pub(super) fn maintenance_call_remedy(node: &NodeName, to: OnOff, obstacle: MaintenanceCallObstacle) -> String {
    let install_helper = "or install the helper with `pitlane init root@NODE`";
    match (to, obstacle) {
        (OnOff::Off, _) => format!(
            "as root on a node that is online: ha-manager crm-command node-maintenance disable {node}; then pitlane \
             continues"
        ),
        (OnOff::On, MaintenanceCallObstacle::TooOld) => format!("upgrade {node} to Proxmox VE 9.3, {install_helper}"),
        (OnOff::On, MaintenanceCallObstacle::Offline) => format!("bring {node} back, {install_helper}"),
        (OnOff::On, MaintenanceCallObstacle::NotPermitted) => {
            "grant it: docs/reference/permissions.md#ha-maintenance-through-the-api".to_owned()
        }
    }
}

pub(super) fn pitlane_on_node_remedy(migrate_command: Option<&str>) -> String {
    match migrate_command {
        Some(migrate_command) => format!("move it first: {migrate_command}; then ask again"),
        None => "run pitlane on another node, or outside of the cluster".to_owned(),
    }
}

pub(super) fn remedy_for_storage_in_use(
    guests_with_disks: &[GuestId],
    guests_with_cd_images: &[GuestId],
) -> &'static str {
    match (guests_with_disks.is_empty(), guests_with_cd_images.is_empty()) {
        (true, _) => "eject the CD images",
        (false, true) => "move the disks to another storage, or shut those guests down",
        (false, false) => "move the disks to another storage and eject the CD images, or shut those guests down",
    }
}

pub(super) fn unproved_check_remedy(check: ProofCheck, case: CaseArgument) -> String {
    match check {
        ProofCheck::AlertsClear => {
            "check that no alert of the node fires, and that Alertmanager answers if one is configured".to_owned()
        }
        ProofCheck::SensorsOk => format!(
            "check the part and its sensor; pitlane accept {case} bmc (or sensor) --reason … continues without it"
        ),
        ProofCheck::OsdsUp => format!(
            "ceph osd tree; bring them up, or make new ones; if fewer are meant: pitlane accept {case} osds --reason …"
        ),
        ProofCheck::Inventory => format!(
            "put the part back, or fix the source that lists it; if it is intended: pitlane accept {case} PART (or \
             bmc) --reason …"
        ),
        ProofCheck::NodeServices | ProofCheck::TimeSync | ProofCheck::PgsClean => NOTHING_TO_DO.to_owned(),
    }
}

pub(super) fn failed_step_remedy(step: &StepKey, case: CaseArgument) -> String {
    match step {
        StepKey::Silence(OnOff::Off) => "check Alertmanager, or wait until the silence expires".to_owned(),
        StepKey::WorkOrder(_) => {
            "check the ticket system; the web UI has the work order, and pitlane retries".to_owned()
        }
        StepKey::Locate(_, OnOff::Off) => {
            format!("see the log; pitlane accept {case} led --reason … leaves the LED as it is")
        }
        _ => "see the log; pitlane tries again".to_owned(),
    }
}
