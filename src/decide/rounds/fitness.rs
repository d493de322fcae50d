//! What one node's software says for or against the work of a round.

use pitlane_model::observed::software::{CEPH, PROXMOX, Packages, Software, Upgrade, upstream};
use pitlane_model::round::{Reboot, RoundFile, RoundPlan, Work, WorkResult};
use pitlane_model::words::list;

use crate::view::View;

/// Proxmox's own `pveupgrade` has the same limit.
const LISTS_AGE_MAX: u64 = 3 * 24 * 3600;
/// Packages that a message names; the rest is counted.
const NAMED_MAX: usize = 3;

/// What this round would install on the node.
pub fn upgrade<'s>(file: &RoundFile, software: &'s Software) -> Option<&'s Upgrade> {
    software.upgrade.as_ref().filter(|_| file.work == Work::Upgrade)
}

/// Why the round would reboot the node, if it would.
pub fn reboot(file: &RoundFile, software: &Software, view: &View) -> Option<String> {
    let due = software
        .reboot_due_with(upgrade(file, software).map_or(&Packages::new(), |upgrade| &upgrade.installs));
    let due = due.or_else(|| old_osds(software, view));
    match file.reboot() {
        Reboot::Never => None,
        Reboot::IfNeeded => due,
        Reboot::Always => due.or_else(|| Some("as asked".to_owned())),
    }
}

/// The node's OSDs run another version than is installed.
pub fn old_osds(software: &Software, view: &View) -> Option<String> {
    let host = view.host(&software.node.as_deref()?.into()).ok()??;
    let installed = upstream(software.packages.get(CEPH)?);
    let mut running = view
        .ceph()
        .ok()?
        .osds_of(host)
        .filter(|(_, osd)| osd.up)
        .filter_map(|(_, osd)| osd.version.as_deref());
    running.any(|version| upstream(version) != installed).then(|| format!("Ceph {installed}"))
}

/// `done`: what an earlier case of this round did there.
pub fn has_work(file: &RoundFile, software: &Software, done: &WorkResult, view: &View) -> bool {
    (file.work == Work::Script && !done.job_done)
        || upgrade(file, software).is_some_and(|upgrade| !upgrade.is_empty())
        || (reboot(file, software, view).is_some() && done.rebooted_at.is_none())
}

/// Why the work must not begin on it.
pub fn refusals(file: &RoundFile, software: &Software) -> Vec<String> {
    if software.upgrade.is_none() {
        return vec!["other work runs on it".to_owned()];
    }
    if !software.broken.is_empty() {
        return vec![format!(
            "half installed: {}; run dpkg --configure -a",
            some_of(software.broken.iter().cloned())
        )];
    }
    let missing = file.script.iter().filter(|name| !software.scripts.contains_key(*name));
    let mut all: Vec<String> = missing
        .map(|name| format!("it has no script {name} that only root can write (docs/ROUNDS-ACCESS.md)"))
        .collect();
    let Some(upgrade) = upgrade(file, software) else { return all };
    all.extend(upgrade.refusal.iter().chain(&software.repository_problems).cloned());
    if software.lists_age.is_none_or(|age| age > LISTS_AGE_MAX) {
        all.push("its lists of packages were not fetched in the last 3 days; run apt-get update".to_owned());
    }
    for (product, package) in [("Proxmox", PROXMOX), ("Ceph", CEPH)] {
        let major = |version: &String| upstream(version).split('.').next().unwrap_or_default().to_owned();
        if let Some((from, to)) =
            software.packages.get(package).map(major).zip(software.upgraded(package).map(major))
            && from != to
        {
            all.push(format!(
                "{product} would go from {from} to {to}; follow Proxmox's guide for that upgrade by hand"
            ));
        }
    }
    all
}

pub fn warnings(file: &RoundFile, software: &Software, reboots: bool) -> Vec<String> {
    let mut all = Vec::new();
    if let Some(kernel) = &software.pinned_kernel {
        all.push(format!("kernel {kernel} is pinned, so no other one boots"));
    }
    if file.work == Work::Upgrade && !software.held.is_empty() {
        all.push(format!("held packages stay behind: {}", some_of(software.held.iter().cloned())));
    }
    if reboots {
        let rules = [
            (software.next_kernel.is_none(), "it is unknown which kernel boots next".to_owned()),
            (
                !software.dkms.is_empty(),
                format!("DKMS modules may not fit a new kernel: {}", list(&software.dkms)),
            ),
            (
                !software.names_pinned,
                "names of network cards are not pinned, and may change with a kernel".to_owned(),
            ),
        ];
        all.extend(rules.into_iter().filter(|(applies, _)| *applies).map(|(_, text)| text));
    }
    all
}

pub fn other_script(file: &RoundFile, plan: &RoundPlan, software: &Software) -> Option<String> {
    let (name, hash) = software.scripts.get_key_value(file.script.as_ref()?)?;
    (plan.script.as_ref() != Some(hash)).then(|| format!("its script {name} differs from that of the plan"))
}

/// If the node would not end with the plan's packages: the plan that fits it, and the differences in words.
pub fn other_packages(
    file: &RoundFile,
    plan: &RoundPlan,
    software: &Software,
) -> Option<(RoundPlan, String)> {
    let upgrade = upgrade(file, software)?;
    let names = plan
        .packages
        .keys()
        .filter(|name| !software.held.contains(*name) && !upgrade.removals.contains(*name));
    let ends_with = names
        .chain(upgrade.installs.keys())
        .filter_map(|name| Some((name.clone(), software.upgraded(name)?.clone())));
    let other: Packages =
        ends_with.filter(|(name, version)| plan.packages.get(name) != Some(version)).collect();
    let removals: Vec<String> = upgrade.removals.difference(&plan.removals).cloned().collect();
    if other.is_empty() && removals.is_empty() {
        return None;
    }
    let versions = other.iter().map(|(name, version)| match plan.packages.get(name) {
        Some(planned) => format!("{name} {version} instead of {planned}"),
        None => format!("{name} {version}"),
    });
    let words = some_of(removals.iter().map(|name| format!("{name} removed")).chain(versions));
    let mut fitting = plan.clone();
    fitting.packages.extend(other);
    fitting.removals.extend(removals);
    Some((fitting, words))
}

fn some_of(all: impl Iterator<Item = String>) -> String {
    let all: Vec<String> = all.collect();
    let more = (all.len() > NAMED_MAX).then(|| format!("{} more", all.len() - NAMED_MAX));
    list(all.into_iter().take(NAMED_MAX).chain(more))
}
