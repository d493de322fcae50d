//! Spreads the turns of many clusters in one process over time. Each cluster runs its turns at its own offset within
//! the turn interval. The offset is computed from the cluster's name, so it is the same after every start.
//!
//! The offset never lengthens a pause, and a loop that is woken starts its turn at once.

use std::time::Duration;

/// The clusters' first turns are spread over this time. It is short compared with the turn interval, but long enough to
/// separate hundreds of clusters.
const FIRST_TURNS_WITHIN: Duration = Duration::from_secs(2);

/// One cluster's offset, as a fraction of the turn interval. The default is for a single cluster, which needs no
/// offset.
#[derive(Clone, Copy, Debug, Default)]
pub struct TurnOffset(Option<f64>);

impl TurnOffset {
    pub fn from_cluster_name(name: &str) -> Self {
        // Hash the name with FNV-1a, and then mix the bits. Without the mixing, names that differ only in their last
        // digit would get nearly the same offset.
        let hash_byte = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3);
        let mut hash = name.bytes().fold(0xcbf2_9ce4_8422_2325, hash_byte);
        hash = (hash ^ (hash >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        hash = (hash ^ (hash >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        Self(Some(((hash ^ (hash >> 31)) >> 11) as f64 / (1_u64 << 53) as f64))
    }

    /// How long to wait before the first turn.
    pub(super) fn first_turn_delay(self) -> Duration {
        self.0.map_or(Duration::ZERO, |place| FIRST_TURNS_WITHIN.mul_f64(place))
    }

    /// How long a quiet cluster waits until its next turn, so that the turn falls on the cluster's offset within
    /// `turn_interval`. The result is at most `turn_interval`. Wake-ups in between do not shift the offset.
    pub(super) fn delay_until_staggered_turn(self, turn_interval: Duration, process_uptime: Duration) -> Duration {
        let Some(place) = self.0.filter(|_| !turn_interval.is_zero()) else { return turn_interval };
        let into = Duration::from_secs_f64(process_uptime.as_secs_f64() % turn_interval.as_secs_f64());
        let place = turn_interval.mul_f64(place);
        let left = if place > into { place - into } else { (turn_interval + place).saturating_sub(into) };
        left.min(turn_interval)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PACE: Duration = Duration::from_secs(60);

    #[test]
    fn a_single_cluster_does_not_wait() {
        let alone = TurnOffset::default();
        assert_eq!(
            (alone.first_turn_delay(), alone.delay_until_staggered_turn(PACE, Duration::from_secs(17))),
            (Duration::ZERO, PACE)
        );
    }

    #[test]
    fn clusters_are_staggered_and_keep_their_offsets() {
        let mut looks = [0; 10];
        for n in 0..100 {
            let spread = TurnOffset::from_cluster_name(&format!("cluster-{n:03}"));
            let first = spread.first_turn_delay();
            assert!(first < FIRST_TURNS_WITHIN);
            looks[(first.as_secs_f64() / FIRST_TURNS_WITHIN.as_secs_f64() * 10.0) as usize] += 1;
            // Whenever the clusters are woken, the next turn of each is at its own offset again.
            for woken in [0_u64, 1, 59, 60, 61, 100_003, 9_000_000] {
                let woken = Duration::from_secs(woken);
                let pause = spread.delay_until_staggered_turn(PACE, woken);
                assert!(pause <= PACE, "never late: {pause:?}");
                let place = (woken + pause).as_secs_f64() % 60.0;
                let off = (place - first.as_secs_f64() * 30.0).abs();
                assert!(!(1e-3..=59.99).contains(&off), "{place} is not the place of {n}");
            }
        }
        assert!(looks.iter().all(|count| (2..=20).contains(count)), "{looks:?}");
    }
}
