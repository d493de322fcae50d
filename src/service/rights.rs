//! The privileges of pitlane's Proxmox API token: logged when first observed and whenever they change, and shown in the
//! status.

use std::sync::Arc;

use pitlane_decide::REQUIRED_PRIVILEGES;
use pitlane_model::api::rights::TokenRights;
use pitlane_model::turn_snapshot::TurnSnapshot;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Logs missing or excessive privileges, lost access, and an expiring token or pin whenever the findings change.
pub(crate) async fn log_privilege_and_pin_warnings(
    mut snapshot: watch::Receiver<Arc<TurnSnapshot>>,
    stop: CancellationToken,
) {
    let mut lines = TokenRights::default();
    let mut warnings_logged = Vec::new();
    loop {
        let mut warnings = snapshot.borrow().certificate_pin_warnings();
        warnings.extend(snapshot.borrow().token_expiry_warning());
        warnings.extend(snapshot.borrow().access_warnings().iter().map(ToString::to_string));
        for line in warnings.iter().filter(|line| !warnings_logged.contains(*line)) {
            tracing::warn!("{line}");
        }
        warnings_logged = warnings;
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
