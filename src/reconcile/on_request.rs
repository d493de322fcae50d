//! Observes and assesses nodes on an operator's request. Nothing is stored or changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::stream::{self, StreamExt as _};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observation::Observed;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;

use super::{BackupLister, Reconciler, TurnInputs, observe};

/// Most calls for a verdict concern its own node, and the adapter limits the calls in flight for each node.
const NODES_AT_ONCE: usize = 8;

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
            let mut checks = Vec::new();
            for node in nodes {
                checks.push(async move {
                    self.prepare_verdict_of_command(node, lister).await;
                    let result = self.observe_and_assess_node(node, no_guests, state).await;
                    result.map(|(observed, assessed)| (assessed, is_ceph_late(&observed)))
                });
            }
            let results: Vec<_> = stream::iter(checks).buffered(NODES_AT_ONCE).collect().await;

            let mut verdicts = Vec::new();
            for result in results {
                let (mut assessed, was_ceph_late) = result?;
                // Ceph's client runs few commands at a time, so the other nodes may have used up this one's time.
                if was_ceph_late && nodes.len() > 1 {
                    let node = assessed.verdict.node.clone();
                    (_, assessed) = self.observe_and_assess_node(&node, no_guests, state).await?;
                }
                verdicts.push(assessed);
            }
            Ok(verdicts)
        })
    }

    /// Returns the verdict with the readings on which it rests.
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
            let inputs = self.current_inputs();
            let TurnInputs { ports, rules } = &*inputs;
            let ports = &ports.for_reading();
            let mut read_plan = pitlane_decide::plan_reads(state);
            read_plan.nodes.insert(node.clone());
            read_plan.surveys.insert(node.clone());
            // Send no API calls through the node that is being assessed. Avoid it instead of the node that the loop would
            // avoid, so that a three-node cluster still has two members to ask.
            if !state.cases.iter().any(|case| case.is_holding_node()) {
                read_plan.avoided_members = [node.clone()].into();
            }
            let before = Arc::clone(&self.snapshot.borrow());
            let mut observed = observe::observe_all(ports, rules, &read_plan, state, &before.observed).await?;
            let mut more = pitlane_decide::guests_that_might_make_room(node, shut_down, state, &observed, rules);
            more.extend(pitlane_decide::guests_to_read_for_huge_pages(&observed, rules));
            // A new process learns only from its first observation that no other member can be asked.
            let has_found_no_other_member = before.observed.pve.first.last_value().is_none()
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

fn is_ceph_late(observed: &Observed) -> bool {
    is_late(&observed.ceph) || observed.ok_to_stop.values().chain(observed.may_stop.values()).any(is_late)
}

fn is_late<T>(reading: &Seen<T>) -> bool {
    matches!(reading, Seen::Unknown { why: PortError::TooSlow(_) })
}
