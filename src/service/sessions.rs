//! Assembles signing in for the whole process, and removes expired sessions from the store.

use std::sync::Arc;
use std::time::Duration;

use pitlane_cli::CliError;
use pitlane_config::ServiceConfig;
use pitlane_ports::{Clock, RecordPort};
use pitlane_web::SignInService;
use tokio_util::sync::CancellationToken;

use super::cluster_service::ClusterService;
use super::running::FleetParts;

/// An expired session lets nobody in, so removing it is not urgent.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(15 * 60);

/// The store that holds the sessions. In a fleet it belongs to no cluster, so one session is valid for all of them.
pub(super) fn session_store(
    cluster_services: &[ClusterService],
    fleet_parts: Option<&FleetParts>,
) -> Option<Arc<dyn RecordPort>> {
    let of_only_cluster = || cluster_services.first().map(|cluster_service| &cluster_service.context.stored);
    fleet_parts.map(|parts| &parts.refused).or_else(of_only_cluster).map(|stored| stored.records.clone())
}

/// # Errors
/// An identity provider's configuration cannot be used.
pub(super) fn build_sign_in(
    service: &ServiceConfig,
    records: Arc<dyn RecordPort>,
    clock: Arc<dyn Clock>,
) -> Result<Arc<SignInService>, CliError> {
    let providers = super::identity_providers::build_identity_providers(service)?;
    let people = service.process_wide_config().rules.people.clone();
    Ok(Arc::new(SignInService::new(records, clock, providers, people)))
}

pub(super) fn spawn_session_cleanup(records: Arc<dyn RecordPort>, clock: Arc<dyn Clock>, stop: CancellationToken) {
    let sessions = SignInService::for_tokens_only(records, clock);
    tokio::spawn(async move {
        while stop.run_until_cancelled(tokio::time::sleep(CLEANUP_INTERVAL)).await.is_some() {
            if let Err(error) = sessions.remove_expired_sessions().await {
                tracing::warn!("expired sessions cannot be removed from the store: {error}");
            }
        }
    });
}
