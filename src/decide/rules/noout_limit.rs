//! The root helper sets noout only on a few hosts at a time. Work that it would refuse halfway must not begin.

use std::collections::BTreeSet;

use pitlane_model::ids::{HostName, NodeName};
use pitlane_model::observed::CephView;
use pitlane_model::wait::{FlagWait, MaintenanceWait, StopWait, Wait};

use crate::view::DecisionView;

/// Why the helper would refuse noout for this node's host.
///
/// # Errors
/// Ceph or the helper is not observed.
pub(crate) fn find_obstacle_to_noout(node: &NodeName, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    let Some(own_host) = view.crush_host_unless_split(node)? else { return Ok(None) };
    let ceph = view.ceph_status()?;
    let mut held = view.nodes_held_by_other_cases(node);
    held.retain(|other| ceph.hosts.contains_key(*other));
    let mut flagged = buckets_with_noout(ceph);
    flagged.retain(|bucket| !held.iter().any(|other| ceph.hosts.get(*other) == Some(bucket)));

    let others = held.len() + flagged.len();
    if others == 0 || ceph.has_noout(own_host) {
        return Ok(None);
    }
    let Some(max) = read_limit(view)?.filter(|max| others >= *max as usize) else { return Ok(None) };

    if flagged.is_empty() {
        return Ok(Some(MaintenanceWait::HelperLimit { out: held.into_iter().cloned().collect(), max }.into()));
    }
    Ok(Some(FlagWait::NooutLimit { flagged, max }.into()))
}

/// # Errors
/// The helper would refuse one of these hosts, or that is unknown.
pub(crate) fn ensure_hosts_may_get_noout(hosts: &BTreeSet<HostName>, view: &DecisionView) -> Result<(), Wait> {
    if hosts.is_empty() {
        return Ok(());
    }

    let needed = hosts.len() + buckets_with_noout(view.ceph_status()?).len();
    match read_limit(view)? {
        Some(max) if needed > max as usize => Err(StopWait::NooutNotAllowed.into()),
        _ => Ok(()),
    }
}

/// `None` if any number of hosts may have noout.
fn read_limit(view: &DecisionView) -> Result<Option<u32>, Wait> {
    if !view.rules.ceph_through_helper {
        return Ok(None);
    }
    let helper = view.helper_status()?;
    Ok((!helper.may_disarm_ha).then_some(helper.nodes_max.max(1)))
}

fn buckets_with_noout(ceph: &CephView) -> Vec<HostName> {
    ceph.host_flags.keys().filter(|place| place.is_bucket() && ceph.has_noout(place)).cloned().collect()
}
