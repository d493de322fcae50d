//! Spares a node the listing of its services while guests migrate off it. Proxmox starts one `systemctl` for each service,
//! which takes seconds on a busy node, and a drain asks about its node in every turn.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::time::{Time, is_within_last};

use super::wire::ServiceRow;

/// Shorter than any reboot, so that a list never outlives the services in it.
const REUSE_FOR: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(super) struct ServiceList {
    pub rows: Vec<ServiceRow>,
    pub read_at: Time,
}

/// The last list of each node on which a migration was running.
#[derive(Default)]
pub(super) struct ServiceListsOfBusyNodes(Mutex<BTreeMap<NodeName, ServiceList>>);

impl ServiceListsOfBusyNodes {
    pub(super) fn find_recent(&self, node: &NodeName, now: Time) -> Option<ServiceList> {
        let lists = self.0.lock_ignoring_poison();
        lists.get(node).filter(|list| is_within_last(now, list.read_at, REUSE_FOR)).cloned()
    }

    pub(super) fn remember(&self, node: &NodeName, list: ServiceList) {
        self.0.lock_ignoring_poison().insert(node.clone(), list);
    }

    pub(super) fn forget(&self, node: &NodeName) {
        self.0.lock_ignoring_poison().remove(node);
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::time::time_after;

    use super::*;

    #[test]
    fn a_list_is_reused_only_briefly_and_while_its_node_is_busy() {
        let lists = ServiceListsOfBusyNodes::default();
        let node = NodeName::from("pve3");
        let after = |secs| time_after(Time::UNIX_EPOCH, Duration::from_secs(secs));
        lists.remember(&node, ServiceList { rows: Vec::new(), read_at: after(0) });

        assert!(lists.find_recent(&node, after(10)).is_some());
        assert!(lists.find_recent(&node, after(31)).is_none());
        assert!(lists.find_recent(&"pve1".into(), after(10)).is_none());
        lists.forget(&node);
        assert!(lists.find_recent(&node, after(10)).is_none());
    }
}
