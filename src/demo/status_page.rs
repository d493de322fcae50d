//! The status page of the demo's company, on a loopback port of its own.

use std::net::SocketAddr;

use pitlane_config::texts;
use pitlane_model::calendar::Zone;
use pitlane_model::news::PageSettings;
use pitlane_model::public::Provider;
use pitlane_web::public::{self, Public};
use pitlane_web::{App, Listening};
use tokio_util::sync::CancellationToken;

use crate::service::public::Publisher;

/// Serves it until `stop`, and returns its address.
pub async fn serve(app: App, stop: &CancellationToken) -> std::io::Result<SocketAddr> {
    let listening = Listening::bind(SocketAddr::from(([127, 0, 0, 1], 0)), None).await?;
    let (address, texts) = (listening.address, texts::shipped());
    let provider = Provider {
        name: "Example Hosting".to_owned(),
        url: format!("http://{address}"),
        mail: "help@example.org".to_owned(),
        phone: Some("+44 1632 960 100".to_owned()),
        zone: Zone::utc(),
        language: texts::ENGLISH.to_owned(),
    };
    let services = ["Virtual servers", "Storage", "Backups", "Network"].map(str::to_owned);
    let settings = PageSettings::new(provider.clone(), &texts, &["fr", "de"].map(str::to_owned), &services);
    app.status_page.settings.send_replace(Some(settings));
    let publisher = Publisher::new(app.status_page.clone(), app.records.clone(), app.clock.clone(), || None);
    tokio::spawn(stop.clone().run_until_cancelled_owned(async move { publisher.run().await }));
    public::serve(listening, public::router(Public { app, provider, texts }), 1, stop.clone())?;
    Ok(address)
}
