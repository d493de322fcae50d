//! A case's updates on the status page: one for each change that customers can notice.

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::plan::Plan;
use pitlane_model::status_page::maintenance::{
    EtaStatus, GuestHarm, MaintenanceChange, MaintenanceStage, MaintenanceUpdate, PublicMaintenance,
};
use pitlane_model::time::{Time, time_after};

use crate::clock::is_date_missed;
use crate::customers::is_emergency;
use crate::schedule::harm_by_guest;
use crate::time_box;
use crate::view::DecisionView;

/// While the end is unknown, the next update follows after this time. It doubles with each update, up to 16 hours.
const UPDATE_INTERVAL: Duration = Duration::from_secs(30 * 60);
/// Added to a new estimate, so that it is not corrected again a minute later.
const ESTIMATE_MARGIN: Duration = Duration::from_secs(10 * 60);

/// The case's public record with any new update added; `None` if nothing is public yet. `plan` is the approved plan, if
/// this turn has one.
pub(crate) fn updated_maintenance(
    previous_record: Option<&PublicMaintenance>,
    plan: Option<&Plan>,
    case: &Case,
    view: &DecisionView,
) -> Option<PublicMaintenance> {
    let harm = plan.map(|plan| harm_by_guest(plan, view).into_values().max().unwrap_or_default());
    let Some(mut maintenance) = previous_record.cloned() else {
        let latest = MaintenanceUpdate { harm: harm?, ..first_maintenance_update(case, view) };
        let public = case.schedule.date.is_some() || case.schedule.has_begun();
        return public.then_some(PublicMaintenance { case: case.id, earlier: Vec::new(), latest });
    };
    if let Some(update) = next_maintenance_update(&maintenance, harm, case, view) {
        maintenance.add_update(update);
    }
    Some(maintenance)
}

/// The first update: it announces the case's date, or says that the work begins immediately.
pub(crate) fn first_maintenance_update(case: &Case, view: &DecisionView) -> MaintenanceUpdate {
    let time_box = view.case_policy(case).map_or(UPDATE_INTERVAL, |policy| policy.respond.time_box.0);
    let date = case.schedule.pending_date();
    MaintenanceUpdate {
        at: view.now,
        change: MaintenanceChange::Stage,
        stage: if date.is_some() { MaintenanceStage::Announced } else { MaintenanceStage::Moving },
        begins: date.map_or(view.now, |date| date.begins),
        ends: date
            .or(case.schedule.date.filter(|date| date.ends > view.now))
            .map_or(time_after(view.now, time_box), |date| date.ends),
        eta: EtaStatus::OnTime,
        harm: GuestHarm::Nothing,
        emergency: is_emergency(case),
    }
}

fn next_maintenance_update(
    maintenance: &PublicMaintenance,
    harm: Option<GuestHarm>,
    case: &Case,
    view: &DecisionView,
) -> Option<MaintenanceUpdate> {
    let last = maintenance.latest;
    let (stage, harm) = (public_stage(case, last.stage, view), harm.unwrap_or(last.harm));
    let same = MaintenanceUpdate { at: view.now, change: MaintenanceChange::Stage, stage, ..last };
    let fresh = MaintenanceUpdate { harm, stage, ..first_maintenance_update(case, view) };
    let moved = (fresh.begins, fresh.ends, stage) != (last.begins, last.ends, last.stage);
    Some(match stage {
        // Finished work is reopened only if it starts again, as when a fault returns before the case is closed.
        _ if last.stage.is_over() && stage != MaintenanceStage::Moving => return None,
        MaintenanceStage::Announced if moved && case.schedule.date.is_some() => {
            let is_same_date = (fresh.begins, fresh.ends) == (last.begins, last.ends);
            MaintenanceUpdate {
                change: if is_same_date { MaintenanceChange::Stage } else { MaintenanceChange::Moved },
                ..fresh
            }
        }
        MaintenanceStage::Announced if case.schedule.date.is_none() && view.now > last.begins => {
            MaintenanceUpdate { stage: MaintenanceStage::Postponed, ..same }
        }
        MaintenanceStage::Done => MaintenanceUpdate {
            ends: view.now,
            eta: if last.eta == EtaStatus::OnTime { EtaStatus::OnTime } else { EtaStatus::Late },
            ..same
        },
        _ if stage.is_under_way() && !last.stage.is_under_way() => fresh,
        _ if stage != last.stage => same,
        // If the expected harm to guests has grown, publish that at once. A reduction is published only when the work
        // begins, because a guest that is stopped now may run again by then.
        _ if harm > last.harm => MaintenanceUpdate { change: MaintenanceChange::Effect, harm, ..same },
        _ if stage.is_under_way() && view.now >= last.ends => {
            let (eta, ends) = estimate_new_end(maintenance, case, view);
            MaintenanceUpdate { change: MaintenanceChange::Late, eta, ends, ..same }
        }
        _ => return None,
    })
}

fn public_stage(case: &Case, last_stage: MaintenanceStage, view: &DecisionView) -> MaintenanceStage {
    let ends = matches!(case.phase, Phase::GivingBack { .. } | Phase::Closed { .. });
    match (&case.phase, case.schedule.pending_date()) {
        _ if ends && !case.schedule.has_begun() => MaintenanceStage::Cancelled,
        _ if ends && !case.is_holding_node() => MaintenanceStage::Done,
        (_, Some(date)) if is_date_missed(date, case, view) => MaintenanceStage::Postponed,
        (_, Some(_)) => MaintenanceStage::Announced,
        (Phase::Draining { .. }, _) => MaintenanceStage::Moving,
        (Phase::HandedOver { .. }, _) => MaintenanceStage::Working,
        (Phase::Proving { .. } | Phase::GivingBack { .. }, _) => MaintenanceStage::Checking,
        _ => last_stage,
    }
}

/// Returns the new end time to publish for work that is late. It is an estimate if the remaining work needs no person
/// and the previous estimate was not missed. Otherwise the time of the next update is published in its place.
fn estimate_new_end(maintenance: &PublicMaintenance, case: &Case, view: &DecisionView) -> (EtaStatus, Time) {
    let home = time_box::compute_time_box(case, view).and_then(|time_box| time_box.home);
    if let Some(home) = home.filter(|_| maintenance.latest.eta != EtaStatus::Late) {
        return (EtaStatus::Late, time_after(home, ESTIMATE_MARGIN));
    }
    let times = maintenance.updates().filter(|update| update.change == MaintenanceChange::Late).count();
    (EtaStatus::Unknown, time_after(view.now, UPDATE_INTERVAL * (1 << times.min(5))))
}
