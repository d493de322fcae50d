//! All integration tests, in one binary so that it is linked only once.
//!
//! `cargo test --test all stories::` runs one kind. `tests/run` runs them all, and installs what they need.

mod child_test;
mod contracts;
mod end_to_end;
mod frontends;
mod fuzz;
mod generated;
mod leases;
#[path = "lab/postgres.rs"]
mod postgres;
mod stories;
mod tidy;
