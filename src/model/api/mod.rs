//! What the front ends show to operators and technicians, and who may see it.

pub mod access;
pub mod call_catalog;
pub mod cluster_stop;
pub mod conversation;
pub mod coverage;
pub mod customers;
pub mod demo;
pub mod doctor;
pub mod drill;
pub mod hardware;
pub mod job_sheet;
pub mod patches;
pub mod recovery;
pub mod revisions;
pub mod rights;
pub mod rounds;
pub mod sessions;
pub mod status_page;
pub mod views;
