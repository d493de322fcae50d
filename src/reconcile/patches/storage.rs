//! Stores readings of the patch state. A record is written only if it changes.

use pitlane_decide::patches::{SoftwareReading, apply_software_reading};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::patches::{ClusterPatchState, FirmwareVersions, NodePackages, SoftwareSummary, TimedReading};
use pitlane_model::record::{Record as _, RecordFilter, RecordWrite};
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::Time;

use crate::{Ports, Reconciler, lease};

/// The result of one reading, or why it failed.
pub(super) enum NodeReading {
    Software(Result<SoftwareReading, String>),
    /// A round may read a node in every turn, so the time of such a reading is stored only together with a change.
    OfTurn(SoftwareReading),
    Firmware(Result<FirmwareVersions, String>),
}

impl NodeReading {
    /// Whether the reading succeeded, and no installation kept the node from listing what is pending.
    pub(super) fn is_complete(&self) -> bool {
        match self {
            Self::Software(Ok(SoftwareReading::Helper(software))) => software.upgrade.is_some(),
            Self::Software(Err(_)) | Self::Firmware(Err(_)) => false,
            _ => true,
        }
    }
}

impl Reconciler {
    pub(super) async fn store_patch_readings(
        &self,
        ports: &Ports,
        cluster: &ClusterSnapshot,
        readings: Vec<(NodeName, Time, NodeReading)>,
    ) -> Result<(), PortError> {
        let _alone = self.patches.writing.lock().await;
        let before: ClusterPatchState = ports.records.read_records(RecordFilter::All).await?.pop().unwrap_or_default();
        let mut state = before.clone();
        let mut writes = Vec::new();
        for (node, at, reading) in readings {
            let own = state.nodes.entry(node.clone()).or_default();
            match reading {
                NodeReading::Firmware(Ok(versions)) => {
                    own.firmware = TimedReading { value: Some(versions), read_at: Some(at), failure: None };
                }
                NodeReading::Firmware(Err(why)) => own.firmware.failure = Some(join_into_one_line(&why)),
                NodeReading::Software(Err(why)) => own.software.failure = Some(join_into_one_line(&why)),
                NodeReading::Software(Ok(reading)) => {
                    writes.extend(update_software(ports, node, &mut own.software, &reading, at).await?);
                }
                NodeReading::OfTurn(reading) => {
                    let mut updated = own.software.clone();
                    let write = update_software(ports, node, &mut updated, &reading, at).await?;
                    if write.is_some() || updated.value != own.software.value || own.software.failure.is_some() {
                        own.software = updated;
                    }
                    writes.extend(write);
                }
            }
        }
        let left = state.nodes.keys().filter(|node| !cluster.nodes.contains_key(*node));
        writes.extend(left.map(|node| NodePackages::empty_for(node.clone()).to_removal()));
        state.nodes.retain(|node, _| cluster.nodes.contains_key(node));
        writes.extend((state != before).then(|| state.to_write()));
        if !writes.is_empty() && lease::may_start_action(&*ports.lease) {
            ports.records.write_records(writes).await?;
            // The front ends and the schedules see the state through the next turn.
            self.wake.notify_one();
        }
        Ok(())
    }
}

/// Updates the summary, and returns the write of the node's packages if they have changed.
async fn update_software(
    ports: &Ports,
    node: NodeName,
    summary: &mut TimedReading<SoftwareSummary>,
    reading: &SoftwareReading,
    at: Time,
) -> Result<Option<RecordWrite>, PortError> {
    // A stored time in the future is from before the clock was set back, and must not block new readings.
    if summary.read_at.is_some_and(|stored| at < stored && stored <= ports.clock.now()) {
        return Ok(None);
    }
    let stored: Option<NodePackages> = ports.records.find_record(node.to_string()).await?;
    let mut packages = stored.clone().unwrap_or_else(|| NodePackages::empty_for(node));
    apply_software_reading(summary, &mut packages, reading, at);
    Ok((summary.value.is_some() && stored.as_ref() != Some(&packages)).then(|| packages.to_write()))
}
