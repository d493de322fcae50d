//! The time box: how long a node may be out of service, and the last moment at which an abort still restores everything
//! in time.

use std::time::Duration;

use pitlane_model::case::time_box::{TimeBox, TimeLimitScope};
use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::owed::GuestLocation;
use pitlane_model::time::{Period, Time, age_at, format_timestamp, time_after, time_before};
use pitlane_model::wait::{ClusterWait, DiskStep, RepairWait, Wait};

use crate::rules::migration_tasks::expected_migration_time;
use crate::view::{DecisionView, Reading};

/// The longest soak after an abort. Nothing was repaired, so the soak only has to cover the machine's return.
pub(crate) const MAX_SOAK_AFTER_ABORT: Duration = Duration::from_secs(300);
/// A server needs a few minutes from power-on until it is a member again; one with much memory needs ten.
const BOOT_TIME: Duration = Duration::from_secs(600);
/// The time to leave maintenance mode: two ten-second cycles of HA's manager and its workers, and one observation by
/// pitlane.
const MAINTENANCE_EXIT_TIME: Duration = Duration::from_secs(40);
/// The time to clear noout: one observation, the command, and the observation that confirms it.
const NOOUT_CLEAR_TIME: Duration = Duration::from_secs(30);
/// The case's deadlines for returning its node to service. `None` if the case has not changed the cluster yet, or its
/// policy is unknown.
pub(crate) fn compute_time_box(case: &Case, view: &DecisionView) -> Option<TimeBox> {
    let policy = view.case_policy(case).if_known("nothing is aborted without a policy")?;
    // Emptying a large disk takes days, and the data has all its copies meanwhile.
    let is_emptying = matches!(case.wait, Some(Wait::DiskStep(DiskStep::OsdsEmptying { .. })));
    let since = oldest_node_debt_time(case).filter(|_| !is_emptying)?;
    let now = view.now;

    // A round may have a longer soak than the policy. The time box then grows by the difference.
    let usual = Period(policy.respond.time_box.0 + case.soak_period(policy).0.saturating_sub(policy.prove.soak.0));
    // For scheduled work, the time box lasts until the announced end.
    let within = case.schedule.date.map_or(usual, |date| Period::secs(age_at(date.ends, since).as_secs()));
    let ends = time_after(since, within.0);

    let guests = estimate_migration_time(
        view,
        case,
        |at| !matches!(at, GuestLocation::OnNode | GuestLocation::Home | GuestLocation::Stays { .. }),
        MoveDirection::Home,
    );
    let mut fixed = Duration::ZERO;
    if case.owed.noout.is_some() {
        fixed += NOOUT_CLEAR_TIME + view.rules.limits.clean_for.0;
    }
    if case.owed.maintenance.is_some() {
        fixed += MAINTENANCE_EXIT_TIME;
    }
    let online =
        view.cluster().is_known_and("the time for a boot is allowed for", |cluster| cluster.is_online(&case.node));
    let boot = if online { Duration::ZERO } else { BOOT_TIME };
    let soak = case.soak_period(policy).0;
    let home = fixed + guests;

    // No end is forecast while the case needs a person, because nobody knows when one will come.
    let stuck = case.wait.as_ref().is_some_and(|wait| wait.is_open_ended());
    // Nor is it known when an alert ends or a pool is rebuilt.
    let is_proof_delayed = matches!(case.wait, Some(Wait::Repair(RepairWait::Unproved { delay: Some(_), .. })));
    let with_technician = matches!(&case.phase, Phase::HandedOver { .. } | Phase::Stranded { .. });
    let back = match &case.phase {
        Phase::HandedOver { .. } | Phase::Stranded { .. } | Phase::Proving { .. } => {
            boot + soak.min(MAX_SOAK_AFTER_ABORT) + home
        }
        _ => home,
    };

    let scope = find_scope(case, within.0 + soak, now);
    let done_by = if scope == TimeLimitScope::Return { time_before(ends, boot + soak + home) } else { ends };

    Some(TimeBox {
        scope,
        within,
        since,
        ends,
        way_back: Period::secs(back.as_secs()),
        abort_by: time_before(ends, back),
        done_by: with_technician.then_some(done_by),
        home: match &case.phase {
            _ if stuck || is_proof_delayed || case.in_place.is_some() => None,
            Phase::GivingBack { .. } => Some(time_after(now, home)),
            Phase::Proving { soaking_since, cancelled, .. } => {
                let soak = if cancelled.is_some() { soak.min(MAX_SOAK_AFTER_ABORT) } else { soak };
                Some(time_after(time_after(soaking_since.unwrap_or(now), soak).max(now), boot + home))
            }
            _ => None,
        },
        empty: match &case.phase {
            Phase::Draining { .. } if !stuck => {
                let on_node = |at: &GuestLocation| matches!(at, GuestLocation::OnNode | GuestLocation::Leaving { .. });
                expected_drain_end_time(case, now).or_else(|| {
                    Some(time_after(now, estimate_migration_time(view, case, on_node, MoveDirection::Away)))
                })
            }
            _ => None,
        },
        basis: view.migration_rates().forecast_basis(),
    })
}

