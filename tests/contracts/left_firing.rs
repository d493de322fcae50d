//! Tests episodes that an older version left firing in the store, when no Alertmanager is polled that could end them.

use std::time::Duration;

use pitlane::model::alert::{AlertEpisode, ListedAlert};
use pitlane::model::time::{Time, time_after};
use pitlane::ports::{Clock, StorePort};
use pitlane::sim::SimCluster;

use crate::contracts::failed_migrations::HttpLoopFixture;

#[tokio::test]
async fn a_newer_episode_ends_an_older_one_that_was_left_firing() {
    let lab = HttpLoopFixture::start_for(SimCluster::builder(3).build()).await;
    let fires = |minute: u64| {
        let start = time_after(lab.ports.now(), Duration::from_secs(minute * 60));
        let labels = Default::default();
        AlertEpisode {
            fingerprint: "fan".into(),
            labels,
            starts_at: start,
            received_at: start,
            ends_at: None,
            annotations: Default::default(),
        }
    };
    // Only a poll can leave both episodes firing, so a poll stands in for the older version here.
    lab.store.ingest_alerts(vec![fires(5)]).await.expect("stored");
    let listed = ListedAlert { episode: fires(0), updated_at: lab.ports.now(), suppressed: false };
    lab.store.sync_active_alerts(vec![listed], Vec::new(), lab.ports.now()).await.expect("stored");
    let ends = async || -> Vec<Option<Time>> {
        let all = lab.store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("read");
        all.iter().map(|episode| episode.ends_at).collect()
    };
    assert_eq!(ends().await, [None, None]);
    lab.reconciler.run_turn().await.expect("a turn");
    assert_eq!(ends().await, [Some(fires(5).starts_at), None]);
}
