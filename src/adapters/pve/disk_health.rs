//! Reads the SMART health of all disks of a node, for its parts list.
//!
//! Proxmox can do that in one call, but gives up on it after 30 s, and a turn waits only 10 s. So the disks are asked
//! one by one in the background. A node with few disks is done within the turn; for the others, a later turn picks up
//! the result. It always covers every disk, because health checks would take a missing one for "not bad".

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};

use super::monitor::disk_calls::{DiskCallError, DiskCallSender};
use super::monitor::smart::SmartReport;
use super::{client::MemberRoute, error::PveError, wire::DiskRow};

/// How long the result of a scan waits to be picked up. After that, the disks are asked again.
const RESULT_KEPT_FOR: Duration = Duration::from_secs(30);

/// The row of each disk, by its name in the parts list.
pub(super) type NamedDiskRows = BTreeMap<String, DiskRow>;

#[derive(Clone)]
pub(super) struct DiskHealthScan {
    pub started_at: Time,
    /// By the disk's name; `None` for a disk that does not answer.
    pub reports: BTreeMap<String, Option<SmartReport>>,
}

struct ScanResult {
    scan: Result<DiskHealthScan, PortError>,
    ended: Instant,
}

/// A scan that is running, or whose result has not been picked up.
#[derive(Clone)]
struct PendingScan {
    /// Nobody waits beyond this, so that a hanging disk holds up only the turn that started the scan.
    wait_until: Instant,
    result: watch::Receiver<Option<ScanResult>>,
}

pub(super) struct DiskHealthScanner {
    disk_calls: Arc<DiskCallSender>,
    pending: Mutex<BTreeMap<NodeName, PendingScan>>,
}

impl DiskHealthScanner {
    pub(super) fn new(disk_calls: Arc<DiskCallSender>) -> Self {
        Self { disk_calls, pending: Mutex::default() }
    }

    /// Fails with [`PortError::NotYet`] while a slow scan is running, so that the node is not asked for lists in vain.
    pub(super) fn check_no_slow_scan_runs(&self, node: &NodeName) -> Result<(), PortError> {
        match self.pending.lock_ignoring_poison().get(node) {
            Some(scan) if scan.is_running() && scan.wait_until <= Instant::now() => Err(not_yet_error(node)),
            _ => Ok(()),
        }
    }

    /// Returns the result of the pending scan, or starts one. [`PortError::NotYet`] means: ask again in the next turn.
    pub(super) async fn scan_disks(
        &self,
        node: &NodeName,
        disks: &NamedDiskRows,
        route: &MemberRoute,
        now: Time,
        wait_until: Instant,
    ) -> Result<DiskHealthScan, PortError> {
        let mut pending = {
            let mut all = self.pending.lock_ignoring_poison();
            all.retain(|_, scan| scan.is_running() || scan.has_recent_result());
            let start_scan = || {
                let scan = read_all_disks(self.disk_calls.clone(), node.clone(), disks.clone(), route.clone(), now);
                let (sender, result) = watch::channel(None);
                tokio::spawn(async move {
                    let scan = scan.await;
                    sender.send_replace(Some(ScanResult { scan, ended: Instant::now() }));
                });
                PendingScan { wait_until, result }
            };
            all.entry(node.clone()).or_insert_with(start_scan).clone()
        };
        drop(timeout_at(pending.wait_until, pending.result.wait_for(Option::is_some)).await);
        let scan = pending.result.borrow().as_ref().map(|result| result.scan.clone());
        let scan = scan.ok_or_else(|| not_yet_error(node))?;
        self.pending.lock_ignoring_poison().retain(|_, other| !other.result.same_channel(&pending.result));
        // A disk may have been put in since the scan began.
        let is_complete = |scan: &DiskHealthScan| disks.keys().all(|name| scan.reports.contains_key(name));
        Some(scan?).filter(is_complete).ok_or_else(|| not_yet_error(node))
    }
}

impl PendingScan {
    fn is_running(&self) -> bool {
        self.result.borrow().is_none()
    }

    fn has_recent_result(&self) -> bool {
        self.result.borrow().as_ref().is_some_and(|result| result.ended.elapsed() < RESULT_KEPT_FOR)
    }
}

fn not_yet_error(node: &NodeName) -> PortError {
    PortError::NotYet(format!("the SMART health of the disks of {node} is still being read"))
}

async fn read_all_disks(
    disk_calls: Arc<DiskCallSender>,
    node: NodeName,
    disks: NamedDiskRows,
    route: MemberRoute,
    started_at: Time,
) -> Result<DiskHealthScan, PortError> {
    let mut reports = BTreeMap::new();
    for (name, row) in disks {
        let report = match disk_calls.read_smart_data(node.as_str(), &row.devpath, &route).await {
            Ok(response) => Some(SmartReport::from_response(&response, row.model.as_deref())),
            // The disk hangs, or has just vanished. Proxmox's own list says `UNKNOWN` of such a disk too.
            Err(DiskCallError::Unanswered(_) | DiskCallError::Failed(PveError::Refused { .. })) => None,
            Err(error) => return Err(error.into()),
        };
        reports.insert(name, report);
    }
    Ok(DiskHealthScan { started_at, reports })
}
