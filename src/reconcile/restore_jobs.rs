//! Reads the jobs of the script `pitlane-restore`.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::observation::ReadPlan;
use pitlane_model::recovery::NodeRestoreJobs;
use pitlane_model::seen::{PortError, Seen};

use super::Ports;
use super::reader::Reads;

pub(super) async fn read_restore_jobs(ports: &Ports, plan: &ReadPlan) -> BTreeMap<NodeName, Seen<NodeRestoreJobs>> {
    let Some(script) = &ports.restore else {
        return plan.restore_jobs.iter().map(|node| (node.clone(), missing_key().into())).collect();
    };
    let mut reads = Reads::all_at_once();
    for node in &plan.restore_jobs {
        reads.add(node.clone(), ports.reader().read(node.as_str(), script.read_restore_jobs(node)));
    }
    reads.collect().await
}

pub(super) fn missing_key() -> PortError {
    PortError::NotConfigured("hand.restore_key is not configured".to_owned())
}
