//! Recovery cards, restore plans and vendor deadlines in the API and in the console.

pub(crate) mod api;
mod forms;
pub(crate) mod pages;
mod plan_page;
pub(crate) mod vendor;
