//! Checks that all placement groups stay available when all OSDs of the host stop. Ceph is asked about them together,
//! because each may pass alone while the set fails.

use std::collections::BTreeSet;

use pitlane_model::ids::OsdId;
use pitlane_model::observed::{CephView, OkToStop};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{CephWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::{ensure_pools_keep_min_size, find_excused_daemons};

pub(super) fn check_ok_to_stop(context: &CheckContext) -> VerdictCheck {
    let name = CheckName::OkToStop;
    if !context.view.has_ceph() {
        return context.not_applicable_check(name, "configured: no Ceph on the nodes");
    }
    match context.view.crush_host(context.node) {
        Ok(None) => context.not_applicable_check(name, "the node carries no OSD"),
        Ok(Some(host)) => match context.view.seen.ok_to_stop.get(host) {
            Some(seen) => context.finish_check(name, seen, evaluate_host_ok_to_stop(context)),
            None => context.finish_check(name, &context.view.seen.ceph, evaluate_host_ok_to_stop(context)),
        },
        // If unknown, the check reports it.
        Err(_) => context.finish_check(name, &context.view.seen.ceph, evaluate_host_ok_to_stop(context)),
    }
}

fn evaluate_host_ok_to_stop(context: &CheckContext) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    // Unreachable: the caller has handled a node without OSDs.
    let Some(host) = context.view.crush_host(context.node)? else {
        return Err(CephWait::HostUnknown { node: context.node.clone() }.into());
    };
    let stop = context.view.host_ok_to_stop(host)?;
    let osds: BTreeSet<OsdId> = ceph.osds_on_host(host).map(|(id, _)| *id).collect();

    let mut result = CheckResult::new(format!(
        "{} OSDs together, {} placement groups examined",
        stop.asked.len(),
        stop.ok_pgs + stop.bad_pgs
    ));

    // The query may also include the OSDs that other cases have taken out.
    if !osds.is_subset(&stop.asked) {
        // The CRUSH tree changed between the two queries, so Ceph's answer is about other OSDs.
        result.add_blocker(CephWait::HostUnknown { node: context.node.clone() });
    }
    if !stop.ok {
        result.add_blocker(CephWait::NotOkToStop { host: host.clone(), bad_pgs: stop.bad_pgs });
    } else if stop.ok_pgs == 0
        && has_missing_osd(&osds, ceph)
        && find_excused_daemons(context.node, context.view)?.is_none()
    {
        // Ceph approves OSDs that are down. For OSDs that run, Ceph 20 may count nothing although all is well.
        result.add_blocker(CephWait::NoPgsCounted { host: host.clone() });
    } else {
        add_blocker_for_joint_stop(ceph, &osds, stop, &mut result);
    }

    Ok(result)
}

fn has_missing_osd(osds: &BTreeSet<OsdId>, ceph: &CephView) -> bool {
    !ceph.pools.is_empty() && ceph.missing_osds().iter().any(|id| osds.contains(id) && !ceph.weightless.contains(id))
}

/// Ceph's yes proves nothing, so the copies are counted if other cases have taken OSDs out. The check `redundancy` counts
/// them for the node's own OSDs.
pub(super) fn add_blocker_for_joint_stop(
    ceph: &CephView,
    own: &BTreeSet<OsdId>,
    answer: &OkToStop,
    result: &mut CheckResult,
) {
    if !answer.asked.is_subset(own)
        && let Err(too_few) = ensure_pools_keep_min_size(ceph, &answer.asked)
    {
        result.add_blocker(too_few);
    }
}
