//! DRBD needs a node while it has the only current copy of a volume, or the vote that keeps a volume's quorum.

use std::collections::BTreeSet;

use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::drbd::{DrbdPeer, DrbdPeerState, DrbdVolume};
use pitlane_model::observed::{ClusterLayout, DRBD_STORAGE_TYPE};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::wait::{ReadingSource, StorageWait, Wait};

use super::replicated_storage::may_store_data_on_members;
use super::served_storage::storage_layout;
use crate::view::{DecisionView, Reading, unread_source_wait};

/// DRBD's status does not show whether quorum is switched on. LINSTOR sets it to `majority` from this number of nodes on.
const NODES_MIN_FOR_QUORUM: usize = 3;

/// # Errors
/// The node's helper was not asked, or has not told.
pub(crate) fn drbd_volumes<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<&'a [DrbdVolume], Wait> {
    let reading = view.seen.storage.drbd.get(node).ok_or_else(|| unread_source_wait(ReadingSource::Helper))?;
    view.fresh_value_or_wait(ReadingSource::Helper, reading).map(Vec::as_slice)
}

/// Why the node must stay on, as far as DRBD was read.
pub(crate) fn find_drbd_obstacle(node: &NodeName, view: &DecisionView) -> Option<Wait> {
    let volumes = drbd_volumes(node, view).if_known("the verdict warns, and `ensure_drbd_is_read` waits")?;
    find_obstacle(volumes, &view.nodes_off_for_other_cases(node)).map(Wait::from)
}

/// A verdict that has read DRBD says nothing of the hours after it.
///
/// # Errors
/// DRBD is unread, and the case's plan did not warn of that.
pub(crate) fn ensure_drbd_is_read(case: &Case, view: &DecisionView) -> Result<(), Wait> {
    if case.is_unread_drbd_accepted || !view.cluster()?.is_online(&case.node) {
        return Ok(());
    }

    // Such a helper has never read DRBD, and waiting does not change that.
    let is_unable =
        matches!(view.seen.storage.drbd.get(&case.node), Some(Seen::Unknown { why: PortError::NotConfigured(_) }));
    let may_keep_copies = |layout: &ClusterLayout| {
        let mut stores = layout.stores.iter().filter(|(_, store)| store.kind == DRBD_STORAGE_TYPE);
        stores.any(|(name, store)| may_store_data_on_members(name, store, &view.rules.recovery))
    };
    if is_unable || !storage_layout(&case.node, view)?.is_some_and(may_keep_copies) {
        return Ok(());
    }
    drbd_volumes(&case.node, view).map(drop)
}

pub(crate) fn is_unread_drbd_warning(warning: &Wait) -> bool {
    matches!(warning, Wait::Storage(StorageWait::StorageCopiesUnknown { kind, .. }) if kind == DRBD_STORAGE_TYPE)
}

/// `leaving_nodes` may be switched off at any moment, so they count as not connected.
fn find_obstacle(volumes: &[DrbdVolume], leaving_nodes: &BTreeSet<&NodeName>) -> Option<StorageWait> {
    let state_now = |peer: &DrbdPeer| {
        if leaving_nodes.contains(&peer.node) { DrbdPeerState::Connecting } else { peer.state }
    };
    let state_after_waiting = |peer: &DrbdPeer| match peer.state {
        DrbdPeerState::Connecting if peer.is_client => DrbdPeerState::NoCurrentCopy,
        DrbdPeerState::Connecting | DrbdPeerState::Resyncing => DrbdPeerState::UpToDate,
        lasting => lasting,
    };

    let (lasting, passing): (Vec<_>, Vec<_>) = volumes
        .iter()
        .filter(|volume| needs_node(volume, state_now))
        .partition(|volume| needs_node(volume, state_after_waiting));

    if !lasting.is_empty() {
        return Some(StorageWait::DrbdNeedsNode { resources: list_resources(&lasting) });
    }
    (!passing.is_empty()).then(|| StorageWait::DrbdCatchingUp { resources: list_resources(&passing) })
}

fn needs_node(volume: &DrbdVolume, state_of: impl Fn(&DrbdPeer) -> DrbdPeerState) -> bool {
    let has_current_peer = volume.peers.iter().any(|peer| state_of(peer) == DrbdPeerState::UpToDate);
    if volume.may_be_current && !has_current_peer {
        return true;
    }

    let has_quorum_rule = volume.peers.len() + 1 >= NODES_MIN_FOR_QUORUM;
    let has_vote = volume.peers.iter().any(|peer| peer.state.is_connected());
    has_quorum_rule && has_vote && !do_peers_keep_quorum(volume, |peer| state_of(peer).is_connected())
}

