//! Combines what the sources report about a faulty part: the metrics, the machine's BMC, and the built-in monitor.
//!
//! A part is good if one source sees it and none reports it as bad. Every source must be readable, because an
//! unreadable one may know of a problem. So while the BMC is dead, an alarm cannot be dismissed as false and a repair
//! cannot be proved.

pub(crate) mod monitor;

use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::observed::{PartInventory, PartKind, PartSource, SensorReading};
use pitlane_model::rules::SensorQuery;
use pitlane_model::seen::{PortError, Seen, UnseenReason};
use pitlane_model::time::Time;
use pitlane_model::wait::{AccessWait, ReadingSource, Wait};

use crate::rules::parts_lists::{
    format_reading_age_suffix, max_age_of_parts_list, outdated_bmc_list_reason, unreadable_kind_wait,
};
use crate::view::{DecisionView, Reading, has_own_alert, is_same_part_name};

/// What one source says about a part.
enum SourceAnswer {
    Reading(SensorReading),
    /// The node has no such source, or the source is not asked about this part.
    NotASource,
    /// The source does not know this part, so the other sources decide.
    PartUnknown(Wait),
    /// The source cannot be read. It may know of a problem, so no other source can prove that the part is good.
    Unreadable(Wait),
}

impl SourceAnswer {
    fn from_result(result: PartReadingResult) -> Self {
        match result {
            Ok(reading) => Self::Reading(reading),
            Err(wait) => Self::from_wait(wait),
        }
    }

    fn from_wait(wait: Wait) -> Self {
        if is_part_not_found(&wait) { Self::PartUnknown(wait) } else { Self::Unreadable(wait) }
    }
}

/// Returns the part's current state, from every source that the policy names.
///
/// # Errors
/// No source sees the part, or one of the sources could not be read.
pub(crate) fn part_reading(
    fault: &FaultKey,
    query: &SensorQuery,
    case: &Case,
    view: &DecisionView,
) -> Result<SensorReading, Wait> {
    let names = std::iter::once(fault).chain(case.aliases_of_fault(fault));
    let metrics = names.filter(|_| !query.promql.is_empty()).map(|name| metrics_reading(name, view));
    let reads_bmc = query.bmc && !case.parts.excluded_sources.contains_key(&PartSource::Bmc);
    let bmc = if reads_bmc { bmc_reading(fault, case, view) } else { SourceAnswer::NotASource };
    let monitored = monitor::monitor_reading(fault, query, case, view);

    match combine_answers(metrics.chain([bmc, monitored])) {
        // Each source gives its own reason, such as a missing Prometheus, which misleads where that is not the alert's source.
        Err(wait) if has_no_sensor(&wait) && view.find_fault(fault)?.is_some_and(has_own_alert) => {
            Err(part_not_found_wait(fault))
        }
        reading => reading,
    }
}

/// The sources for the part of a case's fault. A policy that names none still has the monitor, if that lists the part.
///
/// # Errors
/// The fault's policy is gone.
pub(crate) fn sensor_query_for_fault<'a>(
    fault: &FaultKey,
    case: &Case,
    view: &DecisionView<'a>,
) -> Result<Option<&'a SensorQuery>, Wait> {
    static ONLY_THE_MONITOR: SensorQuery = SensorQuery { promql: Vec::new(), bmc: false };
    if let Some(query) = &view.fault_policy(case, fault)?.sensor {
        return Ok(Some(query));
    }

    let is_monitored = match monitor::monitor_reading(fault, &ONLY_THE_MONITOR, case, view) {
        SourceAnswer::Reading(_) => true,
        SourceAnswer::NotASource | SourceAnswer::PartUnknown(_) => false,
        SourceAnswer::Unreadable(wait) => !has_no_sensor(&wait),
    };
    Ok(is_monitored.then_some(&ONLY_THE_MONITOR))
}

/// Whether the reason for a missing reading is that no source knows the part, rather than that one cannot be read.
pub(crate) fn has_no_sensor(wait: &Wait) -> bool {
    matches!(
        wait,
        Wait::Access(AccessWait::CannotSee {
            why: UnseenReason::Unknown(PortError::NotFound(_) | PortError::NotConfigured(_)),
            ..
        })
    )
}

