//! What one node has left, and whether a guest fits.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{NodeStatus, PowerState, StorageStatus};
use pitlane_model::wait::Wait;

use super::needs::arrival_memory_demand;
use crate::rules::placement::memory::MemoryRoom;
use crate::view::{DecisionView, ResourceNeed};

/// A node's free capacity.
#[derive(Clone, Debug)]
pub(crate) struct NodeRoom {
    pub memory: MemoryRoom,
    /// The node's vCPU limit, in hundredths of a vCPU. `cpus` is what is left of it.
    pub cpus_max: i128,
    pub cpus: i128,
    pub storages: BTreeMap<String, StorageStatus>,
    /// A guest on the node, or on its way there, whose memory is not listed.
    pub(super) guest_of_unknown_size: Option<GuestId>,
    /// Why it is not known what an arriving guest takes of the local storages.
    pub(super) unknown_disks: Option<Wait>,
}

impl NodeRoom {
    /// The room before any guest is deducted; `None` if the node's size is not known.
    pub(super) fn without_guests(node: &NodeName, row: &NodeStatus, view: &DecisionView) -> Option<Self> {
        let capacity = row.capacity?;
        let packing = &view.rules.packing;
        let cpus = (f64::from(capacity.cores) * packing.vcpus_per_thread() * 100.0) as i128;
        Some(Self {
            memory: MemoryRoom::new(capacity, view.seen.memory_use.get(node), packing)
                .with_huge_page_pool(packing.hugepages.get(node).copied()),
            cpus_max: cpus,
            cpus,
            storages: row.storages.clone(),
            guest_of_unknown_size: None,
            unknown_disks: None,
        })
    }

    /// A node takes back what it ran before, even if it was overcommitted then. Only memory that is really in use can
    /// keep a guest out.
    pub(crate) fn with_limits_for_return(mut self, node: &NodeName, view: &DecisionView) -> Result<Self, Wait> {
        let guests = &view.cluster()?.guests;
        let debts = view.state.cases.iter().flat_map(|case| &case.owed.guests).filter(|(_, debt)| &debt.home == node);
        let own = debts.filter_map(|(id, _)| guests.get(id)).filter(|guest| guest.power != PowerState::Stopped);
        let mut memory = 0_u64;
        let mut cpus = 0;
        for guest in own {
            // The planner rounds each guest up to whole MiB.
            memory = memory
                .saturating_add(arrival_memory_demand(guest, &view.rules.packing).by_size.next_multiple_of(1 << 20));
            cpus += i128::from(guest.cpus) * 100;
        }
        self.memory.raise_size_limit_to(memory);
        let more_cpus = (cpus - self.cpus_max).max(0);
        self.cpus_max += more_cpus;
        self.cpus += more_cpus;
        Ok(self)
    }

    pub(crate) fn ensure_guest_sizes_are_known(&self) -> Result<(), String> {
        self.guest_of_unknown_size.map_or(Ok(()), |id| Err(format!("the size of guest {id} there is not known")))
    }

    /// Why the node has no room for `need`; `None` if it fits.
    ///
    /// # Errors
    /// The guest needs a local storage, and the disks of another arriving guest are not known.
    pub(crate) fn find_shortage(&self, need: &ResourceNeed) -> Result<Option<String>, Wait> {
        if let Some(short) = self.memory.missing_huge_page_bytes(need.memory) {
            return Ok(Some(format!("huge pages: {} MiB short", short.div_ceil(1 << 20))));
        }
        if let Some(short) = self.missing_memory_bytes(need) {
            return Ok(Some(self.memory.describe_shortfall(short.div_ceil(1 << 20).into())));
        }

        if need.cpus > 0 && i128::from(need.cpus) * 100 > self.cpus {
            return Ok(Some(describe_vcpu_shortage(need.cpus.into(), (self.cpus_max / 100) as u64)));
        }

        for (storage, bytes) in &need.disks {
            let Some(StorageStatus { free: Some(free), shared, .. }) = self.storages.get(storage) else {
                return Ok(Some(format!("it does not have storage {storage}")));
            };
            if free < bytes {
                return Ok(Some(format!("storage {storage} is too full")));
            }
            if !shared && let Some(wait) = &self.unknown_disks {
                return Err(wait.clone());
            }
        }
        Ok(None)
    }

    /// A stopped guest lacks no memory, however full the node is.
    pub(crate) fn missing_memory_bytes(&self, need: &ResourceNeed) -> Option<u64> {
        if need.memory.by_size == 0 {
            return None;
        }
        self.memory.missing_bytes(need.memory)
    }

    pub(super) fn reserve_disk_space(&mut self, storage: &str, bytes: u64) {
        if let Some(StorageStatus { free: Some(free), .. }) = self.storages.get_mut(storage) {
            *free = free.saturating_sub(bytes);
        }
    }
}

pub(crate) fn describe_vcpu_shortage(needed: u64, limit: u64) -> String {
    format!("vCPUs: {needed} more would exceed the {limit} that packing.cpu_overcommit allows")
}
