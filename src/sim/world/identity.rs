//! The values that distinguish a guest from an earlier one with the same ID: its creation time (`ctime`), UUID and MAC
//! address.
//!
//! A new guest and a clone get a new UUID and MAC address, but a clone keeps its template's `ctime`. A restored guest
//! keeps all three values. A container has neither `ctime` nor UUID.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestIdentity, GuestKind};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::backups::guest_mac;
use super::{SimCluster, SimGuest};

/// The creation time of the simulation's initial guests and their template.
const FIRST_CTIME: i64 = 1_760_000_000;

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct SimGuestOrigin {
    /// How many earlier guests had the same ID.
    pub predecessors: u8,
    /// The guest's creation time. `None` means the same time as for the simulation's initial guests.
    pub ctime: Option<Time>,
    /// The guest from whose backup a person has restored this one.
    #[serde(default)]
    pub restored_from: Option<GuestId>,
}

impl SimCluster {
    /// A person restores a VM under a free ID, gives it a name, and starts it.
    pub fn human_restores_under_other_id(&mut self, original: GuestId, id: GuestId, node: &NodeName) {
        self.human_creates_guest(id, node, Vec::new());
        self.backups.origins.insert(id, SimGuestOrigin { restored_from: Some(original), ..SimGuestOrigin::default() });
    }

    pub fn guest_identity(&self, id: GuestId, guest: &SimGuest) -> GuestIdentity {
        if guest.is_empty_shell {
            return GuestIdentity::default();
        }
        let id = guest.test_copy.as_ref().map_or(id, |copy| copy.original);
        self.backups.origins.get(&id).copied().unwrap_or_default().to_identity(id, guest)
    }
}

impl SimGuestOrigin {
    /// The owner of a backup that is older than the guest with its ID.
    pub(super) const UNKNOWN_PREDECESSOR: Self = Self { predecessors: u8::MAX, ctime: None, restored_from: None };

    pub(super) fn to_identity(self, id: GuestId, guest: &SimGuest) -> GuestIdentity {
        let Self { predecessors, ctime, restored_from } = self;
        let id = restored_from.unwrap_or(id);
        let is_vm = guest.kind == GuestKind::Qemu;
        let address = guest_mac(id, guest.kind).replacen("11", &format!("{:02x}", predecessors.wrapping_add(0x11)), 1);
        GuestIdentity {
            ctime: ctime.or(Time::from_second(FIRST_CTIME).ok()).filter(|_| is_vm),
            uuid: is_vm.then(|| format!("{:08x}-{predecessors:04x}-4000-8000-000000000000", id.0)),
            macs: guest.has_network().then_some(address).into_iter().collect(),
        }
    }
}
