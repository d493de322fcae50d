//! Tracks since when a node has run each version, for the clusters that wait for this one.

use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::patches::{NodePackages, PastVersionRun, VersionRun};
use pitlane_model::time::{Period, Time, age_at};

/// How long a replaced version is remembered. A cluster whose mirror lags may still be about to install it.
const REPLACED_KEPT: Period = Period::hours(120 * 24);

/// `previous_at` is when the stored versions were last seen.
pub(super) fn record_running_versions(stored: &mut NodePackages, software: &NodeSoftware, previous_at: Time, at: Time) {
    let mut before = std::mem::take(&mut stored.installed);
    for (name, version) in &software.packages {
        let awaits_boot = software.new_microcode && name.ends_with("-microcode");
        let is_in_use = !awaits_boot && !software.broken.contains(name);
        let (mut run, ended) = continue_or_replace_run(before.remove(name), version, previous_at, at);
        // A version that is installed but not in use has no start time, so it does not count as tried.
        run.since = run.since.filter(|_| is_in_use);
        stored.installed.insert(name.clone(), run);
        if let Some(ended) = ended {
            stored.replaced.entry(name.clone()).or_default().push(ended);
        }
    }

    let (kernel, ended) = continue_or_replace_run(stored.kernel.take(), &software.kernel, previous_at, at);
    stored.kernel = Some(kernel);
    stored.replaced_kernels.extend(ended);

    for runs in stored.replaced.values_mut().chain([&mut stored.replaced_kernels]) {
        runs.retain(|run| age_at(at, run.until) <= REPLACED_KEPT.0);
    }
    stored.replaced.retain(|name, runs| !runs.is_empty() && software.packages.contains_key(name));
}

/// Returns the current run, and the one that it ends.
fn continue_or_replace_run(
    before: Option<VersionRun>,
    version: &str,
    previous_at: Time,
    at: Time,
) -> (VersionRun, Option<PastVersionRun>) {
    let run_since = |since| VersionRun { version: version.to_owned(), since: Some(since) };
    match before {
        Some(VersionRun { version: old, since: Some(since) }) if old == version => (run_since(since), None),
        Some(VersionRun { version: old, since: Some(since) }) => {
            (run_since(at), Some(PastVersionRun { version: old, since, until: previous_at }))
        }
        _ => (run_since(at), None),
    }
}
