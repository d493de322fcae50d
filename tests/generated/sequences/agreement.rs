//! "May this node leave?" has one answer: in `check`, `plan`, `drain`, `--standalone`, the loop and the pages.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use pitlane::model::case::{Case, Origin, Phase};
use pitlane::model::ids::{HostName, NodeName};
use pitlane::model::seen::{Blind, Trouble};
use pitlane::model::shown::{Judged, May};
use pitlane::model::verdict::Verdict;
use pitlane::model::wait::Wait;
use pitlane::ports::Looker as _;
use pitlane::reconcile::Reconciler;

use super::Property;
use super::run::Run;
use crate::stories::harness::outside;
use crate::stories::kept::Kept;

/// Judges every node on request, then lets the loop turn at the same instant.
pub async fn check(run: &mut Run<'_>) -> Result<BTreeMap<NodeName, Judged>, String> {
    let nodes: Vec<NodeName> = run.teller.ports.world().nodes.keys().cloned().collect();
    let mut all = BTreeMap::new();
    for node in nodes {
        let judged = run.teller.judge(&node).await?;
        blames_nobody_else(run, &judged.verdict);
        standalone(run, &judged).await?;
        all.insert(node, judged);
    }
    round_plan(run).await?;
    let before = run.shown();
    run.wait(0).await?;
    let after = run.shown();
    for case in &after.state.cases {
        run.findings.expect(
            Property::ConfigurationIsNotBlamed,
            !case.wait.iter().any(blames_configuration),
            || format!("case {} waits: {:?}", case.id, case.wait),
        );
        let unchanged =
            |old: &Case| (old.id, &old.origin, &old.phase) == (case.id, &case.origin, &case.phase);
        if let Some(judged) = all.get(&case.node).filter(|_| before.state.cases.iter().any(unchanged)) {
            same_as_the_loop(run, case, judged);
        }
    }
    Ok(all)
}

/// `pitlane check NODE`, then `pitlane drain NODE --when-clear`: the new case gets the verdict that was shown.
pub async fn drain(run: &mut Run<'_>, node: &NodeName, yes: bool) -> Result<(), String> {
    let judged = run.teller.judge(node).await?;
    let expected = &judged.of_manual_drain().verdict;
    let before = run.shown();
    run.happen(&format!("ask drain {node}{}", if yes { " yes" } else { "" })).await?;
    let shown = run.shown();
    let asked = |case: &&Case| &case.node == node && matches!(case.origin, Origin::Person { .. });
    let is_new = !before.state.cases.iter().any(|case| asked(&case));
    let Some(case) = shown.state.cases.iter().find(asked).filter(|_| is_new) else { return Ok(()) };
    let agrees = match (shown.show.verdicts.get(node), &case.phase) {
        (Some(verdict), _) if !is_incomplete(verdict) => reasons(verdict) == reasons(expected),
        (None, Phase::Draining { .. }) => expected.clear(),
        _ => return Ok(()),
    };
    run.findings.expect(Property::DrainAgreesWithCheck, agrees, || {
        format!("{node}: check says {:?}, its drain {:?}", reasons(expected), case.wait)
    });
    Ok(())
}

fn same_as_the_loop(run: &mut Run, case: &Case, judged: &Judged) {
    let (shown, node) = (run.shown(), &case.node);
    let Some(verdict) = shown.show.verdicts.get(node).filter(|verdict| !is_incomplete(verdict)) else {
        return;
    };
    let (asked, own) = (reasons(&judged.verdict), reasons(verdict));
    run.findings.expect(Property::LoopAgreesWithCheck, asked == own, || {
        format!("{node}: check says {asked:?}, the loop {own:?}")
    });
    let line = shown.nodes(|_| None).into_iter().find(|line| &line.name == node);
    if let Some(on_page) = line.and_then(|line| line.verdict) {
        let asked = May::of(&judged.verdict);
        run.findings.expect(Property::PagesAgreeWithCheck, on_page.answer == asked, || {
            format!("{node}: check says {asked:?}, the overview {:?}", on_page.answer)
        });
    }
    if let Some(hash) = case.awaits_approval().filter(|_| case.asks_for_approval()) {
        let printed = judged.plan.as_ref().map(|plan| plan.hash());
        run.findings.expect(Property::PlanCanBeApproved, printed.as_ref() == Some(hash), || {
            format!("{node}: plan prints another hash than case {} asks for", case.id)
        });
    }
}

