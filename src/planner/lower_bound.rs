//! A lower bound for the duration of any schedule.

use super::instance::{PlanKind, PlannerInstance, PlannerMoveMethod, PlannerNodeRole};

/// Returns a lower bound for the plan's duration, in seconds. Only guests for which `include_guest` is true are
/// counted.
pub(crate) fn plan_duration_lower_bound_secs(inst: &PlannerInstance, include_guest: impl Fn(usize) -> bool) -> f64 {
    let p = &inst.params;
    let back = inst.kind == PlanKind::Return;
    let slots = if back { p.slots_in } else { p.slots_out }.max(1) as f64;
    let open = || inst.nodes.iter().filter(|node| node.role == PlannerNodeRole::Open);
    let fastest = open().map(|node| node.nic).fold(0.0, f64::max);
    let mut sides: Vec<Option<NodeTransferTotals>> = vec![None; inst.nodes.len()];
    for at in inst.guests_to_move().filter(|at| inst.guests[*at].way != PlannerMoveMethod::No && include_guest(*at)) {
        let guest = &inst.guests[at];
        let Some(side) = (if back { guest.home } else { Some(guest.node) }) else { continue };
        let far = match &guest.allowed {
            _ if back => inst.nodes[guest.node].nic,
            None => fastest,
            Some(allowed) => {
                let open = allowed.iter().map(|n| &inst.nodes[*n]).filter(|n| n.role == PlannerNodeRole::Open);
                open.map(|n| n.nic).fold(0.0, f64::max)
            }
        };
        let nic = inst.nodes[side].nic;
        let rate = if far > 0.0 { p.stream.min(nic).min(far) } else { nic };
        let work = inst.move_cost(guest);
        sides[side].get_or_insert_with(NodeTransferTotals::default).add_transfer(
            work.mbit_sent_at_rate(rate),
            work.fixed,
            rate,
        );
    }
    let mut best = 0.0_f64;
    let mut bits = 0.0;
    for (node, side) in sides.iter().enumerate() {
        let Some(side) = side else { continue };
        let wire = side.bits / inst.nodes[node].nic + if side.bits > 0.0 { side.fixed_min } else { 0.0 };
        best = best.max(wire).max(side.slot_secs / slots).max(side.longest);
        bits += side.bits;
    }
    let into: f64 = open().map(|node| node.nic).sum();
    if !back && into > 0.0 { best.max(bits / into) } else { best }
}

#[derive(Clone, Debug)]
struct NodeTransferTotals {
    bits: f64,
    slot_secs: f64,
    longest: f64,
    fixed_min: f64,
}

impl Default for NodeTransferTotals {
    fn default() -> Self {
        Self { bits: 0.0, slot_secs: 0.0, longest: 0.0, fixed_min: f64::INFINITY }
    }
}

impl NodeTransferTotals {
    fn add_transfer(&mut self, mbit: f64, overhead_secs: f64, mbit_per_sec: f64) {
        let secs = overhead_secs + mbit / mbit_per_sec;
        self.bits += mbit;
        self.slot_secs += secs;
        self.longest = self.longest.max(secs);
        self.fixed_min = self.fixed_min.min(overhead_secs);
    }
}
