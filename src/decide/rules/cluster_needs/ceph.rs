//! Works out whether Ceph keeps working without a node. Ceph needs a majority of its monitors, and each pool needs
//! `min_size` copies. Otherwise every write of the affected guests hangs.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::Case;
use pitlane_model::ids::{HostName, NodeName, OsdId};
use pitlane_model::observed::{CephPool, CephView, NodeStatus, Osd, PoolKind, is_host_level_or_above};
use pitlane_model::wait::{CephWait, Wait};

use crate::view::{ConversionResult, DecisionView, is_stuck_undersized};

/// The part of Ceph that stops working when a node fails.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum CephStoppage {
    Monitors {
        left: usize,
        monitors: usize,
    },
    /// A pool falls below `min_size`. `heals` is set if enough hosts and copies remain for Ceph to make new copies.
    Pool {
        name: String,
        left: u32,
        needed: u32,
        heals: bool,
    },
}

/// What the copies that a pool keeps during the work are good for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CopyMargin {
    /// The pool stops.
    TooFew,
    /// One more failure loses data.
    LastCopy,
    /// One more failure stops the pool and loses no data. That is how Ceph's default of size 3 and `min_size` 2 is meant.
    AtMinSize,
    Spare,
}

impl CopyMargin {
    pub(crate) fn of_pool(pool: &CephPool, copies_left: u32) -> Self {
        if copies_left < pool.min_size {
            Self::TooFew
        } else if copies_left <= min_copies_for_data(pool) {
            Self::LastCopy
        } else if copies_left == pool.min_size {
            Self::AtMinSize
        } else {
            Self::Spare
        }
    }
}

/// Returns a wait if Ceph's monitors would lose their majority without the node.
///
/// pitlane counts the monitors in the quorum itself. Ceph's `mon ok-to-stop` is not enough, because it says yes for a
/// monitor that it does not know.
pub(crate) fn obstacle_to_power_off(node: &NodeName, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    if !view.has_ceph() {
        return Ok(None);
    }
    let left = view.count_monitors_without_node(node)?;
    let monitors = view.ceph_status()?.monitors.len();
    Ok((left * 2 <= monitors).then_some(CephWait::MonQuorumAtRisk { left, monitors }.into()))
}

