//! The running program: which parts it consists of, and the order in which they start and stop.

mod allocator;
mod backup_servers;
mod backups;
mod checks;
mod cluster_service;
mod command_loop;
mod connection;
mod customer_list;
mod customers;
mod discover;
mod doctor;
mod drill;
mod fleet;
mod hardware_capture;
mod hardware_reader;
mod identity_providers;
mod leadership;
mod lease_loop;
mod lease_watch;
mod local_backend;
mod notify;
mod recovery;
mod reload;
mod rights;
mod running;
mod sessions;
mod standalone;
mod state_owner;
pub mod status_page;
mod store_command;
mod store_handles;
mod systemd;
mod table_copies;
pub mod telemetry;
mod tickets;
mod unavailable_clusters;
mod wakes;
mod webhook;
mod wiring;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

pub(crate) use allocator::limit_retained_memory;
use cluster_service::ClusterService;
use doctor::ConfiguredDoctor;
pub(crate) use doctor::DemoDoctor;
use fleet::build_service_router;
use leadership::Leadership;
pub(crate) use local_backend::InProcessBackend;
use notify::build_channels;
use pitlane_adapters::alertmanager::{self, IntakeOutcome, WebhookIntake, WebhookState};
use pitlane_cli::{CliError, CliExit, CliResult, GlobalArgs};
use pitlane_config::{ClusterConfig, LogFormat, ServiceConfig};
use pitlane_model::api::access::KnownToken;
use pitlane_model::api::job_sheet::JobSheetSettings;
use pitlane_model::ids::ClusterName;
use pitlane_model::roles::Role;
use pitlane_model::time::Time;
use pitlane_ports::{Clock, ConfigPort};
use pitlane_reconcile::CommandRun;
use pitlane_web::{AcceptedTokens, CertificateClients, SignInService, WebContext};
use running::{FleetParts, RunningService};
use store_handles::StoreHandles;
use telemetry::{AlertDeliveryOutcome, LogLineFormat, ServiceMetrics};
use tickets::find_ticket_configuration_problems;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::{Notify, watch};
use tracing::level_filters::LevelFilter;
use wiring::{Adapters, build_adapters};

/// The system's wall clock.
pub(crate) struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Time {
        // Truncate to milliseconds: people read these timestamps, and nothing needs finer precision.
        let now = Time::now();
        Time::from_millisecond(now.as_millisecond()).unwrap_or(now)
    }
}

pub(crate) fn usage_error(text: impl Into<String>) -> CliError {
    CliError::new(CliExit::Usage, text.into())
}

pub(crate) fn command_failed_error(subject: &str, error: impl std::fmt::Display) -> CliError {
    CliError::new(CliExit::Failed, format!("{subject}: {error}"))
}

fn load_service_config(global: &GlobalArgs) -> Result<ServiceConfig, CliError> {
    pitlane_config::load_usable_service_config(&global.config).map_err(|mistakes| usage_error(mistakes.to_string()))
}

/// Implements `pitlane run`: serves until SIGTERM or SIGINT. SIGHUP reloads the configuration.
pub(crate) async fn run_service(global: &GlobalArgs) -> CliResult {
    // Install the signal handlers first: a stop signal may arrive as soon as readiness is reported.
    let mut stop = StopSignals::install_handlers()?;
    let service = load_service_config(global)?;
    start_logging(service.process_wide_config(), global, LevelFilter::INFO);
    let no_directory = pitlane_config::warn_if_runtime_directory_is_missing(service.process_wide_config());
    for hint in pitlane_config::config_hints_for_all_clusters(&service).into_iter().chain(no_directory) {
        tracing::warn!("{hint}");
    }
    let listen = service.process_wide_config().http.listen;
    state_owner::ensure_state_is_not_shared(&global.config)?;
    let running = RunningService::start_service(service, listen, Some(global.config.clone()), None).await?;
    state_owner::record_state_owner(&global.config);
    tracing::info!("pitlane {} serves {}", env!("CARGO_PKG_VERSION"), running.address);
    let looking = async {
        running.wait_for_first_turns().await;
        systemd::notify_ready();
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = stop.wait_for_signal() => {}
        () = looking => {}
    }
    systemd::notify_stopping();
    tracing::info!("stopping: the running poll cycle is finished first");
    Ok(running.shut_down().await)
}

