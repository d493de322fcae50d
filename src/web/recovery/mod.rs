//! Recovery cards, restore plans and vendor deadlines in the API and in the console.

pub(crate) mod api;
mod backup_choice;
mod causes;
mod forms;
mod guest_csv;
mod guest_page;
mod guest_table;
pub(crate) mod monthly_report;
mod outage_page;
pub(crate) mod pages;
mod plan_page;
mod power;
mod report_page;
mod restore_tests;
mod sums;
pub(crate) mod vendor;
