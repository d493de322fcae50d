//! Checks that every CephFS filesystem keeps a metadata server. An active one on the node needs a standby elsewhere.

use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{CephWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::view::{Reading, unknown_daemon_host_wait};

pub(super) fn check_metadata_servers(context: &CheckContext) -> VerdictCheck {
    let name = CheckName::Mds;
    if !context.view.has_ceph() {
        return context.not_applicable_check(name, "configured: no Ceph on the nodes");
    }
    if context.view.ceph_status().is_known_and("the check runs, and reports it", |ceph| ceph.mds.is_empty()) {
        return context.not_applicable_check(name, "Ceph has no filesystem");
    }
    context.finish_check(name, &context.view.seen.ceph, evaluate_metadata_servers(context))
}

/// A metadata server whose machine is unknown is assumed to be on this node.
fn evaluate_metadata_servers(context: &CheckContext) -> Result<CheckResult, Wait> {
    let ceph = context.view.ceph_status()?;
    let mut here = Vec::new();
    let mut standing_by = 0;
    let mut unknown = Vec::new();
    for mds in &ceph.mds {
        let leaves = context.view.would_daemon_stop_with_node(&format!("mds.{}", mds.name), context.node)?;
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
            [] => Wait::Ceph(CephWait::NoStandbyMds { filesystems: here.into_iter().collect() }),
            some => unknown_daemon_host_wait("metadata server", some),
        });
    }
    Ok(result)
}
