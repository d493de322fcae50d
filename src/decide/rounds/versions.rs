//! A round allows the versions of Proxmox and Ceph that it found and those that it brings, and no other. It never makes Ceph run
//! three: then no node could leave, not even a sick one.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::software::{CEPH, PROXMOX, Software, upstream};
use pitlane_model::round::{Round, RoundFile, RoundNode, RoundPlan, Work};
use pitlane_model::wait::Wait;
use pitlane_model::words::list;

use super::fitness;
use crate::view::View;

/// `Proxmox 9.2.11` or `Ceph 19.2.3` → a place where it runs. Proxmox's are known only where a node is judged in this turn.
pub fn running(view: &View) -> Result<BTreeMap<String, String>, Wait> {
    let machines = view.seen.surveys.values().flat_map(|survey| &survey.machines);
    let proxmox = machines.filter_map(|(node, machine)| {
        let version = Some(upstream(&machine.any_age()?.version)).filter(|version| !version.is_empty())?;
        Some((format!("Proxmox {version}"), node.to_string()))
    });
    let hosts = of_osds(view)?;
    let ceph = hosts.iter().flat_map(|(host, versions)| {
        versions.iter().map(|version| (format!("Ceph {version}"), (*host).to_owned()))
    });
    Ok(proxmox.chain(ceph).collect())
}

/// Why the versions speak against the work on this node.
pub fn third(
    round: &Round,
    plan: &RoundPlan,
    node: &NodeName,
    software: &Software,
    view: &View,
) -> Result<Option<String>, Wait> {
    let mut known = plan.versions.clone();
    for packages in round.nodes.iter().map(|done| &done.result.installed).chain([&plan.packages]) {
        known.extend(named(|package| packages.get(package)));
    }
    let foreign = running(view)?.into_iter().find(|(version, _)| !known.contains(version));
    // What a script installs is unknown.
    match foreign.filter(|_| round.file.work != Work::Script) {
        Some((version, place)) => {
            Ok(Some(format!("{place} runs {version}, which the round neither found nor brings")))
        }
        None => three_of_ceph(&round.file, [(node, software)], view),
    }
}

/// The versions of Proxmox and Ceph among some packages.
pub fn named<'p>(version_of: impl Fn(&str) -> Option<&'p String>) -> Vec<String> {
    let products = [("Proxmox", PROXMOX), ("Ceph", CEPH)].into_iter();
    products
        .filter_map(|(product, package)| Some(format!("{product} {}", upstream(version_of(package)?))))
        .collect()
}

/// Would the OSDs run three versions at some time, if these nodes are worked on in this order?
pub fn three_of_ceph<'a>(
    file: &RoundFile,
    nodes: impl IntoIterator<Item = (&'a NodeName, &'a Software)>,
    view: &View<'a>,
) -> Result<Option<String>, Wait> {
    let mut hosts = of_osds(view)?;
    for (node, software) in
        nodes.into_iter().filter(|(_, software)| fitness::reboot(file, software, view).is_some())
    {
        let version =
            if file.work == Work::Upgrade { software.upgraded(CEPH) } else { software.packages.get(CEPH) };
        let Some((host, version)) = view.one_host(node)?.zip(version) else { continue };
        hosts.insert(host.as_str(), [upstream(version)].into());
        let all: BTreeSet<_> = hosts.values().flatten().collect();
        if all.len() > 2 {
            return Ok(Some(format!(
                "after {node}, Ceph would run {}; bring it to one version first",
                list(all)
            )));
        }
    }
    Ok(None)
}

/// The nodes whose QEMU is at least the plan's. None if the plan does not change it.
pub fn with_new_hypervisor(round: &Round) -> BTreeSet<NodeName> {
    let Some(planned) = round.approved.as_ref().map(|approved| &approved.plan.packages) else {
        return BTreeSet::new();
    };
    let numbers = |version: &str| -> Vec<u64> {
        version.split(|c: char| !c.is_ascii_digit()).flat_map(str::parse).collect()
    };
    let is_new = |entry: &&RoundNode| {
        let compared = entry
            .result
            .hypervisor
            .iter()
            .filter_map(|(name, own)| Some(numbers(own) >= numbers(planned.get(name)?)));
        compared.min() == Some(true)
    };
    round.nodes.iter().filter(is_new).map(|entry| entry.node.clone()).collect()
}

/// Host → what its OSDs run.
fn of_osds<'a>(view: &View<'a>) -> Result<BTreeMap<&'a str, BTreeSet<&'a str>>, Wait> {
    let mut hosts: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    if view.has_ceph() {
        for osd in view.ceph()?.osds.values().filter(|osd| osd.up) {
            hosts.entry(osd.host.as_str()).or_default().extend(osd.version.as_deref().map(upstream));
        }
    }
    Ok(hosts)
}
