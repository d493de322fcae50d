//! Facts that are kept between observations: when noout appeared on a host, and where the daemons run that are not
//! named after their host.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::HostName;
use pitlane_model::observed::CephView;
use pitlane_model::time::{Time, age_at};

use super::wire::{
    FsDumpResponse, MgrDumpResponse, QuorumStatusResponse, RawDaemon, RawDaemonMetadata, RawOsdMetadata,
};
use crate::ceph::hosts::short_host_name;

/// A new noout flag counts as just set only if the previous observation is at most this old. After a longer gap, the
/// time at which it was set is unknown. Idle turns observe once a minute.
const MAX_OBSERVATION_GAP: Duration = Duration::from_secs(300);

/// Tracks when noout appeared on each host, which Ceph does not record.
#[derive(Default)]
pub(crate) struct NooutTracker {
    last_observed_at: Option<Time>,
    /// When noout appeared on each host. The time is `None` if the flag was set while pitlane was not observing.
    since: BTreeMap<HostName, Option<Time>>,
}

impl NooutTracker {
    /// Compares this observation with the previous one, and fills in `view.noout_since`.
    pub(crate) fn update_noout_times(&mut self, view: &mut CephView, observed_at: Time) {
        let watched = self
            .last_observed_at
            .is_some_and(|before| before <= observed_at && age_at(observed_at, before) <= MAX_OBSERVATION_GAP);
        let marked: BTreeSet<&HostName> = view.host_flags.keys().filter(|host| view.has_noout(host)).collect();
        self.since.retain(|host, _| marked.contains(host));
        for host in marked {
            self.since.entry(host.clone()).or_insert(watched.then_some(observed_at));
        }
        self.last_observed_at = Some(observed_at);
        view.noout_since = self.since.iter().filter_map(|(host, since)| Some((host.clone(), (*since)?))).collect();
    }
}

/// Returns the daemons whose name matches no machine with OSDs, grouped by kind. Each comes with its address, if Ceph's
/// map of those daemons lists one.
pub(crate) fn unlocated_daemon_addresses_by_kind(
    quorum: &QuorumStatusResponse,
    mgrs: &MgrDumpResponse,
    filesystems: Option<&FsDumpResponse>,
    osds: &[RawOsdMetadata],
) -> BTreeMap<&'static str, BTreeMap<String, Option<String>>> {
    let machines: BTreeSet<&str> = osds.iter().filter_map(|osd| osd.hostname.as_deref()).map(short_host_name).collect();
    let unlocated = |names: Vec<(&str, Option<String>)>| -> BTreeMap<String, Option<String>> {
        let own = names.into_iter().filter(|(name, _)| !name.is_empty() && !machines.contains(name));
        own.map(|(name, address)| (name.to_owned(), address)).collect()
    };
    let plain = |named: &[RawDaemon]| -> Vec<(String, Option<String>)> {
        named.iter().map(|one| (one.name.clone(), None)).collect()
    };
    let monitors = quorum.monmap.mons.iter().map(|mon| (mon.name.as_str(), mon.ip_address())).collect();
    let standbys = plain(&mgrs.standbys);
    let managers = [(mgrs.active_name.as_str(), None)].into_iter();
    let managers = managers.chain(standbys.iter().map(|(name, _)| (name.as_str(), None))).collect();
    let servers = filesystems.map(FsDumpResponse::mds_names).unwrap_or_default();
    let servers = servers.into_iter().map(|name| (name, None)).collect();
    [("mon", unlocated(monitors)), ("mgr", unlocated(managers)), ("mds", unlocated(servers))]
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .collect()
}

/// Maps daemons such as `mon.a` to the host name in their metadata, or else to their address.
pub(crate) fn machine_by_daemon_name(
    kind: &str,
    address_by_daemon: &BTreeMap<String, Option<String>>,
    metadata: &[RawDaemonMetadata],
) -> BTreeMap<String, String> {
    let machine = |name: &String| {
        let host = metadata.iter().find(|daemon| &daemon.name == name).and_then(|daemon| daemon.hostname.as_deref());
        host.map(short_host_name).filter(|host| !host.is_empty()).map(str::to_owned).or(address_by_daemon[name].clone())
    };
    address_by_daemon.keys().filter_map(|name| Some((format!("{kind}.{name}"), machine(name)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn time_from_secs(secs: u64) -> Time {
        pitlane_model::time::time_after(Time::UNIX_EPOCH, Duration::from_secs(secs))
    }

    #[test]
    fn noout_has_a_time_only_if_it_appeared_during_observation() {
        let mut tracker = NooutTracker::default();
        let mut see = |hosts: &[&str], now: u64| {
            let flagged = |host: &&str| (HostName::from(*host), ["noout".to_owned()].into());
            let mut view = CephView { host_flags: hosts.iter().map(flagged).collect(), ..CephView::default() };
            tracker.update_noout_times(&mut view, time_from_secs(now));
            view.noout_since.into_iter().map(|(host, since)| (host.0, since)).collect::<Vec<_>>()
        };
        assert_eq!(see(&["old"], 0), [], "nobody knows how long it has been there");
        assert_eq!(see(&["old", "new"], 60), [("new".to_owned(), time_from_secs(60))]);
        assert_eq!(see(&["old", "new"], 120), [("new".to_owned(), time_from_secs(60))], "it keeps its time");
        assert_eq!(see(&["old"], 180), []);
        assert_eq!(see(&["new"], 900), [], "nobody looked for twelve minutes");
    }
}
