//! Reads DRBD's volumes from a node's own helper, which prints the output of `drbdsetup status --json`.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::drbd::{DrbdPeer, DrbdPeerState, DrbdVolume};
use pitlane_model::seen::PortError;
use serde::Deserialize;

use super::{HelperError, HelperVerb, SshHelper, validate_name_as_argument};

/// The states in which a disk certainly has no current data. Any other may have, also one that DRBD adds later.
const DISK_STATES_WITHOUT_CURRENT_DATA: [&str; 5] = ["Diskless", "Detaching", "Failed", "Inconsistent", "Outdated"];

#[derive(Deserialize)]
struct Resource {
    name: String,
    devices: Vec<Device>,
    connections: Vec<Connection>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct Device {
    volume: u32,
    disk_state: String,
    client: bool,
}

#[derive(Deserialize)]
struct Connection {
    name: String,
    #[serde(rename = "connection-state")]
    state: String,
    peer_devices: Vec<PeerDevice>,
}

#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
struct PeerDevice {
    volume: u32,
    replication_state: String,
    peer_disk_state: String,
    peer_client: bool,
}

impl SshHelper {
    pub(super) async fn read_drbd_volumes_of(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError> {
        let member = self.config.members.iter().find(|member| &member.node == node);
        let member = member.ok_or_else(|| PortError::NotConfigured(format!("hand.members lacks {node}")))?;
        let verb = HelperVerb::ReadDrbd(validate_name_as_argument(node.as_str())?);

        let printed = self.run_on_member_capturing_stdout(member, verb, self.config.call_timeout).await?;
        Ok(parse_volumes(node, &printed)?)
    }
}

fn parse_volumes(node: &NodeName, printed: &str) -> Result<Vec<DrbdVolume>, HelperError> {
    let resources: Vec<Resource> = serde_json::from_str(printed)
        .map_err(|why| HelperError::BadResponse { member: node.clone(), why: why.to_string() })?;

    let mut volumes = Vec::new();
    for resource in &resources {
        volumes.extend(resource.devices.iter().map(|device| DrbdVolume {
            resource: resource.name.clone(),
            is_client: device.client,
            may_be_current: !DISK_STATES_WITHOUT_CURRENT_DATA.contains(&device.disk_state.as_str()),
            peers: resource.connections.iter().map(|connection| connection.describe_peer(device.volume)).collect(),
        }));
    }
    Ok(volumes)
}

impl Connection {
    fn describe_peer(&self, volume: u32) -> DrbdPeer {
        let device = self.peer_devices.iter().find(|device| device.volume == volume);
        let state = match (self.state.as_str(), device) {
            ("Connected", Some(device)) => device.state_while_connected(),
            ("StandAlone", _) => DrbdPeerState::StandAlone,
            _ => DrbdPeerState::Connecting,
        };

        DrbdPeer { node: self.name.as_str().into(), is_client: device.is_some_and(|device| device.peer_client), state }
    }
}

impl PeerDevice {
    fn state_while_connected(&self) -> DrbdPeerState {
        match (self.replication_state.as_str(), self.peer_disk_state.as_str()) {
            // The handshake for this volume is not over.
            ("Off", _) => DrbdPeerState::Connecting,
            (_, "UpToDate") => DrbdPeerState::UpToDate,
            ("Established", disk) if DISK_STATES_WITHOUT_CURRENT_DATA.contains(&disk) => DrbdPeerState::NoCurrentCopy,
            _ => DrbdPeerState::Resyncing,
        }
    }
}
