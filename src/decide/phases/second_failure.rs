//! While a node is out, another failure is an incident in itself: nothing new starts, and operators are notified.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::OsdId;
use pitlane_model::observed::Osd;
use pitlane_model::text::words::{format_list, format_osds_with_is_or_are};
use pitlane_model::wait::{AlarmWait, FailedNodes, Wait};

use crate::cluster_needs::spare_nodes::is_off_on_purpose;
use crate::in_place;
use crate::view::DecisionView;

/// Another failure in the cluster, if there is one.
///
/// # Errors
/// The cluster or Ceph is not observed.
pub(crate) fn find_second_failure(case: &Case, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    let cluster = view.cluster()?;
    // A node that another case holds is no failure; the budget allowed it.
    let held_nodes = view.nodes_held_by_other_cases(&case.node);
    let offline: Vec<_> = cluster
        .nodes
        .iter()
        .filter(|(name, row)| !row.online && **name != case.node && !held_nodes.contains(name))
        .map(|(name, _)| name)
        .filter(|name| !is_off_on_purpose(name, cluster, view))
        .collect();
    if !offline.is_empty() {
        return Ok(Some(Wait::Alarm(AlarmWait::SecondFailure {
            what: format!("{} {} offline", format_list(&offline), if offline.len() == 1 { "is" } else { "are" }),
            of: Some(FailedNodes { nodes: offline.into_iter().cloned().collect(), offline: true }),
        })));
    }
    if view.has_ceph() {
        let ceph = view.ceph_status()?;
        let host = ceph.hosts.get(&case.node);
        let worked_on: BTreeSet<_> =
            held_nodes.iter().copied().chain([&case.node]).flat_map(|node| ceph.crush_buckets_of_node(node)).collect();
        // In a service in place only the serviced disks may be down; the rest of the host keeps running.
        let served =
            case.in_place.as_ref().filter(|_| in_place::is_in_place_repair_under_way(case)).map(|parts| &parts.osds);
        let expected = |id: &OsdId, osd: &Osd| match served {
            Some(osds) if Some(&osd.host) == host => osds.contains(id),
            _ => worked_on.contains(&osd.host),
        };
        // Ignore an OSD that was already out before the node left.
        let old = |id: &OsdId, osd: &Osd| !osd.r#in && case.parts.osds_out.contains(id);
        let down: Vec<_> =
            ceph.osds.iter().filter(|(id, osd)| !osd.up && !expected(id, osd) && !old(id, osd)).collect();
        if !down.is_empty() {
            let hosts: BTreeSet<_> = down.iter().map(|(_, osd)| &osd.host).collect();
            let osds: Vec<_> = down.iter().map(|(id, _)| *id).collect();
            let theirs = ceph.nodes_with_crush_buckets().filter(|(_, host)| hosts.contains(host));
            let nodes = theirs.map(|(node, _)| node.clone()).collect();
            return Ok(Some(Wait::Alarm(AlarmWait::SecondFailure {
                what: format!("{} down on {}", format_osds_with_is_or_are(&osds), format_list(&hosts)),
                of: Some(FailedNodes { nodes, offline: false }),
            })));
        }
    }
    Ok(None)
}
