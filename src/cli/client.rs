//! Asking the service. Every call ends by itself; what goes wrong is told with what to do.

use std::path::{Path, PathBuf};
use std::time::Duration;

use pitlane_config::{ServiceAddress, cluster_name, secret_in};
use pitlane_net::http::{self, Failure, Login, Settings};
use pitlane_net::tls::Trust;
use reqwest::{Method, StatusCode, Url};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::args::Global;
use super::exit::{Exit, Stop};

const CONNECT_WITHIN: Duration = Duration::from_secs(5);
/// Above the 20 s in which the service answers or gives up.
const ANSWER_WITHIN: Duration = Duration::from_secs(25);
/// A story of years is smaller.
const ANSWER_MAX: usize = 64 << 20;

pub struct Client {
    http: http::Client,
    base: String,
}

/// Why a call failed, for a caller who has to say whether it had an effect.
pub struct CallFailed {
    pub stop: Stop,
    /// The request was sent, and the service did not say what became of it.
    pub may_have_arrived: bool,
}

impl From<Stop> for CallFailed {
    fn from(stop: Stop) -> Self {
        Self { stop, may_have_arrived: false }
    }
}

impl Client {
    /// Asks the cluster that is meant; without a name, the only one there is.
    ///
    /// # Errors
    /// No address, no token, or files that cannot be read: usage.
    pub fn new(global: &Global) -> Result<Self, Stop> {
        let client = Self::of_the_fleet(global)?;
        let Some(cluster) = &global.cluster else { return Ok(client) };
        cluster_name(cluster).map_err(|text| Stop::new(Exit::Usage, text))?;
        Ok(Self { base: format!("{}/clusters/{cluster}", client.base), ..client })
    }

    /// Asks what is served, whichever clusters it has.
    ///
    /// # Errors
    /// As [`Self::new`].
    pub fn of_the_fleet(global: &Global) -> Result<Self, Stop> {
        let usage = |text: String| Stop::new(Exit::Usage, text);
        let told = ServiceAddress::read(&global.config);
        let base = match (&global.url, &told) {
            (Some(url), _) => address(url).map_err(usage)?,
            (None, Ok(told)) => told.url(),
            (None, Err(why)) => {
                return Err(usage(format!(
                    "where is the service? {why}; write --url URL, or set PITLANE_URL"
                )));
            }
        };
        let token = match &global.token {
            Some(token) => token.clone(),
            None => token_of(global.token_file.as_deref())?,
        };
        let trusted = global.ca_file.clone().or_else(|| told.ok().and_then(|t| t.certificate));
        let http = Settings {
            trust: trusted.map_or(Trust::System, Trust::SystemAndFile),
            login: Login::Bearer(token),
            deadline: ANSWER_WITHIN,
            connect: CONNECT_WITHIN,
            body_max: ANSWER_MAX,
            ..Settings::default()
        };
        let http = http::Client::new(http).map_err(|why| usage(why.to_string()))?;
        Ok(Self { http, base })
    }

    /// For an answer that takes longer than most.
    pub fn waiting(mut self, deadline: Duration) -> Self {
        self.http.deadline = deadline;
        self
    }

    /// # Errors
    /// As the service says, or that it does not answer.
    pub async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, Stop> {
        self.send(Method::GET, path, None::<&()>, None).await.map_err(|failed| failed.stop)
    }

    /// The same key twice is one request.
    ///
    /// # Errors
    /// As [`Self::get`].
    pub async fn post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        key: &str,
    ) -> Result<T, Stop> {
        self.try_post(path, body, key).await.map_err(|failed| failed.stop)
    }

    /// # Errors
    /// As [`Self::post`], and whether the service may have taken it all the same.
    pub async fn try_post<T: DeserializeOwned>(
        &self,
        path: &str,
        body: &impl Serialize,
        key: &str,
    ) -> Result<T, CallFailed> {
        self.send(Method::POST, path, Some(body), Some(key)).await
    }

    async fn send<T: DeserializeOwned>(
        &self,
        method: Method,
        path: &str,
        body: Option<&impl Serialize>,
        key: Option<&str>,
    ) -> Result<T, CallFailed> {
        let mut request = self.http.request(method, format!("{}{path}", self.base));
        if let Some(body) = body {
            request = request.json(body);
        }
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let answer = self.http.send(request).await.map_err(|failure| CallFailed {
            stop: self.unreachable(&failure),
            may_have_arrived: !failure.certainly_not_sent(),
        })?;
        if !answer.status().is_success() {
            if answer.status() == StatusCode::NOT_FOUND && said(answer.body()).is_none() {
                let text =
                    format!("there is no pitlane at {}; write its address without a page's path", self.base);
                return Err(Stop::new(Exit::Usage, text).into());
            }
            let may_have_arrived =
                matches!(answer.status(), StatusCode::BAD_GATEWAY | StatusCode::GATEWAY_TIMEOUT);
            return Err(CallFailed { stop: said_no(answer.status(), answer.body()), may_have_arrived });
        }
        serde_json::from_slice(answer.body()).map_err(|error| {
            let text = format!(
                "{} answered what this pitlane does not understand ({error}); is it the same version?",
                self.base
            );
            Stop::new(Exit::Failed, text).into()
        })
    }

    fn unreachable(&self, failure: &Failure) -> Stop {
        if let Failure::TooLarge(_) = failure {
            return Stop::new(Exit::Failed, "the answer is larger than 64 MiB");
        }
        let text = format!(
            "pitlane at {} does not answer: {failure}. Does it run? Try `systemctl status pitlane`",
            self.base
        );
        Stop::new(Exit::Unseen, text)
    }
}

