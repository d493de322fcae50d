//! Splits a delivery with alerts of several clusters. Each alert goes to its own cluster, or is refused and saved for
//! operators to inspect.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use futures::future::join_all;
use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_ports::{AlertInbox, Clock, IngestCounts};
use tokio::sync::Notify;

use super::directory::{NoCluster, SharedDirectory};

/// The destination for one cluster's alerts.
pub struct ClusterInbox {
    pub inbox: Arc<dyn AlertInbox>,
    /// Notified after something new is stored.
    pub wake: Arc<Notify>,
}

/// An inbox that distributes a fleet's alerts to the clusters' inboxes.
pub struct FleetInbox {
    pub clusters: BTreeMap<ClusterName, ClusterInbox>,
    pub directory: SharedDirectory,
    /// Stores the alerts that belong to no cluster, for operators to inspect.
    pub refused: Arc<dyn AlertInbox>,
    pub clock: Arc<dyn Clock>,
}

#[async_trait]
impl AlertInbox for FleetInbox {
    /// Each cluster's share is stored separately. If one fails, Alertmanager repeats the whole delivery, which is
    /// harmless for the alerts already stored.
    async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
        let mut parts: BTreeMap<&ClusterName, Vec<AlertEpisode>> = BTreeMap::new();
        let mut refused = Vec::new();
        let mut later = None;
        let directory = self.directory.current_directory();
        for episode in episodes {
            match directory.cluster_for_alert(&episode.labels) {
                Ok(cluster) if !self.clusters.contains_key(cluster) => {
                    later = Some(format!("cluster {cluster} is not served at the moment"));
                }
                Ok(cluster) => parts.entry(cluster).or_default().push(episode),
                Err(NoCluster::Refused(why)) => refused.push((episode.labels, why)),
                Err(NoCluster::Later(why)) => later = Some(why),
            }
        }
        let stored = parts.into_iter().map(|(cluster, part)| async move {
            let sink = &self.clusters[cluster];
            let answer = sink.inbox.ingest_alerts(part).await;
            if answer.as_ref().is_ok_and(|ingested| ingested.new + ingested.resolved > 0) {
                sink.wake.notify_one();
            }
            answer
        });
        let mut sum = IngestCounts::default();
        for answer in join_all(stored).await {
            let episodes = answer?;
            sum.new += episodes.new;
            sum.resolved += episodes.resolved;
            sum.known += episodes.known;
        }
        if let Some(why) = later {
            // This error makes Alertmanager repeat the whole delivery. Saving the refused alerts is left to that retry.
            return Err(PortError::Unreachable(why));
        }
        self.save_refused_alerts(&refused).await?;
        Ok(sum)
    }

    async fn save_unparsable_delivery(&self, body: &[u8], why: &str, at: Time) -> Result<(), PortError> {
        self.refused.save_unparsable_delivery(body, why, at).await
    }
}

