//! The privileges of pitlane's Proxmox API token: logged when first observed and whenever they change, and shown in the
//! status.

use std::sync::Arc;

use pitlane_config::ClusterConfig;
use pitlane_decide::REQUIRED_PRIVILEGES;
use pitlane_model::rights::TokenRights;
use pitlane_model::seen::PortError;
use pitlane_model::views::TurnSnapshot;
use pitlane_ports::Clock;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Logs missing or excessive privileges and expiring pinned certificates whenever the findings change.
pub async fn log_privilege_and_pin_warnings(mut snapshot: watch::Receiver<Arc<TurnSnapshot>>, stop: CancellationToken) {
    let mut lines = TokenRights::default();
    let mut pins_logged = Vec::new();
    loop {
        let pins = snapshot.borrow().pin_warnings();
        for line in pins.iter().filter(|line| !pins_logged.contains(*line)) {
            tracing::warn!("{line}");
        }
        pins_logged = pins;
        let found = snapshot.borrow_and_update().token_rights(&REQUIRED_PRIVILEGES);
        if let Some(found) = found.filter(|found| *found != lines) {
            for line in found.describe_problems() {
                tracing::warn!("{line}");
            }
            lines = found;
        }
        tokio::select! {
            () = stop.cancelled() => return,
            changed = snapshot.changed() => if changed.is_err() { return },
        }
    }
}

/// Queries the token's privileges. Returns `None` if no Proxmox cluster is configured.
pub async fn check_token_rights(
    config: &ClusterConfig,
    clock: Arc<dyn Clock>,
) -> Option<Result<TokenRights, PortError>> {
    let proxmox = config.proxmox.as_ref()?;
    let request = async {
        let unfit = |why: String| PortError::NotConfigured(why);
        let settings = super::wiring::proxmox_settings(proxmox).map_err(|stop| unfit(stop.to_string()))?;
        let pve =
            pitlane_adapters::pve::ProxmoxAdapter::with_https(settings, clock).map_err(|e| unfit(e.to_string()))?;
        Ok(TokenRights::from_privileges(&pve.fetch_privileges().await?, &REQUIRED_PRIVILEGES))
    };
    Some(request.await)
}
