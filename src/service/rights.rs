//! The privileges of pitlane's Proxmox API token: logged when first observed and whenever they change, and shown in the
//! status.

use std::sync::Arc;

use pitlane_decide::REQUIRED_PRIVILEGES;
use pitlane_model::api::rights::TokenRights;
use pitlane_model::turn_snapshot::TurnSnapshot;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Logs missing or excessive privileges and an expiring token or pinned certificate whenever the findings change.
pub(crate) async fn log_privilege_and_pin_warnings(
    mut snapshot: watch::Receiver<Arc<TurnSnapshot>>,
    stop: CancellationToken,
) {
    let mut lines = TokenRights::default();
    let mut expiring_logged = Vec::new();
    loop {
        let mut expiring = snapshot.borrow().certificate_pin_warnings();
        expiring.extend(snapshot.borrow().token_expiry_warning());
        for line in expiring.iter().filter(|line| !expiring_logged.contains(*line)) {
            tracing::warn!("{line}");
        }
        expiring_logged = expiring;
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
