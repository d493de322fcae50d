//! `check`, `drain`, `init`, the loop and the web pages must all agree on whether a node may leave.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use pitlane_model::api::views::{VerdictOutcome, VerdictWithPlan};
use pitlane_model::case::schedule::find_acting_case;
use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::{GuestId, HostName, NodeName};
use pitlane_model::monitor::labels::AlertOrigin;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::{AccessWait, AlarmWait, BackupWait, BudgetWait, CheckWait, FlagWait, MaintenanceWait, Wait};
use pitlane_ports::LiveQueries as _;
use pitlane_reconcile::Reconciler;

use super::SequenceProperty;
use super::run::SequenceRun;
use pitlane_stories::harness::build_ports;
use pitlane_stories::story_store::StoryStore;

/// Requests a verdict for every node, then runs a turn at the same instant and compares the results.
pub(super) async fn check_agreement(run: &mut SequenceRun<'_>) -> Result<BTreeMap<NodeName, VerdictWithPlan>, String> {
    let nodes: Vec<NodeName> = run.teller.ports.lock_cluster().nodes.keys().cloned().collect();
    let mut all = BTreeMap::new();
    // The nodes share it, because creating the tables takes longer than a verdict.
    let empty_store = StoryStore::in_memory(&run.teller.ports);
    for node in nodes {
        let judged = run.teller.request_verdict(&node).await?;
        check_nothing_is_wrongly_blamed(run, &judged.verdict);
        compare_with_init(run, &judged, &empty_store).await?;
        all.insert(node, judged);
    }
    check_round_plan(run).await?;
    let before = run.turn_snapshot();
    let migrating_before = migrating_guests(run);
    run.run_for(0).await?;
    let migrating_after = migrating_guests(run);
    let after = run.turn_snapshot();
    for case in &after.state.cases {
        run.findings.record_check(
            SequenceProperty::ConfigurationIsNotBlamed,
            !case.wait.iter().any(blames_configuration),
            || format!("case {} waits: {:?}", case.id, case.wait),
        );
        // The loop already counts a migration that it orders in this turn, which `check` could not know.
        if migrating_after.difference(&migrating_before).any(|(_, source)| *source == case.node) {
            continue;
        }
        // `check` describes the case that acts on the node, and not the planned work that it has overtaken.
        if find_acting_case(&before.state.cases, &case.node).is_some_and(|acting| acting.id != case.id) {
            continue;
        }
        let unchanged = |old: &Case| (old.id, &old.origin, &old.phase) == (case.id, &case.origin, &case.phase);
        if let Some(judged) = all.get(&case.node).filter(|_| before.state.cases.iter().any(unchanged)) {
            compare_with_loop(run, case, judged.in_place.as_deref().unwrap_or(judged));
        }
    }
    Ok(all)
}

fn migrating_guests(run: &SequenceRun) -> BTreeSet<(GuestId, NodeName)> {
    let world = run.world();
    let migrating = world.guests.iter().filter(|(id, _)| world.running_migration(**id).is_some());
    migrating.map(|(id, guest)| (*id, guest.node.clone())).collect()
}

/// Runs `pitlane check NODE` and then `pitlane drain NODE --when-clear`. The new case must get the verdict that `check`
/// showed.
pub(super) async fn drain_and_compare_verdict(
    run: &mut SequenceRun<'_>,
    node: &NodeName,
    yes: bool,
) -> Result<(), String> {
    let judged = run.teller.request_verdict(node).await?;
    let expected = &judged.for_manual_drain().verdict;
    let before = run.turn_snapshot();
    run.play_line(&format!("ask drain {node}{}", if yes { " yes" } else { "" })).await?;
    let snapshot = run.turn_snapshot();
    let asked = |case: &&Case| &case.node == node && matches!(case.origin, CaseOrigin::Person { .. });
    let is_new = !before.state.cases.iter().any(|case| asked(&case));
    let Some(case) = snapshot.state.cases.iter().find(asked).filter(|_| is_new) else { return Ok(()) };
    let agrees = match (snapshot.display.verdicts.get(node), &case.phase) {
        _ if case.wait.as_ref().is_some_and(Wait::needs_detailed_read) => return Ok(()),
        (Some(verdict), _) if !is_incomplete(verdict) => reason_subjects(verdict) == reason_subjects(expected),
        (None, Phase::Draining { .. }) => expected.is_clear(),
        _ => return Ok(()),
    };
    run.findings.record_check(SequenceProperty::DrainAgreesWithCheck, agrees, || {
        format!("{node}: check says {:?}, its drain {:?}", reason_subjects(expected), case.wait)
    });
    Ok(())
}