/// A process without the service's store. While no node is held, only the budgets that count history may differ.
async fn standalone(run: &mut Run<'_>, judged: &Judged) -> Result<(), String> {
    let (teller, node) = (&run.teller, &judged.verdict.node);
    if run.shown().state.cases.iter().any(|case| case.holds_the_node() || !case.owed.nothing()) {
        return Ok(());
    }
    let store = Kept::in_memory(&teller.ports);
    let world =
        outside(&teller.ports, &store, &teller.scythe, &teller.rules, &Arc::default(), &teller.customers);
    let alone = Reconciler::new(world, teller.rules.clone(), Arc::default());
    let alone = alone.judge(node).await.map_err(|why| why.to_string())?;
    let of_the_cluster = |verdict: &Verdict| -> BTreeSet<String> {
        let of_history = |wait: &Wait| matches!(wait, Wait::DrainsToday { .. } | Wait::ManyAlarm { .. });
        verdict.reasons().iter().filter(|wait| !of_history(wait)).map(Wait::subject).collect()
    };
    let (served, alone) = (of_the_cluster(&judged.of_manual_drain().verdict), of_the_cluster(&alone.verdict));
    run.findings.expect(Property::StandaloneAgreesWithCheck, served == alone, || {
        format!("{node}: the service says {served:?}, --standalone {alone:?}")
    });
    Ok(())
}

/// In a sequence every member is configured, and only pitlane sets flags.
fn blames_nobody_else(run: &mut Run, verdict: &Verdict) {
    let all = || verdict.checks.iter().flat_map(|check| &check.reasons);
    let blamed = all().find(|wait| blames_configuration(wait));
    run.findings.expect(Property::ConfigurationIsNotBlamed, blamed.is_none(), || {
        format!("check {}: {blamed:?}", verdict.node)
    });
    if holds_flags(run) {
        let foreign =
            all().find(|wait| matches!(wait, Wait::ForeignNoout { .. } | Wait::ForeignMaintenance { .. }));
        run.findings.expect(Property::OwnFlagsAreNotForeign, foreign.is_none(), || {
            format!("check {}: {foreign:?}", verdict.node)
        });
    }
}

async fn round_plan(run: &mut Run<'_>) -> Result<(), String> {
    if !holds_flags(run) {
        return Ok(());
    }
    let file = pitlane::config::round::parse("round", "round: trial\nwork: reboot")
        .map_err(|why| why.to_string())?;
    // It is refused while a node is offline.
    let Ok(Ok(round)) = run.teller.reconciler.plan_round(&file).await else { return Ok(()) };
    let foreign = round.nodes.iter().flat_map(|entry| {
        let host = HostName::from(entry.node.as_str());
        [Wait::ForeignNoout { host }, Wait::ForeignMaintenance { node: entry.node.clone() }]
    });
    let foreign: Vec<String> = foreign.map(|wait| wait.to_string()).collect();
    let mut warnings = round.plan().into_iter().flat_map(|plan| &plan.warnings);
    let wrong = warnings.find(|warning| foreign.iter().any(|text| warning.contains(text)));
    run.findings
        .expect(Property::OwnFlagsAreNotForeign, wrong.is_none(), || format!("round plan: {wrong:?}"));
    Ok(())
}

fn holds_flags(run: &Run) -> bool {
    run.shown().state.cases.iter().any(|case| case.owed.noout.is_some() || case.owed.maintenance.is_some())
}

fn blames_configuration(wait: &Wait) -> bool {
    match wait {
        Wait::Verdict { reasons } => reasons.iter().any(blames_configuration),
        _ => matches!(wait, Wait::CannotSee { why: Blind::Unknown(Trouble::NotConfigured(_)), .. }),
    }
}

/// The loop reads the rest in its next turn.
fn is_incomplete(verdict: &Verdict) -> bool {
    verdict.reasons().iter().any(Wait::wants_a_deeper_look)
}

fn reasons(verdict: &Verdict) -> BTreeSet<String> {
    verdict.reasons().iter().map(Wait::subject).collect()
}
