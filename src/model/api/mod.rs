//! What the front ends show to operators and technicians, and who may see it.

pub mod access;
pub mod call_catalog;
pub mod certificate_pin;
pub mod coverage;
pub mod demo;
pub mod doctor;
pub mod hardware;
pub mod job_sheet;
pub mod rights;
pub mod sessions;
pub mod views;