fn compare_with_loop(run: &mut SequenceRun, case: &Case, judged: &VerdictWithPlan) {
    let snapshot = run.turn_snapshot();
    let node = &case.node;
    let Some(verdict) = snapshot.display.verdicts.get(node).filter(|verdict| !is_incomplete(verdict)) else {
        return;
    };
    let asked = reason_subjects(&judged.verdict);
    let own = reason_subjects(verdict);
    run.findings.record_check(SequenceProperty::LoopAgreesWithCheck, asked == own, || {
        format!("{node}: check says {asked:?}, the loop {own:?}")
    });
    let line = snapshot.node_summaries(|_| None).into_iter().find(|line| &line.name == node);
    if let Some(on_page) = line.and_then(|line| line.verdict) {
        let asked = VerdictOutcome::from_verdict(&judged.verdict);
        run.findings.record_check(SequenceProperty::PagesAgreeWithCheck, on_page.answer == asked, || {
            format!("{node}: check says {asked:?}, the overview {:?}", on_page.answer)
        });
    }
    if let Some(hash) = case.approvable_plan().filter(|_| case.needs_approval()) {
        let printed = judged.plan.as_ref().map(|plan| plan.approval_hash());
        run.findings.record_check(SequenceProperty::PlanCanBeApproved, printed.as_ref() == Some(hash), || {
            format!("{node}: plan prints another hash than case {} asks for", case.id)
        });
    }
}

/// Compares the verdict with that of `init`, which may lack the service's store. While no node is out, only budgets that
/// depend on history may differ.
async fn compare_with_init(
    run: &mut SequenceRun<'_>,
    judged: &VerdictWithPlan,
    store: &Arc<StoryStore>,
) -> Result<(), String> {
    let teller = &run.teller;
    let node = &judged.verdict.node;
    if run.turn_snapshot().state.cases.iter().any(|case| case.is_holding_node() || !case.owed.is_settled()) {
        return Ok(());
    }
    // Only the store tells which guests a person has chosen to shut down.
    if run.turn_snapshot().state.cases.iter().any(|case| &case.node == node && !case.guest_choices.shut_down.is_empty())
    {
        return Ok(());
    }
    // Only the store has the alerts of the built-in monitor.
    if run.turn_snapshot().display.faults.iter().any(is_reported_by_monitor) {
        return Ok(());
    }

    let world = build_ports(&teller.ports, store, &teller.crashes, &teller.rules, &Arc::default(), &teller.customers);
    let alone = Reconciler::new(world, teller.rules.clone(), Arc::default());
    let alone = alone.assess_node(node).await.map_err(|why| why.to_string())?;
    let of_the_cluster = |verdict: &Verdict| -> BTreeSet<String> {
        let of_history = |wait: &Wait| {
            matches!(
                wait,
                Wait::Budget(BudgetWait::DailyDrainLimit { .. }) | Wait::Alarm(AlarmWait::TooManyAlarms { .. })
            )
        };
        verdict.blocking_reasons().iter().filter(|wait| !of_history(wait)).map(reason_subject).collect()
    };
    // Only the store tells that a maintenance has interrupted a replication job. Without it the job has simply failed.
    let reasons = judged.for_manual_drain().verdict.blocking_reasons();
    let is_interrupted =
        reasons.iter().any(|wait| matches!(wait, Wait::Backup(BackupWait::ReplicationInterrupted { .. })));

    let served = of_the_cluster(&judged.for_manual_drain().verdict);
    let alone_reasons = alone.verdict.blocking_reasons();
    let alone = of_the_cluster(&alone.verdict);
    let agrees = served == alone || (is_interrupted && !alone.is_empty());
    run.findings.record_check(SequenceProperty::InitAgreesWithCheck, agrees, || {
        let describe = |reasons: &[Wait]| reasons.iter().map(Wait::to_string).collect::<Vec<_>>();
        format!("{node}: the service says {:?}, init {:?}", describe(&reasons), describe(&alone_reasons))
    });
    Ok(())
}

