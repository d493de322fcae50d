//! The findings and advice that describe what the cluster itself loses when a node dies. `plan::node_loss` computes
//! those losses.

use std::collections::BTreeSet;

use pitlane_model::api::recovery::RecoveryInstruction;
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::{FindingKind, GuestRecoveryInfo, RecoveryFinding};
use pitlane_model::text::words::{format_guest_ids, format_list};

use crate::features::recovery::plan::{LostResources, RecoveryFacts, storages_served_on};
use crate::rules::cluster_needs::{
    CephStoppage, QuorumServer, StorageServer, find_qdevice_problems, may_store_data_on_members,
};

const ADD_VOTE_REMEDY: &str =
    "add a quorum device (pvecm qdevice setup) or a node, or bring back the votes that are missing";
fn suggest_doctor() -> Message {
    message!("[pitlane doctor] shows what cannot be read")
}

pub(crate) fn node_loss_findings(
    recovery_info: &GuestRecoveryInfo,
    facts: &RecoveryFacts,
) -> [Option<RecoveryFinding>; 4] {
    [
        quorum_finding(recovery_info, facts),
        ceph_finding(recovery_info, facts),
        storage_server_finding(recovery_info, facts),
        unknown_storage_redundancy_finding(recovery_info, facts),
    ]
}

fn build_finding(kind: FindingKind, text: String, remedy: impl Into<Message>) -> Option<RecoveryFinding> {
    Some(RecoveryFinding { kind, text, remedy: remedy.into() })
}

fn quorum_finding(recovery_info: &GuestRecoveryInfo, facts: &RecoveryFacts) -> Option<RecoveryFinding> {
    if facts.losses.votes.is_none() {
        return build_finding(
            FindingKind::MayNotStart,
            "pitlane cannot tell whether the cluster has quorum without its node: the votes are unread".to_owned(),
            suggest_doctor(),
        );
    }

    let losses = &facts.losses.quorum;
    if let Some(votes) = losses.get(&recovery_info.node) {
        let left = votes.left;
        let total = votes.total;
        let text =
            format!("without its node {left} of {total} votes stay: the cluster has no quorum, and no guest can start");
        return build_quorum_finding(FindingKind::QuorumLost, text, &recovery_info.node, facts);
    }

    if !recovery_info.ha {
        // Without quorum, only a node with HA guests resets itself.
        return None;
    }
    let (other, _) = losses.first_key_value()?;
    build_quorum_finding(
        FindingKind::NeedsAnotherMachine,
        format!("if {other} dies, the cluster has no quorum, and HA resets its node"),
        other,
        facts,
    )
}

/// If there is a quorum device, adds why it would not make up for `failed_node`.
fn build_quorum_finding(
    kind: FindingKind,
    text: String,
    failed_node: &NodeName,
    facts: &RecoveryFacts,
) -> Option<RecoveryFinding> {
    let server = facts.losses.quorum_server.as_ref().filter(|server| &server.node == failed_node);
    let problem = || find_qdevice_problems(facts.losses.votes?, |node| node != failed_node).into_iter().next();
    match server.map(QuorumServer::to_wait).or_else(problem) {
        Some(cause) => build_finding(kind, format!("{text}; {cause}"), cause.remedy()),
        None => build_finding(kind, text, ADD_VOTE_REMEDY),
    }
}

/// The finding if one node's failure would stop a Ceph storage of the guest. That stops the guest wherever it runs, so
/// the failure of any node counts.
fn ceph_finding(recovery_info: &GuestRecoveryInfo, facts: &RecoveryFacts) -> Option<RecoveryFinding> {
    let is_unread = |storage: &&str| facts.losses.unread_ceph.contains(*storage);
    if let Some(storage) = recovery_info.setup.disks.iter().map(|disk| disk.storage_name()).find(is_unread) {
        let text = format!("pitlane cannot tell whether storage {storage} works without its node: Ceph is unread");
        return build_finding(FindingKind::CopiesUnknown, text, suggest_doctor());
    }

    let on_any_node = || {
        let mut storages = recovery_info.setup.disks.iter().map(|disk| disk.storage_name());
        storages.find_map(|storage| Some((storage, facts.losses.ceph.get(storage)?.values().next()?)))
    };
    let (storage, stop) =
        facts.losses.find_stopped_ceph_storage(recovery_info, &recovery_info.node).or_else(on_any_node)?;

    let nodes = facts.losses.ceph.get(storage)?.iter().filter(|(_, other)| *other == stop).map(|(node, _)| node);
    let nodes: Vec<_> = nodes.collect();
    let which = match nodes.as_slice() {
        [one] => one.to_string(),
        several => format!("any of {}", format_list(several)),
    };

    let remedy = match stop {
        CephStoppage::Monitors { .. } => "run three monitors, each on a node of its own",
        CephStoppage::Pool { .. } => "give the pool a size above its min_size, and enough hosts for that size",
    };
    build_finding(
        FindingKind::CephStops,
        format!("storage {storage} stops if {which} dies: {}", describe_ceph_stop(stop)),
        remedy,
    )
}

