//! An operator's check of the permissions of pitlane's Ceph key.

use std::sync::Arc;

use pitlane_config::ClusterConfig;
use pitlane_model::rights::CephRights;
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::PortError;
use pitlane_ports::Clock;

/// Tests the key that `ceph.client` names, without changing anything in Ceph. Returns `None` if pitlane does not use
/// Ceph in this cluster.
pub async fn check_ceph_rights(config: &ClusterConfig, clock: Arc<dyn Clock>) -> Option<Result<CephRights, PortError>> {
    if config.rules.ceph != CephSetup::Hyperconverged {
        return None;
    }
    let ceph = super::wiring::build_ceph_client(config, &clock)?;
    let key = config.ceph.client.as_ref()?.name.clone();
    Some(ceph.probe_capabilities().await.map(|found| CephRights { key, ..found }))
}