/// Where a person's token lies if nothing else is said.
pub fn own_token_file() -> Option<PathBuf> {
    std::env::var_os("HOME").map(|home| Path::new(&home).join(".pitlane-token"))
}

/// The address as people copy it, without what a browser adds behind the path. A proxy may serve pitlane below a path.
///
/// # Errors
/// It is no address. A missing `https://` is not guessed: the token would go over the wire before the guess is seen to be wrong.
fn address(text: &str) -> Result<String, String> {
    const WHERE: &str = "--url, or the variable PITLANE_URL,";
    const EXAMPLE: &str = "http://127.0.0.1:9690";
    let text = text.trim();
    if text.is_empty() {
        return Err(format!(
            "{WHERE} is empty; write the service's address, such as {EXAMPLE}, or unset the variable: then the configuration \
             tells it"
        ));
    }
    if !text.contains("://") {
        return Err(format!(
            "{WHERE} is {text:?}, without its beginning; write https://{text} if the service has a certificate, else http://{text}"
        ));
    }
    let no_address = |why: String| format!("{WHERE} is {text:?}: {why}; write an address such as {EXAMPLE}");
    let mut url = Url::parse(text).map_err(|why| no_address(why.to_string()))?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(no_address(format!("{} is not spoken here", url.scheme())));
    }
    url.set_query(None);
    url.set_fragment(None);
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

fn token_of(file: Option<&Path>) -> Result<String, Stop> {
    let usage = |text: String| Stop::new(Exit::Usage, text);
    let own = own_token_file().filter(|own| file.is_none() && own.exists());
    let file = file.or(own.as_deref()).ok_or_else(|| {
        usage(
            "which token? Write --token-file FILE, or set PITLANE_TOKEN_FILE; FILE holds the token alone"
                .into(),
        )
    })?;
    let token = secret_in(file).map_err(|why| usage(format!("--token-file: {why}")))?;
    if !token.bytes().all(|b| b.is_ascii_graphic()) {
        return Err(usage(format!("{} holds no token; it must be one line of plain text", file.display())));
    }
    Ok(token)
}

fn said(body: &[u8]) -> Option<String> {
    serde_json::from_slice::<serde_json::Value>(body).ok()?["error"].as_str().map(str::to_owned)
}

/// The service's own words, with the exit code that belongs to them.
fn said_no(status: StatusCode, body: &[u8]) -> Stop {
    let words = said(body).unwrap_or_else(|| status.to_string());
    let exit = match status {
        // A wrong token is no verdict: a script must not read it as "this node may not leave".
        StatusCode::UNAUTHORIZED => Exit::Usage,
        StatusCode::FORBIDDEN => Exit::Refused,
        StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE => Exit::Usage,
        StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT => Exit::Unseen,
        _ => Exit::Failed,
    };
    Stop::new(exit, words)
}

#[cfg(test)]
mod tests {
    use super::address;

    #[test]
    fn an_address_is_taken_as_it_is_copied() {
        for (written, meant) in [
            (" http://127.0.0.1:9690/ \n", "http://127.0.0.1:9690"),
            ("https://pitlane.example/?tab=1#top", "https://pitlane.example"),
            ("https://proxy.example/pitlane/", "https://proxy.example/pitlane"),
            ("http://[::1]:9690", "http://[::1]:9690"),
        ] {
            assert_eq!(address(written).as_deref(), Ok(meant));
        }
    }

    #[test]
    fn what_is_no_address_names_its_variable_and_what_to_write() {
        for (written, told) in [
            ("", "unset the variable"),
            ("pitlane.example:9690", "https://pitlane.example:9690 if"),
            ("10.0.0.5:9690", "http://10.0.0.5:9690"),
            ("ftp://10.0.0.5", "ftp is not spoken"),
            ("http://pit lane:9690", "such as http://"),
        ] {
            let why = address(written).expect_err(written);
            assert!(why.contains("PITLANE_URL") && why.contains(told), "{why}");
        }
    }
}
