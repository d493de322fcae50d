//! What one look cannot tell and several can: when noout appeared on a host, and on which machine a daemon with a name of
//! its own runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::HostName;
use pitlane_model::observed::CephView;
use pitlane_model::time::{Time, age};

use super::wire::{DaemonMetadata, FsDump, Metadata, MgrDump, Named, QuorumStatus};
use crate::ceph::hosts::short;

/// A quiet turn looks once a minute. After a longer gap a new mark may have been there for as long as the gap.
const WATCHED: Duration = Duration::from_secs(300);

/// When noout appeared on which host. Ceph does not keep it.
#[derive(Default)]
pub struct Marks {
    looked: Option<Time>,
    /// `None`: it was there when we first looked.
    since: BTreeMap<HostName, Option<Time>>,
}

impl Marks {
    /// Compares this look with the one before, and writes into it what is known.
    pub fn see(&mut self, view: &mut CephView, at: Time) {
        let watched = self.looked.is_some_and(|before| before <= at && age(at, before) <= WATCHED);
        let marked: BTreeSet<&HostName> =
            view.host_flags.keys().filter(|host| view.has_noout(host)).collect();
        self.since.retain(|host, _| marked.contains(host));
        for host in marked {
            self.since.entry(host.clone()).or_insert(watched.then_some(at));
        }
        self.looked = Some(at);
        view.noout_since =
            self.since.iter().filter_map(|(host, since)| Some((host.clone(), (*since)?))).collect();
    }
}

/// Daemons whose name is not that of a machine with OSDs, by kind, each with its address if the map has one.
pub fn strangers(
    quorum: &QuorumStatus,
    mgrs: &MgrDump,
    filesystems: Option<&FsDump>,
    osds: &[Metadata],
) -> BTreeMap<&'static str, BTreeMap<String, Option<String>>> {
    let machines: BTreeSet<&str> = osds.iter().filter_map(|osd| osd.hostname.as_deref()).map(short).collect();
    let strange = |names: Vec<(&str, Option<String>)>| -> BTreeMap<String, Option<String>> {
        let own = names.into_iter().filter(|(name, _)| !name.is_empty() && !machines.contains(name));
        own.map(|(name, address)| (name.to_owned(), address)).collect()
    };
    let plain = |named: &[Named]| -> Vec<(String, Option<String>)> {
        named.iter().map(|one| (one.name.clone(), None)).collect()
    };
    let monitors = quorum.monmap.mons.iter().map(|mon| (mon.name.as_str(), mon.address())).collect();
    let standbys = plain(&mgrs.standbys);
    let managers = [(mgrs.active_name.as_str(), None)].into_iter();
    let managers = managers.chain(standbys.iter().map(|(name, _)| (name.as_str(), None))).collect();
    let servers = filesystems.map(FsDump::names).unwrap_or_default();
    let servers = servers.into_iter().map(|name| (name, None)).collect();
    [("mon", strange(monitors)), ("mgr", strange(managers)), ("mds", strange(servers))]
        .into_iter()
        .filter(|(_, names)| !names.is_empty())
        .collect()
}

/// `mon.a` → its machine: by the daemon's own word, else its address.
pub fn machines(
    kind: &str,
    strangers: &BTreeMap<String, Option<String>>,
    metadata: &[DaemonMetadata],
) -> BTreeMap<String, String> {
    let machine = |name: &String| {
        let host =
            metadata.iter().find(|daemon| &daemon.name == name).and_then(|daemon| daemon.hostname.as_deref());
        host.map(short).filter(|host| !host.is_empty()).map(str::to_owned).or(strangers[name].clone())
    };
    strangers.keys().filter_map(|name| Some((format!("{kind}.{name}"), machine(name)?))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(secs: u64) -> Time {
        pitlane_model::time::after(Time::UNIX_EPOCH, Duration::from_secs(secs))
    }

    #[test]
    fn a_mark_has_a_time_only_if_it_appeared_while_we_looked() {
        let mut marks = Marks::default();
        let mut see = |hosts: &[&str], now: u64| {
            let flagged = |host: &&str| (HostName::from(*host), ["noout".to_owned()].into());
            let mut view =
                CephView { host_flags: hosts.iter().map(flagged).collect(), ..CephView::default() };
            marks.see(&mut view, at(now));
            view.noout_since.into_iter().map(|(host, since)| (host.0, since)).collect::<Vec<_>>()
        };
        assert_eq!(see(&["old"], 0), [], "nobody knows how long it has been there");
        assert_eq!(see(&["old", "new"], 60), [("new".to_owned(), at(60))]);
        assert_eq!(see(&["old", "new"], 120), [("new".to_owned(), at(60))], "it keeps its time");
        assert_eq!(see(&["old"], 180), []);
        assert_eq!(see(&["new"], 900), [], "nobody looked for twelve minutes");
    }
}
