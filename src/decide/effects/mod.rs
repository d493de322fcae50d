//! The difference between the desired and the observed world, as debts and steps.
//!
//! Debts first: they are committed with the steps, before any step is taken. Each file brings one kind of effect to
//! what is desired, and says what is still missing.

mod alike;
mod arrivals;
mod away;
mod course;
mod cycle;
mod down;
mod elsewhere;
mod first_home;
mod flags;
mod guest;
mod home;
mod home_by_ha;
mod home_storages;
mod ill;
mod locate;
mod missing;
mod replan;
mod rise;
mod silence;
mod slots;
mod stopped;
mod tries;
mod watch;
mod way_home;
mod work_order;
mod work_order_warning;

pub(super) use alike::ha_may_bring_home;
pub(super) use arrivals::{follow, observe as observe_arrivals};
pub(super) use away::{ahead, away, ha_still_fits, owe_all};
pub(super) use flags::{
    give_maintenance_back, give_noout_back, hold, hold_maintenance, hold_noout, move_mgr,
};
pub(super) use home::home;
pub(super) use home_storages::wait_for_storages_of_ha;
pub(super) use ill::{observe as observe_guests, wish as wish_guests};
pub(super) use locate::{leave_lit, light, put_out};
pub(super) use rise::{all_at_home, elsewhere as start_elsewhere, none_down_unreported};
pub(super) use silence::{
    give_back as give_silence_back, hold as hold_silence, leaked as leaked_silences,
    observe as observe_silence, wish as wish_silences,
};
pub(super) use work_order::{
    close_work_order, comment_called_off, open_work_order, taken_up_again, work_order_shown,
};
pub(super) use work_order_warning::warn_on_work_order;

#[cfg(test)]
mod tests;
