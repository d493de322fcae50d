//! Polls Alertmanager and stores the result before the alerts are loaded, so that a decision sees one consistent state.
//!
//! An alert's absence from a single poll is not enough to end it. Neither is its absence from only some of the
//! Alertmanager instances. Alerts of the built-in monitor and of the plain webhook are never in its list, so a poll
//! leaves them alone.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::time::Duration;

use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::{AlertEpisode, AlertEpisodes, EpisodeKey, ListedAlert, firings};
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::observation::Observed;
use pitlane_model::observed::AlarmsView;
use pitlane_model::rules::Rules;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::{Time, age_at};
use tracing::{info, warn};

use super::Ports;
use super::reader::observe_one;

/// The minimum time between polls. Listing a hundred thousand alerts costs Alertmanager eight seconds, which is too
/// much to repeat every ten seconds.
const POLL_INTERVAL_MIN: Duration = Duration::from_secs(30);

/// Returns Alertmanager's current list, and the stored alert history that a decision needs, synchronized with that
/// list.
///
/// # Errors
/// Fails if the store cannot be read or written.
pub(crate) async fn read_alerts(
    ports: &Ports,
    rules: &Rules,
    previous: &Observed,
    since: Time,
) -> Result<(Seen<AlarmsView>, AlertEpisodes), PortError> {
    let polled = poll_alerts_if_due(ports, previous).await;
    let mut episodes = ports.store.load_alert_episodes(since).await?;
    if ports.alarms.is_none() && ports.lease.fencing_token().is_some() {
        episodes = end_superseded_episodes(ports, episodes, since).await?;
    }

    let PollResult::Fresh { view, at } = polled else {
        return Ok((polled.into_view(), episodes));
    };
    // Alerts that match no policy are ignored, and so is their absence.
    let wanted = |labels: &Labels| {
        AlertOrigin::of_labels(labels) == AlertOrigin::Alertmanager
            && rules.policies.iter().any(|policy| policy.matches_alert(labels))
    };
    let firing: BTreeSet<EpisodeKey> =
        episodes.iter().filter(|e| e.is_firing() && wanted(&e.labels)).map(AlertEpisode::key).collect();
    let window = rules.policies.iter().map(|policy| policy.confirm.within.0).max().unwrap_or_default();
    let mut view = view.merged_with_previous_poll(previous.alarms.last_value(), &firing, at, window);
    view.listed.retain(|listed| wanted(&listed.episode.labels));
    let gone = view.vanished_episodes();
    let news = newly_firing_alerts(&view.listed, &episodes);
    // An instance without the lease writes nothing, because the leader polls for itself.
    if gone.is_empty() && news.is_empty() || ports.lease.fencing_token().is_none() {
        return Ok((Seen::known(view, at), episodes));
    }
    let ingested = ports.store.sync_active_alerts(news, gone, at).await?;
    info!(
        fire = ingested.new,
        ended = ingested.resolved,
        "Alertmanager lists {} alerts that nobody delivered, and no longer lists {}",
        ingested.new,
        ingested.resolved
    );
    Ok((Seen::known(view, at), ports.store.load_alert_episodes(since).await?))
}

/// Without an Alertmanager to poll, only a later episode of the same alert shows that an earlier one has ended. Returns the
/// episodes as they are stored afterwards.
async fn end_superseded_episodes(
    ports: &Ports,
    episodes: AlertEpisodes,
    since: Time,
) -> Result<AlertEpisodes, PortError> {
    let superseded = firings::superseded_episodes_with_successor_start(&episodes);
    if superseded.is_empty() {
        return Ok(episodes);
    }

    for (old, next) in superseded {
        ports.store.sync_active_alerts(Vec::new(), vec![old], next).await?;
    }
    ports.store.load_alert_episodes(since).await
}

/// The listed alerts that are not stored as firing.
fn newly_firing_alerts(listed: &[ListedAlert], episodes: &[AlertEpisode]) -> Vec<ListedAlert> {
    let known: BTreeMap<EpisodeKey, &AlertEpisode> = episodes.iter().map(|e| (e.key(), e)).collect();
    let new = |listed: &&ListedAlert| {
        known.get(&listed.episode.key()).is_none_or(|episode| !episode.is_firing() && episode.is_reopened_by(listed))
    };
    listed.iter().filter(new).cloned().collect()
}

enum PollResult {
    Fresh { view: AlarmsView, at: Time },
    NotFresh(Seen<AlarmsView>),
}

impl PollResult {
    fn into_view(self) -> Seen<AlarmsView> {
        match self {
            Self::NotFresh(seen) => seen,
            Self::Fresh { view, at } => Seen::known(view, at),
        }
    }
}

async fn poll_alerts_if_due(ports: &Ports, previous: &Observed) -> PollResult {
    let Some(alarms) = &ports.alarms else {
        let why = "no Alertmanager is configured; write alertmanager: {urls: …}".to_owned();
        return PollResult::NotFresh(PortError::NotConfigured(why).into());
    };
    let missed = ports.alerts_missed.swap(false, Ordering::SeqCst);
    let young = previous.alarms.observed_at().is_some_and(|at| age_at(ports.clock.now(), at) < POLL_INTERVAL_MIN);
    if young && !missed {
        return PollResult::NotFresh(previous.alarms.clone());
    }
    match observe_one("Alertmanager", alarms.poll_alerts()).await {
        Seen::Known { value, at } => {
            log_alertmanager_availability_change(&value, previous);
            PollResult::Fresh { view: value, at }
        }
        unseen => {
            if missed {
                // The missed alerts are still unread, so the next turn must poll again.
                ports.alerts_missed.store(true, Ordering::SeqCst);
            }
            PollResult::NotFresh(unseen)
        }
    }
}

/// Logs when an Alertmanager stops answering polls, and when all answer again. While one is silent, an alert that is
/// missing from a poll is not treated as ended.
fn log_alertmanager_availability_change(current: &AlarmsView, before: &Observed) {
    let was = before.alarms.last_value().is_none_or(|before| before.whole);
    if was && !current.whole {
        warn!(
            "not every Alertmanager answered ({}): absent alerts do not count as resolved",
            current.silent.join("; ")
        );
    } else if !was && current.whole {
        info!("every Alertmanager answers again");
    }
}
