//! A cycle of guests on their way home: each waits until another has left its home, and so on in a circle. No order of
//! moves between homes solves that, and waiting never does.
//!
//! Drains cannot cause it, because the way home is the way out backwards; people who move and start guests meanwhile can.
//! Deliberately absent: a step by way of a third node. That would be a second interruption that no person has approved, so
//! one of the guests stays, with the reason, and the guests that waited for it are judged without it.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::GuestId;

/// Guest → guests of ours, one of which has to leave before there is room for it at home.
pub type Blocked = BTreeMap<GuestId, BTreeSet<GuestId>>;

/// A guest that waits only for guests that wait themselves, and one of these: the lowest number of all such guests.
pub fn find(blocked: &Blocked) -> Option<(GuestId, GuestId)> {
    let mut tied = blocked.clone();
    loop {
        let before = tied.len();
        // A guest that blocks it can still leave, now or after another guest.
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

    fn blocked(pairs: &[(u32, &[u32])]) -> Blocked {
        let set = |all: &[u32]| all.iter().copied().map(GuestId).collect();
        pairs.iter().map(|(guest, others)| (GuestId(*guest), set(others))).collect()
    }

    #[test]
    fn a_row_is_no_cycle_and_a_ring_is() {
        assert_eq!(find(&blocked(&[])), None);
        assert_eq!(find(&blocked(&[(101, &[102]), (102, &[103])])), None, "103 may go");
        assert_eq!(find(&blocked(&[(101, &[102]), (102, &[101, 103])])), None, "103 makes room for 102");
        let ring = blocked(&[(101, &[103]), (102, &[103]), (103, &[104]), (104, &[103])]);
        assert_eq!(find(&ring), Some((GuestId(101), GuestId(103))), "nobody ever makes room for 101 either");
    }

    proptest! {
        /// Removing one cycle after the other ends, and the guests that are left wait for one that is not blocked.
        #[test]
        fn cycles_are_undone_one_by_one(
            pairs in proptest::collection::btree_map(0..12_u32, proptest::collection::btree_set(0..16_u32, 1..4), 0..12),
        ) {
            let mut left: Blocked = pairs
                .into_iter()
                .map(|(guest, others)| (GuestId(guest), others.into_iter().map(GuestId).filter(|o| o.0 != guest).collect()))
                .filter(|(_, others): &(_, BTreeSet<GuestId>)| !others.is_empty())
                .collect();
            let most = left.len();
            let mut removed = 0;
            while let Some((guest, other)) = find(&left) {
                prop_assert!(left.contains_key(&other), "{other} may still get away");
                left.remove(&guest);
                // It stays for good, so no guest waits for it; a guest that waits for no other is judged by itself.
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
