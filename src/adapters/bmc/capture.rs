//! Builds the adapters that write and read a capture. Neither has a power account.

use std::path::Path;
use std::sync::Arc;

use pitlane_model::ids::NodeName;
use pitlane_ports::Clock;

use super::identity::IdentityCheck;
use super::ipmi::{InBandAccess, IpmiClient};
use super::{BmcAdapter, BmcClient, BmcConfig, BmcError, BmcReadings, IpmiConfig, MachineBmc, RedfishClient};
use crate::capture::{AnswerRecorder, CapturedBmc, CapturedProtocol};

impl BmcAdapter {
    /// Creates an adapter that records the answers of one BMC.
    ///
    /// # Errors
    /// See [`Self::new`].
    pub fn with_recorder(
        node: &NodeName,
        config: BmcConfig,
        private_dir: &Path,
        recorder: AnswerRecorder,
        clock: Arc<dyn Clock>,
    ) -> Result<Self, BmcError> {
        let client = match config.clone() {
            BmcConfig::Redfish(config) => BmcClient::Redfish(Box::new(RedfishClient::with_recorder(config, recorder)?)),
            BmcConfig::Ipmi(config) => {
                BmcClient::Ipmi(Box::new(IpmiClient::new(node, config, private_dir)?.with_recorder(recorder)))
            }
        };
        Ok(Self::for_one_client(node, config, client, clock))
    }

    /// Like [`Self::with_recorder`], through the node's root helper. Returns `None` if the node has none.
    pub fn with_in_band_recorder(
        node: &NodeName,
        access: InBandAccess,
        recorder: AnswerRecorder,
        clock: Arc<dyn Clock>,
    ) -> Option<Self> {
        let member = access.helper.members.iter().find(|member| member.node == *node)?.clone();
        let client = IpmiClient::through_helper(Arc::new(access), member).with_recorder(recorder);
        Some(Self::for_one_client(
            node,
            BmcConfig::Ipmi(IpmiConfig::default()),
            BmcClient::Ipmi(Box::new(client)),
            clock,
        ))
    }

    /// Creates an adapter that uses no network.
    pub fn from_capture(node: &NodeName, bmc: CapturedBmc, clock: Arc<dyn Clock>) -> Self {
        let client = match bmc.protocol {
            CapturedProtocol::Redfish => {
                BmcClient::Redfish(Box::new(RedfishClient::from_capture(bmc.answers, bmc.system)))
            }
            CapturedProtocol::Ipmi => BmcClient::Ipmi(Box::new(IpmiClient::from_capture(bmc.answers))),
        };
        // Only a reload looks at the configuration.
        Self::for_one_client(node, BmcConfig::Ipmi(IpmiConfig::default()), client, clock)
    }

    fn for_one_client(node: &NodeName, config: BmcConfig, client: BmcClient, clock: Arc<dyn Clock>) -> Self {
        let readings = Arc::new(BmcReadings::new(&clock));
        let identity = Arc::new(IdentityCheck::without_serials(node.clone()));
        let machine = MachineBmc { config, identity, controller: Arc::new(client), readings, power_account: None };
        Self { machines: [(node.clone(), machine)].into(), in_band: None, clock }
    }
}
