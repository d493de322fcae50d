//! What a part says now, whatever the alerts say: one instant query to Prometheus (or whatever speaks its API).
//!
//! It must never call silence good. Every sample must be 1; no sample means that nobody sees the part, which is what
//! a hanging BMC and a pulled-out power supply look like.

mod coverage;
mod naming;
mod template;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use naming::Naming;
use pitlane_model::fault::FaultKey;
use pitlane_model::observed::Reading;
use pitlane_model::reach::{Call, Effect, System};
use pitlane_model::rules::{Mapping, SensorQuery};
use pitlane_model::seen::{Seen, Trouble};
use pitlane_model::time::{Time, after};
use pitlane_net::http::{Client, Failure, Login, Settings, Setup};
use pitlane_net::tls::{OwnCertificate, Trust};
use pitlane_ports::{Clock, Sensors};
use reqwest::header::HeaderMap;
use reqwest::{Method, StatusCode, Url};
use serde::Deserialize;
use serde_json::Value;
pub use template::BadQuery;

/// A reading from the future means that the clocks disagree, and then its age says nothing.
const AHEAD_MAX: Duration = Duration::from_secs(10);

/// Where to ask.
#[derive(Clone)]
pub struct PrometheusConfig {
    /// `https://prometheus.example:9090/` with the path prefix, if it has one.
    pub url: Url,
    pub login: Login,
    /// Sent with each query, for example `X-Scope-OrgID` to Mimir.
    pub headers: HashMap<String, String>,
    /// Certificates (PEM) to believe; `None`: those of the machine.
    pub trust: Trust,
    /// Shown to a server that asks for a certificate.
    pub certificate: Option<OwnCertificate>,
}

/// Prometheus, asked for one part at a time.
pub struct Prometheus {
    client: Client,
    endpoint: Url,
    headers: HeaderMap,
    naming: Naming,
    clock: Arc<dyn Clock>,
}

