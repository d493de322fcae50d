//! Script commands about Ceph, usable in the setup or as events.
//!
//! - `human empties osd 5`: marks the OSD out; it keeps running.
//! - `human marks pve2 with nodown`: sets a flag on one host; noout has its own command.
//! - `bucket pve2-ssd holds osd 3`: moves the OSD to a second CRUSH host of its machine.
//! - `balancer starts`; also `ends`: Ceph moves data of which it has every copy.
//! - `daemon pve1 is called a`: renames the node's monitor and manager.

use pitlane_model::ids::{HostName, OsdId};
use pitlane_model::time::Time;
use pitlane_sim::SimCluster;

use crate::setup::parse_number;

/// Returns `None` if the line is not a Ceph command.
pub(crate) fn apply_ceph_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    let osd = |id: &str| parse_number(id).map(|id| OsdId(id as u32));
    Some(match words {
        ["human", "marks", host, "with", flag] => {
            let ceph = world.ceph.as_mut().ok_or("there is no Ceph".to_owned());
            ceph.map(|ceph| {
                let marks = ceph.host_flags.entry(HostName::from(*host)).or_default();
                marks.insert((*flag).to_owned());
            })
        }
        ["balancer", change @ ("starts" | "ends")] => {
            let until = if *change == "starts" { Time::MAX } else { world.now };
            world.ceph.as_mut().map(|ceph| ceph.rebalance_until(until, world.now)).ok_or("there is no Ceph".to_owned())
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
