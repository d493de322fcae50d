//! Errors of calls to a Proxmox cluster, in classes that need different handling.
//!
//! The status code alone says little: most 500s are facts about a guest ("VM is locked"), and a 59x means that the
//! contacted member could not reach the executing node. [`super::classify`] parses the texts into the types here.

use std::{collections::BTreeMap, fmt, time::Duration};

use pitlane_model::text::words::format_list;

use super::transport::TransportError;

/// An error from a library, kept for the error chain.
type BoxedError = Box<dyn std::error::Error + Send + Sync>;

/// One failed call.
#[derive(Debug, thiserror::Error)]
pub enum PveError {
    /// A local problem: a file, a certificate, or a token that is not a valid header value.
    #[error("{what}")]
    Setup {
        what: String,
        #[source]
        source: BoxedError,
    },
    /// Every allowed member was tried, and none accepted the call. It was certainly not executed.
    #[error("{call}: no node of the cluster can be reached ({})", AttemptList(attempts))]
    Unreachable { call: String, attempts: Vec<TransportError> },
    /// The route excludes every known member.
    #[error(
        "{call}: a node under maintenance or assessment is not queried itself, and no node is known except {}; name \
         another one in proxmox.endpoints",
        format_list(members)
    )]
    NoEndpoint { call: String, members: Vec<String> },
    /// A read took longer than its deadline.
    #[error("{call}: no answer within {} s", deadline.as_secs_f32())]
    TooSlow { call: String, deadline: Duration },
    /// The connection failed during a read, twice.
    #[error("{call}: the connection failed")]
    Connection {
        call: String,
        #[source]
        source: TransportError,
    },
    /// A changing request may or may not have been accepted. Check for its task or its effect before repeating it.
    #[error("{call}: it is not known whether the request was accepted; check before repeating it")]
    OutcomeUnknown {
        call: String,
        #[source]
        because: Box<PveError>,
    },
    /// 401: the token is missing ("No ticket") or not accepted; wrong, expired, unknown and disabled tokens look the
    /// same.
    #[error("{call}: not authenticated: {text}")]
    NotAuthenticated { call: String, text: String, credentials: CredentialsProblem },
    /// 403: a privilege is missing.
    #[error("{call}: permission denied: {text}")]
    Forbidden { call: String, text: String },
    /// 400: a parameter is unknown to this version, missing or wrong.
    #[error("{call}: {text}{}", ParameterErrors(errors))]
    BadParameters { call: String, text: String, errors: BTreeMap<String, String> },
    /// 400 "no such task": the task's log was purged, or the wrong node was asked.
    #[error("{call}: the node knows no such task")]
    NoSuchTask { call: String },
    /// 501: this version has no such call.
    #[error("{call}: this node's version does not have the call ({text})")]
    NotImplemented { call: String, text: String },
    /// 595 to 599: the contacted member got no response from the executing node or its daemon.
    #[error("{call}: the executing node did not answer: {failure} ({text})")]
    Proxy { call: String, failure: ProxyFailure, text: String },
    /// The cluster understood the request and refused it.
    #[error("{call}: {text}")]
    Refused { call: String, why: PveRefusal, text: String },
    /// A response that cannot be parsed. It is never treated as an empty one.
    #[error("{call}: the answer is invalid: {what}")]
    BadResponse { call: String, what: String },
    /// The response exceeds the size limit.
    #[error("{call}: the answer has more than {limit} bytes")]
    TooLarge { call: String, limit: usize },
}

/// What a 401 says about our credentials.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CredentialsProblem {
    /// "No ticket": no Authorization header arrived.
    Missing,
    /// The token arrived and was rejected, with a text such as "Authentication failed!".
    NotAccepted,
}

/// How the contacted member failed to get a response from the executing node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyFailure {
    /// 595: no connection: the node or its daemon is down, or there is no route.
    NotConnected,
    /// 596: the executing node accepted the connection, but did not answer in time.
    NoAnswer,
    /// 597: the response was cut off.
    BrokenOff,
    /// 598 and 599: any other proxy failure.
    Other,
}

/// The reasons for a refusal that need special handling.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PveRefusal {
    /// The guest is locked. Only root can clear a stale lock.
    Locked,
    /// On 9.x: the HA groups have been migrated to rules and are gone.
    GroupsAreRules,
    CephNotConfigured,
    ZfsNotInstalled,
    /// smartctl cannot read the disk, such as a RAID volume.
    SmartctlFailed,
    /// The user account does not exist.
    NoSuchUser,
    /// Any other reason; operators see Proxmox's own text.
    Other,
}

impl PveError {
    /// Whether a changing request may have had an effect despite this error.
    pub fn is_outcome_unknown(&self) -> bool {
        matches!(self, PveError::OutcomeUnknown { .. })
    }

    /// Returns the reason if the cluster understood the request and refused it.
    pub fn refusal_reason(&self) -> Option<PveRefusal> {
        match self {
            PveError::Refused { why, .. } => Some(*why),
            _ => None,
        }
    }
}

impl fmt::Display for ProxyFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ProxyFailure::NotConnected => "no connection to it",
            ProxyFailure::NoAnswer => "no answer from it in time",
            ProxyFailure::BrokenOff => "its answer broke off",
            ProxyFailure::Other => "the proxy connection to it failed",
        })
    }
}

struct AttemptList<'a>(&'a [TransportError]);

impl fmt::Display for AttemptList<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, attempt) in self.0.iter().enumerate() {
            let semicolon = if i == 0 { "" } else { "; " };
            write!(f, "{semicolon}{attempt}")?;
        }
        Ok(())
    }
}

struct ParameterErrors<'a>(&'a BTreeMap<String, String>);

impl fmt::Display for ParameterErrors<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|(name, text)| write!(f, " [{name}: {}]", text.trim()))
    }
}
