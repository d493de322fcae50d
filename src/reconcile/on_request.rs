//! Observes and assesses nodes on an operator's request. Nothing is stored or changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::Observed;
use pitlane_model::seen::PortError;
use pitlane_model::state::StoredState;
use pitlane_model::wait::Wait;

use super::{BackupLister, Ports, Reconciler, SharedLinks, TurnInputs, observe, survey};

/// Most calls for a verdict concern its own node, and the adapter limits the calls in flight for each node. The
/// overview asks for at most this many, so they share one reading of the members.
const NODES_AT_ONCE: usize = 12;

impl Reconciler {
    /// Assesses a drain of each node alone against `state`, which may come from another process's store.
    ///
    /// # Errors
    /// Fails if the store cannot be read, or if there is no policy by which to assess a node.
    pub fn assess_nodes_with_state<'a>(
        &'a self,
        nodes: &'a [NodeName],
        state: &'a StoredState,
    ) -> BoxFuture<'a, Result<Vec<VerdictWithPlan>, PortError>> {
        Box::pin(async move {
            let lister = &BackupLister::from_ports(&self.current_inputs().ports);
            let no_guests = &BTreeSet::new();
            let links = &Arc::default();
            let mut checks = Vec::new();
            for node in nodes {
                checks.push(async move {
                    self.prepare_verdict_of_command(node, lister).await;
                    let last_turn = Arc::clone(&self.snapshot.borrow());
                    let (observed, assessed) =
                        self.assess_node_once(node, no_guests, state, &last_turn.observed, links).await?;
                    Ok::<_, PortError>((is_refused_for_late_source(&assessed).then_some(observed), assessed))
                });
            }
            let results: Vec<_> = stream::iter(checks).buffered(NODES_AT_ONCE).collect().await;

            // The other nodes may have used up a node's time, so the second readings are made one by one. If one of them is
            // late even so, the cause is another.
            let mut verdicts = Vec::new();
            let mut is_source_silent = false;
            for result in results {
                let (late_reading, mut assessed) = result?;
                if let Some(observed) = late_reading.filter(|_| !is_source_silent) {
                    let node = assessed.verdict.node.clone();
                    (_, assessed) = self
                        .assess_node_once(&node, no_guests, state, &self.prepare_second_reading(observed), links)
                        .await?;
                    is_source_silent = is_refused_for_late_source(&assessed);
                }
                verdicts.push(assessed);
            }
            Ok(verdicts)
        })
    }

    /// Returns the verdict with the readings on which it rests. A late source is read once more.
    ///
    /// # Errors
    /// As for [`Self::assess_nodes_with_state`].
    pub fn observe_and_assess_node<'a>(
        &'a self,
        node: &'a NodeName,
        shut_down: &'a BTreeSet<GuestId>,
        state: &'a StoredState,
    ) -> BoxFuture<'a, Result<(Observed, VerdictWithPlan), PortError>> {
        Box::pin(async move {
            let last_turn = Arc::clone(&self.snapshot.borrow());
            let links = &self.current_inputs().ports.shared_links.clone().unwrap_or_default();
            let (observed, assessed) =
                self.assess_node_once(node, shut_down, state, &last_turn.observed, links).await?;
            if is_refused_for_late_source(&assessed) {
                return self
                    .assess_node_once(node, shut_down, state, &self.prepare_second_reading(observed), links)
                    .await;
            }
            Ok((observed, assessed))
        })
    }

    /// A late survey would be used again for a minute. And Ceph is asked sooner if an earlier view names the OSDs.
    fn prepare_second_reading(&self, mut first: Observed) -> Observed {
        first.surveys.retain(|_, survey| survey::is_survey_complete(survey));
        if first.ceph.last_value().is_none() {
            first.ceph = self.snapshot.borrow().observed.ceph.clone();
        }
        first
    }

    fn assess_node_once<'a>(
        &'a self,
        node: &'a NodeName,
        shut_down: &'a BTreeSet<GuestId>,
        state: &'a StoredState,
        previous: &'a Observed,
        links: &'a Arc<SharedLinks>,
    ) -> BoxFuture<'a, Result<(Observed, VerdictWithPlan), PortError>> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let TurnInputs { ports, rules } = &*inputs;
            let ports = &Ports { shared_links: Some(Arc::clone(links)), ..ports.for_reading() };
            let mut read_plan = pitlane_decide::plan_reads(state);
            read_plan.nodes.insert(node.clone());
            read_plan.surveys.insert(node.clone());
            // Send no API calls through the node that is being assessed. Avoid it instead of the node that the loop would
            // avoid, so that a three-node cluster still has two members to ask.
            if !state.cases.iter().any(|case| case.is_holding_node()) {
                read_plan.avoided_members = [node.clone()].into();
            }
            let mut observed = observe::observe_all(ports, rules, &read_plan, state, previous).await?;
            let mut more = pitlane_decide::guests_that_might_make_room(node, shut_down, state, &observed, rules);
            more.extend(pitlane_decide::guests_to_read_for_huge_pages(&observed, rules));
            // A new process learns only from its first observation that no other member can be asked.
            let has_found_no_other_member = previous.pve.first.last_value().is_none()
                && observed
                    .pve
                    .first
                    .last_value()
                    .is_some_and(|cluster| read_plan.avoided_members.contains(&cluster.member));
            if !more.is_empty() || has_found_no_other_member {
                read_plan.guests.extend(more);
                observed = observe::observe_all(ports, rules, &read_plan, state, &observed).await?;
            }
            self.readings.keep_readings_of_verdict(node, &observed);
            self.add_alerts_of_command(&mut observed);
            observed.hardware = self.monitored_hardware(&inputs, &observed);
            let assessed = pitlane_decide::verdict_and_plan_for_node(node, shut_down, state, &observed, rules)
                .map_err(|wait| PortError::NotConfigured(wait.to_string()))?;
            Ok((observed, assessed))
        })
    }
}

fn is_refused_for_late_source(assessed: &VerdictWithPlan) -> bool {
    assessed.verdict.blocking_reasons().iter().any(Wait::is_about_late_reading)
}
