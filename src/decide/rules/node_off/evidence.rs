//! Collects evidence that the guests of an offline node are not running. Proof from one source is enough, unless
//! the node itself answers.

use std::time::Duration;

use pitlane_model::api::recovery::NodeOffEvidence;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{LrmMode, PartInventory};
use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::{Outage, PowerReading};
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::server_identity::{ExpectedServer, IdentityDoubt};
use pitlane_model::time::age_at;
use pitlane_model::wait::{ClusterWait, Wait};

use crate::view::{DecisionView, LastReading, Reading};

/// How long to wait until the watchdog has certainly reset a node. The reset comes about 70 s after the watchdog's last
/// update, but HA itself waits this long.
const WATCHDOG_RESET_TIME: Duration = Duration::from_secs(120);
/// The maximum age of a BMC's power state that still counts as evidence. A BMC is read in the background, so its answer
/// is already one turn old when it is used.
const POWER_STATE_MAX_AGE: Duration = Duration::from_secs(90);

/// `Ok` if the source proves that the node is off. Both variants hold the explanation for the operator.
type EvidenceResult = Result<String, String>;

pub(crate) fn collect_power_off_evidence(outage: &Outage, view: &DecisionView) -> Vec<NodeOffEvidence> {
    let bmc = verified_power_state_or_reason(&outage.node, view).and_then(|power| match power {
        OnOff::Off if outage.refuted.bmc => Err("it says off, but also said so while the node answered".to_owned()),
        OnOff::Off => Ok("the power is off, and the serial number matches".to_owned()),
        OnOff::On => Err("the power is on".to_owned()),
    });
    let all = [
        ("the cluster", Err("a node that is only cut off is offline, too, and its guests go on writing".to_owned())),
        ("HA's watchdog", watchdog_evidence(outage, view)),
        ("the BMC", bmc),
        ("a person", operator_evidence(outage, view)),
    ];

    let is_being_switched_on =
        outage.power_order.as_ref().is_some_and(|order| order.to == OnOff::On && order.is_running());
    let answer = ensure_node_is_silent(&outage.node, view).err();
    let own_answer = answer.as_ref().map(|wait| ("the node", Err(wait.to_string())));
    own_answer
        .into_iter()
        .chain(all)
        .map(|(name, said)| {
            let said = match said {
                Ok(_) if is_being_switched_on => Err("the server is being switched on".to_owned()),
                Ok(_) if answer.is_some() => Err("it does not count while the node answers".to_owned()),
                said => said,
            };
            let proves = said.is_ok();
            let says = match said {
                Ok(text) | Err(text) => text,
            };
            NodeOffEvidence { witness: name.to_owned(), proves, says }
        })
        .collect()
}

/// Returns the name of the first source that proves that the node is off.
pub(crate) fn name_of_source_proving_power_off(outage: &Outage, view: &DecisionView) -> Option<String> {
    view.cluster()
        .if_known("nothing proves that the node is off")
        .filter(|cluster| outage.is_node_offline() && !cluster.is_online(&outage.node))?;
    collect_power_off_evidence(outage, view).into_iter().find(|witness| witness.proves).map(|witness| witness.witness)
}

/// Whether the recovery commands may be run. If the node is still up, an operator must have begun the recovery, and the
/// commands stop each guest themselves.
pub(crate) fn may_run_recovery_commands(outage: &Outage, view: &DecisionView) -> bool {
    if outage.is_node_offline() {
        name_of_source_proving_power_off(outage, view).is_some()
    } else {
        outage.is_cause_present() && outage.response.was_begun() && view.cluster().is_ok()
    }
}

/// Whether the BMC is still being read for the first time since a restart or reload, and nothing says that the node is
/// on. That is no evidence, but no news either. The read of a silent BMC ends with an error.
pub(crate) fn is_awaiting_first_bmc_reading(node: &NodeName, view: &DecisionView) -> bool {
    if ensure_node_is_silent(node, view).is_err() {
        return false;
    }
    // A node with a power account has one reading. Any other needs the BMC's status, and its parts list for the serial.
    if let Some(power) = view.seen.power.get(node) {
        return is_being_read(power);
    }
    let Some(bmc) = view.seen.bmc.get(node) else { return false };
    let says_off =
        bmc.last_known("nothing proves that the node is off").is_some_and(|reading| reading.power == Some(OnOff::Off));
    let is_serial_being_read = view.seen.inventory.get(node).is_some_and(|parts| is_being_read(&parts.bmc));
    is_being_read(bmc) || (says_off && is_serial_being_read)
}

fn is_being_read<T>(reading: &Seen<T>) -> bool {
    matches!(reading, Seen::Unknown { why: PortError::NotYet(_) })
}

fn watchdog_evidence(outage: &Outage, view: &DecisionView) -> EvidenceResult {
    let ha = view.ha_status().map_err(|wait| wait.to_string())?;
    let in_service = ha.nodes.get(&outage.node).is_some_and(|node| node.lrm == Some(LrmMode::Active));
    // The node may have come back briefly between two observations. Its HA local resource manager has then written a
    // newer timestamp, so count from that.
    let since = outage
        .availability
        .offline_since()
        .max(ha.nodes.get(&outage.node).and_then(|node| node.lrm_at))
        .unwrap_or(view.now);

    if !ha.armed {
        Err("HA is disarmed".to_owned())
    } else if !in_service || !ha.watchdogs.contains(&outage.node) {
        Err("it was not active on that node, even if HA says \"fencing acknowledged\"".to_owned())
    } else if outage.refuted.watchdog {
        Err("it was active, but the node answered after it should have been reset".to_owned())
    } else if age_at(view.now, since) < WATCHDOG_RESET_TIME {
        Err("it was active, and counts as evidence after two minutes".to_owned())
    } else {
        Ok("it was active, so it has reset the server".to_owned())
    }
}

