//! How many copies of each pool stay while the host is down? ok-to-stop says yes with the last copy left; we do not.

use pitlane_model::observed::Pool;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::list;

use super::question::{CheckResult, Question};
use crate::cluster_needs::ceph::{copies_after_leaving, last};

pub(super) fn check(q: &Question) -> Check {
    let name = CheckName::Redundancy;
    if !q.view.has_ceph() {
        return q.not_applicable(name, "declared: no Ceph on the members");
    }
    if q.view.host(q.node).is_ok_and(|host| host.is_none()) {
        return q.not_applicable(name, "the node carries no OSD");
    }
    q.answer(name, &q.view.seen.ceph, find(q))
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let host = q.view.host(q.node)?;
    let left = |pool: &Pool| copies_after_leaving(ceph, pool, host);
    let mut result = CheckResult::new(list(
        ceph.pools.iter().map(|pool| format!("{} keeps {} of {} copies", pool.name, left(pool), pool.size)),
    ));
    for pool in &ceph.pools {
        let have = left(pool);
        if have < pool.min_size {
            result.block(Wait::TooFewCopies { pool: pool.name.clone(), have, need: pool.min_size });
        } else if have <= last(pool) || have == pool.min_size {
            result.warn(Wait::NoSpareCopy { pool: pool.name.clone(), have });
        }
    }
    Ok(result)
}
