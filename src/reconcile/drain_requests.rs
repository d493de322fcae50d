//! Adds nodes with a pending drain request to the read plan. Such a node has no case yet, so it would not be read
//! otherwise. The first reply to the operator would then only say that nothing is known about the node.

use pitlane_model::ids::NodeName;
use pitlane_model::observation::ReadPlan;
use pitlane_model::request::{OperatorRequest, RequestKind};

/// Adds the reads that the first verdict on each requested node needs.
pub(super) fn add_requested_nodes(mut read_plan: ReadPlan, requests: &[OperatorRequest]) -> ReadPlan {
    let drains = requests.iter().filter_map(|request| match &request.ask {
        RequestKind::Drain { node, .. } | RequestKind::Schedule { node, .. } => Some(node),
        _ => None,
    });
    let new: Vec<&NodeName> = drains.filter(|node| !read_plan.nodes.contains(*node)).collect();
    if read_plan.avoided_members.is_empty() {
        // Do not send API calls through the node that is to be drained. Avoid only the first such node, so that a small
        // cluster still has a second member to ask.
        read_plan.avoided_members.extend(new.first().map(|node| (*node).clone()));
    }
    for node in new {
        read_plan.nodes.insert(node.clone());
        read_plan.surveys.insert(node.clone());
        read_plan.inventory.insert(node.clone());
        read_plan.descriptions.leaving.insert(node.clone());
    }
    read_plan
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::{Person, RequestId};

    use super::*;

    #[test]
    fn a_requested_node_is_read_through_other_members() {
        let drain = |node: &str| OperatorRequest {
            id: RequestId::from(node),
            by: Person::from("anna"),
            at: "2026-03-01T10:00:00Z".parse().expect("an instant"),
            ask: RequestKind::Drain {
                node: node.into(),
                reason: "fan".into(),
                yes: false,
                shut_down: Default::default(),
                no_ticket: false,
                approved_plan: None,
            },
            revision: None,
        };
        let read_plan = add_requested_nodes(ReadPlan::default(), &[drain("pve2"), drain("pve3")]);
        assert_eq!(read_plan.nodes, ["pve2", "pve3"].map(NodeName::from).into());
        assert_eq!((read_plan.avoided_members, read_plan.surveys), ([NodeName::from("pve2")].into(), read_plan.nodes));
        let busy = ReadPlan { avoided_members: [NodeName::from("pve1")].into(), ..ReadPlan::default() };
        assert_eq!(add_requested_nodes(busy, &[drain("pve2")]).avoided_members, [NodeName::from("pve1")].into());
    }
}
