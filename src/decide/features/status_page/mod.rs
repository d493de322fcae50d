//! The updates of a case or a round on the status page: one for each change that customers can notice.

mod reminders;

use std::time::Duration;

use pitlane_model::case::{Case, Phase};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::CaseId;
use pitlane_model::status_page::maintenance::{
    EtaStatus, MaintenanceChange, MaintenanceStage, MaintenanceUpdate, PublicMaintenance,
};
use pitlane_model::time::{Time, time_after};
pub use reminders::decide_reminders;

use crate::rules::planned_work::is_emergency;
use crate::rules::time_box::compute_time_box;
use crate::view::{DecisionView, Reading, is_date_missed};

/// While the end is unknown, the next update follows after this time. It doubles with each update, up to 16 hours.
pub(crate) const UPDATE_INTERVAL: Duration = Duration::from_secs(30 * 60);
/// Added to a new estimate, so that it is not corrected again a minute later.
const ESTIMATE_MARGIN: Duration = Duration::from_secs(10 * 60);
/// A rolling update's delay is published ahead of its announced end once the forecast is this much later. Smaller
/// delays are often made up, and each new estimate costs every waiting customer a letter.
const FORESEEN_DELAY_MIN: Duration = Duration::from_secs(60 * 60);

/// The state of work in this turn, as far as it is public.
pub(crate) struct PublicProgress {
    pub stage: MaintenanceStage,
    /// The update with which the work would be announced or begun in this turn.
    pub first_update: MaintenanceUpdate,
    /// The worst harm of the approved plan, if this turn has one.
    pub harm: Option<GuestHarm>,
    pub has_date: bool,
    pub is_date_approved: bool,
    /// When the work will be over; `None` if that depends on a person.
    pub expected_end: Option<Time>,
}

/// What the status page last said about the case or round with this number.
pub(crate) fn latest_public_update(number: CaseId, view: &DecisionView) -> Option<MaintenanceUpdate> {
    view.state.maintenances.iter().find(|known| known.case == number).map(|known| known.latest)
}

/// The case's public record with any new update added; `None` if nothing is public yet. `harm` is that of the approved
/// plan, if this turn has one.
pub(crate) fn updated_maintenance_of_case(
    previous_record: Option<&PublicMaintenance>,
    harm: Option<GuestHarm>,
    case: &Case,
    view: &DecisionView,
) -> Option<PublicMaintenance> {
    let first_update = first_update_of_case(case, view);
    let Some(mut maintenance) = previous_record.cloned() else {
        let has_begun = case.schedule.has_begun();
        let stage = if has_begun { public_stage(case, first_update.stage, view) } else { first_update.stage };
        let latest = MaintenanceUpdate { harm: harm?, stage, ..first_update };
        let public = case.schedule.date.is_some() || has_begun;
        return public.then_some(PublicMaintenance { case: case.id, earlier: Vec::new(), latest });
    };

    let is_overdue = view.now >= maintenance.latest.ends;
    let progress = PublicProgress {
        stage: public_stage(case, maintenance.latest.stage, view),
        first_update,
        harm,
        has_date: case.schedule.date.is_some(),
        is_date_approved: case.schedule.approval_for_date.is_some(),
        expected_end: is_overdue.then(|| compute_time_box(case, view)?.home).flatten(),
    };

    if let Some(update) = next_maintenance_update(&maintenance, &progress, view) {
        maintenance.add_update(update);
    }
    Some(maintenance)
}

/// The first update: it announces the case's date, or says that the work begins immediately.
pub(crate) fn first_update_of_case(case: &Case, view: &DecisionView) -> MaintenanceUpdate {
    let time_box = view.case_policy(case).for_display().map_or(UPDATE_INTERVAL, |policy| policy.respond.time_box.0);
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
        rolling: false,
    }
}

