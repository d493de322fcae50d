//! Classifies Proxmox's error responses.
//!
//! Since early 2025 the error text is in `message`; before that it was only in the reason phrase. 401 and 59x have
//! empty bodies in every version. All phrases below were recorded or read in Proxmox's source; any other text is
//! [`PveRefusal::Other`]. Operators always see the original text.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::Response;
use hyper::ext::ReasonPhrase;
use serde::Deserialize;

use super::error::{CredentialsProblem, ProxyFailure, PveError, PveRefusal};

#[derive(Default, Deserialize)]
struct RawErrorBody {
    message: Option<String>,
    errors: Option<BTreeMap<String, String>>,
}

/// Converts a response outside 2xx to an error. `call` is the request as it appears in messages.
pub fn error_from_response(call: &str, response: &Response<Bytes>) -> PveError {
    let call = call.to_owned();
    let body: RawErrorBody = serde_json::from_slice(response.body()).unwrap_or_default();
    let errors = body.errors.unwrap_or_default();
    let text = error_text(response, body.message);
    match response.status().as_u16() {
        400 if errors.values().any(|e| e.contains("no such task")) => PveError::NoSuchTask { call },
        400 => PveError::BadParameters { call, text, errors },
        401 => {
            let credentials =
                if text == "No ticket" { CredentialsProblem::Missing } else { CredentialsProblem::NotAccepted };
            PveError::NotAuthenticated { call, text, credentials }
        }
        403 => PveError::Forbidden { call, text },
        501 => PveError::NotImplemented { call, text },
        status @ 595..=599 => PveError::Proxy { call, failure: proxy_failure(status), text },
        500 => PveError::Refused { why: classify_refusal(&text), call, text },
        status => PveError::BadResponse { call, what: format!("status {status} {text}") },
    }
}

/// Returns the first line of Proxmox's error message.
pub(super) fn error_text(response: &Response<Bytes>, message: Option<String>) -> String {
    let reason = || {
        let phrase = response.extensions().get::<ReasonPhrase>();
        phrase.map(|p| String::from_utf8_lossy(p.as_bytes()).into_owned())
    };
    let canonical = || response.status().canonical_reason().unwrap_or_default().to_owned();
    let text = message.or_else(reason).unwrap_or_else(canonical);
    text.lines().next().unwrap_or_default().trim().to_owned()
}

fn proxy_failure(status: u16) -> ProxyFailure {
    match status {
        595 => ProxyFailure::NotConnected,
        596 => ProxyFailure::NoAnswer,
        597 => ProxyFailure::BrokenOff,
        _ => ProxyFailure::Other,
    }
}

/// Classifies the text of a 500 response.
fn classify_refusal(text: &str) -> PveRefusal {
    let contains = |phrase| text.contains(phrase);
    if contains(" is locked (") {
        PveRefusal::Locked
    } else if contains("ha groups have been migrated to rules") {
        PveRefusal::GroupsAreRules
    } else if text.starts_with("no such user (") {
        PveRefusal::NoSuchUser
    } else if contains("not initialized - missing '/etc/pve/ceph'") {
        // Only the directory is missing. `ceph.conf` exists, so Ceph may run although the API refuses to ask it.
        PveRefusal::Other
    } else if contains("pveceph configuration not initialized") || contains("binary not installed: /usr/bin/ceph") {
        PveRefusal::CephNotConfigured
    } else if contains("zfsutils-linux not installed") {
        PveRefusal::ZfsNotInstalled
    } else if text.contains("Error getting S.M.A.R.T. data") {
        PveRefusal::SmartctlFailed
    } else {
        PveRefusal::Other
    }
}

/// Whether the error says that the node that was asked does not have the guest's configuration file.
pub(super) fn is_guest_elsewhere(error_message: &str) -> bool {
    error_message
        .split_once("Configuration file 'nodes/")
        .is_some_and(|(_, rest)| rest.contains(".conf' does not exist"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_for_response(status: u16, reason: &'static [u8], body: &'static str) -> PveError {
        let mut response = Response::new(Bytes::from_static(body.as_bytes()));
        *response.status_mut() = http::StatusCode::from_u16(status).expect("a status");
        response.extensions_mut().insert(ReasonPhrase::from_static(reason));
        error_from_response("GET /x", &response)
    }

    #[test]
    fn an_old_node_explains_an_error_only_in_the_reason_phrase() {
        let error = error_for_response(500, b"VM is locked (snapshot-delete)", r#"{"data":null}"#);
        assert_eq!(error.refusal_reason(), Some(PveRefusal::Locked));
        assert!(error.to_string().contains("snapshot-delete"));
    }

    #[test]
    fn an_unknown_error_text_is_shown_unchanged() {
        let error = error_for_response(500, b"the moon is full", "");
        assert_eq!(error.refusal_reason(), Some(PveRefusal::Other));
        assert!(error.to_string().contains("the moon is full"));
    }
}
