//! What a case means for pitlane, if that is installed on a node.

use super::Case;
use crate::rules::{DeclaredLocation, Rules};

impl Case {
    /// Whether the work may switch off the node on which pitlane is installed.
    pub fn may_take_pitlane_down(&self, rules: &Rules) -> bool {
        let stays_in_service = self.in_place.is_some() || self.is_updated_in_place();
        !stays_in_service && matches!(&rules.own.declared, DeclaredLocation::Node(node) if *node == self.node)
    }
}
