//! The data types that pitlane observes, stores and reports. This module uses no clock, randomness, network or
//! database.

pub mod alert;
pub mod api;
pub mod calendar;
pub mod case;
pub mod ceph_codes;
pub mod clock;
pub mod customers;
pub mod fault;
pub mod ids;
pub mod job_note;
pub mod journal;
pub mod json;
pub mod locks;
pub mod notice;
pub mod observed;
pub mod owed;
mod person_needed;
pub mod plan;
pub mod proof;
pub mod rates;
pub mod record;
pub mod recovery;
pub mod report;
pub mod request;
pub mod rounds;
pub mod rules;
pub mod seen;
pub mod settings;
pub mod state;
pub mod status_page;
pub mod step;
pub mod step_key;
pub mod text;
pub mod time;
pub mod verdict;
pub mod wait;
