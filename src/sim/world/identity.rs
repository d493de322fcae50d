//! What tells a guest from an earlier one with its ID. A new guest and a clone get a new UUID and MAC address; a clone keeps its
//! template's `ctime`, and a container has neither `ctime` nor UUID. A restore keeps all three.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{GuestIdentity, GuestKind};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::backups::mac;
use super::{Guest, World};

/// When the world's first guests and their template were made.
const FIRST_CTIME: i64 = 1_760_000_000;

#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub struct GuestOrigin {
    /// How many guests had its ID before.
    pub predecessors: u8,
    /// `None`: that of the first guests.
    pub ctime: Option<Time>,
}

impl World {
    pub fn identity_of(&self, id: GuestId, guest: &Guest) -> GuestIdentity {
        let GuestOrigin { predecessors, ctime } = self.backups.origins.get(&id).copied().unwrap_or_default();
        let is_machine = guest.kind == GuestKind::Qemu;
        let address =
            mac(id, guest.kind).replacen("11", &format!("{:02x}", predecessors.wrapping_add(0x11)), 1);
        GuestIdentity {
            ctime: ctime.or(Time::from_second(FIRST_CTIME).ok()).filter(|_| is_machine),
            uuid: is_machine.then(|| format!("{:08x}-{predecessors:04x}-4000-8000-000000000000", id.0)),
            macs: [address].into(),
        }
    }
}
