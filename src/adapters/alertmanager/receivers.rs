//! Checks that the configured receiver exists. Alertmanager answers a query for an unknown receiver with an empty list,
//! which looks as if nothing fires.

use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_list;
use reqwest::StatusCode;
use serde::Deserialize;

use super::calls::AlertmanagerCall;
use super::error::PollError;
use super::poll::{AlertmanagerInstance, Alertmanagers};

/// The most receiver names in an error message. A large installation has hundreds.
const NAMES_SHOWN: usize = 8;

#[derive(Deserialize)]
struct ListedReceiver {
    name: String,
}

impl Alertmanagers {
    /// # Errors
    /// The instance lists its receivers, and the configured one is not among them.
    pub(super) async fn fail_if_receiver_is_unknown(&self, instance: &AlertmanagerInstance) -> Result<(), PollError> {
        let Some(wanted) = &self.receiver else { return Ok(()) };
        // An empty list means that the receivers could not be read, since every Alertmanager has at least one. For
        // example, a proxy may allow only the path for alerts.
        let names = tokio::time::timeout(self.client.deadline / 3, self.fetch_receiver_names(instance)).await;
        let mut names = names.ok().flatten().unwrap_or_default();
        if names.is_empty() || names.contains(wanted) {
            return Ok(());
        }
        names.truncate(1_000);
        names.sort_by_cached_key(|name| strsim::levenshtein(&sanitize_name(name), wanted));
        let known = format_list(names.iter().take(NAMES_SHOWN).map(|name| sanitize_name(name)));
        Err(PollError::NoReceiver { wanted: wanted.clone(), known })
    }

    async fn fetch_receiver_names(&self, instance: &AlertmanagerInstance) -> Option<Vec<String>> {
        let request = self.client.build_request(
            AlertmanagerCall::Receivers.http_method(),
            AlertmanagerCall::Receivers.request_url(&instance.api_url)?,
        );
        let answer = self.client.send(request).await.ok().filter(|answer| answer.status() == StatusCode::OK)?;
        let receivers: Vec<ListedReceiver> = serde_json::from_slice(answer.body()).ok()?;
        Some(receivers.into_iter().map(|receiver| receiver.name).collect())
    }
}
