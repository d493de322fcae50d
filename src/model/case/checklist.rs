//! The steps of a technician's work. The job sheet and the ticket show the same ones.

use super::{Case, Handover, Phase, fill_work_order_text};
use crate::fault::recurring::RecurringFault;
use crate::in_place_kind::InPlaceKind;
use crate::machines::MachineDetails;
use crate::rules::{Policy, is_serial_number_step};
use crate::text::words::to_sentence;

pub const POWER_OFF_STEP: &str = "If the work needs it, switch the machine off";
/// A server that has failed may look dead and still have power.
pub const FAILED_SERVER_POWER_OFF_STEP: &str =
    "The server has failed and may still have power. Make sure that it is off";
/// The policies of power supplies and fans serve drains too, so their steps do not say this.
const LEAVE_ON_STEP: &str = "Leave the server on, and leave its other parts and cords in place";
const POWER_ON_STEP: &str = "Put all cables back as they were, and switch the machine on";

const STEP_CHARS_MAX: usize = 600;

impl Case {
    /// The steps of the policy's checklist, beginning with the serial number. Unless the machine keeps running during
    /// the work, a step for switching it off precedes the others, and one for switching it on comes last.
    pub fn checklist(
        &self,
        policy: &Policy,
        machine: Option<&MachineDetails>,
        recurring: &[RecurringFault],
    ) -> Vec<String> {
        let replacements =
            recurring.iter().filter(|one| one.needs_replacement).map(RecurringFault::replacement_instruction);

        let (serial_steps, asked): (Vec<_>, Vec<_>) =
            policy.work_order.checklist.iter().partition(|step| is_serial_number_step(step));
        let fill = |text: &String| fill_work_order_text(text, self, &policy.class, recurring);
        let serial_steps = serial_steps.into_iter().filter(|_| self.serial_to_compare(machine).is_some()).map(fill);

        let (first, last) = match (self.keeps_server_running(), self.has_server_failed()) {
            (true, _) if self.in_place_kind().is_some_and(InPlaceKind::is_redundant_part) => {
                (Some(LEAVE_ON_STEP), None)
            }
            (true, _) => (None, None),
            (false, true) => (Some(FAILED_SERVER_POWER_OFF_STEP), Some(POWER_ON_STEP)),
            (false, false) => (Some(POWER_OFF_STEP), Some(POWER_ON_STEP)),
        };
        let work = replacements.chain(asked.into_iter().map(fill));
        let steps = serial_steps.chain(first.map(str::to_owned)).chain(work).chain(last.map(str::to_owned));
        steps.map(|text| to_sentence(&text, STEP_CHARS_MAX)).collect()
    }

    /// The BMC's serial number, unless one is configured: the technician must then type its end instead of comparing it.
    pub fn serial_to_compare(&self, machine: Option<&MachineDetails>) -> Option<&str> {
        if machine.is_some_and(|machine| machine.split_serial_into_shown_and_hidden().is_some()) {
            return None;
        }
        self.parts.machine_serial()
    }

    /// Whether the work is done while the server runs its guests. The checklist is also shown before and after the
    /// hand-over, so this must hold in every phase.
    pub fn keeps_server_running(&self) -> bool {
        match &self.phase {
            Phase::HandedOver { handover, .. }
            | Phase::Proving { handover, .. }
            | Phase::GivingBack { handover: Some(handover), .. } => matches!(handover, Handover::InPlace { .. }),
            _ => self.in_place.is_some(),
        }
    }

    /// Whether the server failed before it was drained.
    pub fn has_server_failed(&self) -> bool {
        matches!(
            self.phase,
            Phase::Stranded { .. }
                | Phase::HandedOver { handover: Handover::Died { .. }, .. }
                | Phase::Proving { handover: Handover::Died { .. }, .. }
                | Phase::GivingBack { handover: Some(Handover::Died { .. }), .. }
        )
    }
}
