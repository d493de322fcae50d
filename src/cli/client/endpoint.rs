//! Where the service answers, and with which token and certificate it is asked.

use std::path::{Path, PathBuf};
use std::time::Duration;

use pitlane_config::{ServiceAddress, read_secret, validate_cluster_name};
use pitlane_model::message::{Message, message};
use pitlane_model::text::address::ensure_unambiguous_host;
use pitlane_net::http::{HttpAuth, HttpClient, HttpClientSettings};
use pitlane_net::tls::TlsTrust;
use reqwest::Url;

use crate::args::GlobalArgs;
use crate::exit::{CliError, CliExit};

pub(super) const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Reading the machine's certificates would take a third of a short command's time.
const PLAIN_HTTP: TlsTrust = TlsTrust::Authorities(Vec::new());
/// The timeout for a response. It is longer than the 20 s within which the service responds or gives up.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(25);
/// The size limit of a response in bytes. Even years of journal entries are smaller.
const RESPONSE_BYTES_MAX: usize = 64 << 20;

pub(super) struct Endpoint {
    pub http: HttpClient,
    pub base: String,
    /// `false` for the loop of a command.
    pub is_service: bool,
    /// The address comes from this host's configuration, so this host should run the service.
    pub is_configured_here: bool,
}

impl Endpoint {
    pub(super) fn of_cluster(global: &GlobalArgs) -> Result<Self, CliError> {
        let endpoint = Self::of_service(global)?;
        let Some(cluster) = &global.cluster else { return Ok(endpoint) };
        validate_cluster_name(cluster).map_err(usage_error)?;
        Ok(Self { base: format!("{}/clusters/{cluster}", endpoint.base), ..endpoint })
    }

    pub(super) fn of_service(global: &GlobalArgs) -> Result<Self, CliError> {
        let configured_address = ServiceAddress::from_config_file(&global.config);
        let base = match (&global.url, &configured_address) {
            (Some(url), _) => normalize_service_url(url).map_err(usage_error)?,
            (None, Ok(configured_address)) => configured_address.local_url(),
            (None, Err(_)) if global.config.try_exists().is_ok_and(|exists| !exists) => {
                return Err(usage_error(message!(
                    "there is no configuration at {}, so pitlane is not set up here yet.\n\
                     To connect a cluster: [pitlane init root@NODE]\n\
                     To try it on a simulated cluster: [pitlane demo]\n\
                     For a service on another host, write --url URL, or set PITLANE_URL",
                    global.config.display()
                )));
            }
            (None, Err(why)) => {
                return Err(usage_error(format!("where is the service? {why}; write --url URL, or set PITLANE_URL")));
            }
        };
        let token = read_token(global.token_file.as_deref())?;
        let trust = match (&global.ca_file, configured_address.ok().and_then(|address| address.certificate)) {
            (None, _) if base.starts_with("http://") => PLAIN_HTTP,
            (Some(file), _) => TlsTrust::SystemAndFile(file.clone()),
            (None, Some(file)) => TlsTrust::ServersOwnFile(file),
            (None, None) => TlsTrust::System,
        };
        let http = build_http_client(token, trust)?;
        Ok(Self { http, base, is_service: true, is_configured_here: global.url.is_none() })
    }

    pub(super) fn of_command(url: String, token: String) -> Result<Self, CliError> {
        let http = build_http_client(token, PLAIN_HTTP)?;
        Ok(Self { http, base: url, is_service: false, is_configured_here: false })
    }

    pub(super) fn with_response_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.http.deadline = timeout.unwrap_or(RESPONSE_TIMEOUT);
        self
    }
}

fn usage_error(text: impl Into<Message>) -> CliError {
    CliError::new(CliExit::Usage, text)
}

