//! Which guests take their memory from the pools of `packing.hugepages`. Only a guest's configuration says so; the
//! cluster's list does not.

use std::collections::BTreeSet;

use pitlane_model::ids::GuestId;
use pitlane_model::observation::Observed;
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::rules::Rules;

use super::SavedGuests;
use crate::view::{DecisionView, LastReading};

/// Where a guest's memory comes from on a node with a declared pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MemorySource {
    Ordinary,
    HugePages,
    /// The guest counts against both on its node.
    Unknown,
}

impl MemorySource {
    pub(crate) fn of_guest(id: GuestId, guest: &Guest, saved: Option<&SavedGuests>, view: &DecisionView) -> Self {
        if view.rules.packing.hugepages.is_empty() || guest.kind == GuestKind::Lxc {
            return Self::Ordinary;
        }
        let detail = view.seen.pve.guests.get(&id).and_then(|seen| seen.last_known("the saved configuration counts"));
        let catalog = view.seen.recovery_catalog.last_known("the guest counts against both kinds of memory");
        let saved = saved.or(catalog.map(|catalog| &catalog.guests)).and_then(|guests| guests.get(&id));
        match detail.map(|detail| &detail.requirements).or(saved.map(|saved| &saved.setup.requirements)) {
            Some(requirements) if requirements.needs_huge_pages() => Self::HugePages,
            Some(_) => Self::Ordinary,
            None => Self::Unknown,
        }
    }
}

/// The running VMs on nodes with a declared pool that the recovery catalog lacks. A drain has to read them.
pub fn guests_to_read_for_huge_pages(observed: &Observed, rules: &Rules) -> BTreeSet<GuestId> {
    let pools = &rules.packing.hugepages;
    let catalog = observed.recovery_catalog.last_known("it is loaded with the survey, and asked in the next turn");
    if pools.is_empty() || (rules.recovery.enabled && catalog.is_none()) {
        return BTreeSet::new();
    }
    let cluster = observed.pve.first.last_known("no guest moves without the cluster's list");
    let guests = cluster.into_iter().flat_map(|cluster| &cluster.guests);
    let running_vms = guests.filter(|(_, guest)| guest.kind == GuestKind::Qemu && guest.power != PowerState::Stopped);
    let on_pool_nodes = running_vms.filter(|(_, guest)| pools.contains_key(&guest.node)).map(|(id, _)| *id);
    on_pool_nodes.filter(|id| catalog.is_none_or(|catalog| !catalog.guests.contains_key(id))).collect()
}
