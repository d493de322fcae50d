//! Reads the status of the watched guests that are due, beside the other readings of a turn.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::GuestLiveState;
use pitlane_model::seen::Seen;
use tokio::time::Instant;

use super::Ports;
use super::reader::{Reads, SOURCE_TIMEOUT, TimeLimit};

const GUESTS_AT_ONCE: usize = 4;
/// The turn does not wait for all guests of a large node. Those that are left stay due for the next.
const LAST_CALL_BEGINS_WITHIN: Duration = Duration::from_secs(2);

pub(super) async fn read_due_statuses(ports: &Ports, read_plan: &ReadPlan) -> BTreeMap<GuestId, Seen<GuestLiveState>> {
    let reader = ports.reader_with(TimeLimit::EachCall(SOURCE_TIMEOUT - LAST_CALL_BEGINS_WITHIN));
    let mut reads = Reads::at_once(GUESTS_AT_ONCE).begun_by(Instant::now() + LAST_CALL_BEGINS_WITHIN);
    for (id, read) in read_plan.list_due_statuses(ports.clock.now()) {
        let call = ports.pve.read_guest_status(id, read.kind, &read.node, &read_plan.avoided_members);
        reads.add(id, reader.read("Proxmox", call));
    }
    reads.collect().await
}
