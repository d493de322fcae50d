//! Checks that all placement groups stay available when all OSDs of the host stop. Ceph is asked about them together,
//! because each may pass alone while the set fails.

use std::collections::BTreeSet;

use pitlane_model::ids::OsdId;
use pitlane_model::observed::{CephView, OkToStop, Osd};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{CephWait, Wait};

use super::context::{CheckContext, CheckResult};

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
        "{} OSDs together, {} placement groups stay available",
        stop.asked.len(),
        stop.ok_pgs
    ));
    // The query may also include the OSDs that other cases have taken out.
    if !osds.is_subset(&stop.asked) {
        // The CRUSH tree changed between the two queries, so Ceph's answer is about other OSDs.
        result.add_blocker(CephWait::HostUnknown { node: context.node.clone() });
    }
    if !stop.ok {
        result.add_blocker(CephWait::NotOkToStop { host: host.clone(), bad_pgs: stop.bad_pgs });
    } else if is_pg_count_suspiciously_zero(&osds, stop, ceph) {
        result.add_blocker(CephWait::NoPgsCounted { host: host.clone() });
    }
    Ok(result)
}

/// Whether Ceph answered "ok to stop" without counting any placement group, although these OSDs should hold some. Ceph
/// answers like that for OSDs that are already down. For new or emptied OSDs a count of zero is correct.
pub(super) fn is_pg_count_suspiciously_zero(osds: &BTreeSet<OsdId>, answer: &OkToStop, ceph: &CephView) -> bool {
    let clean = ceph.unclean_pg_counts_by_state().is_empty();
    let should_hold = |id: &OsdId| {
        let out = |osd: &Osd| !osd.r#in && clean || osd.up && answer.empty;
        !ceph.weightless.contains(id) && ceph.osds.get(id).is_some_and(|osd| !out(osd))
    };
    answer.ok && answer.ok_pgs == 0 && !ceph.pools.is_empty() && osds.iter().any(should_hold)
}
