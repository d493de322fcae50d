//! The integration tests, apart from the stories' histories and the generators, in one binary that is linked once.
//!
//! `cargo test --test all stories::` runs one kind. `tests/run --list` shows the tier of each.

mod child_test;
mod contracts;
mod end_to_end;
mod frontends;
mod fuzz;
mod kept_logs;
mod leases;
mod minimal_ports;
mod stories;
mod tidy;
