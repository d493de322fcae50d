//! An operator's check of the helper on every member. The loop uses the first helper that responds, so a missing one
//! would otherwise go unnoticed until it is needed.

use std::sync::Arc;

use pitlane_config::ClusterConfig;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::HelperVersion;
use pitlane_model::seen::PortError;
use pitlane_ports::Clock;

/// Asks each configured member's helper for its version, which changes nothing. Empty if no helper is configured.
pub async fn fetch_helper_versions(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Vec<(NodeName, Result<HelperVersion, PortError>)> {
    match super::wiring::build_ssh_helper(config, &clock) {
        Some(helper) => helper.installed_versions().await,
        None => Vec::new(),
    }
}
