//! The list of customers from its file or address, and the channels to them.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use pitlane_adapters::customer_list::ListServer;
use pitlane_cli::Stop;
use pitlane_config::customers::{LIST_MAX, ListReader};
use pitlane_config::{Config, Mistake, Mistakes};
use pitlane_model::customers::{CustomerList, Letterhead, Route};
use pitlane_model::seen::Trouble;
use pitlane_ports::{Customers, Mailing, Records};
use tokio::sync::Mutex;

use super::outside::trust;
use super::{notify, usage};

const READ_EVERY: Duration = Duration::from_secs(60);
/// The last good list serves so long: the system that has it may run on the very node that is out.
const KEPT_MAX: Duration = Duration::from_secs(24 * 3600);

/// `None`: no customers are configured.
///
/// # Errors
/// A matter of configuration.
pub fn mailing(config: &Config, records: Arc<dyn Records>) -> Result<Option<Arc<Mailing>>, Stop> {
    let (Some(settings), Some(public), Some(source)) =
        (&config.customers, &config.public, ListSource::of(config)?)
    else {
        return Ok(None);
    };
    let test_to = settings.mail.first().and_then(|channel| {
        let own = config.notify.channels.get(channel)?.smtp.as_ref()?.to.first();
        Some(Route { channel: channel.clone(), address: settings.test_to.as_ref().or(own)?.clone() })
    });
    // Every instance knows it, and it never leaves the service. Links that were sent stay valid when it changes.
    let secret = config.proxmox.as_ref().map_or("", |proxmox| proxmox.token()).to_owned();
    let letterhead = Letterhead { provider: public.provider(), texts: config.texts.clone(), secret };
    let channels = notify::customer_channels(config)?;
    Ok(Some(Arc::new(Mailing { customers: Box::new(source), channels, records, letterhead, test_to })))
}

pub struct ListSource {
    location: Location,
    reader: ListReader,
    cache: Mutex<Cache>,
}

enum Location {
    File(PathBuf),
    Url(ListServer),
}

#[derive(Default)]
struct Cache {
    good: Option<(Instant, Arc<CustomerList>)>,
    failed: Option<(Instant, Trouble)>,
    logged: Vec<Mistake>,
}

impl ListSource {
    /// # Errors
    /// A matter of configuration.
    pub fn of(config: &Config) -> Result<Option<Self>, Stop> {
        let (Some(settings), Some(reader)) =
            (config.customers.clone(), ListReader::of(config, config.texts.clone()))
        else {
            return Ok(None);
        };
        let location = match (settings.file, settings.url) {
            (Some(path), _) => Location::File(path),
            (None, Some(url)) => {
                let trust = trust("customers", settings.ca_pem, settings.fingerprint.as_slice())?;
                let server = ListServer::new(url, settings.token.map(|token| token.0), trust, LIST_MAX);
                Location::Url(server.map_err(|why| usage(format!("customers: {why}")))?)
            }
            (None, None) => return Err(usage("customers: write file or url")),
        };
        Ok(Some(Self { location, reader, cache: Mutex::default() }))
    }

    async fn read(&self) -> Result<(CustomerList, Vec<Mistake>), Trouble> {
        let (reader, mut mistakes) = (self.reader.clone(), Mistakes::of("customers.url"));
        let reading = match &self.location {
            Location::File(path) => {
                let path = path.clone();
                tokio::task::spawn_blocking(move || {
                    Ok((reader.file(&path, &mut mistakes)?, mistakes.take_notes()))
                })
            }
            Location::Url(server) => {
                let text = server.fetch().await?;
                tokio::task::spawn_blocking(move || {
                    Ok((reader.read(&text, &mut mistakes)?, mistakes.take_notes()))
                })
            }
        };
        reading.await.unwrap_or_else(|why| Err(why.to_string())).map_err(Trouble::Nonsense)
    }
}

#[async_trait]
impl Customers for ListSource {
    async fn list(&self) -> Result<Arc<CustomerList>, Trouble> {
        let mut cache = self.cache.lock().await;
        if let Some(list) = within(&cache.good, READ_EVERY) {
            return Ok(list);
        }
        if let Some(trouble) = within(&cache.failed, READ_EVERY) {
            return within(&cache.good, KEPT_MAX).ok_or(trouble);
        }
        match self.read().await {
            Ok((list, notes)) => {
                if notes != cache.logged {
                    notes.iter().for_each(|note| tracing::warn!("{note}"));
                }
                let list = Arc::new(list);
                *cache = Cache { good: Some((Instant::now(), list.clone())), failed: None, logged: notes };
                Ok(list)
            }
            Err(trouble) => {
                if cache.failed.replace((Instant::now(), trouble.clone())).is_none() {
                    tracing::warn!("the list of customers cannot be read: {trouble}");
                }
                within(&cache.good, KEPT_MAX).ok_or(trouble)
            }
        }
    }
}

fn within<T: Clone>(cached: &Option<(Instant, T)>, limit: Duration) -> Option<T> {
    cached.as_ref().filter(|(at, _)| at.elapsed() < limit).map(|(_, value)| value.clone())
}
