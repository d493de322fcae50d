//! Decides which cluster of a fleet an alert belongs to. That is needed for deliveries with alerts of several clusters,
//! and for polls of a shared Alertmanager.
//!
//! The cluster is identified by a label that names it, or by the alert's node if only one cluster has such a node. It
//! is never guessed, because names such as pve1 occur in most clusters.

use std::collections::BTreeMap;
use std::sync::{Arc, RwLock};

use async_trait::async_trait;
use pitlane_model::alert::matcher::Labels;
use pitlane_model::alert::silence::{DesiredSilence, SilencesView};
use pitlane_model::ids::ClusterName;
use pitlane_model::locks::RwLockExt;
use pitlane_model::observed::AlarmsView;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;
use pitlane_ports::{AlarmPort, SilenceSelector};

/// Returns whether a cluster has the node that the labels name, or `None` if its members are not known yet.
pub type HasNode = Arc<dyn Fn(&Labels) -> Option<bool> + Send + Sync>;

/// The clusters, and how their alerts are told apart.
#[derive(Clone, Default)]
pub struct ClusterDirectory {
    pub clusters: BTreeMap<ClusterName, HasNode>,
    /// The names of the alert labels that may hold a cluster's name. The first one that an alert has is used.
    pub labels: Vec<String>,
}

/// Why an alert cannot be assigned to a cluster, as a message for operators.
#[derive(Debug, PartialEq, Eq)]
pub enum NoCluster {
    /// The alert matches no cluster, or more than one.
    Refused(String),
    /// The alert may belong to a cluster whose members are not known yet.
    Later(String),
}

impl ClusterDirectory {
    /// Returns the name and value of the first cluster label that the alert has.
    fn cluster_label_name_and_value<'a>(&self, labels: &'a Labels) -> Option<(&str, &'a str)> {
        self.labels.iter().find_map(|label| Some((label.as_str(), labels.get(label)?)))
    }

    /// Returns the cluster that the alert belongs to.
    ///
    /// # Errors
    /// The alert does not identify exactly one cluster.
    pub fn cluster_for_alert(&self, labels: &Labels) -> Result<&ClusterName, NoCluster> {
        if let Some((label, named)) = self.cluster_label_name_and_value(labels) {
            let known = self.clusters.keys().find(|name| name.as_str() == named);
            return known.ok_or_else(|| {
                NoCluster::Refused(format!(
                    "label {label} is {named:?}, and there is no such cluster; there are {}",
                    format_list(self.clusters.keys())
                ))
            });
        }
        let answers: Vec<_> = self.clusters.iter().map(|(name, has)| (name, has(labels))).collect();
        let those = |expected: Option<bool>| -> Vec<&ClusterName> {
            answers.iter().filter(|(_, has)| *has == expected).map(|(name, _)| *name).collect()
        };
        let has = those(Some(true));
        let unseen = those(None);
        let label = self.labels.first().map_or("cluster", String::as_str);
        match (has.as_slice(), unseen.is_empty()) {
            ([one], true) => Ok(one),
            ([], true) => Err(NoCluster::Refused(format!(
                "no cluster has the node that it names; give the alert a label {label} with one of {}",
                format_list(self.clusters.keys())
            ))),
            (_, true) => Err(NoCluster::Refused(format!(
                "{} each have such a node; give the alert a label {label} with the one that is meant",
                format_list(has)
            ))),
            (_, false) => Err(NoCluster::Later(format!(
                "it has no label {label}, and the nodes of {} are not known yet",
                format_list(unseen)
            ))),
        }
    }

    /// Whether the alert belongs to `own_cluster` and to no other.
    ///
    /// # Errors
    /// The alert may belong to a cluster whose members are not known yet.
    fn is_alert_for_cluster(&self, own_cluster: &ClusterName, labels: &Labels) -> Result<bool, String> {
        if self.cluster_label_name_and_value(labels).is_none()
            && self.clusters.get(own_cluster).is_some_and(|has| has(labels) == Some(false))
        {
            return Ok(false);
        }
        match self.cluster_for_alert(labels) {
            Ok(cluster) => Ok(cluster == own_cluster),
            Err(NoCluster::Refused(_)) => Ok(false),
            Err(NoCluster::Later(why)) => Err(why),
        }
    }
}

/// A cluster directory that is replaced when the configuration is reloaded.
#[derive(Clone, Default)]
pub struct SharedDirectory(Arc<RwLock<Arc<ClusterDirectory>>>);

