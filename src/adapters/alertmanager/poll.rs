//! Polls every Alertmanager instance for its firing alerts. Redundant instances do not share alerts, so the result is
//! the union of their lists. An alert fires if any instance lists it. It is known to be absent only if all instances
//! answer.

use std::collections::{BTreeMap, HashMap};
use std::io::{BufReader, Read};
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use futures::future::join_all;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::silence::{DesiredSilence, SilencesView};
use pitlane_model::alert::{EpisodeKey, ListedAlert};
use pitlane_model::observed::AlarmsView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use pitlane_net::http::{HttpAuth, HttpCallError, HttpClient, HttpClientSettings};
use pitlane_net::tls::{ClientCertificate, TlsTrust};
use pitlane_ports::{AlarmPort, Clock, SilenceSelector};
use reqwest::{StatusCode, Url};
use tokio::sync::mpsc;

use super::calls::AlertmanagerCall;
use super::error::PollError;
use super::listing::{AlertListing, parse_alert_listing};

/// The deadline for a whole request. It is shorter than the 11 s for which the main loop waits. Listing a hundred
/// thousand alerts was measured at 7.7 s.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);
/// The size limit for the alert list. A hundred thousand alerts take 58 MB.
const BODY_MAX: usize = 96 << 20;
/// The size limit for the silence list. Expired silences stay listed for days, and thirty thousand of them take about
/// this much.
const SILENCES_BODY_MAX: usize = 16 << 20;
/// The number of chunks buffered between the network and the parser, about a megabyte in total.
const CHUNKS_MAX: usize = 16;
/// The most characters shown of an error response.
const ERROR_TEXT_MAX: usize = 200;

/// Selects the alerts worth keeping: those that some policy matches.
pub type AlertFilter = Arc<dyn Fn(&Labels) -> bool + Send + Sync>;

/// Which Alertmanager instances to poll, and for which alerts.
#[derive(Clone)]
pub struct AlertmanagersConfig {
    /// The URL of every instance, including its path prefix if it has one.
    pub urls: Vec<Url>,
    /// Restricts the poll to alerts routed to this receiver; `None` lists all alerts.
    pub receiver: Option<String>,
    pub login: HttpAuth,
    pub headers: HashMap<String, String>,
    /// The certificates to trust.
    pub trust: TlsTrust,
    /// The client certificate, for a server that asks for one.
    pub certificate: Option<ClientCertificate>,
    pub filter: AlertFilter,
}

/// A client for all Alertmanager instances together.
pub struct Alertmanagers {
    pub(super) client: HttpClient,
    pub(super) instances: Vec<AlertmanagerInstance>,
    pub(super) receiver: Option<String>,
    filter: AlertFilter,
    pub(super) clock: Arc<dyn Clock>,
}

pub(super) struct AlertmanagerInstance {
    /// The host and port, for messages.
    pub(super) name: String,
    alerts_url: Url,
    /// The base URL of the API, with a trailing slash.
    pub(super) api_url: Url,
}

impl Alertmanagers {
    /// # Errors
    /// An address, the token or the certificates are configured wrongly.
    pub fn new(config: AlertmanagersConfig, clock: Arc<dyn Clock>) -> Result<Self, PollError> {
        if config.urls.is_empty() {
            return Err(PollError::NoInstances);
        }
        let instances = config.urls.into_iter().map(|url| instance_from_url(url, config.receiver.as_deref()));
        let instances = instances.collect::<Result<Vec<AlertmanagerInstance>, PollError>>()?;
        let client = HttpClient::new(HttpClientSettings {
            trust: config.trust,
            certificate: config.certificate,
            login: config.login,
            headers: config.headers,
            deadline: REQUEST_TIMEOUT,
            connect_timeout: CONNECT_TIMEOUT,
            body_max: SILENCES_BODY_MAX,
            idle_timeout: Duration::from_secs(90),
            ..HttpClientSettings::default()
        })?;
        Ok(Self { client, instances, receiver: config.receiver, filter: config.filter, clock })
    }

