//! Asking for something: the request is stored by the service, its loop answers, and the answer is told.

use std::time::Duration;

use pitlane_model::case::{Case, Phase, PhaseName};
use pitlane_model::ids::{CaseId, NodeName, PlanHash};
use pitlane_model::plain::one_line;
use pitlane_model::request::{Ask, REQUEST_VALID_FOR, Reply};
use pitlane_model::rules::Mode;
use pitlane_model::shown::{Answered, CaseView, Judged, Receipt, Status};
use pitlane_model::time::Period;
use pitlane_model::verdict::{Answer, Verdict};
use pitlane_model::wait::Wait;
use pitlane_ports::random_hex;
use serde_json::json;

use super::Say;
use super::args::{DrainArgs, WaitArgs};
use super::client::{CallFailed, Client};
use super::exit::{Ended, Exit, Stop};
use super::follow::{Goal, Until, follow, left_alone, shown};
use super::meant::Meant;
use super::verdict;

/// The next turn answers; a turn may wait for a slow look.
const REPLY_WITHIN: Duration = Duration::from_secs(60);
const REPLY_EVERY: Duration = Duration::from_millis(300);

/// Asks, and waits for the answer. The case that it is about, if any.
pub async fn ask(
    client: &Client,
    ask: &Ask,
    until: Option<&Until>,
    say: Say,
) -> Result<Option<CaseId>, Stop> {
    let receipt = submit(client, ask).await?;
    let reply = Until::after(Period(until.map_or(REPLY_WITHIN, |until| until.left().min(REPLY_WITHIN))));
    loop {
        let answered: Answered =
            client.get(&format!("/api/v1/requests/{}", receipt.request)).await.map_err(|stop| {
                let text = format!(
                    "the request is stored, and its answer could not be read: {stop}. {}",
                    outlook(ask)
                );
                Stop::new(Exit::Waiting, text)
            })?;
        match answered.reply {
            Some(Reply::Accepted { case }) => {
                let text =
                    case.map_or_else(|| "Accepted.".to_owned(), |case| format!("Accepted: case {case}."));
                say.event(&text, || json!({"event": "accepted", "case": case}));
                return Ok(case);
            }
            Some(Reply::Refused { why }) => return Err(Stop::new(Exit::Refused, format!("refused: {why}"))),
            None if reply.over() => {
                let text = format!(
                    "the request is stored, and no turn has answered it in time; see `pitlane status`. {}",
                    outlook(ask)
                );
                return Err(Stop::new(Exit::Waiting, text));
            }
            None => tokio::time::sleep(REPLY_EVERY.min(reply.left())).await,
        }
    }
}

/// Has the service store the request. If the connection breaks before it says so, nobody here knows whether it did.
async fn submit(client: &Client, ask: &Ask) -> Result<Receipt, Stop> {
    // One key per command: when the first try's answer is lost, the second is the same request.
    let key = format!("cli-{}", random_hex::<16>());
    let first = match client.try_post("/api/v1/requests", ask, &key).await {
        Err(failed) if failed.stop.exit == Exit::Unseen => failed,
        other => return other.map_err(|failed| failed.stop),
    };
    client.try_post("/api/v1/requests", ask, &key).await.map_err(|CallFailed { stop, may_have_arrived }| {
        match first.may_have_arrived || may_have_arrived {
            true => {
                Stop::new(stop.exit, format!("the request may have been stored: {stop}. {}", outlook(ask)))
            }
            false => stop,
        }
    })
}

/// What becomes of a stored request that has no answer yet.
fn outlook(ask: &Ask) -> String {
    let counts = match ask.expires() {
        true => format!(
            "It counts if the service takes it up within {REQUEST_VALID_FOR}, also after a restart; later it is refused"
        ),
        false => "It counts as soon as the service takes it up, also after a restart".to_owned(),
    };
    format!("{counts}. `pitlane audit export` shows what became of it")
}

/// Asks for something about an open case; with `--wait` stays until it is closed.
pub async fn about(
    client: &Client,
    case: &Meant,
    what: impl FnOnce(CaseId) -> Ask,
    wait: Option<&WaitArgs>,
    say: Say,
) -> Ended {
    let until = wait.filter(|wait| wait.wait).map(|wait| Until::after(wait.timeout));
    let case = case.open(client).await?;
    let request = what(case);
    ask(client, &request, until.as_ref(), say).await?;
    if let Some(until) = until {
        return follow(client, case, Goal::Closed, &until, say).await;
    }
    // The request is accepted whether or not this second question is answered.
    if matches!(request, Ask::Abort { .. } | Ask::Done { .. })
        && let Ok(view) = client.get::<CaseView>(&format!("/api/v1/cases/{case}?limit=1")).await
        && let Some(text) = what_is_awaited(&view.case)
    {
        if say.json { say.hint(&text) } else { say.event(&text, || json!(null)) }
    }
    Ok(Exit::Done)
}

/// What keeps a case that was called off, or reported done, from closing by itself.
fn what_is_awaited(case: &Case) -> Option<String> {
    let wait = match &case.phase {
        Phase::HandedOver { cancelled: Some(_), claim: None, .. } if case.helper_work().is_none() => {
            &Wait::HandsOff
        }
        _ => case.wait.as_ref().filter(|_| case.needs_a_person())?,
    };
    let (what, remedy) = (one_line(&wait.to_string()), wait.remedy_for(case.id));
    Some(format!("Not everything goes back yet: {what}.\nTo do: {remedy}."))
}