impl SharedDirectory {
    pub fn replace_directory(&self, directory: ClusterDirectory) {
        *self.0.write_ignoring_poison() = Arc::new(directory);
    }

    /// # Errors
    /// Says why an alert with these labels would not be given to `own_cluster`.
    pub fn ensure_alert_reaches(&self, own_cluster: &ClusterName, labels: &Labels) -> Result<(), String> {
        match self.current_directory().cluster_for_alert(labels) {
            Ok(cluster) if cluster == own_cluster => Ok(()),
            Ok(cluster) => Err(format!("it would be given to the cluster {cluster}")),
            Err(NoCluster::Refused(why) | NoCluster::Later(why)) => Err(why),
        }
    }

    pub(crate) fn current_directory(&self) -> Arc<ClusterDirectory> {
        self.0.read_ignoring_poison().clone()
    }
}

/// Wraps an Alertmanager so that it lists only the alerts of one cluster.
pub struct ClusterAlarms {
    pub cluster: ClusterName,
    pub unfiltered: Arc<dyn AlarmPort>,
    pub directory: SharedDirectory,
}

#[async_trait]
impl AlarmPort for ClusterAlarms {
    async fn poll_alerts(&self) -> Seen<AlarmsView> {
        let (mut view, at) = match self.unfiltered.poll_alerts().await {
            Seen::Known { value, at } => (value, at),
            unknown => return unknown,
        };
        let directory = self.directory.current_directory();
        let mut unsure = None;
        view.listed.retain(|alert| match directory.is_alert_for_cluster(&self.cluster, &alert.episode.labels) {
            Ok(own) => own,
            Err(why) => {
                unsure.get_or_insert(why);
                false
            }
        });
        match unsure {
            None => Seen::Known { value: view, at },
            Some(why) => Seen::Unknown {
                why: PortError::Unreachable(format!("Alertmanager lists an alert that may mean this cluster: {why}")),
            },
        }
    }

    async fn list_silences(&self) -> Seen<SilencesView> {
        self.unfiltered.list_silences().await
    }

    async fn set_silence(&self, silence: &DesiredSilence, until: Time) -> Result<(), PortError> {
        self.unfiltered.set_silence(silence, until).await
    }

    async fn end_silence(&self, which: &SilenceSelector) -> Result<(), PortError> {
        self.unfiltered.end_silence(which).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory_with_three_clusters(is_oslo_observed: bool) -> ClusterDirectory {
        let has = |nodes: &'static [&str], seen: bool| -> HasNode {
            Arc::new(move |labels| seen.then(|| labels.get("node").is_some_and(|node| nodes.contains(&node))))
        };
        let clusters = [
            ("berlin", has(&["pve1", "pve7"], true)),
            ("paris", has(&["pve1"], true)),
            ("oslo", has(&["web1"], is_oslo_observed)),
        ];
        let clusters = clusters.map(|(name, has)| (ClusterName::from(name), has)).into();
        ClusterDirectory { clusters, labels: vec!["cluster".into()] }
    }

    fn labels_from_pairs(pairs: &[(&str, &str)]) -> Labels {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn a_poll_keeps_only_alerts_that_certainly_belong_to_its_cluster() {
        let means = |cluster: &str, all: &[(&str, &str)]| {
            directory_with_three_clusters(true)
                .is_alert_for_cluster(&ClusterName::from(cluster), &labels_from_pairs(all))
        };
        assert_eq!(means("berlin", &[("node", "pve1"), ("cluster", "berlin")]), Ok(true));
        assert_eq!(means("paris", &[("node", "pve1"), ("cluster", "berlin")]), Ok(false));
        assert_eq!(means("berlin", &[("node", "pve7")]), Ok(true));
        assert_eq!(means("berlin", &[("node", "pve1")]), Ok(false), "paris has one, too");
        assert_eq!(means("oslo", &[("alertname", "Watchdog")]), Ok(false));
    }

    #[test]
    fn an_unobserved_cluster_leaves_only_the_alerts_undecided_that_may_be_its_own() {
        let means = |all: &[(&str, &str)]| {
            directory_with_three_clusters(false)
                .is_alert_for_cluster(&ClusterName::from("berlin"), &labels_from_pairs(all))
        };
        assert!(means(&[("node", "pve7")]).is_err_and(|why| why.contains("oslo")));
        assert_eq!(means(&[("node", "pve7"), ("cluster", "berlin")]), Ok(true));
        assert_eq!(means(&[("alertname", "Watchdog")]), Ok(false));
    }
}