/// Checks that these OSDs may stop although Ceph 20's `ok-to-stop` overlooks placement groups: while one of them runs, no
/// copy may be missing, except those on OSDs that are down. The caller has made sure that cases explain these OSDs.
///
/// # Errors
/// Some placement groups lack other copies, or Ceph cannot be observed.
pub(crate) fn ensure_no_other_copy_is_missing(
    case: &Case,
    stopping: &BTreeSet<OsdId>,
    view: &DecisionView,
) -> Result<(), Wait> {
    let ceph = view.ceph_status()?;
    if !stopping.iter().any(|id| ceph.osds.get(id).is_some_and(|osd| osd.up)) {
        return Ok(());
    }

    // An OSD that was out before the work began has no copies to miss.
    let has_down_osd =
        ceph.osds.iter().any(|(id, osd)| !osd.up && (osd.r#in || !case.parts.osds_out_before_drain.contains(id)));
    if has_down_osd && ceph.unclean_pg_counts_by_state().keys().all(|state| is_stuck_undersized(state)) {
        return Ok(());
    }
    // The OSD of a disk that is replaced may be out, with too little room for its data on the others.
    if case.in_place.is_some() && ceph.unclean_pg_counts_by_state().keys().all(|state| only_lacks_room(state)) {
        return Ok(());
    }
    view.ensure_pgs_clean()
}

/// Whether a placement group in this state has all its copies, and cannot move one to a full OSD.
fn only_lacks_room(state: &str) -> bool {
    const WHOLE: [&str; 4] = ["active", "remapped", "backfill_wait", "backfill_toofull"];
    state.starts_with("active+") && state.split('+').all(|word| WHOLE.contains(&word))
}

/// Checks by the pools' rules that each keeps `min_size` copies without these OSDs, which may be on several hosts.
///
/// # Errors
/// The first pool that would stop.
pub(crate) fn ensure_pools_keep_min_size(ceph: &CephView, stopping: &BTreeSet<OsdId>) -> Result<(), Wait> {
    let mut by_host = BTreeMap::<&HostName, Vec<&OsdId>>::new();
    for (id, osd) in ceph.osds.iter().filter(|(id, _)| stopping.contains(id)) {
        by_host.entry(&osd.host).or_default().push(id);
    }

    for pool in &ceph.pools {
        let osds_per_host = by_host.values().map(|osds| count_pool_osds(ceph, pool, osds.iter().copied()));
        // Hosts in one rack or room hold one copy between them, and only Ceph knows whether these hosts are.
        let have = if pool.failure_domain != "host" && is_host_level_or_above(&pool.failure_domain) {
            copies_after_host_losses(pool, osds_per_host.max())
        } else {
            copies_after_host_losses(pool, osds_per_host)
        };
        if have < pool.min_size {
            return Err(CephWait::TooFewCopies { pool: pool.name.clone(), have, need: pool.min_size }.into());
        }
    }
    Ok(())
}

/// How many copies of the pool's worst-affected placement group remain while the host is down.
pub(crate) fn copies_left_without_host(ceph: &CephView, pool: &CephPool, host: Option<&HostName>) -> u32 {
    copies_after_host_losses(
        pool,
        host.map(|host| count_pool_osds(ceph, pool, ceph.osds_on_host(host).map(|(id, _)| id))),
    )
}

/// The most copies of one placement group that all hosts but this one can hold.
pub(crate) fn max_copies_on_other_hosts(ceph: &CephView, pool: &CephPool, host: Option<&HostName>) -> u32 {
    let others: BTreeSet<&HostName> =
        ceph.osds.values().map(|osd| &osd.host).filter(|other| Some(*other) != host).collect();
    let osd_counts =
        others.into_iter().map(|other| count_pool_osds(ceph, pool, ceph.osds_on_host(other).map(|(id, _)| id)));
    osd_counts.map(|count| max_copies_on_host(pool, count)).sum()
}

/// How many replicas of the pool's data remain. `osds_per_lost_host` gives, for each host that is down, the number of
/// its OSDs that hold the pool.
fn copies_after_host_losses(pool: &CephPool, osds_per_lost_host: impl IntoIterator<Item = u32>) -> u32 {
    osds_per_lost_host.into_iter().fold(pool.size, |left, osds| left.saturating_sub(max_copies_on_host(pool, osds)))
}

/// For each node, what would stop in Ceph if it failed in addition to the members and hosts that are already down.
pub(crate) fn stoppages_by_failed_node<'a>(
    ceph: &CephView,
    nodes: &'a BTreeMap<NodeName, NodeStatus>,
) -> BTreeMap<&'a NodeName, Vec<CephStoppage>> {
    let mut by_host = BTreeMap::<&HostName, Vec<&OsdId>>::new();
    for (id, osd) in &ceph.osds {
        by_host.entry(&osd.host).or_default().push(id);
    }
    let down = hosts_already_down(ceph, nodes);
    let has_inactive_pgs =
        ceph.unclean_pg_counts_by_state().keys().any(|state| !state.split('+').any(|word| word == "active"));

    let mut stops: BTreeMap<_, Vec<_>> =
        nodes.keys().map(|node| (node, Vec::from_iter(monitor_quorum_loss(ceph, node, nodes)))).collect();
    for pool in &ceph.pools {
        let holders = by_host.iter().map(|(host, osds)| (*host, count_pool_osds(ceph, pool, osds.iter().copied())));
        let holders: Vec<_> = holders.filter(|(_, osds)| *osds > 0).collect();

        for (node, stops) in &mut stops {
            let is_osd_host = ceph.crush_buckets_of_node(node).next().is_some();
            if !is_osd_host {
                continue;
            }

            let is_lost =
                |host: &HostName| down.contains(host) || ceph.crush_buckets_of_node(node).any(|own| own == host);
            let lost = holders.iter().filter(|(host, _)| is_lost(host)).map(|(_, osds)| *osds);
            let surviving = holders.iter().filter(|(host, _)| !is_lost(host));
            let room_for_copies: u32 = surviving.map(|(_, osds)| max_copies_on_host(pool, *osds)).sum();

            // If the node is offline and placement groups are inactive, assume that one copy is still missing. Ceph
            // marks a dead node's OSDs out after ten minutes, long before their copies are rebuilt.
            let is_rebuilding = has_inactive_pgs && nodes.get(*node).is_some_and(|row| !row.online);
            let existing_copies = if is_rebuilding { pool.size.saturating_sub(1) } else { pool.size };

            let left = copies_after_host_losses(pool, lost).min(room_for_copies).min(existing_copies);
            if left < pool.min_size {
                let heals = room_for_copies >= pool.min_size && left >= min_copies_for_data(pool);
                stops.push(CephStoppage::Pool { name: pool.name.clone(), left, needed: pool.min_size, heals });
            }
        }
    }
    stops
}

