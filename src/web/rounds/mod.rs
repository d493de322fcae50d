//! Rounds (rolling updates) in the API and in the console.

pub(crate) mod api;
pub(crate) mod cards;
mod forms;
mod new_round;
pub(crate) mod pages;
pub(crate) mod patch_cards;
mod round_fields;
mod round_page;
mod schedule_form;
mod schedule_pages;
#[cfg(test)]
mod tests;
