//! An HTTP proxy for a hosted service. Its URL may hold a password, so only its host and port are ever shown.

use std::fmt;

use reqwest::{Proxy, Url};

use super::HttpSetupError;

/// A proxy for all requests of one client. HTTPS is tunnelled, so the service's own certificate is still checked.
#[derive(Clone)]
pub struct HttpProxy {
    pub(super) route: Proxy,
    pub(super) address: String,
}

impl HttpProxy {
    /// # Errors
    /// The text is not a URL with a host.
    pub fn from_url(url: &str) -> Result<Self, HttpSetupError> {
        let url = Url::parse(url).map_err(|_| HttpSetupError::Proxy)?;
        let (host, port) = url.host_str().zip(url.port_or_known_default()).ok_or(HttpSetupError::Proxy)?;
        let address = format!("{host}:{port}");

        let route = Proxy::all(url).map_err(|_| HttpSetupError::Proxy)?;
        Ok(Self { route, address })
    }
}

impl fmt::Debug for HttpProxy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.address)
    }
}
