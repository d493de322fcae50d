//! Checks that every CephFS filesystem keeps a metadata server. An active one on the node needs a standby elsewhere.

use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::Wait;

use super::context::{CheckContext, CheckResult};
use crate::view::unknown_daemon_host;

pub(super) fn check_metadata_servers(q: &CheckContext) -> VerdictCheck {
    let name = CheckName::Mds;
    if !q.view.has_ceph() {
        return q.not_applicable(name, "declared: no Ceph on the members");
    }
    if q.view.ceph_status().is_ok_and(|ceph| ceph.mds.is_empty()) {
        return q.not_applicable(name, "Ceph has no filesystem");
    }
    q.finish_check(name, &q.view.seen.ceph, evaluate_metadata_servers(q))
}

/// A metadata server whose machine is unknown is assumed to be on this node.
fn evaluate_metadata_servers(q: &CheckContext) -> Result<CheckResult, Wait> {
    let ceph = q.view.ceph_status()?;
    let (mut here, mut standing_by, mut unknown) = (Vec::new(), 0, Vec::new());
    for mds in &ceph.mds {
        let leaves = q.view.daemon_stops_with_node(&format!("mds.{}", mds.name), q.node)?;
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
        format_count(here.len(), "metadata server"),
        format_count(standing_by, "standby")
    ));
    if here.len() > standing_by {
        result.add_blocker(match unknown.as_slice() {
            [] => Wait::NoStandbyMds { filesystems: here.into_iter().collect() },
            some => unknown_daemon_host("metadata server", some),
        });
    }
    Ok(result)
}
