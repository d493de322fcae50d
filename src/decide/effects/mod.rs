//! Turns the difference between the desired and the observed state into debts and steps.
//!
//! Debts are committed with their steps, before any step is taken. Each file brings one kind of effect to its desired
//! state, and reports what is still missing.

mod arrivals;
mod cpu_compatibility;
mod cycle;
mod drain_progress;
mod evacuation;
mod failback;
mod failback_plan;
mod first_home;
mod flags;
mod guest;
mod guest_health;
mod ha_failback;
mod home_storages;
mod locate_led;
mod missing_guests;
mod move_retries;
mod owner_stops;
mod replan;
mod restart;
mod retarget;
mod silence;
mod slots;
mod stop_cause;
mod unmigrated_guests;
mod work_order;
mod work_order_warning;

pub(super) use arrivals::{observe_arrivals, track_migrations};
pub(super) use cpu_compatibility::check_ha_failback;
pub(super) use evacuation::{
    check_ha_guests_still_fit, evacuate_guests, migrate_canary_and_make_room, record_guest_homes,
};
pub(super) use failback::return_guests;
pub(super) use flags::{fail_over_mgr, hold_flags, hold_maintenance, hold_noout, release_maintenance, release_noout};
pub(super) use guest_health::{observe_guests, plan_guest_reads};
pub(super) use home_storages::wait_for_ha_storages;
pub(super) use locate_led::{abandon_locate_leds, light_locate_leds, switch_off_locate_leds};
pub(super) use restart::{check_down_guests_reported, restart_evacuated_guests, restart_guests_on_home_node};
pub(super) use silence::{hold_silence, leaked_silences, observe_silence, release_silence, silences_needed_since};
pub(super) use work_order::{
    close_work_order, comment_cancellation, is_ticket_open_again, open_work_order, work_order_status,
};
pub(super) use work_order_warning::warn_on_work_order;

#[cfg(test)]
mod tests;
