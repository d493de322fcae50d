//! Checks a node's software for a round: what there is to do, and what forbids the work or deserves a warning.

use pitlane_model::case::rounds::WorkResult;
use pitlane_model::observed::kept_back::KeptBackReason;
use pitlane_model::observed::software::{
    CEPH_PACKAGE, NodeSoftware, PROXMOX_PACKAGE, PackageVersions, PendingUpgrade, upstream_version,
};
use pitlane_model::rounds::RoundPlan;
use pitlane_model::rules::rounds::{RebootMode, RoundFile, RoundWork};
use pitlane_model::text::words::format_list;

use super::dkms_modules::reason_to_refuse_planned_reboot;
use super::warnings::RoundWarning;
use crate::rules::consent::UpdateWarning;
use crate::view::{DecisionView, Reading};

/// The maximum age of apt's package lists, in seconds. Proxmox's `pveupgrade` has the same limit. It does not apply
/// to a round that refreshes the lists itself.
const MAX_PACKAGE_LIST_AGE: u64 = 3 * 24 * 3600;
/// The number of packages that a message names; the rest are only counted.
const MAX_PACKAGES_NAMED: usize = 3;

/// What this round would install on the node.
pub(crate) fn pending_upgrade<'s>(file: &RoundFile, software: &'s NodeSoftware) -> Option<&'s PendingUpgrade> {
    software.upgrade.as_ref().filter(|_| file.work == RoundWork::Upgrade)
}

/// Returns why the round would reboot the node, or `None` if it would not.
pub(crate) fn reboot_reason(file: &RoundFile, software: &NodeSoftware, view: &DecisionView) -> Option<String> {
    let due = software.reboot_reason_after_installing(
        pending_upgrade(file, software).map_or(&PackageVersions::new(), |upgrade| &upgrade.installs),
    );
    let due = due.or_else(|| outdated_osds_reason(software, view));
    match file.reboot_mode() {
        RebootMode::Never => None,
        RebootMode::IfNeeded => due,
        RebootMode::Always => due.or_else(|| Some("as asked".to_owned())),
    }
}

/// Returns a reboot reason if the node's OSDs run another Ceph version than the installed one.
pub(crate) fn outdated_osds_reason(software: &NodeSoftware, view: &DecisionView) -> Option<String> {
    let host = view
        .crush_host(&software.node.as_deref()?.into())
        .if_known("no reboot on a guess; the next round finds the old OSDs")??;
    let installed = upstream_version(software.packages.get(CEPH_PACKAGE)?);
    let mut running = view
        .ceph_status()
        .if_known("no reboot on a guess; the next round finds the old OSDs")?
        .osds_on_host(host)
        .filter(|(_, osd)| osd.up)
        .filter_map(|(_, osd)| osd.version.as_deref());
    running.any(|version| upstream_version(version) != installed).then(|| format!("Ceph {installed}"))
}

/// Whether the round has anything left to do on the node. `earlier_result` is what an earlier case of this round
/// already did there.
pub(super) fn has_work_on_node(
    file: &RoundFile,
    software: &NodeSoftware,
    earlier_result: &WorkResult,
    view: &DecisionView,
) -> bool {
    (file.work == RoundWork::Script && !earlier_result.job_done)
        || pending_upgrade(file, software).is_some_and(|upgrade| !upgrade.is_empty())
        || (reboot_reason(file, software, view).is_some() && earlier_result.rebooted_at.is_none())
}

