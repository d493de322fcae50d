//! What an operator approves for a round: the packages or the script, and the downtime of guests. The guests' targets
//! are planned only when their node is drained.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::{CephRank, MultiMdsFilesystems};
use crate::harm::DowntimeKind;
use crate::ids::{GuestId, NodeName, PlanHash};
use crate::observed::ClusterSnapshot;
use crate::observed::software::PackageVersions;
use crate::plan::{GuestFate, MoveMethod, Plan, PlanEffect, TimingChanges};
use crate::rules::rounds::RoundFile;
use crate::text::words::{format_count, format_guest_ids, format_list};
use crate::time::Period;
use crate::wait::{TargetWait, Wait};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundPlan {
    /// The versions to which these packages are upgraded on every node that has them.
    pub packages: PackageVersions,
    pub removals: BTreeSet<String>,
    /// The SHA-256 of the script.
    pub script: Option<String>,
    /// The SHA-256 of the operator's own check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub check: Option<String>,
    pub downtime: PlannedDowntime,
    /// The versions of Proxmox and Ceph that were running at planning time, such as `Ceph 19.2.2`.
    pub versions: BTreeSet<String>,
    pub warnings: Vec<String>,
    /// The reasons why the round cannot begin, with their remedies.
    pub refusals: Vec<String>,
    /// The versions that `packages` replace. A package that is new has none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub installed: PackageVersions,
    /// Some node is rebooted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub reboots: bool,
    /// The consent keys of the warnings that are not harmless. A person's approval accepts them, a standing one does not.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub needs_person: BTreeSet<String>,
    /// The nodes that are not drained: they are updated in place, or have nothing to do.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub in_place: BTreeSet<NodeName>,
    /// Empty unless Ceph's version changes.
    #[serde(default, skip_serializing_if = "MultiMdsFilesystems::is_empty")]
    pub filesystems: MultiMdsFilesystems,
    #[serde(default, skip_serializing_if = "TimingChanges::is_zero")]
    pub timing_changes: TimingChanges,
    /// The containers that `leave_containers` spares their second restart, whether or not it is set. It is a forecast,
    /// which takes for granted that the updated nodes have room.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub containers_to_leave: BTreeSet<GuestId>,
}

/// The guests that are interrupted, and how.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PlannedDowntime(pub BTreeMap<GuestId, DowntimeKind>);

/// The plan for one node, as of the time when the round was planned.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundNodePlan {
    /// The number of guests that migrate.
    pub guests: usize,
    /// Some guest cannot leave or has no target. It is not counted in `guests`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_blocked_guests: bool,
    /// The seconds that the migrations take in one direction.
    pub move_secs: u64,
    pub downtime: PlannedDowntime,
    pub runs_pitlane: bool,
    /// Stopped guests that remain on the node and start at boot.
    pub start_at_boot: Vec<GuestId>,
    /// The warnings and refusals of the node's verdict at planning time.
    pub warnings: Vec<String>,
    /// The consent keys of those warnings that are not harmless.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub needs_person: BTreeSet<String>,
    /// Why the round must not begin while it includes this node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub refusals: Vec<String>,
    /// Why guests have no target. These become refusals or warnings once the software of all nodes is read.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_targets: Vec<String>,
    /// Some of its guests cannot leave yet, so the other nodes go first.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub goes_last: bool,
    /// The number of packages that are installed or removed.
    pub packages: usize,
    /// apt keeps packages back, so the node is not up to date afterwards.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_kept_back: bool,
    /// Why the node is rebooted, if it is.
    pub reboot: Option<String>,
    /// The processor's model, and the server's if a BMC has told it. `None` if the processor is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hardware: Option<String>,
    /// There is nothing to do on this node.
    pub idle: bool,
    /// Customers must be informed, so the round or the node's case needs a date.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub needs_announcement: bool,
    /// What the drain means for each guest.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<PlanEffect>,
    /// How long each guest that restarts is down each time.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub restart_pauses: BTreeMap<GuestId, Period>,
    /// The containers that could not stay on every other node, each with the nodes on which it could.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub limited_containers: BTreeMap<GuestId, BTreeSet<NodeName>>,
    #[serde(default, skip_serializing_if = "CephRank::is_other")]
    pub ceph_rank: CephRank,
    /// The node is updated while its guests run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_place: bool,
    /// For a node in place, the plan with a drain, which applies if its packages change; and the other way round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alternative: Option<Box<RoundNodePlan>>,
}

impl RoundPlan {
    pub fn approval_hash(&self, file: &RoundFile) -> PlanHash {
        let what = (file, &self.packages, &self.removals, &self.script, &self.downtime);
        let mut bytes = serde_json::to_vec(&what).expect("names and numbers always serialise");
        bytes.extend(self.filesystems.0.keys().flat_map(|name| format!("\ncephfs {name}").into_bytes()));
        bytes.extend(self.check.iter().flat_map(|hash| format!("\ncheck {hash}").into_bytes()));
        bytes.extend(self.in_place.iter().flat_map(|node| format!("\nin place {node}").into_bytes()));
        self.timing_changes.append_to_hash_input(&mut bytes);
        PlanHash(hex::encode(Sha256::digest(bytes)))
    }

    pub fn describe_downtime(&self, file: &RoundFile) -> String {
        if !file.leave_containers || self.containers_to_leave.is_empty() {
            return self.downtime.describe_downtime();
        }

        let left = format_guest_ids(&Vec::from_iter(self.containers_to_leave.iter().copied()));
        let once = format!("restarted once, and left on an updated node if one has room: {left}");
        let mut others = self.downtime.clone();
        others.0.retain(|id, _| !self.containers_to_leave.contains(id));
        if others.0.is_empty() { once } else { format!("{}; {once}", others.describe_downtime()) }
    }

