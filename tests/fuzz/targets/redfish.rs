//! Fuzzes everything that the monitor reads from a BMC over Redfish. Names must be unique and fit on a line, and a log
//! that was read to its end must have nothing new.
//!
//! The input is a JSON object with a resource for each path. Any other input is the answer to every request.
#![cfg_attr(not(test), no_main)]

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use bytes::Bytes;
#[cfg(not(test))]
use libfuzzer_sys::fuzz_target;
use pitlane::adapters::bmc::{BmcError, RedfishClient, RedfishRequest, RedfishTransport};
use pitlane::model::monitor::event_log::LogPosition;
use pitlane::model::text::sanitize::is_deceptive_char;
use serde_json::Value;

struct FuzzedBmc {
    tree: Option<BTreeMap<String, Value>>,
    input: Bytes,
}

#[async_trait]
impl RedfishTransport for FuzzedBmc {
    async fn send_request(&self, request: &RedfishRequest<'_>) -> Result<http::Response<Bytes>, BmcError> {
        assert_eq!(request.method, http::Method::GET, "the monitor only reads");
        let Some(tree) = &self.tree else { return Ok(http::Response::new(self.input.clone())) };
        let resource = tree.get(request.path);
        let mut response = http::Response::new(resource.map(Value::to_string).unwrap_or_default().into());
        if resource.is_none() {
            *response.status_mut() = http::StatusCode::NOT_FOUND;
        }
        Ok(response)
    }
}

thread_local! {
    static RUNTIME: tokio::runtime::Runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
}

async fn read_everything(client: &RedfishClient) {
    for readings in [client.read_summary().await, client.read_details().await].into_iter().flatten() {
        let mut names = BTreeSet::new();
        for part in &readings.parts {
            assert!(names.insert((part.class, &part.name)), "{} is listed twice", part.name);
            assert!(!part.name.contains(is_deceptive_char) && !part.text.contains(is_deceptive_char), "{part:?}");
        }
    }
    if let Ok(page) = client.read_event_log(None).await {
        assert!(page.events.is_empty() && !page.has_more, "old entries raise nothing");
    }
    let Ok(page) = client.read_event_log(Some(&LogPosition::default())).await else { return };
    assert!(
        !page
            .events
            .iter()
            .any(|event| event.part.contains(is_deceptive_char) || event.text.contains(is_deceptive_char))
    );
    if !page.has_more
        && let Ok(next) = client.read_event_log(Some(&page.position)).await
    {
        assert_eq!(next.events, [], "an entry is delivered twice");
    }
}

fuzz_target!(|data: &[u8]| {
    let bmc = FuzzedBmc { tree: serde_json::from_slice(data).ok(), input: Bytes::copy_from_slice(data) };
    let client = RedfishClient::with_transport(Box::new(bmc), None);
    RUNTIME.with(|runtime| runtime.block_on(read_everything(&client)));
});
