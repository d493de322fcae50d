//! The public listener and the status page of each cluster that has a section `public`.

mod copier;
mod local_copy;
mod publisher;

use std::sync::Arc;

use axum::Router;
pub use copier::Copier;
pub use local_copy::LocalCopy;
use pitlane_cli::Stop;
use pitlane_config::{Config, CopySettings, Service};
use pitlane_model::ids::ClusterName;
use pitlane_model::news::{CopyStatus, PageSettings};
use pitlane_web::public::{self, Public, StatusPage};
use pitlane_web::{Clients, Listening, Renewal, Replace};
use prometheus::Gauge;
pub use publisher::{Leader, Publisher};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::{Unit, failed, usage};

/// What one configuration shows to the public. Without the section: nothing.
#[derive(Default)]
pub struct PublicSurface {
    router: Router,
    settings: Option<PageSettings>,
    copy: Option<CopySettings>,
    tls: Option<(Arc<rustls::ServerConfig>, Clients)>,
}

impl PublicSurface {
    /// # Errors
    /// The certificate cannot be used.
    pub fn of(config: &Config, unit: &Unit) -> Result<Self, Stop> {
        let Some(settings) = &config.public else { return Ok(Self::default()) };
        let tls = settings.tls.as_ref().map(|tls| pitlane_web::tls_config(&tls.cert, &tls.key, None));
        let tls = tls.transpose().map_err(|e| failed("public.tls", e))?;
        let app = unit.context.app(config, &unit.leadership);
        let router =
            public::router(Public { app, provider: settings.provider(), texts: config.texts.clone() });
        Ok(Self {
            router,
            settings: Some(settings.page(&config.texts)),
            copy: settings.copy.clone(),
            tls: tls.map(|tls| (tls, Clients::default())),
        })
    }
}

pub struct PublicListener {
    replace: Replace,
    renewal: Renewal,
    page: Arc<StatusPage>,
    copy: watch::Sender<Option<CopySettings>>,
}

impl PublicListener {
    /// After the configuration was read again.
    pub fn show(&self, surface: PublicSurface) {
        self.replace.with(surface.router);
        self.page.settings.send_replace(surface.settings);
        self.page.changed.notify_one();
        self.copy.send_replace(surface.copy);
        if let Some((tls, clients)) = surface.tls {
            self.renewal.with(tls, clients);
        }
    }
}

/// Begins to serve. The listeners are in the order of the units.
///
/// # Errors
/// A port is taken, or a certificate cannot be used.
pub async fn listen(
    service: &Service,
    units: &[Unit],
    stop: &CancellationToken,
) -> Result<Vec<Option<PublicListener>>, Stop> {
    let count = service.clusters().iter().filter(|config| config.public.is_some()).count();
    let mut listeners = Vec::new();
    for unit in units {
        let config = service.cluster(unit.name.as_ref().map(ClusterName::as_str)).map_err(usage)?;
        let Some(settings) = &config.public else {
            listeners.push(None);
            continue;
        };
        let cannot = |why| failed(&format!("public.listen: listening on {}", settings.listen), why);
        let surface = PublicSurface::of(config, unit)?;
        let listening = Listening::bind(settings.listen, surface.tls).await.map_err(cannot)?;
        let (replace, router) = pitlane_web::replaceable(surface.router);
        tracing::info!("the public pages are at {}", listening.address);
        let (page, copy) = (unit.context.status_page.clone(), watch::Sender::new(surface.copy));
        page.settings.send_replace(surface.settings);
        publish(unit, config, copy.subscribe(), stop).map_err(|e| failed("metrics", e))?;
        listeners.push(Some(PublicListener { replace, renewal: listening.renewal(), page, copy }));
        public::serve(listening, router, count, stop.clone()).map_err(cannot)?;
    }
    Ok(listeners)
}

/// Makes the page, and keeps it and its copy up to date until `stop`.
fn publish(
    unit: &Unit,
    config: &Config,
    copy: watch::Receiver<Option<CopySettings>>,
    stop: &CancellationToken,
) -> prometheus::Result<()> {
    let (context, leadership) = (&unit.context, unit.leadership.clone());
    let last_success = Gauge::new(
        "pitlane_status_copy_last_success_timestamp_seconds",
        "When this instance last pushed the copy of the status page or saw it up to date, seconds since 1970; 0: never.",
    )?;
    context.metrics.registry().register(Box::new(last_success.clone()))?;
    let (page, records) = (context.status_page.clone(), context.stored.records.clone());
    page.copy.send_replace(copy.borrow().as_ref().map(|_| CopyStatus::default()));
    let publisher =
        Arc::new(Publisher::new(page, records, context.clock.clone(), move || leadership.leader()));
    let copier = Copier::new(publisher.clone(), &config.state);
    let both = async move { tokio::join!(publisher.run(), copier.run(copy, last_success)) };
    tokio::spawn(stop.clone().run_until_cancelled_owned(both).instrument(context.span()));
    Ok(())
}
