//! The hardware of a simulated node, and its BMC.
//!
//! The operating system sees disks, network cards and memory. The BMC sees power supplies and fans, and keeps running
//! while the node is off.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::monitor::rules::BmcEndpoint;
use pitlane_model::observed::{BmcView, HardwarePart, LocateTarget, PartInventory, PartKey, PartKind};
use pitlane_model::on_off::OnOff;
use pitlane_model::patches::FirmwareVersions;
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::bmc_log::SimEventLog;
use super::disk_health::SimDiskHealth;
use super::{GIB, SimActor, SimCluster};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimMachine {
    /// The parts that the operating system sees.
    #[serde(rename = "inside")]
    pub os_inventory: PartInventory,
    /// The machine's BMC, or `None` if pitlane has none configured for it.
    pub bmc: Option<SimBmc>,
    #[serde(default)]
    pub disk_health: SimDiskHealth,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimBmc {
    /// The BMC accepts connections but never responds.
    pub hangs: bool,
    pub parts: PartInventory,
    /// The locate LEDs that are on, with who switched each on. The chassis and every disk have one.
    #[serde(with = "pitlane_model::json::pairs")]
    pub lit: BTreeMap<LocateTarget, SimActor>,
    #[serde(default)]
    pub list: SlowBmcInventory,
    /// The bad parts that the BMC rates as a warning. It rates the others as critical.
    #[serde(default)]
    pub degraded: BTreeSet<PartKey>,
    /// The slots that the BMC lists as absent.
    #[serde(default)]
    pub empty_slots: BTreeSet<PartKey>,
    #[serde(default)]
    pub event_log: SimEventLog,
    #[serde(default)]
    pub power_switch: super::SimPowerSwitch,
    #[serde(default)]
    pub firmware: FirmwareVersions,
    /// Set if the BMC has no address, and is read through its node.
    #[serde(default)]
    pub in_band: Option<super::SimInBandAccess>,
}

/// The inventory of a slow BMC, which is read in the background.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SlowBmcInventory {
    /// How many seconds one read takes.
    pub secs: u64,
    /// The inventory read that is in progress, with its start time. `last` holds the last completed read in the same
    /// form.
    reading: Option<(Time, PartInventory)>,
    last: Option<(Time, PartInventory)>,
}

impl SlowBmcInventory {
    fn poll_inventory_with_read_time(&mut self, now: Time, parts: &PartInventory) -> Option<(Time, PartInventory)> {
        if self.secs == 0 {
            return Some((now, parts.clone()));
        }
        if let Some(read) = self.reading.take_if(|(began, _)| age_at(now, *began).as_secs() >= self.secs) {
            self.last = Some(read);
        }
        self.reading.get_or_insert_with(|| (now, parts.clone()));
        self.last.clone()
    }
}

impl SimBmc {
    /// Returns the addresses that a configuration would give for these nodes' BMCs. Nothing connects to them.
    pub fn endpoints_of_nodes(nodes: impl IntoIterator<Item = NodeName>) -> BTreeMap<NodeName, BmcEndpoint> {
        let endpoint = |node: &NodeName| BmcEndpoint::Redfish(format!("https://{node}-bmc.example.org"));
        nodes.into_iter().map(|node| (node.clone(), endpoint(&node))).collect()
    }

    /// Returns a BMC with six fans, two power supplies and four memory modules.
    pub fn with_default_parts() -> Self {
        let part = |text: &str, serial: Option<String>| HardwarePart {
            good: Some(true),
            text: text.to_owned(),
            serial,
            ..HardwarePart::default()
        };
        let fans = (1..=6).map(|n| (PartKey::new(PartKind::Fan, format!("FAN{n}")), part("5400 rpm", None)));
        let psus = (1..=2)
            .map(|n| (PartKey::new(PartKind::PowerSupply, format!("PS{n}")), part("OK", Some(format!("PSU-{n}")))));
        let memory = (1..=4)
            .map(|n| (PartKey::new(PartKind::Memory, format!("DIMM{n}")), part("OK", Some(format!("DIMM-{n}")))));
        Self {
            parts: PartInventory { parts: fans.chain(psus).chain(memory).collect(), ..PartInventory::default() },
            ..Self::default()
        }
    }

    pub(super) fn require_answer(&self, node: &NodeName) -> Result<&Self, PortError> {
        if self.hangs { Err(PortError::TooSlow(format!("the BMC of {node} does not answer"))) } else { Ok(self) }
    }

    fn locate_led_targets(&self) -> impl Iterator<Item = LocateTarget> {
        let disks = self.parts.parts.keys().filter(|key| key.kind == PartKind::Disk);
        std::iter::once(LocateTarget::Chassis).chain(disks.cloned().map(LocateTarget::Part))
    }
}

pub(super) fn healthy_ssd(serial: String, path: String) -> HardwarePart {
    HardwarePart {
        model: "MZ7L3960".to_owned(),
        serial: Some(serial),
        good: Some(true),
        text: "PASSED".to_owned(),
        size: Some(960 << 30),
        path: Some(path),
        ..HardwarePart::default()
    }
}

