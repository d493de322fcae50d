//! The guests that pitlane depends on: the one that it runs in, and those that host its notification channels.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::notice::{ChannelHost, ChannelName};
use pitlane_model::observed::Guest;
use pitlane_model::plan::{MoveMethod, Plan};
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::wait::Wait;

use crate::view::DecisionView;

/// Finds pitlane's own guest on the node.
pub(crate) fn find_guest_running_pitlane<'a>(
    node: &NodeName,
    view: &DecisionView<'a>,
) -> Result<Option<(GuestId, &'a Guest)>, Wait> {
    for (id, guest) in view.cluster()?.guests.iter().filter(|(_, guest)| &guest.node == node && !guest.template) {
        if is_guest_running_pitlane(*id, view)? {
            return Ok(Some((*id, guest)));
        }
    }
    Ok(None)
}

/// Recognises pitlane's own guest by the configured id, or by the MAC address of one of its network cards.
pub(crate) fn is_guest_running_pitlane(id: GuestId, view: &DecisionView) -> Result<bool, Wait> {
    let own = &view.rules.own;
    if own.declared == DeclaredLocation::Guest(id) {
        return Ok(true);
    }
    // Without an address to compare, the guest's details are not needed.
    if own.macs.is_empty() {
        return Ok(false);
    }
    Ok(!view.guest_detail(id)?.macs.is_disjoint(&own.macs))
}

/// Makes pitlane's own guest leave the node first and alone, so that no flag is set yet if its move fails. HA moves its
/// guests in its own order.
pub(crate) fn move_guest_running_pitlane_first(plan: &mut Plan, view: &DecisionView) -> Result<(), Wait> {
    let Some(position) = find_position_of_own_move(plan, view)? else { return Ok(()) };
    let mut own_move = plan.moves.remove(position);

    own_move.after.clear();
    let needs_room = plan.moves.iter().any(|other| other.from.as_ref() == Some(&own_move.to));
    if needs_room {
        plan.moves.sort_by_key(|other| other.from.is_none());
        own_move.after.extend(plan.moves.iter().filter(|other| other.from.is_some()).map(|other| other.guest));
    }

    plan.canary = Some(own_move.guest);
    plan.moves.insert(own_move.after.len(), own_move);
    Ok(())
}

fn find_position_of_own_move(plan: &Plan, view: &DecisionView) -> Result<Option<usize>, Wait> {
    for (position, planned) in plan.moves.iter().enumerate() {
        let leaves_running = planned.from.is_none() && planned.how != MoveMethod::Offline;
        if leaves_running && is_guest_running_pitlane(planned.guest, view)? {
            return Ok(Some(position));
        }
    }
    Ok(None)
}

/// The channels that run on the node, or in a guest on it.
///
/// # Errors
/// The cluster is not observed.
pub(crate) fn channels_hosted_on_node<'a>(
    node: &NodeName,
    view: &DecisionView<'a>,
) -> Result<Vec<&'a ChannelName>, Wait> {
    let cluster = view.cluster()?;
    let here = |home: &ChannelHost| match home {
        ChannelHost::Node(home) => home == node,
        // A channel in a guest is interrupted while the guest moves, or goes down with the node if it stays.
        ChannelHost::Guest(guest) => cluster.guests.get(guest).is_some_and(|row| &row.node == node),
    };
    Ok(view.rules.notify.channels_in_cluster.iter().filter(|(_, home)| here(home)).map(|(name, _)| name).collect())
}
