//! `pitlane nodes`: one line for each node, with its state, its guests, its case and who has to act.

use pitlane_model::api::views::NodeSummary;
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::{NextActor, NodeCondition, NodeSituation};

use super::assessment::format_cluster_stop;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::screen::{render_table, table_with_header};
use super::{Printer, node_state, text};

pub(crate) async fn list_nodes(client: &ServiceClient, printer: Printer) -> CliResult {
    let nodes: Vec<NodeSummary> = client.get_json("/api/v1/nodes").await?;
    let status = client.fetch_status().await?;
    let stop = format_cluster_stop(&status.assessment);
    if nodes.is_empty() && stop.is_empty() {
        return Err(CliError::new(
            CliExit::Unseen,
            message!("pitlane cannot read the cluster; `[pitlane status]` says why"),
        ));
    }
    printer.print_prose(&nodes, || {
        let to_do = stop + text::format_firing_faults(&status.faults) + node_state::format_node_lines(&status);
        Message::from(format_node_table(&nodes)) + if to_do.is_empty() { "" } else { "\n" } + &to_do
    });
    if !status.ready {
        printer.print_hint(message!("This list may be out of date; `[pitlane status]` says why."));
        return Ok(CliExit::Unseen);
    }
    Ok(CliExit::Done)
}

pub(crate) fn format_node_table(nodes: &[NodeSummary]) -> String {
    let mut rows = table_with_header(["node", "state", "guests", "case", "next to act"]);
    for node in nodes {
        let guests = match node.load {
            Some(load) if load.stopped > 0 => format!("{} ({} stopped)", load.guests, load.stopped),
            Some(load) => load.guests.to_string(),
            None => "unknown".to_owned(),
        };
        let case = node.case.zip(node.phase).map_or_else(
            || "-".to_owned(),
            |(case, phase)| format!("{case} {}", phase.label_for_work(node.updated_in_place)),
        );
        let actor = match node.situation.actor {
            NextActor::Nobody => "-".to_owned(),
            actor => actor.to_string(),
        };
        let state = describe_condition(&node.situation).to_owned();
        rows.add_row([node.name.to_string(), state, guests, case, actor]);
    }
    render_table(rows)
}

fn describe_condition(situation: &NodeSituation) -> &'static str {
    match situation.condition {
        NodeCondition::Failed => "failed",
        NodeCondition::ClusterStopped => "cluster stop",
        NodeCondition::Out => "in maintenance",
        NodeCondition::DiskChange => "disk change",
        NodeCondition::NotSeen => "not reachable",
        NodeCondition::Waits => "drain pending",
        NodeCondition::Watched => "fault suspected",
        NodeCondition::InService if situation.out_cause.is_some() => "counts as out",
        NodeCondition::InService => "in service",
    }
}
