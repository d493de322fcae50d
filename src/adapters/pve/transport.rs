//! The one seam between this adapter and the network.
//!
//! Production speaks HTTPS ([`super::https`]); contract tests answer from recordings. Everything above the seam
//! (endpoint order, retries, error classes, decoding) is the same in both. A transport makes one attempt at one endpoint:
//! it must never retry, follow redirects or choose another endpoint by itself.

use async_trait::async_trait;
use bytes::Bytes;
use pitlane_net::http::Failure;

use super::endpoint::Endpoint;

/// Sends one request to one endpoint.
#[async_trait]
pub trait HttpTransport: Send + Sync {
    /// The request's URI holds path and query only; the endpoint brings scheme, host and port.
    ///
    /// Proxmox puts the text of an error into the reason phrase, so an implementation must keep
    /// [`hyper::ext::ReasonPhrase`] in the extensions of the response.
    async fn call(
        &self,
        endpoint: &Endpoint,
        request: http::Request<Bytes>,
    ) -> Result<http::Response<Bytes>, TransportError>;
}

/// Why a member gave no whole answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{node}: {failure}")]
pub struct TransportError {
    pub node: String,
    pub failure: Failure,
}
