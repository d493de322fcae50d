//! Judges by another cluster's records whether it has run some packages and kernels for long enough.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{PackageVersions, kernel_release};
use pitlane_model::patches::{NodePackages, PastVersionRun, PatchSource, VersionRun};
use pitlane_model::rounds::{PrecedentEvidence, PrecedentOutlook};
use pitlane_model::time::{Period, Time, time_after};
use pitlane_model::wait::PrecedentObstacle;

/// What the other cluster must have run.
#[derive(Default)]
pub(super) struct Demands {
    /// Only the nodes that have such a package, or are about to get it, must have run it.
    pub packages: PackageVersions,
    /// Every node must have booted these releases.
    pub kernels: BTreeSet<String>,
}

#[derive(Debug, Default)]
pub(super) struct Judgement {
    /// `None` if the demands are met.
    pub obstacle: Option<PrecedentObstacle>,
    /// `None` if nothing has to run there.
    pub outlook: Option<PrecedentOutlook>,
    /// The packages that no node of the other cluster has.
    pub lacking: Vec<String>,
}

/// How one node stands with one version.
#[derive(Clone, Copy)]
enum Standing {
    MetFrom(Time),
    NotRunning,
    Overtaken,
}

/// The standings of all nodes, by package name and version.
#[derive(Default)]
struct Tally<'a> {
    met_from: BTreeMap<String, Time>,
    not_running: BTreeSet<String>,
    lagging_nodes: BTreeSet<&'a NodeName>,
    overtaken: BTreeSet<String>,
}

pub(super) fn judge_precedent(
    demands: &Demands,
    duration: Period,
    evidence: &PrecedentEvidence,
    now: Time,
) -> Judgement {
    let without_end =
        |obstacle, lacking| Judgement { obstacle: Some(obstacle), outlook: Some(PrecedentOutlook::Unknown), lacking };
    let nodes = match list_current_nodes(evidence, now) {
        Ok(nodes) => nodes,
        Err(why) => return without_end(PrecedentObstacle::Unknown { why }, Vec::new()),
    };

    let mut tally = Tally::default();
    let mut lacking = Vec::new();
    for release in &demands.kernels {
        for node in &nodes {
            let standing = judge_version(release, node.kernel.as_ref(), &node.replaced_kernels, duration);
            tally.add_standing(&format!("kernel {release}"), &node.node, standing);
        }
    }

    for (name, version) in &demands.packages {
        if kernel_release(name).is_some_and(|release| demands.kernels.contains(release)) {
            continue;
        }
        let label = format!("{name} {version}");
        let mut is_anywhere = false;
        for node in nodes.iter().filter(|node| has_or_will_get_package(node, name)) {
            let replaced = node.replaced.get(name).map(Vec::as_slice).unwrap_or_default();
            tally.add_standing(
                &label,
                &node.node,
                judge_version(version, node.installed.get(name), replaced, duration),
            );
            is_anywhere = true;
        }
        lacking.extend((!is_anywhere).then(|| name.clone()));
    }

    if let Some(obstacle) = find_halted_round(demands, evidence).or_else(|| tally.find_obstacle_without_end()) {
        return without_end(obstacle, lacking);
    }
    let until = tally.met_from.values().copied().max();
    let packages = tally.met_from.into_iter().filter(|(_, from)| *from > now).map(|(label, _)| label).collect();
    let obstacle = until.filter(|until| *until > now).map(|until| PrecedentObstacle::Running { packages, until });
    Judgement { obstacle, outlook: until.map(PrecedentOutlook::MetFrom), lacking }
}

/// # Errors
/// Says which node's packages are unknown, and why.
fn list_current_nodes(evidence: &PrecedentEvidence, now: Time) -> Result<Vec<&NodePackages>, String> {
    if evidence.summary.is_empty() {
        return Err("its nodes were not read yet".to_owned());
    }
    let mut nodes = Vec::new();
    for (node, state) in &evidence.summary.nodes {
        let software = state.software.current_value(now).map_err(|why| format!("{node}: {why}"))?;
        if software.source != PatchSource::Helper {
            return Err("it has no hand.work_key".to_owned());
        }
        nodes.push(evidence.packages.get(node).ok_or_else(|| format!("{node}: not read yet"))?);
    }
    Ok(nodes)
}

fn has_or_will_get_package(node: &NodePackages, name: &str) -> bool {
    node.installed.contains_key(name) || node.pending.iter().any(|pending| pending.name == name)
}

/// A version that was replaced counts only if a newer one took its place. An older one means that it was rolled back.
fn judge_version(
    wanted: &str,
    current: Option<&VersionRun>,
    replaced: &[PastVersionRun],
    duration: Period,
) -> Standing {
    let Some(current) = current else { return Standing::NotRunning };
    if current.version == wanted {
        return current.since.map_or(Standing::NotRunning, |since| Standing::MetFrom(time_after(since, duration.0)));
    }
    if !compare_debian_versions(&current.version, wanted).is_gt() {
        return Standing::NotRunning;
    }
    let mut runs = replaced.iter().filter(|run| run.version == wanted);
    let completed = runs.find_map(|run| Some(time_after(run.since, duration.0)).filter(|met| *met <= run.until));
    completed.map_or(Standing::Overtaken, Standing::MetFrom)
}

fn find_halted_round(demands: &Demands, evidence: &PrecedentEvidence) -> Option<PrecedentObstacle> {
    let is_demanded = |(name, version): (&String, &String)| {
        demands.packages.get(name) == Some(version)
            || kernel_release(name).is_some_and(|release| demands.kernels.contains(release))
    };
    // A round without packages reboots, and may have halted over the very kernel.
    let is_about_them = |packages: &PackageVersions| {
        packages.iter().any(is_demanded) || (packages.is_empty() && !demands.kernels.is_empty())
    };
    let (round, _) = evidence.halted_rounds.iter().find(|(_, packages)| is_about_them(packages))?;
    Some(PrecedentObstacle::Halted { round: round.clone() })
}

impl<'a> Tally<'a> {
    fn add_standing(&mut self, label: &str, node: &'a NodeName, standing: Standing) {
        match standing {
            Standing::MetFrom(from) => {
                let latest = self.met_from.entry(label.to_owned()).or_insert(from);
                *latest = from.max(*latest);
            }
            Standing::NotRunning => {
                self.not_running.insert(label.to_owned());
                self.lagging_nodes.insert(node);
            }
            Standing::Overtaken => {
                self.overtaken.insert(label.to_owned());
            }
        }
    }

    fn find_obstacle_without_end(&self) -> Option<PrecedentObstacle> {
        if !self.overtaken.is_empty() {
            return Some(PrecedentObstacle::Overtaken { packages: self.overtaken.iter().cloned().collect() });
        }
        (!self.not_running.is_empty()).then(|| PrecedentObstacle::NotRunning {
            packages: self.not_running.iter().cloned().collect(),
            nodes: self.lagging_nodes.iter().map(|node| (*node).clone()).collect(),
        })
    }
}
