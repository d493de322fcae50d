//! The journal as it is written, for programs that follow it: server-sent events.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Sse;
use axum::response::sse::{Event, KeepAlive};
use futures::Stream;
use futures::stream::unfold;
use pitlane_model::shown::{Shown, StoryLine};
use pitlane_ports::Archive;
use serde::Deserialize;
use tokio::sync::watch;

use super::Shared;
use super::error::Refusal;
use super::extract::Query;
use super::judgements::Judgements;

/// Entries that are read at once.
const PAGE: usize = 100;
/// Proxies close what is silent for a minute.
const SIGN_OF_LIFE: Duration = Duration::from_secs(15);

#[derive(Deserialize)]
pub struct From {
    /// Begins after this entry; without it with the next one that is written.
    after: Option<u64>,
}

struct Follower {
    archive: Arc<dyn Archive>,
    shown: watch::Receiver<Arc<Shown>>,
    /// Gone when the configuration was read again: whoever follows has to come in anew, with a token that still counts.
    surface: Weak<Judgements>,
    after: u64,
    read: VecDeque<StoryLine>,
}

pub async fn events(
    State(shared): State<Shared>,
    Query(from): Query<From>,
    headers: HeaderMap,
) -> Result<Sse<impl Stream<Item = Result<Event, Infallible>>>, Refusal> {
    // What a browser sends by itself when it comes again.
    let last = headers.get("last-event-id").and_then(|value| value.to_str().ok()?.parse().ok());
    let after = match last.or(from.after) {
        Some(after) => after,
        None => shared.archive.newest_entry().await?,
    };
    let follower = Follower {
        archive: shared.archive.clone(),
        shown: shared.shown.clone(),
        surface: Arc::downgrade(&shared.judgements),
        after,
        read: VecDeque::new(),
    };
    let events = unfold(follower, async |mut follower| {
        let line = follower.next().await?;
        let event = Event::default().id(line.seq.to_string()).event("journal").json_data(&line).ok()?;
        Some((Ok(event), follower))
    });
    Ok(Sse::new(events).keep_alive(KeepAlive::new().interval(SIGN_OF_LIFE)))
}

impl Follower {
    /// `None` ends the answer; whoever follows comes again, and misses nothing.
    async fn next(&mut self) -> Option<StoryLine> {
        loop {
            if let Some(line) = self.read.pop_front() {
                self.after = line.seq;
                return Some(line);
            }
            // Before the journal is read, so that no turn falls between the two.
            self.shown.mark_unchanged();
            let page = self.archive.journal(None, self.after, PAGE).await.ok()?;
            self.read.extend(page.into_iter().map(StoryLine::from));
            if self.read.is_empty() {
                self.shown.changed().await.ok()?;
                self.surface.upgrade()?;
            }
        }
    }
}
