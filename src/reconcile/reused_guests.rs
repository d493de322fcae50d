//! Takes the details of guests from an earlier observation, as long as no list shows a change. A guest costs two or
//! three calls, and the lists cost the same for any number of guests.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_decide::{REUSED_GUEST_MAX_AGE, ReadShortcuts};
use pitlane_model::ids::{GuestId, Upid};
use pitlane_model::observation::{Observed, ReadPlan};
use pitlane_model::observed::{Guest, GuestDetail, PveView};
use pitlane_model::request::RequestKind;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use super::Ports;
use super::reader::SOURCE_TIMEOUT;

/// It leaves the turn a minute before the decision would refuse the reading.
const REREAD_AFTER: Duration = REUSED_GUEST_MAX_AGE.saturating_sub(Duration::from_secs(60));
/// Such a reading is still fresh when the turn decides.
const JUST_READ_WITHIN: Duration = Duration::from_secs(4);

/// The guests that the next observation reads only if they have changed.
pub(super) fn list_reusable_guests(
    previous: &Observed,
    read_plan: &ReadPlan,
    shortcuts: &ReadShortcuts,
    now: Time,
) -> BTreeSet<GuestId> {
    let Some(cluster) = previous.pve.first.last_value() else { return BTreeSet::new() };

    let mut reusable = BTreeSet::new();
    for (id, seen) in &previous.pve.guests {
        let (Some(guest), Ok(_)) = (cluster.guests.get(id), seen.fresh_value(now, REREAD_AFTER)) else { continue };
        let is_always_read = read_plan.watched_guests.contains(id)
            || shortcuts.fully_read_guests.contains(id)
            || shortcuts.fully_read_nodes.contains(&guest.node);
        if !is_always_read {
            reusable.insert(*id);
        }
    }
    reusable
}

/// The guests that the verdict for a requested drain has read moments ago, as with `--yes`.
pub(super) fn list_guests_just_read_for_drain(
    previous: &Observed,
    state: &StoredState,
    now: Time,
) -> BTreeSet<GuestId> {
    let Some(cluster) = previous.pve.first.last_value() else { return BTreeSet::new() };
    let nodes = state.requests.iter().filter_map(|request| match &request.ask {
        RequestKind::Drain { node, .. } if state.cases.iter().all(|case| case.node != *node) => Some(node),
        _ => None,
    });
    let is_just_read =
        |id: &GuestId| previous.pve.guests.get(id).is_some_and(|seen| seen.fresh_value(now, JUST_READ_WITHIN).is_ok());
    nodes.flat_map(|node| cluster.guests_on(node)).map(|(id, _)| *id).filter(is_just_read).collect()
}

/// Only then would the cluster's list show the guest's next change.
fn is_as_listed(detail: &GuestDetail, guest: &Guest) -> bool {
    detail.live.as_ref().is_some_and(|live| {
        live.power == guest.power
            && live.lock == guest.lock
            && matches!(live.qemu.as_deref(), None | Some("running" | "stopped"))
    })
}

/// Adds the guests that `read_plan` has skipped, and reads those that have changed. Returns the reused ones.
pub(super) async fn add_skipped_guests(
    ports: &Ports,
    read_plan: &ReadPlan,
    previous: &PveView,
    view: &mut PveView,
) -> BTreeSet<GuestId> {
    let Some(cluster) = view.first.last_value() else { return BTreeSet::new() };
    let is_wanted = |id: &GuestId| {
        cluster
            .guests
            .get(id)
            .is_some_and(|guest| read_plan.guests.contains(id) || read_plan.nodes.contains(&guest.node))
    };
    let wanted = read_plan.skipped_guests.iter().copied().filter(is_wanted);
    let (reused, changed): (BTreeSet<_>, _) = wanted.partition(|id| is_unchanged(*id, previous, view));

    view.guests.extend(reused.iter().filter_map(|id| Some((*id, previous.guests.get(id)?.clone()))));
    // A doubt about HA's rules comes from the guest's own reading.
    if let (Seen::Known { value: rules, .. }, Some(earlier)) = (&mut view.ha_rules, previous.ha_rules.last_value()) {
        let doubts = earlier.doubts.iter().filter(|(id, _)| read_plan.skipped_guests.contains(id));
        rules.doubts.extend(doubts.map(|(id, doubt)| (*id, doubt.clone())));
    }

    read_guests_into(view, ports, &changed, read_plan).await;
    reused
}

pub(super) async fn read_guests_into(
    view: &mut PveView,
    ports: &Ports,
    guests: &BTreeSet<GuestId>,
    read_plan: &ReadPlan,
) {
    let Some(cluster) = view.first.last_value().filter(|_| !guests.is_empty()) else { return };
    // An avoided member answers for the cluster only if no other one can.
    let mut avoid = read_plan.avoided_members.clone();
    avoid.remove(&cluster.member);
    view.guests.extend(ports.pve.read_guests(cluster, guests, &avoid).await);
}

fn is_unchanged(id: GuestId, previous: &PveView, view: &PveView) -> bool {
    let (Some(before), Some(now)) = (find_on_online_node(id, previous), find_on_online_node(id, view)) else {
        return false;
    };
    // The cluster's list has the power state up to ten seconds late. The node's own list has it at once.
    let does_node_agree = view
        .nodes
        .get(&now.node)
        .is_none_or(|seen| seen.last_value().is_some_and(|node| node.live.get(&id) == Some(&now.power)));

    does_node_agree
        && previous.guests.get(&id).and_then(Seen::last_value).is_some_and(|detail| is_as_listed(detail, before))
        && (&before.node, before.power, &before.lock, before.ha) == (&now.node, now.power, &now.lock, now.ha)
        && list_tasks_of(id, view).is_subset(&list_tasks_of(id, previous))
}

fn find_on_online_node(id: GuestId, view: &PveView) -> Option<&Guest> {
    let cluster = view.first.last_value()?;
    cluster.guests.get(&id).filter(|guest| cluster.is_online(&guest.node))
}

/// Each task comes with whether it runs.
fn list_tasks_of(id: GuestId, view: &PveView) -> BTreeSet<(&Upid, bool)> {
    let tasks = view.nodes.values().filter_map(Seen::last_value).flat_map(|node| &node.tasks);
    tasks.filter(|task| task.guest == Some(id)).map(|task| (&task.upid, task.is_running())).collect()
}

/// Whether the deadline has cut the reading of guests short while answers still arrived. A call that hangs leaves the
/// second half of the time without an answer.
pub(super) fn were_guests_cut_short(observed: &Observed) -> bool {
    let readings = || observed.pve.guests.values();
    let newest = readings().filter_map(Seen::observed_at).max();
    newest.is_some_and(|at| age_at(observed.at, at) < SOURCE_TIMEOUT / 2)
        && observed.pve.first.observed_at().is_some_and(|at| age_at(observed.at, at) > SOURCE_TIMEOUT / 2)
        && readings().any(|seen| matches!(seen, Seen::Unknown { why: PortError::TooSlow(_) }))
}
