//! What our key may do at Ceph, asked by a person.

use std::sync::Arc;

use pitlane_config::Config;
use pitlane_model::rights::CephRights;
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::Trouble;
use pitlane_ports::Clock;

/// Tries the key that `ceph.client` names; nothing in Ceph changes. `None`: pitlane asks no Ceph in this cluster.
pub async fn ask(config: &Config, clock: Arc<dyn Clock>) -> Option<Result<CephRights, Trouble>> {
    if config.rules.ceph != CephSetup::Hyperconverged {
        return None;
    }
    let ceph = super::outside::ceph(config, &clock)?;
    let key = config.ceph.client.as_ref()?.name.clone();
    Some(ceph.rights().await.map(|found| CephRights { key, ..found }))
}
