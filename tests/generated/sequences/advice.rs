//! Every `pitlane` command that a message suggests must parse, and the service must accept it.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_decide::decide;
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::{CaseId, NodeName, RequestId};
use pitlane_model::journal::{JournalEvent, PersonEvent};
use pitlane_model::message::Message;
use pitlane_model::request::{OperatorRequest, RequestKind, RequestReply};
use pitlane_model::state::StoredState;
use pitlane_model::time::{format_timestamp, time_after};

use super::SequenceProperty;
use super::run::SequenceRun;
use pitlane_stories::operator::{is_subcommand, parse_command_line};

/// Checks all suggested commands. Returns those that submit a request and would currently be accepted.
pub(super) async fn check_advice(
    run: &mut SequenceRun<'_>,
    judged: &BTreeMap<NodeName, VerdictWithPlan>,
) -> Result<Vec<String>, String> {
    // Notices and refusals are stored as text and are about an earlier moment, so their commands are only parsed.
    for text in take_unchecked_messages(run).await? {
        extract_commands(run, &text);
    }
    let mut accepted = Vec::new();
    for (text, node) in current_advice(run, judged) {
        for line in list_suggested_commands(run, &text, node) {
            if is_blocked_alternative_to_repair_in_place(run, &line, judged) {
                continue;
            }
            let answer = match run.teller.request_for(parse_command_line(&line)?).await {
                Ok(None) => continue,
                Ok(Some(kind)) => dry_run_request(run, kind),
                Err(why) => Err(why),
            };
            run.findings.record_check(SequenceProperty::AdviceIsAccepted, answer.is_ok(), || {
                format!("\"{text}\", but `{line}` gets {answer:?}")
            });
            accepted.extend(answer.is_ok().then_some(line));
        }
    }
    Ok(accepted)
}

/// A repair in place offers a drain as a second way. That drain has a verdict of its own, whose remedies are checked too.
fn is_blocked_alternative_to_repair_in_place(
    run: &SequenceRun,
    line: &str,
    judged: &BTreeMap<NodeName, VerdictWithPlan>,
) -> bool {
    let Some(node) = line.strip_prefix("pitlane drain ").map(NodeName::from) else { return false };
    let is_in_place = run.turn_snapshot().state.cases.iter().any(|case| case.node == node && case.in_place.is_some());
    is_in_place && judged.get(&node).is_some_and(|judged| !judged.verdict.is_clear())
}

/// The remedies that `show`, `check` and `update show` print, each with the node that it is about.
fn current_advice<'a>(
    run: &SequenceRun,
    judged: &'a BTreeMap<NodeName, VerdictWithPlan>,
) -> Vec<(Message, Option<&'a NodeName>)> {
    let cases = &run.turn_snapshot().state.cases;
    let mut all = Vec::from_iter(run.round_view().and_then(|view| view.remedy).map(|remedy| (remedy, None)));
    for (node, judged) in judged {
        let case = cases.iter().find(|case| &case.node == node);
        let waits = judged.verdict.blocking_reasons().into_iter().chain(case.and_then(|case| case.wait.clone()));
        let id = case.map_or(CaseId(0), |case| case.id);
        all.extend(waits.map(|wait| (wait.remedy_for_case(id), Some(node))));
    }
    all.sort();
    all.dedup_by(|one, other| one.0 == other.0 && !one.0.contains("NODE"));
    all
}

/// The command lines of a remedy, with `NODE` and `TIME` filled in. Each must parse as a whole.
fn list_suggested_commands(run: &mut SequenceRun, remedy: &Message, node: Option<&NodeName>) -> Vec<String> {
    let node = node.map_or("NODE", NodeName::as_str);
    if remedy.suggested_commands().next().is_none() {
        // A wait may hold a stored remedy, whose commands are text.
        return extract_commands(run, &remedy.replace("NODE", node));
    }
    let time = format_time_next_week(run);
    let mut lines = Vec::new();
    for command in remedy.suggested_commands() {
        let line = command.to_string().replace("NODE", node).replace("TIME", &time);
        let parses = parse_command_line(&line).is_ok();
        run.findings.record_check(SequenceProperty::AdviceParses, parses, || format!("`{line}`"));
        lines.extend(parses.then_some(line));
    }
    lines
}

fn format_time_next_week(run: &SequenceRun) -> String {
    format_timestamp(time_after(run.teller.now(), Duration::from_secs(7 * 24 * 3600)))
}

/// The texts of the refusals and notices that no earlier check has seen.
async fn take_unchecked_messages(run: &mut SequenceRun<'_>) -> Result<Vec<String>, String> {
    let journal = run.teller.store.read_journal(None, 0, 10_000).await.map_err(|why| why.to_string())?;
    let refusals = journal.into_iter().filter_map(|(_, entry)| match entry.what {
        JournalEvent::Person(PersonEvent::Refused { why, .. }) => Some(why),
        _ => None,
    });
    let notices = run.teller.store.recorded_notices().into_iter().map(|notice| notice.body);
    Ok(refusals.chain(notices).filter(|text| run.messages_read.insert(text.clone())).collect())
}

/// Extracts the `pitlane` commands from a stored text. Prose may follow a command within its clause, so the longest prefix
/// that parses is taken.
fn extract_commands(run: &mut SequenceRun, text: &str) -> Vec<String> {
    let time = format_time_next_week(run);
    let mut all = Vec::new();
    for rest in text.split("pitlane ").skip(1) {
        let clause = rest.split([';', ',', ':', '.', '`', '\n']).next().unwrap_or_default();
        let clause = clause.replace("TIME", &time);
        let words: Vec<&str> = clause.split_whitespace().collect();
        if !words.first().is_some_and(|word| is_subcommand(word)) {
            continue;
        }
        let mut lines = (1..=words.len()).rev().map(|end| format!("pitlane {}", words[..end].join(" ")));
        let line = lines.find(|line| parse_command_line(line).is_ok());
        run.findings.record_check(SequenceProperty::AdviceParses, line.is_some(), || format!("`pitlane {clause}`"));
        all.extend(line);
    }
    all
}

/// Decides the last turn again with this request added. Nothing is stored, so every suggested command is tried on the
/// same state.
fn dry_run_request(run: &SequenceRun, kind: RequestKind) -> Result<(), String> {
    let snapshot = run.turn_snapshot();
    let id = RequestId::from("advised");
    let request =
        OperatorRequest { id: id.clone(), by: "colleague".into(), at: run.teller.now(), ask: kind, revision: None };
    let state = StoredState { requests: vec![request], ..StoredState::clone(&snapshot.state) };
    match decide(&state, &snapshot.observed, &run.teller.rules).decision.replies.remove(&id) {
        Some(RequestReply::Accepted { .. }) => Ok(()),
        Some(RequestReply::Refused { why, .. }) => Err(why.into()),
        None => Err("no reply".to_owned()),
    }
}
