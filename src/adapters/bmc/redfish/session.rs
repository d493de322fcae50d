//! The login at one BMC. All reads and LED changes share one session, because each login costs a BMC time and an entry
//! in its own log, and it has few session slots.
//!
//! Where no session can be opened, each request carries the password instead (basic authentication). After the account
//! was refused, nothing is sent for a growing time, because BMCs lock an account after a few wrong passwords.

use std::sync::{Arc, LazyLock, Mutex, Weak};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::Response;
use pitlane_model::locks::MutexExt;
use pitlane_model::time::Period;
use pitlane_net::http::{HttpCallError, HttpClient, HttpClientSettings};
use reqwest::header::{ACCEPT, HeaderValue, IF_MATCH, LOCATION};
use reqwest::{Method, RequestBuilder, StatusCode, Url};
use serde_json::json;
use tokio::sync::OwnedMutexGuard;
use tokio::time::Instant;
use tokio_util::task::TaskTracker;

use super::http::{LOG_PAGE_BYTES_MAX, READ, RedfishRequest, RedfishTransport};
use super::{ROOT, RedfishConfig};
use crate::bmc::error::BmcError;
use crate::bmc::exclusive::{self, BmcLock};

/// Power is switched by the same method as a login, so these two go only to the collection of sessions and its members.
pub(super) const LOG_IN: Method = Method::POST;
pub(super) const LOG_OUT: Method = Method::DELETE;
pub(super) const SESSIONS: &str = "/redfish/v1/SessionService/Sessions";
/// Where iLO 4 and early versions of the standard have the collection.
pub(super) const OLD_SESSIONS: &str = "/redfish/v1/Sessions";
const TOKEN_HEADER: &str = "X-Auth-Token";

/// The deadline for one resource. Lenovo's BMCs take eleven seconds for a drive.
const RESOURCE_TIMEOUT: Duration = Duration::from_secs(30);
/// The deadline for reading the service root. A working BMC serves the root at once, so a short deadline detects a dead
/// BMC early.
const ROOT_TIMEOUT: Duration = Duration::from_secs(9);
/// Short, because the program waits for it when it exits.
const LOGOUT_TIMEOUT: Duration = Duration::from_secs(3);
/// The pauses after successive refusals; the last one repeats. The first is short, because a BMC that is starting may
/// refuse a good password, but longer than the minute in which Dell's BMCs count failures.
const PAUSES_AFTER_REFUSAL: [Period; 4] = [Period::mins(2), Period::mins(15), Period::hours(1), Period::hours(6)];
/// How long basic authentication is used before a session is tried again. BMCs end unused sessions within this time.
const SESSION_RETRY_INTERVAL: Duration = Duration::from_secs(30 * 60);
/// The most logins within [`SESSION_RETRY_INTERVAL`], for BMCs that keep losing their sessions.
const LOGINS_MAX: usize = 4;

/// Nodes that share a BMC share its connection, and so do the adapters before and after a reload.
static CONNECTIONS: Mutex<Vec<Weak<BmcConnection>>> = Mutex::new(Vec::new());
static LOGOUTS: LazyLock<TaskTracker> = LazyLock::new(TaskTracker::new);

/// Ends the sessions of this process, and waits a few seconds at most for the BMCs to confirm it.
pub async fn log_out_of_all_bmcs() {
    let connections: Vec<_> = CONNECTIONS.lock_ignoring_poison().iter().filter_map(Weak::upgrade).collect();
    for connection in connections {
        connection.end_session(LoginPhase::Closed);
    }
    LOGOUTS.close();
    LOGOUTS.wait().await;
}

/// Sends requests to one BMC, one at a time. Dropping it ends its session.
pub(super) struct BmcConnection {
    client: Arc<HttpClient>,
    config: RedfishConfig,
    bmc_lock: Arc<BmcLock>,
    login: Mutex<LoginState>,
}

#[derive(Default)]
struct LoginState {
    phase: LoginPhase,
    /// The refusals since the account was last accepted.
    refusals: usize,
    recent_logins: Vec<Instant>,
    /// A resource that the account may read. It tells a missing privilege from an expired session.
    readable_path: Option<String>,
}