    /// Shortens the request deadline, for tests that cannot wait ten seconds.
    #[must_use]
    pub fn with_deadline(mut self, limit: Duration) -> Self {
        self.client.deadline = limit;
        self
    }

    async fn poll_instance(&self, instance: &AlertmanagerInstance, polled_at: Time) -> Result<AlertListing, PollError> {
        let limit = self.client.deadline;
        let (answer, receiver) = tokio::join!(
            tokio::time::timeout(limit, self.fetch_alerts(instance, polled_at)),
            self.fail_if_receiver_is_unknown(instance)
        );
        receiver?;
        answer.unwrap_or(Err(HttpCallError::TooSlow(limit).into()))
    }

    async fn fetch_alerts(&self, instance: &AlertmanagerInstance, polled_at: Time) -> Result<AlertListing, PollError> {
        let request = self.client.build_request(AlertmanagerCall::Alerts.http_method(), instance.alerts_url.clone());
        let mut response = self.client.send_without_deadline(request).await?;
        if response.status() != StatusCode::OK {
            let response_body = response.chunk().await.ok().flatten().unwrap_or_default();
            return Err(error_from_status(response.status(), &response_body));
        }
        let (sender, chunks) = mpsc::channel::<Bytes>(CHUNKS_MAX);
        let wanted = Arc::clone(&self.filter);
        let reading = tokio::task::spawn_blocking(move || {
            // The JSON parser reads single bytes, so it needs a buffer.
            let body = BufReader::with_capacity(64 << 10, ChunkReader { chunks, current: Bytes::new() });
            parse_alert_listing(body, polled_at, wanted.as_ref())
        });
        let mut size = 0;
        while let Some(chunk) = response.chunk().await.map_err(HttpCallError::from)? {
            size += chunk.len();
            if size > BODY_MAX {
                return Err(PollError::BadResponse(format!("it is larger than {} MiB", BODY_MAX >> 20)));
            }
            // The send fails only if the parser has stopped with an error. That error is reported after the loop.
            if sender.send(chunk).await.is_err() {
                break;
            }
        }
        drop(sender);
        match reading.await {
            Ok(listing) => listing.map_err(|why| PollError::BadResponse(format!("no list of alerts: {why}"))),
            Err(_) => Err(PollError::BadResponse("pitlane is stopping".to_owned())),
        }
    }
}

#[async_trait]
impl AlarmPort for Alertmanagers {
    /// Polls all instances and merges their lists. The result carries the time at which the poll began; later changes
    /// are left to the next poll.
    async fn poll_alerts(&self) -> Seen<AlarmsView> {
        let at = self.clock.now();
        let answers = join_all(self.instances.iter().map(|instance| self.poll_instance(instance, at))).await;
        let mut union: BTreeMap<EpisodeKey, ListedAlert> = BTreeMap::new();
        let mut silent = Vec::new();
        let mut answered = 0;
        let mut last = None;
        for (instance, answer) in self.instances.iter().zip(answers) {
            match answer {
                Ok(AlertListing { listed, first_error }) => {
                    answered += 1;
                    silent
                        .extend(first_error.map(|why| format!("{}: an alert could not be read: {why}", instance.name)));
                    listed.into_iter().for_each(|listed| merge_listed_alert(&mut union, listed));
                }
                Err(error) => {
                    let port_error = PortError::from(error);
                    silent.push(format!("{}: {}", instance.name, port_error.message()));
                    last = Some(port_error);
                }
            }
        }
        if let (0, Some(port_error)) = (answered, last) {
            return with_error_text(port_error, silent.join("; ")).into();
        }
        let listed = union.into_values().collect();
        Seen::known(AlarmsView { whole: silent.is_empty(), silent, listed, ..AlarmsView::default() }, at)
    }

