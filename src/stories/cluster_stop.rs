//! Script commands about the stop and the start of the whole cluster. Those that change the simulated cluster may be
//! setup lines or events.
//!
//! - `cluster-stop allowed`: the opt-in of `pitlane init --cluster-stop`.
//! - `startup 101 order 1 up 30 down 60 takes 40`, with any of the four: the guest's option `startup`, and the seconds
//!   that its shutdown really takes.
//! - `slow-shutdown pve2 25`: the node's shutdown takes that many seconds more.
//! - `boot-delay pve2 120`: the node's option `startall-onboot-delay`.
//! - `at 1m ask cluster stop [power-off] [within 8m] [as NAME]`; also `ask cluster start [without NODE…] [as NAME]`.
//! - `at 5m power is cut [pve1 pve2]`; also `power returns`. Without names, all nodes are meant.
//! - `at 1m human disarms ignore`: `human disarms` alone uses the mode `freeze`.
//! - `at 0s pitlane ends with its host`: from then on, it runs only while the guest or node of the line `self` does.
//! - `after cluster-stopped 1m …` and `until cluster-stopped`; also with `stopping`, `powering-off`, `interrupted`,
//!   `starting` and `started`.

use std::time::Duration;

use pitlane_model::api::cluster_stop::ClusterStopView;
use pitlane_model::cluster_stop::{ClusterRequest, ClusterStop, StopOptions, StopPhase};
use pitlane_model::ids::NodeName;
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::time::{Period, time_after};
use pitlane_sim::SimCluster;
use pitlane_sim::world::{SimGuest, SimNode, SimNodeState};

use crate::harness::StoryRunner;
use crate::recovery::parse_guest_id;
use crate::setup::parse_number;

/// Scripts put this before the name of a stop's phase, to tell it from a case's.
pub(crate) const PHASE_PREFIX: &str = "cluster-";
/// How long pitlane takes to start after its host.
const PROCESS_START_TIME: Duration = Duration::from_secs(5);

/// What the harness remembers about the stop across restarts of the process.
#[derive(Default)]
pub(crate) struct StopProgress {
    /// The name of the phase after the last complete turn. `None` if the cluster was never stopped.
    pub phase: Option<&'static str>,
    pub ends_with_host: bool,
    was_host_off: bool,
}

pub(crate) fn name_of_phase(stop: &ClusterStop) -> &'static str {
    match stop.phase {
        StopPhase::Stopping { .. } => "stopping",
        StopPhase::PoweringOff { .. } => "powering-off",
        StopPhase::Stopped => "stopped",
        StopPhase::Interrupted { .. } => "interrupted",
        StopPhase::Starting { .. } => "starting",
        StopPhase::Started => "started",
    }
}

/// Returns `None` if the line is not such a command.
pub(crate) fn apply_cluster_stop_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    Some(match words {
        ["cluster-stop", "allowed"] => {
            world.helper_may_disarm_ha = true;
            world.token.entry("/".to_owned()).or_default().insert("Sys.PowerMgmt".to_owned());
            Ok(())
        }
        ["startup", guest, settings @ ..] => set_startup(world, guest, settings),
        ["slow-shutdown", node, secs] => delay_shutdown(world, node, secs),
        ["boot-delay", node, secs] => delay_boot(world, node, secs),
        ["power", "is", "cut", nodes @ ..] => select_nodes(world, nodes).map(|nodes| world.cut_power(&nodes)),
        ["power", "returns", nodes @ ..] => select_nodes(world, nodes).map(|nodes| restore_power(world, &nodes)),
        ["human", "disarms", "ignore"] => world.human_disarms_ha_ignoring_guests().map_err(|why| why.to_string()),
        _ => return crate::stop_trouble_commands::apply_stop_trouble_command(world, words),
    })
}

fn set_startup(world: &mut SimCluster, guest: &str, settings: &[&str]) -> Result<(), String> {
    let guest = world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?;
    for setting in settings.chunks(2) {
        let field = match setting {
            ["order", _] => &mut guest.start_order,
            ["up", _] => &mut guest.start_delay_secs,
            ["down", _] => &mut guest.shutdown_limit_secs,
            ["takes", _] => &mut guest.shutdown_takes_secs,
            _ => return Err("order, up, down or takes, each with a number".to_owned()),
        };
        *field = Some(parse_number(setting[1])? as u32);
    }
    Ok(())
}

fn delay_shutdown(world: &mut SimCluster, node: &str, secs: &str) -> Result<(), String> {
    world.nodes.get_mut(node).ok_or("no such node")?.shutdown_delay_secs = parse_number(secs)?;
    Ok(())
}

