//! Proof that the guests of an offline node do not run. One witness is enough.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::LrmMode;
use pitlane_model::recovery::{Outage, Witness};
use pitlane_model::step::Switch;
use pitlane_model::time::age;
use pitlane_model::words::list;

use crate::view::View;

/// The watchdog resets a node about 70 s after its last sign of life. HA itself waits this long.
const RESET_WITHIN: Duration = Duration::from_secs(120);
/// A BMC is read in the background, so its answer is one turn old.
const POWER_FRESH: Duration = Duration::from_secs(90);

/// `Ok`: it is proof. Both have the witness's words.
type Testimony = Result<String, String>;

pub fn of(outage: &Outage, view: &View) -> Vec<Witness> {
    let bmc = power(&outage.node, view).and_then(|power| match power {
        Switch::Off => Ok("the power is off, and the serial number fits".to_owned()),
        Switch::On => Err("the power is on".to_owned()),
    });
    let all = [
        (
            "the cluster",
            Err("a node that is only cut off is offline, too, and its guests go on writing".to_owned()),
        ),
        ("HA's watchdog", watchdog(outage, view)),
        ("the BMC", bmc),
        ("a person", person(outage, view)),
    ];
    all.map(|(name, said)| Witness {
        witness: name.to_owned(),
        proves: said.is_ok(),
        says: said.unwrap_or_else(|why| why),
    })
    .into()
}

/// The first witness that proves it.
pub fn proof(outage: &Outage, view: &View) -> Option<String> {
    view.cluster().ok().filter(|cluster| outage.offline() && !cluster.online(&outage.node))?;
    of(outage, view).into_iter().find(|witness| witness.proves).map(|witness| witness.witness)
}

/// The commands may be run. On a node that lives they stop each guest themselves, once a person has given the storage up.
pub fn cleared(outage: &Outage, view: &View) -> bool {
    match outage.offline() {
        true => proof(outage, view).is_some(),
        false => outage.cause_lasts() && outage.begun_by.is_some() && view.cluster().is_ok(),
    }
}

fn watchdog(outage: &Outage, view: &View) -> Testimony {
    let ha = view.ha().map_err(|wait| wait.to_string())?;
    let in_service = ha.nodes.get(&outage.node).is_some_and(|node| node.lrm == Some(LrmMode::Active));
    // If the node was back between two looks, its local manager has written again.
    let since =
        outage.offline_since.max(ha.nodes.get(&outage.node).and_then(|node| node.lrm_at)).unwrap_or(view.now);
    if !ha.armed {
        Err("HA is disarmed".to_owned())
    } else if !in_service || !ha.watchdogs.contains(&outage.node) {
        Err("it was not active on that node, even if HA says \"fencing acknowledged\"".to_owned())
    } else if age(view.now, since) < RESET_WITHIN {
        Err("it was active, and is proof after two minutes".to_owned())
    } else {
        Ok("it was active, so it has reset the machine".to_owned())
    }
}

/// The power, if the BMC is known to be this machine's.
pub fn power(node: &NodeName, view: &View) -> Result<Switch, String> {
    let seen = view.seen.bmc.get(node).ok_or("it is not configured, or not read yet")?;
    let power = seen
        .fresh(view.now, POWER_FRESH)
        .map_err(|why| why.to_string())?
        .power
        .ok_or("it does not tell the power")?;
    let says = if power == Switch::Off { "it says off" } else { "it says on" };
    let known = view.rules.recovery.machines.get(node).and_then(|machine| machine.serial.as_deref());
    let known = known.ok_or_else(|| {
        format!("{says}, but jobs.machines has no serial number to show that it is {node}'s")
    })?;
    let listed = view.seen.inventory.get(node).and_then(|seen| seen.bmc.any_age());
    let serials: Vec<_> = listed.into_iter().flat_map(|listed| listed.machine_serials()).collect();
    match serials.iter().any(|serial| serial.trim().eq_ignore_ascii_case(known.trim())) {
        true => Ok(power),
        false if serials.is_empty() => Err(format!("{says}, but has not told its serial number")),
        false => Err(format!("{says}, but its serial number {} is not {node}'s", list(serials))),
    }
}

fn person(outage: &Outage, view: &View) -> Testimony {
    let by = outage.seen_off_by.as_ref().ok_or("no person has said that it is off")?;
    let compared = view
        .rules
        .recovery
        .machines
        .get(&outage.node)
        .is_some_and(|machine| machine.serial_parts().is_some());
    Ok(format!(
        "{by} has seen it off; {}",
        if compared { "the serial number fits" } else { "jobs.machines has no serial number to compare" }
    ))
}
