//! The result of a round in a few lines, for the notification at its end and the top of its report.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{PlannedDowntime, Round, RoundNode, RoundNodeState};
use crate::case::rounds::WorkResult;
use crate::ids::{GuestId, NodeName};
use crate::observed::software::{CEPH_PACKAGE, PROXMOX_PACKAGE, PackageVersions, upstream_version};
use crate::text::words::{format_count, format_guest_ids, format_list};
use crate::time::{Period, age_at, format_timestamp};

/// The most packages that the summary names. The report lists all.
const PACKAGES_NAMED_MAX: usize = 6;

/// What happened to the guests when a node was drained. Its plan may be days older.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestOutcome {
    /// The number of guests that migrate while they run.
    pub moved_live: usize,
    /// How long the migrations of the drain took together.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub move_secs: Option<u64>,
    pub downtime: PlannedDowntime,
    /// Guests that did not run after a migration.
    pub disrupted: BTreeSet<GuestId>,
    /// Guests that stopped while their node was updated in place.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub stopped_in_place: BTreeSet<GuestId>,
    /// The number of guests that stayed on other nodes.
    pub not_returned: usize,
    /// The containers that were left on updated nodes by choice. `not_returned` does not count them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub left_containers: BTreeMap<GuestId, NodeName>,
}

/// One line of a round's summary, such as `Rebooted: 6 nodes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundSummaryLine {
    pub label: String,
    pub text: String,
}

impl Round {
    /// The nodes on which the round has installed each package and version.
    pub fn nodes_by_installed_package(&self) -> BTreeMap<(&str, &str), Vec<NodeName>> {
        let mut nodes = BTreeMap::<_, Vec<NodeName>>::new();
        for node in &self.nodes {
            for (name, version) in &node.result.installed {
                nodes.entry((name.as_str(), version.as_str())).or_default().push(node.node.clone());
            }
        }
        nodes
    }

    /// What the round has done so far, and what it has left out.
    pub fn summarize_result(&self) -> Vec<RoundSummaryLine> {
        let not_done: Vec<&NodeName> = self.remaining_nodes().map(|entry| &entry.node).collect();
        let restore = self.plan_in_use().map(|plan| plan.filesystems.restore_commands());
        let lines = [
            ("Installed", self.describe_installed_packages()),
            ("Script", self.describe_script_runs()),
            ("Rebooted", self.describe_reboots()),
            ("Duration", self.describe_duration()),
            ("Guests", self.describe_guest_outcome()),
            ("Skipped", self.describe_skipped_nodes()),
            ("Not done", (!not_done.is_empty()).then(|| format_list(&not_done))),
            (
                "CephFS",
                restore.filter(|commands| !commands.is_empty()).map(|commands| {
                    format!("if you reduced its metadata servers, restore them once every node is updated: {commands}")
                }),
            ),
        ];
        let line = |(label, text): (&str, Option<String>)| Some(RoundSummaryLine { label: label.into(), text: text? });
        lines.into_iter().filter_map(line).collect()
    }

    /// The version that a package had when the round was planned; `None` for a new package.
    pub fn version_before_round(&self, package: &str) -> Option<&String> {
        self.latest_plan()?.installed.get(package)
    }

    fn describe_installed_packages(&self) -> Option<String> {
        let changed = self.nodes.iter().map(|entry| &entry.result.installed).filter(|installed| !installed.is_empty());
        let packages: PackageVersions = changed.clone().flat_map(PackageVersions::clone).collect();
        let names = self.name_packages(&packages);
        let count = format_count(packages.len(), "package");
        let nodes = format_count(changed.count(), "node");
        (!names.is_empty()).then(|| format!("{count} on {nodes}: {}", format_list(names)))
    }

    /// What the latest plan would install, such as `3 packages: Proxmox 9.2.3 to 9.2.5, curl and openssl`.
    pub fn describe_planned_packages(&self) -> Option<String> {
        let packages = Some(&self.latest_plan()?.packages).filter(|packages| !packages.is_empty())?;
        Some(format!("{}: {}", format_count(packages.len(), "package"), format_list(self.name_packages(packages))))
    }

    /// What the round has put on a node, such as `kernel 7.0.14-2-pve, Proxmox 9.2.11 to 9.2.14 and 12 more`.
    pub fn describe_changes_of(&self, result: &WorkResult) -> Option<String> {
        let kernel = result.former_kernel.as_ref().and(result.kernel.as_ref()).map(|kernel| format!("kernel {kernel}"));
        let mut packages = result.installed.clone();
        packages.retain(|name, _| kernel.is_none() || !name.starts_with("proxmox-kernel-"));
        let script = self.file.script.as_ref().map(|script| format!("the script {script}"));

        let changes: Vec<String> = script.into_iter().chain(kernel).chain(self.name_packages(&packages)).collect();
        (!changes.is_empty()).then(|| format_list(changes))
    }