fn build_http_client(token: String, trust: TlsTrust) -> Result<HttpClient, CliError> {
    let settings = HttpClientSettings {
        trust,
        login: HttpAuth::Bearer(token),
        deadline: RESPONSE_TIMEOUT,
        connect_timeout: CONNECT_TIMEOUT,
        body_max: RESPONSE_BYTES_MAX,
        ..HttpClientSettings::default()
    };
    HttpClient::new(settings).map_err(|why| usage_error(why.to_string()))
}

/// The default token file, `~/.pitlane-token`.
pub(crate) fn default_token_file() -> Option<PathBuf> {
    std::env::var_os("HOME").map(|home| Path::new(&home).join(".pitlane-token"))
}

/// Normalises the service's URL by removing the query, fragment and trailing slash. The path stays, because a proxy may
/// serve pitlane below one.
///
/// # Errors
/// The text is not an HTTP or HTTPS URL. A missing scheme is not guessed, because a wrong guess could send the token in
/// plaintext.
fn normalize_service_url(text: &str) -> Result<String, String> {
    const URL_OPTION: &str = "--url, or the variable PITLANE_URL,";
    const EXAMPLE: &str = "http://127.0.0.1:9690";
    let text = text.trim();
    if text.is_empty() {
        return Err(format!(
            "{URL_OPTION} is empty; write the service's address, such as {EXAMPLE}, or unset the variable: then the configuration \
             tells it"
        ));
    }
    if !text.contains("://") {
        return Err(format!(
            "{URL_OPTION} is {text:?}, without its beginning; write https://{text} if the service has a certificate, else http://{text}"
        ));
    }
    ensure_unambiguous_host(text).map_err(|why| format!("{URL_OPTION}: {why}"))?;
    let no_address = |why: String| format!("{URL_OPTION} is {text:?}: {why}; write an address such as {EXAMPLE}");
    let mut url = Url::parse(text).map_err(|why| no_address(why.to_string()))?;
    if !matches!(url.scheme(), "http" | "https") {
        return Err(no_address(format!("{} is not spoken here", url.scheme())));
    }
    url.set_query(None);
    url.set_fragment(None);
    Ok(url.as_str().trim_end_matches('/').to_owned())
}

pub(super) fn read_token(file: Option<&Path>) -> Result<String, CliError> {
    let own = default_token_file().filter(|own| file.is_none() && own.exists());
    let file = file.or(own.as_deref()).ok_or_else(|| {
        usage_error("which token? Write --token-file FILE, or set PITLANE_TOKEN_FILE; FILE holds the token alone")
    })?;
    let token = read_secret(file).map_err(|why| usage_error(format!("--token-file: {why}")))?;
    if !token.bytes().all(|b| b.is_ascii_graphic()) {
        return Err(usage_error(format!("{} holds no token; it must be one line of plain text", file.display())));
    }
    Ok(token)
}

#[cfg(test)]
mod tests {
    use super::normalize_service_url;

    #[test]
    fn a_pasted_address_is_normalized() {
        for (written, meant) in [
            (" http://127.0.0.1:9690/ \n", "http://127.0.0.1:9690"),
            ("https://pitlane.example/?tab=1#top", "https://pitlane.example"),
            ("https://proxy.example/pitlane/", "https://proxy.example/pitlane"),
            ("http://[::1]:9690", "http://[::1]:9690"),
        ] {
            assert_eq!(normalize_service_url(written).as_deref(), Ok(meant));
        }
    }

    #[test]
    fn an_invalid_address_is_reported_with_its_variable_and_a_remedy() {
        for (written, told) in [
            ("", "unset the variable"),
            ("pitlane.example:9690", "https://pitlane.example:9690 if"),
            ("10.0.0.5:9690", "http://10.0.0.5:9690"),
            ("ftp://10.0.0.5", "ftp is not spoken"),
            ("http://pit lane:9690", "such as http://"),
        ] {
            let why = normalize_service_url(written).expect_err(written);
            assert!(why.contains("PITLANE_URL") && why.contains(told), "{why}");
        }
    }
}
