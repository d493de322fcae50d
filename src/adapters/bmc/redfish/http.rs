//! Questions to one controller, one after the other, with limits on how many, how large and how deep.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::Response;
use pitlane_net::http::{Client, Failure, Login, Settings};
use reqwest::header::{ACCEPT, ETAG, HeaderValue, IF_MATCH};
use reqwest::{Method, StatusCode, Url};
use serde_json::Value;

use super::{ROOT, RedfishConfig};
use crate::bmc::error::BmcError;
use crate::bmc::exclusive::{self, Exclusive};

/// The two methods that a controller is ever spoken to with.
pub(super) const READ: Method = Method::GET;
pub(super) const CHANGE: Method = Method::PATCH;

/// Resources of one round: a machine with 60 drives has about 200.
const PAGES_MAX: usize = 400;
/// Characters of a controller's reason.
const REASON_MAX: usize = 200;
/// Pages of one collection.
const COLLECTION_PAGES_MAX: usize = 16;
/// One page. Lenovo's controllers take eleven seconds for a drive.
const PAGE_MAX: Duration = Duration::from_secs(30);
/// The first page, which a controller answers at once: it shows a dead one soonest.
const ROOT_MAX: Duration = Duration::from_secs(9);
/// A controller that is silent so often in one round is gone, and not just one of its pages.
const SILENCES_MAX: usize = 2;

pub(super) struct Http {
    client: Client,
    base: Url,
    exclusive: Arc<Exclusive>,
}

/// The questions of one look or list, counted.
pub(super) struct Round<'a> {
    http: &'a Http,
    pages: AtomicUsize,
    silences: AtomicUsize,
}

impl Http {
    pub fn new(config: RedfishConfig) -> Result<Self, BmcError> {
        if !matches!(config.url.scheme(), "http" | "https") {
            return Err(BmcError::Address(config.url.to_string()));
        }
        let client = Client::new(Settings {
            trust: config.trust,
            login: Login::Basic { user: config.user, password: config.password },
            deadline: PAGE_MAX,
            idle: Duration::from_secs(20),
            ..Settings::default()
        })?;
        let exclusive = exclusive::of(config.url.authority());
        Ok(Self { client, base: config.url, exclusive })
    }

    pub fn round(&self) -> Round<'_> {
        Round { http: self, pages: AtomicUsize::new(0), silences: AtomicUsize::new(0) }
    }
}

