//! Tracking and limiting migrations, in the same way for guests that leave and for guests that return.

pub(super) mod arrivals;
pub(super) mod first_arrivals;
pub(super) mod first_home;
pub(super) mod guest;
pub(super) mod missed_backups;
pub(super) mod missing_guests;
pub(super) mod move_retries;
pub(super) mod reused_ids;
pub(super) mod slots;
