//! The order in which members are tried. With a fixed order, every call would wait for a first node that is off.

use std::collections::BTreeSet;
use std::sync::Mutex;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;

use super::HelperMember;

pub(crate) struct MemberOrder(Mutex<Vec<HelperMember>>);

impl MemberOrder {
    pub(crate) fn new(members: &[HelperMember]) -> Self {
        Self(Mutex::new(members.to_vec()))
    }

    pub(crate) fn list_except(&self, avoid: &BTreeSet<NodeName>) -> Vec<HelperMember> {
        self.0.lock_ignoring_poison().iter().filter(|member| !avoid.contains(&member.node)).cloned().collect()
    }

    pub(crate) fn list_with_avoided_last(&self, avoid: &BTreeSet<NodeName>) -> Vec<HelperMember> {
        let mut members = self.0.lock_ignoring_poison().clone();
        members.sort_by_key(|member| avoid.contains(&member.node));
        members
    }

    pub(crate) fn move_to_front(&self, node: &NodeName) {
        self.0.lock_ignoring_poison().sort_by_key(|member| member.node != *node);
    }

    pub(crate) fn move_to_back(&self, node: &NodeName) {
        self.0.lock_ignoring_poison().sort_by_key(|member| member.node == *node);
    }
}