#[derive(Default)]
enum LoginPhase {
    #[default]
    LoggedOut,
    Session {
        token: HeaderValue,
        /// The session's own resource.
        url: Option<Url>,
    },
    Basic {
        until: Instant,
    },
    Paused {
        until: Instant,
    },
    /// The program is exiting, so no new session may be opened.
    Closed,
}

enum Credentials {
    None,
    Token(HeaderValue),
    Password,
}

impl LoginPhase {
    fn basic_from_now() -> Self {
        Self::Basic { until: Instant::now() + SESSION_RETRY_INTERVAL }
    }
}

#[async_trait]
impl RedfishTransport for Arc<BmcConnection> {
    async fn send_request(&self, request: &RedfishRequest<'_>) -> Result<Response<Bytes>, BmcError> {
        let url = self.resolve_link(request.path)?;
        let mut alone = Arc::clone(&self.bmc_lock).lock_owned().await;
        let mut is_login_fresh = false;
        loop {
            let Some(credentials) = self.current_credentials()? else {
                alone = self.log_in_despite_cancellation(alone).await?;
                is_login_fresh = true;
                continue;
            };
            let response = self.exchange(request, url.clone(), &credentials).await?;
            if response.status() != StatusCode::UNAUTHORIZED {
                self.record_acceptance(request, response.status());
                return Ok(response);
            }
            if self.is_accepted_elsewhere(request.path, &credentials).await? {
                return Err(BmcError::Forbidden { path: request.path.to_owned(), why: String::new() });
            }
            match credentials {
                Credentials::Token(_) if is_login_fresh => self.end_session(LoginPhase::basic_from_now()),
                Credentials::Token(_) => self.set_phase(LoginPhase::LoggedOut),
                Credentials::Password | Credentials::None => self.pause_after_refusal(),
            }
        }
    }
}

impl BmcConnection {
    /// Returns the process's connection for this BMC and account, without contacting the BMC.
    pub(super) fn shared_for(config: RedfishConfig) -> Result<Arc<Self>, BmcError> {
        if !matches!(config.url.scheme(), "http" | "https") {
            return Err(BmcError::Address(config.url.to_string()));
        }
        let config = RedfishConfig { system: None, ..config };
        let mut connections = CONNECTIONS.lock_ignoring_poison();
        connections.retain(|connection| connection.strong_count() > 0);
        if let Some(known) = connections.iter().filter_map(Weak::upgrade).find(|known| known.config == config) {
            // A reload is how an operator says that the account was fixed.
            if let LoginPhase::Paused { until } = &mut known.login.lock_ignoring_poison().phase {
                *until = Instant::now();
            }
            return Ok(known);
        }
        let bmc_lock = exclusive::lock_for_address(config.url.authority());
        let connection = Self::with_lock(config, bmc_lock)?;
        connections.push(Arc::downgrade(&connection));
        Ok(connection)
    }

    /// Returns a connection that nobody shares. It waits for `bmc_lock` before each request.
    pub(super) fn with_lock(config: RedfishConfig, bmc_lock: Arc<BmcLock>) -> Result<Arc<Self>, BmcError> {
        let client = HttpClient::new(HttpClientSettings {
            trust: config.trust.clone(),
            deadline: RESOURCE_TIMEOUT,
            body_max: LOG_PAGE_BYTES_MAX,
            idle_timeout: Duration::from_secs(20),
            ..HttpClientSettings::default()
        })?;
        Ok(Arc::new(Self { client: Arc::new(client), config, bmc_lock, login: Mutex::default() }))
    }

    /// Links come from the BMC. They may point to another of its resources, but never to another host or port, which
    /// would receive the token.
    fn resolve_link(&self, link: &str) -> Result<Url, BmcError> {
        let base = &self.config.url;
        let url = if link.starts_with('/') { base.join(link) } else { Url::parse(link) };
        url.ok().filter(|url| url.origin() == base.origin() && url.username() == base.username()).ok_or_else(|| {
            let link: String = link.chars().take(200).collect();
            BmcError::BadResponse(format!("a link leads to {link:?}, which is not on this BMC"))
        })
    }