/// The hosts that have no running OSD, or whose node is offline.
fn hosts_already_down<'a>(ceph: &'a CephView, nodes: &'a BTreeMap<NodeName, NodeStatus>) -> BTreeSet<&'a HostName> {
    let with_osds_up: BTreeSet<_> = ceph.osds.values().filter(|osd| osd.up).map(|osd| &osd.host).collect();
    let without_osds_up = ceph.osds.values().map(|osd| &osd.host).filter(|host| !with_osds_up.contains(host));
    let offline = nodes.iter().filter(|(_, row)| !row.online).flat_map(|(node, _)| ceph.crush_buckets_of_node(node));
    without_osds_up.chain(offline).collect()
}

/// Reports if the monitors lose their majority when `failed_node` fails. A monitor whose machine is unknown counts as
/// surviving.
pub(super) fn monitor_quorum_loss(
    ceph: &CephView,
    failed_node: &NodeName,
    nodes: &BTreeMap<NodeName, NodeStatus>,
) -> Option<CephStoppage> {
    let is_lost = |monitor: &&String| {
        let machine = ceph.machines.get(&format!("mon.{monitor}")).unwrap_or(monitor);
        let mut members = nodes.iter();
        let member = members.find(|(name, row)| name.as_str() == machine || row.address.as_ref() == Some(machine));
        member.is_some_and(|(name, row)| name == failed_node || !row.online)
    };
    let left = ceph.quorum.iter().filter(|monitor| !is_lost(monitor)).count();
    let monitors = ceph.monitors.len();
    (left * 2 <= monitors).then_some(CephStoppage::Monitors { left, monitors })
}