impl FleetInbox {
    /// Saves all refused alerts of a body as one row.
    async fn save_refused_alerts(&self, labels_and_reasons: &[(Labels, String)]) -> Result<(), PortError> {
        let Some((_, first)) = labels_and_reasons.first() else { return Ok(()) };
        tracing::warn!(
            alerts = labels_and_reasons.len(),
            "{} alerts of a delivery lead to no cluster: {first}",
            labels_and_reasons.len()
        );
        let labels: Vec<&Labels> = labels_and_reasons.iter().map(|(labels, _)| labels).collect();
        let body = serde_json::to_vec(&labels).unwrap_or_default();
        let why = format!("{} alerts lead to no cluster; the first: {first}", labels_and_reasons.len());
        self.refused.save_unparsable_delivery(&body, &why, self.clock.now()).await
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Mutex;

    use pitlane_model::ids::Fingerprint;

    use super::*;
    use crate::alertmanager::directory::{ClusterDirectory, HasNode};

    #[derive(Default)]
    struct RecordingInbox {
        alerts: Mutex<Vec<Labels>>,
        refused: Mutex<Vec<String>>,
    }

    #[async_trait]
    impl AlertInbox for RecordingInbox {
        async fn ingest_alerts(&self, episodes: Vec<AlertEpisode>) -> Result<IngestCounts, PortError> {
            let new = episodes.len();
            self.alerts.lock().expect("whole").extend(episodes.into_iter().map(|episode| episode.labels));
            Ok(IngestCounts { new, ..IngestCounts::default() })
        }

        async fn save_unparsable_delivery(&self, _: &[u8], why: &str, _: Time) -> Result<(), PortError> {
            self.refused.lock().expect("whole").push(why.to_owned());
            Ok(())
        }
    }

    struct NoonClock;

    impl Clock for NoonClock {
        fn now(&self) -> Time {
            "2026-03-01T12:00:00Z".parse().expect("a time")
        }
    }

    fn episode_with_labels(labels: &[(&str, &str)]) -> AlertEpisode {
        let labels = labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        let at = NoonClock.now();
        AlertEpisode {
            fingerprint: Fingerprint::from("x"),
            labels,
            starts_at: at,
            received_at: at,
            ends_at: None,
            annotations: Default::default(),
        }
    }

    /// Builds an inbox for three clusters. Berlin has the nodes pve1 and pve7, and Paris has pve1. Oslo's nodes are
    /// known only if `oslo_observed` is true.
    fn fleet_cluster_and_refused_inboxes(
        oslo_observed: bool,
    ) -> (FleetInbox, BTreeMap<&'static str, Arc<RecordingInbox>>, Arc<RecordingInbox>) {
        let mut inboxes = BTreeMap::new();
        let mut has = BTreeMap::new();
        let sites: [(&str, &[&str], bool); 3] =
            [("berlin", &["pve1", "pve7"], true), ("paris", &["pve1"], true), ("oslo", &["web1"], oslo_observed)];
        let clusters = sites.map(|(name, nodes, oslo_observed)| {
            let inbox = Arc::new(RecordingInbox::default());
            inboxes.insert(name, inbox.clone());
            let nodes: Vec<String> = nodes.iter().map(|node| (*node).to_owned()).collect();
            let of_it: HasNode = Arc::new(move |labels: &Labels| {
                oslo_observed.then(|| labels.get("node").is_some_and(|node| nodes.iter().any(|known| known == node)))
            });
            has.insert(ClusterName::from(name), of_it);
            (ClusterName::from(name), ClusterInbox { inbox, wake: Arc::default() })
        });
        let refused = Arc::new(RecordingInbox::default());
        let directory = SharedDirectory::default();
        directory.replace_directory(ClusterDirectory { clusters: has, labels: vec!["cluster".to_owned()] });
        let sorter =
            FleetInbox { clusters: clusters.into(), directory, refused: refused.clone(), clock: Arc::new(NoonClock) };
        (sorter, inboxes, refused)
    }

    #[tokio::test]
    async fn each_alert_goes_to_its_own_cluster_and_nothing_is_guessed() {
        let (sorter, inboxes, refused) = fleet_cluster_and_refused_inboxes(true);
        let episodes = vec![
            episode_with_labels(&[("node", "pve7")]),
            episode_with_labels(&[("node", "pve1"), ("cluster", "paris")]),
            episode_with_labels(&[("node", "pve1")]),
            episode_with_labels(&[("node", "db4")]),
            episode_with_labels(&[("node", "pve7"), ("cluster", "rome")]),
        ];
        assert_eq!(sorter.ingest_alerts(episodes).await.map(|ingested| ingested.new), Ok(2));
        let count = |name: &str| inboxes[name].alerts.lock().expect("whole").len();
        assert_eq!((count("berlin"), count("paris"), count("oslo")), (1, 1, 0));
        let why = refused.refused.lock().expect("whole").join("\n");
        assert!(
            why.starts_with("3 alerts lead to no cluster; the first: berlin and paris each have such a node"),
            "{why}"
        );
    }

    #[tokio::test]
    async fn an_alert_that_may_belong_to_an_unobserved_cluster_is_retried_and_the_others_are_stored() {
        let (sorter, inboxes, refused) = fleet_cluster_and_refused_inboxes(false);
        let episodes = vec![
            episode_with_labels(&[("node", "web1")]),
            episode_with_labels(&[("node", "pve1"), ("cluster", "berlin")]),
            episode_with_labels(&[("node", "pve1"), ("cluster", "rome")]),
        ];
        let why = sorter.ingest_alerts(episodes).await.expect_err("not yet");
        assert!(why.to_string().contains("oslo"), "{why}");
        assert_eq!(inboxes["berlin"].alerts.lock().expect("whole").len(), 1);
        assert!(refused.refused.lock().expect("whole").is_empty(), "it comes again with the delivery");
    }
}
