//! Checks how many copies of each pool remain while the host is down. Ceph's ok-to-stop passes with only the last copy
//! left; this check warns about that.

use pitlane_model::observed::CephPool;
use pitlane_model::text::words::format_list;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{CephWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::cluster_needs::ceph::{copies_left_without_host, min_copies_for_data};
use crate::reading::Reading;

pub(super) fn check_redundancy(context: &CheckContext) -> VerdictCheck {
    let name = CheckName::Redundancy;
    if !context.view.has_ceph() {
        return context.not_applicable_check(name, "configured: no Ceph on the nodes");
    }
    if context.view.crush_host(context.node).is_known_and("the check runs, and reports it", |host| host.is_none()) {
        return context.not_applicable_check(name, "the node carries no OSD");
    }
    context.finish_check(name, &context.view.seen.ceph, evaluate_redundancy(context))
}

fn evaluate_redundancy(context: &CheckContext) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    let host = context.view.crush_host(context.node)?;
    let left = |pool: &CephPool| copies_left_without_host(ceph, pool, host);
    let mut result = CheckResult::new(format_list(
        ceph.pools.iter().map(|pool| format!("{} keeps {} of {} copies", pool.name, left(pool), pool.size)),
    ));
    for pool in &ceph.pools {
        let have = left(pool);
        if have < pool.min_size {
            result.add_blocker(CephWait::TooFewCopies { pool: pool.name.clone(), have, need: pool.min_size });
        } else if have <= min_copies_for_data(pool) || have == pool.min_size {
            result.add_warning(CephWait::NoSpareCopy { pool: pool.name.clone(), have });
        }
    }
    Ok(result)
}