/// The update that `progress` calls for, if customers can notice a change.
pub(crate) fn next_maintenance_update(
    maintenance: &PublicMaintenance,
    progress: &PublicProgress,
    view: &DecisionView,
) -> Option<MaintenanceUpdate> {
    let last = maintenance.latest;
    let stage = progress.stage;
    let harm = progress.harm.unwrap_or(last.harm);
    let stage_update = MaintenanceUpdate { at: view.now, change: MaintenanceChange::Stage, stage, ..last };
    let new_start = MaintenanceUpdate { harm, stage, ..progress.first_update };

    // Finished work is reopened only if it starts again, as when a fault returns before the case is closed.
    let starting_stage = if last.rolling { MaintenanceStage::Working } else { MaintenanceStage::Moving };
    if last.stage.is_over() && stage != starting_stage {
        return None;
    }

    if stage == MaintenanceStage::Announced {
        let postponement = MaintenanceUpdate { stage: MaintenanceStage::Postponed, ..stage_update };
        let was_announced = last.stage == MaintenanceStage::Announced;
        let has_known_date_passed = view.now > last.begins;
        let has_other_date = (new_start.begins, new_start.ends) != (last.begins, last.ends);

        if progress.has_date && has_other_date {
            if progress.is_date_approved {
                return Some(MaintenanceUpdate { change: MaintenanceChange::Moved, ..new_start });
            }
            // Customers learn only that the date they know has passed without the work.
            return (was_announced && has_known_date_passed).then_some(postponement);
        }
        if progress.has_date && !was_announced {
            return Some(MaintenanceUpdate { change: MaintenanceChange::Stage, ..new_start });
        }
        if !progress.has_date && has_known_date_passed {
            return Some(postponement);
        }
    }

    if stage == MaintenanceStage::Done {
        let eta = if last.eta == EtaStatus::OnTime { EtaStatus::OnTime } else { EtaStatus::Late };
        return Some(MaintenanceUpdate { ends: view.now, eta, ..stage_update });
    }
    if stage.is_under_way() && !last.stage.is_under_way() {
        return Some(new_start);
    }
    if stage != last.stage {
        return Some(stage_update);
    }

    // If the expected harm to guests has grown, publish that at once. A reduction is published only when the work
    // begins, because a guest that is stopped now may run again by then.
    if harm > last.harm {
        return Some(MaintenanceUpdate { change: MaintenanceChange::Effect, harm, ..stage_update });
    }

    if !stage.is_under_way() {
        return None;
    }
    let (eta, ends) = find_delay_to_publish(maintenance, progress.expected_end, view)?;
    Some(MaintenanceUpdate { change: MaintenanceChange::Late, eta, ends, ..stage_update })
}

/// The new end of work that is under way, if it is late or is known to become so.
fn find_delay_to_publish(
    maintenance: &PublicMaintenance,
    expected_end: Option<Time>,
    view: &DecisionView,
) -> Option<(EtaStatus, Time)> {
    let last = maintenance.latest;
    if view.now >= last.ends {
        return Some(estimate_new_end(maintenance, expected_end, view));
    }

    // A rolling update that loses a window knows a day ahead that it will be late. An unknown end promises nothing.
    if !last.rolling || last.eta == EtaStatus::Unknown {
        return None;
    }
    let end = expected_end?;
    let is_much_later = end > time_after(last.ends, FORESEEN_DELAY_MIN);
    is_much_later.then(|| (EtaStatus::Late, time_after(end, ESTIMATE_MARGIN)))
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
fn estimate_new_end(
    maintenance: &PublicMaintenance,
    expected_end: Option<Time>,
    view: &DecisionView,
) -> (EtaStatus, Time) {
    if let Some(end) = expected_end.filter(|_| maintenance.latest.eta != EtaStatus::Late) {
        return (EtaStatus::Late, time_after(end, ESTIMATE_MARGIN));
    }
    let times = maintenance.updates().filter(|update| update.change == MaintenanceChange::Late).count();
    (EtaStatus::Unknown, time_after(view.now, UPDATE_INTERVAL * (1 << times.min(5))))
}