fn part_not_found_wait(fault: &FaultKey) -> Wait {
    let why = PortError::NotFound(format!("no sensor reports the health of {fault}"));
    AccessWait::CannotSee { source: ReadingSource::Sensor, why: UnseenReason::Unknown(why) }.into()
}

/// The time and the description of the event that is being checked. A reading from before it says nothing about it.
fn checked_event(fault: &FaultKey, case: &Case, view: &DecisionView) -> (Option<Time>, &'static str) {
    match &case.phase {
        Phase::Proving { claim, .. } => (Some(claim.at), "the work was said to be done"),
        _ => (
            view.find_fault(fault)
                .if_known("faults are unknown only while no verdict can pass")
                .flatten()
                .and_then(Fault::last_alert_ended_at),
            "the alert was resolved",
        ),
    }
}

type PartReadingResult = Result<SensorReading, Wait>;

fn combine_answers(answers: impl Iterator<Item = SourceAnswer>) -> PartReadingResult {
    let mut good_texts = Vec::new();
    let mut first_unknown = None;
    let mut first_unreadable = None;
    for answer in answers {
        match answer {
            SourceAnswer::Reading(reading) if !reading.good => return Ok(reading),
            SourceAnswer::Reading(reading) => good_texts.push(reading.text),
            SourceAnswer::NotASource => {}
            SourceAnswer::PartUnknown(wait) => first_unknown = first_unknown.or(Some(wait)),
            SourceAnswer::Unreadable(wait) => first_unreadable = first_unreadable.or(Some(wait)),
        }
    }

    if let Some(wait) = first_unreadable {
        return Err(wait);
    }
    if !good_texts.is_empty() {
        return Ok(SensorReading { good: true, text: good_texts.join(", ") });
    }
    if let Some(wait) = first_unknown {
        return Err(wait);
    }

    let why = PortError::NotConfigured("no sensor or BMC is configured for this part".to_owned());
    Err(AccessWait::CannotSee { source: ReadingSource::Sensor, why: UnseenReason::Unknown(why) }.into())
}

fn is_part_not_found(wait: &Wait) -> bool {
    matches!(wait, Wait::Access(AccessWait::CannotSee { why: UnseenReason::Unknown(PortError::NotFound(_)), .. }))
}

fn metrics_reading(fault: &FaultKey, view: &DecisionView) -> SourceAnswer {
    let Some(seen) = view.seen.sensors.get(fault) else {
        let not_asked = AccessWait::CannotSee { source: ReadingSource::Sensor, why: UnseenReason::NotAsked };
        return SourceAnswer::Unreadable(not_asked.into());
    };
    SourceAnswer::from_result(view.fresh_value_or_wait(ReadingSource::Sensor, seen).cloned())
}

fn bmc_reading(fault: &FaultKey, case: &Case, view: &DecisionView) -> SourceAnswer {
    let Some(seen) = view.seen.inventory.get(&fault.node) else {
        return SourceAnswer::Unreadable(cannot_see_bmc(UnseenReason::NotAsked));
    };
    if let Seen::Unknown { why: PortError::NotConfigured(_) } = &seen.bmc {
        return SourceAnswer::NotASource;
    }
    let parts = match seen.bmc.fresh_value(view.now, max_age_of_parts_list(PartSource::Bmc)) {
        Ok(parts) => parts,
        Err(why) => return SourceAnswer::from_wait(cannot_see_bmc(why)),
    };

    // The BMC's list may be minutes old. It counts only if it was read after the event that is being checked.
    let (since, event) = checked_event(fault, case, view);
    if seen.bmc.observed_at() < since {
        return SourceAnswer::Unreadable(cannot_see_bmc(outdated_bmc_list_reason(event)));
    }

    let unread_kind = part_kinds_of_class(&fault.class).iter().find_map(|kind| Some((*kind, parts.unseen.get(kind)?)));
    if let Some(mut reading) = reading_from_inventory(parts, fault) {
        // If the fault names no part, a good reading counts only if all parts of that kind could be read.
        let may_overlook_part = reading.good && fault.component.is_empty() && unread_kind.is_some();
        if !may_overlook_part {
            reading.text.push_str(&format_reading_age_suffix(&seen.bmc, view.now));
            return SourceAnswer::Reading(reading);
        }
    }

    if let Some((kind, why)) = unread_kind {
        // A BMC that could not report such parts before the work either, for lack of a licence or privilege, does not
        // know them.
        let baseline = case.parts.baseline.get(&PartSource::Bmc);
        let was_unread_before = baseline.is_some_and(|baseline| baseline.inventory.unseen.contains_key(&kind));
        if !was_unread_before {
            return SourceAnswer::Unreadable(unreadable_kind_wait(PartSource::Bmc, kind, why));
        }
    }

    let why = PortError::NotFound(format!("the BMC lists no {} {}", fault.class, fault.component));
    SourceAnswer::PartUnknown(cannot_see_bmc(UnseenReason::Unknown(why)))
}

