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

#[cfg(test)]
mod tests {
    use super::*;

    /// The answer of Ceph 18.2.7 after an OSD got SIGSEGV. The name of the kernel is replaced by a plain one.
    const RECORDING: &str = include_str!("../../../tests/data/ceph-crash-ls-new.json");

    #[test]
    fn a_real_report_names_its_daemon_host_and_time() {
        let crashes = list_crashes_of_daemons(serde_json::from_str(RECORDING).expect("Ceph's answer"));
        let [crash] = crashes.as_slice() else { panic!("{crashes:?}") };
        assert_eq!(crash.id, "2027-01-08T14:50:50.698894Z_aad059a7-a9ad-47dd-b4f3-523ec98bf2b0");
        assert_eq!((crash.daemon.as_str(), crash.host.as_str()), ("osd.0", "pve1"));
        assert_eq!(crash.at.to_string(), "2027-01-08T14:50:50.698894Z");
    }
}
