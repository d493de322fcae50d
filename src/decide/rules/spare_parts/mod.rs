//! Whether a server runs on without one of its power supplies or fans. Only the monitor's latest reading of the BMC
//! counts: an alert says what has failed, and nothing about the rest.

#[cfg(test)]
mod tests;

use pitlane_model::case::{Case, ChangedPart};
use pitlane_model::ids::NodeName;
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::monitor::reading::{MonitorSource, PartClass, PartHealth, PartReading, PartReadings};
use pitlane_model::part_place::PartPlace;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{PartWait, Wait};

use crate::rules::part_health::monitor::{cannot_see_monitor, ensure_fresh};
use crate::rules::pool_members::ensure_pool_can_spare;
use crate::view::{DecisionView, is_same_part_name, last_monitor_readings, normalize_part_name};

/// The case's faulty power supply or fan. The readings decide, because an alert may name it by another number, or name
/// only the lost redundancy.
///
/// # Errors
/// The parts are not read, or no part is known to be faulty.
pub(crate) fn find_faulty_part(case: &Case, kind: InPlaceKind, view: &DecisionView) -> Result<ChangedPart, Wait> {
    let readings = read_parts(&case.node, kind, view)?;
    let parts = || readings.parts.iter().filter(|part| is_part(part, kind));
    let is_named =
        |part: &&PartReading| case.faults.iter().any(|fault| is_same_part_name(&fault.component, &part.name));

    // A part that flaps may read good at this moment.
    let found = parts().filter(|part| is_faulty(part)).max_by_key(is_named).or_else(|| parts().find(is_named));
    let part = found.ok_or_else(|| unread_wait(&case.node, kind, format!("its BMC shows no faulty {kind}")))?;

    // The reading of a part that was pulled may lack its serial number.
    if let Some(known) = case.in_place.as_ref().and_then(|repair| repair.part.as_ref())
        && is_same_unit(kind, &known.name, &part.name)
    {
        return Ok(known.clone());
    }
    let place = PartPlace { bay: part.identity.bay.clone(), serial: part.serial.clone(), ..PartPlace::default() };
    let description = place.describe_part(&part.name);
    Ok(ChangedPart { name: part.name.clone(), description, serial: place.serial, pool: None })
}

/// Checks that the other parts of its kind carry the server or the pool, and returns their names.
///
/// # Errors
/// They do not, or that is not known.
pub(crate) fn ensure_part_is_not_needed(
    node: &NodeName,
    kind: InPlaceKind,
    part: &ChangedPart,
    view: &DecisionView,
) -> Result<String, Wait> {
    if kind.is_disk() {
        ensure_pool_can_spare(node, part, view)
    } else {
        ensure_others_carry_server(node, kind, &part.name, view)
    }
}

fn ensure_others_carry_server(
    node: &NodeName,
    kind: InPlaceKind,
    name: &str,
    view: &DecisionView,
) -> Result<String, Wait> {
    let readings = read_parts(node, kind, view)?;
    let needed = |why| Wait::from(PartWait::PartNeeded { node: node.clone(), part: name.to_owned(), why });
    let describe = |reading: &PartReading| format!("{} reads {}", reading.name, reading.text);

    let present = readings.parts.iter().filter(|one| one.class == class_of(kind) && one.health != PartHealth::Absent);
    let (own, others): (Vec<_>, Vec<_>) = present.partition(|one| is_same_unit(kind, &one.name, name));
    let (spares, signals): (Vec<_>, Vec<_>) = others.into_iter().partition(|one| is_part(one, kind));

    if let Some(faulty) = spares.iter().find(|spare| is_faulty(spare)) {
        return Err(needed(describe(faulty)));
    }
    if let Some(unrated) = spares.iter().find(|spare| spare.health != PartHealth::Good) {
        return Err(unread_wait(node, kind, describe(unrated)));
    }
    if spares.is_empty() {
        return Err(needed(format!("its BMC shows no other {kind}")));
    }

    // That the server runs proves that it does without a dead supply. One that still works may carry half of the load.
    let may_carry_load = kind == InPlaceKind::PowerSupply
        && own.iter().any(|one| is_part(one, kind) && one.health != PartHealth::Critical);
    let speaks_against = |signal: &&&PartReading| {
        if has_number(&signal.name) { is_faulty(signal) } else { may_carry_load && signal.health != PartHealth::Good }
    };
    if let Some(signal) = signals.iter().find(speaks_against) {
        return Err(needed(describe(signal)));
    }

    let mut temperatures = readings.parts.iter().filter(|one| one.class == PartClass::Temperature);
    if let Some(hot) = temperatures.find(|one| kind == InPlaceKind::Fan && is_faulty(one)) {
        return Err(needed(describe(hot)));
    }
    Ok(format_list(spares.iter().map(|spare| &spare.name)))
}