fn cannot_see_bmc(why: UnseenReason) -> Wait {
    AccessWait::CannotSee { source: ReadingSource::Bmc, why }.into()
}

/// Returns what the BMC lists for the fault's part or, if the fault names none, for all parts of that kind.
fn reading_from_inventory(parts: &PartInventory, fault: &FaultKey) -> Option<SensorReading> {
    let kinds = part_kinds_of_class(&fault.class);
    let mut good_parts = 0_usize;
    for (key, part) in &parts.parts {
        let meant = fault.component.is_empty() || is_same_part_name(&key.slot, &fault.component);
        match part.good {
            Some(good) if kinds.contains(&key.kind) && meant => {
                if !good {
                    return Some(SensorReading { good: false, text: part.text.clone() });
                }
                good_parts += 1;
            }
            _ => {}
        }
    }
    (good_parts > 0).then(|| SensorReading { good: true, text: "the BMC reads good".to_owned() })
}

/// Returns the kinds of part that an alarm class refers to.
fn part_kinds_of_class(class: &str) -> &'static [PartKind] {
    match class {
        "fan" => &[PartKind::Fan],
        "psu" | "power" => &[PartKind::PowerSupply],
        "temperature" => &[PartKind::Sensor],
        "ecc" | "ecc-correctable" | "memory" => &[PartKind::Memory],
        "disk" => &[PartKind::Disk],
        "nic" => &[PartKind::Nic],
        "cpu" => &[PartKind::Cpu],
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::{DoneClaim, Handover};
    use pitlane_model::observed::{HardwarePart, NodeInventories, PartKey};
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{NOW, case_in_phase, observed_cluster, secs_after_noon, test_rules};

    fn good_reading(text: &str) -> PartReadingResult {
        Ok(SensorReading { good: true, text: text.to_owned() })
    }

    fn bad_reading() -> PartReadingResult {
        Ok(SensorReading { good: false, text: "0 of 1 samples good".to_owned() })
    }

    fn failed_reading(why: PortError) -> PartReadingResult {
        Err(AccessWait::CannotSee { source: ReadingSource::Sensor, why: UnseenReason::Unknown(why) }.into())
    }

    #[test]
    fn a_part_is_good_if_one_source_sees_it_and_none_reports_it_bad() {
        let blank = || failed_reading(PortError::NotFound("no sample".into()));
        let dead = || failed_reading(PortError::TooSlow("no answer".into()));
        let join =
            |readings: Vec<PartReadingResult>| combine_answers(readings.into_iter().map(SourceAnswer::from_result));
        assert_eq!(join(vec![good_reading("a"), blank()]), good_reading("a"));
        assert_eq!(join(vec![good_reading("a"), good_reading("b")]), good_reading("a, b"));
        assert_eq!(join(vec![good_reading("a"), bad_reading()]), bad_reading());
        assert_eq!(join(vec![dead(), bad_reading()]), bad_reading(), "bad is bad, whoever else is dead");
        assert_eq!(join(vec![good_reading("a"), dead()]), dead(), "the dead one may know something bad");
        assert_eq!(join(vec![blank(), blank()]), blank());
        assert!(join(vec![]).is_err());
    }

    #[test]
    fn the_controller_is_asked_for_the_part_that_the_alarm_names() {
        let fan = |good| HardwarePart { good: Some(good), text: "0 rpm".into(), ..HardwarePart::default() };
        let parts = PartInventory {
            parts: [
                (PartKey::new(PartKind::Fan, "FAN 1"), fan(true)),
                (PartKey::new(PartKind::Fan, "FAN 2"), fan(false)),
                (PartKey::new(PartKind::PowerSupply, "FAN3"), fan(true)),
            ]
            .into(),
            ..PartInventory::default()
        };
        let fault = |part: &str| FaultKey { node: "pve2".into(), class: "fan".into(), component: part.into() };
        let good = |part: &str| reading_from_inventory(&parts, &fault(part)).map(|reading| reading.good);
        assert_eq!(good("FAN1"), Some(true));
        assert_eq!(good("fan_2"), Some(false));
        assert_eq!(good(""), Some(false), "all fans, and one is bad");
        assert_eq!(good("FAN3"), None, "another kind of part has that name");
    }

    #[test]
    fn the_bmc_rates_a_module_whatever_the_class_of_its_memory_errors() {
        let module = HardwarePart { good: Some(true), ..HardwarePart::default() };
        let parts = [(PartKey::new(PartKind::Memory, "DIMM A1"), module)].into();
        let listed = PartInventory { parts, ..PartInventory::default() };
        for class in ["ecc", "ecc-correctable", "memory"] {
            let fault = FaultKey { node: "pve2".into(), class: class.into(), component: "DIMM A1".into() };
            assert_eq!(reading_from_inventory(&listed, &fault).map(|reading| reading.good), Some(true), "{class}");
        }
    }

    /// A BMC is read in the background, so its last list may predate the event that is being checked.
    #[test]
    fn a_bmc_list_counts_only_for_earlier_events_and_reports_its_age() {
        let now = NOW;
        let fan = HardwarePart { good: Some(true), ..HardwarePart::default() };
        let parts = [(PartKey::new(PartKind::Fan, "FAN1"), fan)].into();
        let listed = PartInventory {
            parts,
            unseen: [(PartKind::Disk, "no licence".to_owned())].into(),
            ..PartInventory::default()
        };
        let says = |class: &str, phase: Phase, age: u64| {
            let fault = FaultKey { node: "pve2".into(), class: class.into(), component: "FAN1".into() };
            let mut seen = observed_cluster();
            let bmc = Seen::known(listed.clone(), secs_after_noon(now - age));
            let lists = NodeInventories { asked_at: secs_after_noon(now), proxmox: Seen::NotAsked, bmc };
            seen.inventory.insert("pve2".into(), lists);
            let state = StoredState::default();
            let rules = test_rules();
            let query = SensorQuery { promql: Vec::new(), bmc: true };
            let result = part_reading(&fault, &query, &case_in_phase(phase), &DecisionView::new(&state, &seen, &rules));
            result.map(|reading| reading.text).map_err(|wait| wait.to_string())
        };
        let quiet = || Phase::Confirming { since: secs_after_noon(0) };
        let claim = DoneClaim {
            by: "bob".into(),
            at: secs_after_noon(now - 200),
            note: String::new(),
            source: Default::default(),
        };
        let done = || Phase::Proving {
            since: secs_after_noon(now - 200),
            handover: Handover::Halfway,
            claim: claim.clone(),
            soaking_since: None,
            cancelled: None,
        };
        assert_eq!(says("fan", quiet(), 10), Ok("the BMC reads good".to_owned()));
        assert_eq!(says("fan", quiet(), 250), Ok("the BMC reads good, read 4m ago".to_owned()));
        assert!(says("fan", quiet(), 901).is_err_and(|why| why.contains("15m")), "too old");
        assert_eq!(says("fan", done(), 190), Ok("the BMC reads good, read 3m ago".to_owned()));
        assert!(says("fan", done(), 210).is_err_and(|why| why.contains("before the work was said to be done")));
        assert!(says("disk", quiet(), 10).is_err_and(|why| why.contains("no licence")));
    }
}
