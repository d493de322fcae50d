//! The status page of the demo's fictional company, on its own loopback port.

use std::net::SocketAddr;
use std::sync::Arc;

use pitlane_config::texts;
use pitlane_model::calendar::NamedTimeZone;
use pitlane_model::settings::provider::HostingProvider;
use pitlane_model::status_page::StatusPageSettings;
use pitlane_web::public::{self, PublicWebState};
use pitlane_web::{BoundListener, WebContext};
use tokio_util::sync::CancellationToken;

use crate::service::status_page::{ObservedDayRecorder, StatusPagePublisher};

/// The services on the page. Maintenance and the failure of a node affect only the first.
pub(super) const SERVICES: [&str; 4] = ["Virtual servers", "Storage", "Backups", "Network"];

/// Serves the status page until `stop` is cancelled, and returns its address.
pub(crate) async fn serve_status_page(app: WebContext, stop: &CancellationToken) -> std::io::Result<SocketAddr> {
    let listening = BoundListener::bind(SocketAddr::from(([127, 0, 0, 1], 0)), None).await?;
    let address = listening.address;
    let texts = texts::shipped_texts();
    let provider = HostingProvider {
        name: "Example Hosting".to_owned(),
        url: format!("http://{address}"),
        mail: "help@example.org".to_owned(),
        phone: Some("+44 1632 960 100".to_owned()),
        zone: NamedTimeZone::utc(),
        language: texts::ENGLISH.to_owned(),
        logo: None,
    };
    let services = SERVICES.map(str::to_owned);
    let settings = StatusPageSettings::new(provider.clone(), &texts, &["fr", "de"].map(str::to_owned), &services);
    app.status_page.settings.send_replace(Some(settings));
    let publisher = StatusPagePublisher::new(app.status_page.clone(), app.records.clone(), app.clock.clone(), || None);
    let publisher = Arc::new(publisher);
    let recording = ObservedDayRecorder::new(publisher.clone()).run_record_loop(app.last_turn.clone());
    tokio::spawn(stop.clone().run_until_cancelled_owned(recording));
    let store = app.store.clone();
    tokio::spawn(stop.clone().run_until_cancelled_owned(async move {
        tokio::join!(publisher.run_publish_loop(), publisher.run_withdrawal_journal_loop(move || Some(store.clone())))
    }));
    public::spawn_public_listener(
        listening,
        public::public_router(PublicWebState { app, provider, texts }),
        1,
        stop.clone(),
    )?;
    Ok(address)
}
