//! The top of a node's page: its name, state and place, and a row of figures.

use maud::{Html, html};
use pitlane_model::api::patches::PatchStatus;
use pitlane_model::api::views::NodeLoad;
use pitlane_model::node_state::NodeCondition;
use pitlane_model::recovery::RecoverabilityCard;

use super::{NodePage, checks};
use crate::console::{formatting, paused, tiles, words};
use crate::patches::build_patch_report;

impl NodePage<'_> {
    pub(super) fn render_head(&self) -> Html {
        let is_seen = tiles::is_cluster_seen(&self.assessment);
        let state = self.summary.as_ref().map(|summary| tiles::node_state_mark_and_label(summary, is_seen));
        html! { div.head.name {
            div.row {
                // The banner of a pause brings its own main heading.
                @if paused::is_paused(self.last_turn) && self.assessment.lost_quorum.is_none() { p.big { (self.node) } }
                @else { h1 { (self.node) } }
                @if let Some((mark, word)) = state { (mark.render_tag(word)) }
            }
            p.dim.whole { (self.list_machine_facts().join(" · ")) }
        } }
    }

    fn list_machine_facts(&self) -> Vec<String> {
        let mut facts = Vec::new();
        if let Some(machine) = self.web_state.jobs.machines.get(self.node) {
            facts.extend((!machine.place.is_empty()).then(|| machine.place.clone()));
            facts.extend(match machine.split_serial_into_shown_and_hidden() {
                Some((shown, _)) if self.situation.hides_serial_end() => Some(format!("{shown}····")),
                _ => machine.serial.clone(),
            });
        }
        facts.extend(self.current_load().map(|load| format!("up\u{a0}{}", formatting::format_duration(load.uptime))));
        let last_fault = self.summary.as_ref().and_then(|summary| summary.last_fault.as_ref());
        if let Some(fault) = last_fault.filter(|fault| !fault.fires) {
            let age = formatting::format_time_ago(self.now, fault.at);
            facts.push(format!("last fault: {}, {age}", words::truncate_line(&fault.what, 80)));
        }
        facts
    }

    /// Proxmox goes on listing the values of a node that it no longer reaches.
    fn current_load(&self) -> Option<NodeLoad> {
        let is_readable = !matches!(self.situation.condition, NodeCondition::Failed | NodeCondition::NotSeen);
        let summary = self.summary.as_ref().filter(|summary| is_readable && summary.online == Some(true))?;
        summary.load.filter(|_| tiles::is_cluster_seen(&self.assessment))
    }

    pub(super) fn render_figures(&self, cards: &[RecoverabilityCard]) -> Html {
        let load = self.current_load();
        let osds = self.summary.as_ref().and_then(|summary| summary.osds);
        let patches = build_patch_report(self.web_state);
        let software = patches
            .nodes
            .iter()
            .find(|view| &view.node == self.node && view.status != PatchStatus::Unknown)
            .and_then(|view| view.current_software());
        html! { section.card.figures { dl.nums {
            div {
                @if let Some(failure) = &self.situation.failure { dt { "guests down" } dd.big { (failure.guests_down) } }
                @else if let Some(load) = load { dt { "guests run" } dd.big { (load.guests - load.stopped) " of " (load.guests) } }
            }
            div { @if let Some(load) = load {
                dt { "memory" } dd.big { (formatting::format_memory_usage(load.memory_used, load.memory)) }
            } }
            div { @if let Some(osds) = osds.filter(|_| tiles::is_cluster_seen(&self.assessment)) {
                dt { "Ceph disks up" } dd.big { (osds.up) " of " (osds.all) }
            } }
            @if !cards.is_empty() { div { dt { "have a backup" } dd.big { (checks::count_good_backups(cards)) " of " (cards.len()) } } }
            div { @if let Some(software) = software {
                dt { @if software.pending == 1 { "update pending" } @else { "updates pending" } } dd.big { (software.pending) }
            } }
        } } }
    }
}
