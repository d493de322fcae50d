//! The measurements of moves in words, for one guest and for many. What is unknown is called unknown.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{GuestTrouble, ObservedMove, SignOfLife, WatchedGuest};
use crate::ids::GuestId;
use crate::observed::GuestKind;
use crate::text::sanitize::sanitize_name;
use crate::text::words::{format_count, format_list};

/// A guest that has moved while it ran.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MovedGuest {
    pub guest: GuestId,
    pub name: String,
    pub kind: GuestKind,
    /// Oldest first, and never empty.
    pub moves: Vec<ObservedMove>,
    /// What is wrong with it now.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub trouble: Option<GuestTrouble>,
}

impl MovedGuest {
    pub(super) fn new(id: GuestId, guest: &WatchedGuest) -> Self {
        Self {
            guest: id,
            name: sanitize_name(&guest.name),
            kind: guest.kind,
            moves: guest.moves.clone(),
            trouble: if guest.has_left_cut_off_node() { None } else { guest.trouble().map(|open| open.kind.clone()) },
        }
    }

    /// That of its last move, unless an earlier one went wrong.
    pub fn sign_of_life(&self) -> SignOfLife {
        let mut signs = self.moves.iter().map(|one| one.sign_of_life);
        let worst = signs.clone().filter(|sign| *sign > SignOfLife::SeenAlive).max();
        worst.or(signs.next_back()).unwrap_or(SignOfLife::NotObserved)
    }

    /// Whether it was cut off, fell silent, hung or stopped after a move, even if it has recovered since.
    pub fn has_failed(&self) -> bool {
        self.sign_of_life() > SignOfLife::SeenAlive
    }

    /// `None` unless every pause is known.
    pub fn total_pause_ms(&self) -> Option<u64> {
        self.moves.iter().map(|one| one.pause_ms).sum()
    }

    /// For example: `guest 101 shows no sign of life on pve2`.
    pub fn describe_trouble(&self) -> Option<String> {
        Some(format!("guest {} {}", self.guest, self.trouble.as_ref()?.describe_on(&self.moves.last()?.to)))
    }

    /// For example: `to pve2: paused for at least 87 ms, seen alive`.
    pub fn describe_move(&self, one: &ObservedMove) -> String {
        let pause = match (self.kind, one.pause_ms) {
            (GuestKind::Qemu, Some(millis)) => format!("paused for at least {}", format_pause(millis)),
            (GuestKind::Qemu, None) => "pause unknown".to_owned(),
            (GuestKind::Lxc, Some(millis)) => format!("off for {}", format_pause(millis)),
            (GuestKind::Lxc, None) => "off for an unknown time".to_owned(),
        };
        format!("to {}: {pause}, {}", one.to, one.sign_of_life)
    }
}

impl fmt::Display for MovedGuest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let moves: Vec<String> = self.moves.iter().map(|one| self.describe_move(one)).collect();
        write!(f, "{} ({}) {}", self.guest, self.name, moves.join("; "))
    }
}

impl fmt::Display for SignOfLife {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotObserved => "not observed",
            Self::SeenAlive => "seen alive",
            Self::CutOff => "was cut off afterwards",
            Self::Silent => "fell silent afterwards",
            Self::Hung => "hung afterwards",
            Self::Stopped => "stopped afterwards",
        })
    }
}

/// The moves of many guests. A guest counts once for each case that has moved it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveSummary {
    /// The guests that were watched as they moved. Only reports count the next two as well.
    pub guests: usize,
    pub moved_while_off: usize,
    pub unmeasured: usize,
    pub moves: usize,
    /// The most moves of one guest.
    pub moves_max: usize,
    pub vms: PauseSummary,
    pub containers: PauseSummary,
    pub seen_alive: usize,
    pub not_observed: usize,
    /// The guests that were cut off, fell silent, hung or stopped after a move.
    pub failed: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PauseSummary {
    /// `None` if no pause is known.
    pub longest_ms: Option<u64>,
    /// The moves whose pause is unknown.
    pub unknown: usize,
}

