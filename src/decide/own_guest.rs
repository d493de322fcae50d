//! The guest that pitlane itself runs in.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind};
use pitlane_model::plan::Plan;
use pitlane_model::rules::Declared;
use pitlane_model::wait::Wait;

use super::view::View;

/// Ourselves among the node's guests: by declaration, or by an address of our own network cards.
pub fn own_guest<'a>(node: &NodeName, view: &View<'a>) -> Result<Option<(GuestId, &'a Guest)>, Wait> {
    let own = &view.rules.own;
    for (id, guest) in view.cluster()?.guests.iter().filter(|(_, guest)| &guest.node == node) {
        if own.declared == Declared::Guest(*id) {
            return Ok(Some((*id, guest)));
        }
        // Without addresses of our own there is nothing to compare with, so nothing has to be seen.
        if !own.macs.is_empty() && !guest.template && !view.guest(*id)?.macs.is_disjoint(&own.macs) {
            return Ok(Some((*id, guest)));
        }
    }
    Ok(None)
}

/// In a round nobody is there to move pitlane. It does that itself where it keeps running meanwhile.
pub fn moves_itself(id: GuestId, guest: &Guest, plan: &Plan) -> bool {
    guest.kind == GuestKind::Qemu
        && (plan.ha.contains_key(&id) || plan.moves.iter().any(|step| step.guest == id))
}

/// First and alone, so that nothing is held yet if its move fails. HA moves its own guests in its own order.
pub fn goes_first(plan: &mut Plan, view: &View) -> Result<(), Wait> {
    let own = own_guest(&plan.node, view)?.map(|(id, _)| id);
    if let Some(at) = plan.moves.iter().position(|step| Some(step.guest) == own) {
        plan.moves[..=at].rotate_right(1);
        plan.moves[0].after.clear();
        plan.canary = own;
    }
    Ok(())
}
