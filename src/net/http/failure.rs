//! Errors of the HTTP client. Messages give the innermost cause ("Connection refused") or the reason why TLS failed.
//! They omit URLs, which may contain secrets.

use std::error::Error;
use std::io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, NotConnected, UnexpectedEof};
use std::time::Duration;

use pitlane_model::seen::PortError;

use crate::tls::{CertificateFingerprint, NotPinned, TlsSetupError, describe_tls_error};

/// The client cannot be built from its configuration.
#[derive(Debug, thiserror::Error)]
pub enum HttpSetupError {
    #[error(transparent)]
    Trust(#[from] TlsSetupError),
    #[error("the token is not a valid HTTP header value")]
    Token,
    #[error("an entry of headers cannot be sent: {0}")]
    Header(String),
    #[error("the proxy's URL is not valid; write for example http://proxy.example.org:3128")]
    Proxy,
    #[error("no HTTP client can be made: {0}")]
    Client(reqwest::Error),
}

/// Why a call produced no complete response.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum HttpCallError {
    #[error("no connection: {0}")]
    NoConnection(String),
    #[error("TLS fails: {0}")]
    NoTls(String),
    #[error("{}", NotPinned { observed: *.0 })]
    NotPinned(CertificateFingerprint),
    /// The server sent `Retry-After`; nothing is sent to it for the remaining time given here.
    #[error("it asked us to come back in {} s", .0.as_secs().max(1))]
    RetryAfter(Duration),
    #[error("no answer within {0:?}")]
    TooSlow(Duration),
    /// The server closed the connection before it answered. This also happens with healthy servers, because some close
    /// idle connections silently.
    #[error("it closed the connection before it had answered: {0}")]
    Closed(String),
    #[error("its answer has more than {0} bytes")]
    TooLarge(usize),
    /// Any other error, such as a response that is not HTTP.
    #[error("{0}")]
    Broken(String),
}

impl HttpCallError {
    /// Whether the server cannot have received the request. If so, even a write may be sent to another host.
    pub fn was_certainly_not_sent(&self) -> bool {
        matches!(self, Self::NoConnection(_) | Self::NoTls(_) | Self::NotPinned(_) | Self::RetryAfter(_))
    }

    /// Converts the failure of a read-only call to a port error with the message `text`.
    pub fn to_port_error_for_read(&self, text: String) -> PortError {
        match self {
            Self::TooSlow(_) => PortError::TooSlow(text),
            Self::TooLarge(_) => PortError::BadResponse(text),
            _ => PortError::Unreachable(text),
        }
    }

    /// Converts the failure of a write to a port error. Unless the request was certainly not sent, it counts as a
    /// timeout, because it may have taken effect.
    pub fn to_port_error_for_write(&self, text: String) -> PortError {
        match self {
            Self::TooLarge(_) => PortError::BadResponse(text),
            _ if self.was_certainly_not_sent() => PortError::Unreachable(text),
            _ => PortError::TooSlow(text),
        }
    }
}

impl From<reqwest::Error> for HttpCallError {
    fn from(error: reqwest::Error) -> Self {
        let error = error.without_url();
        if let Some(observed) = error_chain(&error).find_map(fingerprint_from_pin_mismatch) {
            return Self::NotPinned(observed);
        }
        let tls = error_chain(&error).find_map(|cause| cause.downcast_ref::<rustls::Error>()).map(describe_tls_error);
        let why = error_chain(&error).last().map(ToString::to_string).unwrap_or_default();
        if let Some(why) = tls {
            // With TLS 1.3 a server may reject the client certificate after it has received the request.
            if error.is_connect() { Self::NoTls(why) } else { Self::Broken(format!("TLS fails: {why}")) }
        } else if error.is_connect() {
            Self::NoConnection(why)
        } else if error_chain(&error).any(is_connection_closed) {
            Self::Closed(why)
        } else {
            Self::Broken(why)
        }
    }
}

/// Iterates over the error and all of its causes.
fn error_chain<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |cause| next_cause(*cause))
}

/// Like `source()`, but also yields the error that an `io::Error` wraps, which `source()` skips.
fn next_cause<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a (dyn Error + 'static)> {
    match error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref) {
        Some(wrapped) => Some(wrapped),
        None => error.source(),
    }
}

fn fingerprint_from_pin_mismatch(cause: &(dyn Error + 'static)) -> Option<CertificateFingerprint> {
    let rustls::Error::InvalidCertificate(rustls::CertificateError::Other(other)) = cause.downcast_ref()? else {
        return None;
    };
    other.0.downcast_ref::<NotPinned>().map(|it| it.observed)
}

fn is_connection_closed(cause: &(dyn Error + 'static)) -> bool {
    let by_hyper = cause
        .downcast_ref::<hyper::Error>()
        .is_some_and(|e| e.is_incomplete_message() || e.is_canceled() || e.is_closed() || e.is_body_write_aborted());
    let by_kernel = cause.downcast_ref::<std::io::Error>().is_some_and(|e| {
        matches!(e.kind(), BrokenPipe | ConnectionAborted | ConnectionReset | NotConnected | UnexpectedEof)
    });
    by_hyper || by_kernel
}