    /// What `leave_containers` would save, if it is not set.
    pub fn describe_restarts_saved(&self, file: &RoundFile) -> Option<String> {
        if file.leave_containers || self.containers_to_leave.is_empty() {
            return None;
        }

        let usual = 2 * self.downtime.list_restarted_containers().count();
        let fewer = usual.saturating_sub(self.containers_to_leave.len());
        Some(format!("{} instead of {usual}", format_count(fewer, "restart")))
    }

    /// Whether approving this plan also approves `other`, because it does the same or less.
    pub fn covers_plan(&self, other: &Self, file: &RoundFile) -> bool {
        let does_no_more = other.packages.iter().all(|(name, version)| self.packages.get(name) == Some(version))
            && other.removals.is_subset(&self.removals)
            && self.downtime.covers_downtime(&other.downtime)
            && other.needs_person.is_subset(&self.needs_person)
            && other.nodes_newly_drained(self).is_empty()
            && (self.reboots || !other.reboots);
        // Everything else that the hash covers has to be equal.
        let Self { packages, removals, downtime, filesystems, in_place, .. } = self.clone();
        does_no_more
            && Self { packages, removals, downtime, filesystems, in_place, ..other.clone() }.approval_hash(file)
                == self.approval_hash(file)
    }
}

impl PlannedDowntime {
    pub fn from_plan(plan: &Plan, cluster: Option<&ClusterSnapshot>) -> Self {
        let copies = |id| plan.moves.iter().any(|step| step.guest == id && step.how == MoveMethod::RestartWithDisks);
        let hooked = |id| {
            plan.warnings
                .iter()
                .any(|wait| matches!(wait, Wait::Target(TargetWait::HookscriptNeeded { guests, .. }) if guests.contains(&id)))
        };
        let kind = |id, fate| match fate {
            GuestFate::KeepsRunning | GuestFate::WasOff => None,
            GuestFate::Restarts if copies(id) => Some(DowntimeKind::Copy),
            GuestFate::Restarts if hooked(id) => Some(DowntimeKind::RestartWithHook),
            GuestFate::Restarts => Some(DowntimeKind::Restart),
            GuestFate::OffDuringTheWork => Some(DowntimeKind::Off),
        };
        Self(
            PlanEffect::from_plan(plan, cluster)
                .guests
                .into_iter()
                .filter_map(|(id, guest)| Some((id, kind(id, guest.fate)?)))
                .collect(),
        )
    }

    /// Whether approving this downtime also approves `other`. An approval of container restarts extends to new
    /// containers; any worse downtime must be approved for each guest.
    pub fn covers_downtime(&self, other: &Self) -> bool {
        other.0.iter().all(|(guest, kind)| self.covers_guest(*guest, *kind))
    }

    pub fn covers_guest(&self, guest: GuestId, kind: DowntimeKind) -> bool {
        match kind {
            DowntimeKind::Restart => self.0.values().any(|approved| *approved == kind),
            _ => self.0.get(&guest) == Some(&kind),
        }
    }

    pub fn describe_downtime(&self) -> String {
        let kinds = [
            (DowntimeKind::Restart, "restarted twice"),
            (DowntimeKind::RestartWithHook, "restarted twice, if the hook script is on the other node"),
            (DowntimeKind::Copy, "down twice while disks are copied"),
            (DowntimeKind::Off, "off during the work"),
        ];
        let kinds = kinds
            .into_iter()
            .map(|(kind, words)| (self.guests_with_downtime(kind), words))
            .filter(|(ids, _)| !ids.is_empty());
        let all: Vec<String> = kinds.map(|(ids, words)| format!("{words}: {}", format_guest_ids(&ids))).collect();
        if all.is_empty() { "no guest stops".to_owned() } else { all.join("; ") }
    }

    pub fn list_restarted_containers(&self) -> impl Iterator<Item = GuestId> {
        self.0.iter().filter(|(_, kind)| **kind != DowntimeKind::Off).map(|(id, _)| *id)
    }

    fn guests_with_downtime(&self, kind: DowntimeKind) -> Vec<GuestId> {
        self.0.iter().filter(|(_, own)| **own == kind).map(|(id, _)| *id).collect()
    }
}

impl RoundNodePlan {
    pub fn describe_work(&self) -> String {
        if self.idle && self.has_kept_back {
            return "not updated: apt keeps its packages back".to_owned();
        }
        if self.idle {
            return "nothing to do".to_owned();
        }
        if self.in_place {
            return format!("{} in place; no guest moves", format_count(self.packages, "package"));
        }
        let packages = (self.packages > 0).then(|| format_count(self.packages, "package"));
        let reboot = self.reboot.as_ref().map_or_else(|| "no reboot".to_owned(), |why| format!("a reboot ({why})"));
        let moves = if self.guests == 0 && self.has_blocked_guests {
            "no guest that can move now".to_owned()
        } else {
            format!("{} to move", format_count(self.guests, "guest"))
        };
        format_list([moves].into_iter().chain(packages).chain([reboot]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::harm::DowntimeKind::{Copy, Off, Restart};

    #[test]
    fn only_a_plain_restart_is_approved_for_other_guests_too() {
        let of = |guest, kind| PlannedDowntime([(GuestId(guest), kind)].into());
        assert!(of(1, Restart).covers_downtime(&of(2, Restart)) && of(1, Off).covers_downtime(&of(1, Off)));
        for (approved, planned) in
            [(of(1, Restart), of(1, Copy)), (of(1, Off), of(2, Off)), (of(1, Off), of(2, Restart))]
        {
            assert!(!approved.covers_downtime(&planned), "{approved:?} covers {planned:?}");
        }
    }
}