#[derive(Debug, thiserror::Error)]
pub enum SensorError {
    #[error("{0}")]
    Query(#[from] BadQuery),
    #[error("the sensors' address {0} cannot be asked")]
    Url(Url),
    #[error("prometheus.headers: {0} cannot be sent")]
    Header(String),
    #[error("the client for the sensors: {0}")]
    Setup(#[from] Setup),
    #[error("the sensors' Prometheus: {0}")]
    Call(#[from] Failure),
    #[error("the sensors do not accept our token ({0})")]
    Unauthorised(StatusCode),
    #[error("the query was refused: {0}")]
    Refused(String),
    #[error("the sensors are not at work ({0})")]
    NotAtWork(StatusCode),
    #[error("the sensors' answer: {0}")]
    Garbled(String),
    #[error("no sample: nobody sees it")]
    NoSample,
    #[error("no query is configured")]
    NoQuery,
}

impl From<SensorError> for Trouble {
    fn from(error: SensorError) -> Self {
        let text = error.to_string();
        match error {
            SensorError::Query(_)
            | SensorError::Url(_)
            | SensorError::Header(_)
            | SensorError::Setup(_)
            | SensorError::NoQuery => Self::NotConfigured(text),
            SensorError::Call(failure) => failure.trouble(text),
            SensorError::NotAtWork(_) => Self::Unreachable(text),
            SensorError::Unauthorised(_) | SensorError::Refused(_) => Self::Refused(text),
            SensorError::Garbled(_) => Self::Nonsense(text),
            // Not a fault of the way there: it answered, and there was nothing.
            SensorError::NoSample => Self::NoTrace(text),
        }
    }
}

#[derive(Debug, Deserialize)]
struct Answer {
    status: String,
    data: Option<Data>,
    error: Option<String>,
    #[serde(default)]
    warnings: Vec<String>,
    /// VictoriaMetrics: some of its storage did not answer.
    #[serde(default, rename = "isPartial")]
    partial: bool,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Data {
    result_type: String,
    result: Value,
}

#[derive(Debug, Deserialize)]
struct Sample {
    #[serde(default)]
    metric: HashMap<String, String>,
    /// Seconds since 1970, and the number as text (`NaN` is no JSON number). Absent for native histograms.
    value: Option<(f64, String)>,
}

/// The one question.
const PATH: &str = "api/v1/query";

/// What pitlane can say to Prometheus.
pub fn statement() -> Vec<Call> {
    let ask = Call::new(System::Prometheus, "GET", format!("/{PATH}"), Effect::Read, "reading");
    vec![Call { parameters: ["query", "timeout"].map(str::to_owned).to_vec(), ..ask }]
}

impl Prometheus {
    /// # Errors
    /// A matter of configuration: the address, the token, the certificates.
    pub fn new(config: PrometheusConfig, clock: Arc<dyn Clock>) -> Result<Self, SensorError> {
        let mut endpoint = config.url;
        if !endpoint.path().ends_with('/') {
            endpoint.set_path(&format!("{}/", endpoint.path()));
        }
        let endpoint = endpoint.join(PATH).map_err(|_| SensorError::Url(endpoint.clone()))?;
        if !matches!(endpoint.scheme(), "http" | "https") {
            return Err(SensorError::Url(endpoint));
        }
        let client = Client::new(Settings {
            trust: config.trust,
            certificate: config.certificate,
            login: config.login,
            ..Settings::default()
        })?;
        let headers =
            HeaderMap::try_from(&config.headers).map_err(|why| SensorError::Header(why.to_string()))?;
        Ok(Self { client, endpoint, headers, naming: Naming::default(), clock })
    }

    /// Samples name nodes as alerts do.
    #[must_use]
    pub fn named_as(self, mapping: &Mapping) -> Self {
        Self { naming: Naming::new(mapping), ..self }
    }

    /// All witnesses at once. One who cannot be asked may know something bad, so without him there is no good reading;
    /// one who does not see the part says nothing. Where the alert names the part and somebody can be asked for it by
    /// name, only he can call it good: all others of the node are well, too, when this one fell off the bus.
    async fn try_read(&self, fault: &FaultKey, query: &SensorQuery) -> Result<(Reading, Time), SensorError> {
        let named = |promql: &&String| !fault.component.is_empty() && template::names_the_part(promql);
        let by_name = query.promql.iter().any(|promql| named(&promql));
        let words = query.promql.iter().map(|promql| self.witness(fault, promql));
        let (mut good, mut blank, mut failed) = (None::<(Reading, Time)>, None, None);
        for (promql, word) in query.promql.iter().zip(futures::future::join_all(words).await) {
            match word {
                Ok((reading, at)) if !reading.good => return Ok((reading, at)),
                Ok(_) if by_name && !named(&promql) => blank = blank.or(Some(SensorError::NoSample)),
                Ok((reading, at)) => {
                    good = Some(match good {
                        None => (reading, at),
                        Some((first, old)) => {
                            let text = format!("{}, {}", first.text, reading.text);
                            (Reading { good: true, text }, old.min(at))
                        }
                    });
                }
                Err(why @ SensorError::NoSample) => blank = blank.or(Some(why)),
                // A witness who can only be asked for a part, and the alert names none. Alone he is of no use.
                Err(why @ SensorError::Query(BadQuery::NoComponent)) if query.promql.len() > 1 => {
                    blank = blank.or(Some(why));
                }
                Err(why) => failed = failed.or(Some(why)),
            }
        }
        match (failed, good) {
            (Some(why), _) => Err(why),
            (None, Some(reading)) => Ok(reading),
            (None, None) => Err(blank.unwrap_or(SensorError::NoQuery)),
        }
    }

    async fn witness(&self, fault: &FaultKey, promql: &str) -> Result<(Reading, Time), SensorError> {
        match self.ask(&template::fill(promql, fault)?).await {
            Err(SensorError::NoSample) => {}
            word => return word.and_then(|samples| judge(&samples, self.clock.now())),
        }
        let otherwise = self.naming.otherwise(promql, &fault.node).ok_or(SensorError::NoSample)?;
        match self.ask(&template::fill(&otherwise, fault)?).await {
            // A join that fits the label `node` may fit no other.
            Err(SensorError::Refused(_)) => Err(SensorError::NoSample),
            word => judge(&word?, self.clock.now()),
        }
    }

    /// What it answers, at least one sample.
    async fn ask(&self, promql: &str) -> Result<Vec<Sample>, SensorError> {
        let question = self.client.request(Method::GET, self.endpoint.clone());
        let question = question.headers(self.headers.clone());
        let answer = self.client.send(question.query(&[("query", promql), ("timeout", "8s")])).await?;
        let status = answer.status();
        match status {
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                return Err(SensorError::Unauthorised(status));
            }
            // 400 and 422 carry a reason in the body; a proxy's page does not.
            status if status.is_server_error() => return Err(SensorError::NotAtWork(status)),
            _ => {}
        }
        let answer: Answer = serde_json::from_slice(answer.body())
            .map_err(|e| SensorError::Garbled(format!("no answer of Prometheus ({status}): {e}")))?;
        samples(answer)
    }
}

fn garbled(why: &str) -> SensorError {
    SensorError::Garbled(why.to_owned())
}

fn samples(answer: Answer) -> Result<Vec<Sample>, SensorError> {
    if answer.status != "success" {
        let why = answer.error.unwrap_or_else(|| "it did not say why".to_owned());
        return Err(SensorError::Refused(why.chars().filter(|c| !c.is_control()).take(200).collect()));
    }
    // Several Prometheus behind one address warn so when one of them did not answer: half a look is none.
    if answer.partial {
        return Err(garbled("it is partial: some of the storage did not answer"));
    }
    // Prometheus 2.48 and its like write notes about the query there, too.
    if let Some(warning) = answer.warnings.iter().find(|warning| !warning.starts_with("PromQL info")) {
        return Err(garbled(&format!("it warns: {}", warning.chars().take(200).collect::<String>())));
    }
    let data = answer.data.ok_or_else(|| garbled("it has no data"))?;
    if data.result_type != "vector" {
        return Err(garbled(&format!("the query gives a {}, not a vector", data.result_type)));
    }
    let samples: Vec<Sample> =
        serde_json::from_value(data.result).map_err(|e| garbled(&format!("its samples: {e}")))?;
    if samples.is_empty() { Err(SensorError::NoSample) } else { Ok(samples) }
}

/// Good only if every sample is; true when the oldest of them was.
fn judge(samples: &[Sample], now: Time) -> Result<(Reading, Time), SensorError> {
    let (mut good, mut oldest) = (0_usize, None::<Time>);
    for sample in samples {
        let Some((seconds, value)) = &sample.value else {
            return Err(garbled("a sample has no value"));
        };
        match value.parse::<f64>() {
            Ok(1.0) => good += 1,
            Ok(0.0) => {}
            _ => return Err(garbled(&format!("a sample is {value:?}; the query must give 1 or 0"))),
        }
        let at = instant(*seconds).ok_or_else(|| garbled("a sample has no sensible time"))?;
        if at > after(now, AHEAD_MAX) {
            return Err(garbled("a sample is of the future; the clocks disagree"));
        }
        oldest = Some(oldest.map_or(at, |old| old.min(at)));
    }
    let at = oldest.ok_or(SensorError::NoSample)?;
    let text = format!("{good} of {} samples good", samples.len());
    Ok((Reading { good: good == samples.len(), text }, at))
}

fn instant(seconds: f64) -> Option<Time> {
    let millis = (seconds * 1000.0).round();
    // The end of jiff's range, and of any sense.
    if !(0.0..2.5e14).contains(&millis) {
        return None;
    }
    #[expect(clippy::cast_possible_truncation, reason = "the range was checked just above")]
    Time::from_millisecond(millis as i64).ok()
}

#[async_trait]
impl Sensors for Prometheus {
    /// Known at the sample's own time: an old answer, out of a cache, is stale by itself.
    async fn read(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<Reading> {
        match self.try_read(fault, query).await {
            Ok((reading, at)) => Seen::known(reading, at),
            Err(error) => Trouble::from(error).into(),
        }
    }
}

#[cfg(test)]
mod tests;
