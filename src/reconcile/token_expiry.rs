//! Reads the expiry of the Proxmox API token, seldom.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::token_expiry::TokenExpiryReading;
use pitlane_model::time::time_after;

use super::Ports;

const REREAD_AFTER: Duration = Duration::from_secs(3600);
/// While a warning is shown, so that it ends soon after the renewal; and after a failure.
const REREAD_SOON_AFTER: Duration = Duration::from_secs(300);
/// The turn waits for this read, and nothing in it depends on the answer.
const READ_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) async fn refresh_token_expiry_if_due(
    ports: &Ports,
    avoided_nodes: &BTreeSet<NodeName>,
    previous: &TokenExpiryReading,
) -> TokenExpiryReading {
    let now = ports.clock.now();
    // A due time beyond the longest interval means that the clock was set back.
    if previous.due_at.is_some_and(|due| now < due && due <= time_after(now, REREAD_AFTER)) {
        return previous.clone();
    }
    let (expiry, is_calm) = match tokio::time::timeout(READ_TIMEOUT, ports.pve.read_token_expiry(avoided_nodes)).await {
        Ok(Ok(expiry)) => {
            let is_calm = expiry.as_ref().is_none_or(|expiry| expiry.stage_at(now).is_none());
            (expiry, is_calm)
        }
        Ok(Err(_)) | Err(_) => (previous.expiry.clone(), false),
    };
    let pause = if is_calm { REREAD_AFTER } else { REREAD_SOON_AFTER };
    TokenExpiryReading { due_at: Some(time_after(now, pause)), expiry }
}
