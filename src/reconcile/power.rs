//! Reads the power state of failed nodes, and sends the power commands of a committed decision.

use std::collections::BTreeMap;

use pitlane_decide::Cleared;
use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::recovery::{PowerCall, PowerCallOutcome, PowerCallReport, PowerReading};
use pitlane_model::rules::Rules;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;

use super::reader::{Reads, observe_one};
use super::{Ports, Reconciler, act};

pub(super) async fn read_power_states(
    ports: &Ports,
    rules: &Rules,
    state: &StoredState,
) -> BTreeMap<NodeName, Seen<PowerReading>> {
    let Some(bmc) = &ports.bmc else { return BTreeMap::new() };
    let mut reads = Reads::all_at_once();
    for (node, serial) in pitlane_decide::recovery::plan_power_reads(state, rules) {
        reads.add(node.clone(), observe_one("the BMC", bmc.observe_power(node, serial)));
    }
    reads.collect().await
}

impl Reconciler {
    /// Makes the calls, and keeps their outcomes for the next turn. A call is never repeated.
    pub(crate) async fn make_power_calls(&self, ports: &Ports, calls: &[Cleared<PowerCall>]) {
        for call in calls {
            let report = PowerCallReport { sent_at: call.sent_at, outcome: make_power_call(ports, call).await };
            self.power_reports.lock_ignoring_poison().insert(call.node.clone(), report);
        }
    }
}

async fn make_power_call(ports: &Ports, call: &PowerCall) -> PowerCallOutcome {
    let Some(bmc) = &ports.bmc else { return PowerCallOutcome::Rejected { why: "no BMC is configured".to_owned() } };
    let switch = async { Ok(bmc.switch_power(&call.node, &call.serial, call.to).await) };
    match act::run_if_allowed(ports, call.not_after, switch).await {
        Some(Ok(outcome)) => outcome,
        Some(Err(error)) => PowerCallOutcome::Doubtful { why: error.to_string() },
        None => PowerCallOutcome::Rejected {
            why: "pitlane was paused, delayed or replaced by another instance; nothing was sent".to_owned(),
        },
    }
}
