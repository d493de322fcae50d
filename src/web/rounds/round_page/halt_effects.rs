//! What it costs that a rolling update stands still, so that a person can judge whether it can wait until morning.

use maud::{Html, html};
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::owed::GuestLocation;
use pitlane_model::rounds::{RoundNode, warn_of_guests_on_node};
use pitlane_model::text::words::{format_count, format_list};
use pitlane_model::time::age_at;

use super::RoundFacts;
use crate::console::marks::StatusMark;
use crate::console::{formatting, words};

/// More guests than this are counted instead of named.
const GUESTS_NAMED_MAX: usize = 4;

impl RoundFacts<'_> {
    /// The names of the guests that pitlane has shut down for the node that is under way.
    pub(super) fn list_guests_shut_down(&self) -> Vec<String> {
        let Some((case, ..)) = self.node_under_way() else { return Vec::new() };
        let shut_down = case.owed.guests_to_return().filter(|(_, debt)| debt.at == GuestLocation::ShutDown);
        let still_off = shut_down.filter(|(id, _)| !case.owed.running_again.contains(id));
        still_off.map(|(_, debt)| words::truncate_line(&debt.name, 60)).collect()
    }

    /// The nodes that are offline and have guests that do not run again yet.
    pub(super) fn list_nodes_with_guests_down(&self) -> Vec<&NodeName> {
        let outages = self.snapshot.state.outages.iter().filter(|outage| outage.guests_still_down().next().is_some());
        let is_offline = |node: &&NodeName| self.cluster().is_some_and(|cluster| !cluster.is_online(node));
        outages.map(|outage| &outage.node).filter(is_offline).collect()
    }

    pub(super) fn render_who_suffers(&self) -> Html {
        let case = self.node_under_way().map(|(case, ..)| case);
        let off = self.list_guests_shut_down();
        let debts = case.into_iter().flat_map(|case| case.owed.guests.values());
        let away = debts.filter(|debt| matches!(debt.at, GuestLocation::Away { .. })).count();
        html! {
        @for node in self.list_nodes_with_guests_down() { b { (node) " is offline, and guests of it are down." } " " }
        @match case {
            Some(case) if case.is_updated_in_place() => { b { (warn_of_guests_on_node(&case.node)) "." } }
            Some(case) if !off.is_empty() => {
                b { (describe_guests_off(&off)) " until " (case.node) " is back." }
                @if away == 1 { " Its other guest is on another node." }
                @else if away > 1 { " Its other " (away) " guests are on other nodes." }
            }
            _ if self.is_known_to_be_harmless() => { "No guest is off. This can wait." }
            _ => {}
        } }
    }

    /// Whether every node is seen online, and nothing hints at a guest that is down. A halt by pitlane is such a hint,
    /// unless it is about work on an empty node.
    fn is_known_to_be_harmless(&self) -> bool {
        let state = &self.snapshot.state;
        let cluster = self.cluster().filter(|_| self.snapshot.cluster_read_error().is_none());
        let are_all_online = cluster.is_some_and(|cluster| cluster.nodes.values().all(|row| row.online));
        let has_guest_in_trouble = state.cases.iter().any(|case| !case.owed.unhealthy.is_empty());
        let stuck = self.stuck_case();
        let failed_node = stuck.filter(|case| case.has_work_to_repeat()).map(|case| &case.node);
        let mut halts = self.round.status.halts().iter();
        let are_halts_harmless =
            halts.all(|halt| halt.by.is_some() || (failed_node.is_some() && halt.node.as_ref() == failed_node));
        are_all_online
            && are_halts_harmless
            && stuck.is_none_or(Case::has_work_to_repeat)
            && !has_guest_in_trouble
            && state.outages.iter().all(|outage| outage.guests_still_down().next().is_none())
    }

    pub(super) fn render_cost_of_waiting(&self) -> Html {
        let mut rows =
            self.node_under_way().map(|(case, entry, _)| self.list_costs_of_node(case, entry)).unwrap_or_default();
        let left = self.count_nodes_with_work() - self.round.completion_times().len();
        let nodes = format!("{} {} not updated", format_count(left, "node"), if left == 1 { "is" } else { "are" });
        rows.push((
            StatusMark::Idle,
            html! { @match self.window_closes_at() {
                Some(at) => { "The window closes at " (formatting::render_time(self.now, at)) "; " (nodes) }
                None => { (nodes) }
            } },
        ));
        html! { section.card { h2 { "While it waits" }
            ul.list.why { @for (mark, text) in &rows { li class=(mark.css_class()) { (mark.render_icon()) div { b { (text) } } } } }
        } }
    }

    fn list_costs_of_node(&self, case: &Case, entry: &RoundNode) -> Vec<(StatusMark, Html)> {
        let node = &case.node;
        let mut rows = Vec::new();
        let off = self.list_guests_shut_down();
        if !off.is_empty() {
            let secs = entry.work_began_at.map(|at| age_at(self.now, at).as_secs());
            let span = secs.map(|secs| format!(", for about {}", formatting::format_rough_duration(secs)));
            rows.push((StatusMark::ActionNeeded, html! { (describe_guests_off(&off)) (span.unwrap_or_default()) }));
        }
        if case.owed.noout.is_some() {
            let text = if self.cluster().is_some_and(|cluster| cluster.is_online(node)) {
                html! { "Ceph would not heal if a disk of " (node) " failed, because noout is set" }
            } else {
                html! { "Ceph lacks the copies on " (node) ", and does not make new ones" }
            };
            rows.push((StatusMark::ActionNeeded, text));
        }
        if case.is_holding_node() {
            rows.push((StatusMark::Idle, html! { (node) " is out of service, and takes no guests" }));
        }
        rows
    }

    /// The title of the fold that holds the chart and the effects on guests.
    pub(super) fn describe_other_nodes(&self) -> String {
        match self.round.nodes.len() - 1 {
            _ if self.node_under_way().is_none() => "The nodes, and what their guests notice".to_owned(),
            0 => "The times, and what the guests notice".to_owned(),
            1 => "The other node, and what its guests notice".to_owned(),
            others => format!("The other {others} nodes, and what their guests notice"),
        }
    }
}

fn describe_guests_off(names: &[String]) -> String {
    match names.len() {
        1 => format!("{} is off", format_list(names)),
        2..=GUESTS_NAMED_MAX => format!("{} are off", format_list(names)),
        count => format!("{count} guests are off"),
    }
}
