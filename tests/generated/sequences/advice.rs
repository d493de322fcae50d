//! A `pitlane` command that a message advises is one that the command line reads, and that the service accepts.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane::decide::decide;
use pitlane::model::ids::{CaseId, NodeName, RequestId};
use pitlane::model::note::Noted;
use pitlane::model::request::{Ask, Reply, Request};
use pitlane::model::shown::Judged;
use pitlane::model::state::State;
use pitlane::model::time::{after, to_the_second};

use super::Property;
use super::run::Run;
use crate::stories::operator::{is_subcommand, parse};

/// Returns the commands that ask for something and are accepted now.
pub async fn check(run: &mut Run<'_>, judged: &BTreeMap<NodeName, Judged>) -> Result<Vec<String>, String> {
    // Notices and refusals are about an earlier moment, so their commands are only parsed.
    for text in earlier_messages(run).await? {
        commands_in(run, &text);
    }
    let mut accepted = Vec::new();
    for text in current_advice(run, judged) {
        for line in commands_in(run, &text) {
            let answer = match run.teller.request_for(parse(&line)?).await {
                Ok(None) => continue,
                Ok(Some(ask)) => submit(run, ask),
                Err(why) => Err(why),
            };
            run.findings.expect(Property::AdviceIsAccepted, answer.is_ok(), || {
                format!("\"{text}\", but `{line}` gets {answer:?}")
            });
            accepted.extend(answer.is_ok().then_some(line));
        }
    }
    Ok(accepted)
}

/// What `show`, `check` and `round show` advise, with NODE and CASE filled in as their reader would.
fn current_advice(run: &Run, judged: &BTreeMap<NodeName, Judged>) -> Vec<String> {
    let cases = &run.shown().state.cases;
    let mut all = Vec::from_iter(run.round_view().and_then(|view| view.remedy));
    for (node, judged) in judged {
        let case = cases.iter().find(|case| &case.node == node);
        let waits = judged.verdict.reasons().into_iter().chain(case.and_then(|case| case.wait.clone()));
        let id = case.map_or(CaseId(0), |case| case.id);
        all.extend(waits.map(|wait| wait.remedy_for(id).replace("NODE", node.as_str())));
    }
    all.sort();
    all.dedup();
    all
}

/// Those that no earlier check has read.
async fn earlier_messages(run: &mut Run<'_>) -> Result<Vec<String>, String> {
    let journal = run.teller.store.journal(None, 0, 10_000).await.map_err(|why| why.to_string())?;
    let refusals = journal.into_iter().filter_map(|(_, note)| match note.what {
        Noted::Refused { why, .. } => Some(why),
        _ => None,
    });
    let notices = run.teller.store.notices().into_iter().map(|notice| notice.body);
    Ok(refusals.chain(notices).filter(|text| run.messages_read.insert(text.clone())).collect())
}

/// A command ends with its clause, and prose may follow it there: the longest beginning that parses counts.
fn commands_in(run: &mut Run, text: &str) -> Vec<String> {
    let time = to_the_second(after(run.teller.now(), Duration::from_secs(7 * 24 * 3600))).to_string();
    let mut all = Vec::new();
    for rest in text.split("pitlane ").skip(1) {
        let clause = rest.split([';', ',', ':', '.', '`', '\n']).next().unwrap_or_default();
        let clause = clause.replace("TIME", &time);
        let words: Vec<&str> = clause.split_whitespace().collect();
        if !words.first().is_some_and(|word| is_subcommand(word)) {
            continue;
        }
        let mut lines = (1..=words.len()).rev().map(|end| format!("pitlane {}", words[..end].join(" ")));
        let line = lines.find(|line| parse(line).is_ok());
        run.findings.expect(Property::AdviceParses, line.is_some(), || format!("`pitlane {clause}`"));
        all.extend(line);
    }
    all
}

/// Decides the last turn again with this request, and stores nothing: every advice is tried on the same state.
fn submit(run: &Run, ask: Ask) -> Result<(), String> {
    let (shown, id) = (run.shown(), RequestId::from("advised"));
    let request = Request { id: id.clone(), by: "colleague".into(), at: run.teller.now(), ask };
    let state = State { requests: vec![request], ..State::clone(&shown.state) };
    match decide(&state, &shown.observed, &run.teller.rules).replies.remove(&id) {
        Some(Reply::Accepted { .. }) => Ok(()),
        Some(Reply::Refused { why }) => Err(why),
        None => Err("no reply".to_owned()),
    }
}
