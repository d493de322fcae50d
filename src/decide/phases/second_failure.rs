//! While a node is out, another failure is an incident by itself: nothing new begins, and people get a notice.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::OsdId;
use pitlane_model::observed::Osd;
use pitlane_model::wait::{Second, Wait};
use pitlane_model::words::{list, osds_are};

use crate::cluster_needs::spare_nodes::is_off_on_purpose;
use crate::in_place;
use crate::view::View;

/// What else has failed, if anything.
///
/// # Errors
/// It cannot be seen.
pub fn look(case: &Case, view: &View) -> Result<Option<Wait>, Wait> {
    let cluster = view.cluster()?;
    // Another node of ours in a technician's hands is no failure; the budget allowed it.
    let ours = view.held_by_others(&case.node);
    let offline: Vec<_> = cluster
        .nodes
        .iter()
        .filter(|(name, row)| !row.online && **name != case.node && !ours.contains(name))
        .map(|(name, _)| name)
        .filter(|name| !is_off_on_purpose(name, cluster, view))
        .collect();
    if !offline.is_empty() {
        return Ok(Some(Wait::SecondFailure {
            what: format!("{} {} offline", list(&offline), if offline.len() == 1 { "is" } else { "are" }),
            of: Some(Second { nodes: offline.into_iter().cloned().collect(), offline: true }),
        }));
    }
    if view.has_ceph() {
        let ceph = view.ceph()?;
        let host = ceph.hosts.get(&case.node);
        let worked_on: BTreeSet<_> =
            ours.iter().copied().chain([&case.node]).flat_map(|node| ceph.hosts_of(node)).collect();
        // In place only the served disks may be down; the rest of the host works on.
        let served = case.in_place.as_ref().filter(|_| in_place::under_way(case)).map(|parts| &parts.osds);
        let expected = |id: &OsdId, osd: &Osd| match served {
            Some(osds) if Some(&osd.host) == host => osds.contains(id),
            _ => worked_on.contains(&osd.host),
        };
        // One that was dead before the node left is no news.
        let old = |id: &OsdId, osd: &Osd| !osd.r#in && case.parts.osds_out.contains(id);
        let down: Vec<_> =
            ceph.osds.iter().filter(|(id, osd)| !osd.up && !expected(id, osd) && !old(id, osd)).collect();
        if !down.is_empty() {
            let hosts: BTreeSet<_> = down.iter().map(|(_, osd)| &osd.host).collect();
            let osds: Vec<_> = down.iter().map(|(id, _)| *id).collect();
            let theirs = ceph.buckets().filter(|(_, host)| hosts.contains(host));
            let nodes = theirs.map(|(node, _)| node.clone()).collect();
            return Ok(Some(Wait::SecondFailure {
                what: format!("{} down on {}", osds_are(&osds), list(&hosts)),
                of: Some(Second { nodes, offline: false }),
            }));
        }
    }
    Ok(None)
}
