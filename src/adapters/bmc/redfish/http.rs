//! Reads resources and collections from one BMC, and limits how much is read from it.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use http::Response;
use pitlane_net::http::HttpCallError;
use reqwest::header::{ETAG, HeaderValue};
use reqwest::{Method, StatusCode};
use serde_json::Value;
use tokio::time::Instant;

use crate::bmc::error::BmcError;

/// Apart from logging in and out, GET and PATCH are the only HTTP methods that the reading account sends to a BMC.
pub(super) const READ: Method = Method::GET;
pub(super) const CHANGE: Method = Method::PATCH;

/// The most resources that one batch may read. A machine with 60 drives has about 200.
const MAX_RESOURCES: usize = 400;
const RESOURCE_BYTES_MAX: usize = 1 << 20;
/// The most that one batch may parse. Its resources stay in memory until it ends, and a large one has 20 KiB.
const BATCH_BYTES_MAX: usize = 8 << 20;
/// The longest link that is followed or kept. Links are quoted in errors, and a log has one or two for each entry.
pub(super) const LINK_BYTES_MAX: usize = 512;
/// Supermicro's BMCs send all 4,096 entries of their log in one answer of about 3 MiB.
pub(super) const LOG_PAGE_BYTES_MAX: usize = 8 << 20;
/// The most parts in one collection or list. The largest servers have 192 memory slots.
pub(super) const MEMBERS_MAX: usize = 256;
/// The most characters kept of a BMC's error message.
const REASON_MAX: usize = 200;
/// The most pages that are read of one collection.
const COLLECTION_PAGES_MAX: usize = 16;
/// After this many unanswered requests in one batch, the whole BMC counts as down, not just single resources.
const MAX_UNANSWERED: usize = 2;

pub struct RedfishRequest<'a> {
    pub method: Method,
    /// A link as the BMC gave it.
    pub path: &'a str,
    pub body: Option<&'a Value>,
    pub etag: Option<HeaderValue>,
}

impl<'a> RedfishRequest<'a> {
    pub(super) fn for_reading(path: &'a str) -> Self {
        Self { method: READ, path, body: None, etag: None }
    }
}

/// Carries requests to a BMC. The fuzz target replaces the network with it.
#[async_trait]
pub trait RedfishTransport: Send + Sync {
    /// Returns the complete response, whatever its status.
    async fn send_request(&self, request: &RedfishRequest<'_>) -> Result<Response<Bytes>, BmcError>;
}

pub(super) struct RedfishHttp {
    transport: Box<dyn RedfishTransport>,
    /// The BMC failed on a collection with `$expand`, although it should support that.
    is_expand_broken: AtomicBool,
}

/// Counts the requests of one read, so that their limits can be enforced.
pub(super) struct RequestBatch<'a> {
    http: &'a RedfishHttp,
    requests: AtomicUsize,
    unanswered: AtomicUsize,
    parsed_bytes: AtomicUsize,
    began: Instant,
    time_limit: Duration,
    /// The value of `$expand` with which a collection comes with its members.
    pub expand: Option<&'static str>,
}

impl RedfishHttp {
    pub(super) fn new(transport: Box<dyn RedfishTransport>) -> Self {
        Self { transport, is_expand_broken: AtomicBool::new(false) }
    }

    /// After `time_limit` each request of the batch fails, so that what was read until then is not lost.
    pub(crate) fn begin_batch(&self, time_limit: Duration) -> RequestBatch<'_> {
        let [requests, unanswered, parsed_bytes] = [0; 3].map(AtomicUsize::new);
        RequestBatch { http: self, requests, unanswered, parsed_bytes, began: Instant::now(), time_limit, expand: None }
    }
}

