//! The integration tests, apart from the stories' histories and the generators, in one binary that is linked once.
//!
//! `cargo test --profile sim --test all stories::` runs one kind. `tests/run --list` shows the tier of each.

#[path = "support/child_test.rs"]
mod child_test;
mod contracts;
mod end_to_end;
mod frontends;
mod fuzz;
#[path = "support/kept_logs.rs"]
mod kept_logs;
mod leases;
#[path = "support/minimal_ports.rs"]
mod minimal_ports;
#[path = "stories/judged_in_code/mod.rs"]
mod stories;
#[path = "support/terminal.rs"]
mod terminal;
mod tidy;
