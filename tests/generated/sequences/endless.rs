//! A case or round that waits indefinitely must say who has to act.
//!
//! The cluster runs undisturbed until nothing changes. Whatever is still open then must have a known end, or be marked
//! as needing a person and offer a remedy.

use std::time::Duration;

use pitlane_model::api::views::NodeDisplayState;
use pitlane_model::case::Case;
use pitlane_model::ids::NodeName;
use pitlane_model::time::age_at;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_model::wait::{
    AlarmWait, ApprovalWait, BudgetWait, CheckWait, ClusterWait, CustomerWait, DrainWait, MaintenanceWait, ProofDelay,
    RepairWait, RoundWait, Wait,
};

use super::SequenceProperty;
use super::run::SequenceRun;

/// Longer than any step that finishes by itself without announcing an end time.
const QUIET_PERIOD_SECS: u64 = 240;
/// A round over five nodes finishes within this many quiet periods.
const PERIODS_MAX: usize = 20;
const TIMEOUT_NOTICED_WITHIN: Duration = Duration::from_secs(30);
const IMMINENT_WITHIN: Duration = Duration::from_secs(600);

pub(super) async fn check_endless_waits(run: &mut SequenceRun<'_>) -> Result<(), String> {
    run_until_stable(run).await?;
    run.add_script_comment("nothing changes any more");
    let snapshot = run.turn_snapshot();
    for case in &snapshot.state.cases {
        let holds = has_known_end(case.wait.as_ref()) || names_who_must_act(case, &snapshot);
        run.findings.record_check(SequenceProperty::EndlessCaseNamesSomebody, holds, || {
            format!("case {} of {} is {} and waits: {:?}", case.id, case.node, case.phase.name(), case.wait)
        });
    }
    let (Some(round), Some(view)) = (&snapshot.state.round, run.round_view()) else { return Ok(()) };
    let blocker = snapshot.state.cases.iter().find(|case| match &round.wait {
        Some(Wait::Round(RoundWait::OtherCaseFirst { case: first, .. })) => case.id == *first,
        Some(_) => false,
        None => case.belongs_to_round(),
    });
    // Another case's planned work is no acceptable end, because it may leave the cluster half updated for months.
    let blocker = blocker.filter(|case| case.belongs_to_round() || case.schedule.pending_date().is_none());
    let ends = has_known_end(blocker.map_or(round.wait.as_ref(), |case| case.wait.as_ref()));
    let awaits_date_untouched =
        !round.has_begun() && matches!(round.wait, Some(Wait::Round(RoundWait::PlannedWorkFirst { .. })));
    let ends = ends || (awaits_date_untouched && view.over_by.is_some());
    let somebody_works =
        snapshot.state.cases.iter().any(|case| case.wait == Some(Wait::Repair(RepairWait::Technician)));
    let holds = ends || (view.remedy.is_some() && (view.needs_a_person || somebody_works));
    run.findings.record_check(SequenceProperty::EndlessRoundNamesSomebody, holds, || {
        format!("\"{}\" waits: {:?}", view.line, blocker.map_or(&round.wait, |case| &case.wait))
    });
    Ok(())
}

async fn run_until_stable(run: &mut SequenceRun<'_>) -> Result<(), String> {
    for _ in 0..PERIODS_MAX {
        let before = run.teller.store.last_journal_sequence().await.map_err(|why| why.to_string())?;
        let awaits_timeout = is_silent_node_within_timeout(run) || is_round_behind_imminent_work(run);
        run.run_for(QUIET_PERIOD_SECS).await?;
        if !awaits_timeout && before == run.teller.store.last_journal_sequence().await.map_err(|why| why.to_string())? {
            return Ok(());
        }
    }
    Err("the journal grows without end".to_owned())
}

/// A round gives a silent node longer than a quiet period. Its case is judged when that time is up.
fn is_silent_node_within_timeout(run: &SequenceRun<'_>) -> bool {
    let now = run.teller.now();
    let snapshot = run.turn_snapshot();
    let mut works = snapshot.state.cases.iter().filter_map(Case::active_helper_work);
    works.any(|work| {
        !work.is_stuck()
            && work.silent_since.is_some_and(|since| age_at(now, since) < work.back_within.0 + TIMEOUT_NOTICED_WITHIN)
    })
}

/// A round lets planned work go first that is about to begin. It is judged when that work has begun.
fn is_round_behind_imminent_work(run: &SequenceRun<'_>) -> bool {
    let now = run.teller.now();
    let snapshot = run.turn_snapshot();
    let wait = snapshot.state.round.as_ref().and_then(|round| round.wait.as_ref());
    let Some(Wait::Round(RoundWait::OtherCaseFirst { case: first, .. })) = wait else { return false };

    let blocker = snapshot.state.cases.iter().find(|case| case.id == *first);
    let date = blocker.and_then(|case| case.schedule.pending_date());
    date.is_some_and(|date| date.begins > now && age_at(date.begins, now) <= IMMINENT_WITHIN)
}

fn has_known_end(wait: Option<&Wait>) -> bool {
    match wait {
        Some(Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons })) => {
            reasons.iter().all(|reason| has_known_end(Some(reason)))
        }
        Some(wait) => matches!(
            wait,
            Wait::Customer(CustomerWait::Scheduled { .. })
                | Wait::Round(RoundWait::FirstSoak { .. })
                | Wait::Repair(RepairWait::Soaking { .. })
                // An alert that outlasts its time limit sends the node back to the technician.
                | Wait::Repair(RepairWait::Unproved { delay: Some(ProofDelay::AlertEnding), .. })
                | Wait::Cluster(ClusterWait::NodeBooting { .. })
                | Wait::Alarm(AlarmWait::Unconfirmed { .. })
                | Wait::Budget(BudgetWait::DailyDrainLimit { .. })
        ),
        None => false,
    }
}

/// Whether the case makes clear who must act. It may also refer to other nodes, if the overview highlights them.
fn names_who_must_act(case: &Case, snapshot: &TurnSnapshot) -> bool {
    let lines = snapshot.node_summaries(|_| None);
    let stands_out = |node: &NodeName| {
        let state = lines.iter().find(|line| &line.name == node).map(|line| line.state);
        matches!(state, Some(NodeDisplayState::NeedsPerson | NodeDisplayState::NotSeen | NodeDisplayState::Out))
    };
    let refers_to_marked_nodes = |wait: &Wait| match wait {
        Wait::Budget(BudgetWait::NodesOut { out, .. })
        | Wait::Maintenance(MaintenanceWait::HelperLimit { out, .. }) => out.iter().all(stands_out),
        _ => false,
    };
    match &case.wait {
        _ if case.needs_a_person() => true,
        Some(
            Wait::Repair(RepairWait::Technician)
            | Wait::Drain(DrainWait::GuestsStartedAtBoot { .. })
            | Wait::Approval(ApprovalWait::ObserveOnly),
        ) => true,
        Some(Wait::Check(CheckWait::Verdict { reasons, .. } | CheckWait::NotInPlaceNow { reasons })) => {
            reasons.iter().any(refers_to_marked_nodes)
        }
        Some(wait) if refers_to_marked_nodes(wait) => true,
        // A case that shares its round's wait is covered by the check of the round.
        wait => case.belongs_to_round() && snapshot.state.round.as_ref().is_some_and(|round| round.wait == *wait),
    }
}