impl RequestBatch<'_> {
    /// Reads the Redfish resource at `path`. Returns `None` if it does not exist.
    pub(crate) async fn get_resource(&self, path: &str) -> Result<Option<Value>, BmcError> {
        Ok(self.get_resource_with_etag(path).await?.map(|(value, _)| value))
    }

    /// Returns a resource and its ETag. A request that changes the resource must include that ETag.
    pub(crate) async fn get_resource_with_etag(
        &self,
        path: &str,
    ) -> Result<Option<(Value, Option<HeaderValue>)>, BmcError> {
        let Some(response) = self.get_unparsed(path).await? else { return Ok(None) };
        let header = response.headers().get(ETAG).cloned();
        let value = parse_resource(path, response.body())?;
        self.parsed_bytes.fetch_add(response.body().len(), Ordering::Relaxed);
        let inside = || value["@odata.etag"].as_str().and_then(|tag| tag.parse().ok());
        let tag = header.or_else(inside);
        Ok(Some((value, tag)))
    }

    /// Returns the successful response for `path`, or `None` if there is no such resource.
    pub(crate) async fn get_unparsed(&self, path: &str) -> Result<Option<Response<Bytes>>, BmcError> {
        self.requests.fetch_add(1, Ordering::Relaxed);
        self.fail_if_request_limits_exceeded()?;
        check_link_length(path)?;
        let response = self.send_request(&RedfishRequest::for_reading(path)).await?;
        if matches!(response.status(), StatusCode::NOT_FOUND | StatusCode::GONE | StatusCode::METHOD_NOT_ALLOWED) {
            return Ok(None);
        }
        error_for_status(response, path).map(Some)
    }

    /// # Errors
    /// The BMC has stopped answering, its time is over, or its tree is too large.
    pub(crate) fn fail_if_request_limits_exceeded(&self) -> Result<(), BmcError> {
        if self.requests.load(Ordering::Relaxed) > MAX_RESOURCES {
            return Err(BmcError::BadResponse(format!("its tree has more than {MAX_RESOURCES} resources")));
        }
        if self.parsed_bytes.load(Ordering::Relaxed) > BATCH_BYTES_MAX {
            return Err(BmcError::BadResponse(format!("its tree has more than {BATCH_BYTES_MAX} bytes")));
        }
        if self.began.elapsed() >= self.time_limit {
            return Err(BmcError::TooSlow(self.time_limit));
        }
        if self.unanswered.load(Ordering::Relaxed) >= MAX_UNANSWERED {
            Err(BmcError::NoLongerAnswering)
        } else {
            Ok(())
        }
    }

    /// Returns the linked resource, or `None` if there is no link or the resource does not exist.
    pub(crate) async fn follow_link(&self, link: &Value) -> Result<Option<Value>, BmcError> {
        match link["@odata.id"].as_str() {
            Some(path) => self.get_resource(path).await,
            None => Ok(None),
        }
    }

    /// Returns all members of the linked collection, in order. A missing collection counts as empty.
    pub(crate) async fn collection_members(&self, link: &Value) -> Result<Vec<Value>, BmcError> {
        self.read_each_member(link).await?.into_iter().collect()
    }

    /// Returns one result per member of the linked collection, so that an unreadable member does not affect the others.
    pub(crate) async fn read_each_member(&self, link: &Value) -> Result<Vec<Result<Value, BmcError>>, BmcError> {
        Ok(self.read_each_member_with_id(link).await?.into_iter().map(|(_, member)| member).collect())
    }

    /// Returns one result per member of the linked collection, each with the last segment of the member's path.
    pub(crate) async fn read_each_member_with_id(
        &self,
        link: &Value,
    ) -> Result<Vec<(String, Result<Value, BmcError>)>, BmcError> {
        let first_page = self.read_expanded_if_possible(link).await?;
        Ok(self.follow_links(&self.list_members(first_page).await?).await)
    }

    /// Returns the links to the members of the linked collection, without reading the members.
    pub(crate) async fn member_links(&self, link: &Value) -> Result<Vec<Value>, BmcError> {
        self.list_members(self.follow_link(link).await?).await
    }

    async fn list_members(&self, mut page: Option<Value>) -> Result<Vec<Value>, BmcError> {
        let mut members = Vec::new();
        for _ in 0..COLLECTION_PAGES_MAX {
            let Some(mut collection) = page else { return Ok(members) };
            match collection["Members"].take() {
                Value::Array(listed) => members.extend(listed),
                Value::Null => {}
                _ => return Err(BmcError::BadResponse("the members of a collection are no list".to_owned())),
            }
            if members.len() > MEMBERS_MAX {
                return Err(BmcError::BadResponse(format!("a collection has more than {MEMBERS_MAX} members")));
            }
            page = match collection["Members@odata.nextLink"].as_str() {
                Some(next) => self.get_resource(next).await?,
                None => None,
            };
            // Some BMCs link to a page behind the last one. Any other missing page would make its parts vanish.
            let is_short = collection["Members@odata.count"].as_u64().is_some_and(|count| count > members.len() as u64);
            if page.is_none() && is_short && collection["Members@odata.nextLink"].is_string() {
                return Err(BmcError::BadResponse("a page of a collection is listed and is not there".to_owned()));
            }
        }
        match page {
            None => Ok(members),
            Some(_) => Err(BmcError::BadResponse(format!("a collection has more than {COLLECTION_PAGES_MAX} pages"))),
        }
    }

    pub(crate) fn can_expand(&self) -> bool {
        self.expand.is_some() && !self.http.is_expand_broken.load(Ordering::Relaxed)
    }

    async fn read_expanded_if_possible(&self, link: &Value) -> Result<Option<Value>, BmcError> {
        let (Some(path), Some(expand)) = (link["@odata.id"].as_str(), self.expand.filter(|_| self.can_expand())) else {
            return self.follow_link(link).await;
        };
        if let Ok(Some(collection)) = self.get_resource(&format!("{path}?$expand={expand}")).await {
            return Ok(Some(collection));
        }
        let plain = self.get_resource(path).await?;
        self.http.is_expand_broken.fetch_or(plain.is_some(), Ordering::Relaxed);
        Ok(plain)
    }

    /// Reads every linked resource, and returns each result with the last segment of its path. The BMC listed these
    /// links itself, so a missing resource is an error.
    pub(crate) async fn follow_links(&self, links: &[Value]) -> Vec<(String, Result<Value, BmcError>)> {
        let mut all = Vec::with_capacity(links.len());
        for link in links {
            let path = link["@odata.id"].as_str().unwrap_or_default();
            let gone = || BmcError::BadResponse(format!("{path:?} is listed and is not there"));
            let is_expanded = self.expand.is_some() && link["Status"].is_object();
            let resource = if is_expanded {
                Ok(link.clone())
            } else {
                self.follow_link(link).await.and_then(|resource| resource.ok_or_else(gone))
            };
            all.push((last_path_segment(path).to_owned(), resource));
        }
        all
    }

    /// Changes a resource. BMCs that guard against lost updates require the ETag that was read. Some return a weak tag
    /// (`W/"…"`) but accept only a strong one, and some accept none, so each form is tried.
    pub(crate) async fn patch_resource(
        &self,
        path: &str,
        change: &Value,
        etag: Option<HeaderValue>,
    ) -> Result<(), BmcError> {
        let weak = etag.as_ref().and_then(|etag| etag.to_str().ok()?.strip_prefix("W/"));
        let strong = weak.and_then(|etag| HeaderValue::from_str(etag).ok());
        let mut tags = vec![None];
        tags.extend(strong.map(Some));
        tags.extend(etag.map(Some));
        loop {
            let request = RedfishRequest { method: CHANGE, path, body: Some(change), etag: tags.pop().flatten() };
            let response = self.send_request(&request).await?;
            if response.status() != StatusCode::PRECONDITION_FAILED || tags.is_empty() {
                return error_for_status(response, path).map(drop);
            }
        }
    }

    /// Sends a request of whose response only the status matters.
    pub(super) async fn send_command(&self, request: &RedfishRequest<'_>) -> Result<(), BmcError> {
        check_link_length(request.path)?;
        error_for_status(self.send_request(request).await?, request.path).map(drop)
    }

    async fn send_request(&self, request: &RedfishRequest<'_>) -> Result<Response<Bytes>, BmcError> {
        let time_left = self.time_limit.saturating_sub(self.began.elapsed());
        let answer = tokio::time::timeout(time_left, self.http.transport.send_request(request)).await;
        answer.unwrap_or(Err(BmcError::TooSlow(self.time_limit))).inspect_err(|error| {
            // A BMC that sends too much does answer, and its other resources may be readable.
            if matches!(error, BmcError::Call { failure, .. } if !matches!(failure, HttpCallError::TooLarge(_))) {
                self.unanswered.fetch_add(1, Ordering::Relaxed);
            }
        })
    }
}