/// Counts those of `osds` that may hold copies of the pool. OSDs that are marked out or have no weight hold none.
pub(crate) fn count_pool_osds<'a>(ceph: &CephView, pool: &CephPool, osds: impl Iterator<Item = &'a OsdId>) -> u32 {
    let of_class = |osd: &Osd| pool.class.is_none() || osd.class.is_none() || osd.class == pool.class;
    let holds =
        |id: &&OsdId| ceph.osds.get(id).is_some_and(|osd| osd.r#in && of_class(osd)) && !ceph.weightless.contains(id);
    u32::try_from(osds.filter(holds).count()).or_fallback(u32::MAX)
}

/// The most copies of one placement group that one host can hold. With a custom bucket type or an ambiguous CRUSH rule
/// the worst is assumed: one copy on each of the host's OSDs.
pub(crate) fn max_copies_on_host(pool: &CephPool, osd_count: u32) -> u32 {
    let spread = is_host_level_or_above(&pool.failure_domain);
    let most = if spread { 1 } else { pool.per_host.unwrap_or(u32::MAX) };
    pool.size.min(osd_count).min(most)
}

/// The fewest copies or shards from which the pool's data can still be read.
pub(crate) fn min_copies_for_data(pool: &CephPool) -> u32 {
    match pool.kind {
        PoolKind::Replicated => 1,
        PoolKind::Erasure { data } => data,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn max_erasure_shards_on_host(domain: &str, shards_per_host: Option<u32>, pool_size: u32, osd_count: u32) -> u32 {
        let kind = PoolKind::Erasure { data: pool_size - 2 };
        let name = "ec".to_owned();
        let failure_domain = domain.to_owned();
        max_copies_on_host(
            &CephPool {
                name,
                kind,
                size: pool_size,
                min_size: pool_size - 1,
                failure_domain,
                per_host: shards_per_host,
                class: None,
            },
            osd_count,
        )
    }

    #[test]
    fn a_host_holds_as_many_shards_as_the_rule_lets_it() {
        assert_eq!(max_erasure_shards_on_host("host", None, 6, 8), 1);
        assert_eq!(max_erasure_shards_on_host("datacenter", None, 6, 8), 1);
        assert_eq!(max_erasure_shards_on_host("host", None, 6, 0), 0, "a host without OSDs holds nothing");
        assert_eq!(max_erasure_shards_on_host("osd", None, 6, 8), 6, "all of them, if CRUSH likes");
        assert_eq!(max_erasure_shards_on_host("osd", None, 6, 4), 4);
        assert_eq!(max_erasure_shards_on_host("osd", Some(2), 6, 8), 2, "two on each of three hosts");
    }

    #[test]
    fn what_a_rule_does_not_say_counts_as_the_worst() {
        assert_eq!(max_erasure_shards_on_host("mixed", None, 3, 8), 3);
        assert_eq!(max_erasure_shards_on_host("mixed", Some(2), 4, 8), 2, "one of each half");
        assert_eq!(
            max_erasure_shards_on_host("shelf", None, 3, 2),
            2,
            "somebody's own bucket type may lie below the host"
        );
    }

    #[test]
    fn two_hosts_lose_two_copies_unless_they_may_share_a_failure_domain() {
        let may_stop = |domain: &str, size: u32, stopping: &[u32]| {
            let osd = |id: u32| Osd {
                host: format!("pve{}", id / 2).as_str().into(),
                up: true,
                r#in: true,
                version: None,
                class: None,
                up_from: None,
            };
            let pool = CephPool {
                name: "vm".to_owned(),
                kind: PoolKind::Replicated,
                size,
                min_size: 2,
                failure_domain: domain.to_owned(),
                per_host: None,
                class: None,
            };
            let ceph = CephView {
                osds: (0..8).map(|id| (OsdId(id), osd(id))).collect(),
                pools: vec![pool],
                ..CephView::default()
            };
            ensure_pools_keep_min_size(&ceph, &stopping.iter().copied().map(OsdId).collect()).is_ok()
        };
        assert!(may_stop("host", 3, &[0, 1]) && !may_stop("host", 3, &[1, 2]) && may_stop("host", 4, &[1, 2]));
        assert!(may_stop("osd", 3, &[0]) && !may_stop("osd", 3, &[0, 1]));
        assert!(may_stop("rack", 3, &[1, 2]) && !may_stop("rack", 2, &[1]));
    }

    /// The test cluster has NVMe disks in every node. One node also has hard disks for an archive pool.
    #[test]
    fn osds_of_another_class_hold_nothing_of_a_pool() {
        let osd = |class: Option<&str>| Osd {
            host: "pve1".into(),
            up: true,
            r#in: true,
            version: None,
            class: class.map(str::to_owned),
            up_from: None,
        };
        let osds = [(OsdId(0), osd(Some("nvme"))), (OsdId(1), osd(Some("hdd"))), (OsdId(2), osd(None))];
        let ceph = CephView { osds: osds.into(), ..CephView::default() };
        let of = |class: Option<&str>| {
            let pool = CephPool {
                name: "archive".to_owned(),
                kind: PoolKind::Replicated,
                size: 3,
                min_size: 2,
                failure_domain: "osd".to_owned(),
                per_host: None,
                class: class.map(str::to_owned),
            };
            count_pool_osds(&ceph, &pool, ceph.osds.keys())
        };
        assert_eq!([of(None), of(Some("hdd")), of(Some("ssd"))], [3, 2, 1], "one without a class may be of any");
    }
}
