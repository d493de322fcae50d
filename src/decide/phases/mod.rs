//! One file per phase: its desired state, and the condition for leaving it.

mod confirming;
mod draining;
mod giving_back;
pub(crate) mod handed_over;
mod preparing;
pub(crate) mod presence;
mod proving;
pub(crate) mod second_failure;
mod storages_back;
mod stranded;

use pitlane_model::case::Phase;
use pitlane_model::wait::Wait;

use super::effects::restart_evacuated_guests;
use super::inventory::adopt_new_part_names;
use super::turn::CaseContext;

/// Runs the case's current phase. Returns the next phase once a fresh observation shows that nothing is left to do.
///
/// # Errors
/// Why the case stays in its phase.
pub(super) fn run_phase(turn: &mut CaseContext) -> Result<Phase, Wait> {
    adopt_new_part_names(turn);
    if matches!(turn.case.phase, Phase::HandedOver { .. } | Phase::Proving { .. } | Phase::Stranded { .. }) {
        restart_evacuated_guests(turn);
    }
    if let Some(work) = turn.case.active_helper_work().cloned() {
        return crate::rounds::working::run_helper_work(turn, work);
    }
    match &turn.case.phase {
        Phase::Confirming { .. } => confirming::run_confirming(turn),
        Phase::Preparing { .. } => preparing::run_preparing(turn),
        Phase::Draining { .. } => draining::run_draining(turn),
        Phase::HandedOver { .. } => handed_over::run_handed_over(turn),
        Phase::Proving { .. } => proving::run_proving(turn),
        Phase::GivingBack { .. } => giving_back::run_giving_back(turn),
        Phase::Stranded { .. } => stranded::run_stranded(turn),
        closed @ Phase::Closed { .. } => Ok(closed.clone()),
    }
}

pub(super) use handed_over::{check_safe_to_power_off, check_safe_to_pull};
pub(super) use proving::{proof_check_results, reset_soak_timer};

#[cfg(test)]
mod tests;
