//! Rounds (rolling updates) in the API and in the console.

pub(crate) mod api;
mod forms;
pub(crate) mod new_round;
pub(crate) mod pages;
