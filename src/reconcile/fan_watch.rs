//! Keeps the answer to "would a failed fan be noticed?" current. Prometheus is asked in the background, because the
//! rules of a shared one take megabytes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use futures::future::BoxFuture;
use pitlane_decide::{WatchEvidence, judge_fan_watch};
use pitlane_model::api::hardware::collect_own_evidence;
use pitlane_model::fan_watch::{ClusterWatch, PrometheusAlerting, TrackedFanWatch};
use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::monitor::status::SharedNodeHardware;
use pitlane_model::observation::Observed;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::rules::{AlarmsSetup, Rules};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use crate::{Reconciler, TurnInputs, read_monitor_once};

/// The pause between two readings of Prometheus, in quiet turns. A reading is four calls.
const PAUSE_TURNS: u32 = 3;

type AlertingReading = Arc<Result<PrometheusAlerting, PortError>>;

pub(super) type LastAlerting = Option<(Time, AlertingReading)>;

/// An answer that was read for a request, with what Prometheus said.
pub struct FreshFanWatch {
    pub watch: ClusterWatch,
    pub members: ClusterSnapshot,
    pub alerting: Option<AlertingReading>,
}

impl Reconciler {
    pub(super) fn renew_alerting_if_due(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let pause = inputs.rules.limits.turn_quiet.0.saturating_mul(PAUSE_TURNS);
            let is_recent =
                matches!(*self.alerting.last(), Some((at, _)) if age_at(inputs.ports.clock.now(), at) < pause);
            if !is_recent || self.alerting.is_from_before_reload(&inputs) {
                self.renew_alerting(&inputs).await;
            }
        })
    }

    /// Wakes the loop if the reading has changed. Returns `None` if no alert of Prometheus could arrive.
    async fn renew_alerting(&self, inputs: &Arc<TurnInputs>) -> Option<AlertingReading> {
        let TurnInputs { ports, rules } = &**inputs;
        let at = ports.clock.now();
        let reading = match ports.sensors.as_ref().filter(|_| rules.should_read_prometheus_alerting()) {
            Some(sensors) => Some(Arc::new(sensors.read_fan_alerting().await)),
            None => None,
        };

        let previous = self.alerting.replace(reading.clone().map(|reading| (at, reading)), inputs);
        if Option::as_ref(&previous).map(|(_, last)| last) != reading.as_ref() {
            self.wake.notify_one();
        }
        reading
    }

    /// The answer for each member, for an observation. Only the service watches.
    pub(super) fn track_fan_watch(
        &self,
        rules: &Rules,
        state: &StoredState,
        observed: &Observed,
        previous: &Observed,
    ) -> BTreeMap<NodeName, TrackedFanWatch> {
        if self.command.is_some() {
            return BTreeMap::new();
        }
        let Some(members) = observed.pve.first.last_value() else {
            let mut kept = previous.fan_watch.clone();
            kept.values_mut().for_each(TrackedFanWatch::suspend);
            return kept;
        };

        let alerting = Option::clone(&self.alerting.last()).map(|(_, reading)| reading);
        let alertmanager_failure = match &observed.alarms {
            Seen::Unknown { why } if rules.alarms == AlarmsSetup::Polled => Some(why),
            _ => None,
        };
        let evidence = WatchEvidence {
            members,
            own: Some(&collect_own_evidence(observed, &rules.monitor)),
            prometheus: alerting.as_deref().map(Result::as_ref),
            alertmanager_failure,
        };

        let may_expect = members.quorate && state.stop_in_force().is_none();
        let track = |(node, watch): (NodeName, _)| {
            let is_expected = may_expect && members.is_online(&node) && state.is_reference_node(&node);
            let tracked = TrackedFanWatch::following(previous.fan_watch.get(&node), watch, is_expected, observed.at);
            (node, tracked)
        };
        judge_fan_watch(&evidence, rules).nodes.into_iter().map(track).collect()
    }

    /// Judges with what Prometheus and the monitor know at this moment. Alertmanager is not asked. An instance that runs
    /// no monitor reads the BMC of `node`.
    ///
    /// # Errors
    /// The cluster's members cannot be read.
    pub fn read_fan_watch<'a>(&'a self, node: Option<&'a NodeName>) -> BoxFuture<'a, Result<FreshFanWatch, PortError>> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let nobody = BTreeSet::new();
            let no_guests = BTreeSet::new();
            let (pve, alerting) = tokio::join!(
                inputs.ports.pve.observe_cluster(&nobody, &no_guests, &nobody),
                self.renew_alerting(&inputs)
            );
            let members = pve.first.last_value().cloned();
            let members = members.ok_or_else(|| PortError::Unreachable("the cluster cannot be read".into()))?;

            let episodes = self.snapshot.borrow().observed.episodes.clone();
            let mut observed = Observed { pve, episodes, ..Observed::empty_at(inputs.ports.clock.now()) };
            observed.hardware = match node.filter(|_| inputs.ports.lease.fencing_token().is_none()) {
                Some(node) => read_bmc_once(node, &members, &inputs).await,
                None => self.monitored_hardware(&inputs, &observed),
            };

            let evidence = WatchEvidence {
                members: &members,
                own: Some(&collect_own_evidence(&observed, &inputs.rules.monitor)),
                prometheus: alerting.as_deref().map(Result::as_ref),
                alertmanager_failure: None,
            };
            let watch = judge_fan_watch(&evidence, &inputs.rules);
            Ok(FreshFanWatch { watch, members, alerting })
        })
    }
}

async fn read_bmc_once(
    node: &NodeName,
    members: &ClusterSnapshot,
    TurnInputs { ports, rules }: &TurnInputs,
) -> BTreeMap<NodeName, SharedNodeHardware> {
    if !rules.monitor.is_source_enabled(node, MonitorSource::BmcSummary) {
        return BTreeMap::new();
    }

    let mut only_node = members.clone();
    only_node.nodes.retain(|member, _| member == node);
    let only_bmc = MonitorRules { proxmox: false, ..rules.monitor.clone() };
    read_monitor_once(ports.for_monitor(), &only_bmc, &only_node).await.hardware
}