fn describe_ceph_stop(stoppage: &CephStoppage) -> String {
    match stoppage {
        CephStoppage::Monitors { left, monitors } => {
            format!("{left} of {monitors} monitors stay, so its guests on all nodes wait until a monitor is back")
        }
        CephStoppage::Pool { name, left, needed, heals } => format!(
            "pool {name} keeps {left} of the {needed} copies that it needs, so its guests on all nodes wait until {}",
            if *heals { "Ceph has made new copies" } else { "the node is back; Ceph cannot make new copies" }
        ),
    }
}

fn storage_server_finding(recovery_info: &GuestRecoveryInfo, facts: &RecoveryFacts) -> Option<RecoveryFinding> {
    recovery_info.setup.disks.iter().map(|disk| disk.storage_name()).find_map(|storage| {
        let server = match facts.losses.servers.get(storage)? {
            StorageServer::Node(node) => node.to_string(),
            StorageServer::Guest(id) if *id != recovery_info.guest => {
                format!("guest {}", facts.guests.get(id)?.id_and_name())
            }
            // The guest serves this storage itself, so it depends on no other machine.
            StorageServer::Guest(_) => return None,
        };
        build_finding(
            FindingKind::NeedsAnotherMachine,
            format!("its disks go down with {server}, which serves storage {storage}"),
            "keep a backup on another server, or move its disks to a storage that needs no single node",
        )
    })
}

fn unknown_storage_redundancy_finding(
    recovery_info: &GuestRecoveryInfo,
    facts: &RecoveryFacts,
) -> Option<RecoveryFinding> {
    let mut stores =
        recovery_info.setup.disks.iter().filter_map(|disk| facts.cluster.stores.get_key_value(disk.storage_name()));
    let (name, store) = stores.find(|(name, store)| {
        may_store_data_on_members(name, store, facts.rules) && !facts.losses.servers.contains_key(name.as_str())
    })?;
    build_finding(
        FindingKind::CopiesUnknown,
        format!("pitlane cannot tell whether storage {name} ({}) has a complete copy without its node", store.kind),
        "watch it with its own tools; if no cluster node holds its data, list it in recovery.served_outside",
    )
}

/// Returns the advice at the top of a dead node's plan, which names what stops on the other nodes.
pub(crate) fn node_loss_advice(loss: &LostResources, facts: &RecoveryFacts) -> Vec<RecoveryInstruction> {
    let node = &loss.node;
    let stopped = facts.losses.ceph.iter().filter_map(|(storage, stops)| Some((storage, stops.get(node)?)));
    let ceph = stopped.map(|(storage, stop)| {
        RecoveryInstruction::new(
            format!(
                "Storage {storage} stops without {node}: {}. Start no guest on it before that.",
                describe_ceph_stop(stop)
            ),
            [],
        )
    });
    let mut served = storages_served_on(node, facts);
    served.extend(loss.storages.iter().filter(|name| facts.servers.contains_key(name.as_str())).cloned());
    ceph.chain(served.iter().filter_map(|storage| advice_for_guests_using_lost_storage(storage, loss, facts))).collect()
}

fn advice_for_guests_using_lost_storage(
    storage: &str,
    loss: &LostResources,
    facts: &RecoveryFacts,
) -> Option<RecoveryInstruction> {
    let uses = |recovery_info: &&GuestRecoveryInfo| {
        recovery_info.setup.disks.iter().any(|disk| disk.storage_name() == storage)
    };
    let users: Vec<_> = facts
        .guests
        .values()
        .filter(|recovery_info| recovery_info.was_running && recovery_info.node != loss.node)
        .filter(uses)
        .collect();
    let nodes: BTreeSet<&NodeName> = users.iter().map(|recovery_info| &recovery_info.node).collect();
    if nodes.is_empty() {
        // No guest of another node is affected.
        return None;
    }

    let server = facts
        .servers
        .get(storage)
        .map_or(loss.node.to_string(), |recovery_info| format!("guest {}", recovery_info.id_and_name()));
    let ids: Vec<_> = users.iter().map(|recovery_info| recovery_info.guest).collect();
    let text = format!(
        "Storage {storage} stops with {server}, which stops {} on {}, too.",
        format_guest_ids(&ids),
        format_list(&nodes)
    );

    Some(if loss.storages.contains(storage) {
        let begin = nodes.iter().map(|node| message!("[pitlane recovery begin {node} --storage {storage}]"));
        RecoveryInstruction::suggesting(
            message!("{text} If {} is dead and will not be back soon, plan their recovery, too:", loss.node),
            begin,
        )
    } else {
        RecoveryInstruction::new(message!("{text} Bring that guest back first, then check them."), [])
    })
}