/// As DRBD counts: the nodes with a disk vote, and a majority of the clients breaks a tie.
fn do_peers_keep_quorum(volume: &DrbdVolume, is_connected: impl Fn(&DrbdPeer) -> bool) -> bool {
    let (clients, voters): (Vec<_>, Vec<_>) = volume.peers.iter().partition(|peer| peer.is_client);
    let count_connected = |peers: &[&DrbdPeer]| peers.iter().filter(|peer| is_connected(peer)).count();
    let voter_count = voters.len() + usize::from(!volume.is_client);
    let client_count = clients.len() + usize::from(volume.is_client);

    let has_majority = count_connected(&voters) * 2 > voter_count;
    let is_tie = count_connected(&voters) * 2 == voter_count;
    has_majority || (is_tie && count_connected(&clients) * 2 > client_count)
}

fn list_resources(volumes: &[&DrbdVolume]) -> Vec<String> {
    let names: BTreeSet<&String> = volumes.iter().map(|volume| &volume.resource).collect();
    names.into_iter().cloned().collect()
}

#[cfg(test)]
mod tests {
    use DrbdPeerState::{Connecting, NoCurrentCopy, Resyncing, StandAlone, UpToDate};

    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq)]
    enum OwnDisk {
        Current,
        Stale,
        Absent,
    }

    /// The peers with a disk are pve2 and upwards, and the clients follow them.
    fn volume(own: OwnDisk, disks: &[DrbdPeerState], clients: &[DrbdPeerState]) -> DrbdVolume {
        let states = disks.iter().map(|state| (false, *state)).chain(clients.iter().map(|state| (true, *state)));
        let peers = states.zip(2..).map(|((is_client, state), number)| DrbdPeer {
            node: format!("pve{number}").into(),
            is_client,
            state,
        });
        DrbdVolume {
            resource: "r0".into(),
            is_client: own == OwnDisk::Absent,
            may_be_current: own == OwnDisk::Current,
            peers: peers.collect(),
        }
    }

    fn catching_up() -> StorageWait {
        StorageWait::DrbdCatchingUp { resources: vec!["r0".into()] }
    }

    #[test]
    fn a_node_leaves_if_its_peers_keep_a_current_copy_and_the_quorum() {
        use OwnDisk::{Absent, Current, Stale};
        let waits = Some(catching_up());
        let stays = Some(StorageWait::DrbdNeedsNode { resources: vec!["r0".into()] });

        for (own, disks, clients, expected) in [
            (Current, &[UpToDate][..], &[][..], &None),
            (Current, &[UpToDate], &[NoCurrentCopy], &None),
            (Current, &[UpToDate, Resyncing], &[], &None),
            (Current, &[UpToDate, UpToDate], &[StandAlone], &None),
            (Stale, &[UpToDate], &[NoCurrentCopy], &None),
            (Stale, &[Connecting], &[Connecting], &None),
            (Absent, &[UpToDate, Resyncing], &[], &None),
            (Absent, &[UpToDate], &[NoCurrentCopy], &None),
            // The copy.
            (Current, &[Resyncing], &[NoCurrentCopy], &waits),
            (Current, &[Connecting], &[], &waits),
            (Current, &[], &[], &stays),
            (Current, &[], &[NoCurrentCopy, Connecting], &stays),
            (Current, &[NoCurrentCopy], &[NoCurrentCopy], &stays),
            (Current, &[StandAlone], &[], &stays),
            // The quorum.
            (Current, &[UpToDate], &[Connecting], &waits),
            (Current, &[UpToDate, Connecting], &[NoCurrentCopy], &waits),
            (Current, &[UpToDate, StandAlone], &[], &stays),
            (Current, &[UpToDate], &[NoCurrentCopy, StandAlone], &stays),
            (Absent, &[UpToDate, Connecting], &[], &waits),
            (Stale, &[UpToDate], &[StandAlone], &stays),
        ] {
            let found = find_obstacle(&[volume(own, disks, clients)], &BTreeSet::new());
            assert_eq!(&found, expected, "{own:?}, disks {disks:?}, clients {clients:?}");
        }
    }

    #[test]
    fn a_peer_that_another_case_has_taken_out_does_not_count() {
        let volumes = [volume(OwnDisk::Current, &[UpToDate], &[])];

        assert_eq!(find_obstacle(&volumes, &[&"pve2".into()].into()), Some(catching_up()));
        assert_eq!(find_obstacle(&volumes, &[&"pve3".into()].into()), None);
    }
}
