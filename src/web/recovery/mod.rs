//! Recovery cards, restore plans and vendor deadlines in the API and in the console.

pub(crate) mod api;
mod causes;
mod forms;
mod guest_page;
mod guest_table;
pub(crate) mod pages;
mod plan_page;
mod sums;
pub(crate) mod vendor;
