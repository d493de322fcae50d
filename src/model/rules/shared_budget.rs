//! Budgets that several clusters share, such as for one row of racks or one technician.
//!
//! A node that is out occupies a slot in each budget to which it belongs. A drain takes its slots before it begins and
//! releases them when its case ends.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ids::{BudgetName, CaseId, ClusterName, NodeName};
use crate::time::Time;

/// One cluster's part in the shared budgets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedBudgetRules {
    pub cluster: ClusterName,
    pub budgets: Vec<SharedBudget>,
}

/// A budget, as one cluster sees it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedBudget {
    pub name: BudgetName,
    /// How many nodes may be out at once, across all of the budget's clusters.
    pub nodes_out_max: u32,
    /// The nodes of this cluster that count against the budget.
    pub nodes: CountedNodes,
}

/// Which nodes of a cluster count against a budget.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CountedNodes {
    All,
    These(BTreeSet<NodeName>),
}

impl SharedBudget {
    pub fn includes_node(&self, node: &NodeName) -> bool {
        match &self.nodes {
            CountedNodes::All => true,
            CountedNodes::These(nodes) => nodes.contains(node),
        }
    }
}

/// The slot that one node occupies in one shared budget.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct BudgetSlot {
    pub budget: BudgetName,
    pub cluster: ClusterName,
    pub node: NodeName,
    /// The case that drained the node; `None` if the node was found to be out without one.
    pub case: Option<CaseId>,
    pub since: Time,
}

impl BudgetSlot {
    /// Whether both slots are for the same node and budget, regardless of case and time.
    pub fn is_same_slot(&self, other: &Self) -> bool {
        self.budget == other.budget && self.cluster == other.cluster && self.node == other.node
    }
}
