//! Does every filesystem keep a metadata server? An active one on the node needs a standby elsewhere.

use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;
use pitlane_model::words::count;

use super::question::{CheckResult, Question};
use crate::view::nowhere;

pub(super) fn check(q: &Question) -> Check {
    let name = CheckName::Mds;
    if !q.view.has_ceph() {
        return q.not_applicable(name, "declared: no Ceph on the members");
    }
    if q.view.ceph().is_ok_and(|ceph| ceph.mds.is_empty()) {
        return q.not_applicable(name, "Ceph has no filesystem");
    }
    q.answer(name, &q.view.seen.ceph, find(q))
}

/// One whose machine is unknown is counted here if it serves, and not counted elsewhere if it stands by.
fn find(q: &Question) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph()?;
    let (mut here, mut standing_by, mut unknown) = (Vec::new(), 0, Vec::new());
    for mds in &ceph.mds {
        let leaves = q.view.leaves(&format!("mds.{}", mds.name), q.node)?;
        if leaves.is_none() {
            unknown.push(&mds.name);
        }
        match (&mds.serves, leaves) {
            (Some(filesystem), Some(true) | None) => here.push(filesystem.clone()),
            (None, Some(false)) => standing_by += 1,
            _ => {}
        }
    }
    let mut result = CheckResult::new(format!(
        "{} active on it, {} elsewhere",
        count(here.len(), "metadata server"),
        count(standing_by, "standby")
    ));
    if here.len() > standing_by {
        result.block(match unknown.as_slice() {
            [] => Wait::NoStandbyMds { filesystems: here.into_iter().collect() },
            some => nowhere("metadata server", some),
        });
    }
    Ok(result)
}