/// Calls a drain off while the node is still pitlane's. Afterwards somebody may work on the machine, and only they know whether
/// the work is done or was never begun.
pub async fn undrain(client: &Client, case: &Meant, reason: &str, wait: &WaitArgs, say: Say) -> Ended {
    let id = case.open(client).await?;
    let view: CaseView = client.get(&format!("/api/v1/cases/{id}?limit=1")).await?;
    if matches!(view.case.phase, Phase::HandedOver { cancelled: None, .. })
        && view.case.helper_work().is_none()
    {
        let text = format!(
            "{} is with the technician. The work is done: pitlane done {id}; it is not wanted any more: pitlane abort {id} \
             --reason TEXT",
            view.case.node
        );
        return Err(Stop::new(Exit::Refused, text));
    }
    let what = |case| Ask::Abort { case, reason: reason.to_owned() };
    about(client, &Meant::Case(id), what, Some(wait), say).await
}

/// Agrees to a plan. A short hash is completed from the case, so that what is agreed to is always a whole one.
pub async fn approve(client: &Client, case: CaseId, plan: &str, say: Say) -> Ended {
    PlanHash::long_enough(plan).map_err(|why| Stop::new(Exit::Usage, why))?;
    let view: CaseView = client.get(&format!("/api/v1/cases/{case}?limit=1")).await?;
    let shown = match &view.case.phase {
        Phase::Preparing { shown, .. } => shown.clone(),
        _ => None,
    };
    let hash = match shown {
        Some(shown) => match shown.meant_by(plan) {
            Ok(()) => shown,
            Err(why) => {
                let text = format!("case {case}: {why}; `pitlane plan {}` shows it", view.case.node);
                return Err(Stop::new(Exit::Refused, text));
            }
        },
        None if plan.len() == 64 => PlanHash(plan.to_owned()),
        None => {
            let text = format!("case {case} waits for no plan to be approved; see `pitlane show {case}`");
            return Err(Stop::new(Exit::Refused, text));
        }
    };
    ask(client, &Ask::Approve { case, hash }, None, say).await?;
    Ok(Exit::Done)
}

/// What a verdict means for a script: yes, no, or blind.
pub fn exit_of(verdict: &Verdict) -> Exit {
    if verdict.clear() {
        Exit::Done
    } else if verdict.checks.iter().any(|check| check.answer == Answer::Block) {
        Exit::Refused
    } else {
        Exit::Unseen
    }
}

/// Asks for a drain. Refuses with the verdict's reasons while it is no, unless the case may wait. `--timeout` counts
/// from here on.
pub async fn drain(client: &Client, args: &DrainArgs, say: Say) -> Ended {
    let node = super::node(&args.node)?;
    let until = args.wait.wait.then(|| Until::after(args.wait.timeout));
    let status: Status = during(until.as_ref(), client.get("/api/v1/status")).await?;
    let observes = status.mode == Mode::Observe;
    if observes {
        say.hint(
            "Mode observe: nothing will be touched, also with --yes; the case only shows what would be done.",
        );
    }
    let watched = async |case, until: &Until| match args.standalone {
        true => shown(client, case, Goal::Drained, until, say).await,
        false => follow(client, case, Goal::Drained, until, say).await,
    };
    let under_way = status.cases.iter().find(|case| case.node == node && case.phase == PhaseName::Draining);
    if let (Some(until), Some(case)) = (&until, under_way) {
        say.hint(&format!("Case {} drains {node} already.", case.id));
        return watched(case.id, until).await;
    }
    let path = format!("/api/v1/nodes/{node}/verdict");
    let judged: Judged = during(until.as_ref(), client.get(&path)).await?;
    let judged = judged.of_manual_drain();
    if !judged.verdict.clear() && !args.when_clear {
        say.print(judged, || verdict::short(&judged.verdict, ""));
        say.hint("Nothing was asked for. With --when-clear the case is opened and waits until it is yes.");
        return Ok(exit_of(&judged.verdict));
    }
    let request =
        Ask::Drain { node: NodeName::from(args.node.as_str()), reason: args.reason.clone(), yes: args.yes };
    let case = match ask(client, &request, until.as_ref(), say).await {
        // Whether it is a member at all cannot be seen; that is no "no".
        Err(stop) if stop.exit == Exit::Refused && exit_of(&judged.verdict) == Exit::Unseen => {
            return Err(Stop::new(Exit::Unseen, stop.text));
        }
        other => other?,
    };
    match (case, until) {
        (Some(case), Some(_)) if observes => {
            let text = format!("case {case} is open and waits: {}", Wait::ObserveOnly);
            Err(Stop::new(Exit::Waiting, format!("{text}; {}", Wait::ObserveOnly.remedy_for(case))))
        }
        (Some(case), Some(until)) => watched(case, &until).await,
        (Some(case), None) => {
            let view: CaseView = client.get(&format!("/api/v1/cases/{case}?limit=1")).await?;
            say.hint(&left_alone(&view.case, Goal::Drained));
            Ok(Exit::Done)
        }
        (None, _) => Ok(Exit::Done),
    }
}

/// Within the command's own time, if it has one.
async fn during<T>(until: Option<&Until>, asking: impl Future<Output = Result<T, Stop>>) -> Result<T, Stop> {
    match until {
        Some(until) => until.during(asking).await,
        None => asking.await,
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn whatever_the_api_can_be_asked_has_a_command() {
        let description = include_str!("../../docs/openapi.yaml");
        let line = description.lines().find_map(|line| line.trim().strip_prefix("ask: {enum: ["));
        let names = line.expect("the list").trim_end_matches("]}").split(", ");
        // That is `drain --at`.
        let names = names.map(|name| if name == "schedule" { "drain" } else { name });
        let commands = crate::args::Cli::command();
        let without: Vec<&str> = names.filter(|name| commands.find_subcommand(name).is_none()).collect();
        assert!(without.is_empty(), "{without:?}");
    }
}
