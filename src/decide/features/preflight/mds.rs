//! Checks that every CephFS filesystem keeps a metadata server.

use pitlane_model::text::words::format_count;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::Wait;

use super::context::{CheckContext, CheckResult};
use crate::rules::cluster_needs::forecast_metadata_failover;
use crate::view::Reading;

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

fn evaluate_metadata_servers(context: &CheckContext) -> Result<CheckResult, Wait> {
    let failover = forecast_metadata_failover(context.node, context.view)?;
    let mut result = CheckResult::new(format!(
        "{} active on it, {} elsewhere",
        format_count(failover.active_on_node, "metadata server"),
        format_count(failover.standbys_elsewhere, "standby")
    ));

    if let Some(obstacle) = failover.obstacle {
        result.add_blocker(obstacle);
    }
    Ok(result)
}