fn delay_boot(world: &mut SimCluster, node: &str, secs: &str) -> Result<(), String> {
    world.nodes.get_mut(node).ok_or("no such node")?.boot_delay_secs = parse_number(secs)?;
    Ok(())
}

fn select_nodes(world: &SimCluster, names: &[&str]) -> Result<Vec<NodeName>, String> {
    if let Some(unknown) = names.iter().find(|name| !world.nodes.contains_key(**name)) {
        return Err(format!("{unknown} is no node"));
    }
    Ok(world.nodes.keys().filter(|node| names.is_empty() || names.contains(&node.as_str())).cloned().collect())
}

fn restore_power(world: &mut SimCluster, nodes: &[NodeName]) {
    for node in nodes {
        // A node that is booting already would begin again.
        if matches!(world.nodes[node].state, SimNodeState::Off { .. }) {
            world.node_boots(node);
        }
    }
}

/// `words` are those that follow `ask cluster`.
pub(crate) fn parse_cluster_request(words: &[&str]) -> Result<ClusterRequest, String> {
    match words {
        ["start"] => Ok(ClusterRequest::Start { without: Default::default() }),
        ["start", "without", nodes @ ..] => {
            Ok(ClusterRequest::Start { without: nodes.iter().map(|node| NodeName::from(*node)).collect() })
        }
        ["stop", options @ ..] => {
            let rest = options.strip_prefix(&["power-off"]).unwrap_or(options);
            let within = match rest {
                [] => None,
                ["within", span] => Some(span.parse::<Period>().map_err(|why| why.to_string())?),
                _ => return Err(format!("{rest:?} are no options of a stop")),
            };
            Ok(ClusterRequest::Stop(StopOptions { power_off: rest.len() < options.len(), within }))
        }
        _ => Err("stop or start".to_owned()),
    }
}

impl StoryRunner {
    /// Call it after each complete turn.
    pub(crate) fn record_stop_phase(&mut self) {
        let phase = self.reconciler.subscribe_snapshots().borrow().state.cluster_stop.as_ref().map(name_of_phase);
        if let Some(phase) = phase
            && self.stop_progress.phase.replace(phase) != Some(phase)
        {
            self.record_phase_entry(&format!("{PHASE_PREFIX}{phase}"));
        }
    }

    /// Shows the simulation's judge what pitlane says of the stop. Call it after each complete turn.
    pub(crate) fn report_stop_status(&self) {
        let turn = self.reconciler.subscribe_snapshots().borrow().clone();
        let stop = turn.state.stop_in_force();
        let mut world = self.ports.lock_cluster();
        world.safety.stop_judge.is_stop_in_force = stop.is_some();

        if stop.is_some() && ClusterStopView::new(stop.cloned(), None, &turn, turn.turn_at).safe_to_power_off {
            world.judge_power_off_clearance();
        }
    }

    /// Keeps the process down while its host is, if the script has asked for that.
    pub(crate) fn follow_own_host(&mut self) {
        if !self.stop_progress.ends_with_host {
            return;
        }
        let is_off = !self.is_own_host_running();
        if is_off {
            self.dead_until = self.dead_until.max(time_after(self.now(), PROCESS_START_TIME));
        }

        if std::mem::replace(&mut self.stop_progress.was_host_off, is_off) != is_off {
            let change = if is_off { "goes off" } else { "is back" };
            self.remarks.push((self.now(), format!("(pitlane's host {change})")));
            self.restart_process();
        }
    }

    fn is_own_host_running(&self) -> bool {
        let world = self.ports.lock_cluster();
        match &self.rules.own.declared {
            DeclaredLocation::Guest(id) => world.guests.get(id).is_some_and(SimGuest::is_active),
            DeclaredLocation::Node(node) => world.nodes.get(node).is_some_and(SimNode::is_powered),
            DeclaredLocation::Outside | DeclaredLocation::Unset => true,
        }
    }

    pub(crate) async fn read_cluster_stop(&self) -> Result<Option<ClusterStop>, String> {
        self.store.find_cluster_stop().await.map_err(|why| why.to_string())
    }

    /// The line of the history's footer. It is empty unless a stop is unfinished.
    pub(crate) async fn describe_unfinished_stop(&self) -> Result<String, String> {
        let Some(stop) = self.read_cluster_stop().await?.filter(ClusterStop::is_in_force) else {
            return Ok(String::new());
        };
        let wait = stop.wait.as_ref().map(|wait| format!(" ({wait})")).unwrap_or_default();
        Ok(format!("cluster: {}{wait}\n", name_of_phase(&stop)))
    }
}
