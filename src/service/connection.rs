//! Converts the connection settings of a configuration section, such as its certificates, into the settings of the
//! network clients.

use pitlane_cli::CliError;
use pitlane_config::{ClientCertificateSettings, LoginSettings, Pem, ProxySettings};
use pitlane_net::http::{HttpAuth, HttpProxy};
use pitlane_net::tls::{ClientCertificate, TlsTrust};

use super::usage_error;

pub(crate) fn build_http_auth(LoginSettings { token, user, password }: LoginSettings) -> HttpAuth {
    match (token, user.zip(password)) {
        (Some(token), _) => HttpAuth::Bearer(token.0),
        (None, Some((user, password))) => HttpAuth::Basic { user, password: password.0 },
        (None, None) => HttpAuth::None,
    }
}

/// The server certificates that a section of the configuration trusts.
pub(crate) fn build_tls_trust(section: &str, ca: Option<Pem>, fingerprints: &[String]) -> Result<TlsTrust, CliError> {
    TlsTrust::from_config(ca.map(Into::into), fingerprints).map_err(|e| usage_error(format!("{section}: {e}")))
}

pub(crate) fn build_proxy(section: &str, settings: &ProxySettings) -> Result<Option<HttpProxy>, CliError> {
    settings.url().map(HttpProxy::from_url).transpose().map_err(|e| usage_error(format!("{section}: {e}")))
}

/// The client certificate, if both the certificate and its key are configured.
pub(crate) fn build_client_certificate(settings: ClientCertificateSettings) -> Option<ClientCertificate> {
    Some(ClientCertificate { chain: settings.cert?.into(), key: settings.key?.0.into_bytes() })
}
