//! Renders Ceph's JSON as its monitors write it, for the fake `ceph` command and for the Proxmox routes that pass it
//! on.

use std::collections::BTreeMap;

use pitlane_model::ids::{HostName, OsdId};
use pitlane_model::observed::{CephView, MetadataServer, OkToStop, PoolKind};
use serde_json::{Map, Value, json};

use crate::world::SimCeph;

const FSID: &str = "e5fdfba8-23f0-42c9-b7ef-79169a822bfb";
const RELEASE: &str = "ceph version 18.2.7 (6b0e988052ec84cf2d4a54ff9bbbc5e720b621ad) reef (stable)";
/// The size of each OSD in bytes.
pub(super) const OSD_SIZE: u64 = 4 << 40;
/// Flags that are set in every OSD map.
const INTERNAL_FLAGS: [&str; 4] = ["sortbitwise", "recovery_deletes", "purged_snapdirs", "pglog_hardlimit"];

/// Renders the output of `ceph status`. The fields of `health detail` are included, because Proxmox's API adds them.
/// Other readers of this output ignore them.
pub(super) fn render_status(view: &CephView) -> Value {
    let checks: Map<String, Value> = view
        .checks
        .iter()
        .map(|(code, check)| {
            let shown = json!({
                "severity": check.severity, "muted": check.muted, "detail": [],
                "summary": { "message": check.summary, "count": 1 },
            });
            (code.clone(), shown)
        })
        .collect();
    let pgs: Vec<Value> =
        view.pgs.iter().map(|(state, count)| json!({ "state_name": state, "count": count })).collect();
    let all = view.osds.len();
    let up = view.osds.values().filter(|osd| osd.up).count();
    let size = OSD_SIZE * all as u64;
    json!({
        "fsid": FSID,
        "health": { "status": health_status(view), "checks": checks, "mutes": render_mutes(view) },
        "election_epoch": 8, "quorum_age": 3600,
        "quorum": quorum_ranks(view), "quorum_names": view.quorum,
        "monmap": render_monmap(view),
        "osdmap": {
            "epoch": 100, "num_osds": all, "num_up_osds": up, "osd_up_since": 1_795_300_000,
            "num_in_osds": view.osds.values().filter(|osd| osd.r#in).count(),
            "osd_in_since": 1_795_300_000, "num_remapped_pgs": 0,
        },
        "pgmap": {
            "pgs_by_state": pgs, "num_pgs": view.pgs.values().sum::<u64>(), "num_pools": view.pools.len(),
            "num_objects": 100_000, "data_bytes": size / 12, "bytes_used": size / 4,
            "bytes_avail": size / 4 * 3, "bytes_total": size,
        },
        "fsmap": {
            "epoch": 1, "by_rank": view.mds.iter().filter(|mds| mds.serves.is_some()).enumerate().map(render_mds_rank).collect::<Vec<_>>(),
            "up:standby": view.mds.iter().filter(|mds| mds.rank.is_none()).count(),
        },
        "mgrmap": render_mgr_dump(view),
        "servicemap": { "epoch": 1, "modified": "2026-01-01T00:00:00.000000+0000", "services": {} },
        "progress_events": {},
    })
}

fn render_mds_rank((rank, mds): (usize, &MetadataServer)) -> Value {
    json!({ "filesystem_id": 1, "rank": rank, "name": mds.name, "status": "up:active", "gid": 4200 + rank })
}

/// Renders `ceph fs dump`, which names every metadata server.
pub(super) fn render_fs_dump(view: &CephView) -> Value {
    let standby = |mds: &MetadataServer| json!({ "gid": 4300, "name": mds.name, "rank": -1, "state": "up:standby" });
    let mut served: BTreeMap<&str, Map<String, Value>> = BTreeMap::new();
    for (n, mds) in view.mds.iter().enumerate() {
        if let Some(fs) = mds.serves.as_ref().or_else(|| mds.only_for.as_ref()?.first()) {
            let state = if mds.serves.is_some() { "up:active" } else { "up:standby-replay" };
            let info = json!({ "gid": 4200 + n, "name": mds.name, "rank": mds.rank, "state": state });
            served.entry(fs).or_default().insert(format!("gid_{}", 4200 + n), info);
        }
    }
    let filesystem = |(fs, info): (&str, Map<String, Value>)| {
        let settings = view.filesystems.get(fs);
        let max_mds = settings.and_then(|settings| settings.max_mds);
        // Ceph's default flags are 18, and standby-replay adds 32.
        let flags = settings.and_then(|settings| settings.allow_standby_replay).map(|on| if on { 50 } else { 18 });
        json!({ "mdsmap": { "fs_name": fs, "flags": flags, "max_mds": max_mds, "info": info } })
    };
    json!({
        "epoch": 1, "filesystems": served.into_iter().map(filesystem).collect::<Vec<_>>(),
        "standbys": view.mds.iter().filter(|mds| mds.rank.is_none()).map(standby).collect::<Vec<_>>(),
    })
}

fn health_status(view: &CephView) -> &'static str {
    let open = || view.checks.values().filter(|check| !check.muted);
    match open().next() {
        None => "HEALTH_OK",
        Some(_) if open().any(|check| check.severity == "HEALTH_ERR") => "HEALTH_ERR",
        Some(_) => "HEALTH_WARN",
    }
}

