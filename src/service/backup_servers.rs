//! Builds the client for the Backup Servers that the configuration names.

use pitlane_adapters::backup_server::{BACKUP_LIST_BYTES_MAX, BackupServerConfig, BackupServers};
use pitlane_cli::CliError;
use pitlane_config::ClusterConfig;

use super::connection::build_tls_trust;

/// Returns `None` if no server is configured.
pub(super) fn build_backup_servers(config: &ClusterConfig) -> Result<Option<BackupServers>, CliError> {
    let mut servers = Vec::new();
    for settings in &config.backup_servers {
        let has_own_trust = settings.ca_pem.is_some() || settings.fingerprint.is_some();
        let trust = build_tls_trust("backup_servers", settings.ca_pem.clone(), settings.fingerprint.as_slice())?;
        servers.push(BackupServerConfig {
            server: settings.server.clone(),
            port: settings.port,
            url: settings.base_url(),
            token: settings.api_token(),
            trust: has_own_trust.then_some(trust),
            answer_bytes_max: BACKUP_LIST_BYTES_MAX,
        });
    }
    Ok((!servers.is_empty()).then(|| BackupServers::new(servers)))
}
