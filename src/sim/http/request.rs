//! Parses a request: its path, its query, and a size-limited body that is a form or JSON.

use std::collections::BTreeMap;

use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::body::{Body, Incoming};
use hyper::header::CONTENT_TYPE;
use hyper::http::request::Parts;
use hyper::{Method, Request};
use serde_json::Value;

use super::params::CallParams;
use super::response::SimResponse;

/// Proxmox's limit for a request body, in bytes.
const BODY_BYTES_MAX: usize = 512 * 1024;

/// A parsed request to the simulated API.
pub(super) struct SimApiRequest {
    pub method: Method,
    /// The decoded path segments after `/api2/json`, without empty ones.
    pub path: Vec<String>,
    pub params: CallParams,
    /// The `Authorization` header.
    pub authorization: Option<String>,
}

impl SimApiRequest {
    /// Returns the path as Proxmox prints it in errors, such as `/cluster/status`.
    pub(crate) fn display_path(&self) -> String {
        format!("/{}", self.path.join("/"))
    }
}

/// Parses the request. A malformed request gets the same error response no matter who sent it.
pub(super) async fn parse_request(request: Request<Incoming>) -> Result<SimApiRequest, SimResponse> {
    let (head, body) = request.into_parts();
    let mut parsed = parse_head(&head)?;
    if !body.is_end_stream() {
        if !matches!(head.method, Method::POST | Method::PUT) {
            return Err(SimResponse::plain_text_error(
                501,
                &format!("Unexpected content for method '{}'", head.method),
            ));
        }
        let kind = head.headers.get(CONTENT_TYPE).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let kind = kind.split(';').next().unwrap_or_default().trim().to_owned();
        let bytes = match Limited::new(body, BODY_BYTES_MAX).collect().await {
            Ok(collected) => collected.to_bytes(),
            Err(_) => return Err(SimResponse::plain_text_error(501, "for data too large")),
        };
        parse_body(&kind, &bytes, &mut parsed.params.0)?;
    }
    Ok(parsed)
}

/// Parses a request that is already in memory, and whose body is a form or empty.
pub(super) fn parse_form_request(request: Request<Bytes>) -> Result<SimApiRequest, SimResponse> {
    let (head, body) = request.into_parts();
    let mut parsed = parse_head(&head)?;
    parse_body("application/x-www-form-urlencoded", &body, &mut parsed.params.0)?;
    Ok(parsed)
}

fn parse_head(head: &Parts) -> Result<SimApiRequest, SimResponse> {
    let Some(below) = head.uri.path().strip_prefix("/api2/json") else {
        return Err(SimResponse::from_error(501, format!("Path '{}' not found", head.uri.path())));
    };
    let path = below.split('/').filter(|part| !part.is_empty()).map(percent_decode).collect();
    let mut params = BTreeMap::new();
    parse_form_pairs(head.uri.query().unwrap_or_default(), &mut params);
    let authorization = head.headers.get("authorization").and_then(|value| value.to_str().ok()).map(str::to_owned);
    Ok(SimApiRequest { method: head.method.clone(), path, params: CallParams(params), authorization })
}

fn parse_body(content_type: &str, bytes: &Bytes, params: &mut BTreeMap<String, Value>) -> Result<(), SimResponse> {
    if bytes.is_empty() {
        return Ok(());
    }
    match content_type {
        "application/x-www-form-urlencoded" => {
            let text = std::str::from_utf8(bytes).map_err(|_| SimResponse::from_error(400, "invalid form"))?;
            parse_form_pairs(text, params);
            Ok(())
        }
        "application/json" => {
            let read: serde_json::Map<String, Value> =
                serde_json::from_slice(bytes).map_err(|_| SimResponse::from_error(400, "malformed JSON string"))?;
            params.extend(read);
            Ok(())
        }
        other => Err(SimResponse::plain_text_error(506, &format!("upload 'Content-Type '{other}' not implemented"))),
    }
}

/// Decodes `a=1&b=2` and adds the pairs to `params`. If a name is repeated, the last value wins.
fn parse_form_pairs(text: &str, params: &mut BTreeMap<String, Value>) {
    for pair in text.split('&').filter(|pair| !pair.is_empty()) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        params.insert(percent_decode(&name.replace('+', " ")), Value::from(percent_decode(&value.replace('+', " "))));
    }
}

/// Decodes percent escapes. Invalid escapes are left as they are.
pub(super) fn percent_decode(text: &str) -> String {
    percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percent_escapes_are_decoded_and_invalid_ones_kept() {
        assert_eq!(percent_decode("UPID%3Apve1%3A%21"), "UPID:pve1:!");
        assert_eq!(percent_decode("100%"), "100%");
        assert_eq!(percent_decode("%zz%4"), "%zz%4");
    }
}
