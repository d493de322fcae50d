//! The command line's HTTP client for the service. Every call has a deadline, and every error message says what to do.

mod endpoint;
mod fallback;

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use bytes::Bytes;
use endpoint::Endpoint;
pub(crate) use endpoint::default_token_file;
use fallback::Fallback;
pub(crate) use fallback::may_service_listen;
use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::ids::CaseId;
use pitlane_model::json::ToJson;
use pitlane_model::locks::MutexExt;
use pitlane_model::message::{TYPED_MESSAGES_HEADER, message};
use pitlane_model::revision::{REVISION_HEADER, Revision};
use pitlane_net::http::HttpCallError;
use pitlane_ports::VERDICTS_WITHIN;
use pitlane_readers::FromJson;
use reqwest::header::CONTENT_TYPE;
use reqwest::{Method, StatusCode};
use tokio::sync::watch;

use super::args::GlobalArgs;
use super::exit::{CliError, CliExit};
use super::systemd_unit::instructions_for_starting_service;

pub(crate) const REQUESTS_PATH: &str = "/api/v1/requests";
/// How often the service is asked for a sign of life while it works on a verdict.
const LIVENESS_POLL_INTERVAL: Duration = Duration::from_secs(2);

pub(crate) struct ServiceClient {
    endpoint: Mutex<Arc<Endpoint>>,
    /// Set if the command began without a service.
    fallback: Option<Fallback>,
    /// What the user saw. Only the next request carries it, because that request changes the subject.
    revision: Mutex<Option<Revision>>,
    /// Set once a signal has ended the command. Two listeners for one signal may be woken at different times.
    pub interruption: watch::Sender<Option<CliExit>>,
}

/// A failed call, for callers that must tell the user whether it may have taken effect.
pub(crate) struct ServiceCallError {
    pub stop: CliError,
    /// Whether the request may have reached the service, although no response confirmed it.
    pub may_have_arrived: bool,
}

impl From<CliError> for ServiceCallError {
    fn from(stop: CliError) -> Self {
        Self { stop, may_have_arrived: false }
    }
}

impl ServiceClient {
    /// Creates a client for the cluster that `--cluster` names, or for the service's only cluster.
    ///
    /// # Errors
    /// A usage error if the address or token is missing, or a file cannot be read.
    pub(crate) fn new(global: &GlobalArgs) -> Result<Self, CliError> {
        Endpoint::of_cluster(global).map(|endpoint| Self::from_endpoint(endpoint, global))
    }

    /// Creates a client for the service as a whole, ignoring `--cluster`.
    ///
    /// # Errors
    /// As for [`Self::new`].
    pub(crate) fn for_fleet(global: &GlobalArgs) -> Result<Self, CliError> {
        Endpoint::of_service(global).map(|endpoint| Self::from_endpoint(endpoint, global))
    }

    fn from_endpoint(endpoint: Endpoint, global: &GlobalArgs) -> Self {
        Self {
            endpoint: Mutex::new(Arc::new(endpoint)),
            fallback: None,
            revision: Mutex::new(global.revision.clone()),
            interruption: watch::Sender::default(),
        }
    }

    /// Ties the next request to what the user was shown.
    pub(crate) fn set_revision_of_next_request(&self, revision: Revision) {
        *self.revision.lock_ignoring_poison() = Some(revision);
    }

    fn current_endpoint(&self) -> Arc<Endpoint> {
        self.endpoint.lock_ignoring_poison().clone()
    }

    /// Whether the service answers the calls, and so goes on after this command.
    pub(crate) fn has_service(&self) -> bool {
        self.current_endpoint().is_service
    }

    /// The status, which is not ready while a service that is in use does not run.
    ///
    /// # Errors
    /// As for [`Self::get_json`].
    pub(crate) async fn fetch_status(&self) -> Result<ServiceStatus, CliError> {
        let status: ServiceStatus = self.get_json("/api/v1/status").await?;
        Ok(ServiceStatus { ready: status.ready && !self.is_service_missing(), ..status })
    }

