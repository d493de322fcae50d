//! The command-line front end. It queries the service and prints the results; the commands that compute something
//! themselves (`explain`, `policy test`) change nothing.
//!
//! Results go to standard output, everything else to standard error. With `--json` every result is JSON.

mod args;
mod assessment;
mod backend;
mod calendar_status;
mod calendar_test;
mod calls;
mod cancel;
mod case_commands;
mod case_ref;
mod case_runner;
mod cases;
mod check;
mod client;
mod cluster_stop;
mod command_loop;
mod complete;
mod connection_check;
mod conversation;
mod customers;
mod demo;
mod discover;
mod dispatch;
mod doctor;
mod done;
mod drain;
mod drill;
mod exit;
mod explain;
mod files;
mod follow;
mod hardware;
mod hardware_capture;
mod holiday_files;
mod init;
mod input;
mod journal_lines;
mod local;
mod next_steps;
mod node_state;
mod nodes;
mod outcome;
mod owed;
mod patches;
mod plan;
mod plan_text;
mod planner;
mod policy_test;
mod precedents;
mod printer;
mod proxmox_section;
mod question;
mod recovery;
mod request;
mod resolve;
mod rounds;
mod schedule;
mod screen;
mod sessions;
mod show;
mod status;
mod status_page;
mod suggested_commands;
mod systemd_unit;
mod text;
mod time_arg;
mod tokens;
mod update_schedules;
mod verdict;
mod webhook_alerts;
mod work_ref;
mod wrapping;

use std::io::Write as _;
use std::path::PathBuf;

pub use args::{
    AuditCommand, CliArgs, CliCommand, ConfigCommand, DemoArgs, DiscoverArgs, DoneArgs, DrainArgs, GlobalArgs,
    PolicyCommand, StoreCommand, expand_drain_flag,
};
pub use backend::{
    BackupChecks, CommandOutput, ConnectionTestResults, Diagnosis, FanWatchReadings, JudgedCluster, LocalBackend,
    LocalVerdicts, ProxmoxApiChecks, SystemChecks, TicketCheckResult, UpdateScriptAnswer,
};
pub use cancel::CancelArgs;
pub use case_ref::CaseRef;
pub use cluster_stop::{ClusterCommand, StartArgs, StopArgs};
pub use command_loop::{CommandLoop, LookAt, LoopCaller, LoopRoute, LoopTask};
pub use complete::handle_completion_request;
pub use discover::{ApiConnection, DiscoveredCeph, DiscoveredCluster, DiscoveryError};
use dispatch::dispatch_command;
pub use doctor::{examine_demo_setup, examine_setup};
pub use drill::DrillArgs;
pub use exit::{CliError, CliExit, CliResult};
use futures::future::LocalBoxFuture;
pub use hardware_capture::CapturedHardware;
use pitlane_config::StoreLocation;
use pitlane_model::ids::NodeName;
use pitlane_model::message::message;
use pitlane_model::text::sanitize::sanitize_for_terminal;
use printer::Printer;
pub use rounds::RoundCommand;
pub use screen::fit_to_terminal;
use serde_json::json;
pub use show::format_case_state;
pub use status_page::StatusPageCopy;
pub use text::format_status;

/// The most cases that `cases` lists and `owed --offline` examines.
const CASES_MAX: usize = 1_000;

/// Runs a command and returns its exit status. `run` and `demo` are handled by the caller instead.
pub fn run_command<'a>(
    global: &'a GlobalArgs,
    command: &'a CliCommand,
    backend: &'a dyn LocalBackend,
) -> LocalBoxFuture<'a, CliExit> {
    Box::pin(async move {
        let printer = Printer { json: global.json };
        match dispatch_command(global, command, backend, printer).await {
            Ok(exit) => exit,
            Err(error) => report_error(global, &error),
        }
    })
}

/// Prints the error, and returns its exit status.
pub fn report_error(global: &GlobalArgs, error: &CliError) -> CliExit {
    if global.json {
        Printer { json: true }.print_result(&json!({"error": error.text, "exit": error.exit.exit_code()}), String::new);
    }
    let text = message!("pitlane: {error}");
    // Errors of the other kinds may quote files, whose lines stay whole.
    let is_about_a_request = matches!(error.exit, CliExit::Refused | CliExit::Waiting | CliExit::Interrupted);
    let text = if is_about_a_request { screen::fit_to_terminal(&text) } else { screen::wrap_message(&text) };
    let _ = writeln!(std::io::stderr(), "{}", sanitize_for_terminal(&text));
    error.exit
}

/// Reads the store's location from the configuration. Files that the configuration refers to are read only if they are
/// needed to reach the database.
fn store_location(global: &GlobalArgs) -> Result<StoreLocation, CliError> {
    pitlane_config::find_store_location(&global.config, global.cluster.as_deref())
        .map_err(|text| CliError::new(CliExit::Usage, text))
}

/// The configuration file of the selected cluster, which names its policies.
fn cluster_config_file(global: &GlobalArgs) -> Result<PathBuf, CliError> {
    pitlane_config::find_cluster_file(&global.config, global.cluster.as_deref())
        .map_err(|text| CliError::new(CliExit::Usage, text))
}

/// Checks that `text` is a valid Proxmox node name.
fn parse_node_name(text: &str) -> Result<NodeName, CliError> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(NodeName::from(text));
    }
    // Reject a name with a domain instead of removing the domain. It may name a node of another cluster that has the
    // same short name.
    let named = |name: &&str| name.contains(|c: char| c.is_ascii_alphabetic()) && name.chars().all(fine);
    let example = text.split('.').next().filter(named);
    let example = example.unwrap_or("pve1");
    Err(CliError::new(
        CliExit::Usage,
        format!("{text:?} is no node's name; write it as Proxmox shows it, such as {example}"),
    ))
}
