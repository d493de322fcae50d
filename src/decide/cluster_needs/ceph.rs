//! Ceph needs a majority of its monitors, and each pool needs `min_size` copies. Without them every write of its guests hangs.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{CephView, NodeRow, Osd, Pool, PoolKind, spreads_over_hosts};
use pitlane_model::wait::Wait;

use crate::view::View;

/// What stops in Ceph when a node dies.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CephStop {
    Monitors {
        left: usize,
        monitors: usize,
    },
    /// `heals`: enough hosts and copies are left for Ceph to make new copies.
    Pool {
        name: String,
        left: u32,
        needed: u32,
        heals: bool,
    },
}

/// Monitors are counted from the quorum, because Ceph's own `mon ok-to-stop` says yes for a monitor that it does not know.
pub(super) fn obstacle_to_power_off(node: &NodeName, view: &View) -> Result<Option<Wait>, Wait> {
    if !view.has_ceph() {
        return Ok(None);
    }
    let (left, monitors) = (view.monitors_without(node)?, view.ceph()?.monitors.len());
    Ok((left * 2 <= monitors).then_some(Wait::MonsAfter { left, monitors }))
}

/// The copies of the pool's worst placement group that stay while the host is down.
pub fn copies_after_leaving(ceph: &CephView, pool: &Pool, host: Option<&HostName>) -> u32 {
    copies_without(pool, host.map(|host| holding(ceph, pool, ceph.osds_of(host).map(|(id, _)| id))))
}

/// `lost`: for each host that is down, its OSDs that hold the pool.
fn copies_without(pool: &Pool, lost: impl IntoIterator<Item = u32>) -> u32 {
    lost.into_iter().fold(pool.size, |left, osds| left.saturating_sub(on_one_host(pool, osds)))
}

/// Node → what its death stops, with the members and hosts that are down already.
pub fn stops_by_death<'a>(
    ceph: &CephView,
    nodes: &'a BTreeMap<NodeName, NodeRow>,
) -> BTreeMap<&'a NodeName, Vec<CephStop>> {
    let mut by_host = BTreeMap::<&HostName, Vec<&OsdId>>::new();
    ceph.osds.iter().for_each(|(id, osd)| by_host.entry(&osd.host).or_default().push(id));
    let offline = nodes.iter().filter(|(_, row)| !row.online).flat_map(|(node, _)| ceph.hosts_of(node));
    let with_osds_up: BTreeSet<_> = ceph.osds.values().filter(|osd| osd.up).map(|osd| &osd.host).collect();
    let down: BTreeSet<_> =
        by_host.keys().copied().filter(|host| !with_osds_up.contains(host)).chain(offline).collect();
    let has_inactive_pgs =
        ceph.unclean_pgs().keys().any(|state| !state.split('+').any(|word| word == "active"));

    let mut stops: BTreeMap<_, Vec<_>> =
        nodes.keys().map(|node| (node, Vec::from_iter(monitors_stop(ceph, node, nodes)))).collect();
    for pool in &ceph.pools {
        let holders = by_host.iter().map(|(host, osds)| (*host, holding(ceph, pool, osds.iter().copied())));
        let holders: Vec<_> = holders.filter(|(_, osds)| *osds > 0).collect();
        for (node, stops) in stops.iter_mut().filter(|(node, _)| ceph.hosts_of(node).next().is_some()) {
            let is_lost = |host: &HostName| down.contains(host) || ceph.hosts_of(node).any(|own| own == host);
            let lost = holders.iter().filter(|(host, _)| is_lost(host)).map(|(_, osds)| *osds);
            let room: u32 = holders
                .iter()
                .filter(|(host, _)| !is_lost(host))
                .map(|(_, osds)| on_one_host(pool, *osds))
                .sum();
            // The OSDs of a dead node are out after ten minutes, long before their copies are made anew.
            let rebuilds = has_inactive_pgs && nodes.get(*node).is_some_and(|row| !row.online);
            let left =
                copies_without(pool, lost).min(room).min(pool.size.saturating_sub(u32::from(rebuilds)));
            if left < pool.min_size {
                let heals = room >= pool.min_size && left >= last(pool);
                stops.push(CephStop::Pool { name: pool.name.clone(), left, needed: pool.min_size, heals });
            }
        }
    }
    stops
}

