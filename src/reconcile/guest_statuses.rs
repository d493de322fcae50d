//! Reads the status of the watched guests that are due, beside the other readings of a turn.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt, stream};
use pitlane_model::ids::GuestId;
use pitlane_model::observation::{ReadPlan, StatusRead};
use pitlane_model::observed::GuestLiveState;
use pitlane_model::seen::Seen;
use tokio::time::{Instant, timeout};

use super::Ports;
use super::observe::SOURCE_TIMEOUT;
use super::observe::timed_out_reading;

const GUESTS_AT_ONCE: usize = 4;
/// The turn does not wait for all guests of a large node. Those that are left stay due for the next.
const LAST_CALL_BEGINS_WITHIN: Duration = Duration::from_secs(2);

pub(super) async fn read_due_statuses(ports: &Ports, read_plan: &ReadPlan) -> BTreeMap<GuestId, Seen<GuestLiveState>> {
    let now = ports.clock.now();
    let mut due: Vec<_> = read_plan.guest_statuses.iter().filter(|(_, read)| read.due <= now).collect();
    // A reading that something waits for has only just become due.
    due.sort_by_key(|(_, read)| Reverse(read.due));

    let last_call_at = Instant::now() + LAST_CALL_BEGINS_WITHIN;
    let mut reads = Vec::new();
    for (id, read) in due {
        reads.push(read_status(ports, read_plan, *id, read, last_call_at));
    }
    stream::iter(reads).buffer_unordered(GUESTS_AT_ONCE).collect().await
}

async fn read_status(
    ports: &Ports,
    read_plan: &ReadPlan,
    id: GuestId,
    read: &StatusRead,
    last_call_at: Instant,
) -> (GuestId, Seen<GuestLiveState>) {
    if Instant::now() > last_call_at {
        return (id, Seen::NotAsked);
    }

    let at = ports.clock.now();
    let call = ports.pve.read_guest_status(id, read.kind, &read.node, &read_plan.avoided_members);
    let seen = match timeout(SOURCE_TIMEOUT - LAST_CALL_BEGINS_WITHIN, call).await {
        Ok(answer) => answer.map_or_else(Seen::from, |status| Seen::known(status, at)),
        Err(_) => timed_out_reading("Proxmox"),
    };
    (id, seen)
}
