//! Checks that every CephFS filesystem keeps a metadata server. An active one on the node needs a standby elsewhere
//! that may replace it.

use std::collections::BTreeSet;

use pitlane_model::observed::MetadataServer;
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
    let mut standbys = Vec::new();
    let mut unknown = Vec::new();
    for mds in &ceph.mds {
        let leaves = context.view.would_daemon_stop_with_node(&format!("mds.{}", mds.name), context.node)?;
        if leaves.is_none() {
            unknown.push(&mds.name);
        }
        match (&mds.serves, leaves) {
            (Some(_), Some(true) | None) => here.push(mds),
            (None, Some(false)) => standbys.push(mds),
            _ => {}
        }
    }
    let mut result = CheckResult::new(format!(
        "{} active on it, {} elsewhere",
        format_count(here.len(), "metadata server"),
        format_count(standbys.len(), "standby")
    ));

    let filesystems = filesystems_without_replacement(&here, standbys);
    if !filesystems.is_empty() {
        result.add_blocker(match unknown.as_slice() {
            [] => Wait::Ceph(CephWait::NoStandbyMds { filesystems }),
            some => unknown_daemon_host_wait("metadata server", some),
        });
    }
    Ok(result)
}

/// Each standby replaces one server. Like Ceph, this first takes one in standby-replay, then one that is limited to some
/// filesystems.
fn filesystems_without_replacement(
    stopping: &[&MetadataServer],
    mut standbys: Vec<&MetadataServer>,
) -> BTreeSet<String> {
    standbys.sort_by_key(|mds| (mds.rank.is_none(), mds.only_for.is_none()));
    let mut filesystems = BTreeSet::new();
    for active in stopping {
        match standbys.iter().position(|standby| standby.may_replace(active)) {
            Some(index) => {
                standbys.remove(index);
            }
            None => filesystems.extend(active.serves.clone()),
        }
    }
    filesystems
}
