//! Reads what Proxmox means by an answer that is not a success.
//!
//! The text of an error stands in `message` since early 2025 and only in the reason phrase before; 401 and 59x have empty
//! bodies in every version. The phrases below were all recorded or read in Proxmox's source; any other text is
//! [`Refusal::Other`]. People are shown the text itself.

use std::collections::BTreeMap;

use bytes::Bytes;
use http::Response;
use hyper::ext::ReasonPhrase;
use serde::Deserialize;

use super::error::{Credentials, ProxyFailure, PveError, Refusal};

#[derive(Default, Deserialize)]
struct ErrorBody {
    message: Option<String>,
    errors: Option<BTreeMap<String, String>>,
}

/// The error that an answer outside 2xx stands for. `call` is the call as shown to people.
pub fn error_of(call: &str, response: &Response<Bytes>) -> PveError {
    let call = call.to_owned();
    let body: ErrorBody = serde_json::from_slice(response.body()).unwrap_or_default();
    let errors = body.errors.unwrap_or_default();
    let text = text_of(response, body.message);
    match response.status().as_u16() {
        400 if errors.values().any(|e| e.contains("no such task")) => PveError::NoSuchTask { call },
        400 => PveError::BadParameters { call, text, errors },
        401 => {
            let credentials =
                if text == "No ticket" { Credentials::Missing } else { Credentials::NotAccepted };
            PveError::NotAuthenticated { call, text, credentials }
        }
        403 => PveError::Forbidden { call, text },
        501 => PveError::NotImplemented { call, text },
        status @ 595..=599 => PveError::Proxy { call, failure: proxy_failure(status), text },
        500 => PveError::Refused { why: refusal(&text), call, text },
        status => PveError::Nonsense { call, what: format!("status {status} {text}") },
    }
}

/// First line of what Proxmox has to say.
fn text_of(response: &Response<Bytes>, message: Option<String>) -> String {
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

/// What the text of a 500 means.
fn refusal(text: &str) -> Refusal {
    let says = |phrase| text.contains(phrase);
    if says(" is locked (") {
        Refusal::Locked
    } else if says("ha groups have been migrated to rules") {
        Refusal::GroupsAreRules
    } else if says("pveceph configuration not initialized") || says("binary not installed: /usr/bin/ceph") {
        Refusal::CephNotConfigured
    } else {
        Refusal::Other
    }
}

/// The node that was asked does not have the guest's configuration file.
pub(super) fn is_guest_elsewhere(text: &str) -> bool {
    text.split_once("Configuration file 'nodes/")
        .is_some_and(|(_, rest)| rest.contains(".conf' does not exist"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, reason: &'static [u8], body: &'static str) -> PveError {
        let mut response = Response::new(Bytes::from_static(body.as_bytes()));
        *response.status_mut() = http::StatusCode::from_u16(status).expect("a status");
        response.extensions_mut().insert(ReasonPhrase::from_static(reason));
        error_of("GET /x", &response)
    }

    #[test]
    fn an_old_node_explains_an_error_only_in_the_reason_phrase() {
        let error = answer(500, b"VM is locked (snapshot-delete)", r#"{"data":null}"#);
        assert_eq!(error.refusal(), Some(Refusal::Locked));
        assert!(error.to_string().contains("snapshot-delete"));
    }

    #[test]
    fn an_unknown_error_text_is_shown_unchanged() {
        let error = answer(500, b"the moon is full", "");
        assert_eq!(error.refusal(), Some(Refusal::Other));
        assert!(error.to_string().contains("the moon is full"));
    }
}
