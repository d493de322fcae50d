//! Simulated sensor readings, and builders for the faults and alerts that tests use.

use pitlane_model::alert::AlertEpisode;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{Fingerprint, NodeName};
use pitlane_model::observed::SensorReading;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::SimCluster;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SimSensorState {
    Good,
    Bad,
    /// There are no samples, because the BMC hangs or the exporter is gone.
    #[serde(rename = "Blind")]
    NoSamples,
}

impl SimCluster {
    pub fn set_sensor(&mut self, fault: &FaultKey, state: SimSensorState) {
        self.sensors.insert(fault.clone(), state);
    }

    /// Returns the sensor reading for a part. A part whose sensor was never set reads good.
    pub fn read_sensor(&self, fault: &FaultKey) -> Seen<SensorReading> {
        let reading = |good, text: &str| Seen::known(SensorReading { good, text: text.to_owned() }, self.now);
        match self.sensors.get(fault).copied().unwrap_or(SimSensorState::Good) {
            SimSensorState::Good => reading(true, "3 of 3 samples good"),
            SimSensorState::Bad => reading(false, "0 of 3 samples good"),
            SimSensorState::NoSamples => Seen::from(PortError::NotFound(format!("no samples for {fault}"))),
        }
    }
}

/// Returns the fault key of a node's fan.
pub fn fan_fault(node: &str, part: &str) -> FaultKey {
    FaultKey { node: NodeName::from(node), class: "fan".to_owned(), component: part.to_owned() }
}

/// Returns the fault key of a part as a story script names it: `FAN3` for a fan, or `CLASS:NAME` such as `disk:sdb`.
pub fn parse_part_fault(node: &str, part_name: &str) -> FaultKey {
    let (class, component) = part_name.split_once(':').unwrap_or(("fan", part_name));
    FaultKey { node: NodeName::from(node), class: class.to_owned(), component: component.to_owned() }
}

/// Returns an alert for a faulty part, received at `start_time`. It is still firing if `end_time` is `None`.
///
/// The labels are those of an IPMI exporter's rule: `alarm_class`, `component`, `node` and `severity`.
pub fn alert_episode(fault: &FaultKey, start_time: Time, end_time: Option<Time>) -> AlertEpisode {
    let labels = [
        ("alertname", "HardwareFault"),
        ("alarm_class", &fault.class),
        ("component", &fault.component),
        ("node", fault.node.as_str()),
        ("severity", "warning"),
    ]
    .into_iter()
    .collect();
    AlertEpisode {
        fingerprint: Fingerprint::from(format!("{}-{}-{}", fault.node, fault.class, fault.component)),
        labels,
        starts_at: start_time,
        received_at: start_time,
        ends_at: end_time,
        annotations: Default::default(),
    }
}
