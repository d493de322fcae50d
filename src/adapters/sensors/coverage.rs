//! Which parts of which nodes Prometheus can tell anything of: asked when a person checks the configuration.

use std::collections::{BTreeMap, BTreeSet};

use futures::{StreamExt, TryStreamExt, stream};
use pitlane_model::coverage::{Coverage, Gap};
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::Policy;
use pitlane_model::seen::Trouble;

use super::{Prometheus, SensorError, naming, template};

/// Questions at the same time.
const AT_ONCE: usize = 4;

/// What a query sees.
struct Seen {
    /// Machines with a sample of any part.
    nodes: BTreeSet<NodeName>,
    /// Targets that have samples, and those of them that name one of the nodes.
    targets: BTreeSet<String>,
    named: BTreeSet<String>,
}

impl Prometheus {
    /// Whether each policy has a sample of each node, by any of its queries. `otherwise`: a node's parts that somebody else
    /// tells.
    ///
    /// # Errors
    /// Prometheus cannot be asked.
    pub async fn coverage(
        &self,
        policies: &[Policy],
        nodes: &BTreeSet<NodeName>,
        otherwise: impl Fn(&Policy, &NodeName) -> bool,
    ) -> Result<Coverage, Trouble> {
        let asking = policies.iter().filter_map(|policy| Some((policy, policy.sensor.as_ref()?)));
        let asking: Vec<_> = asking.filter(|(_, sensor)| !sensor.promql.is_empty()).collect();
        // Several policies of one class ask the same.
        let queries: BTreeSet<&String> = asking.iter().flat_map(|(_, sensor)| &sensor.promql).collect();
        let seen = queries.into_iter().map(|query| async move {
            let seen = self.seen(query, nodes).await?;
            Ok::<_, SensorError>((query, seen))
        });
        // Collected first: the compiler cannot yet tell that a closure's future may be sent.
        let seen: Vec<_> = seen.collect();
        let seen: BTreeMap<&String, Seen> = stream::iter(seen).buffered(AT_ONCE).try_collect().await?;
        let mut coverage = Coverage { policies: asking.len(), nodes: nodes.len(), gaps: Vec::new() };
        for (policy, sensor) in asking {
            let of_policy = || sensor.promql.iter().filter_map(|query| seen.get(query));
            let told = |node: &&NodeName| of_policy().any(|seen| seen.nodes.contains(*node));
            let without = nodes.iter().filter(|node| !told(node) && !otherwise(policy, node));
            let without: BTreeSet<NodeName> = without.cloned().collect();
            let nameless = of_policy().flat_map(|seen| seen.targets.difference(&seen.named)).cloned();
            coverage.add(Gap {
                policies: [policy.name.to_string()].into(),
                nodes: without,
                nameless: nameless.collect(),
            });
        }
        Ok(coverage)
    }

    async fn seen(&self, query: &str, nodes: &BTreeSet<NodeName>) -> Result<Seen, SensorError> {
        let query = template::of_any_part(query);
        let mut seen = Seen { nodes: BTreeSet::new(), targets: BTreeSet::new(), named: BTreeSet::new() };
        if let Some(anybody) = naming::of_anybody(&query) {
            seen.targets = self.targets(&anybody).await?;
            if seen.targets.is_empty() {
                return Ok(seen);
            }
        }
        for node in nodes {
            let key = FaultKey { node: node.clone(), class: String::new(), component: String::new() };
            let mut targets = self.targets(&template::fill(&query, &key)?).await?;
            if let Some(otherwise) = self.naming.otherwise(&query, node).filter(|_| targets.is_empty()) {
                targets = self.targets(&template::fill(&otherwise, &key)?).await?;
            }
            if !targets.is_empty() {
                seen.nodes.insert(node.clone());
            }
            seen.named.extend(targets);
        }
        Ok(seen)
    }

    /// The targets of the samples; an empty name for one that bears none.
    async fn targets(&self, promql: &str) -> Result<BTreeSet<String>, SensorError> {
        match self.ask(promql).await {
            Ok(samples) => Ok(samples
                .into_iter()
                .map(|mut sample| sample.metric.remove("instance").unwrap_or_default())
                .collect()),
            Err(SensorError::NoSample) => Ok(BTreeSet::new()),
            Err(why) => Err(why),
        }
    }
}
