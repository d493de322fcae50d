//! Who has an ID: the same guest as at the last reading, that guest restored, or a new one.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{GuestKind, GuestSetup, Opinion};
use pitlane_model::recovery::{ClusterSetup, GuestHistory, KnownGuest, Will, Wills};
use pitlane_model::time::{Time, age};

/// A guest that is restored later counts as one that pitlane has never seen.
const DESTROYED_KEPT: Duration = Duration::from_secs(30 * 24 * 3600);
const FORMER_NAMES_KEPT: usize = 5;

/// Completes `current`, which has only name, kind and identity, with what is known of it. `true`: it is the guest of the stored will.
pub fn trace(id: GuestId, current: &mut KnownGuest, wills: &Wills, now: Time) -> bool {
    let known = wills.guests.get(&id).map(KnownGuest::from);
    let earlier = known.as_ref().or(wills.cluster.destroyed_guests.get(&id));
    let same = earlier.and_then(|earlier| is_same_guest(earlier, current));
    if let Some(earlier) = earlier.filter(|_| same == Some(true)) {
        (current.created_at, current.history) = (earlier.created_at, earlier.history.clone());
        let names = &mut current.history.former_names;
        names.insert(0, earlier.name.clone());
        names.retain(|name| *name != current.name);
        names.truncate(FORMER_NAMES_KEPT);
        if earlier.identity.is_same_guest(&current.identity) == Some(false) {
            current.history.macs_changed_at = Some(now);
        }
        let macs = &mut current.history.former_macs;
        macs.splice(..0, earlier.identity.macs.iter().cloned());
        macs.retain(|mac| current.identity.uuid.is_none() && !current.identity.macs.contains(mac));
        macs.truncate(FORMER_NAMES_KEPT);
        return known.is_some();
    }
    // The guests of the first reading have been there for an unknown time.
    if wills.cluster.read_at.is_some() && !wills.cluster.unread_guests.contains(&id) {
        current.created_at = Some(now);
        current.history = GuestHistory {
            absent_at: wills.cluster.read_at,
            predecessor: earlier.filter(|_| same == Some(false)).map(|earlier| earlier.name.clone()),
            ..GuestHistory::default()
        };
    }
    false
}

/// While an ID stays listed, it takes evidence to see another guest in it. After it was free, it takes evidence to see the same.
fn is_same_guest(earlier: &KnownGuest, current: &KnownGuest) -> Option<bool> {
    let same = earlier.identity.is_same_guest(&current.identity);
    // `pct set --net0` without `hwaddr` gives a container a new MAC address. Its earlier backups become doubtful.
    let is_container = earlier.kind == GuestKind::Lxc && current.kind == GuestKind::Lxc;
    if is_container && earlier.gone_at.is_none() && earlier.name == current.name {
        return Some(true);
    }
    if earlier.kind != current.kind || same == Some(false) {
        return Some(false);
    }
    if earlier.gone_at.is_none() || (same == Some(true) && current.identity.uuid.is_some()) {
        return Some(true);
    }
    // Providers tie MAC addresses to IP addresses, so the next customer may get the same one.
    if earlier.name != current.name && !earlier.history.former_names.contains(&current.name) {
        return Some(false);
    }
    same.or(earlier.identity.ctime.and(current.identity.ctime).map(|_| true))
}

/// Notes the disks that backups take since the reading of `before`.
pub fn record_added_disks(will: &mut Will, before: &Will, cluster: &ClusterSetup) {
    let takes =
        |setup: &GuestSetup, key: &String| setup.disks.iter().any(|disk| disk.backed_up && &disk.key == key);
    // A disk that is attached again under another key is in the older backups.
    let had =
        |volume: &String| before.setup.disks.iter().any(|disk| disk.backed_up && &disk.volume == volume);
    let Will { setup, history, .. } = will;
    history.added_disks.retain(|key, _| takes(setup, key));
    let Some(read_at) = setup_read_at(before, cluster) else { return };
    let added = setup
        .disks
        .iter()
        .filter(|disk| disk.backed_up && !takes(&before.setup, &disk.key) && !had(&disk.volume));
    history.added_disks.extend(added.map(|disk| (disk.key.clone(), read_at)));
}

pub fn setup_read_at(will: &Will, cluster: &ClusterSetup) -> Option<Time> {
    will.history.setup_read_at.max(cluster.setups_read_at)
}

/// Keeps the guests that have lost their will, and those of the first reading that have none yet.
pub fn record_missing_guests(old: &Wills, new: &mut Wills, cluster: &Opinion, now: Time) {
    let Wills { cluster: setup, guests } = new;
    let gone = old.guests.iter().filter(|(id, _)| !guests.contains_key(id));
    setup
        .destroyed_guests
        .extend(gone.map(|(id, will)| (*id, KnownGuest { gone_at: Some(now), ..will.into() })));
    setup.destroyed_guests.retain(|id, guest| {
        !guests.contains_key(id) && guest.gone_at.is_some_and(|at| age(now, at) < DESTROYED_KEPT)
    });
    if old.cluster.read_at.is_none() {
        setup.unread_guests = cluster.guests.keys().copied().collect();
    }
    setup.unread_guests.retain(|id| cluster.guests.contains_key(id) && !guests.contains_key(id));
}
