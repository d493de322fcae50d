//! The BMCs that are read through their own nodes. They are kept apart from those with an address: they cannot be
//! switched, are no evidence that a server is off, and take no part in the comparison of serial numbers, in which a
//! silent one would hold up the power orders of the others.

use std::collections::BTreeMap;
use std::sync::Arc;

use pitlane_model::ids::NodeName;
use pitlane_model::in_band::InBandObstacle;
use pitlane_model::observed::PartInventory;
use pitlane_model::seen::{PortError, Seen};
use pitlane_ports::Clock;

use super::background::BackgroundReader;
use super::ipmi::{InBandAccess, IpmiClient};
use super::{BmcAdapter, BmcClient, INVENTORY_INTERVAL};
use crate::helper_calls::HelperMember;

pub(super) struct InBandBmcs(BTreeMap<NodeName, InBandBmc>);

pub(super) struct InBandBmc {
    member: HelperMember,
    pub client: Arc<BmcClient>,
    pub parts: Arc<BackgroundReader<PartInventory>>,
}

impl BmcAdapter {
    /// Reads every node without an address through its root helper. `access` is `None` if no node has one.
    #[must_use]
    pub fn with_in_band_reads(mut self, access: Option<InBandAccess>) -> Self {
        let mut bmcs = BTreeMap::new();
        if let Some(access) = access.map(Arc::new) {
            for member in access.helper.members.iter().filter(|member| !self.machines.contains_key(&member.node)) {
                let client = IpmiClient::through_helper(Arc::clone(&access), member.clone());
                let bmc = InBandBmc {
                    member: member.clone(),
                    client: Arc::new(BmcClient::Ipmi(Box::new(client))),
                    parts: Arc::new(BackgroundReader::new(INVENTORY_INTERVAL, self.clock.clone())),
                };
                bmcs.insert(member.node.clone(), bmc);
            }
        }
        self.in_band = Some(InBandBmcs(bmcs));
        self
    }

    /// Returns `None` unless the node is read in-band.
    pub(super) fn find_in_band_bmc(&self, node: &NodeName) -> Option<Result<&InBandBmc, PortError>> {
        let bmcs = self.in_band.as_ref().filter(|_| !self.machines.contains_key(node))?;
        Some(bmcs.0.get(node).ok_or_else(|| InBandObstacle::NoHelper.into()))
    }
}

impl InBandBmcs {
    pub(super) fn keep_readings_of(&mut self, previous: &Self) {
        for (node, bmc) in &mut self.0 {
            if let Some(same) = previous.0.get(node).filter(|old| old.member == bmc.member) {
                bmc.parts = Arc::clone(&same.parts);
            }
        }
    }
}

impl InBandBmc {
    pub(super) fn latest_inventory(&self, clock: &Arc<dyn Clock>) -> Seen<PartInventory> {
        let client = Arc::clone(&self.client);
        let clock = Arc::clone(clock);
        self.parts.latest_result_refreshing_if_due(|| async move {
            super::await_as_observation(&*clock, client.read_inventory_of_any_server()).await
        })
    }
}
