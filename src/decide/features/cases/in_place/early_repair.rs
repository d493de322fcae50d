//! A repair that pitlane learns of without having ordered it, or before anybody has reported it. The health checks decide,
//! as after any other work.

use std::collections::BTreeSet;

use pitlane_model::case::{Case, CaseOrigin, ClaimSource, DoneClaim, Handover, InPlaceRepair, Phase};
use pitlane_model::in_place_kind::InPlaceKind;
use pitlane_model::journal::DiskEvent;
use pitlane_model::time::{Time, time_before};
use pitlane_model::wait::{AlarmWait, Wait};

use crate::features::case_context::CaseContext;
use crate::rules::part_health::{part_reading, sensor_query_for_fault};
use crate::view::DecisionView;

/// Returns the phase that verifies a repair for which the case has done nothing.
pub(crate) fn begin_proof_of_unplanned_repair(context: &mut CaseContext, claim: DoneClaim) -> Phase {
    let case = &mut context.case;
    let kind = case.faults.first().and_then(|fault| InPlaceKind::of_redundant_part(&fault.class));
    let repair = case.in_place.take().unwrap_or_else(|| InPlaceRepair::of_kind(kind.unwrap_or(InPlaceKind::Other)));
    case.in_place = Some(InPlaceRepair { is_unplanned: true, ..repair });

    let handover = Handover::InPlace { osds: BTreeSet::new(), host_osds_at_handover: BTreeSet::new() };
    Phase::Proving { since: context.view.now, handover, claim, soaking_since: None, cancelled: None }
}

/// The phase in which a case starts over if its unplanned repair fails the health checks. `None` for any other case.
pub(crate) fn restart_after_unplanned_repair(context: &mut CaseContext) -> Option<Phase> {
    context.case.in_place.take_if(|repair| repair.is_unplanned)?;
    Some(match context.case.origin {
        CaseOrigin::Alarm { .. } => Phase::Confirming { since: context.view.now },
        CaseOrigin::Person { .. } => Phase::new_preparing(context.view.now),
    })
}

/// Counts the work as done if the case's power supplies or fans have come back since its phase began.
///
/// # Errors
/// Their alerts have ended, and the first reading is on its way.
pub(crate) fn claim_repair_by_sensor(context: &mut CaseContext) -> Result<Option<DoneClaim>, Wait> {
    let (reading, at) = match describe_recovered_parts(&context.case, context.view) {
        Ok(Some(recovery)) => recovery,
        Err(wait) if wait.is_about_pending_reading() => return Err(wait),
        // If unknown, the case waits for a person's report.
        Ok(None) | Err(_) => return Ok(None),
    };
    context.record_event(DiskEvent::PartReadsGood { reading: reading.clone() });
    Ok(Some(DoneClaim { by: "its sensor".into(), at, note: reading, source: ClaimSource::Sensor }))
}

/// The good readings, and the time at which the last alert ended.
fn describe_recovered_parts(case: &Case, view: &DecisionView) -> Result<Option<(String, Time)>, Wait> {
    // A power feed that comes back has repaired no server.
    if matches!(case.wait, Some(Wait::Alarm(AlarmWait::CorrelatedAlarms { .. }))) {
        return Ok(None);
    }

    let mut readings = Vec::new();
    let mut last_end = None;
    for key in &case.faults {
        let is_in_storm = view.storms.iter().any(|storm| storm.faults.contains(key));
        let fault = view.find_fault(key)?.filter(|_| InPlaceKind::of_redundant_part(&key.class).is_some());
        let Some(fault) = fault.filter(|fault| !fault.is_firing() && !is_in_storm) else { return Ok(None) };

        // A part that flaps reads good most of the time.
        let confirm = &view.fault_policy(case, key)?.confirm;
        let failures = fault.count_failures_since(time_before(case.opened_at, confirm.within.0));
        if failures >= confirm.or_episodes.max(2) as usize {
            return Ok(None);
        }

        let Some(query) = sensor_query_for_fault(key, case, view)? else { return Ok(None) };
        let reading = part_reading(key, query, case, view)?;
        if !reading.good {
            return Ok(None);
        }
        readings.push(reading.text);
        last_end = last_end.max(fault.last_alert_ended_at());
    }
    Ok(last_end.filter(|end| *end > case.phase.since()).map(|end| (readings.join(", "), end)))
}
