//! The interface between this adapter and the network.
//!
//! Production uses HTTPS ([`super::https`]); contract tests answer from recordings. Everything above it (endpoint
//! order, retries, error classes, decoding) is the same for both. A transport makes one attempt at one endpoint: it
//! must never retry, follow redirects or choose another endpoint.

use async_trait::async_trait;
use bytes::Bytes;
use pitlane_net::http::HttpCallError;

use super::endpoint::PveEndpoint;

/// Sends one request to one endpoint.
#[async_trait]
pub trait HttpTransport: Send + Sync {
    /// The request's URI holds only the path and query; the endpoint supplies scheme, host and port.
    ///
    /// Proxmox puts the text of an error into the reason phrase, so an implementation must keep
    /// [`hyper::ext::ReasonPhrase`] in the extensions of the response.
    async fn send_request(
        &self,
        endpoint: &PveEndpoint,
        request: http::Request<Bytes>,
    ) -> Result<http::Response<Bytes>, TransportError>;
}

/// Why no complete response was received from a member.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{node}: {failure}")]
pub struct TransportError {
    pub node: String,
    pub failure: HttpCallError,
}
