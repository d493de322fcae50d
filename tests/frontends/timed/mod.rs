//! Tests of the real program whose deadlines pass in real time, so that they can fail on an overloaded machine.

mod answering_in_advance;
mod answers;
mod cancelling;
mod cluster_stop;
mod failure_reports;
mod first_week;
mod flood;
mod instances;
mod piped;
mod same_answer;
mod service;
mod systemd;
mod typed_times;
mod waiting;
mod without_service;
