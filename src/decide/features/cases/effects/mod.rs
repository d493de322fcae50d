//! Turns the difference between the desired and the observed state into debts and steps.
//!
//! Debts are committed with their steps, before any step is taken. Each module brings one kind of effect to its desired
//! state, and reports what is still missing.

mod evacuate;
mod guest_health;
mod holds;
mod moves;
mod return_home;
#[cfg(test)]
mod tests;
mod undone_debts;
#[cfg(test)]
mod unknown_tests;

pub(super) use evacuate::{
    check_ha_guests_still_fit, evacuate_guests, is_every_choice_of_ha_safe, migrate_canary_and_make_room,
    record_guest_homes, request_moves_of_ha_containers, shut_down_ha_guests,
};
pub(super) use guest_health::restart::{
    restart_evacuated_guests, restart_guests_on_home_node, wait_until_down_guests_reported,
};
pub(super) use guest_health::stopped_guests::{
    ensure_stopped_guests_are_off, record_stopped_guests, shut_down_guests_started_by_boot,
};
pub(super) use guest_health::watched_guests::wait_for_last_look;
pub(crate) use guest_health::{observe_guests, plan_guest_reads};
pub(super) use holds::flags::{
    MaintenanceProgress, check_budget_for_noout, fail_over_mgr, hold_noout, release_maintenance,
    request_ha_maintenance, restart_time_box,
};
pub(crate) use holds::flags::{keep_flags_set_after_handover, release_noout, release_noout_for_healing};
pub(crate) use holds::locate_led::try_abandon_locate_leds;
pub(super) use holds::locate_led::{light_locate_leds, switch_off_locate_leds};
pub(crate) use holds::silence::{
    hold_silence, leaked_silences, newest_owed_silence_step_time, observe_silence, release_silence,
};
pub(crate) use holds::work_order::reopen_work_order_for_whole_server;
pub(super) use holds::work_order::{
    close_work_order, is_ticket_open_again, note_cancellation_on_work_order, open_work_order, work_order_status,
};
pub(super) use holds::work_order_warning::warn_on_work_order;
pub(super) use moves::arrivals::track_migrations;
pub(crate) use moves::arrivals::{observe_arrivals, record_guests_found_elsewhere};
pub(crate) use moves::missed_backups::warn_of_missed_backups;
pub(super) use return_home::cpu_compatibility::ensure_ha_failback_is_compatible;
pub(super) use return_home::failed_returns::ensure_no_return_has_failed;
pub(crate) use return_home::failed_returns::try_accept_failed_returns;
pub(super) use return_home::first_vm::send_first_vm_home;
pub(super) use return_home::ha_failback::find_ha_guest_on_offline_node;
pub(super) use return_home::home_storages::wait_for_ha_storages;
pub(super) use return_home::left_containers::{leave_containers_if_chosen, record_ties_of_containers};
pub(super) use return_home::left_guests::leave_guests_if_chosen;
pub(super) use return_home::{has_room_for_all_returns, return_guests, start_stopped_guests_at_home};
pub(crate) use undone_debts::drop_undone_debts;
