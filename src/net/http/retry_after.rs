//! Honours `Retry-After`: nothing is sent to an overloaded host until the time it asked for. Other hosts of the same
//! system are still used.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, SystemTime};

use pitlane_model::locks::MutexExt;
use reqwest::header::{HeaderMap, RETRY_AFTER};
use reqwest::{StatusCode, Url};
use tokio::time::Instant;

use super::HttpCallError;

/// Caps the wait, so that a wrong clock or header cannot cut pitlane off from a system for long.
const WAIT_MAX: Duration = Duration::from_secs(300);

/// The hosts (with port) that sent `Retry-After`, and until when each must not be called.
#[derive(Default)]
pub(crate) struct HostBackoff(Mutex<BTreeMap<String, Instant>>);

impl HostBackoff {
    /// # Errors
    /// The URL's host asked for a wait that has not ended yet.
    pub(crate) fn fail_if_host_is_backing_off(&self, url: &Url) -> Result<(), HttpCallError> {
        let now = Instant::now();
        let mut all = self.0.lock_ignoring_poison();
        all.retain(|_, until| *until > now);
        all.get(url.authority()).map_or(Ok(()), |until| Err(HttpCallError::RetryAfter(*until - now)))
    }

    pub(crate) fn record_response(&self, url: &Url, status: StatusCode, headers: &HeaderMap) {
        if !matches!(status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
            return;
        }
        let value = headers.get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        if let Some(wait) = value.and_then(|text| parse_retry_after(text, SystemTime::now())) {
            let until = Instant::now() + wait.min(WAIT_MAX);
            self.0.lock_ignoring_poison().insert(url.authority().to_owned(), until);
        }
    }
}

/// Parses a `Retry-After` value, which is either seconds or an HTTP date. A date in the past gives zero.
fn parse_retry_after(text: &str, now: SystemTime) -> Option<Duration> {
    if let Ok(seconds) = text.trim().parse() {
        return Some(Duration::from_secs(seconds));
    }
    let at = jiff::fmt::rfc2822::DateTimeParser::new().parse_timestamp(text.trim()).ok()?;
    Some(SystemTime::try_from(at).ok()?.duration_since(now).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn seconds_and_dates_are_parsed_and_other_values_are_ignored() {
        let now = SystemTime::UNIX_EPOCH;
        assert_eq!(parse_retry_after("120", now), Some(Duration::from_secs(120)));
        assert_eq!(parse_retry_after("Thu, 01 Jan 1970 00:01:00 GMT", now), Some(Duration::from_secs(60)));
        assert_eq!(parse_retry_after("soon", now), None);
    }

    #[test]
    fn a_host_is_not_called_during_its_wait_and_the_wait_is_capped() {
        let later = HostBackoff::default();
        let url: Url = "http://192.0.2.1:9093/api".parse().expect("an address");
        let headers = HeaderMap::from_iter([(RETRY_AFTER, "86400".parse().expect("a value"))]);
        later.record_response(&url, StatusCode::OK, &headers);
        assert_eq!(later.fail_if_host_is_backing_off(&url), Ok(()));
        later.record_response(&url, StatusCode::TOO_MANY_REQUESTS, &headers);
        let Err(HttpCallError::RetryAfter(left)) = later.fail_if_host_is_backing_off(&url) else {
            panic!("it asked us to wait")
        };
        assert!(left <= WAIT_MAX && left > WAIT_MAX / 2, "{left:?}");
    }
}