fn render_mutes(view: &CephView) -> Vec<Value> {
    let muted = view.checks.iter().filter(|(_, check)| check.muted);
    muted.map(|(code, _)| json!({ "code": code, "sticky": true, "summary": "", "count": 0 })).collect()
}

fn quorum_ranks(view: &CephView) -> Vec<usize> {
    let numbered = view.monitors.iter().enumerate();
    numbered.filter(|(_, mon)| view.quorum.contains(*mon)).map(|(rank, _)| rank).collect()
}

fn render_monmap(view: &CephView) -> Value {
    let mon = |(rank, name): (usize, &String)| {
        let host = format!("192.0.2.{}", rank + 11);
        json!({
            "rank": rank, "name": name, "addr": format!("{host}:6789/0"), "public_addr": format!("{host}:6789/0"),
            "public_addrs": { "addrvec": [
                { "type": "v2", "addr": format!("{host}:3300"), "nonce": 0 },
                { "type": "v1", "addr": format!("{host}:6789"), "nonce": 0 },
            ] },
            "priority": 0, "weight": 0, "crush_location": "{}",
        })
    };
    json!({
        "epoch": 1, "fsid": FSID, "created": "2026-01-01T00:00:00.000000Z", "modified": "2026-01-01T00:00:00.000000Z",
        "min_mon_release": 18, "min_mon_release_name": "reef", "election_strategy": 1, "stretch_mode": false,
        "tiebreaker_mon": "", "disallowed_leaders: ": "", "removed_ranks: ": "",
        "features": { "persistent": ["kraken"], "optional": [] },
        "mons": view.monitors.iter().enumerate().map(mon).collect::<Vec<_>>(), "quorum": quorum_ranks(view),
    })
}

pub(super) fn render_quorum_status(view: &CephView) -> Value {
    json!({
        "election_epoch": 8, "quorum_age": 3600, "quorum": quorum_ranks(view), "quorum_names": view.quorum,
        "quorum_leader_name": view.quorum.first().cloned().unwrap_or_default(), "monmap": render_monmap(view),
    })
}

pub(super) fn render_mgr_dump(view: &CephView) -> Value {
    let standby = |name: &String| json!({ "gid": 4130, "name": name, "mgr_features": 0, "available_modules": [] });
    json!({
        "epoch": 4, "available": view.active_mgr.is_some(), "active_gid": 4113,
        "active_name": view.active_mgr.clone().unwrap_or_default(), "active_addr": "192.0.2.11:6801/1",
        "active_addrs": { "addrvec": [] }, "active_change": "2026-01-01T00:00:00.000000+0000",
        "active_mgr_features": 0, "active_clients": [], "always_on_modules": {}, "available_modules": [],
        "flags": 0, "last_failure_osd_epoch": 0, "modules": ["iostat", "restful"], "services": {},
        "standbys": view.standby_mgrs.iter().map(standby).collect::<Vec<_>>(),
    })
}

/// Returns the id of each host's CRUSH bucket. Ids count down from -2; the root is -1.
fn host_bucket_ids(view: &CephView) -> BTreeMap<&HostName, i64> {
    let hosts: std::collections::BTreeSet<&HostName> =
        view.osds.values().map(|osd| &osd.host).chain(view.nodes_with_crush_buckets().map(|(_, host)| host)).collect();
    hosts.into_iter().zip((2..).map(|n: i64| -n)).collect()
}

