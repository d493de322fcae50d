//! Why there was no whole answer, in words for people: the innermost cause ("Connection refused"), or why TLS was not spoken;
//! without addresses, which may hold what is secret.

use std::error::Error;
use std::io::ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, NotConnected, UnexpectedEof};
use std::time::Duration;

use pitlane_model::seen::Trouble;

use crate::tls::{BadTrust, Fingerprint, NotPinned, reason};

/// The client cannot be made: a matter of configuration.
#[derive(Debug, thiserror::Error)]
pub enum Setup {
    #[error(transparent)]
    Trust(#[from] BadTrust),
    #[error("the token is not fit for a header")]
    Token,
    #[error("no HTTP client can be made: {0}")]
    Client(reqwest::Error),
}

/// Why no whole answer came.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    #[error("no connection: {0}")]
    NoConnection(String),
    #[error("TLS fails: {0}")]
    NoTls(String),
    #[error("{}", NotPinned { observed: *.0 })]
    NotPinned(Fingerprint),
    /// It said so with `Retry-After`; nothing is sent until then.
    #[error("it asked us to come back in {} s", .0.as_secs().max(1))]
    Later(Duration),
    #[error("no answer within {0:?}")]
    TooSlow(Duration),
    /// Idle connections are closed silently by some servers, so this happens to healthy ones.
    #[error("it closed the connection before it had answered: {0}")]
    Closed(String),
    #[error("its answer has more than {0} bytes")]
    TooLarge(usize),
    /// Anything else: bytes that are not HTTP, for example.
    #[error("{0}")]
    Broken(String),
}

impl Failure {
    /// The other side cannot have seen the request, so it may be put to another one, even if it is an order.
    pub fn certainly_not_sent(&self) -> bool {
        matches!(self, Self::NoConnection(_) | Self::NoTls(_) | Self::NotPinned(_) | Self::Later(_))
    }

    /// What it means for a question.
    pub fn trouble(&self, text: String) -> Trouble {
        match self {
            Self::TooSlow(_) => Trouble::TooSlow(text),
            Self::TooLarge(_) => Trouble::Nonsense(text),
            _ => Trouble::Unreachable(text),
        }
    }

    /// What it means for an order: unless it was certainly not sent, it may have happened.
    pub fn trouble_of_order(&self, text: String) -> Trouble {
        match self {
            Self::TooLarge(_) => Trouble::Nonsense(text),
            _ if self.certainly_not_sent() => Trouble::Unreachable(text),
            _ => Trouble::TooSlow(text),
        }
    }
}

impl From<reqwest::Error> for Failure {
    fn from(error: reqwest::Error) -> Self {
        let error = error.without_url();
        if let Some(observed) = causes(&error).find_map(not_pinned) {
            return Self::NotPinned(observed);
        }
        let tls = causes(&error).find_map(|cause| cause.downcast_ref::<rustls::Error>()).map(reason);
        let why = causes(&error).last().map(ToString::to_string).unwrap_or_default();
        if let Some(why) = tls {
            // With TLS 1.3 a server may refuse our certificate after it got the request.
            if error.is_connect() { Self::NoTls(why) } else { Self::Broken(format!("TLS fails: {why}")) }
        } else if error.is_connect() {
            Self::NoConnection(why)
        } else if causes(&error).any(closed) {
            Self::Closed(why)
        } else {
            Self::Broken(why)
        }
    }
}

/// An error and all its causes.
fn causes<'a>(error: &'a (dyn Error + 'static)) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |cause| below(*cause))
}

/// An `io::Error` hides the error that it wraps from `source()`, so it is opened here.
fn below<'a>(error: &'a (dyn Error + 'static)) -> Option<&'a (dyn Error + 'static)> {
    match error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref) {
        Some(wrapped) => Some(wrapped),
        None => error.source(),
    }
}

fn not_pinned(cause: &(dyn Error + 'static)) -> Option<Fingerprint> {
    let rustls::Error::InvalidCertificate(rustls::CertificateError::Other(other)) = cause.downcast_ref()?
    else {
        return None;
    };
    other.0.downcast_ref::<NotPinned>().map(|it| it.observed)
}

fn closed(cause: &(dyn Error + 'static)) -> bool {
    let by_hyper = cause.downcast_ref::<hyper::Error>().is_some_and(|e| {
        e.is_incomplete_message() || e.is_canceled() || e.is_closed() || e.is_body_write_aborted()
    });
    let by_kernel = cause.downcast_ref::<std::io::Error>().is_some_and(|e| {
        matches!(e.kind(), BrokenPipe | ConnectionAborted | ConnectionReset | NotConnected | UnexpectedEof)
    });
    by_hyper || by_kernel
}