/// Returns the reasons why the work must not begin on the node.
pub(crate) fn reasons_to_refuse_work(file: &RoundFile, software: &NodeSoftware) -> Vec<String> {
    // The node reports no pending upgrade while one of its jobs is running.
    if software.upgrade.is_none() {
        return vec!["other work runs on it".to_owned()];
    }
    if !software.broken.is_empty() {
        return vec![format!(
            "half installed: {}; run dpkg --configure -a",
            abbreviated_list(software.broken.iter().cloned())
        )];
    }

    let missing = file.script.iter().filter(|name| !software.scripts.contains_key(*name));
    let mut all: Vec<String> = missing
        .map(|name| {
            format!("it has no script {name} that only root can write (docs/reference/permissions.md#the-keys-for-updates-and-restores)")
        })
        .collect();
    all.extend(reason_to_refuse_planned_reboot(file, software));

    let Some(upgrade) = pending_upgrade(file, software) else { return all };
    all.extend(upgrade.refusal.iter().chain(&software.repository_problems).cloned());
    if !file.refresh && software.lists_age.is_none_or(|age| age > MAX_PACKAGE_LIST_AGE) {
        all.push("its lists of packages were not fetched in the last 3 days; run apt-get update".to_owned());
    }

    for (product, package) in [("Proxmox", PROXMOX_PACKAGE), ("Ceph", CEPH_PACKAGE)] {
        let major = |version: &String| upstream_version(version).split('.').next().unwrap_or_default().to_owned();
        if let Some((from, to)) =
            software.packages.get(package).map(major).zip(software.version_after_upgrade(package).map(major))
            && from != to
        {
            all.push(format!(
                "{product} would go from {from} to {to}; follow Proxmox's guide for that upgrade by hand"
            ));
        }
    }

    all
}

pub(super) fn software_warnings(file: &RoundFile, software: &NodeSoftware, will_reboot: bool) -> Vec<RoundWarning> {
    let mut all = Vec::new();
    let mut warn = |warning, text| all.push(RoundWarning::new(warning, text));

    if let Some(kernel) = &software.pinned_kernel {
        warn(UpdateWarning::PinnedKernel, format!("kernel {kernel} is pinned, so no other one boots"));
    }
    if let Some(upgrade) = pending_upgrade(file, software) {
        for text in upgrade.kept_back.describe_by_reason() {
            warn(UpdateWarning::PackagesStayBehind, text);
        }
    }

    if will_reboot && software.next_kernel.is_none() {
        warn(UpdateWarning::NextKernelUnknown, "it is unknown which kernel boots next".to_owned());
    }
    all
}

pub(crate) fn describe_script_mismatch(file: &RoundFile, plan: &RoundPlan, software: &NodeSoftware) -> Option<String> {
    let (name, hash) = software.scripts.get_key_value(file.script.as_ref()?)?;
    (plan.script.as_ref() != Some(hash)).then(|| format!("its script {name} differs from that of the plan"))
}

/// If the node would end up with other packages than planned, returns an adjusted plan and a description of the
/// differences.
pub(crate) fn adjusted_plan_and_package_differences(
    file: &RoundFile,
    plan: &RoundPlan,
    software: &NodeSoftware,
) -> Option<(RoundPlan, String)> {
    let upgrade = pending_upgrade(file, software)?;
    let names = plan.packages.keys().filter(|name| !software.held.contains(*name) && !upgrade.removals.contains(*name));
    let ends_with = names
        .filter(|name| upgrade.kept_back_reason(name) != Some(KeptBackReason::Phasing))
        .chain(upgrade.installs.keys())
        .filter_map(|name| Some((name.clone(), software.version_after_upgrade(name)?.clone())));
    let other: PackageVersions = ends_with.filter(|(name, version)| plan.packages.get(name) != Some(version)).collect();
    let removals: Vec<String> = upgrade.removals.difference(&plan.removals).cloned().collect();
    if other.is_empty() && removals.is_empty() {
        return None;
    }

    let versions = other.iter().map(|(name, version)| match plan.packages.get(name) {
        Some(planned) if upgrade.kept_back_reason(name).is_some() => {
            format!("{name} {version} instead of {planned} (kept back by apt)")
        }
        Some(planned) => format!("{name} {version} instead of {planned}"),
        None => format!("{name} {version}"),
    });
    let differences = abbreviated_list(removals.iter().map(|name| format!("{name} removed")).chain(versions));

    let mut fitting = plan.clone();
    fitting.packages.extend(other);
    fitting.removals.extend(removals);
    Some((fitting, differences))
}

fn abbreviated_list(items: impl Iterator<Item = String>) -> String {
    let items: Vec<String> = items.collect();
    let more = (items.len() > MAX_PACKAGES_NAMED).then(|| format!("{} more", items.len() - MAX_PACKAGES_NAMED));
    format_list(items.into_iter().take(MAX_PACKAGES_NAMED).chain(more))
}
