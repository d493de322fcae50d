//! Reads the answer of `crash ls-new`.

use pitlane_model::observed::finished_nodes::CephCrash;
use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::time::Time;
use serde::Deserialize;

/// Ceph requires only the ID and the time of a report.
#[derive(Debug, Deserialize)]
pub(super) struct RawCrashReport {
    crash_id: String,
    timestamp: Time,
    #[serde(default)]
    entity_name: String,
    #[serde(default)]
    utsname_hostname: String,
    /// Set if a module of the manager has raised an exception, which the daemon survives.
    mgr_module: Option<String>,
}

pub(super) fn list_crashes_of_daemons(reports: Vec<RawCrashReport>) -> Vec<CephCrash> {
    let of_daemons = reports.into_iter().filter(|report| report.mgr_module.is_none());
    let convert = |report: RawCrashReport| CephCrash {
        id: sanitize_name(&report.crash_id),
        daemon: sanitize_name(&report.entity_name),
        host: report.utsname_hostname.split('.').next().unwrap_or_default().to_owned(),
        at: report.timestamp,
    };
    of_daemons.map(convert).collect()
}
