//! Reads the current health of a hardware part, independently of alerts, by an instant query to Prometheus or a
//! compatible server.
//!
//! A part is healthy only if every sample is 1. Missing samples never count as healthy: a hung BMC and a removed power
//! supply both produce none.

mod alert_rules;
mod alerting;
mod coverage;
mod node_matching;
mod template;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

pub use alerting::FleetRouting;
use async_trait::async_trait;
use bytes::Bytes;
use node_matching::NodeMatchers;
use pitlane_model::api::call_catalog::{CallEffect, ExternalCall, ExternalSystem};
use pitlane_model::fan_watch::PrometheusAlerting;
use pitlane_model::fault::FaultKey;
use pitlane_model::observed::SensorReading;
use pitlane_model::rules::{NodeMapping, SensorQuery};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, time_after};
use pitlane_net::http::{HttpAuth, HttpCallError, HttpClient, HttpClientSettings, HttpSetupError};
use pitlane_net::tls::{ClientCertificate, TlsTrust};
use pitlane_ports::{Clock, SensorPort};
use reqwest::{Method, RequestBuilder, StatusCode, Url};
use serde::Deserialize;
use serde_json::Value;
pub use template::QueryTemplateError;

/// A shared Prometheus lists about 1,700 rules in each MiB.
const BODY_MAX: usize = 64 << 20;
/// How far in the future a sample may be dated. Beyond that the clocks disagree, and the sample's age is meaningless.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(10);

/// How to connect to Prometheus.
#[derive(Clone)]
pub struct PrometheusConfig {
    /// The base URL, such as `https://prometheus.example:9090/`, including any path prefix.
    pub url: Url,
    pub login: HttpAuth,
    /// Sent with each query, for example `X-Scope-OrgID` to Mimir.
    pub headers: HashMap<String, String>,
    /// Which server certificates to trust.
    pub trust: TlsTrust,
    /// The client certificate, for a server that requires one.
    pub certificate: Option<ClientCertificate>,
}

/// A Prometheus client that reads the health of one part at a time.
pub struct PrometheusClient {
    client: HttpClient,
    endpoint: Url,
    naming: NodeMatchers,
    fleet_routing: Option<FleetRouting>,
    clock: Arc<dyn Clock>,
}

