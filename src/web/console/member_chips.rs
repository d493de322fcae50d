//! A large cluster at one glance: its figures, and a chip for each node.

use maud::{Html, html};
use pitlane_model::api::views::{NodeLoad, NodeSummary};
use pitlane_model::node_state::NodeCondition;
use pitlane_model::text::words::format_count;
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::tiles;

/// With at least this many nodes, chips replace the tiles.
pub(super) const CHIPS_FROM: usize = 13;

/// `is_seen` is the result of [`tiles::is_cluster_seen`].
pub(super) fn render_member_card(
    base_path: &str,
    nodes: &[NodeSummary],
    snapshot: &TurnSnapshot,
    is_seen: bool,
) -> Html {
    let prefix = find_common_prefix(nodes);
    html! { section.card {
        h2 { (format_count(nodes.len(), "node")) }
        @if is_seen { (render_figures(nodes, snapshot)) }
        ul.members { @for node in tiles::order_nodes(nodes) { (render_chip(base_path, node, prefix, is_seen)) } }
    } }
}

/// Proxmox goes on listing the values of a node that it no longer reaches.
fn current_load(node: &NodeSummary) -> Option<NodeLoad> {
    node.load.filter(|_| node.online == Some(true))
}

fn render_figures(nodes: &[NodeSummary], snapshot: &TurnSnapshot) -> Html {
    let online = nodes.iter().filter(|node| node.online == Some(true)).count();
    let loads = || nodes.iter().filter_map(current_load);
    let running: usize = nodes.iter().map(count_running_guests).sum();
    let cluster = snapshot.observed.pve.first.last_value();
    let guests = cluster.map_or(0, |cluster| cluster.guests.values().filter(|guest| !guest.template).count());
    let memory_used: u64 = loads().map(|load| load.memory_used).sum();
    let memory_percent = (100 * memory_used).checked_div(loads().map(|load| load.memory).sum());
    html! { dl.nums.figures {
        div { dt { "online" } dd.big { (online) } }
        @if let Some(percent) = memory_percent {
            div { dt { "guests run" } dd.big { (running) " of " (guests) } }
            div { dt { "memory" } dd.big { (percent) "\u{a0}%" } }
        }
        @if let Some(spare) = count_spare_votes(snapshot) { div { dt { "quorum: votes to spare" } dd.big { (spare) } } }
    } }
}

/// A node that has lost its storage still lists the guests on it as running.
fn count_running_guests(node: &NodeSummary) -> usize {
    let down = node.situation.failure.as_ref().map_or(0, |failure| failure.guests_down);
    current_load(node).map_or(0, |load| (load.guests - load.stopped).saturating_sub(down))
}

/// `None` unless the last turn has read the votes.
fn count_spare_votes(snapshot: &TurnSnapshot) -> Option<u32> {
    let cluster = snapshot.observed.pve.first.last_value()?;
    let votes = snapshot.observed.pve.votes.last_value()?;
    let of_nodes: u32 = votes.nodes.iter().filter(|(node, _)| cluster.is_online(node)).map(|(_, votes)| votes).sum();
    let present = of_nodes + votes.qdevice_votes_for(|node| cluster.is_online(node));
    present.checked_sub(votes.expected_votes() / 2 + 1)
}

/// What every name begins with, such as `pve`. A phone has no room for it.
fn find_common_prefix(nodes: &[NodeSummary]) -> &str {
    let first = nodes.first().map_or("", |node| node.name.as_str());
    let is_common = |prefix: &&str| {
        nodes.iter().all(|node| node.name.as_str().strip_prefix(prefix).is_some_and(|rest| !rest.is_empty()))
    };
    let prefixes = first.char_indices().map(|(end, _)| &first[..end]);
    prefixes.take_while(is_common).last().unwrap_or_default().trim_end_matches(|c: char| c.is_ascii_digit())
}

fn render_chip(base_path: &str, node: &NodeSummary, prefix: &str, is_seen: bool) -> Html {
    let (mark, state) = tiles::node_state_mark_and_label(node, is_seen);
    let name = node.name.as_str();
    let load = current_load(node).filter(|_| is_seen && node.situation.condition != NodeCondition::Failed);
    let label = format!("{name}: {state}");
    html! { li { a class=(mark.css_class()) href={ (base_path) "/nodes/" (name) } title=(label) {
        (mark.render_icon()) span.m { (prefix) } (name.strip_prefix(prefix).unwrap_or(name)) span.hide { ": " (state) }
        @match load {
            Some(load) => { (tiles::render_stacked_bar(&[(load.memory_used, "")], load.memory)) }
            None => { (tiles::render_stacked_bar(&[], 0)) }
        }
    } } }
}