    /// Returns `None` if a login is due.
    fn current_credentials(&self) -> Result<Option<Credentials>, BmcError> {
        let now = Instant::now();
        match &self.login.lock_ignoring_poison().phase {
            LoginPhase::Session { token, .. } => Ok(Some(Credentials::Token(token.clone()))),
            LoginPhase::Basic { until } if now < *until => Ok(Some(Credentials::Password)),
            LoginPhase::Paused { until } if now < *until => {
                Err(BmcError::LoginPaused(Period::rounded_up_to_minutes(*until - now)))
            }
            LoginPhase::Closed => Err(BmcError::Account("pitlane is stopping and has logged out of the BMC")),
            _ => Ok(None),
        }
    }

    /// Logs in on a task of its own. A login that is abandoned halfway would occupy a slot that nobody frees.
    async fn log_in_despite_cancellation(
        self: &Arc<Self>,
        alone: OwnedMutexGuard<()>,
    ) -> Result<OwnedMutexGuard<()>, BmcError> {
        let connection = Arc::clone(self);
        let login = tokio::spawn(async move { connection.log_in().await.map(|()| alone) });
        login.await.map_err(|_| BmcError::NoLongerAnswering)?
    }

    /// Leaves a phase in which no login is due, unless the BMC does not answer.
    async fn log_in(&self) -> Result<(), BmcError> {
        let path = if self.may_open_session() { self.find_sessions_path().await? } else { None };
        let Some(path) = path else {
            self.set_phase(LoginPhase::basic_from_now());
            return Ok(());
        };
        self.login.lock_ignoring_poison().recent_logins.push(Instant::now());
        let account = json!({"UserName": self.config.user, "Password": self.config.password});
        let request = RedfishRequest { method: LOG_IN, path: &path, body: Some(&account), etag: None };
        let response = self.exchange(&request, self.resolve_link(&path)?, &Credentials::None).await?;
        match response.headers().get(TOKEN_HEADER).filter(|_| response.status().is_success()) {
            Some(token) => {
                let mut token = token.clone();
                token.set_sensitive(true);
                // If the program began to exit meanwhile, this ends the new session at once.
                self.end_session(LoginPhase::Session { token, url: self.session_url(&response) });
            }
            None if is_login_refused(&response) => self.pause_after_refusal(),
            // For example, all slots are taken.
            None => self.set_phase(LoginPhase::basic_from_now()),
        }
        Ok(())
    }

    /// After a refusal the two ways to log in take turns, because some BMCs answer 401 when their slots are taken, and
    /// trying both at once would bring a lockout twice as fast.
    fn may_open_session(&self) -> bool {
        let mut login = self.login.lock_ignoring_poison();
        login.recent_logins.retain(|at| at.elapsed() < SESSION_RETRY_INTERVAL);
        login.recent_logins.len() < LOGINS_MAX && login.refusals.is_multiple_of(2)
    }

    /// Reads the service root, which needs no account. Returns `None` if it names no session service.
    async fn find_sessions_path(&self) -> Result<Option<String>, BmcError> {
        let request = RedfishRequest::for_reading(ROOT);
        let response = self.exchange(&request, self.resolve_link(ROOT)?, &Credentials::None).await?;
        if response.status().is_server_error() {
            return Err(BmcError::Status { path: ROOT.to_owned(), status: response.status(), why: String::new() });
        }
        let root = super::http::parse_resource(ROOT, response.body()).unwrap_or_default();
        let is_standard = |path: &&str| [SESSIONS, OLD_SESSIONS].contains(&path.trim_end_matches('/'));
        let linked = root["Links"]["Sessions"]["@odata.id"].as_str().filter(is_standard);
        Ok(linked.or_else(|| root["SessionService"].is_object().then_some(SESSIONS)).map(str::to_owned))
    }

    /// Returns where the new session can be ended. Only the path counts, since a BMC may not know its outside address.
    fn session_url(&self, response: &Response<Bytes>) -> Option<Url> {
        let body = super::http::parse_resource(SESSIONS, response.body()).unwrap_or_default();
        let header = response.headers().get(LOCATION).and_then(|location| location.to_str().ok());
        [header, body["@odata.id"].as_str()].into_iter().flatten().find_map(|link| {
            let url = self.resolve_link(self.config.url.join(link).ok()?.path()).ok()?;
            let (collection, _) = url.path().trim_end_matches('/').rsplit_once('/')?;
            [SESSIONS, OLD_SESSIONS].contains(&collection).then_some(url.clone())
        })
    }

