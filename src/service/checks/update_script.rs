//! Asks every node's `pitlane-work` what it can do, and which checks and scripts are installed.

use std::sync::Arc;

use futures::future::join_all;
use pitlane_cli::UpdateScriptAnswer;
use pitlane_config::ClusterConfig;
use pitlane_ports::{Clock, HelperPort};

use crate::service::wiring;

/// Returns nothing without `hand.work_key`.
pub(super) async fn probe_update_scripts(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Vec<UpdateScriptAnswer> {
    let settings = config.helper.as_ref().filter(|helper| helper.work_key.is_some());
    let (Some(helper), Some(settings)) = (&wiring::build_ssh_helper(config, &clock), settings) else {
        return Vec::new();
    };
    let nodes = settings.members.iter().map(|member| &member.node);
    join_all(nodes.map(|node| async move { (node.clone(), helper.read_software(node).await) })).await
}
