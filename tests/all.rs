//! The integration tests, apart from the stories' histories, in one binary so that it is linked only once.
//!
//! `cargo test --test all stories::` runs one kind. `tests/run --list` shows the tier of each.

mod child_test;
mod contracts;
mod end_to_end;
mod frontends;
mod fuzz;
mod generated;
mod leases;
mod stories;
mod tidy;
