//! Whatever waits without end says who must act.
//!
//! The cluster is left alone until nothing changes any more. What is still open then has a known end, or is marked as needing
//! a person, with something to do.

use pitlane::model::case::Case;
use pitlane::model::ids::NodeName;
use pitlane::model::shown::{NodeState, Shown};
use pitlane::model::wait::Wait;

use super::Property;
use super::run::Run;

/// Longer than any step of a sequence that ends by itself and names no time.
const STILL_SECS: u64 = 240;
/// A round over five nodes ends within so many of these periods.
const PERIODS_MAX: usize = 20;

pub async fn check(run: &mut Run<'_>) -> Result<(), String> {
    settle(run).await?;
    run.remark("nothing changes any more");
    let shown = run.shown();
    for case in &shown.state.cases {
        let holds = has_known_end(case.wait.as_ref()) || names_somebody(case, &shown);
        run.findings.expect(Property::EndlessCaseNamesSomebody, holds, || {
            format!("case {} of {} is {} and waits: {:?}", case.id, case.node, case.phase.name(), case.wait)
        });
    }
    let (Some(round), Some(view)) = (&shown.state.round, run.round_view()) else { return Ok(()) };
    let blocker = shown.state.cases.iter().find(|case| match &round.wait {
        Some(Wait::OtherCaseFirst { case: first, .. }) => case.id == *first,
        Some(_) => false,
        None => case.work.is_some(),
    });
    // Planned work of somebody else may keep the cluster half updated for months.
    let blocker = blocker.filter(|case| case.work.is_some() || case.schedule.awaited().is_none());
    let ends = has_known_end(blocker.map_or(round.wait.as_ref(), |case| case.wait.as_ref()));
    let somebody_works = shown.state.cases.iter().any(|case| case.wait == Some(Wait::Technician));
    let holds = ends || (view.remedy.is_some() && (view.needs_a_person || somebody_works));
    run.findings.expect(Property::EndlessRoundNamesSomebody, holds, || {
        format!("\"{}\" waits: {:?}", view.line, blocker.map_or(&round.wait, |case| &case.wait))
    });
    Ok(())
}

async fn settle(run: &mut Run<'_>) -> Result<(), String> {
    for _ in 0..PERIODS_MAX {
        let before = run.teller.store.newest_entry().await.map_err(|why| why.to_string())?;
        run.wait(STILL_SECS).await?;
        if before == run.teller.store.newest_entry().await.map_err(|why| why.to_string())? {
            return Ok(());
        }
    }
    Err("the journal grows without end".to_owned())
}

fn has_known_end(wait: Option<&Wait>) -> bool {
    match wait {
        Some(Wait::Verdict { reasons }) => reasons.iter().all(|reason| has_known_end(Some(reason))),
        Some(wait) => matches!(
            wait,
            Wait::Scheduled { .. }
                | Wait::FirstSoak { .. }
                | Wait::Soaking { .. }
                | Wait::Unconfirmed { .. }
                | Wait::DrainsToday { .. }
        ),
        None => false,
    }
}

/// A case may also point at another node, if that one's line on the overview asks for attention.
fn names_somebody(case: &Case, shown: &Shown) -> bool {
    let lines = shown.nodes(|_| None);
    let stands_out = |node: &NodeName| {
        let state = lines.iter().find(|line| &line.name == node).map(|line| line.state);
        matches!(state, Some(NodeState::NeedsPerson | NodeState::NotSeen | NodeState::Out))
    };
    match &case.wait {
        _ if case.needs_a_person() => true,
        Some(Wait::Technician) => true,
        Some(Wait::Verdict { reasons }) => reasons
            .iter()
            .any(|reason| matches!(reason, Wait::NodesOut { out, .. } if out.iter().all(stands_out))),
        Some(Wait::NodesOut { out, .. }) => out.iter().all(stands_out),
        // Its round is checked by itself.
        wait => case.work.is_some() && shown.state.round.as_ref().is_some_and(|round| round.wait == *wait),
    }
}
