//! Keeps the configurations of two clusters from sharing a state directory, and with it a service. Both have the same
//! defaults, so a command for one cluster would otherwise drain the other's node of the same name.

use std::path::{Path, PathBuf};

use pitlane_adapters::store;
use pitlane_cli::CliError;
use pitlane_config::{ServiceConfig, StoreLocation};

use super::usage_error;

/// # Errors
/// The configuration that last used the state directory still names it, and has no Proxmox endpoint in common with the
/// one at `path`.
pub(super) fn ensure_state_is_not_shared(path: &Path) -> Result<(), CliError> {
    let Some(dir) = find_state_dir(path) else { return Ok(()) };
    let Some(other) = store::read_last_configuration(&dir) else { return Ok(()) };
    if std::path::absolute(path).is_ok_and(|own| own == other) || find_state_dir(&other).as_ref() != Some(&dir) {
        return Ok(());
    }
    match (list_endpoints(path), list_endpoints(&other)) {
        (Some(own), Some(others)) if !own.iter().any(|url| others.contains(url)) => Err(usage_error(format!(
            "{} has the state of another cluster, that of {}. Give {} a `state` and an `http.listen` of its own",
            dir.display(),
            other.display(),
            path.display()
        ))),
        _ => Ok(()),
    }
}

/// Call it while this process has the state directory. A failure only leaves the guard out, so the work goes on.
pub(super) fn record_state_owner(path: &Path) {
    if let Some(dir) = find_state_dir(path)
        && let Err(error) = store::record_last_configuration(&dir, path)
    {
        tracing::warn!("{}", error.full_message());
    }
}

fn find_state_dir(path: &Path) -> Option<PathBuf> {
    match pitlane_config::find_store_location(path, None).ok()? {
        StoreLocation::Dir(dir) => std::fs::canonicalize(dir).ok(),
        StoreLocation::Database { .. } => None,
    }
}

fn list_endpoints(path: &Path) -> Option<Vec<String>> {
    let ServiceConfig::Single(config) = pitlane_config::load_usable_service_config(path).ok()? else { return None };
    Some(config.file.proxmox.as_ref()?.endpoints.iter().map(|endpoint| endpoint.url.clone()).collect())
}
