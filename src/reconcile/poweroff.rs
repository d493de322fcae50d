//! Tells every node to shut down by itself. This is the one change that passes neither the store nor the gate, because it
//! has to work when they do not. It owes nothing: Proxmox boots as it does after any `poweroff`.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::PveTask;
use pitlane_model::seen::PortError;
use pitlane_ports::PvePort;
use tokio::time::timeout;

/// A node that is too slow to be read may well take the order.
const READ_TIMEOUT: Duration = Duration::from_secs(3);
/// Proxmox takes about a second for each task, and gets two calls at once.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(15);

type NodeAnswers = BTreeMap<NodeName, Result<(), PortError>>;

/// Tells the `configured` nodes and all other members, side by side. Repeating it does no harm.
pub fn power_off_all_nodes<'a>(pve: &'a dyn PvePort, configured: &'a BTreeSet<NodeName>) -> BoxFuture<'a, NodeAnswers> {
    Box::pin(async move {
        let tell_other_members = async {
            let view = pve.observe_cluster(&BTreeSet::new(), &BTreeSet::new(), &BTreeSet::new()).await;
            match view.first.last_value() {
                Some(cluster) => {
                    let members: BTreeSet<NodeName> = cluster.nodes.keys().cloned().collect();
                    tell_nodes(pve, &(&members - configured)).await
                }
                None => NodeAnswers::new(),
            }
        };

        let (mut answers, others) = tokio::join!(tell_nodes(pve, configured), tell_other_members);
        answers.extend(others);
        answers
    })
}

async fn tell_nodes(pve: &dyn PvePort, nodes: &BTreeSet<NodeName>) -> NodeAnswers {
    // A loop instead of a closure, because the compiler cannot prove that a closure's future is `Send`.
    let mut orders = Vec::new();
    for node in nodes {
        orders.push(async move { (node.clone(), hand_over_and_shut_down_node(pve, node).await) });
    }
    join_all(orders).await.into_iter().collect()
}

/// The node's shutdown then waits for all its guests, also for those that pitlane has asked already.
pub(super) async fn hand_over_and_shut_down_node(pve: &dyn PvePort, node: &NodeName) -> Result<(), PortError> {
    cancel_own_guest_shutdowns(pve, node).await;
    pve.shut_down_node(node).await
}

/// A shutdown task holds its guest's lock, so the node would not wait for that guest. The guest itself goes on
/// shutting down. A failure here must not keep the order from the node.
async fn cancel_own_guest_shutdowns(pve: &dyn PvePort, node: &NodeName) {
    let Ok(Ok(activity)) = timeout(READ_TIMEOUT, pve.read_node_activity(node)).await else { return };

    let mut cancellations = Vec::new();
    for id in activity.guests.keys() {
        if let Some(task) = activity.latest_shutdown_of(*id).filter(|task| is_running_for_api_token(task)) {
            cancellations.push(pve.cancel_task(node, &task.upid, None));
        }
    }
    let _ = timeout(CANCEL_TIMEOUT, join_all(cancellations)).await;
}

/// The node's own tasks and HA's belong to `root@pam`.
fn is_running_for_api_token(task: &PveTask) -> bool {
    task.is_running() && task.upid.as_str().contains('!')
}
