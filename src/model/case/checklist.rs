//! The steps of a technician's work. The job sheet and the ticket show the same ones.

use super::{Case, Handover, Phase, fill_work_order_text};
use crate::fault::recurring::RecurringFault;
use crate::machines::MachineDetails;
use crate::rules::{Policy, is_serial_number_step};
use crate::text::words::to_sentence;

pub const POWER_OFF_STEP: &str = "If the work needs it, switch the machine off";
/// A server that has failed may look dead and still have power.
pub const FAILED_SERVER_POWER_OFF_STEP: &str =
    "The server has failed and may still have power. Make sure that it is off";
const POWER_ON_STEP: &str = "Put all cables back as they were, and switch the machine on";

const STEP_CHARS_MAX: usize = 600;

impl Case {
    /// The steps of the policy's checklist. Unless the machine keeps running during the work, a step for switching it
    /// off comes first, and one for switching it on comes last.
    pub fn checklist(
        &self,
        policy: &Policy,
        machine: Option<&MachineDetails>,
        recurring: &[RecurringFault],
    ) -> Vec<String> {
        let replacements =
            recurring.iter().filter(|one| one.needs_replacement).map(RecurringFault::replacement_instruction);

        let shows_serial = self.serial_to_compare(machine).is_some();
        let asked = policy.work_order.checklist.iter().filter(|step| shows_serial || !is_serial_number_step(step));
        let asked = asked.map(|text| fill_work_order_text(text, self, &policy.class, recurring));

        let mut steps: Vec<String> = replacements.chain(asked).map(|text| to_sentence(&text, STEP_CHARS_MAX)).collect();
        if !self.keeps_server_running() {
            let power_off = if self.has_server_failed() { FAILED_SERVER_POWER_OFF_STEP } else { POWER_OFF_STEP };
            steps.insert(0, power_off.to_owned());
            steps.push(POWER_ON_STEP.to_owned());
        }
        steps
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
