//! Reduces a reading of a node's software to its summary and its pending packages.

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
    // A second kernel does not make an overdue reboot younger, so only a boot resets the time.
    let same_boot = previous.filter(|previous| previous.boot_id.as_ref() == Some(&software.boot_id));
    let reported_since = software.reboot_due_age.and_then(|secs| time_of_age(secs, at));
    let since = due_since(same_boot).or(reported_since).unwrap_or(at);

    SoftwareSummary {
        source: PatchSource::Helper,
        pending: upgrade.installs.len() + upgrade.removals.len(),
        security: Some(upgrade.security.len()),
        held: software.held.clone(),
        kept_back: Some(upgrade.kept_back.clone()),
        lists_fetched_at: time_of_last_fetch(software, previous, at),
        reboot_due: software.reboot_reason().map(|reason| RebootDue { reason, since }),
        boot_id: Some(software.boot_id.clone()),
        kernel: software.kernel.clone(),
        next_kernel: software.next_kernel.clone(),
        pinned_kernel: software.pinned_kernel.clone(),
        proxmox: version_of(&software.packages, PROXMOX_PACKAGE),
        ceph: version_of(&software.packages, CEPH_PACKAGE),
        problems: list_problems(software, upgrade),
    }
}

/// When the package lists were fetched. The previous summary's time stays if it is that of the same fetch.
fn time_of_last_fetch(software: &NodeSoftware, previous: Option<&SoftwareSummary>, at: Time) -> Option<Time> {
    let fetched = time_of_age(software.lists_age?, at)?;
    let Some(known) = previous.and_then(|previous| previous.lists_fetched_at) else { return Some(fetched) };

    let difference = age_at(fetched, known).max(age_at(known, fetched));
    Some(if difference <= SAME_EVENT_WITHIN { known } else { fetched })
}

/// The time of an event that was `age_secs` old in a reading from `at`.
pub(super) fn time_of_age(age_secs: u64, at: Time) -> Option<Time> {
    let age_secs = i64::try_from(age_secs).into_option()?;
    Time::from_second(at.as_second().checked_sub(age_secs)?).into_option()
}

fn list_problems(software: &NodeSoftware, upgrade: &PendingUpgrade) -> Vec<String> {
    let package_problem = if !software.broken.is_empty() {
        Some(format!("half installed: {}; run dpkg --configure -a", format_list(&software.broken)))
    } else if upgrade.is_empty() {
        // A failed simulation lists no packages. With packages, the refusal is only about installing them.
        upgrade.refusal.clone()
    } else {
        None
    };

    let problems = package_problem.iter().chain(&software.repository_problems);
    problems.take(PROBLEMS_MAX).map(|problem| join_into_one_line(problem)).collect()
}

pub(super) fn list_pending_packages(software: &NodeSoftware, upgrade: &PendingUpgrade) -> Vec<PendingPackage> {
    let installs = upgrade.installs.iter().map(|(name, version)| (name, Some(version.clone())));
    let changes = installs.chain(upgrade.removals.iter().map(|name| (name, None)));
    changes
        .map(|(name, candidate)| PendingPackage {
            name: name.clone(),
            installed: software.packages.get(name).cloned(),
            candidate,
            security: Some(upgrade.security.contains(name)),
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
