//! Gives the planner the declared pools of huge pages, as a device of which a node has one for each MiB.

use pitlane_model::wait::Wait;
use pitlane_planner::instance::{DeviceIndex, PlannerNodeRole};

use super::{LivePlanInput, PlacementRequest};
use crate::rules::capacity::MemorySource;
use crate::view::{DecisionView, Reading};

const MIB: u64 = 1 << 20;
const HUGE_PAGES: DeviceIndex = 0;
/// More than any node has.
const UNLIMITED_MIB: i64 = 1 << 40;

impl LivePlanInput {
    pub(super) fn add_huge_page_pools(&mut self, request: &PlacementRequest, view: &DecisionView) -> Result<(), Wait> {
        for id in request.going.keys() {
            if view.guest_detail(*id).for_display().is_some_and(|detail| detail.requirements.needs_huge_pages()) {
                self.huge_page_guests.insert(*id);
            }
        }

        let packing = &view.rules.packing;
        if packing.hugepages.is_empty() {
            return Ok(());
        }

        self.placing.devices = vec!["huge pages".to_owned()];
        for (node, name) in self.placing.nodes.iter_mut().zip(&self.nodes) {
            let is_drain_target = request.leaving.is_some() && node.role == PlannerNodeRole::Open;
            let pool_mib = packing.hugepages.get(name).map_or(0, |bytes| (bytes / MIB) as i64);
            // The gate checks the room of a guest that returns.
            node.devices = vec![(HUGE_PAGES, if is_drain_target { pool_mib } else { UNLIMITED_MIB })];
        }

        for (guest, id) in self.placing.guests.iter_mut().zip(&self.guests).filter(|(guest, _)| guest.running) {
            let listed = view.listed_guest(*id)?;
            let is_going = request.going.contains_key(id);
            let is_on_pool_node = packing.hugepages.contains_key(&self.nodes[guest.node]);
            match MemorySource::of_guest(*id, listed, None, view) {
                MemorySource::HugePages if is_going || is_on_pool_node => {
                    let overhead = packing.memory_bytes_with_overhead(listed.kind, listed.memory) - listed.memory;
                    guest.memory = overhead.div_ceil(MIB) as i64;
                }
                // It may use either kind of memory, so it keeps its ordinary demand and counts against the pool too.
                MemorySource::Unknown if is_on_pool_node && !is_going => {}
                _ => continue,
            }
            guest.devices = vec![(HUGE_PAGES, listed.memory.div_ceil(MIB) as i64)];
        }
        Ok(())
    }
}
