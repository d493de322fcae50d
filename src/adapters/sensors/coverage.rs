//! Finds out which parts of which nodes Prometheus has samples for. Used when an operator checks the configuration.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt, stream};
use pitlane_model::api::coverage::{CoverageGap, SensorCoverage};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::Policy;
use pitlane_model::seen::PortError;

use super::{PrometheusClient, SensorError, node_matching, template};

const CONCURRENT_QUERIES: usize = 4;

/// The nodes and scrape targets for which one query returns samples.
struct QueryCoverage {
    /// The nodes that have a sample of any part.
    nodes: BTreeSet<NodeName>,
    /// All scrape targets that have samples. `targets_with_node` is the subset that matches one of the nodes.
    targets: BTreeSet<String>,
    targets_with_node: BTreeSet<String>,
}

impl PrometheusClient {
    /// Checks that, for each policy, at least one of its queries returns a sample for each node. `has_other_source`
    /// exempts a node whose parts are read from another source.
    ///
    /// # Errors
    /// A query to Prometheus failed.
    pub async fn measure_sensor_coverage(
        &self,
        policies: &[Policy],
        nodes: &BTreeSet<NodeName>,
        has_other_source: impl Fn(&Policy, &NodeName) -> bool,
    ) -> Result<SensorCoverage, PortError> {
        let with_queries = policies.iter().filter_map(|policy| Some((policy, policy.sensor.as_ref()?)));
        let with_queries: Vec<_> = with_queries.filter(|(_, sensor)| !sensor.promql.is_empty()).collect();
        // Several policies of one class share queries; run each query once.
        let queries: BTreeSet<&String> = with_queries.iter().flat_map(|(_, sensor)| &sensor.promql).collect();
        let seen = queries.into_iter().map(|query| async move {
            let seen = self.fetch_query_coverage(query, nodes).await?;
            Ok::<_, SensorError>((query, seen))
        });
        // Collect the futures first: the compiler cannot prove that a future returned by a closure is `Send`.
        let seen: Vec<_> = seen.collect();
        let seen: BTreeMap<&String, QueryCoverage> =
            stream::iter(seen).buffered(CONCURRENT_QUERIES).try_collect().await?;
        let mut coverage = SensorCoverage { policies: with_queries.len(), nodes: nodes.len(), gaps: Vec::new() };
        for (policy, sensor) in with_queries {
            let of_policy = || sensor.promql.iter().filter_map(|query| seen.get(query));
            let has_sample = |node: &&NodeName| of_policy().any(|seen| seen.nodes.contains(*node));
            let without = nodes.iter().filter(|node| !has_sample(node) && !has_other_source(policy, node));
            let without: BTreeSet<NodeName> = without.cloned().collect();
            let nameless = of_policy().flat_map(|seen| seen.targets.difference(&seen.targets_with_node)).cloned();
            coverage.add_gap(CoverageGap {
                policies: [policy.name.to_string()].into(),
                nodes: without,
                unmapped_targets: nameless.collect(),
            });
        }
        Ok(coverage)
    }

    async fn fetch_query_coverage(
        &self,
        query: &str,
        nodes: &BTreeSet<NodeName>,
    ) -> Result<QueryCoverage, SensorError> {
        let query = template::query_for_all_parts(query);
        let mut seen =
            QueryCoverage { nodes: BTreeSet::new(), targets: BTreeSet::new(), targets_with_node: BTreeSet::new() };
        if let Some(anybody) = node_matching::query_for_all_targets(&query) {
            seen.targets = self.fetch_scrape_targets(&anybody).await?;
            if seen.targets.is_empty() {
                return Ok(seen);
            }
        }
        for node in nodes {
            let key = FaultKey { node: node.clone(), class: String::new(), component: String::new() };
            let mut targets = self.fetch_scrape_targets(&template::fill_placeholders(&query, &key)?).await?;
            if let Some(has_other_source) =
                self.naming.query_by_alternative_node_labels(&query, node).filter(|_| targets.is_empty())
            {
                targets = self.fetch_scrape_targets(&template::fill_placeholders(&has_other_source, &key)?).await?;
            }
            if !targets.is_empty() {
                seen.nodes.insert(node.clone());
            }
            seen.targets_with_node.extend(targets);
        }
        Ok(seen)
    }

    /// Returns the `instance` labels of the query's samples, with an empty string for a sample that has none.
    async fn fetch_scrape_targets(&self, promql: &str) -> Result<BTreeSet<String>, SensorError> {
        match self.fetch_samples(promql).await {
            Ok(samples) => {
                Ok(samples.into_iter().map(|mut sample| sample.metric.remove("instance").unwrap_or_default()).collect())
            }
            Err(SensorError::NoSample) => Ok(BTreeSet::new()),
            Err(why) => Err(why),
        }
    }
}