/// Returns the power state, provided that the BMC's serial number shows it to be this machine's.
pub(crate) fn verified_power_state_or_reason(node: &NodeName, view: &DecisionView) -> Result<OnOff, String> {
    match fresh_power_reading(node, view) {
        Ok(PowerReading::Known(power)) => Ok(power),
        Ok(PowerReading::Undetermined) => Err("it does not report the power state".to_owned()),
        Ok(PowerReading::OtherMachine) => Err(format!("it does not report the serial number of {node}")),
        Ok(PowerReading::SharedSerial) => Err(format!("another node's BMC also reports the serial number of {node}")),
        Err(UnseenReason::NotAsked) => power_state_verified_by_parts_list(node, view),
        Err(why) => Err(why.to_string()),
    }
}

/// Returns the reading of a node that has a power account. It comes with the serial number, so it needs no parts list.
pub(crate) fn fresh_power_reading(node: &NodeName, view: &DecisionView) -> Result<PowerReading, UnseenReason> {
    let seen = view.seen.power.get(node).ok_or(UnseenReason::NotAsked)?;
    seen.fresh_value(view.now, POWER_STATE_MAX_AGE).copied()
}

fn power_state_verified_by_parts_list(node: &NodeName, view: &DecisionView) -> Result<OnOff, String> {
    let seen = view.seen.bmc.get(node).ok_or("it is not configured, or not read yet")?;
    let status = seen.fresh_value(view.now, POWER_STATE_MAX_AGE).map_err(|why| why.to_string())?;
    let power = status.power.ok_or("it does not report the power state")?;
    let says = if power == OnOff::Off { "it says off" } else { "it says on" };
    if let Some(other) = &status.possible_twin {
        return Err(format!("{says}, but {}", IdentityDoubt::MayBeReportedBy(other.clone())));
    }

    let listed =
        view.seen.inventory.get(node).and_then(|seen| seen.bmc.last_known("nothing proves that the node is off"));
    let reported = listed.map(PartInventory::server_serials).unwrap_or_default();
    let Err(doubt) = ExpectedServer::of_node(node, &view.rules.recovery.machines).prove(&reported) else {
        return Ok(power);
    };

    Err(match doubt {
        IdentityDoubt::NotConfigured => {
            format!("{says}, but jobs.machines has no serial number to show that it is {node}'s")
        }
        IdentityDoubt::NotReported => format!("{says}, but has not reported its serial number"),
        IdentityDoubt::Different(serial) => format!("{says}, but its serial number {serial} is not {node}'s"),
        other => format!("{says}, but {other}"),
    })
}

fn operator_evidence(outage: &Outage, view: &DecisionView) -> EvidenceResult {
    let by = outage.availability.power_off_confirmed_by().ok_or("nobody has confirmed that it is off")?;
    let expected = ExpectedServer::of_node(&outage.node, &view.rules.recovery.machines);
    if let Err(doubt @ (IdentityDoubt::Placeholder | IdentityDoubt::SharedWith(_))) = expected.identifying_serial() {
        return Ok(format!("{by} has seen it off; {doubt}"));
    }
    let compared = view
        .rules
        .recovery
        .machines
        .get(&outage.node)
        .is_some_and(|machine| machine.split_serial_into_shown_and_hidden().is_some());
    Ok(format!(
        "{by} has seen it off; {}",
        if compared { "the serial number matches" } else { "jobs.machines has no serial number to compare" }
    ))
}

/// Checks that a failed node has not answered in this turn. Silence alone does not prove that it is off.
pub(crate) fn ensure_node_is_silent(node: &NodeName, view: &DecisionView) -> Result<(), Wait> {
    match view.seen.answering_nodes.get(node) {
        Some(address) => Err(ClusterWait::NodeAnswers { node: node.clone(), address: address.clone() }.into()),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::BmcView;
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{NOW, observed_cluster, secs_after_noon, test_rules};

    #[test]
    fn off_is_no_evidence_while_another_bmc_may_have_the_serial_number() {
        let node = NodeName::from("pve2");
        let mut seen = observed_cluster();
        let status = BmcView { power: Some(OnOff::Off), possible_twin: Some("pve3".into()), ..BmcView::default() };
        seen.bmc.insert(node.clone(), Seen::known(status, secs_after_noon(NOW)));
        let state = StoredState::default();
        let rules = test_rules();
        let power = verified_power_state_or_reason(&node, &DecisionView::new(&state, &seen, &rules));
        let why = power.expect_err("it is unproven");
        assert!(why.contains("set jobs.machines.pve3.serial"), "{why}");
    }

    #[test]
    fn a_bmc_with_a_shared_serial_number_proves_no_power_state() {
        let node = NodeName::from("pve2");
        let mut seen = observed_cluster();
        seen.power.insert(node.clone(), Seen::known(PowerReading::SharedSerial, secs_after_noon(NOW)));
        let state = StoredState::default();
        let rules = test_rules();
        let power = verified_power_state_or_reason(&node, &DecisionView::new(&state, &seen, &rules));
        assert_eq!(power, Err("another node's BMC also reports the serial number of pve2".to_owned()));
    }
}