fn check_link_length(link: &str) -> Result<(), BmcError> {
    if link.len() > LINK_BYTES_MAX {
        return Err(BmcError::BadResponse(format!("a link has more than {LINK_BYTES_MAX} bytes")));
    }
    Ok(())
}

pub(super) fn last_path_segment(path: &str) -> &str {
    path.trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// Parses a JSON object. The parser refuses more than 128 levels of nesting.
pub(super) fn parse_resource(path: &str, body: &[u8]) -> Result<Value, BmcError> {
    if body.len() > RESOURCE_BYTES_MAX {
        return Err(BmcError::BadResponse(format!("{path} has more than {RESOURCE_BYTES_MAX} bytes")));
    }
    // Some BMCs copy the bytes of a part's serial number into the answer, whatever they are.
    let value: Value = serde_json::from_str(&String::from_utf8_lossy(body))
        .map_err(|e| BmcError::BadResponse(format!("{path} is no JSON: {e}")))?;
    if value.is_object() { Ok(value) } else { Err(BmcError::BadResponse(format!("{path} is no resource"))) }
}

fn error_for_status(response: Response<Bytes>, path: &str) -> Result<Response<Bytes>, BmcError> {
    let path = path.to_owned();
    let status = response.status();
    if status.is_success() {
        return Ok(response);
    }
    let why = format_bmc_error_as_suffix(response.body());
    let licence = why.to_ascii_lowercase().contains("licen");
    Err(match status {
        StatusCode::UNAUTHORIZED => BmcError::Unauthorised { path, status },
        _ if licence => BmcError::Licence { path, why },
        StatusCode::FORBIDDEN => BmcError::Forbidden { path, why },
        status => BmcError::Status { path, status, why },
    })
}

/// Formats the BMC's own error message as a suffix, such as `: Not licensed to perform this request
/// (SMC.1.0.OemLicenseNotPassed, DCMS)`.
fn format_bmc_error_as_suffix(body: &[u8]) -> String {
    let answer: Value = parse_resource("", body).unwrap_or_default();
    let info = &answer["error"]["@Message.ExtendedInfo"];
    // Some BMCs send a single message instead of a list.
    let info = info.get(0).unwrap_or(info);
    let message = info["Message"].as_str().or_else(|| answer["error"]["message"].as_str());
    let arguments = info["MessageArgs"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let named: Vec<&str> = info["MessageId"].as_str().into_iter().chain(arguments).collect();
    let named = if named.is_empty() { String::new() } else { format!(" ({})", named.join(", ")) };
    let text = format!("{}{named}", message.unwrap_or_default().trim_end_matches('.'));
    let text: String = text.chars().filter(|c| !c.is_control()).take(REASON_MAX).collect();
    if text.is_empty() { text } else { format!(": {}", text.trim_start()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_quotes_the_bmcs_own_message() {
        let licence = r#"{"error": {"@Message.ExtendedInfo": [{"MessageId": "SMC.1.0.OemLicenseNotPassed",
            "Message": "Not licensed to perform this request.", "MessageArgs": ["DCMS"]}]}}"#;
        let expected = ": Not licensed to perform this request (SMC.1.0.OemLicenseNotPassed, DCMS)";
        assert_eq!(format_bmc_error_as_suffix(licence.as_bytes()), expected);
        assert_eq!(format_bmc_error_as_suffix(br#"{"error": {"message": "Busy"}}"#), ": Busy");
        assert_eq!(format_bmc_error_as_suffix(b"<html>"), "");
    }
}