/// Whether `component` is a power supply or fan of the node, and not the one called `name`.
pub(crate) fn is_another_part(
    node: &NodeName,
    kind: InPlaceKind,
    name: &str,
    component: &str,
    view: &DecisionView,
) -> bool {
    let mut parts = last_monitor_readings(view.seen, node, MonitorSource::BmcSummary).iter();
    parts.any(|part| {
        is_part(part, kind) && is_same_part_name(&part.name, component) && !is_same_unit(kind, &part.name, name)
    })
}

fn read_parts<'a>(node: &NodeName, kind: InPlaceKind, view: &DecisionView<'a>) -> Result<&'a PartReadings, Wait> {
    let status = view.seen.hardware.get(node).and_then(|hardware| hardware.sources.get(&MonitorSource::BmcSummary));
    let Some(status) = status else {
        // The monitor of a service that is starting has not listed its sources yet.
        if view.rules.monitor.bmc && view.seen.hardware.is_empty() {
            let why = PortError::NotYet("the monitor's first read is not finished".to_owned());
            return Err(cannot_see_monitor(UnseenReason::Unknown(why)));
        }
        return Err(unread_wait(node, kind, "the built-in monitor does not read its BMC".to_owned()));
    };

    match (ensure_fresh(status, view.now), &status.failure) {
        // One missed answer withdraws the clearance, and calls nobody.
        (Ok(_), Some(why)) => Err(cannot_see_monitor(UnseenReason::Unknown(why.clone()))),
        (Err(wait), None | Some(PortError::NotYet(_))) => Err(wait),
        // If unknown, the failed read says more than its age.
        (Err(_), Some(why)) => Err(unread_wait(node, kind, why.to_string())),
        (Ok(_), None) => match status.readings.unread.get(&class_of(kind)) {
            Some(why) => Err(unread_wait(node, kind, why.clone())),
            None => Ok(&status.readings),
        },
    }
}

fn unread_wait(node: &NodeName, kind: InPlaceKind, why: String) -> Wait {
    PartWait::SparesUnread { node: node.clone(), kind, why }.into()
}

fn class_of(kind: InPlaceKind) -> PartClass {
    if kind == InPlaceKind::Fan { PartClass::Fan } else { PartClass::PowerSupply }
}

fn is_part(reading: &PartReading, kind: InPlaceKind) -> bool {
    reading.class == class_of(kind) && !reading.is_redundancy && !reading.is_signal
}

fn is_faulty(reading: &PartReading) -> bool {
    matches!(reading.health, PartHealth::Warning | PartHealth::Critical)
}

fn has_number(name: &str) -> bool {
    name.contains(|c: char| c.is_ascii_digit())
}

/// Whether two sensors belong to one thing that is pulled: `PS2 Status` and `PSU2 AC OK`, or the rotors `Fan1A` and `Fan1B`.
fn is_same_unit(kind: InPlaceKind, first: &str, second: &str) -> bool {
    let unit = |name: &str| {
        let name = normalize_part_name(name);
        match kind {
            _ if !has_number(&name) => name,
            InPlaceKind::Fan => name.trim_end_matches(|c: char| !c.is_ascii_digit()).to_owned(),
            _ => {
                name.split(|c: char| !c.is_ascii_digit()).filter(|part| !part.is_empty()).collect::<Vec<_>>().join(".")
            }
        }
    };
    unit(first) == unit(second)
}
