//! Asks every node whether `pitlane-restore` answers, since any node may have to take the guests of another.

use futures::future::join_all;
use pitlane_config::ClusterConfig;
use pitlane_model::ids::NodeName;
use pitlane_model::seen::PortError;

use crate::service::wiring;

/// Returns nothing without `hand.restore_key`.
pub(super) async fn probe_restore_scripts(config: &ClusterConfig) -> Vec<(NodeName, Result<(), PortError>)> {
    let (Some(script), Some(helper)) = (&wiring::build_restore_script(config), &config.helper) else {
        return Vec::new();
    };
    let nodes = helper.members.iter().map(|member| &member.node);
    join_all(nodes.map(|node| async move { (node.clone(), script.check_script(node).await) })).await
}
