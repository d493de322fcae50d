//! Tests that play scripts against the simulated cluster, and judge the outcome in code. The stories in the folders
//! of the features are played by `../histories`, which is a test program of its own.

mod backup_block;
mod bad_updates;
mod confirmed_drain;
mod container_restarts;
#[path = "../crash/mod.rs"]
mod crash;
mod expired_steps;
mod first_turn;
mod giving_back;
mod in_place_messages;
mod learning;
mod makespan;
mod pace;
mod pace_cluster;
mod pace_of_reads;
mod pace_ports;
mod parallel_drains;
mod real_shell;
mod round_forecast;
mod shared_reads;
mod shipped_policies;
mod shortcut_judge;
mod status_page_fire;
mod status_page_history;
mod status_page_withdrawal;
mod update_forecast;
mod watchdog;
