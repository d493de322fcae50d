//! The nodes' own `upsmon` with the script `pitlane-ups-node`, from a low battery on.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::time::{Time, age_at};

use super::{SimActor, SimCluster, SimNodeState};

/// NUT's `DEADTIME` or `HOSTSYNC`, one of its polls, and the script's `silence_seconds_max`.
const SILENCE_SECS_MAX: u64 = 30;

#[derive(Clone, Debug)]
pub(super) struct NodeUpsmon {
    waits_until: Time,
    /// The nodes that still watch, and when each has last heard from pitlane's host.
    heard_at: BTreeMap<NodeName, Time>,
    is_host_off: bool,
}

impl SimCluster {
    pub(super) fn begin_node_upsmon(&mut self, waits_until: Time) {
        let heard_at = self.nodes.keys().map(|name| (name.clone(), self.now)).collect();
        self.safety.stop_judge.upsmon = Some(NodeUpsmon { waits_until, heard_at, is_host_off: false });
        self.mark_changed();
    }

    /// Call it after [`Self::report_low_battery`].
    pub fn report_ups_host_off(&mut self) {
        self.safety.stop_judge.upsmon.iter_mut().for_each(|upsmon| upsmon.is_host_off = true);
    }

    pub(super) fn tick_node_upsmon(&mut self) {
        let Some(mut upsmon) = self.safety.stop_judge.upsmon.take() else { return };
        upsmon.heard_at.retain(|name, _| self.nodes.get(name).is_some_and(|node| node.state == SimNodeState::Up));

        for (name, heard_at) in &mut upsmon.heard_at {
            if !upsmon.is_host_off && !self.is_path_to_nodes_lost() && self.nodes[name].is_reachable() {
                *heard_at = self.now;
            }
            if self.now >= upsmon.waits_until || age_at(self.now, *heard_at).as_secs() >= SILENCE_SECS_MAX {
                self.shut_down_through_upsmon(name);
            }
            // Time must not skip these moments.
            self.mark_changed();
        }
        self.safety.stop_judge.upsmon = Some(upsmon);
    }

    fn shut_down_through_upsmon(&mut self, name: &NodeName) {
        let own = self.tasks.iter().filter(|task| &task.node == name && task.by == SimActor::Pitlane);
        let shutdowns = own.filter(|task| task.is_running() && task.kind.ends_with("shutdown"));
        for upid in shutdowns.map(|task| task.upid.clone()).collect::<Vec<_>>() {
            self.interrupt_task(&upid);
        }

        self.report_fallback();
        self.record_effect(SimActor::Human, "node_shutdown", name);
        self.begin_ordered_shutdown(name);
    }
}
