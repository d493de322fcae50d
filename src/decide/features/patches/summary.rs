//! Reduces a reading of a node's software to its summary and its pending packages.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::debian_version::compare_debian_versions;
use pitlane_model::observed::software::{
    CEPH_PACKAGE, NodeSoftware, PROXMOX_PACKAGE, PackageVersions, PendingUpgrade, kernel_release, upstream_version,
};
use pitlane_model::patches::{ListedPackages, PatchSource, PendingPackage, RebootDue, SoftwareSummary};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_list;
use pitlane_model::time::{Time, age_at};

use crate::view::ConversionResult;

/// Times are computed from ages that the node reports, so two readings of one event differ by some seconds.
const SAME_EVENT_WITHIN: Duration = Duration::from_secs(120);
/// The summary is loaded in every turn, so a node with many broken repositories must not inflate it.
const PROBLEMS_MAX: usize = 5;

pub(super) fn summarize_helper_reading(
    software: &NodeSoftware,
    upgrade: &PendingUpgrade,
    previous: Option<&SoftwareSummary>,
    at: Time,
) -> SoftwareSummary {
    let time_of_age =
        |secs: u64| Time::from_second(at.as_second().checked_sub(i64::try_from(secs).into_option()?)?).into_option();
    let lists_fetched_at = software.lists_age.and_then(time_of_age).map(|fetched| {
        let is_same = |known: &Time| age_at(fetched, *known).max(age_at(*known, fetched)) <= SAME_EVENT_WITHIN;
        previous.and_then(|previous| previous.lists_fetched_at).filter(is_same).unwrap_or(fetched)
    });
    // A second kernel does not make an overdue reboot younger, so only a boot resets the time.
    let same_boot = previous.filter(|previous| previous.boot_id.as_ref() == Some(&software.boot_id));
    let since = due_since(same_boot).or(software.reboot_due_age.and_then(time_of_age)).unwrap_or(at);
    let broken = (!software.broken.is_empty())
        .then(|| format!("half installed: {}; run dpkg --configure -a", format_list(&software.broken)));
    // A failed simulation lists no packages. With packages, the refusal is only about installing them.
    let unsimulated = upgrade.refusal.clone().filter(|_| upgrade.is_empty() && broken.is_none());
    let problems = broken.iter().chain(&unsimulated).chain(&software.repository_problems);
    SoftwareSummary {
        source: PatchSource::Helper,
        pending: upgrade.installs.len() + upgrade.removals.len(),
        security: upgrade.security.as_ref().map(BTreeSet::len),
        held: software.held.clone(),
        kept_back: upgrade.kept_back.clone(),
        lists_fetched_at,
        reboot_due: software.reboot_reason().map(|reason| RebootDue { reason, since }),
        boot_id: Some(software.boot_id.clone()),
        kernel: software.kernel.clone(),
        next_kernel: software.next_kernel.clone(),
        pinned_kernel: software.pinned_kernel.clone(),
        proxmox: version_of(&software.packages, PROXMOX_PACKAGE),
        ceph: version_of(&software.packages, CEPH_PACKAGE),
        problems: problems.take(PROBLEMS_MAX).map(|problem| join_into_one_line(problem)).collect(),
    }
}

pub(super) fn list_pending_packages(software: &NodeSoftware, upgrade: &PendingUpgrade) -> Vec<PendingPackage> {
    let security = upgrade.security.as_ref();
    let installs = upgrade.installs.iter().map(|(name, version)| (name, Some(version.clone())));
    let changes = installs.chain(upgrade.removals.iter().map(|name| (name, None)));
    changes
        .map(|(name, candidate)| PendingPackage {
            name: name.clone(),
            installed: software.packages.get(name).cloned(),
            candidate,
            security: security.map(|names| names.contains(name)),
        })
        .collect()
}

pub(super) fn summarize_api_reading(
    listed: &ListedPackages,
    pending: usize,
    previous: Option<&SoftwareSummary>,
    at: Time,
) -> SoftwareSummary {
    let kernels = listed.installed.keys().filter_map(|name| kernel_release(name));
    let newest = kernels.max_by(|left, right| compare_debian_versions(left, right));
    let newer = newest.filter(|release| compare_debian_versions(release, &listed.kernel).is_gt());
    let since = due_since(previous.filter(|previous| previous.kernel == listed.kernel)).unwrap_or(at);
    SoftwareSummary {
        source: PatchSource::ProxmoxApi,
        pending,
        // No call of the API shows a pin.
        reboot_due: newer
            .map(|release| RebootDue { reason: format!("kernel {release}, unless an older one is pinned"), since }),
        kernel: listed.kernel.clone(),
        proxmox: version_of(&listed.installed, PROXMOX_PACKAGE),
        ceph: version_of(&listed.installed, "ceph").or_else(|| version_of(&listed.installed, CEPH_PACKAGE)),
        ..SoftwareSummary::default()
    }
}

pub(super) fn list_newer_candidates(listed: &ListedPackages) -> Vec<PendingPackage> {
    let to_pending = |(name, installed): (&String, &String)| {
        let candidate = listed.candidates.get(name).filter(|new| compare_debian_versions(new, installed).is_gt())?;
        let installed = Some(installed.clone());
        let candidate = Some(candidate.clone());
        Some(PendingPackage { name: name.clone(), installed, candidate, security: None })
    };
    listed.installed.iter().filter_map(to_pending).collect()
}

fn due_since(summary: Option<&SoftwareSummary>) -> Option<Time> {
    Some(summary?.reboot_due.as_ref()?.since)
}

fn version_of(packages: &PackageVersions, name: &str) -> Option<String> {
    packages.get(name).map(|version| upstream_version(version).to_owned())
}
