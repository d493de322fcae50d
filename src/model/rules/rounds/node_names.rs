//! Compares the nodes that a round file names with the cluster's members. Like host names, they count in any case.

use std::collections::BTreeSet;

use super::{NodeSelection, RoundFile};
use crate::ids::NodeName;
use crate::text::spelling::nearest_name;
use crate::text::words::format_list;

impl RoundFile {
    pub fn includes_node(&self, node: &NodeName) -> bool {
        let is_selected = self.nodes == NodeSelection::default() || find_node(self.listed_nodes(), node).is_some();
        is_selected && find_node(&self.except, node).is_none()
    }

    /// A sentence for the plan; `None` if the round is for all nodes.
    pub fn describe_nodes_left_out(&self) -> Option<String> {
        if self.nodes == NodeSelection::default() {
            return (!self.except.is_empty()).then(|| format!("It leaves out {}.", format_list(&self.except)));
        }
        let included = self.listed_nodes().iter().filter(|node| self.includes_node(node));
        Some(format!("It leaves out all nodes but {}.", format_list(included)))
    }

    /// The node's index in `order`, if it is named there.
    pub fn position_in_order(&self, node: &NodeName) -> Option<usize> {
        find_node(&self.order, node)
    }

    /// Names the nodes that are not among `members`, with the nearest names.
    pub fn describe_unknown_nodes<'a>(&self, members: impl IntoIterator<Item = &'a NodeName>) -> Option<String> {
        let members: Vec<NodeName> = members.into_iter().cloned().collect();
        let named = self.listed_nodes().iter().chain(&self.except).chain(&self.order);
        let unknown: BTreeSet<_> = named.filter(|node| find_node(&members, node).is_none()).collect();
        if unknown.is_empty() {
            return None;
        }
        let describe = |node: &NodeName| match nearest_name(node.as_str(), members.iter().map(NodeName::as_str)) {
            Some(nearest) => format!("{node} (did you mean {nearest}?)"),
            None => node.to_string(),
        };
        let unknown = format_list(unknown.into_iter().map(describe));
        Some(format!("the cluster has no {unknown}; members are {}", format_list(&members)))
    }
}

fn find_node(nodes: &[NodeName], wanted: &NodeName) -> Option<usize> {
    nodes.iter().position(|node| node.as_str().eq_ignore_ascii_case(wanted.as_str()))
}

#[cfg(test)]
mod tests {
    use super::super::RoundWork;
    use super::*;

    #[test]
    fn a_name_counts_in_any_case_and_an_unknown_one_gets_the_nearest() {
        let members = ["pve1", "pve2"].map(NodeName::from);
        let mut file = RoundFile::new("may", RoundWork::Upgrade);
        assert_eq!(file.describe_nodes_left_out(), None);
        file.except = vec!["PVE1".into()];
        assert_eq!(file.describe_nodes_left_out().as_deref(), Some("It leaves out PVE1."));
        file.order = vec!["Pve2".into()];
        assert!(!file.includes_node(&members[0]) && file.includes_node(&members[1]));
        assert_eq!(file.position_in_order(&members[1]), Some(0));
        assert_eq!(file.describe_unknown_nodes(&members), None);
        file.except = vec!["pve-2".into(), "pve9".into()];
        let expected = "the cluster has no pve-2 (did you mean pve2?) and pve9; members are pve1 and pve2";
        assert_eq!(file.describe_unknown_nodes(&members).as_deref(), Some(expected));
    }
}
