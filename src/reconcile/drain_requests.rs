//! A node that a person has just asked to drain has no case yet, so nothing that is remembered wishes for a look at it. It is looked
//! at all the same: else the first thing that the person reads is that nothing was read yet.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Wish;
use pitlane_model::request::{Ask, Request};

/// Adds what the first judgement of each asked node needs.
pub(super) fn look_at_drained(mut wish: Wish, requests: &[Request]) -> Wish {
    let drains = requests.iter().filter_map(|request| match &request.ask {
        Ask::Drain { node, .. } | Ask::Schedule { node, .. } => Some(node),
        _ => None,
    });
    let new: Vec<&NodeName> = drains.filter(|node| !wish.nodes.contains(*node)).collect();
    if wish.avoid.is_empty() {
        // No node is read through itself, and one at a time: a small cluster needs its second opinion.
        wish.avoid.extend(new.first().map(|node| (*node).clone()));
    }
    for node in new {
        wish.nodes.insert(node.clone());
        wish.surveys.insert(node.clone());
        wish.inventory.insert(node.clone());
    }
    wish
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::{Person, RequestId};

    use super::*;

    #[test]
    fn a_node_that_is_asked_for_is_looked_at_and_not_asked_about_itself() {
        let drain = |node: &str| Request {
            id: RequestId::from(node),
            by: Person::from("anna"),
            at: "2026-03-01T10:00:00Z".parse().expect("an instant"),
            ask: Ask::Drain { node: node.into(), reason: "fan".into(), yes: false },
        };
        let wish = look_at_drained(Wish::default(), &[drain("pve2"), drain("pve3")]);
        assert_eq!(wish.nodes, ["pve2", "pve3"].map(NodeName::from).into());
        assert_eq!((wish.avoid, wish.surveys), ([NodeName::from("pve2")].into(), wish.nodes));
        let busy = Wish { avoid: [NodeName::from("pve1")].into(), ..Wish::default() };
        assert_eq!(look_at_drained(busy, &[drain("pve2")]).avoid, [NodeName::from("pve1")].into());
    }
}
