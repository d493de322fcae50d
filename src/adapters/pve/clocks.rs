//! Reads the members' clocks. Each member is asked directly, so that one that hangs hides no other.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::future::join_all;
use pitlane_model::ids::NodeName;

use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter};

/// The most members whose clocks are read. Five give a majority even if two clocks are wrong.
const MEMBERS_MAX: usize = 5;

pub(super) async fn read_clock_offsets_secs(
    pve: &ProxmoxAdapter,
    avoided_nodes: &BTreeSet<NodeName>,
    timeout: Duration,
) -> Vec<i64> {
    let route = MemberRoute::excluding_nodes(avoided_nodes);
    let mut questions = Vec::new();
    for endpoint in pve.client.ordered_endpoints(&route).into_iter().take(MEMBERS_MAX) {
        let route = route.restricted_to_node(&endpoint.node);
        questions.push(async move {
            let call = calls::node_time(&endpoint.node);
            let answer = tokio::time::timeout(timeout, pve.client.send_call(&call, &route)).await.ok()?.ok()?;
            Some(answer.value.time.0.saturating_sub(pve.clock.now().as_second()))
        });
    }
    join_all(questions).await.into_iter().flatten().collect()
}