    /// Proxmox and Ceph with their versions, then a few other packages, then the number of the rest.
    fn name_packages(&self, packages: &PackageVersions) -> Vec<String> {
        let products = [(PROXMOX_PACKAGE, "Proxmox"), (CEPH_PACKAGE, "Ceph")];
        let product = |(package, product): &(&str, &str)| {
            let new = upstream_version(packages.get(*package)?);
            let old = self.version_before_round(package).map(|old| upstream_version(old)).filter(|old| *old != new);
            Some(old.map_or_else(|| format!("{product} {new}"), |old| format!("{product} {old} to {new}")))
        };
        let others = packages.keys().filter(|name| products.iter().all(|(package, _)| *package != name.as_str()));
        let mut names: Vec<String> = products.iter().filter_map(product).chain(others.cloned()).collect();
        if names.len() > PACKAGES_NAMED_MAX {
            let more = names.split_off(PACKAGES_NAMED_MAX).len();
            names.push(format!("{more} more"));
        }
        names
    }

    fn describe_script_runs(&self) -> Option<String> {
        let nodes = self.nodes.iter().filter(|entry| entry.result.job_done).count();
        Some(format!("{} succeeded on {}", self.file.script.as_ref()?, format_count(nodes, "node")))
    }

    fn describe_reboots(&self) -> Option<String> {
        let rebooted = self.nodes.iter().map(|entry| &entry.result).filter(|result| result.back_after.is_some());
        let kernels: BTreeSet<&String> = rebooted.clone().filter_map(|result| result.kernel.as_ref()).collect();
        let kernels =
            if kernels.is_empty() { String::new() } else { format!(", into kernel {}", format_list(kernels)) };
        let count = rebooted.count();
        (count > 0).then(|| format!("{}{kernels}", format_count(count, "node")))
    }

    fn describe_duration(&self) -> Option<String> {
        let slots = self.finished_slots();
        let begins = slots.first()?.begins;
        let ends = slots.iter().map(|slot| slot.ends).max()?;
        let took = Period::secs(age_at(ends, begins).as_secs());
        Some(format!(
            "{took}, from {} to the last node's return at {}",
            format_timestamp(begins),
            format_timestamp(ends)
        ))
    }

    fn describe_guest_outcome(&self) -> Option<String> {
        let mut all = GuestOutcome::default();
        for outcome in self.nodes.iter().filter_map(RoundNode::recorded_or_planned_guest_outcome) {
            all.moved_live += outcome.moved_live;
            all.downtime.0.extend(outcome.downtime.0);
            all.disrupted.extend(outcome.disrupted);
            all.stopped_in_place.extend(outcome.stopped_in_place);
            all.not_returned += outcome.not_returned;
            all.left_containers.extend(outcome.left_containers);
        }
        all.downtime.0.retain(|id, _| !all.left_containers.contains_key(id));
        if all == GuestOutcome::default() {
            return (!self.completion_times().is_empty()).then(|| "none stopped".to_owned());
        }
        let disrupted: Vec<GuestId> = all.disrupted.into_iter().collect();
        let stopped: Vec<GuestId> = all.stopped_in_place.into_iter().collect();
        let count =
            |label: &str, count: usize| (count > 0).then(|| format!("{label}: {}", format_count(count, "guest")));
        let parts = [
            (all.downtime.0.is_empty() && all.left_containers.is_empty() && disrupted.is_empty() && stopped.is_empty())
                .then(|| "none stopped".to_owned()),
            (!stopped.is_empty()).then(|| format!("stopped during an installation: {}", format_guest_ids(&stopped))),
            (!disrupted.is_empty()).then(|| format!("did not run after a move: {}", format_guest_ids(&disrupted))),
            (!all.downtime.0.is_empty()).then(|| all.downtime.describe_downtime()),
            describe_left_containers(&all.left_containers),
            count("moved while running", all.moved_live),
            count("not back on the original node", all.not_returned),
        ];
        Some(parts.into_iter().flatten().collect::<Vec<_>>().join("; "))
    }

    fn describe_skipped_nodes(&self) -> Option<String> {
        let mut by_reason: BTreeMap<&String, Vec<&NodeName>> = BTreeMap::new();
        for entry in &self.nodes {
            if let RoundNodeState::Skipped { why } = &entry.state {
                by_reason.entry(why).or_default().push(&entry.node);
            }
        }
        let parts: Vec<String> =
            by_reason.iter().map(|(why, nodes)| format!("{} ({why})", format_list(nodes))).collect();
        (!parts.is_empty()).then(|| parts.join("; "))
    }
}

fn describe_left_containers(new_nodes: &BTreeMap<GuestId, NodeName>) -> Option<String> {
    let mut by_node: BTreeMap<&NodeName, Vec<GuestId>> = BTreeMap::new();
    for (id, node) in new_nodes {
        by_node.entry(node).or_default().push(*id);
    }

    let parts =
        by_node.iter().map(|(node, ids)| format!("restarted once and left on {node}: {}", format_guest_ids(ids)));
    (!by_node.is_empty()).then(|| parts.collect::<Vec<_>>().join("; "))
}

impl RoundNode {
    /// A node that an earlier release drained has no record, so its plan stands in.
    fn recorded_or_planned_guest_outcome(&self) -> Option<GuestOutcome> {
        let plan = self.plan.as_ref().filter(|_| self.work_began_at.is_some() && !self.cases.is_empty());
        self.guest_outcome.clone().or_else(|| {
            let downtime = plan?.downtime.clone();
            Some(GuestOutcome { downtime, ..GuestOutcome::default() })
        })
    }
}