    /// A case without its log.
    ///
    /// # Errors
    /// As for [`Self::get_json`].
    pub(crate) async fn fetch_case(&self, id: CaseId) -> Result<CaseView, CliError> {
        self.get_json(&format!("/api/v1/cases/{id}?limit=1")).await
    }

    /// Sets a different deadline, for calls that take unusually long.
    pub(crate) fn with_deadline(self, deadline: Duration) -> Self {
        // No call can share the endpoint, because this function owns the client.
        if let Some(endpoint) = Arc::get_mut(&mut self.endpoint.lock_ignoring_poison()) {
            endpoint.http.deadline = deadline;
        }
        self
    }

    /// # Errors
    /// The service returned an error or did not respond.
    pub(crate) async fn get_json<T: FromJson>(&self, path: &str) -> Result<T, CliError> {
        let response = self.send_request(Method::GET, path, None, None, None).await.map_err(|failed| failed.stop)?;
        self.parse_response(&response)
    }

    /// Like [`Self::get_json`] for one verdict or several. It waits as long as the service answers other calls.
    ///
    /// # Errors
    /// As for [`Self::get_json`].
    pub(crate) async fn get_verdict_json<T: FromJson>(&self, path: &str) -> Result<T, CliError> {
        let response = tokio::select! {
            response = self.send_request(Method::GET, path, None, None, Some(VERDICTS_WITHIN)) => response,
            error = self.wait_until_service_stops_answering() => return Err(error),
        };
        self.parse_response(&response.map_err(|failed| failed.stop)?)
    }

    async fn wait_until_service_stops_answering(&self) -> CliError {
        loop {
            tokio::time::sleep(LIVENESS_POLL_INTERVAL).await;
            if let Err(error) = self.fetch_status().await {
                return error;
            }
        }
    }

    /// Posts `body`. Calls with the same `idempotency_key` count as one request.
    ///
    /// # Errors
    /// As for [`Self::get_json`].
    pub(crate) async fn post_json<T: FromJson>(
        &self,
        path: &str,
        body: &(impl ToJson + ?Sized),
        idempotency_key: &str,
    ) -> Result<T, CliError> {
        self.try_post_json(path, body, idempotency_key).await.map_err(|failed| failed.stop)
    }

    /// # Errors
    /// As for [`Self::post_json`]; the error also tells whether the service may have received the request.
    pub(crate) async fn try_post_json<T: FromJson>(
        &self,
        path: &str,
        body: &(impl ToJson + ?Sized),
        idempotency_key: &str,
    ) -> Result<T, ServiceCallError> {
        let body = body
            .to_json()
            .map_err(|why| CliError::new(CliExit::Failed, format!("the request cannot be written: {why}")))?;
        let response = self
            .send_request(
                Method::POST,
                path,
                Some(("application/json", body.into_bytes())),
                Some(idempotency_key),
                None,
            )
            .await?;
        Ok(self.parse_response(&response)?)
    }

    /// Downloads a file, such as a photo.
    ///
    /// # Errors
    /// As for [`Self::get_json`].
    pub(crate) async fn get_file(&self, path: &str) -> Result<Bytes, CliError> {
        self.send_request(Method::GET, path, None, None, None).await.map_err(|failed| failed.stop)
    }

    /// Uploads a file as the request's body.
    ///
    /// # Errors
    /// As for [`Self::get_json`].
    pub(crate) async fn post_file<T: FromJson>(&self, path: &str, content: Vec<u8>) -> Result<T, CliError> {
        let body = Some(("application/octet-stream", content));
        self.parse_response(
            &self.send_request(Method::POST, path, body, None, None).await.map_err(|failed| failed.stop)?,
        )
    }

