//! What the monitor knows of a node now. Health checks and the front ends read it.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::reading::{MonitorSource, PartReadings};
use super::record::PartId;
use crate::in_band::InBandObstacle;
use crate::seen::PortError;
use crate::time::{Period, Time};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeHardware {
    /// The sources that are switched on for this node.
    pub sources: BTreeMap<MonitorSource, SourceStatus>,
    /// The parts that `monitor.ignore` kept out of each source's last readings.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub ignored: BTreeMap<MonitorSource, BTreeSet<PartId>>,
    /// Why the BMC's sensors cannot be asked for through the node's root helper.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_band_obstacle: Option<InBandObstacle>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SourceStatus {
    /// The last readings, with the health that the monitor concluded: thresholds are applied, and a part that vanished is
    /// listed as critical. For the event log: the parts that it reported recently.
    pub readings: PartReadings,
    /// When the oldest of these readings was taken; `None` before the first successful read.
    pub read_at: Option<Time>,
    /// The age from which the readings count as unknown.
    pub max_age: Period,
    /// Why the last read failed. [`PortError::NotFound`] means that the node has no such source, for example no ZFS.
    pub failure: Option<PortError>,
}

/// A [`NodeHardware`] that is cheap to clone, so that each observation can hold the readings of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SharedNodeHardware(Arc<NodeHardware>);

impl SharedNodeHardware {
    /// Gives access for a change, which the other clones do not see.
    pub fn sources_mut(&mut self) -> &mut BTreeMap<MonitorSource, SourceStatus> {
        &mut Arc::make_mut(&mut self.0).sources
    }

    pub fn set_in_band_obstacle(&mut self, obstacle: Option<InBandObstacle>) {
        if self.in_band_obstacle != obstacle {
            Arc::make_mut(&mut self.0).in_band_obstacle = obstacle;
        }
    }

    pub fn set_ignored_parts(&mut self, source: MonitorSource, parts: BTreeSet<PartId>) {
        if !parts.is_empty() {
            Arc::make_mut(&mut self.0).ignored.insert(source, parts);
        } else if self.ignored.contains_key(&source) {
            Arc::make_mut(&mut self.0).ignored.remove(&source);
        }
    }
}

impl Deref for SharedNodeHardware {
    type Target = NodeHardware;

    fn deref(&self) -> &NodeHardware {
        &self.0
    }
}

impl From<NodeHardware> for SharedNodeHardware {
    fn from(hardware: NodeHardware) -> Self {
        Self(Arc::new(hardware))
    }
}

impl Serialize for SharedNodeHardware {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for SharedNodeHardware {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        NodeHardware::deserialize(deserializer).map(Self::from)
    }
}