fn start_logging(config: &ClusterConfig, global_args: &GlobalArgs, level: LevelFilter) {
    let lines = match global_args.log_format.unwrap_or(config.log) {
        LogFormat::Text => LogLineFormat::Text,
        LogFormat::Json => LogLineFormat::Json,
    };
    telemetry::init_logging(lines, level);
}

/// Handlers for SIGTERM and SIGINT. A signal that arrives after `install_handlers` is not lost.
struct StopSignals {
    term: Signal,
    int: Signal,
}

impl StopSignals {
    fn install_handlers() -> Result<Self, CliError> {
        let listen = |kind| signal(kind).map_err(|e| command_failed_error("signal handlers cannot be installed", e));
        Ok(Self { term: listen(SignalKind::terminate())?, int: listen(SignalKind::interrupt())? })
    }

    async fn wait_for_signal(&mut self) {
        tokio::select! {
            _ = self.term.recv() => {}
            _ = self.int.recv() => {}
        }
    }
}

/// The parts of a cluster's service that survive a configuration reload.
#[derive(Clone)]
pub(crate) struct ClusterContext {
    /// The cluster's name in a fleet; `None` if the service manages a single cluster.
    pub cluster: Option<ClusterName>,
    /// Handles to the store that work without the cluster's lease: for reading, and for saving alerts and requests.
    pub stored: StoreHandles,
    /// The directory that assigns each alert to its cluster. It is used only in a fleet.
    pub directory: alertmanager::SharedDirectory,
    /// The records of all clusters of the fleet.
    pub fleet_records: pitlane_reconcile::FleetRecords,
    pub clock: Arc<dyn Clock>,
    pub metrics: Arc<ServiceMetrics>,
    pub loop_metrics: Arc<systemd::WatchdogMetrics>,
    pub wake: Arc<Notify>,
    /// Set when Alertmanager truncated a delivery, so that the next poll runs at once.
    pub alerts_missed: Arc<AtomicBool>,
    pub rate_limiter: Arc<pitlane_web::RateLimiter>,
    pub status_page: Arc<pitlane_web::status_page::StatusPageState>,
    pub configuration: Option<Arc<dyn ConfigPort>>,
    /// Set if a command runs the loop, because there is no service.
    pub command: Option<watch::Receiver<CommandRun>>,
}

impl ClusterContext {
    /// Whether this is `pitlane run`, and not a single command that builds the same adapters, perhaps as another user.
    pub(crate) fn is_long_running(&self) -> bool {
        self.configuration.is_some()
    }

    /// A tracing span that labels log lines with the cluster's name in a fleet.
    pub(crate) fn tracing_span(&self) -> tracing::Span {
        match &self.cluster {
            Some(name) => tracing::info_span!("cluster", cluster.name = %name),
            None => tracing::Span::none(),
        }
    }

    /// Builds the router for the operators' API and pages and for the webhooks, from this configuration.
    pub(crate) fn build_router(
        &self,
        config: &ClusterConfig,
        ticket_webhook: axum::Router,
        leadership: &Arc<Leadership>,
        sign_in: Arc<SignInService>,
    ) -> axum::Router {
        pitlane_web::cluster_router(
            WebContext { sign_in, ..self.build_web_app(config, leadership) },
            alert_webhook_router(config, self).merge(ticket_webhook),
        )
    }