    /// Returns the body of a successful response. `body` is the request's content type and content.
    async fn send_request(
        &self,
        method: Method,
        path: &str,
        body: Option<(&'static str, Vec<u8>)>,
        idempotency_key: Option<&str>,
        unusual_deadline: Option<Duration>,
    ) -> Result<Bytes, ServiceCallError> {
        let mut may_have_arrived = false;
        let mut first_failure = None;
        let answer = loop {
            let endpoint = self.current_endpoint();
            let http = &endpoint.http;
            let mut request = http
                .build_request(method.clone(), format!("{}{path}", endpoint.base))
                .header(TYPED_MESSAGES_HEADER, "1");
            if let Some((content_type, content)) = &body {
                request = request.header(CONTENT_TYPE, *content_type).body(content.clone());
            }
            if let Some(idempotency_key) = idempotency_key {
                request = request.header("idempotency-key", idempotency_key);
            }
            if let Some(revision) = self.revision.lock_ignoring_poison().as_ref().filter(|_| method == Method::POST) {
                request = request.header(REVISION_HEADER, revision.as_str());
            }
            let failure = match http.send_within(request, unusual_deadline.unwrap_or(http.deadline)).await {
                Ok(answer) => break answer,
                Err(failure) => failure,
            };
            may_have_arrived |= !failure.was_certainly_not_sent();
            let stop = match self.reconnect(*first_failure.get_or_insert_with(Instant::now)).await {
                Ok(true) => continue,
                Ok(false) => describe_connection_error(&endpoint, &failure),
                Err(error) => error,
            };
            return Err(ServiceCallError { stop, may_have_arrived });
        };
        if !answer.status().is_success() {
            if answer.status() == StatusCode::NOT_FOUND && parse_error_message(answer.body()).is_none() {
                let base = &self.current_endpoint().base;
                let text = format!("there is no pitlane at {base}; write its address without a page's path");
                return Err(CliError::new(CliExit::Usage, text).into());
            }
            let may_have_arrived = matches!(answer.status(), StatusCode::BAD_GATEWAY | StatusCode::GATEWAY_TIMEOUT);
            return Err(ServiceCallError {
                stop: error_from_response(answer.status(), answer.body()),
                may_have_arrived,
            });
        }
        // Other posts, such as that for a preview, only prepare the decision.
        if path == REQUESTS_PATH {
            self.revision.lock_ignoring_poison().take();
        }
        Ok(answer.into_body())
    }

    fn parse_response<T: FromJson>(&self, body: &[u8]) -> Result<T, CliError> {
        T::from_json(body).map_err(|error| {
            let text = message!(
                "{} answered what this pitlane does not understand ({error}); is it the same version?",
                self.current_endpoint().base
            );
            CliError::new(CliExit::Failed, text)
        })
    }
}

fn describe_connection_error(endpoint: &Endpoint, failure: &HttpCallError) -> CliError {
    let base = &endpoint.base;
    let text = match failure {
        HttpCallError::TooLarge(_) => return CliError::new(CliExit::Failed, "the answer is larger than 64 MiB"),
        HttpCallError::NoConnection(_) if endpoint.is_configured_here => format!(
            "this needs the service, and pitlane at {base} does not answer. To start it: {}",
            instructions_for_starting_service()
        ),
        _ => format!("pitlane at {base} does not answer: {failure}. Does it run? Try `systemctl status pitlane`"),
    };
    CliError::new(CliExit::Unseen, text)
}

fn parse_error_message(body: &[u8]) -> Option<String> {
    serde_json::Value::from_json(body).ok()?["error"].as_str().map(str::to_owned)
}

/// Converts an error response to an error with the service's message and the matching exit status.
fn error_from_response(status: StatusCode, body: &[u8]) -> CliError {
    let message = parse_error_message(body).unwrap_or_else(|| status.to_string());
    let exit = match status {
        // A wrong token gets the exit status of a usage error. With the status of a refusal, a script would read it as
        // "this node may not leave".
        StatusCode::UNAUTHORIZED => CliExit::Usage,
        StatusCode::FORBIDDEN | StatusCode::CONFLICT => CliExit::Refused,
        StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE => CliExit::Usage,
        StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT => CliExit::Unseen,
        _ => CliExit::Failed,
    };
    CliError::new(exit, message)
}
