//! Extracts a guest's identity from its configuration.

use std::collections::BTreeMap;

use pitlane_model::observed::{GuestIdentity, GuestKind};
use pitlane_model::time::Time;

use super::bindings;
use super::wire::RawGuestConfig;

pub(crate) fn identity_from_config(kind: GuestKind, config: &RawGuestConfig) -> GuestIdentity {
    let option = |key: &str, name: &str| config.get(key)?.split(',').find_map(|part| part.strip_prefix(name));
    GuestIdentity {
        ctime: option("meta", "ctime=").and_then(|secs| Time::from_second(secs.parse().ok()?).ok()),
        uuid: option("smbios1", "uuid=").filter(|uuid| !uuid.is_empty()).map(str::to_ascii_lowercase),
        macs: bindings::find_guest_bindings(kind, config, &BTreeMap::new()).macs,
    }
}
