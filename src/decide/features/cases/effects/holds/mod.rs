//! What a case holds until it gives the node back: cluster flags, a silence, locate LEDs and the work order.

pub(super) mod flags;
pub(super) mod locate_led;
pub(super) mod silence;
pub(super) mod work_order;
mod work_order_text;
pub(super) mod work_order_warning;
