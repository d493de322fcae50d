//! One file per phase: its desired state, and the condition for leaving it.

mod confirming;
mod draining;
mod fault_after_abort;
mod giving_back;
pub(crate) mod handed_over;
mod health_checks;
mod preparing;
pub(crate) mod presence;
mod proving;
pub(crate) mod recheck;
mod soak;
mod stranded;
#[cfg(test)]
mod tests;
pub(crate) mod work_hold;

pub(crate) use giving_back::prepare_new_drain;
pub(crate) use health_checks::{describe_wrong_clock, failing_health_checks, proof_check_results};
use pitlane_model::case::Phase;
use pitlane_model::wait::Wait;
pub(crate) use preparing::record_health_baseline;
pub(crate) use proving::{note_turn_without_checks, return_to_technician, run_proving_phase};

use super::effects::{restart_evacuated_guests, shut_down_guests_started_by_boot};
use super::inventory::adopt_new_part_names;
use super::node_comparison::note_outage_before_drain;
use crate::features::case_context::CaseContext;

/// Does what is due before any phase runs, whoever works on the node.
pub(crate) fn prepare_phase(context: &mut CaseContext) {
    soak::forget_abandoned_soak(&mut context.case);
    adopt_new_part_names(context);
    note_outage_before_drain(context);
    if matches!(context.case.phase, Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::Stranded { .. }) {
        restart_evacuated_guests(context);
    }
    // No phase waits for that, except to close the case.
    drop(shut_down_guests_started_by_boot(context));
}

/// Runs the case's current phase. Returns the next phase once a fresh observation shows that nothing is left to do.
///
/// # Errors
/// Why the case stays in its phase.
pub(crate) fn run_phase(context: &mut CaseContext) -> Result<Phase, Wait> {
    match &context.case.phase {
        Phase::Confirming { .. } => confirming::run_confirming_phase(context),
        Phase::Preparing { .. } => preparing::run_preparing_phase(context),
        Phase::Draining { .. } => draining::run_draining_phase(context),
        Phase::HandedOver { .. } => handed_over::run_handed_over_phase(context),
        Phase::Proving { .. } => proving::run_proving_phase(context),
        Phase::GivingBack { .. } => giving_back::run_giving_back_phase(context),
        Phase::Stranded { .. } => stranded::run_stranded_phase(context),
        closed @ Phase::Closed { .. } => Ok(closed.clone()),
    }
}
