//! The scenarios about a dead node: it dies, an operator runs the commands of its recovery plan, and it comes back.

use pitlane_model::api::demo::DemoOutcome;
use pitlane_model::api::views::TurnSnapshot;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::recovery::{GuestRestoreState, GuestRestoreView, RecoveryQuery};
use pitlane_ports::LiveQueries;
use pitlane_sim::world::root_shell::run_shell_command;

use super::environment::DemoEnvironment;
use super::scenarios::{describe_outcome, not_possible};
use super::{scene, to_anyhow};

/// Long enough for HA to fence the node and to restart its guests elsewhere.
const HA_RECOVERY_SECS: u64 = 240;
const BOOTED_WITHIN_SECS: u64 = 300;

impl DemoEnvironment {
    pub(super) async fn kill_node(&self, node: &NodeName) -> anyhow::Result<DemoOutcome> {
        if !self.is_node_powered(node)? {
            return Err(not_possible(format!(
                "{node} is already off; to switch it on: pitlane demo revive-node {node}"
            )));
        }
        self.ports.lock_cluster().node_dies(node);
        self.save_sim_cluster()?;
        self.run_turns_until(20, HA_RECOVERY_SECS, |_| None::<()>).await?;
        let text = format!(
            "{node} lost power four minutes ago by the demo's clock.\n\
             HA restarts its own guests, and the recovery plan says how to get the others back."
        );
        let next = [
            format!("recovery {node}"),
            format!("recovery begin {node}"),
            format!("recovery off {node} --serial {}", scene::serial_number(node)),
            "demo restore-guest".to_owned(),
            format!("demo revive-node {node}"),
        ];
        Ok(describe_outcome(text, &format!("/recovery/{node}"), &next.each_ref().map(String::as_str)))
    }

    pub(super) async fn revive_node(&self, node: &NodeName) -> anyhow::Result<DemoOutcome> {
        if self.is_node_powered(node)? {
            return Err(not_possible(format!("{node} is running; to cut its power: pitlane demo kill-node {node}")));
        }
        self.ports.lock_cluster().node_boots(node);
        self.save_sim_cluster()?;
        let online = |turn: &TurnSnapshot| turn.observed.pve.first.last_value()?.is_online(node).then_some(());
        self.run_turns_until(20, BOOTED_WITHIN_SECS, online).await?;
        // Its guests and OSDs start a little later.
        self.run_turns_until(20, 60, |_| None::<()>).await?;
        let (plan, page) = (format!("recovery {node}"), format!("/recovery/{node}"));
        Ok(describe_outcome(format!("{node} has booted."), &page, &[&plan, "status"]))
    }

    /// Runs the recovery commands of one guest, or of all that are ready.
    pub(super) async fn restore_guests(&self, only: Option<GuestId>) -> anyhow::Result<DemoOutcome> {
        let lines = self.read_plans_of_dead_nodes().await?;
        let Some((node, first)) = lines.iter().find(|(_, line)| only.is_none_or(|guest| guest == line.guest)) else {
            let what = only.map_or_else(|| "no guest is".to_owned(), |guest| format!("guest {guest} is not"));
            return Err(not_possible(format!("{what} on a dead node; to kill one: pitlane demo kill-node")));
        };
        let ready = lines
            .iter()
            .map(|(_, line)| line)
            .filter(|line| line.state == GuestRestoreState::Ready && only.is_none_or(|guest| guest == line.guest));
        let results: Vec<String> = ready.map(|line| self.run_recovery_commands(line)).collect();
        if results.is_empty() {
            let what = only.map_or_else(|| "no guest has".to_owned(), |_| format!("guest {} has no", first.guest));
            return Err(not_possible(format!("{what} commands that may be run now; pitlane recovery {node} says why")));
        }
        self.save_sim_cluster()?;
        self.run_turns_until(10, 30, |_| None::<()>).await?;
        Ok(describe_outcome(results.join("\n"), &format!("/recovery/{node}"), &[&format!("recovery {node}")]))
    }

    async fn read_plans_of_dead_nodes(&self) -> anyhow::Result<Vec<(NodeName, GuestRestoreView)>> {
        let mut nodes: Vec<NodeName> = self.ports.lock_cluster().nodes.keys().cloned().collect();
        nodes.retain(|node| self.is_node_powered(node).is_ok_and(|powered| !powered));
        let mut lines = Vec::new();
        for node in nodes {
            let query = RecoveryQuery { node: Some(node.clone()), trial: None };
            let plan = self.reconciler.query_recovery_view(&query).await.map_err(to_anyhow)?.plan;
            lines.extend(plan.into_iter().flat_map(|plan| plan.lines).map(|line| (node.clone(), line)));
        }
        Ok(lines)
    }

    /// Pastes the guest's block into a simulated root shell, and says how that ended.
    fn run_recovery_commands(&self, line: &GuestRestoreView) -> String {
        let (guest, mut world) = (line.guest, self.ports.lock_cluster());
        // The block's first command names the node on which it runs.
        let mut host = NodeName::from("");
        let block = line.todo.iter().flat_map(|todo| &todo.commands);
        for command in block.filter(|command| !command.starts_with(['#', '(', ')'])).map(|command| command.trim()) {
            match run_shell_command(command, guest, &mut host, &mut world) {
                Ok(true) => {}
                Ok(false) => return format!("The commands for guest {guest} stopped at: {command}"),
                Err(why) => return format!("The commands for guest {guest} stopped: {why}"),
            }
        }
        format!("The operator has run the commands for guest {guest} ({}) on {host}.", line.name)
    }
}