impl Round<'_> {
    /// A resource; `None` if there is none.
    pub async fn get(&self, path: &str) -> Result<Option<Value>, BmcError> {
        Ok(self.get_tagged(path).await?.map(|(value, _)| value))
    }

    /// A resource and its tag, which a change of it has to bring back.
    pub async fn get_tagged(&self, path: &str) -> Result<Option<(Value, Option<HeaderValue>)>, BmcError> {
        self.pages.fetch_add(1, Ordering::Relaxed);
        self.goes_on()?;
        let response = self.send(READ, path, None, None).await?;
        if matches!(
            response.status(),
            StatusCode::NOT_FOUND | StatusCode::GONE | StatusCode::METHOD_NOT_ALLOWED
        ) {
            return Ok(None);
        }
        let response = good(response, path)?;
        let header = response.headers().get(ETAG).cloned();
        let value: Value = serde_json::from_slice(response.body())
            .map_err(|e| BmcError::Garbled(format!("{path} is no JSON: {e}")))?;
        if !value.is_object() {
            return Err(BmcError::Garbled(format!("{path} is no resource")));
        }
        let inside = || value["@odata.etag"].as_str().and_then(|tag| tag.parse().ok());
        let tag = header.or_else(inside);
        Ok(Some((value, tag)))
    }

    /// # Errors
    /// The controller is gone, or its tree has no end: not just one page is missing.
    pub fn goes_on(&self) -> Result<(), BmcError> {
        if self.pages.load(Ordering::Relaxed) > PAGES_MAX {
            return Err(BmcError::Garbled(format!("its tree has more than {PAGES_MAX} resources")));
        }
        if self.silences.load(Ordering::Relaxed) >= SILENCES_MAX { Err(BmcError::Silent) } else { Ok(()) }
    }

    /// What a link leads to; `None` without a link, or if nothing is there.
    pub async fn follow(&self, link: &Value) -> Result<Option<Value>, BmcError> {
        match link["@odata.id"].as_str() {
            Some(path) => self.get(path).await,
            None => Ok(None),
        }
    }

    /// All members of the collection that a link leads to, in its order. No collection has no members.
    pub async fn members(&self, link: &Value) -> Result<Vec<Value>, BmcError> {
        self.each(link).await?.into_iter().collect()
    }

    /// The same, where one member that cannot be read spoils no other.
    pub async fn each(&self, link: &Value) -> Result<Vec<Result<Value, BmcError>>, BmcError> {
        Ok(self.named(link).await?.into_iter().map(|(_, member)| member).collect())
    }

    /// The same, with the last word of each member's path.
    pub async fn named(&self, link: &Value) -> Result<Vec<(String, Result<Value, BmcError>)>, BmcError> {
        let mut links = Vec::new();
        let mut page = self.follow(link).await?;
        for _ in 0..COLLECTION_PAGES_MAX {
            let Some(collection) = page else { return Ok(self.all(&links).await) };
            links.extend(collection["Members"].as_array().into_iter().flatten().cloned());
            page = match collection["Members@odata.nextLink"].as_str() {
                Some(next) => self.get(next).await?,
                None => None,
            };
        }
        match page {
            None => Ok(self.all(&links).await),
            Some(_) => Err(BmcError::Garbled("a collection has too many pages".to_owned())),
        }
    }

    /// Every linked resource; they are listed, so they must be there.
    pub async fn all(&self, links: &[Value]) -> Vec<(String, Result<Value, BmcError>)> {
        let mut all = Vec::with_capacity(links.len());
        for link in links {
            let path = link["@odata.id"].as_str().unwrap_or_default();
            let gone = || BmcError::Garbled(format!("{path:?} is listed and is not there"));
            let resource = self.follow(link).await.and_then(|resource| resource.ok_or_else(gone));
            all.push((path.rsplit('/').next().unwrap_or_default().to_owned(), resource));
        }
        all
    }

    /// Changes a resource. Controllers that guard against lost updates want the tag of what was read; some of them take only a
    /// strong tag and show a weak one (`W/"…"`), and some take none.
    pub async fn patch(&self, path: &str, change: &Value, tag: Option<HeaderValue>) -> Result<(), BmcError> {
        let weak = tag.as_ref().and_then(|tag| tag.to_str().ok()?.strip_prefix("W/"));
        let strong = weak.and_then(|tag| HeaderValue::from_str(tag).ok());
        let mut tags = vec![None];
        tags.extend(strong.map(Some));
        tags.extend(tag.map(Some));
        loop {
            let response = self.send(CHANGE, path, Some(change), tags.pop().flatten()).await?;
            if response.status() != StatusCode::PRECONDITION_FAILED || tags.is_empty() {
                return good(response, path).map(drop);
            }
        }
    }

    async fn send(
        &self,
        method: Method,
        path: &str,
        change: Option<&Value>,
        tag: Option<HeaderValue>,
    ) -> Result<Response<Bytes>, BmcError> {
        // Links come from the controller: they may name another page of it, never another machine.
        if !path.starts_with('/') || path.starts_with("//") {
            return Err(BmcError::Garbled(format!("a link leads to {path:?}")));
        }
        let url =
            self.http.base.join(path).map_err(|_| BmcError::Garbled(format!("a link leads to {path:?}")))?;
        let mut request = self.http.client.request(method, url).header(ACCEPT, "application/json");
        request = request.header("OData-Version", "4.0");
        if let Some(change) = change {
            request = request.json(change);
        }
        if let Some(tag) = tag {
            request = request.header(IF_MATCH, tag);
        }
        let answer = {
            let _alone = self.http.exclusive.lock().await;
            let limit = if path == ROOT { ROOT_MAX } else { PAGE_MAX };
            let answer = tokio::time::timeout(limit, self.http.client.send(request));
            answer.await.unwrap_or(Err(Failure::TooSlow(limit)))
        };
        answer.map_err(|failure| {
            self.silences.fetch_add(1, Ordering::Relaxed);
            BmcError::Call { path: path.to_owned(), failure }
        })
    }
}

fn good(response: Response<Bytes>, path: &str) -> Result<Response<Bytes>, BmcError> {
    let (path, status) = (path.to_owned(), response.status());
    if status.is_success() {
        return Ok(response);
    }
    let why = reason(response.body());
    let licence = why.to_ascii_lowercase().contains("licen");
    Err(match status {
        StatusCode::UNAUTHORIZED => BmcError::Unauthorised { path, status },
        _ if licence => BmcError::Licence { path, why },
        StatusCode::FORBIDDEN => BmcError::Forbidden { path, why },
        status => BmcError::Status { path, status, why },
    })
}

/// Why the controller refuses, in its own words: `: Not licensed to perform this request (SMC.1.0.OemLicenseNotPassed, DCMS)`.
fn reason(body: &[u8]) -> String {
    let answer: Value = serde_json::from_slice(body).unwrap_or_default();
    let info = &answer["error"]["@Message.ExtendedInfo"];
    // Some controllers write one message without its list.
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
    fn a_refusal_is_told_in_the_controllers_words() {
        let licence = r#"{"error": {"@Message.ExtendedInfo": [{"MessageId": "SMC.1.0.OemLicenseNotPassed",
            "Message": "Not licensed to perform this request.", "MessageArgs": ["DCMS"]}]}}"#;
        let told = ": Not licensed to perform this request (SMC.1.0.OemLicenseNotPassed, DCMS)";
        assert_eq!(reason(licence.as_bytes()), told);
        assert_eq!(reason(br#"{"error": {"message": "Busy"}}"#), ": Busy");
        assert_eq!(reason(b"<html>"), "");
    }
}