/// Renders `ceph osd tree`: a flat list in which children are referenced by id.
pub(super) fn render_osd_tree(view: &CephView) -> Value {
    let buckets = host_bucket_ids(view);
    let root = json!({
        "id": -1, "name": "default", "type": "root", "type_id": 11, "children": buckets.values().collect::<Vec<_>>(),
    });
    let mut nodes = vec![root];
    for (host, id) in &buckets {
        let children: Vec<&OsdId> = view.osds_on_host(host).map(|(id, _)| id).collect();
        nodes.push(json!({
            "id": id, "name": host, "type": "host", "type_id": 1, "pool_weights": {}, "children": children,
        }));
        nodes.extend(view.osds_on_host(host).map(|(id, osd)| {
            json!({
                "id": id, "name": format!("osd.{id}"), "type": "osd", "type_id": 0, "device_class": "ssd",
                "crush_weight": crush_weight(view, id), "depth": 2, "pool_weights": {}, "exists": 1,
                "status": if osd.up { "up" } else { "down" },
                "reweight": u8::from(osd.r#in), "primary_affinity": 1,
            })
        }));
    }
    json!({ "nodes": nodes, "stray": [] })
}

/// Renders Proxmox's `ceph/osd`: a nested tree with ids as strings and the usage of each disk.
pub(super) fn render_pve_osd_tree(view: &CephView, ceph: &SimCeph) -> Value {
    let hosts = host_bucket_ids(view).into_iter().map(|(host, bucket)| {
        let osds = view.osds_on_host(host).map(|(id, osd)| {
            json!({
                "id": id.to_string(), "name": format!("osd.{id}"), "type": "osd", "host": host, "leaf": 1,
                "status": if osd.up { "up" } else { "down" }, "in": u8::from(osd.r#in),
                "reweight": u8::from(osd.r#in), "crush_weight": crush_weight(view, id), "device_class": "ssd",
                "osdtype": "bluestore", "blfsdev": null, "dbdev": null, "waldev": null,
                "ceph_version": RELEASE, "ceph_version_short": "18.2.7", "pgs": ceph.pg_count(*id),
                "apply_latency_ms": 1, "commit_latency_ms": 1, "percent_used": 25.0,
                "bytes_used": OSD_SIZE / 4, "total_space": OSD_SIZE,
            })
        });
        json!({
            "id": bucket.to_string(), "name": host, "type": "host", "leaf": 0, "reweight": -1, "pgs": 0,
            "version": "18.2.7", "children": osds.collect::<Vec<_>>(),
        })
    });
    let root = json!({
        "id": "-1", "name": "default", "type": "root", "leaf": 0, "reweight": -1, "pgs": 0,
        "children": hosts.collect::<Vec<_>>(),
    });
    json!({ "flags": osd_map_flags(view).join(","), "root": { "leaf": 0, "children": [root] } })
}

fn crush_weight(view: &CephView, osd: &OsdId) -> f64 {
    if view.weightless.contains(osd) { 0.0 } else { 4.0 }
}

/// Renders `ceph osd df`, the usage of each OSD.
pub(super) fn render_osd_df(ceph: &SimCeph) -> Value {
    let row = |(id, osd): (&OsdId, &crate::world::ceph::SimOsd)| {
        json!({
            "id": id, "name": format!("osd.{id}"), "type": "osd", "status": if osd.up { "up" } else { "down" },
            "reweight": u8::from(osd.r#in), "pgs": ceph.pg_count(*id), "kb": OSD_SIZE >> 10,
        })
    };
    json!({ "nodes": ceph.osds.iter().map(row).collect::<Vec<_>>(), "stray": [], "summary": {} })
}

/// Renders `mon metadata`, `mgr metadata` or `mds metadata`, which list each daemon with its host name.
pub(super) fn render_daemon_metadata(view: &CephView, daemon_type: &str) -> Value {
    let names: Vec<&String> = match daemon_type {
        "mon" => view.monitors.iter().collect(),
        "mgr" => view.standby_mgrs.iter().chain(&view.active_mgr).collect(),
        _ => view.mds.iter().map(|mds| &mds.name).collect(),
    };
    let row = |name: &String| {
        let machine = view.machines.get(&format!("{daemon_type}.{name}")).unwrap_or(name);
        json!({ "name": name, "hostname": machine, "ceph_version_short": "18.2.7" })
    };
    names.into_iter().map(row).collect()
}

fn osd_map_flags(view: &CephView) -> Vec<&str> {
    view.flags.iter().map(String::as_str).chain(INTERNAL_FLAGS).collect()
}

/// Returns the id of a pool's CRUSH rule. Pools of the same kind and failure domain share one rule.
fn crush_rule_id(view: &CephView, pool_index: usize) -> usize {
    let like = |at: usize| (&view.pools[at].failure_domain, matches!(view.pools[at].kind, PoolKind::Replicated));
    (0..=pool_index).find(|at| like(*at) == like(pool_index)).unwrap_or(pool_index)
}

pub(super) fn render_crush_rules(view: &CephView) -> Value {
    let rules = (0..view.pools.len()).filter(|at| crush_rule_id(view, *at) == *at).map(|at| {
        let pool = &view.pools[at];
        let op = match pool.kind {
            PoolKind::Replicated => "chooseleaf_firstn",
            PoolKind::Erasure { .. } => "chooseleaf_indep",
        };
        json!({
            "rule_id": at, "rule_name": format!("rule_{at}"), "type": 1,
            "steps": [
                { "op": "take", "item": -1, "item_name": "default" },
                { "op": op, "num": 0, "type": pool.failure_domain },
                { "op": "emit" },
            ],
        })
    });
    rules.collect()
}

pub(super) fn render_osd_dump(view: &CephView) -> Value {
    let pools = view.pools.iter().enumerate().map(|(at, pool)| {
        let (kind, profile) = match pool.kind {
            PoolKind::Replicated => (1, String::new()),
            PoolKind::Erasure { .. } => (3, format!("profile_{}", pool.name)),
        };
        json!({
            "pool": at + 1, "pool_name": pool.name, "type": kind, "size": pool.size, "min_size": pool.min_size,
            "crush_rule": crush_rule_id(view, at), "erasure_code_profile": profile, "pg_num": 32,
        })
    });
    let profiles = view.pools.iter().filter_map(|pool| match pool.kind {
        PoolKind::Replicated => None,
        PoolKind::Erasure { data } => {
            let shards = json!({ "k": data.to_string(), "m": pool.size.saturating_sub(data).to_string() });
            Some((format!("profile_{}", pool.name), shards))
        }
    });
    let osds = view.osds.iter().map(|(id, osd)| {
        let mut state = vec!["exists"];
        state.extend(osd.up.then_some("up"));
        json!({ "osd": id, "up": u8::from(osd.up), "in": u8::from(osd.r#in), "up_from": osd.up_from, "state": state })
    });
    json!({
        "epoch": 100, "fsid": FSID, "flags": osd_map_flags(view).join(","), "flags_set": osd_map_flags(view), "crush_version": 3,
        "pools": pools.collect::<Vec<_>>(), "osds": osds.collect::<Vec<_>>(),
        "erasure_code_profiles": profiles.collect::<Map<String, Value>>(),
        "crush_node_flags": view.host_flags, "device_class_flags": {},
    })
}

/// Renders `ceph osd metadata`. pitlane uses each OSD's host name to map CRUSH hosts to members.
pub(super) fn render_osd_metadata(view: &CephView) -> Value {
    let machine = |host: &HostName| {
        let found = view.nodes_with_crush_buckets().find(|(_, bucket)| *bucket == host);
        found.map_or_else(|| host.to_string(), |(node, _)| node.to_string())
    };
    view.osds
        .iter()
        .map(|(id, osd)| {
            let devices = view.osd_devices.get(id).map(Vec::as_slice).unwrap_or_default();
            let names: Vec<&str> = devices.iter().map(|device| device.name.as_str()).collect();
            let mut row = json!({
                "id": id, "hostname": machine(&osd.host), "ceph_version_short": osd.version,
                // Proxmox's schema requires these, and pitlane reads none of them.
                "ceph_version": "", "ceph_release": "", "front_addr": "", "back_addr": "", "mem_total_kb": 0,
                "mem_swap_kb": 0, "osd_data": "", "osd_objectstore": "bluestore",
            });
            if let Some(data) = devices.iter().find(|device| device.has_data) {
                row["devices"] = json!(names.join(","));
                row["bluestore_bdev_devices"] = json!(data.name);
            }
            row
        })
        .collect()
}

pub(super) fn render_crashes(ceph: &SimCeph) -> Value {
    let reports = ceph.crashes.iter().map(|crash| {
        json!({"crash_id": crash.id, "timestamp": crash.at, "entity_name": crash.daemon, "utsname_hostname": crash.host})
    });
    reports.collect()
}

pub(super) fn render_ok_to_stop(answer: &OkToStop) -> Value {
    json!({
        "ok_to_stop": answer.ok, "osds": answer.asked, "num_ok_pgs": answer.ok_pgs,
        "num_not_ok_pgs": answer.bad_pgs,
    })
}
