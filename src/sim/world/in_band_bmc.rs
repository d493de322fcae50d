//! A simulated BMC that pitlane reads through its node's root helper, and so only while that node runs.

use pitlane_model::ids::NodeName;
use pitlane_model::in_band::InBandObstacle;
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::{SimBmc, SimCluster, SimNode};

/// The real adapter answers with a failed list of parts for this long.
const FAILED_LIST_KEPT_SECS: u64 = 60;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SimInBandAccess {
    /// What the node lacks for the read.
    pub obstacle: Option<InBandObstacle>,
    failed_list: Option<(Time, PortError)>,
}

impl SimCluster {
    /// Returns the BMC for reading its sensors, parts or log, over the network or through its node.
    pub(crate) fn reach_bmc_for_reading(&self, node: &NodeName) -> Result<&SimBmc, PortError> {
        let bmc = self.machines.get(node).and_then(|machine| machine.bmc.as_ref());
        let Some((bmc, access)) = bmc.and_then(|bmc| Some((bmc, bmc.in_band.as_ref()?))) else {
            return self.require_responsive_bmc(node);
        };

        if !self.nodes.get(node).is_some_and(SimNode::is_reachable) {
            return Err(PortError::InBand(InBandObstacle::HelperSilent, format!("{node}: no route to host")));
        }
        if let Some(obstacle) = access.obstacle {
            return Err(obstacle.into());
        }
        bmc.require_answer(node)
    }

    /// Like [`Self::reach_bmc_for_reading`], but an in-band failure stays the answer for a while.
    pub(crate) fn reach_bmc_for_parts_list(&mut self, node: &NodeName) -> Result<&SimBmc, PortError> {
        let now = self.now;
        let failure = self.reach_bmc_for_reading(node).err().map(PortError::into_plain_error);
        if let Some(access) = self.find_in_band_access(node) {
            let is_kept = |(at, _): &(Time, PortError)| age_at(now, *at).as_secs() < FAILED_LIST_KEPT_SECS;
            access.failed_list = access.failed_list.take().filter(is_kept).or(failure.map(|why| (now, why)));
            if let Some((_, why)) = &access.failed_list {
                return Err(why.clone());
            }
        }
        self.reach_bmc_for_reading(node)
    }

    pub(crate) fn forget_failed_parts_list(&mut self, node: &NodeName) {
        if let Some(access) = self.find_in_band_access(node) {
            access.failed_list = None;
        }
    }

    fn find_in_band_access(&mut self, node: &NodeName) -> Option<&mut SimInBandAccess> {
        self.machines.get_mut(node)?.bmc.as_mut()?.in_band.as_mut()
    }
}
