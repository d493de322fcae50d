//! What cards and plans say about the cluster's own losses when a node dies. `node_loss` finds them.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{Advice, Finding, FindingKind as Kind, Will};
use pitlane_model::words::{guests, list};

use super::backups::Loss;
use super::facts::Facts;
use super::node_loss::storages_served_on;
use crate::cluster_needs::ceph::CephStop;
use crate::cluster_needs::replicated_storage::may_be_on_members;
use crate::cluster_needs::storage_servers::Server;

const ADD_A_VOTE: &str =
    "add a quorum device (pvecm qdevice setup) or a member, or bring back the votes that are missing";

pub fn findings(will: &Will, facts: &Facts) -> [Option<Finding>; 4] {
    [quorum(will, facts), ceph(will, facts), server(will, facts), replicated(will, facts)]
}

fn finding(kind: Kind, text: String, remedy: &str) -> Option<Finding> {
    Some(Finding { kind, text, remedy: remedy.to_owned() })
}

fn quorum(will: &Will, facts: &Facts) -> Option<Finding> {
    let losses = &facts.losses.quorum;
    if let Some(votes) = losses.get(&will.node) {
        let (left, total) = (votes.left, votes.total);
        let text = format!(
            "without its node {left} of {total} votes stay: the cluster has no quorum, and no guest can start"
        );
        return finding(Kind::QuorumLost, text, ADD_A_VOTE);
    }
    let (other, _) = losses.first_key_value().filter(|_| will.ha)?;
    finding(
        Kind::NeedsAnotherMachine,
        format!("if {other} dies, the cluster has no quorum, and HA resets its node"),
        ADD_A_VOTE,
    )
}

/// The guest stops wherever it runs, so the death of any node counts.
fn ceph(will: &Will, facts: &Facts) -> Option<Finding> {
    let on_any_node = || {
        let mut storages = will.setup.disks.iter().map(|disk| disk.storage());
        storages.find_map(|storage| Some((storage, facts.losses.ceph.get(storage)?.values().next()?)))
    };
    let (storage, stop) = facts.losses.ceph_stop(will, &will.node).or_else(on_any_node)?;
    let nodes =
        facts.losses.ceph.get(storage)?.iter().filter(|(_, other)| *other == stop).map(|(node, _)| node);
    let nodes: Vec<_> = nodes.collect();
    let which = match nodes.as_slice() {
        [one] => one.to_string(),
        several => format!("any of {}", list(several)),
    };
    let remedy = match stop {
        CephStop::Monitors { .. } => "run three monitors, each on a node of its own",
        CephStop::Pool { .. } => "give the pool a size above its min_size, and enough hosts for that size",
    };
    finding(Kind::CephStops, format!("storage {storage} stops if {which} dies: {}", explain(stop)), remedy)
}

fn explain(stop: &CephStop) -> String {
    match stop {
        CephStop::Monitors { left, monitors } => {
            format!(
                "{left} of {monitors} monitors stay, so its guests on all nodes wait until a monitor is back"
            )
        }
        CephStop::Pool { name, left, needed, heals } => format!(
            "pool {name} keeps {left} of the {needed} copies that it needs, so its guests on all nodes wait until {}",
            if *heals { "Ceph has made new copies" } else { "the node is back; Ceph cannot make new copies" }
        ),
    }
}

fn server(will: &Will, facts: &Facts) -> Option<Finding> {
    will.setup.disks.iter().map(|disk| disk.storage()).find_map(|storage| {
        let server = match facts.losses.servers.get(storage)? {
            Server::Node(node) => node.to_string(),
            Server::Guest(id) if *id != will.guest => format!("guest {}", facts.wills.get(id)?.label()),
            Server::Guest(_) => return None,
        };
        finding(
            Kind::NeedsAnotherMachine,
            format!("its disks go down with {server}, which serves storage {storage}"),
            "keep a backup on another machine, or move its disks to a storage that needs no single node",
        )
    })
}

fn replicated(will: &Will, facts: &Facts) -> Option<Finding> {
    let mut stores =
        will.setup.disks.iter().filter_map(|disk| facts.cluster.stores.get_key_value(disk.storage()));
    let (name, store) = stores.find(|(name, store)| {
        may_be_on_members(name, store, facts.rules) && !facts.losses.servers.contains_key(name.as_str())
    })?;
    finding(
        Kind::CopiesUnknown,
        format!(
            "pitlane cannot see whether storage {name} ({}) has a complete copy without its node",
            store.kind
        ),
        "watch it with its own tools; if no member holds its data, list it in recovery.served_outside",
    )
}

/// For the top of a dead node's plan: what stops on the other nodes.
pub fn advice(loss: &Loss, facts: &Facts) -> Vec<Advice> {
    let node = &loss.node;
    let stopped = facts.losses.ceph.iter().filter_map(|(storage, stops)| Some((storage, stops.get(node)?)));
    let ceph = stopped.map(|(storage, stop)| {
        Advice::new(
            format!(
                "Storage {storage} stops without {node}: {}. Start no guest on it before that.",
                explain(stop)
            ),
            [],
        )
    });
    let mut served = storages_served_on(node, facts);
    served.extend(loss.storages.iter().filter(|name| facts.servers.contains_key(name.as_str())).cloned());
    ceph.chain(served.iter().filter_map(|storage| users_elsewhere(storage, loss, facts))).collect()
}

fn users_elsewhere(storage: &str, loss: &Loss, facts: &Facts) -> Option<Advice> {
    let uses = |will: &&Will| will.setup.disks.iter().any(|disk| disk.storage() == storage);
    let users: Vec<_> =
        facts.wills.values().filter(|will| will.runs && will.node != loss.node).filter(uses).collect();
    let nodes: BTreeSet<&NodeName> = users.iter().map(|will| &will.node).collect();
    nodes.first()?;
    let server =
        facts.servers.get(storage).map_or(loss.node.to_string(), |will| format!("guest {}", will.label()));
    let ids: Vec<_> = users.iter().map(|will| will.guest).collect();
    let text = format!(
        "Storage {storage} stops with {server}, which stops {} on {}, too.",
        guests(&ids),
        list(&nodes)
    );
    Some(if loss.storages.contains(storage) {
        let begin = nodes.iter().map(|node| format!("pitlane recovery begin {node} --storage {storage}"));
        Advice::new(
            format!("{text} If {} is dead and will not be back soon, plan their recovery, too:", loss.node),
            begin,
        )
    } else {
        Advice::new(format!("{text} Bring that guest back first, then check them."), [])
    })
}
