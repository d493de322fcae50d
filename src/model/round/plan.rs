//! What a person approves of a round: the packages or the script, and the downtime of guests. Where each guest goes is planned
//! when its node leaves.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::file::RoundFile;
use crate::hex;
use crate::ids::{GuestId, PlanHash};
use crate::observed::Opinion;
use crate::observed::software::Packages;
use crate::plan::{Effect, Fate, How, Plan};
use crate::wait::Wait;
use crate::words::{count, guests, list};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundPlan {
    /// Every node that has one of these ends with this version of it.
    pub packages: Packages,
    pub removals: BTreeSet<String>,
    /// The SHA-256 of the script.
    pub script: Option<String>,
    pub downtime: Downtime,
    /// The versions of Proxmox and Ceph that ran when it was planned: `Ceph 19.2.2`.
    pub versions: BTreeSet<String>,
    pub warnings: Vec<String>,
    /// Why the round cannot begin, with what to do.
    pub refusals: Vec<String>,
}

/// The guests that notice something.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Downtime(pub BTreeMap<GuestId, Outage>);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outage {
    Restart,
    /// A container that does not start where its hook script is missing.
    RestartWithHook,
    /// A container that is down while its disks are copied.
    Copy,
    Off,
}

/// One node, as it was when the round was planned.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodePlan {
    /// Guests that move.
    pub guests: usize,
    /// How long they take one way.
    pub move_secs: u64,
    pub downtime: Downtime,
    pub runs_pitlane: bool,
    /// Stopped guests that stay aboard and start at boot.
    pub start_at_boot: Vec<GuestId>,
    /// What its verdict warns of or refuses today.
    pub warnings: Vec<String>,
    /// Why the round must not begin with this node in it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<String>,
    /// Packages that are installed or removed.
    pub packages: usize,
    /// Why it is rebooted, if it is.
    pub reboot: Option<String>,
    /// There is nothing to do on it.
    pub idle: bool,
    /// Customers have to be told, so its case begins only with a date.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_announcement: bool,
}

impl RoundPlan {
    pub fn hash(&self, file: &RoundFile) -> PlanHash {
        let what = (file, &self.packages, &self.removals, &self.script, &self.downtime);
        let bytes = serde_json::to_vec(&what).expect("names and numbers always serialise");
        PlanHash(hex::encode(Sha256::digest(bytes)))
    }
}

impl Downtime {
    pub fn of(plan: &Plan, cluster: Option<&Opinion>) -> Self {
        let copies = |id| plan.moves.iter().any(|step| step.guest == id && step.how == How::RestartWithDisks);
        let hooked = |id| {
            plan.warnings
                .iter()
                .any(|wait| matches!(wait, Wait::HookscriptNeeded { guests, .. } if guests.contains(&id)))
        };
        let outage = |id, fate| match fate {
            Fate::KeepsRunning | Fate::WasOff => None,
            Fate::Restarts if copies(id) => Some(Outage::Copy),
            Fate::Restarts if hooked(id) => Some(Outage::RestartWithHook),
            Fate::Restarts => Some(Outage::Restart),
            Fate::OffDuringTheWork => Some(Outage::Off),
        };
        Self(
            Effect::of(plan, cluster)
                .guests
                .into_iter()
                .filter_map(|(id, guest)| Some((id, outage(id, guest.fate)?)))
                .collect(),
        )
    }

    /// A person who agrees that containers restart agrees for new ones, too. Anything worse is agreed to guest by guest.
    pub fn covers(&self, other: &Self) -> bool {
        other.0.iter().all(|(guest, outage)| match outage {
            Outage::Restart => !self.with(Outage::Restart).is_empty(),
            _ => self.0.get(guest) == Some(outage),
        })
    }

    pub fn in_words(&self) -> String {
        let kinds = [
            (Outage::Restart, "restarted twice"),
            (Outage::RestartWithHook, "restarted twice, if the hook script is on the other node"),
            (Outage::Copy, "down twice while disks are copied"),
            (Outage::Off, "off during the work"),
        ];
        let kinds = kinds
            .into_iter()
            .map(|(outage, words)| (self.with(outage), words))
            .filter(|(ids, _)| !ids.is_empty());
        let all: Vec<String> = kinds.map(|(ids, words)| format!("{words}: {}", guests(&ids))).collect();
        if all.is_empty() { "no guest stops".to_owned() } else { all.join("; ") }
    }

    fn with(&self, outage: Outage) -> Vec<GuestId> {
        self.0.iter().filter(|(_, own)| **own == outage).map(|(id, _)| *id).collect()
    }
}

impl NodePlan {
    pub fn in_words(&self) -> String {
        if self.idle {
            return "nothing to do".to_owned();
        }
        let packages = (self.packages > 0).then(|| count(self.packages, "package"));
        let reboot =
            self.reboot.as_ref().map_or_else(|| "no reboot".to_owned(), |why| format!("a reboot ({why})"));
        list([format!("{} to move", count(self.guests, "guest"))].into_iter().chain(packages).chain([reboot]))
    }
}

#[cfg(test)]
mod tests {
    use super::Outage::{Copy, Off, Restart};
    use super::*;

    #[test]
    fn only_a_plain_restart_is_approved_for_other_guests_too() {
        let of = |guest, outage| Downtime([(GuestId(guest), outage)].into());
        assert!(of(1, Restart).covers(&of(2, Restart)) && of(1, Off).covers(&of(1, Off)));
        for (approved, planned) in
            [(of(1, Restart), of(1, Copy)), (of(1, Off), of(2, Off)), (of(1, Off), of(2, Restart))]
        {
            assert!(!approved.covers(&planned), "{approved:?} covers {planned:?}");
        }
    }
}
