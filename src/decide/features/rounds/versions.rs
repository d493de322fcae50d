//! A round allows only the Proxmox and Ceph versions that it found or that it installs. It never makes Ceph run three
//! versions at once, because then no node could be drained, not even a faulty one.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{CEPH_PACKAGE, NodeSoftware, PROXMOX_PACKAGE, upstream_version};
use pitlane_model::rounds::{Round, RoundNode, RoundPlan};
use pitlane_model::rules::rounds::{RoundFile, RoundWork};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::Wait;

use super::software_checks::reboot_reason;
use crate::view::{DecisionView, LastReading};

/// Maps each running version, such as `Proxmox 9.2.11` or `Ceph 19.2.3`, to one host that runs it. Proxmox versions are
/// known only in a turn that has a node survey.
pub(crate) fn example_host_by_running_version(view: &DecisionView) -> Result<BTreeMap<String, String>, Wait> {
    let machines = view.seen.surveys.values().flat_map(|survey| &survey.machines);
    let proxmox = machines.filter_map(|(node, machine)| {
        let version = Some(upstream_version(&machine.last_known("only versions that were seen are named")?.version))
            .filter(|version| !version.is_empty())?;
        Some((format!("Proxmox {version}"), node.to_string()))
    });
    let hosts = osd_versions_by_host(view)?;
    let ceph = hosts
        .iter()
        .flat_map(|(host, versions)| versions.iter().map(|version| (format!("Ceph {version}"), (*host).to_owned())));
    Ok(proxmox.chain(ceph).collect())
}

/// Returns why the running versions forbid the work on this node, if they do.
pub(crate) fn why_running_versions_forbid_work(
    round: &Round,
    plan: &RoundPlan,
    node: &NodeName,
    software: &NodeSoftware,
    view: &DecisionView,
) -> Result<Option<String>, Wait> {
    let mut known = plan.versions.clone();
    for packages in round.nodes.iter().map(|done| &done.result.installed).chain([&plan.packages]) {
        known.extend(proxmox_and_ceph_versions(|package| packages.get(package)));
    }
    let foreign = example_host_by_running_version(view)?.into_iter().find(|(version, _)| !known.contains(version));
    // A script may install any version, so the check is skipped for scripts.
    match foreign.filter(|_| round.file.work != RoundWork::Script) {
        Some((version, place)) => Ok(Some(format!("{place} runs {version}, which the round neither found nor brings"))),
        None => refusal_if_three_ceph_versions_coexist(&round.file, [(node, software)], view),
    }
}

/// Returns the Proxmox and Ceph versions among some packages.
pub(crate) fn proxmox_and_ceph_versions<'p>(version_of_package: impl Fn(&str) -> Option<&'p String>) -> Vec<String> {
    let products = [("Proxmox", PROXMOX_PACKAGE), ("Ceph", CEPH_PACKAGE)].into_iter();
    products
        .filter_map(|(product, package)| Some(format!("{product} {}", upstream_version(version_of_package(package)?))))
        .collect()
}

/// Returns a refusal if the OSDs would ever run three versions while these nodes are updated in this order.
pub(crate) fn refusal_if_three_ceph_versions_coexist<'a>(
    file: &RoundFile,
    nodes: impl IntoIterator<Item = (&'a NodeName, &'a NodeSoftware)>,
    view: &DecisionView<'a>,
) -> Result<Option<String>, Wait> {
    let mut hosts = osd_versions_by_host(view)?;
    for (node, software) in nodes.into_iter().filter(|(_, software)| reboot_reason(file, software, view).is_some()) {
        let version = if file.work == RoundWork::Upgrade {
            software.version_after_upgrade(CEPH_PACKAGE)
        } else {
            software.packages.get(CEPH_PACKAGE)
        };
        let Some((host, version)) = view.crush_host_unless_split(node)?.zip(version) else { continue };
        hosts.insert(host.as_str(), [upstream_version(version)].into());
        let all: BTreeSet<_> = hosts.values().flatten().collect();
        if all.len() > 2 {
            return Ok(Some(format!(
                "after {node}, Ceph would run {}; bring it to one version first",
                format_list(all)
            )));
        }
    }
    Ok(None)
}

/// Returns the nodes whose QEMU is at least the planned version. The set is empty if the plan does not change QEMU.
pub(crate) fn nodes_with_new_hypervisor(round: &Round) -> BTreeSet<NodeName> {
    let Some(planned) = round.plan.approved_plan().map(|approved| &approved.plan.packages) else {
        return BTreeSet::new();
    };
    let is_new = |entry: &&RoundNode| {
        let compared = entry
            .result
            .hypervisor
            .iter()
            .filter_map(|(name, own)| Some(compare_debian_versions(own, planned.get(name)?).is_ge()));
        compared.min() == Some(true)
    };
    round.nodes.iter().filter(is_new).map(|entry| entry.node.clone()).collect()
}

fn osd_versions_by_host<'a>(view: &DecisionView<'a>) -> Result<BTreeMap<&'a str, BTreeSet<&'a str>>, Wait> {
    let mut hosts: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    if view.has_ceph() {
        for osd in view.ceph_status()?.osds.values().filter(|osd| osd.up) {
            hosts.entry(osd.host.as_str()).or_default().extend(osd.version.as_deref().map(upstream_version));
        }
    }
    Ok(hosts)
}
