//! The first week of a cluster's only administrator: `init`, `drain`, `done` and `cancel` at a real pseudo-terminal,
//! with and without the service.

mod advice;
mod cancel_in_every_phase;
mod cancel_other_work;
mod dates;
mod going_on;
mod guest_choices;
mod homelab;
mod interruptions;
mod own_host;
mod ownership;
mod question;
mod screens;
mod service_presence;
mod suggested_commands;
mod table;
mod transcript;
mod undone_by_hand;
mod update_start;