fn is_reported_by_monitor(fault: &Fault) -> bool {
    let mut firing = fault.episodes.iter().filter(|episode| episode.is_firing());
    firing.any(|episode| AlertOrigin::of_labels(&episode.labels) == AlertOrigin::Monitor)
}

/// Checks that the verdict blames neither the configuration nor foreign flags: every member is configured, and only
/// pitlane sets flags.
fn check_nothing_is_wrongly_blamed(run: &mut SequenceRun, verdict: &Verdict) {
    let all = || verdict.checks.iter().flat_map(|check| &check.reasons);
    let blamed = all().find(|wait| blames_configuration(wait));
    run.findings.record_check(SequenceProperty::ConfigurationIsNotBlamed, blamed.is_none(), || {
        format!("check {}: {blamed:?}", verdict.node)
    });
    if has_owed_flags(run) {
        let foreign = all().find(|wait| {
            matches!(
                wait,
                Wait::Flag(FlagWait::ForeignNoout { .. })
                    | Wait::Maintenance(MaintenanceWait::ForeignMaintenance { .. })
            )
        });
        run.findings.record_check(SequenceProperty::OwnFlagsAreNotForeign, foreign.is_none(), || {
            format!("check {}: {foreign:?}", verdict.node)
        });
    }
}

async fn check_round_plan(run: &mut SequenceRun<'_>) -> Result<(), String> {
    if !has_owed_flags(run) {
        return Ok(());
    }
    let file = pitlane_config::rounds::parse_round_file("round", "round: trial\nwork: reboot")
        .map_err(|why| why.to_string())?;
    // Planning a round is refused while a node is offline.
    let Ok(Ok(round)) = run.teller.reconciler.plan_round_or_explain_mistake(&file).await else { return Ok(()) };
    let foreign = round.nodes.iter().flat_map(|entry| {
        let host = HostName::from(entry.node.as_str());
        [
            Wait::Flag(FlagWait::ForeignNoout { host }),
            Wait::Maintenance(MaintenanceWait::ForeignMaintenance { node: entry.node.clone() }),
        ]
    });
    let foreign: Vec<String> = foreign.map(|wait| wait.to_string()).collect();
    let mut warnings = round.latest_plan().into_iter().flat_map(|plan| &plan.warnings);
    let wrong = warnings.find(|warning| foreign.iter().any(|text| warning.contains(text)));
    run.findings
        .record_check(SequenceProperty::OwnFlagsAreNotForeign, wrong.is_none(), || format!("round plan: {wrong:?}"));
    Ok(())
}

fn has_owed_flags(run: &SequenceRun) -> bool {
    run.turn_snapshot().state.cases.iter().any(|case| case.owed.noout.is_some() || case.owed.maintenance.is_some())
}

fn blames_configuration(wait: &Wait) -> bool {
    match wait {
        Wait::Check(CheckWait::Verdict { reasons, .. }) => reasons.iter().any(blames_configuration),
        _ => matches!(
            wait,
            Wait::Access(AccessWait::CannotSee { why: UnseenReason::Unknown(PortError::NotConfigured(_)), .. })
        ),
    }
}

/// Whether the verdict still needs a detailed read, which the loop makes in its next turn.
fn is_incomplete(verdict: &Verdict) -> bool {
    verdict.blocking_reasons().iter().any(Wait::needs_detailed_read)
}

fn reason_subjects(verdict: &Verdict) -> BTreeSet<String> {
    verdict.blocking_reasons().iter().map(reason_subject).collect()
}

/// A lack of quorum names the member that happened to be asked.
fn reason_subject(wait: &Wait) -> String {
    if wait.name() == "no-quorum" { wait.name().to_owned() } else { wait.deduplication_key() }
}