/// A phase after "done" that lasts longer than `patience` counts as a failure, unless the checks pass.
fn find_scope(case: &Case, patience: Duration, now: Time) -> TimeLimitScope {
    if case.schedule.date.is_some() || case.belongs_to_round() || case.pending_cancellation().is_some() {
        return TimeLimitScope::Return;
    }

    let goes_well = case.wait.as_ref().is_none_or(|wait| {
        let has_failed = wait.needs_operator_action() && !wait.is_gap_in_readings();
        let is_offline = *wait == Wait::Cluster(ClusterWait::NodeNotBack);
        let is_slow = age_at(now, case.phase.since()) > patience;
        // A soak outlasts a missing reading.
        let is_soaking = matches!(case.phase, Phase::Proving { soaking_since: Some(_), .. });
        is_soaking || wait.is_repair_confirmed() || !(has_failed || is_offline || is_slow)
    });
    match &case.phase {
        Phase::HandedOver { claim: Some(claim), .. } if age_at(now, claim.at) < BOOT_TIME => TimeLimitScope::Suspended,
        Phase::Proving { cancelled: None, .. }
        | Phase::GivingBack { why: CaseEnding::Returned | CaseEnding::RepairedInPlace, .. }
            if goes_well =>
        {
            TimeLimitScope::Suspended
        }
        Phase::GivingBack { .. } => TimeLimitScope::Return,
        _ => TimeLimitScope::Work,
    }
}

/// By when a technician should report the work as done, as a work order and its notice say it. It is never in the past.
pub(crate) fn describe_work_deadline(case: &Case, view: &DecisionView) -> String {
    let limits =
        compute_time_box(case, view).map(|time_box| [time_box.done_by.unwrap_or(time_box.ends), time_box.ends]);
    match limits.into_iter().flatten().find(|limit| *limit > view.now) {
        Some(limit) => format_timestamp(limit),
        None => "as soon as possible".to_owned(),
    }
}

/// Returns when the node is expected to be empty. This is the approved plan's forecast, plus the longest delay among
/// the guests that have not started to move. Returns `None` if there is no forecast or that time has passed.
fn expected_drain_end_time(case: &Case, now: Time) -> Option<Time> {
    let Phase::Draining { since, clearance, .. } = &case.phase else { return None };
    let plan = clearance.plan();
    // `took.since` is when guests began to leave. One from before this phase belongs to an earlier plan.
    let began = case.drain_timer.map(|timer| timer.since).filter(|began| began >= since).unwrap_or(now);
    let at = |secs| time_after(began, Duration::from_secs(secs));
    let on_node = case.owed.guests.iter().filter(|(_, debt)| debt.at == GuestLocation::OnNode);
    let late = on_node.filter_map(|(id, _)| Some(age_at(now, at(plan.expected_timing(*id)?.begins)))).max();
    Some(time_after(at(plan.forecast?.secs), late.unwrap_or_default())).filter(|empty| *empty > now)
}

/// Returns the time of the case's oldest open debt among noout, HA maintenance and the work order.
fn oldest_node_debt_time(case: &Case) -> Option<Time> {
    let owed = &case.owed;
    let noout = owed.noout.as_ref().map(|(_, debt)| debt.since);
    let maintenance = owed.maintenance.as_ref().map(|debt| debt.since);
    let work_order = owed.work_order.as_ref().map(|debt| debt.since);
    [noout, maintenance, work_order].into_iter().flatten().min()
}

#[derive(Clone, Copy)]
enum MoveDirection {
    Away,
    Home,
}

/// Estimates how long these guests take to migrate: as many at a time as there are slots, and never less than the
/// slowest guest.
fn estimate_migration_time(
    view: &DecisionView,
    case: &Case,
    location_filter: impl Fn(&GuestLocation) -> bool,
    direction: MoveDirection,
) -> Duration {
    let packing = &view.rules.packing;
    let slots = match direction {
        MoveDirection::Away => packing.slots_out,
        MoveDirection::Home => packing.slots_into_drained_node(),
    };
    let slots = slots.max(1);

    // If unknown, no drain is aborted, so only the forecast is too early.
    let all: Vec<Duration> = case
        .owed
        .guests
        .iter()
        .filter(|(_, debt)| location_filter(&debt.at))
        .filter_map(|(id, _)| expected_migration_time(*id, &case.node, slots, view))
        .collect();
    let longest = all.iter().max().copied().unwrap_or_default();
    let sum: Duration = all.iter().sum();
    longest.max(sum / slots)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::{GuestKind, PowerState};
    use pitlane_model::owed::GuestDebt;
    use pitlane_model::plan::MoveTiming;
    use pitlane_model::plan::Plan;
    use pitlane_model::rates::{DrainForecast, DrainTimes, ForecastBasis};

    use super::*;
    use crate::fixture::{case_in_phase, draining_phase, empty_test_plan, secs_after_noon};

    #[test]
    fn the_node_is_empty_when_the_plan_said_unless_a_guest_is_late() {
        let forecast = Some(DrainForecast { secs: 300, stream: 1, basis: ForecastBasis::Default });
        let ha_expected = [(GuestId(7), MoveTiming { begins: 100, ends: 300 })].into();
        let mut case = case_in_phase(draining_phase(0, Plan { forecast, ha_expected, ..empty_test_plan() }));
        case.drain_timer = Some(DrainTimes::starting_at(secs_after_noon(20), forecast));
        let leaving = GuestLocation::Leaving { to: None, since: secs_after_noon(120) };
        for (whereabouts, now, empty) in [
            (GuestLocation::OnNode, 60, Some(320)),
            (GuestLocation::OnNode, 180, Some(380)),
            (leaving.clone(), 310, Some(320)),
            (leaving, 330, None),
        ] {
            let debt = GuestDebt {
                name: "shop".into(),
                kind: GuestKind::Qemu,
                home: "pve2".into(),
                power_to_restore: PowerState::Running,
                ha: true,
                uses_host_cpu: false,
                no_failback: false,
                first_home: None,
                at: whereabouts,
                missing: None,
            };
            case.owed.guests.insert(GuestId(7), debt);
            assert_eq!(expected_drain_end_time(&case, secs_after_noon(now)), empty.map(secs_after_noon), "at {now}");
        }
    }
}
