//! A node that answers by any way is not off, whatever a person, a BMC or HA's watchdog says.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observation::Observed;
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{GuestTakeover, Outage, RecoveryRequest, SignsOfLife};
use pitlane_model::request::RequestKind;
use pitlane_model::state::StoredState;
use pitlane_model::time::{Time, age_at};

use crate::rules::node_off::{ensure_node_is_silent, name_of_source_proving_power_off, verified_power_state_or_reason};
use crate::view::{DecisionView, LastReading};

/// A node that is cut off answers until its watchdog resets it, which takes up to 70 s. A probe adds a few seconds.
const WATCHDOG_DEADLINE: Duration = Duration::from_secs(80);
/// How often a node is asked once no guest waits. Asking a dead node delays the turn.
const ROUTINE_PROBE_SECS: i64 = 60;
/// Covers the previous observation, during which a new interval may have begun.
const OBSERVATION_SECS: i64 = 5;

/// Returns the nodes to ask for a sign of life: all for which the next turn may rely on their being off, and
/// at intervals those from which guests were taken.
pub fn plan_node_probes<'a>(state: &'a StoredState, previous: &Observed, now: Time) -> BTreeSet<&'a NodeName> {
    let mut nodes = BTreeSet::new();

    // The next turn may rely on these nodes being off.
    let had_quorum = previous.pve.first.last_known("more nodes are probed").is_some_and(|cluster| cluster.quorate);
    // A request can reopen the recovery of a guest.
    let has_request = state.requests.iter().any(|request| matches!(request.ask, RequestKind::Recovery(_)));
    for outage in &state.outages {
        let may_be_off = outage.is_node_offline() || (outage.is_cause_present() && outage.power_order.is_some());
        let has_open_guest = outage.lines.iter().any(|restore| restore.progress.is_open());
        if may_be_off && (has_open_guest || has_request || !had_quorum) {
            nodes.insert(&outage.node);
        }
    }

    // An operator is confirming that these nodes are off.
    for request in &state.requests {
        if let RequestKind::Recovery(RecoveryRequest::Off { node, .. }) = &request.ask {
            nodes.insert(node);
        }
    }

    // Guests were taken from these nodes.
    let previous_interval = (previous.at.as_second() - OBSERVATION_SECS) / ROUTINE_PROBE_SECS;
    let is_routine_probe_due = now.as_second() / ROUTINE_PROBE_SECS != previous_interval;
    for takeover in &state.takeovers {
        let is_offline = state.outages.iter().any(|outage| outage.node == takeover.node && outage.is_node_offline());
        if is_offline
            && (is_routine_probe_due || has_guest_in_recovery(takeover, state) || takeover.signs.may_run_guests())
        {
            nodes.insert(&takeover.node);
        }
    }

    nodes
}

fn has_guest_in_recovery(takeover: &GuestTakeover, state: &StoredState) -> bool {
    let mut restores = state.outages.iter().flat_map(|outage| &outage.lines);
    restores.any(|restore| restore.progress.is_open() && takeover.guests.contains(&restore.recovery_info.guest))
}

/// Adds this turn's answer and evidence to what is known about an offline node from which guests were taken.
pub(super) fn updated_signs_of_life(signs: SignsOfLife, outage: &Outage, view: &DecisionView) -> SignsOfLife {
    use SignsOfLife::*;
    let power = verified_power_state_or_reason(&outage.node, view);
    let is_answering = ensure_node_is_silent(&outage.node, view).is_err();
    match signs {
        PowerCycled => PowerCycled,
        PoweredOff | Answered { was_powered_off: true, .. } if power == Ok(OnOff::On) => PowerCycled,
        Silent | PoweredOff if is_answering => Answered { at: view.now, was_powered_off: signs == PoweredOff },
        _ if name_of_source_proving_power_off(outage, view).is_none() => signs,
        _ if power == Ok(OnOff::Off) && !outage.refuted.bmc => PoweredOff,
        PoweredOff => PoweredOff,
        Silent | Answered { .. } | PagedAsAlive => Silent,
    }
}

/// Discards the evidence that a node's answer contradicts, so that it does not count again if the node falls silent.
pub(super) fn discard_refuted_evidence(outages: &mut [Outage], view: &DecisionView) {
    for outage in outages {
        let is_answering = ensure_node_is_silent(&outage.node, view).is_err();
        if is_answering {
            outage.availability.clear_power_off_confirmation();
        }
        match outage.availability.offline_since() {
            Some(since) => outage.refuted.watchdog |= is_answering && age_at(view.now, since) > WATCHDOG_DEADLINE,
            None => outage.refuted.watchdog = false,
        }
        match verified_power_state_or_reason(&outage.node, view) {
            Ok(OnOff::Off) => outage.refuted.bmc |= is_answering,
            Ok(OnOff::On) => outage.refuted.bmc = false,
            // If unknown, refuted evidence stays refuted.
            Err(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::recovery::PowerReading;
    use pitlane_model::seen::Seen;

    use super::*;
    use crate::fixture::{NOW, observed_cluster, secs_after_noon, test_rules};
    use crate::rules::node_off::collect_power_off_evidence;

    #[test]
    fn a_bmc_that_said_off_while_its_node_answered_counts_only_after_it_has_said_on() {
        let node = NodeName::from("pve2");
        let state = StoredState::default();
        let rules = test_rules();
        let mut outages = [Outage::new(node.clone(), secs_after_noon(0))];
        let turns = [
            (OnOff::Off, true, false),
            (OnOff::Off, false, false),
            (OnOff::On, false, false),
            (OnOff::Off, false, true),
        ];
        for (power, is_answering, is_proved) in turns {
            let mut seen = observed_cluster();
            seen.power.insert(node.clone(), Seen::known(PowerReading::Known(power), secs_after_noon(NOW)));
            seen.answering_nodes.extend(is_answering.then(|| (node.clone(), "192.0.2.2".to_owned())));
            let view = DecisionView::new(&state, &seen, &rules);
            discard_refuted_evidence(&mut outages, &view);
            assert_eq!(collect_power_off_evidence(&outages[0], &view).iter().any(|one| one.proves), is_proved);
        }
    }
}
