//! Reads the SMART health of all disks of a node, for its parts list.
//!
//! Proxmox can do that in one call, but gives up on it after 30 s, and a turn waits only 10 s. So the disks are asked
//! one by one in the background. A node with few disks is done within the turn; the others get their result with the
//! next parts list. A result always covers every disk, because health checks would take a missing one for "not bad".

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use super::monitor::disk_calls::{DiskCallError, DiskCallQueue, DiskCallSender};
use super::monitor::smart::SmartReport;
use super::{calls, client::MemberRoute, error::PveError};

/// An older result is of no use to any decision.
const RESULT_AGE_MAX: Duration = Duration::from_secs(300);

/// The device path of each disk, by its name in the parts list.
pub(super) type DiskPaths = BTreeMap<String, String>;

#[derive(Clone)]
pub(super) struct DiskHealthScan {
    pub started_at: Time,
    took: Duration,
    /// By the disk's name; `None` for a disk that does not answer.
    pub reports: BTreeMap<String, Option<SmartReport>>,
}

#[derive(Default)]
struct ScanState {
    is_running: bool,
    last: Option<Result<DiskHealthScan, PortError>>,
}

pub(super) struct DiskHealthScanner {
    disk_calls: Arc<DiskCallSender>,
    states: Mutex<BTreeMap<NodeName, watch::Sender<ScanState>>>,
}

impl DiskHealthScanner {
    pub(super) fn new(disk_calls: Arc<DiskCallSender>) -> Self {
        Self { disk_calls, states: Mutex::default() }
    }

    /// Starts a scan unless one is running, and returns the newest one that has ended by `until`.
    pub(super) async fn scan_disks(
        &self,
        node: &NodeName,
        disks: &DiskPaths,
        route: &MemberRoute,
        now: Time,
        until: Instant,
    ) -> Result<DiskHealthScan, PortError> {
        let state = self.states.lock_ignoring_poison().entry(node.clone()).or_default().clone();
        if state.send_if_modified(|state| !std::mem::replace(&mut state.is_running, true)) {
            let scan = read_all_disks(self.disk_calls.clone(), node.clone(), disks.clone(), route.clone(), now);
            let state = state.clone();
            tokio::spawn(async move {
                let last = Some(scan.await);
                state.send_replace(ScanState { is_running: false, last });
            });
        }
        let is_usable = |scan: &DiskHealthScan| {
            age_at(now, scan.started_at) < RESULT_AGE_MAX && disks.keys().all(|name| scan.reports.contains_key(name))
        };
        // Do not hold up the turn for a scan that is known to take longer.
        let is_slow = |scan: &DiskHealthScan| is_usable(scan) && Instant::now() + scan.took > until;
        let mut changes = state.subscribe();
        let may_return =
            |state: &ScanState| !state.is_running || matches!(&state.last, Some(Ok(scan)) if is_slow(scan));
        drop(timeout_at(until, changes.wait_for(may_return)).await);
        let state = state.borrow();
        match &state.last {
            Some(Ok(scan)) if is_usable(scan) => Ok(scan.clone()),
            Some(Err(why)) => Err(why.clone()),
            _ => Err(PortError::NotYet(format!("the SMART health of the disks of {node} is still being read"))),
        }
    }
}

async fn read_all_disks(
    disk_calls: Arc<DiskCallSender>,
    node: NodeName,
    disks: DiskPaths,
    route: MemberRoute,
    started_at: Time,
) -> Result<DiskHealthScan, PortError> {
    let (start, mut reports) = (Instant::now(), BTreeMap::new());
    for (name, path) in disks {
        let call = calls::disk_smart(node.as_str(), &path);
        let report = match disk_calls.send_disk_call(DiskCallQueue::Smart, &call, &route).await {
            Ok(response) => Some(SmartReport::from_response(&response)),
            // The disk hangs, or has just vanished. Proxmox's own list says `UNKNOWN` of such a disk too.
            Err(DiskCallError::Unanswered(_) | DiskCallError::Failed(PveError::Refused { .. })) => None,
            Err(error) => return Err(error.into()),
        };
        reports.insert(name, report);
    }
    Ok(DiskHealthScan { started_at, took: start.elapsed(), reports })
}