/// A monitor whose machine is unknown counts as staying.
fn monitors_stop(ceph: &CephView, dead: &NodeName, nodes: &BTreeMap<NodeName, NodeRow>) -> Option<CephStop> {
    let is_lost = |monitor: &&String| {
        let machine = ceph.machines.get(&format!("mon.{monitor}")).unwrap_or(monitor);
        let mut members = nodes.iter();
        let member =
            members.find(|(name, row)| name.as_str() == machine || row.address.as_ref() == Some(machine));
        member.is_some_and(|(name, row)| name == dead || !row.online)
    };
    let (left, monitors) =
        (ceph.quorum.iter().filter(|monitor| !is_lost(monitor)).count(), ceph.monitors.len());
    (left * 2 <= monitors).then_some(CephStop::Monitors { left, monitors })
}

/// So many of these OSDs may hold copies of the pool. Dead ones that Ceph has healed without, and emptied ones, hold none.
pub fn holding<'a>(ceph: &CephView, pool: &Pool, osds: impl Iterator<Item = &'a OsdId>) -> u32 {
    let of_class = |osd: &Osd| pool.class.is_none() || osd.class.is_none() || osd.class == pool.class;
    let holds = |id: &&OsdId| {
        ceph.osds.get(id).is_some_and(|osd| osd.r#in && of_class(osd)) && !ceph.weightless.contains(id)
    };
    u32::try_from(osds.filter(holds).count()).unwrap_or(u32::MAX)
}

/// At most so many copies of one placement group lie on one host. A bucket type that an administrator made up, or a
/// rule that gives no single answer, may put as many there as the host has OSDs: what is not known counts as the worst.
pub fn on_one_host(pool: &Pool, osds: u32) -> u32 {
    let spread = spreads_over_hosts(&pool.failure_domain);
    let most = if spread { 1 } else { pool.per_host.unwrap_or(u32::MAX) };
    pool.size.min(osds).min(most)
}

/// With so many left, the next loss loses data.
pub fn last(pool: &Pool) -> u32 {
    match pool.kind {
        PoolKind::Replicated => 1,
        PoolKind::Erasure { data } => data,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn on_host(domain: &str, per_host: Option<u32>, size: u32, osds: u32) -> u32 {
        let kind = PoolKind::Erasure { data: size - 2 };
        let (name, failure_domain) = ("ec".to_owned(), domain.to_owned());
        on_one_host(
            &Pool { name, kind, size, min_size: size - 1, failure_domain, per_host, class: None },
            osds,
        )
    }

    #[test]
    fn a_host_holds_as_many_shards_as_the_rule_lets_it() {
        assert_eq!(on_host("host", None, 6, 8), 1);
        assert_eq!(on_host("datacenter", None, 6, 8), 1);
        assert_eq!(on_host("host", None, 6, 0), 0, "a host without OSDs holds nothing");
        assert_eq!(on_host("osd", None, 6, 8), 6, "all of them, if CRUSH likes");
        assert_eq!(on_host("osd", None, 6, 4), 4);
        assert_eq!(on_host("osd", Some(2), 6, 8), 2, "two on each of three hosts");
    }

    #[test]
    fn what_a_rule_does_not_say_counts_as_the_worst() {
        assert_eq!(on_host("mixed", None, 3, 8), 3);
        assert_eq!(on_host("mixed", Some(2), 4, 8), 2, "one of each half");
        assert_eq!(on_host("shelf", None, 3, 2), 2, "somebody's own bucket type may lie below the host");
    }

    /// NVMe everywhere, and one node with hard disks for the archive.
    #[test]
    fn osds_of_another_class_hold_nothing_of_a_pool() {
        let osd = |class: Option<&str>| Osd {
            host: "pve1".into(),
            up: true,
            r#in: true,
            version: None,
            class: class.map(str::to_owned),
        };
        let osds = [(OsdId(0), osd(Some("nvme"))), (OsdId(1), osd(Some("hdd"))), (OsdId(2), osd(None))];
        let ceph = CephView { osds: osds.into(), ..CephView::default() };
        let of = |class: Option<&str>| {
            let pool = Pool {
                name: "archive".to_owned(),
                kind: PoolKind::Replicated,
                size: 3,
                min_size: 2,
                failure_domain: "osd".to_owned(),
                per_host: None,
                class: class.map(str::to_owned),
            };
            holding(&ceph, &pool, ceph.osds.keys())
        };
        assert_eq!(
            [of(None), of(Some("hdd")), of(Some("ssd"))],
            [3, 2, 1],
            "one without a class may be of any"
        );
    }
}
