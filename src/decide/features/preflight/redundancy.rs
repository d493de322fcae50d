//! Checks how many copies of each pool remain while the host is down. Ceph's ok-to-stop passes with only the last copy
//! left; this check warns about that.

use pitlane_model::observed::CephPool;
use pitlane_model::text::words::format_list;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{CephWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::{
    CopyMargin, copies_left_without_host, find_excused_daemons, max_copies_on_other_hosts,
};
use crate::view::Reading;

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
    let has_dead_daemons = find_excused_daemons(context.node, context.view)?.is_some();
    let left = |pool: &CephPool| {
        let left_if_clean = copies_left_without_host(ceph, pool, host);
        // With dead daemons the verdict accepts undersized pools, whose size overstates their copies.
        if has_dead_daemons { left_if_clean.min(max_copies_on_other_hosts(ceph, pool, host)) } else { left_if_clean }
    };

    let mut result = CheckResult::new(format_list(
        ceph.pools.iter().map(|pool| format!("{} keeps {} of {} copies", pool.name, left(pool), pool.size)),
    ));
    for pool in &ceph.pools {
        judge_remaining_copies(pool, left(pool), &mut result);
    }
    Ok(result)
}

pub(super) fn judge_remaining_copies(pool: &CephPool, have: u32, result: &mut CheckResult) {
    let name = pool.name.clone();
    match CopyMargin::of_pool(pool, have) {
        CopyMargin::TooFew => result.add_blocker(CephWait::TooFewCopies { pool: name, have, need: pool.min_size }),
        CopyMargin::LastCopy => result.add_warning(CephWait::NoSpareCopy { pool: name, have }),
        CopyMargin::AtMinSize => result.add_note(CephWait::NoSpareCopy { pool: name, have }),
        CopyMargin::Spare => {}
    }
}
