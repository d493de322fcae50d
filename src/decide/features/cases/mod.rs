//! Takes a case from its first alarm until nothing is owed. `phases` says what each phase wants and when it ends, and
//! `effects` turns that into debts and steps. The verdict comes from `crate::features::preflight`.

mod abort;
mod approval;
mod deadlines;
mod effects;
mod in_place;
mod inventory;
mod node_comparison;
mod notices;
mod pauses;
mod phases;
mod plan_journal;
mod queue;
mod schedule;
mod stalled_waits;
mod undone_by_hand;
mod vendor;

pub(crate) use abort::abort_case;
pub(crate) use approval::{
    approve_plan, approve_plan_with_request, does_case_rely_on_approval, renew_case_approval,
    withdraw_approval_from_trial, withdraw_approval_of_old_date, withdraw_case_approval_if_old,
};
pub(crate) use deadlines::{abort_if_late, report_passed_deadlines};
pub(crate) use effects::{
    drop_undone_debts, leaked_silences, newest_owed_silence_step_time, observe_arrivals, observe_guests,
    observe_silence, plan_guest_reads, record_guests_found_elsewhere, release_noout_for_healing,
    try_abandon_locate_leds, try_accept_failed_returns, warn_of_missed_backups,
};
pub(super) use effects::{hold_silence, keep_flags_set_after_handover, release_silence};
pub(crate) use in_place::clearance::confirm_safe_to_pull_now;
pub(crate) use in_place::early_repair::begin_proof_of_unplanned_repair;
pub(crate) use in_place::offer::approve_repair_in_place;
pub(crate) use in_place::{escalate_to_drain, escalate_to_drain_if_required, initial_in_place_state};
pub(crate) use inventory::accept_parts_difference;
pub(super) use inventory::record_parts_baseline;
pub(super) use node_comparison::{
    SETTLES_WITHIN, describe_reading, describe_returned_node, describe_working_node, find_losses_in_ceph,
    find_losses_of_node, try_accept_difference,
};
pub(crate) use notices::add_case_notices;
pub(crate) use pauses::{record_end_of_pause, record_paused_turn};
pub(crate) use phases::handed_over::confirm_safe_to_power_off_now;
pub(super) use phases::handed_over::unexpected_guests_wait;
pub(super) use phases::presence::check_still_member;
pub(crate) use phases::work_hold::withdraw_done_claim;
pub(super) use phases::{
    describe_wrong_clock, failing_health_checks, record_health_baseline, return_to_technician, run_proving_phase,
};
pub(crate) use phases::{note_turn_without_checks, prepare_new_drain, prepare_phase, proof_check_results, run_phase};
pub(crate) use queue::{is_queueable, is_queued};
pub(crate) use schedule::confirming_policy;
pub(super) use schedule::{ensure_date_reached, escalate_faults_and_ensure_date_holds};
pub(crate) use stalled_waits::set_or_escalate_wait;
pub(super) use undone_by_hand::is_drain_undone_by_hand;
pub(crate) use vendor::{add_vendor_notices, current_vendor_entry, update_vendor_entry};
