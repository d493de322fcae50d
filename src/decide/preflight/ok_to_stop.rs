//! Do all placement groups stay available when all OSDs of the host stop together? One joint question: asked one by
//! one they may all pass and fail together.

use std::collections::BTreeSet;

use pitlane_model::ids::OsdId;
use pitlane_model::observed::{CephView, OkToStop, Osd};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};

pub(super) fn check(q: &Question) -> Check {
    let name = CheckName::OkToStop;
    if !q.view.has_ceph() {
        return q.not_applicable(name, "declared: no Ceph on the members");
    }
    match q.view.host(q.node) {
        Ok(None) => q.not_applicable(name, "the node carries no OSD"),
        Ok(Some(host)) => match q.view.seen.ok_to_stop.get(host) {
            Some(seen) => q.answer(name, seen, find(q)),
            None => q.answer(name, &q.view.seen.ceph, find(q)),
        },
        Err(_) => q.answer(name, &q.view.seen.ceph, find(q)),
    }
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let Some(host) = q.view.host(q.node)? else {
        return Err(Wait::HostUnknown { node: q.node.clone() });
    };
    let stop = q.view.ok_to_stop(host)?;
    let osds: BTreeSet<OsdId> = ceph.osds_of(host).map(|(id, _)| *id).collect();
    let mut result = CheckResult::new(format!(
        "{} OSDs together, {} placement groups stay available",
        stop.asked.len(),
        stop.ok_pgs
    ));
    // It is asked together with what others of ours took out.
    if !osds.is_subset(&stop.asked) {
        // The tree changed between the two answers: the yes is about other OSDs.
        result.block(Wait::HostUnknown { node: q.node.clone() });
    }
    if !stop.ok {
        result.block(Wait::NotOkToStop { host: host.clone(), bad_pgs: stop.bad_pgs });
    } else if counted_nothing(&osds, stop, ceph) {
        result.block(Wait::EmptyAnswer { host: host.clone() });
    }
    Ok(result)
}

/// "Yes", and no placement group was counted although these OSDs should hold some. Ceph says the same of OSDs that are down
/// already. New and emptied ones hold nothing, and their host is the safest to leave.
pub(super) fn counted_nothing(osds: &BTreeSet<OsdId>, answer: &OkToStop, ceph: &CephView) -> bool {
    let clean = ceph.unclean_pgs().is_empty();
    let should_hold = |id: &OsdId| {
        let out = |osd: &Osd| !osd.r#in && clean || osd.up && answer.empty;
        !ceph.weightless.contains(id) && ceph.osds.get(id).is_some_and(|osd| !out(osd))
    };
    answer.ok && answer.ok_pgs == 0 && !ceph.pools.is_empty() && osds.iter().any(should_hold)
}
