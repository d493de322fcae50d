//! `pitlane status`: the nodes, their faults, and what needs an operator.

use pitlane_model::api::views::{NodeSummary, ServiceStatus};
use pitlane_model::assessment::NextActor;
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::NodeCondition;
use pitlane_model::text::words::format_count;

use super::case_runner::describe_how_cases_go_on;
use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::screen::fit_to_terminal;
use super::systemd_unit::instructions_for_starting_service;
use super::{Printer, nodes, text};

/// In a larger cluster, the nodes that are in service are only counted.
const LISTED_NODES_MAX: usize = 12;

pub(crate) async fn show_status(client: &ServiceClient, printer: Printer) -> CliResult {
    let status = client.fetch_status().await?;
    // The table only adds to the status, which says why the nodes cannot be read.
    let summaries = if printer.json { Vec::new() } else { client.get_json("/api/v1/nodes").await.unwrap_or_default() };
    let absent = if client.has_service() { Message::new() } else { describe_absent_service(client, &status).await };
    printer.print_result(&status, || {
        let table = if status.blind.is_none() { format_nodes(summaries) } else { String::new() };
        text::format_status(&status, &table) + fit_to_terminal(absent)
    });
    Ok(if status.ready { CliExit::Done } else { CliExit::Unseen })
}

fn format_nodes(mut summaries: Vec<NodeSummary>) -> String {
    let all = summaries.len();
    if all > LISTED_NODES_MAX {
        summaries.retain(|node| {
            node.situation.condition != NodeCondition::InService
                || node.situation.out_cause.is_some()
                || node.case.is_some()
        });
    }
    let table = if summaries.is_empty() { String::new() } else { nodes::format_node_table(&summaries) };
    match all - summaries.len() {
        0 => table,
        unlisted => format!("{table}In service: {}.\n", format_count(unlisted, "node")),
    }
}

/// Says that no service runs, and how each open case goes on without it.
pub(crate) async fn describe_absent_service(client: &ServiceClient, status: &ServiceStatus) -> Message {
    let start = instructions_for_starting_service();
    let text = if client.is_service_missing() {
        message!("THE SERVICE DOES NOT RUN: nothing watches the cluster. To start it: {start}\n")
    } else {
        message!("No service runs, so nothing is watched between commands. To start it: {start}\n")
    };
    if status.assessment.find_cluster_stop().is_some_and(|stop| stop.actor == NextActor::Pitlane) {
        return text + message!("It goes on only while [pitlane cluster stop] or [pitlane cluster start] runs.\n");
    }
    text + describe_how_cases_go_on(client, status).await
}
