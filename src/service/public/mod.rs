//! The public listener of each cluster that has a section `public`.

use std::sync::Arc;

use axum::Router;
use tokio_util::sync::CancellationToken;

use super::{Unit, failed, usage};
use crate::cli::Stop;
use crate::config::{Config, Service};
use crate::model::ids::ClusterName;
use crate::web::public::{self, Public};
use crate::web::{self, Clients, Listening, Renewal, Replace};

/// What one configuration shows to the public. Without the section: nothing.
#[derive(Default)]
pub struct PublicSurface {
    router: Router,
    tls: Option<(Arc<rustls::ServerConfig>, Clients)>,
}

impl PublicSurface {
    /// # Errors
    /// The certificate cannot be used.
    pub fn of(config: &Config, unit: &Unit) -> Result<Self, Stop> {
        let Some(settings) = &config.public else { return Ok(Self::default()) };
        let tls = settings.tls.as_ref().map(|tls| web::tls_config(&tls.cert, &tls.key, None));
        let tls = tls.transpose().map_err(|e| failed("public.tls", e))?;
        let app = unit.context.app(config, &unit.leadership);
        let router =
            public::router(Public { app, provider: settings.provider(), texts: config.texts.clone() });
        Ok(Self { router, tls: tls.map(|tls| (tls, Clients::default())) })
    }
}

pub struct PublicListener {
    replace: Replace,
    renewal: Renewal,
}

impl PublicListener {
    /// After the configuration was read again.
    pub fn show(&self, surface: PublicSurface) {
        self.replace.with(surface.router);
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
        let (replace, router) = web::replaceable(surface.router);
        tracing::info!("the public pages are at {}", listening.address);
        listeners.push(Some(PublicListener { replace, renewal: listening.renewal() }));
        public::serve(listening, router, count, stop.clone()).map_err(cannot)?;
    }
    Ok(listeners)
}
