//! How pitlane speaks HTTP to every system around it: one deadline for the whole call, a limit on the answer, no redirect (a
//! token does not go where an answer points to), no proxy (the controller stands beside the cluster), and a failure that says
//! whether the other side may have seen the request.
//!
//! It never repeats a call. After a broken connection the caller has to find out whether the call had an effect.

mod failure;
mod later;

use std::net::SocketAddr;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
pub use failure::{Failure, Setup};
use later::Later;
use reqwest::header::HeaderValue;
use reqwest::{Method, RequestBuilder, Response};

use super::tls::{OwnCertificate, Trust};

/// How the other side knows us.
#[derive(Clone, Default)]
pub enum Login {
    #[default]
    None,
    Bearer(String),
    Basic {
        user: String,
        password: String,
    },
}

impl Login {
    pub fn of(token: Option<String>) -> Self {
        token.map_or(Self::None, Self::Bearer)
    }
}

/// What differs between the systems.
#[derive(Clone)]
pub struct Settings {
    pub trust: Trust,
    pub login: Login,
    /// Shown to a server that asks for one, beside the login.
    pub certificate: Option<OwnCertificate>,
    /// From the first packet to the last byte.
    pub deadline: Duration,
    /// For the connection alone. After this the caller can try another machine.
    pub connect: Duration,
    pub body_max: usize,
    /// An unused connection is closed after this; zero: at once.
    pub idle: Duration,
    /// A name that is not looked up, and where it listens.
    pub at: Option<(String, SocketAddr)>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            trust: Trust::System,
            login: Login::None,
            certificate: None,
            deadline: Duration::from_secs(10),
            connect: Duration::from_secs(4),
            body_max: 1 << 20,
            idle: Duration::from_secs(30),
            at: None,
        }
    }
}

/// Speaks to one system, which may have several machines.
pub struct Client {
    client: reqwest::Client,
    login: Login,
    pub deadline: Duration,
    body_max: usize,
    later: Later,
}

impl Client {
    /// # Errors
    /// A matter of configuration: the certificates, or a token that no header can hold.
    pub fn new(settings: Settings) -> Result<Self, Setup> {
        // reqwest wants a process-wide default even when every client brings its own; a second call changes nothing.
        let _ = rustls::crypto::ring::default_provider().install_default();
        if matches!(&settings.login, Login::Bearer(token) if HeaderValue::from_str(token).is_err()) {
            return Err(Setup::Token);
        }
        let mut client = reqwest::Client::builder()
            .tls_backend_preconfigured(settings.trust.client_config(settings.certificate.as_ref())?)
            .http1_only()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::none())
            .retry(reqwest::retry::never())
            .referer(false)
            .connect_timeout(settings.connect)
            .pool_idle_timeout(settings.idle)
            .pool_max_idle_per_host(if settings.idle.is_zero() { 0 } else { 2 })
            .tcp_nodelay(true)
            .user_agent(concat!("pitlane/", env!("CARGO_PKG_VERSION")));
        if let Some((name, address)) = &settings.at {
            client = client.resolve(name, *address);
        }
        Ok(Self {
            client: client.build().map_err(Setup::Client)?,
            login: settings.login,
            deadline: settings.deadline,
            body_max: settings.body_max,
            later: Later::default(),
        })
    }

    /// A request that bears our login.
    pub fn request(&self, method: Method, url: impl reqwest::IntoUrl) -> RequestBuilder {
        let request = self.client.request(method, url);
        match &self.login {
            Login::None => request,
            Login::Bearer(token) => request.bearer_auth(token),
            Login::Basic { user, password } => request.basic_auth(user, Some(password)),
        }
    }

    /// The answer, whatever its status, and all of its body.
    ///
    /// # Errors
    /// No whole answer came within the deadline.
    pub async fn send(&self, request: RequestBuilder) -> Result<http::Response<Bytes>, Failure> {
        let whole = async {
            let mut response = self.open(request).await?;
            let mut body = BytesMut::new();
            while let Some(chunk) = response.chunk().await.map_err(Failure::from)? {
                if body.len() + chunk.len() > self.body_max {
                    return Err(Failure::TooLarge(self.body_max));
                }
                body.extend_from_slice(&chunk);
            }
            // `Into` keeps status, headers and extensions, among them the reason phrase; the body was read above.
            let (head, _) = http::Response::<reqwest::Body>::from(response).into_parts();
            Ok(http::Response::from_parts(head, body.freeze()))
        };
        tokio::time::timeout(self.deadline, whole).await.unwrap_or(Err(Failure::TooSlow(self.deadline)))
    }

    /// The head of an answer within the deadline, whatever its status.
    ///
    /// # Errors
    /// None came in time.
    pub async fn head(&self, request: RequestBuilder) -> Result<Response, Failure> {
        let head = tokio::time::timeout(self.deadline, self.open(request));
        head.await.unwrap_or(Err(Failure::TooSlow(self.deadline)))
    }

    /// As [`Self::head`], where the deadline is the caller's.
    ///
    /// # Errors
    /// No answer came.
    pub async fn open(&self, request: RequestBuilder) -> Result<Response, Failure> {
        let request = request.build()?;
        self.later.over(request.url())?;
        let url = request.url().clone();
        let response = self.client.execute(request).await?;
        self.later.note(&url, response.status(), response.headers());
        Ok(response)
    }
}

/// Percent-encodes everything but unreserved characters; right for a path's segment, a query and a form alike.
pub fn encoded(text: &str) -> String {
    let plain = |b: u8| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_' | b'.' | b'~');
    text.bytes().map(|b| if plain(b) { char::from(b).to_string() } else { format!("%{b:02X}") }).collect()
}