    async fn list_silences(&self) -> Seen<SilencesView> {
        self.list_silences().await
    }

    async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError> {
        self.set_silence(silence, until).await
    }

    async fn end_silence(&self, which: &SilenceSelector) -> Result<(), PortError> {
        self.end_matching_silences(which).await
    }
}

/// Converts a response other than 200 into an error.
pub(super) fn error_from_status(status: StatusCode, response_body: &[u8]) -> PollError {
    match status {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => PollError::Unauthorised(status),
        status if status.is_server_error() => PollError::Unavailable(status),
        status => {
            let text =
                String::from_utf8_lossy(&response_body[..response_body.len().min(4 * ERROR_TEXT_MAX)]).into_owned();
            let text = text.chars().filter(|c| !c.is_control()).take(ERROR_TEXT_MAX).collect();
            PollError::Refused { status, text }
        }
    }
}

/// Adds an alert to the union of all instances' lists. If it is already there, the later update time is kept, and it
/// stays suppressed only if both instances suppress it.
fn merge_listed_alert(union: &mut BTreeMap<EpisodeKey, ListedAlert>, listed: ListedAlert) {
    match union.get_mut(&listed.episode.key()) {
        None => drop(union.insert(listed.episode.key(), listed)),
        Some(known) => {
            known.updated_at = known.updated_at.max(listed.updated_at);
            known.suppressed &= listed.suppressed;
        }
    }
}

/// Returns an error of the same kind as `error`, with `text` as its message. `NotConfigured` becomes `Unreachable`,
/// because Alertmanager is configured and only fails to answer.
pub(super) fn with_error_text(error: PortError, text: String) -> PortError {
    match error {
        PortError::TooSlow(_) => PortError::TooSlow(text),
        PortError::Refused(_) => PortError::Refused(text),
        PortError::BadResponse(_) => PortError::BadResponse(text),
        PortError::Unreachable(_)
        | PortError::WrongHostKey(_)
        | PortError::InBand(..)
        | PortError::NotFound(_)
        | PortError::NotConfigured(_)
        | PortError::NotYet(_) => PortError::Unreachable(text),
    }
}

fn instance_from_url(url: Url, receiver: Option<&str>) -> Result<AlertmanagerInstance, PollError> {
    let mut base = url.clone();
    if !base.path().ends_with('/') {
        base.set_path(&format!("{}/", base.path()));
    }
    let api_url = base.join("api/v2/").map_err(|_| PollError::Url(url.clone()))?;
    let mut alerts_url = AlertmanagerCall::Alerts.request_url(&api_url).ok_or_else(|| PollError::Url(url.clone()))?;
    let Some(host) = alerts_url.host_str().filter(|_| matches!(alerts_url.scheme(), "http" | "https")) else {
        return Err(PollError::Url(url));
    };
    let port = alerts_url.port_or_known_default().unwrap_or_default();
    let name = format!("{host}:{port}");
    {
        let mut query = alerts_url.query_pairs_mut();
        for which in ["active", "silenced", "inhibited", "unprocessed"] {
            query.append_pair(which, "true");
        }
        if let Some(receiver) = receiver {
            // The parameter is a regular expression, which Alertmanager anchors itself.
            query.append_pair("receiver", &regex::escape(receiver));
        }
    }
    Ok(AlertmanagerInstance { name, alerts_url, api_url })
}

/// Adapts chunks from the network to `Read`, so that the parser never has more than about a megabyte buffered.
struct ChunkReader {
    chunks: mpsc::Receiver<Bytes>,
    current: Bytes,
}

impl Read for ChunkReader {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        while self.current.is_empty() {
            match self.chunks.blocking_recv() {
                Some(next) => self.current = next,
                None => return Ok(0),
            }
        }
        let n = buffer.len().min(self.current.len());
        buffer[..n].copy_from_slice(&self.current.split_to(n));
        Ok(n)
    }
}
