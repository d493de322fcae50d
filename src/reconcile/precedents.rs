//! Reads what the other clusters of a fleet have stored about their packages, for the rounds that wait for them. Only
//! the store is read, so it does not matter which instance leads the other cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use pitlane_model::ids::ClusterName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observation::Observed;
use pitlane_model::patches::{ClusterPatchState, NodePackages};
use pitlane_model::record::RecordFilter;
use pitlane_model::rounds::{PrecedentEvidence, Round};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use pitlane_ports::RecordPort;

use crate::reader::{SOURCE_TIMEOUT, TimeLimit};

/// The records of each cluster that this process serves. Clones share their content.
#[derive(Clone, Default)]
pub struct FleetRecords(Arc<Mutex<BTreeMap<ClusterName, Arc<dyn RecordPort>>>>);

impl FleetRecords {
    pub fn add_cluster(&self, cluster: ClusterName, records: Arc<dyn RecordPort>) {
        self.0.lock_ignoring_poison().insert(cluster, records);
    }

    /// Reads the clusters for which these round files wait.
    pub(crate) async fn read_precedents(
        &self,
        files: Vec<&RoundFile>,
        previous: &Observed,
        now: Time,
    ) -> BTreeMap<ClusterName, Seen<PrecedentEvidence>> {
        let clusters: BTreeSet<&ClusterName> =
            files.into_iter().filter_map(|file| file.after.as_ref()).map(|after| &after.cluster).collect();
        let limit = TimeLimit::for_all_calls(SOURCE_TIMEOUT);
        let mut all = BTreeMap::new();
        for cluster in clusters {
            let known = previous.precedents.get(cluster).and_then(Seen::last_value);
            let answer = limit.wait_for("the store", Box::pin(self.read_evidence(cluster, known))).await.flatten();
            all.insert(cluster.clone(), answer.map_or_else(Seen::from, |evidence| Seen::known(evidence, now)));
        }
        all
    }

    async fn read_evidence(
        &self,
        cluster: &ClusterName,
        known: Option<&PrecedentEvidence>,
    ) -> Result<PrecedentEvidence, PortError> {
        let records = self.0.lock_ignoring_poison().get(cluster).cloned();
        let records = records
            .ok_or_else(|| PortError::NotConfigured(format!("this service does not manage cluster {cluster}")))?;
        let summary: ClusterPatchState = records.read_records(RecordFilter::All).await?.pop().unwrap_or_default();
        // The packages are large, and are stored only together with a changed summary.
        let packages = match known.filter(|known| known.summary == summary) {
            Some(known) => known.packages.clone(),
            None => {
                let all: Vec<NodePackages> = records.read_records(RecordFilter::All).await?;
                Arc::new(all.into_iter().map(|packages| (packages.node.clone(), packages)).collect())
            }
        };
        let rounds: Vec<Round> = records.read_records(RecordFilter::Pending).await?;
        let halted = rounds.iter().filter(|round| round.status.is_halted());
        let halted = halted.filter_map(|round| Some((round.name().to_owned(), round.plan_in_use()?.packages.clone())));
        Ok(PrecedentEvidence { summary, packages, halted_rounds: halted.collect() })
    }
}