    fn build_web_app(&self, config: &ClusterConfig, leadership: &Arc<Leadership>) -> WebContext {
        WebContext {
            cluster: self.cluster.clone(),
            store: self.stored.store.clone(),
            archive: self.stored.archive.clone(),
            records: self.stored.records.clone(),
            last_turn: leadership.subscribe_snapshot(),
            mailing: leadership.mailing.subscribe(),
            live_queries: leadership.clone(),
            doctor: Some(Arc::new(ConfiguredDoctor {
                config: config.clone(),
                context: self.clone(),
                leadership: leadership.clone(),
            })),
            clock: self.clock.clone(),
            rules: Arc::new(config.rules.clone()),
            wake: self.wake.clone(),
            registry: self.metrics.registry(),
            access: Arc::new(
                AcceptedTokens::new(config.tokens.clone(), config.http.is_reached_by_https())
                    .with_public_url(config.http.public_url.as_deref()),
            ),
            sign_in: SignInService::for_tokens_only(self.stored.records.clone(), self.clock.clone()),
            rate_limiter: self.rate_limiter.clone(),
            configuration: self.configuration.clone(),
            jobs: Arc::new(job_sheet_settings(config, self.cluster.as_ref())),
            status_page: self.status_page.clone(),
            needed_rights: &pitlane_decide::REQUIRED_PRIVILEGES,
            assess_case: pitlane_decide::assess_case,
        }
    }
}

/// The settings for this cluster's technician job sheets.
pub(crate) fn job_sheet_settings(config: &ClusterConfig, cluster: Option<&ClusterName>) -> JobSheetSettings {
    config.job_sheet_settings(&cluster.map(|cluster| format!("/clusters/{cluster}")).unwrap_or_default())
}

/// Builds the router of the alert webhooks, which count their responses in the metrics.
fn alert_webhook_router(config: &ClusterConfig, context: &ClusterContext) -> axum::Router {
    let ClusterContext { stored, clock, metrics, wake, alerts_missed, .. } = context.clone();
    let intake = Arc::new(WebhookIntake::new(alertmanager::IntakeLimits::default(), alerts_missed));
    let here = |token: &&KnownToken| match (&token.clusters, &context.cluster) {
        (Some(only), Some(cluster)) => only.contains(cluster),
        _ => true,
    };
    let of_alerts = config.tokens.iter().filter(|token| token.role == Role::Alerts).filter(here);
    let tokens = alertmanager::WebhookTokens::from_hashes(of_alerts.map(|token| token.sha256));
    let on_outcome = Arc::new(move |answer: &IntakeOutcome| count_alert_delivery(&metrics, answer));
    let reports = webhook::cluster_report_router(config, context, tokens.clone());
    alertmanager::webhook_router(WebhookState { store: stored.inbox, clock, wake, intake, tokens, on_outcome })
        .merge(reports)
}

/// Records the response to an alert delivery in the metrics.
fn count_alert_delivery(metrics: &ServiceMetrics, outcome: &IntakeOutcome) {
    metrics.count_alert_delivery(match outcome {
        IntakeOutcome::Stored(_) => AlertDeliveryOutcome::Stored,
        IntakeOutcome::Truncated { .. } => AlertDeliveryOutcome::Truncated,
        IntakeOutcome::Unreadable => AlertDeliveryOutcome::Unreadable,
        IntakeOutcome::TooLarge => AlertDeliveryOutcome::TooLarge,
        IntakeOutcome::NotNow(_) => AlertDeliveryOutcome::Overloaded,
        IntakeOutcome::NotStored(_) => AlertDeliveryOutcome::NotStored,
    });
    if let IntakeOutcome::Stored(ingested) | IntakeOutcome::Truncated { ingested, .. } = outcome {
        metrics.count_ingested_alerts(ingested);
    }
}

/// Builds the listener's TLS configuration and its known client certificates; `None` if TLS is not configured.
pub(crate) fn build_server_tls(
    config: &ClusterConfig,
) -> Result<Option<(Arc<rustls::ServerConfig>, CertificateClients)>, CliError> {
    let Some(tls) = &config.http.tls else { return Ok(None) };
    let clients = CertificateClients::from_names(tls.clients_by_certificate_name())
        .map_err(|e| command_failed_error("http.tls", e))?;
    let server_config = pitlane_web::load_tls_config(&tls.cert, &tls.key, tls.client_ca.as_deref());
    server_config.map(|server_config| Some((server_config, clients))).map_err(|e| command_failed_error("http.tls", e))
}