    /// Some BMCs answer 401 instead of 403 for a resource that the account may not read. A new login would not help.
    async fn is_accepted_elsewhere(&self, refused_path: &str, credentials: &Credentials) -> Result<bool, BmcError> {
        let readable = self.login.lock_ignoring_poison().readable_path.clone();
        let Some(path) = readable.filter(|path| path != refused_path && refused_path != ROOT) else { return Ok(false) };
        let response =
            self.exchange(&RedfishRequest::for_reading(&path), self.resolve_link(&path)?, credentials).await?;
        Ok(response.status().is_success())
    }

    fn record_acceptance(&self, request: &RedfishRequest<'_>, status: StatusCode) {
        // The service root is public, so it proves nothing about the account.
        if status.is_success() && request.method == READ && request.path != ROOT {
            let mut login = self.login.lock_ignoring_poison();
            login.refusals = 0;
            login.readable_path.get_or_insert_with(|| request.path.to_owned());
        }
    }

    fn pause_after_refusal(&self) {
        let pause = {
            let mut login = self.login.lock_ignoring_poison();
            login.readable_path = None;
            login.refusals += 1;
            PAUSES_AFTER_REFUSAL[login.refusals.min(PAUSES_AFTER_REFUSAL.len()) - 1]
        };
        self.set_phase(LoginPhase::Paused { until: Instant::now() + pause.0 });
    }

    /// Returns the previous phase. Nothing follows `Closed`; then `next` itself is returned.
    fn replace_phase(&self, next: LoginPhase) -> LoginPhase {
        match &mut self.login.lock_ignoring_poison().phase {
            LoginPhase::Closed => next,
            phase => std::mem::replace(phase, next),
        }
    }

    fn set_phase(&self, next: LoginPhase) {
        self.replace_phase(next);
    }

    /// Logs out in the background. If that fails, the BMC ends the session after its own timeout.
    fn end_session(&self, next: LoginPhase) {
        let LoginPhase::Session { token, url: Some(url) } = self.replace_phase(next) else { return };
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };
        let request = self.build_request(LOG_OUT, url, &Credentials::Token(token));
        let client = Arc::clone(&self.client);
        LOGOUTS.spawn_on(async move { tokio::time::timeout(LOGOUT_TIMEOUT, client.send(request)).await }, &runtime);
    }

    fn build_request(&self, method: Method, url: Url, credentials: &Credentials) -> RequestBuilder {
        let request = self.client.build_request(method, url).header(ACCEPT, "application/json");
        let request = request.header("OData-Version", "4.0");
        match credentials {
            Credentials::None => request,
            Credentials::Token(token) => request.header(TOKEN_HEADER, token.clone()),
            Credentials::Password => request.basic_auth(&self.config.user, Some(&self.config.password)),
        }
    }

    async fn exchange(
        &self,
        request: &RedfishRequest<'_>,
        url: Url,
        credentials: &Credentials,
    ) -> Result<Response<Bytes>, BmcError> {
        let send = || {
            let mut builder = self.build_request(request.method.clone(), url.clone(), credentials);
            if let Some(body) = request.body {
                builder = builder.json(body);
            }
            if let Some(etag) = &request.etag {
                builder = builder.header(IF_MATCH, etag.clone());
            }
            let limit = if request.path == ROOT { ROOT_TIMEOUT } else { RESOURCE_TIMEOUT };
            let answer = tokio::time::timeout(limit, self.client.send(builder));
            async move { answer.await.unwrap_or(Err(HttpCallError::TooSlow(limit))) }
        };
        let answer = match send().await {
            // BMCs close idle connections without notice.
            Err(HttpCallError::Closed(_)) if request.method == READ => send().await,
            answer => answer,
        };
        answer.map_err(|failure| BmcError::Call { path: request.path.to_owned(), failure })
    }
}

impl Drop for BmcConnection {
    fn drop(&mut self) {
        self.end_session(LoginPhase::Closed);
    }
}

/// HPE's BMCs answer a wrong password with status 400 and the message id `UnauthorizedLoginAttempt`.
fn is_login_refused(response: &Response<Bytes>) -> bool {
    response.status() == StatusCode::UNAUTHORIZED
        || String::from_utf8_lossy(response.body()).contains("UnauthorizedLoginAttempt")
}
