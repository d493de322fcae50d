//! Finds deadlocks among returning guests, where each waits for another to leave its home node. Neither reordering nor
//! waiting resolves them.
//!
//! Drains cannot cause this, because the return reverses the evacuation; people who move or start guests in the
//! meantime can. pitlane deliberately makes no detour through a third node, which would be a second, unapproved
//! interruption. One guest stays instead, with the reason, and the guests that waited for it are evaluated again.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::GuestId;

/// Maps each blocked guest to the guests that occupy its home node. One of them has to leave before there is room.
pub(crate) type BlockedGuests = BTreeMap<GuestId, BTreeSet<GuestId>>;

/// Finds the lowest-numbered guest whose blockers are all deadlocked too. Returns that guest and one of its blockers.
pub(crate) fn find_deadlocked_guest_and_blocker(blocked: &BlockedGuests) -> Option<(GuestId, GuestId)> {
    let mut tied = blocked.clone();
    loop {
        let before = tied.len();
        // A guest is not deadlocked if one of its blockers can still leave, now or later. Remove such guests.
        let hopeless: BTreeSet<GuestId> = tied.keys().copied().collect();
        tied.retain(|_, others| others.is_subset(&hopeless));
        if tied.len() == before {
            break;
        }
    }
    tied.iter().find_map(|(guest, others)| Some((*guest, *others.first()?)))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn blocked_guests(blockers_by_guest: &[(u32, &[u32])]) -> BlockedGuests {
        let set = |all: &[u32]| all.iter().copied().map(GuestId).collect();
        blockers_by_guest.iter().map(|(guest, others)| (GuestId(*guest), set(others))).collect()
    }

    #[test]
    fn a_chain_is_no_deadlock_but_a_cycle_is() {
        assert_eq!(find_deadlocked_guest_and_blocker(&blocked_guests(&[])), None);
        assert_eq!(
            find_deadlocked_guest_and_blocker(&blocked_guests(&[(101, &[102]), (102, &[103])])),
            None,
            "103 may go"
        );
        assert_eq!(
            find_deadlocked_guest_and_blocker(&blocked_guests(&[(101, &[102]), (102, &[101, 103])])),
            None,
            "103 makes room for 102"
        );
        let ring = blocked_guests(&[(101, &[103]), (102, &[103]), (103, &[104]), (104, &[103])]);
        assert_eq!(
            find_deadlocked_guest_and_blocker(&ring),
            Some((GuestId(101), GuestId(103))),
            "nobody ever makes room for 101 either"
        );
    }

    proptest! {
        /// Removing deadlocked guests one by one terminates, and each remaining guest then waits for one that can
        /// leave.
        #[test]
        fn cycles_are_undone_one_by_one(
            pairs in proptest::collection::btree_map(0..12_u32, proptest::collection::btree_set(0..16_u32, 1..4), 0..12),
        ) {
            let mut left: BlockedGuests = pairs
                .into_iter()
                .map(|(guest, others)| (GuestId(guest), others.into_iter().map(GuestId).filter(|o| o.0 != guest).collect()))
                .filter(|(_, others): &(_, BTreeSet<GuestId>)| !others.is_empty())
                .collect();
            let most = left.len();
            let mut removed = 0;
            while let Some((guest, other)) = find_deadlocked_guest_and_blocker(&left) {
                prop_assert!(left.contains_key(&other), "{other} may still get away");
                left.remove(&guest);
                // The removed guest stays permanently, so no guest waits for it. A guest without blockers leaves the
                // map.
                for others in left.values_mut() {
                    others.remove(&guest);
                }
                left.retain(|_, others| !others.is_empty());
                removed += 1;
                prop_assert!(removed <= most);
            }
            let mut helped: BTreeSet<GuestId> =
                left.values().flatten().filter(|other| !left.contains_key(other)).copied().collect();
            for _ in 0..most {
                let more: Vec<GuestId> =
                    left.iter().filter(|(_, others)| !others.is_disjoint(&helped)).map(|(g, _)| *g).collect();
                helped.extend(more);
            }
            prop_assert!(left.keys().all(|guest| helped.contains(guest)));
        }
    }
}
