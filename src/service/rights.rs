//! What our token may do at Proxmox: logged when it is first seen and whenever it changes, and shown in the status.

use std::sync::Arc;

use pitlane_config::Config;
use pitlane_decide::NEEDED_PRIVILEGES;
use pitlane_model::rights::TokenRights;
use pitlane_model::seen::Trouble;
use pitlane_model::shown::Shown;
use pitlane_ports::Clock;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// Logs what is missing or too much, and pinned certificates that end, once for each thing that is found.
pub async fn watch(mut shown: watch::Receiver<Arc<Shown>>, stop: CancellationToken) {
    let mut lines = TokenRights::default();
    let mut pins_logged = Vec::new();
    loop {
        let pins = shown.borrow().pin_warnings();
        for line in pins.iter().filter(|line| !pins_logged.contains(*line)) {
            tracing::warn!("{line}");
        }
        pins_logged = pins;
        let found = shown.borrow_and_update().token_rights(&NEEDED_PRIVILEGES);
        if let Some(found) = found.filter(|found| *found != lines) {
            for line in found.lines() {
                tracing::warn!("{line}");
            }
            lines = found;
        }
        tokio::select! {
            () = stop.cancelled() => return,
            changed = shown.changed() => if changed.is_err() { return },
        }
    }
}

/// Asks the configured cluster. `None`: there is none in the configuration.
pub async fn ask(config: &Config, clock: Arc<dyn Clock>) -> Option<Result<TokenRights, Trouble>> {
    let proxmox = config.proxmox.as_ref()?;
    let request = async {
        let unfit = |why: String| Trouble::NotConfigured(why);
        let settings = super::outside::proxmox_settings(proxmox).map_err(|stop| unfit(stop.to_string()))?;
        let pve =
            pitlane_adapters::pve::Proxmox::connect(settings, clock).map_err(|e| unfit(e.to_string()))?;
        Ok(TokenRights::of(&pve.privileges_found().await?, &NEEDED_PRIVILEGES))
    };
    Some(request.await)
}
