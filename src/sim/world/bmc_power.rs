//! Power switching by a simulated BMC, and the rule that pitlane never cuts the power of a working node.

use pitlane_model::ids::NodeName;
use pitlane_model::machines::MachineDirectory;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{PowerCallOutcome, PowerReading};
use pitlane_model::seen::PortError;
use pitlane_model::server_identity::ExpectedServer;
use serde::{Deserialize, Serialize};

use super::node::SimNodeState;
use super::{SimActor, SimCluster};

/// How a BMC treats a power command.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimPowerSwitch {
    /// It obeys. If the server is in that state already, it answers 409, as Dell's BMCs do.
    #[default]
    Works,
    /// It accepts the command and does nothing.
    Stuck,
    /// The account lacks the privilege.
    Forbidden,
}

impl SimCluster {
    pub(crate) fn read_bmc_power(&self, node: &NodeName, serial: &str) -> Result<PowerReading, PortError> {
        let reported = self.require_responsive_bmc(node)?.parts.server_serials();
        let expected = ExpectedServer { node, serial, machines: &MachineDirectory::default() };
        if expected.prove(&reported).is_err() {
            return Ok(PowerReading::OtherMachine);
        }
        let is_off = self.nodes.get(node).is_none_or(|node| matches!(node.state, SimNodeState::Off { .. }));
        Ok(PowerReading::Known(if is_off { OnOff::Off } else { OnOff::On }))
    }

    /// Carries out a power command of pitlane.
    pub(crate) fn switch_power_by_bmc(
        &mut self,
        node: &NodeName,
        serial: &str,
        to: OnOff,
    ) -> Result<PowerCallOutcome, PortError> {
        self.assert_actor_obeys_kill_switch(SimActor::Pitlane, "switching the power");
        let rejected = |why: &str| Ok(PowerCallOutcome::Rejected { why: why.to_owned() });
        let PowerReading::Known(state) = self.read_bmc_power(node, serial)? else {
            return rejected("the BMC does not report the serial number; nothing was sent");
        };
        let switch = self.require_responsive_bmc(node)?.power_switch;
        if switch == SimPowerSwitch::Forbidden {
            return rejected("the power account may not switch the server");
        }
        self.assert_power_command_is_safe(node, to);
        self.record_effect(SimActor::Pitlane, if to == OnOff::Off { "power_off" } else { "power_on" }, node);
        if state == to {
            return Ok(PowerCallOutcome::Doubtful { why: "the BMC answers 409 Conflict".to_owned() });
        }
        match (switch, to) {
            (SimPowerSwitch::Works, OnOff::Off) => self.node_dies(node),
            (SimPowerSwitch::Works, OnOff::On) => self.node_boots(node),
            _ => {}
        }
        Ok(PowerCallOutcome::Accepted)
    }

    fn assert_power_command_is_safe(&mut self, name: &NodeName, to: OnOff) {
        let Some(node) = self.nodes.get(name) else { return };
        if to == OnOff::On {
            let is_open = node.chassis_open;
            return self.panic_if_safety_violated(is_open, || {
                format!("{name} is switched on while a technician has its chassis open")
            });
        }
        if !node.is_joined() || !self.has_quorum(name) {
            return;
        }
        let is_healthy = node.storages.values().all(|storage| !storage.inactive);
        self.panic_if_safety_violated(is_healthy, || format!("{name} is switched off while it is online and healthy"));
        let mut after = self.clone();
        after.node_dies(name);
        let keeps_quorum = after.nodes.keys().any(|member| after.has_quorum(member));
        self.panic_if_safety_violated(!keeps_quorum, || format!("switching {name} off costs the quorum"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "pve2 is switched off while it is online and healthy")]
    fn switching_off_a_healthy_node_panics() {
        let mut world = SimCluster::builder(3).with_bmcs().build();
        let node = NodeName::from("pve2");
        let bmc = world.machines.get_mut(&node).and_then(|machine| machine.bmc.as_mut()).expect("a BMC");
        bmc.parts.system_serials.insert("S2".to_owned());
        drop(world.switch_power_by_bmc(&node, "S2", OnOff::Off));
    }
}
