//! The table of `pitlane status`: one line for each node, with its state, its guests, its case and who has to act.

use pitlane_model::api::views::NodeSummary;
use pitlane_model::node_state::{NextActor, NodeCondition, NodeSituation};

use super::screen::{render_table, table_with_header};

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
        NodeCondition::PartChange => "part change",
        NodeCondition::NotSeen => "not reachable",
        NodeCondition::Waits => "work pending",
        NodeCondition::Watched => "fault suspected",
        NodeCondition::InService if situation.out_cause.is_some() => "counts as out",
        NodeCondition::InService => "in service",
    }
}
