//! Tests how the helper adapter reads DRBD. The answers are no recordings: they follow the format strings of `drbdsetup` in
//! drbd-utils 9.34.0, without most of its counters.

use std::sync::Arc;

use pitlane::adapters::helper::SshHelper;
use pitlane::model::observed::drbd::{DrbdPeer, DrbdPeerState, DrbdVolume};
use pitlane::model::seen::PortError;
use pitlane::ports::HelperPort;

use crate::contracts::ceph_replay::FrozenClock;
use crate::contracts::helper_ssh::{logged_calls, scripted_config};

/// One resource with a second copy on pve2 and a tiebreaker on pve3.
const IN_SYNC: &str = r#"[{"name": "pm-1a2b3c4d", "node-id": 0, "role": "Primary", "suspended": false, "write-ordering": "flush",
  "devices": [{"volume": 0, "minor": 1000, "disk-state": "UpToDate", "client": false, "open": true, "quorum": true}],
  "connections": [
    {"peer-node-id": 1, "name": "pve2", "connection-state": "Connected", "congested": false, "peer-role": "Secondary",
     "peer_devices": [{"volume": 0, "replication-state": "Established", "peer-disk-state": "UpToDate", "peer-client": false,
                       "resync-suspended": "no", "out-of-sync": 0, "percent-in-sync": 100.00}]},
    {"peer-node-id": 2, "name": "pve3", "connection-state": "Connected", "congested": false, "peer-role": "Secondary",
     "peer_devices": [{"volume": 0, "replication-state": "Established", "peer-disk-state": "Diskless", "peer-client": true,
                       "resync-suspended": "no", "out-of-sync": 0, "percent-in-sync": 100.00}]}]}]"#;

async fn read_with_script(script: &str) -> Result<Vec<DrbdVolume>, PortError> {
    let dir = tempfile::tempdir().expect("a directory");
    let helper = SshHelper::new(scripted_config(dir.path(), script), Arc::new(FrozenClock));

    let volumes = helper.read_drbd_volumes(&"pve1".into()).await;

    assert_eq!(logged_calls(dir.path()), ["192.0.2.1: drbd-status pve1"], "no other member is asked");
    volumes
}

async fn read_status(status: &str) -> Result<Vec<DrbdVolume>, PortError> {
    read_with_script(&format!("echo '{status}'")).await
}

#[tokio::test]
async fn each_volume_is_read_with_its_peers() {
    let peers = vec![
        DrbdPeer { node: "pve2".into(), is_client: false, state: DrbdPeerState::UpToDate },
        DrbdPeer { node: "pve3".into(), is_client: true, state: DrbdPeerState::NoCurrentCopy },
    ];
    let volume = DrbdVolume { resource: "pm-1a2b3c4d".into(), is_client: false, may_be_current: true, peers };

    assert_eq!(read_status(IN_SYNC).await, Ok(vec![volume]));
    assert_eq!(read_status("[\n]\n").await, Ok(Vec::new()));
}

#[tokio::test]
async fn only_a_connected_peer_with_the_same_volume_is_up_to_date() {
    use DrbdPeerState::{Connecting, NoCurrentCopy, Resyncing, StandAlone, UpToDate};
    let in_sync = r#""volume": 0, "replication-state": "Established", "peer-disk-state": "UpToDate""#;

    for (connection, volume, replication, disk, expected) in [
        ("Connected", 0, "VerifyS", "UpToDate", UpToDate),
        ("Connected", 0, "SyncSource", "Inconsistent", Resyncing),
        ("Connected", 0, "WFBitMapS", "Outdated", Resyncing),
        ("Connected", 0, "Established", "Negotiating", Resyncing),
        ("Connected", 0, "Established", "Outdated", NoCurrentCopy),
        ("Connected", 0, "Established", "Diskless", NoCurrentCopy),
        ("Connected", 0, "Off", "DUnknown", Connecting),
        ("Connected", 1, "Established", "UpToDate", Connecting),
        ("NetworkFailure", 0, "Established", "UpToDate", Connecting),
        ("StandAlone", 0, "Off", "DUnknown", StandAlone),
    ] {
        let peer = format!(r#""volume": {volume}, "replication-state": "{replication}", "peer-disk-state": "{disk}""#);
        let status = IN_SYNC.replacen("Connected", connection, 1).replace(in_sync, &peer);

        let volumes = read_status(&status).await.expect("it is read");

        assert_eq!(volumes[0].peers[0].state, expected, "{connection}, {peer}");
    }
}

#[tokio::test]
async fn an_own_disk_may_be_current_unless_drbd_denies_it() {
    for (state, may_be_current) in [("Consistent", true), ("Outdated", false), ("Inconsistent", false)] {
        let volumes = read_status(&IN_SYNC.replacen("UpToDate", state, 1)).await.expect("it is read");

        assert_eq!(volumes[0].may_be_current, may_be_current, "{state}");
    }
}

#[tokio::test]
async fn a_failure_is_never_an_empty_list() {
    assert!(matches!(read_with_script("exit 2").await, Err(PortError::NotConfigured(_))));
    assert!(matches!(read_with_script("echo '[]'; exit 1").await, Err(PortError::Refused(_))));

    for garbled in ["", "[", &IN_SYNC.replace("peer-disk-state", "state")] {
        assert!(matches!(read_status(garbled).await, Err(PortError::BadResponse(_))), "{garbled}");
    }
}