impl SimCluster {
    /// Gives every machine the disks, network cards, memory and processor that match its node and OSDs.
    pub(crate) fn add_default_parts(&mut self) {
        for (name, node) in &self.nodes {
            let machine = self.machines.entry(name.clone()).or_default();
            let parts = &mut machine.os_inventory.parts;
            let mut add = |kind, slot: &str, part: HardwarePart| parts.insert(PartKey::new(kind, slot), part);
            let boot = format!("{name}-BOOT");
            add(PartKind::Disk, &boot, healthy_ssd(boot.clone(), "/dev/sda".to_owned()));
            let osds = self.ceph.iter().flat_map(|ceph| &ceph.osds).filter(|(_, osd)| osd.host.0 == name.0);
            for (letter, (id, _)) in ('b'..='z').zip(osds) {
                let serial = format!("{name}-OSD{id}");
                let part = healthy_ssd(serial.clone(), format!("/dev/sd{letter}"));
                add(PartKind::Disk, &serial, HardwarePart { osds: [*id].into(), ..part });
            }
            add(PartKind::Nic, "eno1", HardwarePart { text: "up".to_owned(), ..HardwarePart::default() });
            add(PartKind::Nic, "eno2", HardwarePart { text: "up".to_owned(), ..HardwarePart::default() });
            let memory = HardwarePart {
                size: Some(node.memory),
                text: format!("{} GiB", node.memory / GIB),
                ..HardwarePart::default()
            };
            add(PartKind::Memory, "total", memory);
            let cores = HardwarePart {
                size: Some(node.cores.into()),
                text: format!("{} cores", node.cores),
                ..HardwarePart::default()
            };
            add(PartKind::Cpu, "total", cores);
        }
    }

    /// Reads the parts that the node's operating system sees, through the member `via`.
    pub(crate) fn read_os_inventory(&self, via: &NodeName, node: &NodeName) -> Result<PartInventory, PortError> {
        self.proxy_to_node(via, node)?;
        let none = || PortError::BadResponse(format!("{node} lists nothing"));
        self.machines.get(node).map(|machine| machine.os_inventory.clone()).ok_or_else(none)
    }

    pub(crate) fn require_responsive_bmc(&self, node: &NodeName) -> Result<&SimBmc, PortError> {
        let bmc = self.machines.get(node).and_then(|machine| machine.bmc.as_ref()).filter(|bmc| bmc.in_band.is_none());
        bmc.ok_or_else(|| PortError::NotConfigured(format!("no BMC of {node} is configured")))?.require_answer(node)
    }

    pub(crate) fn read_bmc(&self, node: &NodeName) -> Result<BmcView, PortError> {
        let bmc = self.require_responsive_bmc(node)?;
        let on = self.nodes.get(node).is_some_and(super::SimNode::is_powered);
        let lit = bmc.locate_led_targets().map(|target| {
            let lit = bmc.lit.contains_key(&target);
            (target, if lit { OnOff::On } else { OnOff::Off })
        });
        Ok(BmcView { power: Some(if on { OnOff::On } else { OnOff::Off }), lit: lit.collect(), possible_twin: None })
    }

    /// Returns the BMC's last completed inventory, with the time on pitlane's clock at which its read began.
    pub(crate) fn read_bmc_inventory_with_read_time(
        &mut self,
        node: &NodeName,
    ) -> Result<(PartInventory, Time), PortError> {
        let now = self.now;
        let parts = self.reach_bmc_for_parts_list(node)?.parts.clone();
        let bmc = self.machines.get_mut(node).and_then(|machine| machine.bmc.as_mut());
        let last = bmc.and_then(|bmc| bmc.list.poll_inventory_with_read_time(now, &parts));
        let (at, parts) = last.ok_or_else(|| PortError::NotYet(format!("the BMC of {node} is being read")))?;
        Ok((parts, self.to_pitlane_clock(at)))
    }

    /// Switches a locate LED on or off. If pitlane switches off an LED that a person switched on, that is a safety
    /// violation.
    pub fn set_locate_led(
        &mut self,
        actor: SimActor,
        node: &NodeName,
        target: &LocateTarget,
        state: OnOff,
    ) -> Result<(), PortError> {
        self.assert_actor_obeys_kill_switch(actor, "switching a locate LED");
        let bmc = self.require_responsive_bmc(node)?;
        if !bmc.locate_led_targets().any(|has| has == *target) {
            return Err(PortError::Refused(format!("{target} of {node} has no LED")));
        }
        let lit_by_another_actor = state == OnOff::Off && bmc.lit.get(target).is_some_and(|who| *who != actor);
        self.panic_if_safety_violated(actor == SimActor::Pitlane && lit_by_another_actor, || {
            format!("the LED of {node} that a human lit is put out")
        });
        if let Some(bmc) = self.machines.get_mut(node).and_then(|machine| machine.bmc.as_mut()) {
            match state {
                OnOff::On => _ = bmc.lit.entry(target.clone()).or_insert(actor),
                OnOff::Off => _ = bmc.lit.remove(target),
            }
        }
        let kind = if state == OnOff::On { "locate_on" } else { "locate_off" };
        self.record_effect(actor, kind, node);
        Ok(())
    }
}
