//! The public listener and status page of each cluster whose configuration has a `public` section.

mod copier;
mod day_recorder;
mod local_copy;
mod publisher;
mod withdrawal_journal;

use std::sync::Arc;

use axum::Router;
pub use copier::StatusPageCopier;
pub use day_recorder::ObservedDayRecorder;
pub use local_copy::LocalStatusPageCopy;
use pitlane_cli::CliError;
use pitlane_config::{ClusterConfig, CopySettings, ServiceConfig};
use pitlane_model::ids::ClusterName;
use pitlane_model::status_page::{StaticCopyStatus, StatusPageSettings};
use pitlane_web::public::{self, PublicWebState};
use pitlane_web::status_page::StatusPageState;
use pitlane_web::{BoundListener, CertificateClients, RouterReplacer, TlsRenewer};
use prometheus::Gauge;
pub use publisher::{LeaderHandles, StatusPagePublisher};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::{ClusterService, command_failed_error, usage_error};

/// The public routes and status page settings of one configuration; empty if it has no `public` section.
#[derive(Default)]
pub(crate) struct PublicSetup {
    router: Router,
    settings: Option<StatusPageSettings>,
    copy: Option<CopySettings>,
    tls: Option<(Arc<rustls::ServerConfig>, CertificateClients)>,
}

impl PublicSetup {
    /// # Errors
    /// The TLS certificate cannot be used.
    pub(crate) fn from_config(config: &ClusterConfig, cluster_service: &ClusterService) -> Result<Self, CliError> {
        let Some(settings) = &config.public else { return Ok(Self::default()) };
        let tls = settings.tls.as_ref().map(|tls| pitlane_web::load_tls_config(&tls.cert, &tls.key, None));
        let tls = tls.transpose().map_err(|e| command_failed_error("public.tls", e))?;
        let app = cluster_service.context.build_web_app(config, &cluster_service.leadership);
        let router = public::public_router(PublicWebState {
            app,
            provider: settings.to_provider(),
            texts: config.texts.clone(),
        });
        Ok(Self {
            router,
            settings: Some(settings.to_page_settings(&config.texts)),
            copy: settings.copy.clone(),
            tls: tls.map(|tls| (tls, CertificateClients::default())),
        })
    }
}

pub(crate) struct PublicListener {
    replace: RouterReplacer,
    renewal: TlsRenewer,
    page: Arc<StatusPageState>,
    copy: watch::Sender<Option<CopySettings>>,
}

impl PublicListener {
    /// Applies a reloaded configuration.
    pub(crate) fn apply_setup(&self, setup: PublicSetup) {
        self.replace.replace_router(setup.router);
        self.page.settings.send_replace(setup.settings);
        self.page.changed.notify_one();
        self.copy.send_replace(setup.copy);
        if let Some((tls, clients)) = setup.tls {
            self.renewal.replace_tls(tls, clients);
        }
    }
}

/// Starts the public listeners, and returns them in the same order as `cluster_services`.
///
/// # Errors
/// A port is in use, or a certificate cannot be used.
pub(crate) async fn start_public_listeners(
    service: &ServiceConfig,
    cluster_services: &[ClusterService],
    stop: &CancellationToken,
) -> Result<Vec<Option<PublicListener>>, CliError> {
    let count = service.clusters().iter().filter(|config| config.public.is_some()).count();
    let mut listeners = Vec::new();
    for cluster_service in cluster_services {
        let config =
            service.find_cluster(cluster_service.name.as_ref().map(ClusterName::as_str)).map_err(usage_error)?;
        let Some(settings) = &config.public else {
            listeners.push(None);
            continue;
        };
        let cannot = |why| command_failed_error(&format!("public.listen: listening on {}", settings.listen), why);
        let setup = PublicSetup::from_config(config, cluster_service)?;
        let listening = BoundListener::bind(settings.listen, setup.tls).await.map_err(cannot)?;
        let (replace, router) = pitlane_web::replaceable_router(setup.router);
        tracing::info!("the public pages are at {}", listening.address);
        let page = cluster_service.context.status_page.clone();
        let copy = watch::Sender::new(setup.copy);
        page.settings.send_replace(setup.settings);
        spawn_status_page_publisher(cluster_service, config, copy.subscribe(), stop)
            .map_err(|e| command_failed_error("metrics", e))?;
        listeners.push(Some(PublicListener { replace, renewal: listening.tls_renewer(), page, copy }));
        public::spawn_public_listener(listening, router, count, stop.clone()).map_err(cannot)?;
    }
    Ok(listeners)
}

/// Spawns the task that keeps the status page and its static copy up to date until `stop` is cancelled.
fn spawn_status_page_publisher(
    cluster_service: &ClusterService,
    config: &ClusterConfig,
    copy_settings: watch::Receiver<Option<CopySettings>>,
    stop: &CancellationToken,
) -> prometheus::Result<()> {
    let context = &cluster_service.context;
    let leadership = cluster_service.leadership.clone();
    let last_success = Gauge::new(
        "pitlane_status_copy_last_success_timestamp_seconds",
        "When this instance last pushed the copy of the status page or saw it up to date, seconds since 1970; 0: never.",
    )?;
    context.metrics.registry().register(Box::new(last_success.clone()))?;
    let page = context.status_page.clone();
    let records = context.stored.records.clone();
    page.copy.send_replace(copy_settings.borrow().as_ref().map(|_| StaticCopyStatus::default()));
    let turns = leadership.subscribe_snapshot();
    let publisher =
        Arc::new(StatusPagePublisher::new(page, records, context.clock.clone(), move || leadership.leader_handles()));
    let copier = StatusPageCopier::new(publisher.clone(), &config.state);
    let recording = ObservedDayRecorder::new(publisher.clone()).run_record_loop(turns);
    let leadership = cluster_service.leadership.clone();
    let tasks = async move {
        let journal = publisher.run_withdrawal_journal_loop(move || leadership.leader_store());
        tokio::join!(
            publisher.run_publish_loop(),
            copier.run_sync_loop(copy_settings, last_success),
            recording,
            journal
        )
    };
    tokio::spawn(stop.clone().run_until_cancelled_owned(tasks).instrument(context.tracing_span()));
    Ok(())
}
