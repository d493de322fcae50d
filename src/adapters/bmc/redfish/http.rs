//! Sends HTTP requests to one BMC, one at a time, and limits how much is read from it.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::Response;
use pitlane_net::http::{HttpAuth, HttpCallError, HttpClient, HttpClientSettings};
use reqwest::header::{ACCEPT, ETAG, HeaderValue, IF_MATCH};
use reqwest::{Method, StatusCode, Url};
use serde_json::Value;

use super::{ROOT, RedfishConfig};
use crate::bmc::error::BmcError;
use crate::bmc::exclusive::{self, BmcLock};

/// GET and PATCH are the only HTTP methods that are ever sent to a BMC.
pub(super) const READ: Method = Method::GET;
pub(super) const CHANGE: Method = Method::PATCH;

/// The most resources that one batch may read. A machine with 60 drives has about 200.
const MAX_RESOURCES: usize = 400;
/// The most characters kept of a BMC's error message.
const REASON_MAX: usize = 200;
/// The most pages that are read of one collection.
const COLLECTION_PAGES_MAX: usize = 16;
/// The deadline for one resource. Lenovo's BMCs take eleven seconds for a drive.
const RESOURCE_TIMEOUT: Duration = Duration::from_secs(30);
/// The deadline for reading the service root. A working BMC serves the root at once, so a short deadline detects a dead
/// BMC early.
const ROOT_TIMEOUT: Duration = Duration::from_secs(9);
/// After this many unanswered requests in one batch, the whole BMC counts as down, not just single resources.
const MAX_UNANSWERED: usize = 2;

pub(super) struct RedfishHttp {
    client: HttpClient,
    base: Url,
    bmc_lock: Arc<BmcLock>,
}

/// Counts the requests that one read of the status or of the parts list makes, so that their limits can be enforced.
pub(super) struct RequestBatch<'a> {
    http: &'a RedfishHttp,
    requests: AtomicUsize,
    unanswered: AtomicUsize,
}

impl RedfishHttp {
    pub(super) fn new(config: RedfishConfig) -> Result<Self, BmcError> {
        if !matches!(config.url.scheme(), "http" | "https") {
            return Err(BmcError::Address(config.url.to_string()));
        }
        let client = HttpClient::new(HttpClientSettings {
            trust: config.trust,
            login: HttpAuth::Basic { user: config.user, password: config.password },
            deadline: RESOURCE_TIMEOUT,
            idle_timeout: Duration::from_secs(20),
            ..HttpClientSettings::default()
        })?;
        let bmc_lock = exclusive::lock_for_address(config.url.authority());
        Ok(Self { client, base: config.url, bmc_lock })
    }

    pub(crate) fn begin_batch(&self) -> RequestBatch<'_> {
        RequestBatch { http: self, requests: AtomicUsize::new(0), unanswered: AtomicUsize::new(0) }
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
        self.requests.fetch_add(1, Ordering::Relaxed);
        self.fail_if_request_limits_exceeded()?;
        let response = self.send_request(READ, path, None, None).await?;
        if matches!(response.status(), StatusCode::NOT_FOUND | StatusCode::GONE | StatusCode::METHOD_NOT_ALLOWED) {
            return Ok(None);
        }
        let response = error_for_status(response, path)?;
        let header = response.headers().get(ETAG).cloned();
        let value: Value = serde_json::from_slice(response.body())
            .map_err(|e| BmcError::BadResponse(format!("{path} is no JSON: {e}")))?;
        if !value.is_object() {
            return Err(BmcError::BadResponse(format!("{path} is no resource")));
        }
        let inside = || value["@odata.etag"].as_str().and_then(|tag| tag.parse().ok());
        let tag = header.or_else(inside);
        Ok(Some((value, tag)))
    }

    /// # Errors
    /// The BMC has stopped answering, or its tree has too many resources; the whole batch then fails.
    pub(crate) fn fail_if_request_limits_exceeded(&self) -> Result<(), BmcError> {
        if self.requests.load(Ordering::Relaxed) > MAX_RESOURCES {
            return Err(BmcError::BadResponse(format!("its tree has more than {MAX_RESOURCES} resources")));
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
        let mut links = Vec::new();
        let mut page = self.follow_link(link).await?;
        for _ in 0..COLLECTION_PAGES_MAX {
            let Some(collection) = page else { return Ok(self.follow_links(&links).await) };
            links.extend(collection["Members"].as_array().into_iter().flatten().cloned());
            page = match collection["Members@odata.nextLink"].as_str() {
                Some(next) => self.get_resource(next).await?,
                None => None,
            };
        }
        match page {
            None => Ok(self.follow_links(&links).await),
            Some(_) => Err(BmcError::BadResponse("a collection has too many pages".to_owned())),
        }
    }

    /// Reads every linked resource, and returns each result with the last segment of its path. The BMC listed these
    /// links itself, so a missing resource is an error.
    pub(crate) async fn follow_links(&self, links: &[Value]) -> Vec<(String, Result<Value, BmcError>)> {
        let mut all = Vec::with_capacity(links.len());
        for link in links {
            let path = link["@odata.id"].as_str().unwrap_or_default();
            let gone = || BmcError::BadResponse(format!("{path:?} is listed and is not there"));
            let resource = self.follow_link(link).await.and_then(|resource| resource.ok_or_else(gone));
            all.push((path.rsplit('/').next().unwrap_or_default().to_owned(), resource));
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
            let response = self.send_request(CHANGE, path, Some(change), tags.pop().flatten()).await?;
            if response.status() != StatusCode::PRECONDITION_FAILED || tags.is_empty() {
                return error_for_status(response, path).map(drop);
            }
        }
    }

    async fn send_request(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
        etag: Option<HeaderValue>,
    ) -> Result<Response<Bytes>, BmcError> {
        // Links come from the BMC. They may point to another of its resources, but never to another host.
        if !path.starts_with('/') || path.starts_with("//") {
            return Err(BmcError::BadResponse(format!("a link leads to {path:?}")));
        }
        let url = self.http.base.join(path).map_err(|_| BmcError::BadResponse(format!("a link leads to {path:?}")))?;
        let mut request = self.http.client.build_request(method, url).header(ACCEPT, "application/json");
        request = request.header("OData-Version", "4.0");
        if let Some(body) = body {
            request = request.json(body);
        }
        if let Some(etag) = etag {
            request = request.header(IF_MATCH, etag);
        }
        let answer = {
            let _alone = self.http.bmc_lock.lock().await;
            let limit = if path == ROOT { ROOT_TIMEOUT } else { RESOURCE_TIMEOUT };
            let answer = tokio::time::timeout(limit, self.http.client.send(request));
            answer.await.unwrap_or(Err(HttpCallError::TooSlow(limit)))
        };
        answer.map_err(|failure| {
            self.unanswered.fetch_add(1, Ordering::Relaxed);
            BmcError::Call { path: path.to_owned(), failure }
        })
    }
}

fn error_for_status(response: Response<Bytes>, path: &str) -> Result<Response<Bytes>, BmcError> {
    let (path, status) = (path.to_owned(), response.status());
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
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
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
