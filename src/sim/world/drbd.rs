//! DRBD on the members. A member that was off or disconnected has stale copies until it has resynchronised.
//!
//! The simulation panics when a member stops that DRBD needs. As in `safety`, the rule shares no code with pitlane's decisions.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::drbd::{DrbdPeer, DrbdPeerState, DrbdVolume};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::SimCluster;

/// How long a member that is back needs to bring its resources up and connect them.
const CONNECT_SECS: u64 = 10;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimDrbd {
    pub resources: BTreeMap<String, SimDrbdResource>,
    pub resync_secs: u64,
    /// The members whose connections are `StandAlone`.
    pub disconnected: BTreeSet<NodeName>,
    pub is_helper_too_old: bool,
    /// The members that have not caught up.
    absences: BTreeMap<NodeName, Absence>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimDrbdResource {
    pub disks: BTreeSet<NodeName>,
    pub tiebreaker: Option<NodeName>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Absence {
    began: Time,
    ended: Option<Time>,
}

impl SimDrbdResource {
    fn members(&self) -> impl Iterator<Item = &NodeName> {
        self.disks.iter().chain(&self.tiebreaker)
    }
}

impl SimCluster {
    pub(super) fn tick_drbd(&mut self) {
        let drbd = &mut self.served.drbd;
        if drbd.resources.is_empty() {
            return;
        }

        for (name, node) in &self.nodes {
            if !node.is_powered() || drbd.disconnected.contains(name) {
                drbd.absences.entry(name.clone()).or_insert(Absence { began: self.now, ended: None }).ended = None;
            } else if let Some(absence) = drbd.absences.get_mut(name)
                && age_at(self.now, *absence.ended.get_or_insert(self.now)).as_secs() >= CONNECT_SECS + drbd.resync_secs
            {
                drbd.absences.remove(name);
            }
        }
    }

    /// Simulates the helper's `drbd-status NODE`.
    pub(crate) fn read_drbd_volumes(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError> {
        self.require_helper_on(node)?;
        let drbd = &self.served.drbd;
        if drbd.is_helper_too_old {
            return Err(PortError::NotConfigured(format!("pitlane-hand on {node} does not know `drbd-status {node}`")));
        }

        let own = drbd.resources.iter().filter(|(_, resource)| resource.members().any(|member| member == node));
        let volumes = own.map(|(name, resource)| {
            let peers = resource.members().filter(|peer| *peer != node);
            DrbdVolume {
                resource: name.clone(),
                is_client: !resource.disks.contains(node),
                may_be_current: resource.disks.contains(node) && !drbd.absences.contains_key(node),
                peers: peers.map(|peer| self.describe_drbd_peer(resource, node, peer)).collect(),
            }
        });
        Ok(volumes.collect())
    }

    fn describe_drbd_peer(&self, resource: &SimDrbdResource, node: &NodeName, peer: &NodeName) -> DrbdPeer {
        let drbd = &self.served.drbd;
        let is_client = !resource.disks.contains(peer);
        let state = if drbd.disconnected.contains(node) || drbd.disconnected.contains(peer) {
            DrbdPeerState::StandAlone
        } else if !self.is_drbd_connected(node) || !self.is_drbd_connected(peer) {
            DrbdPeerState::Connecting
        } else if is_client {
            DrbdPeerState::NoCurrentCopy
        } else if drbd.absences.contains_key(peer) {
            DrbdPeerState::Resyncing
        } else {
            DrbdPeerState::UpToDate
        };
        DrbdPeer { node: peer.clone(), is_client, state }
    }

    fn is_drbd_connected(&self, node: &NodeName) -> bool {
        let absence = self.served.drbd.absences.get(node);
        absence.is_none_or(|absence| absence.ended.is_some_and(|at| age_at(self.now, at).as_secs() >= CONNECT_SECS))
    }

    pub(super) fn assert_drbd_survives_without(&mut self, node: &NodeName, action_text: &str) {
        let drbd = &self.served.drbd;
        let is_current = |member: &NodeName| {
            drbd.absences.get(member).is_none_or(|absence| !self.has_pitlane_had_time_to_notice(absence.began))
        };
        let stays = |member: &NodeName| member != node && (is_current(member) || self.is_drbd_connected(member));

        let is_harmed = |resource: &SimDrbdResource| {
            let current: Vec<&NodeName> = resource.disks.iter().filter(|member| is_current(member)).collect();
            let votes_left = resource.disks.iter().filter(|member| stays(member)).count();
            let breaks_tie = resource.tiebreaker.as_ref().is_some_and(stays);
            let keeps_quorum = 2 * votes_left + usize::from(breaks_tie) > resource.disks.len();
            let has_vote = resource.members().count() > 2 && resource.members().any(|member| member == node);

            current == [node] || (has_vote && self.is_drbd_connected(node) && !keeps_quorum)
        };
        let harmed: Vec<String> =
            drbd.resources.iter().filter(|(_, resource)| is_harmed(resource)).map(|(name, _)| name.clone()).collect();

        self.panic_if_safety_violated(!harmed.is_empty(), || {
            format!("{node} {action_text}, and DRBD loses the only current copy or the quorum of {harmed:?}")
        });
    }
}
