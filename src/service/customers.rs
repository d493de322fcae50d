//! Reads the customer list from a file or URL, and sets up the channels to customers.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_trait::async_trait;
use pitlane_adapters::customers::CustomerListClient;
use pitlane_cli::CliError;
use pitlane_config::customers::{CustomerListReader, LIST_MAX};
use pitlane_config::{ClusterConfig, Mistake, Mistakes};
use pitlane_model::customers::{CustomerList, CustomerRoute, Letterhead};
use pitlane_model::seen::PortError;
use pitlane_ports::{CustomerSource, LetterPorts, RecordPort};
use tokio::sync::Mutex;

use super::connection::build_tls_trust;
use super::{notify, usage_error};

const READ_EVERY: Duration = Duration::from_secs(60);
/// How long the last loaded customer list stays in use while its source cannot be read. The time is long, because the
/// system that serves the list may run on the node that is down.
const STALE_LIST_MAX: Duration = Duration::from_secs(24 * 3600);

/// Sets up letters to customers; `None` if no customers are configured.
///
/// # Errors
/// The configuration is invalid.
pub fn build_letter_ports(
    config: &ClusterConfig,
    records: Arc<dyn RecordPort>,
) -> Result<Option<Arc<LetterPorts>>, CliError> {
    let (Some(settings), Some(public), Some(source)) =
        (&config.customers, &config.public, CustomerListSource::from_config(config)?)
    else {
        return Ok(None);
    };
    let test_to = settings.mail.first().and_then(|channel| {
        let own = config.notify.channels.get(channel)?.smtp.as_ref()?.to.first();
        Some(CustomerRoute { channel: channel.clone(), address: settings.test_to.as_ref().or(own)?.clone() })
    });
    // Use the Proxmox token as the secret for the links in letters. Every instance has the token, and customers never
    // see it. Links that were already sent stay valid if the token changes.
    let secret = config.proxmox.as_ref().map_or("", |proxmox| proxmox.api_token()).to_owned();
    let letterhead = Letterhead { provider: public.to_provider(), texts: config.texts.clone(), secret };
    let channels = notify::build_customer_channels(config)?;
    Ok(Some(Arc::new(LetterPorts { customers: Box::new(source), channels, records, letterhead, test_to })))
}

pub(crate) struct CustomerListSource {
    location: ListLocation,
    reader: CustomerListReader,
    cache: Mutex<ListCache>,
}

enum ListLocation {
    File(PathBuf),
    Url(CustomerListClient),
}

#[derive(Default)]
struct ListCache {
    good: Option<(Instant, Arc<CustomerList>)>,
    failed: Option<(Instant, PortError)>,
    logged: Vec<Mistake>,
}

impl CustomerListSource {
    /// # Errors
    /// The `customers` section of the configuration is invalid.
    pub(crate) fn from_config(config: &ClusterConfig) -> Result<Option<Self>, CliError> {
        let (Some(settings), Some(reader)) =
            (config.customers.clone(), CustomerListReader::from_config(config, config.texts.clone()))
        else {
            return Ok(None);
        };
        let location = match (settings.file, settings.url) {
            (Some(path), _) => ListLocation::File(path),
            (None, Some(url)) => {
                let trust = build_tls_trust("customers", settings.ca_pem, settings.fingerprint.as_slice())?;
                let server = CustomerListClient::new(url, settings.token.map(|token| token.0), trust, LIST_MAX);
                ListLocation::Url(server.map_err(|why| usage_error(format!("customers: {why}")))?)
            }
            (None, None) => return Err(usage_error("customers: write file or url")),
        };
        Ok(Some(Self { location, reader, cache: Mutex::default() }))
    }

    async fn read_list(&self) -> Result<(CustomerList, Vec<Mistake>), PortError> {
        let (reader, mut mistakes) = (self.reader.clone(), Mistakes::for_file("customers.url"));
        let reading = match &self.location {
            ListLocation::File(path) => {
                let path = path.clone();
                tokio::task::spawn_blocking(move || {
                    Ok((reader.read_file(&path, &mut mistakes)?, mistakes.take_notes()))
                })
            }
            ListLocation::Url(server) => {
                let text = server.fetch_customer_list_text().await?;
                tokio::task::spawn_blocking(move || {
                    Ok((reader.parse_list(&text, &mut mistakes)?, mistakes.take_notes()))
                })
            }
        };
        reading.await.unwrap_or_else(|why| Err(why.to_string())).map_err(PortError::BadResponse)
    }
}

#[async_trait]
impl CustomerSource for CustomerListSource {
    async fn load_customers(&self) -> Result<Arc<CustomerList>, PortError> {
        let mut cache = self.cache.lock().await;
        if let Some(list) = cached_if_younger_than(&cache.good, READ_EVERY) {
            return Ok(list);
        }
        if let Some(error) = cached_if_younger_than(&cache.failed, READ_EVERY) {
            return cached_if_younger_than(&cache.good, STALE_LIST_MAX).ok_or(error);
        }
        match self.read_list().await {
            Ok((list, notes)) => {
                if notes != cache.logged {
                    notes.iter().for_each(|note| tracing::warn!("{note}"));
                }
                let list = Arc::new(list);
                *cache = ListCache { good: Some((Instant::now(), list.clone())), failed: None, logged: notes };
                Ok(list)
            }
            Err(error) => {
                if cache.failed.replace((Instant::now(), error.clone())).is_none() {
                    tracing::warn!("the list of customers cannot be read: {error}");
                }
                cached_if_younger_than(&cache.good, STALE_LIST_MAX).ok_or(error)
            }
        }
    }
}

fn cached_if_younger_than<T: Clone>(cached: &Option<(Instant, T)>, max_age: Duration) -> Option<T> {
    cached.as_ref().filter(|(at, _)| at.elapsed() < max_age).map(|(_, value)| value.clone())
}