#[derive(Debug, thiserror::Error)]
pub enum SensorError {
    #[error("{0}")]
    Query(#[from] QueryTemplateError),
    #[error("the Prometheus address {0} is not usable")]
    Url(Url),
    #[error("the Prometheus client: {0}")]
    Setup(#[from] HttpSetupError),
    #[error("Prometheus: {0}")]
    Call(#[from] HttpCallError),
    #[error("Prometheus does not accept the token ({0})")]
    Unauthorised(StatusCode),
    #[error("the query was refused: {0}")]
    Refused(String),
    #[error("Prometheus is unavailable ({0})")]
    ServerError(StatusCode),
    #[error("the answer of Prometheus: {0}")]
    BadResponse(String),
    #[error("no sample: the query returns no data")]
    NoSample,
    #[error("no query is configured")]
    NoQuery,
}

impl From<SensorError> for PortError {
    fn from(error: SensorError) -> Self {
        let text = error.to_string();
        match error {
            SensorError::Query(_) | SensorError::Url(_) | SensorError::Setup(_) | SensorError::NoQuery => {
                Self::NotConfigured(text)
            }
            SensorError::Call(failure) => failure.to_port_error_for_read(text),
            SensorError::ServerError(_) => Self::Unreachable(text),
            SensorError::Unauthorised(_) | SensorError::Refused(_) => Self::Refused(text),
            SensorError::BadResponse(_) => Self::BadResponse(text),
            // A missing sample is not a connection problem: Prometheus answered, with an empty result.
            SensorError::NoSample => Self::NotFound(text),
        }
    }
}

#[derive(Debug, Deserialize)]
struct QueryResponse {
    status: String,
    data: Option<RawQueryData>,
    error: Option<String>,
    #[serde(default)]
    warnings: Vec<String>,
    /// Set by VictoriaMetrics if some of its storage nodes did not respond.
    #[serde(default, rename = "isPartial")]
    partial: bool,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct RawQueryData {
    result_type: String,
    result: Value,
}

#[derive(Debug, Deserialize)]
struct SampleRow {
    #[serde(default)]
    metric: HashMap<String, String>,
    /// Seconds since 1970, and the value as a string (JSON has no `NaN`). Absent for native histograms.
    value: Option<(f64, String)>,
}

const QUERY_PATH: &str = "api/v1/query";

/// Lists the calls that pitlane can make to Prometheus.
pub fn list_possible_prometheus_calls() -> Vec<ExternalCall> {
    let ask =
        ExternalCall::new(ExternalSystem::Prometheus, "GET", format!("/{QUERY_PATH}"), CallEffect::Read, "reading");
    let mut calls = vec![ExternalCall { parameters: ["query", "timeout"].map(str::to_owned).to_vec(), ..ask }];
    for path in alerting::SETUP_PATHS {
        let needs = "reading; only to check the setup";
        calls.push(ExternalCall::new(
            ExternalSystem::Prometheus,
            "GET",
            format!("/api/v1/{path}"),
            CallEffect::Read,
            needs,
        ));
    }
    calls
}

impl PrometheusClient {
    /// # Errors
    /// The configured URL, headers, token or certificates are invalid.
    pub fn new(config: PrometheusConfig, clock: Arc<dyn Clock>) -> Result<Self, SensorError> {
        let mut endpoint = config.url;
        if !endpoint.path().ends_with('/') {
            endpoint.set_path(&format!("{}/", endpoint.path()));
        }
        let endpoint = endpoint.join(QUERY_PATH).map_err(|_| SensorError::Url(endpoint.clone()))?;
        if !matches!(endpoint.scheme(), "http" | "https") {
            return Err(SensorError::Url(endpoint));
        }
        let client = HttpClient::new(HttpClientSettings {
            trust: config.trust,
            certificate: config.certificate,
            login: config.login,
            headers: config.headers,
            body_max: BODY_MAX,
            ..HttpClientSettings::default()
        })?;
        Ok(Self { client, endpoint, naming: NodeMatchers::default(), fleet_routing: None, clock })
    }

    /// Matches samples to nodes by the same label mapping that is used for alerts.
    #[must_use]
    pub fn with_node_mapping(self, mapping: &NodeMapping) -> Self {
        Self { naming: NodeMatchers::new(mapping), ..self }
    }

    /// Runs all of the policy's queries concurrently and combines their results.
    ///
    /// One bad reading makes the result bad. A failed query prevents a good result, because it might have reported a
    /// problem. A query without samples is ignored.
    ///
    /// Some queries select the alert's part by name, and others cover the whole node. If the policy has a query of the
    /// first kind, only that kind can report the part healthy. A query for the whole node still looks fine after a part
    /// has disappeared.
    async fn combined_reading_and_sample_time(
        &self,
        fault: &FaultKey,
        query: &SensorQuery,
    ) -> Result<(SensorReading, Time), SensorError> {
        let named = |promql: &&String| !fault.component.is_empty() && template::has_component_placeholder(promql);
        let by_name = query.promql.iter().any(|promql| named(&promql));
        let results = query.promql.iter().map(|promql| self.query_reading_and_sample_time(fault, promql));
        let mut good = None::<(SensorReading, Time)>;
        let mut blank = None;
        let mut failed = None;
        for (promql, result) in query.promql.iter().zip(futures::future::join_all(results).await) {
            match result {
                Ok((reading, at)) if !reading.good => return Ok((reading, at)),
                Ok(_) if by_name && !named(&promql) => blank = blank.or(Some(SensorError::NoSample)),
                Ok((reading, at)) => {
                    good = Some(match good {
                        None => (reading, at),
                        Some((first, old)) => {
                            let text = format!("{}, {}", first.text, reading.text);
                            (SensorReading { good: true, text }, old.min(at))
                        }
                    });
                }
                Err(why @ SensorError::NoSample) => blank = blank.or(Some(why)),
                // This query needs a part name, and the alert has none. Skip it, since there are other queries.
                Err(why @ SensorError::Query(QueryTemplateError::NoComponent)) if query.promql.len() > 1 => {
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

    async fn query_reading_and_sample_time(
        &self,
        fault: &FaultKey,
        promql: &str,
    ) -> Result<(SensorReading, Time), SensorError> {
        match self.fetch_samples(&template::fill_placeholders(promql, fault)?).await {
            Err(SensorError::NoSample) => {}
            result => return result.and_then(|samples| reading_and_oldest_sample_time(&samples, self.clock.now())),
        }
        let fallback =
            self.naming.query_by_alternative_node_labels(promql, &fault.node).ok_or(SensorError::NoSample)?;
        match self.fetch_samples(&template::fill_placeholders(&fallback, fault)?).await {
            // The fallback query uses another label than `node`, which can make a PromQL join invalid. So treat a
            // refused query as having no samples.
            Err(SensorError::Refused(_)) => Err(SensorError::NoSample),
            result => reading_and_oldest_sample_time(&result?, self.clock.now()),
        }
    }

    /// Runs an instant query. On success the result has at least one sample.
    async fn fetch_samples(&self, promql: &str) -> Result<Vec<SampleRow>, SensorError> {
        let request = self.client.build_request(Method::GET, self.endpoint.clone());
        let (status, body) = self.send_request(request.query(&[("query", promql), ("timeout", "8s")])).await?;
        let answer: QueryResponse = serde_json::from_slice(&body)
            .map_err(|e| SensorError::BadResponse(format!("no answer of Prometheus ({status}): {e}")))?;
        extract_samples(answer)
    }

    async fn send_request(&self, request: RequestBuilder) -> Result<(StatusCode, Bytes), SensorError> {
        let answer = self.client.send(request).await?;
        match answer.status() {
            status @ (StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN) => Err(SensorError::Unauthorised(status)),
            status if status.is_server_error() => Err(SensorError::ServerError(status)),
            // 400 and 422 carry a reason in the body.
            status => Ok((status, answer.into_body())),
        }
    }
}

fn bad_response_error(why: &str) -> SensorError {
    SensorError::BadResponse(why.to_owned())
}

fn extract_samples(response: QueryResponse) -> Result<Vec<SampleRow>, SensorError> {
    if response.status != "success" {
        let why = response.error.unwrap_or_else(|| "it did not say why".to_owned());
        return Err(SensorError::Refused(why.chars().filter(|c| !c.is_control()).take(200).collect()));
    }
    // A proxy in front of several metrics servers marks the result as partial, or adds a warning, if one of them did
    // not respond. Such a result is not used.
    if response.partial {
        return Err(bad_response_error("it is partial: some of the storage did not answer"));
    }
    // Prometheus 2.48 and similar versions also put informational notes among the warnings; ignore those.
    if let Some(warning) = response.warnings.iter().find(|warning| !warning.starts_with("PromQL info")) {
        return Err(bad_response_error(&format!("it warns: {}", warning.chars().take(200).collect::<String>())));
    }
    let data = response.data.ok_or_else(|| bad_response_error("it has no data"))?;
    if data.result_type != "vector" {
        return Err(bad_response_error(&format!("the query gives a {}, not a vector", data.result_type)));
    }
    let samples: Vec<SampleRow> =
        serde_json::from_value(data.result).map_err(|e| bad_response_error(&format!("its samples: {e}")))?;
    if samples.is_empty() { Err(SensorError::NoSample) } else { Ok(samples) }
}

/// Returns a reading that is good only if every sample is 1, and the time of the oldest sample.
fn reading_and_oldest_sample_time(samples: &[SampleRow], now: Time) -> Result<(SensorReading, Time), SensorError> {
    let mut good = 0_usize;
    let mut oldest = None::<Time>;
    for sample in samples {
        let Some((seconds, value)) = &sample.value else {
            return Err(bad_response_error("a sample has no value"));
        };
        match value.parse::<f64>() {
            Ok(1.0) => good += 1,
            Ok(0.0) => {}
            _ => return Err(bad_response_error(&format!("a sample is {value:?}; the query must give 1 or 0"))),
        }
        let at = time_from_seconds(*seconds).ok_or_else(|| bad_response_error("a sample has no sensible time"))?;
        if at > time_after(now, CLOCK_SKEW_MAX) {
            return Err(bad_response_error("a sample has a timestamp in the future; the clocks disagree"));
        }
        oldest = Some(oldest.map_or(at, |old| old.min(at)));
    }
    let at = oldest.ok_or(SensorError::NoSample)?;
    let text = format!("{good} of {} samples good", samples.len());
    Ok((SensorReading { good: good == samples.len(), text }, at))
}

fn time_from_seconds(seconds: f64) -> Option<Time> {
    let millis = (seconds * 1000.0).round();
    // 2.5e14 ms is about the largest timestamp that jiff can represent.
    if !(0.0..2.5e14).contains(&millis) {
        return None;
    }
    #[expect(clippy::cast_possible_truncation, reason = "the range was checked just above")]
    Time::from_millisecond(millis as i64).ok()
}

#[async_trait]
impl SensorPort for PrometheusClient {
    /// The reading carries the sample's own timestamp, so an old response from a cache is recognised as stale.
    async fn read_sensor(&self, fault: &FaultKey, query: &SensorQuery) -> Seen<SensorReading> {
        match self.combined_reading_and_sample_time(fault, query).await {
            Ok((reading, at)) => Seen::known(reading, at),
            Err(error) => PortError::from(error).into(),
        }
    }

    async fn read_fan_alerting(&self) -> Result<PrometheusAlerting, PortError> {
        self.fetch_fan_alerting().await
    }
}

#[cfg(test)]
mod tests;