impl MoveSummary {
    pub fn of_guests<'a>(guests: impl IntoIterator<Item = &'a MovedGuest>) -> Self {
        guests.into_iter().map(Self::of_guest).fold(Self::default(), Self::combined_with)
    }

    fn of_guest(guest: &MovedGuest) -> Self {
        let pauses = PauseSummary {
            longest_ms: guest.moves.iter().filter_map(|one| one.pause_ms).max(),
            unknown: guest.moves.iter().filter(|one| one.pause_ms.is_none()).count(),
        };
        let mut summary = Self { guests: 1, moves: guest.moves.len(), moves_max: guest.moves.len(), ..Self::default() };

        match guest.kind {
            GuestKind::Qemu => summary.vms = pauses,
            GuestKind::Lxc => summary.containers = pauses,
        }
        match guest.sign_of_life() {
            SignOfLife::SeenAlive => summary.seen_alive = 1,
            SignOfLife::NotObserved => summary.not_observed = 1,
            SignOfLife::CutOff | SignOfLife::Silent | SignOfLife::Hung | SignOfLife::Stopped => summary.failed = 1,
        }
        summary
    }

    #[must_use]
    pub fn combined_with(self, other: Self) -> Self {
        let combine = |one: PauseSummary, other: PauseSummary| PauseSummary {
            longest_ms: one.longest_ms.max(other.longest_ms),
            unknown: one.unknown + other.unknown,
        };
        Self {
            guests: self.guests + other.guests,
            moved_while_off: self.moved_while_off + other.moved_while_off,
            unmeasured: self.unmeasured + other.unmeasured,
            moves: self.moves + other.moves,
            moves_max: self.moves_max.max(other.moves_max),
            vms: combine(self.vms, other.vms),
            containers: combine(self.containers, other.containers),
            seen_alive: self.seen_alive + other.seen_alive,
            not_observed: self.not_observed + other.not_observed,
            failed: self.failed + other.failed,
        }
    }

    pub fn is_empty(&self) -> bool {
        self.count_all_guests() == 0
    }

    fn count_all_guests(&self) -> usize {
        self.guests + self.moved_while_off + self.unmeasured
    }

    /// `None` if no guest has moved.
    pub fn to_sentence(&self) -> Option<String> {
        if self.is_empty() {
            return None;
        }
        let mut clauses = vec![self.describe_count()];
        clauses.extend(self.vms.describe("pause", "at least "));
        clauses.extend(self.containers.describe("stop of a container", ""));
        clauses.extend((self.guests > 0).then(|| self.describe_signs_of_life()));
        Some(clauses.join("; ") + ".")
    }

    fn describe_count(&self) -> String {
        let others = [(self.moved_while_off, "while off"), (self.unmeasured, "without a measurement")];
        let others = others.into_iter().filter(|(count, _)| *count > 0);
        let others: Vec<String> = others.map(|(count, how)| format!("{count} of them {how}")).collect();
        if !others.is_empty() {
            return format!("{} moved, {}", format_count(self.count_all_guests(), "guest"), format_list(others));
        }

        let guests = format_count(self.guests, "running guest");
        match self.moves_max {
            1 => format!("{guests} moved once"),
            2 if self.moves == 2 * self.guests => format!("{guests} moved twice"),
            _ => format!("{guests} moved {} times in all", self.moves),
        }
    }

    fn describe_signs_of_life(&self) -> String {
        let alive = if self.seen_alive == 1 { "was seen alive" } else { "were seen alive" };
        let counts = [
            (self.failed, "FAILED after a move"),
            (self.seen_alive, alive),
            (self.not_observed, "could not be observed"),
        ];
        let counted = counts.into_iter().filter(|(count, _)| *count > 0);
        let parts: Vec<String> = counted.map(|(count, words)| format!("{count} {words}")).collect();
        if parts.len() == 2 { parts.join(", and ") } else { format_list(parts) }
    }
}

impl PauseSummary {
    fn describe(&self, noun: &str, qualifier: &str) -> Option<String> {
        Some(match (self.longest_ms.map(format_pause), self.unknown) {
            (None, 0) => return None,
            (None, _) => format!("the longest {noun} is unknown"),
            (Some(longest), 0) => format!("the longest {noun} was {qualifier}{longest}"),
            (Some(longest), unknown) => {
                format!("the longest known {noun} was {qualifier}{longest} ({unknown} unknown)")
            }
        })
    }
}

/// A pause of a second or more comes from the timestamps of the task's log, which have whole seconds.
fn format_pause(millis: u64) -> String {
    if millis >= 1000 { format!("{} s", millis / 1000) } else { format!("{millis} ms") }
}

#[cfg(test)]
mod tests {
    use SignOfLife::{NotObserved, SeenAlive, Silent};

    use super::*;

    fn moved(kind: GuestKind, moves: &[(Option<u64>, SignOfLife)]) -> MovedGuest {
        let moves = moves.iter().map(|(pause_ms, sign_of_life)| ObservedMove {
            from: "pve1".into(),
            to: "pve2".into(),
            arrived_at: Default::default(),
            pause_ms: *pause_ms,
            sign_of_life: *sign_of_life,
        });
        MovedGuest { guest: GuestId(101), name: "web".into(), kind, moves: moves.collect(), trouble: None }
    }

    #[test]
    fn the_sentence_claims_only_what_was_measured() {
        let good = moved(GuestKind::Qemu, &[(Some(87), NotObserved), (Some(12), SeenAlive)]);
        let unseen = moved(GuestKind::Qemu, &[(Some(3), SeenAlive), (Some(5), NotObserved)]);
        let unknown = moved(GuestKind::Qemu, &[(None, Silent), (None, SeenAlive)]);
        let container = moved(GuestKind::Lxc, &[(Some(12_000), SeenAlive)]);

        for (guests, expected) in [
            (
                vec![&good, &unseen],
                "2 running guests moved twice; the longest pause was at least 87 ms; 1 was seen alive, and 1 could not be observed.",
            ),
            (vec![&unknown], "1 running guest moved twice; the longest pause is unknown; 1 FAILED after a move."),
            (
                vec![&container],
                "1 running guest moved once; the longest stop of a container was 12 s; 1 was seen alive.",
            ),
            (
                vec![&good, &unknown, &container],
                "3 running guests moved 5 times in all; the longest known pause was at least 87 ms (2 unknown); the longest stop of a \
                 container was 12 s; 1 FAILED after a move, and 2 were seen alive.",
            ),
        ] {
            assert_eq!(MoveSummary::of_guests(guests).to_sentence().as_deref(), Some(expected));
        }
        assert_eq!(MoveSummary::default().to_sentence(), None);
    }
}
