//! Script commands about Ceph, usable in the setup or as events.
//!
//! - `human empties osd 5`: marks the OSD out; it keeps running.
//! - `human marks pve2 with nodown`: sets a flag on one host; noout has its own command.
//! - `bucket pve2-ssd holds osd 3`: moves the OSD to a second CRUSH host of its machine.
//! - `balancer starts`; also `ends`: Ceph moves data of which it has every copy.
//! - `daemon pve1 is called a`: renames the node's monitor and manager.
//! - `ceph-notice CODE "summary"`: a health check with the severity HEALTH_OK.
//! - `crash of osd.3 on pve2 is reported`, or with `10m late`.
//! - `osd 3 on sdc has its database on sdb`
//! - `osd 3 comes up anew`: it was down so briefly that only its `up_from` shows it.
//! - `all osds run 20.2.4`
//! - `osd 0 misses a write of osd 2`: one placement group of that primary OSD lacks a copy, until `writes are recovered`.
//! - `copies on pve1 come first`: they are never the last of a placement group, as with a CRUSH rule for two sites.
//! - `standby pve3 follows pve1`: a metadata server in standby-replay.

use pitlane_model::ids::{HostName, OsdId};
use pitlane_model::observed::{CephHealthCheck, OsdDevice};
use pitlane_model::time::{Time, time_before};
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimCeph;

use crate::rounds::parse_period;
use crate::setup::parse_number;

/// Returns `None` if the line is not a Ceph command.
pub(crate) fn apply_ceph_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    let osd = |id: &str| parse_number(id).map(|id| OsdId(id as u32));
    let now = world.now;
    Some(match words {
        ["all", "osds", "run", version] => ceph_of(world).map(|ceph| {
            ceph.versions = ceph.osds.keys().map(|id| (*id, (*version).to_owned())).collect();
        }),
        ["osd", id, "misses", "a", "write", "of", "osd", primary] => ceph_of(world).and_then(|ceph| {
            let is_shared = ceph.miss_write(osd(id)?, osd(primary)?, now);
            if is_shared { Ok(()) } else { Err("they share no such placement group".to_owned()) }
        }),
        ["osd", id, "on", data, "has", "its", "database", "on", database] => ceph_of(world).and_then(|ceph| {
            let device = |name: &str, has_data| OsdDevice { name: name.to_owned(), id: None, has_data };
            ceph.osd_devices.insert(osd(id)?, vec![device(data, true), device(database, false)]);
            Ok(())
        }),
        ["osd", id, "comes", "up", "anew"] => ceph_of(world).and_then(|ceph| {
            ceph.osds.get_mut(&osd(id)?).ok_or("no such OSD")?.up_from += 1;
            Ok(())
        }),
        ["ceph-notice", code, summary] => {
            let notice =
                CephHealthCheck { severity: "HEALTH_OK".to_owned(), summary: (*summary).to_owned(), muted: false };
            world.set_health_check(code, Some(notice));
            Ok(())
        }
        ["crash", "of", daemon, "on", node, "is", "reported"] => {
            world.report_ceph_crash(daemon, &(*node).into(), now);
            Ok(())
        }
        ["crash", "of", daemon, "on", node, "is", "reported", delay, "late"] => {
            parse_period(delay).map(|delay| world.report_ceph_crash(daemon, &(*node).into(), time_before(now, delay.0)))
        }
        ["writes", "are", "recovered"] => ceph_of(world).map(|ceph| ceph.recover_missed_writes(now)),
        ["copies", "on", host, "come", "first"] => ceph_of(world).map(|ceph| ceph.list_copies_first(&(*host).into())),
        ["standby", standby, "follows", active] => ceph_of(world).map(|ceph| {
            ceph.mds.insert((*standby).into(), None);
            ceph.mds_follows.insert((*standby).into(), (*active).into());
        }),
        ["human", "marks", host, "with", flag] => ceph_of(world).map(|ceph| {
            let marks = ceph.host_flags.entry(HostName::from(*host)).or_default();
            marks.insert((*flag).to_owned());
        }),
        ["balancer", change @ ("starts" | "ends")] => {
            let until = if *change == "starts" { Time::MAX } else { now };
            ceph_of(world).map(|ceph| ceph.rebalance_until(until, now))
        }
        ["human", "empties", "osd", id] => osd(id).map(|osd| world.human_marks_osd_out(osd)),
        ["bucket", bucket, "holds", "osd", id] => {
            osd(id).map(|osd| world.move_osd_to_bucket(osd, &HostName::from(*bucket)))
        }
        ["daemon", old, "is", "called", new] => {
            world.rename_daemon(old, new);
            Ok(())
        }
        _ => return None,
    })
}

fn ceph_of(world: &mut SimCluster) -> Result<&mut SimCeph, String> {
    world.ceph.as_mut().ok_or_else(|| "there is no Ceph".to_owned())
}
