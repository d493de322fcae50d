//! Does the configured receiver exist? Alertmanager answers a query for an unknown receiver with an empty list, which looks as if
//! nothing fires.

use pitlane_model::plain::plain;
use pitlane_model::words::list;
use reqwest::StatusCode;
use serde::Deserialize;

use super::calls::ApiCall;
use super::error::PollError;
use super::poll::{Alertmanagers, Member};

/// A large installation has hundreds of receivers.
const NAMES_SHOWN: usize = 8;

#[derive(Deserialize)]
struct ListedReceiver {
    name: String,
}

impl Alertmanagers {
    /// # Errors
    /// The member lists its receivers, and ours is not among them.
    pub(super) async fn check_receiver(&self, member: &Member) -> Result<(), PollError> {
        let Some(wanted) = &self.receiver else { return Ok(()) };
        // A proxy may let only the alerts through. Every Alertmanager has at least one receiver.
        let names = tokio::time::timeout(self.client.deadline / 3, self.receiver_names(member)).await;
        let mut names = names.ok().flatten().unwrap_or_default();
        if names.is_empty() || names.contains(wanted) {
            return Ok(());
        }
        names.truncate(1_000);
        names.sort_by_cached_key(|name| strsim::levenshtein(&plain(name), wanted));
        let known = list(names.iter().take(NAMES_SHOWN).map(|name| plain(name)));
        Err(PollError::NoReceiver { wanted: wanted.clone(), known })
    }

    async fn receiver_names(&self, member: &Member) -> Option<Vec<String>> {
        let request = self.client.request(ApiCall::Receivers.method(), ApiCall::Receivers.url(&member.api)?);
        let answer =
            self.client.send(request).await.ok().filter(|answer| answer.status() == StatusCode::OK)?;
        let receivers: Vec<ListedReceiver> = serde_json::from_slice(answer.body()).ok()?;
        Some(receivers.into_iter().map(|receiver| receiver.name).collect())
    }
}
