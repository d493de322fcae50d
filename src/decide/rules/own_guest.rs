//! The guests that pitlane depends on: the one that it runs in, and those that host its notification channels.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::notice::{ChannelHost, ChannelName};
use pitlane_model::observed::{Guest, GuestKind};
use pitlane_model::plan::Plan;
use pitlane_model::rules::DeclaredLocation;
use pitlane_model::wait::Wait;

use crate::view::DecisionView;

/// Finds pitlane's own guest on the node, by the configured id or by the MAC address of one of its network cards.
pub(crate) fn find_guest_running_pitlane<'a>(
    node: &NodeName,
    view: &DecisionView<'a>,
) -> Result<Option<(GuestId, &'a Guest)>, Wait> {
    let own = &view.rules.own;
    for (id, guest) in view.cluster()?.guests.iter().filter(|(_, guest)| &guest.node == node) {
        if own.declared == DeclaredLocation::Guest(*id) {
            return Ok(Some((*id, guest)));
        }
        // If pitlane knows none of its own MAC addresses, there is nothing to compare, and the guest's details are not
        // needed.
        if !own.macs.is_empty() && !guest.template && !view.guest_detail(*id)?.macs.is_disjoint(&own.macs) {
            return Ok(Some((*id, guest)));
        }
    }
    Ok(None)
}

/// Whether pitlane can move its own guest and keep running meanwhile. In a round no operator is there to move it.
pub(crate) fn can_move_guest_running_pitlane(id: GuestId, guest: &Guest, plan: &Plan) -> bool {
    guest.kind == GuestKind::Qemu && (plan.ha.contains_key(&id) || plan.moves.iter().any(|step| step.guest == id))
}

/// Makes pitlane's own guest move first and alone, so that no flag is set yet if its move fails. HA moves its guests in
/// its own order.
pub(crate) fn move_guest_running_pitlane_first(plan: &mut Plan, view: &DecisionView) -> Result<(), Wait> {
    let own = find_guest_running_pitlane(&plan.node, view)?.map(|(id, _)| id);
    if let Some(at) = plan.moves.iter().position(|step| Some(step.guest) == own) {
        plan.moves[..=at].rotate_right(1);
        plan.moves[0].after.clear();
        plan.canary = own;
    }
    Ok(())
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
