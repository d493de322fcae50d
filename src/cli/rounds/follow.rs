//! Starts a rolling update, and prints its progress.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use pitlane_model::api::rounds::{NodeProgress, NodeProgressState, RoundView};
use pitlane_model::api::views::ServiceStatus;
use pitlane_model::ids::PlanHash;
use pitlane_model::json::ToJson;
use pitlane_model::message::{Message, message};
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::{RoundEnding, RoundRequest};
use pitlane_model::time::{Period, Time};
use serde_json::json;

use super::{PLANNING_TIMEOUT, format_next_command, round_api_path};
use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit, CliResult};
use crate::follow::{UNREACHABLE_MAX, WaitDeadline};
use crate::request::{request_and_await_reply, submit_and_await_acceptance};
use crate::{Printer, question, screen};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

pub(super) struct RoundFollower<'a> {
    client: &'a ServiceClient,
    name: String,
    /// Otherwise it follows only until the round has a plan.
    waits_for_end: bool,
    deadline: WaitDeadline,
    printer: Printer,
    /// Whether the person at the terminal is asked about each plan that awaits an approval.
    may_ask: bool,
    /// The plan to which that person has said yes. With `second_person` it goes on waiting.
    agreed: Option<PlanHash>,
    /// `--yes` has approved a plan whose warnings have not been printed yet.
    has_unread_warnings: bool,
    /// The command that follows the round again.
    follow_again: Message,
}

impl<'a> RoundFollower<'a> {
    /// With `wait_timeout`, it follows the round until it ends or that time has passed.
    pub(super) fn new(client: &'a ServiceClient, name: &str, wait_timeout: Option<Period>, printer: Printer) -> Self {
        Self {
            client,
            name: name.to_owned(),
            waits_for_end: wait_timeout.is_some(),
            deadline: WaitDeadline::from_timeout(wait_timeout.unwrap_or(PLANNING_TIMEOUT)),
            printer,
            may_ask: false,
            agreed: None,
            has_unread_warnings: false,
            follow_again: message!("[pitlane update show {name}]"),
        }
    }

    pub(super) fn asking_at_terminal(self) -> Self {
        let follow_again = if self.waits_for_end { message!("[pitlane update start]") } else { self.follow_again };
        Self { may_ask: true, follow_again, ..self }
    }

    pub(super) async fn start_and_follow(mut self, start: RoundRequest) -> CliResult {
        if let RoundRequest::Start { hash, yes, .. } = &start {
            self.has_unread_warnings = *yes;
            self.agreed.clone_from(hash);
        }
        request_and_await_reply(self.client, &RequestKind::Round(start), Some(&self.deadline), self.printer).await?;
        self.follow().await
    }

    pub(super) async fn follow(mut self) -> CliResult {
        let goes_on = message!("the rolling update continues; follow it: {}", self.follow_again);
        let time_left = self.deadline.time_left();
        tokio::select! {
            ended = self.poll_round() => ended,
            () = tokio::time::sleep(time_left) => Err(CliError::new(CliExit::Waiting, goes_on)),
            Ok(()) = tokio::signal::ctrl_c() => Err(CliError::new(CliExit::Interrupted, goes_on)),
        }
    }

    async fn poll_round(&mut self) -> CliResult {
        let Self { client, printer, waits_for_end, .. } = *self;
        let api_path = round_api_path(&self.name)?;
        let mut last = None;
        let mut printed_texts = BTreeSet::new();
        let mut seen_at = Instant::now();
        loop {
            tokio::time::sleep(POLL_INTERVAL).await;
            let view: RoundView = match client.get_json(&api_path).await {
                Err(stop) if stop.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => continue,
                other => other?,
            };
            seen_at = Instant::now();
            if view.plan.is_none() && view.end.is_none() && !view.needs_a_person {
                continue;
            }
            if let Some(hash) =
                view.to_approve.clone().filter(|hash| self.may_ask && self.agreed.as_ref() != Some(hash))
            {
                self.ask_and_approve(view, hash).await?;
                seen_at = Instant::now();
                continue;
            }

            if let Some(plan) = &view.plan
                && std::mem::take(&mut self.has_unread_warnings)
                && !view.shows_plan()
            {
                plan.describe_warnings().for_each(|warning| printer.print_hint(warning));
            }
            if let Some(changes) = describe_round_changes(client, &view, last.as_ref(), &mut printed_texts).await {
                let text = screen::fit_to_terminal(changes.trim_end());
                printer.print_event(&text, || json!({"event": "round", "round": view.to_json_value()}));
            }
            let next = format_next_command(&view);
            if (view.end.is_some() || !waits_for_end) && !next.is_empty() {
                printer.print_summary(&next);
            }
            match view.end.as_ref().map(|end| end.how) {
                Some(RoundEnding::Finished) => return Ok(CliExit::Done),
                Some(RoundEnding::Refused) => return Ok(CliExit::Refused),
                Some(RoundEnding::Stopped | RoundEnding::Missed) => return Ok(CliExit::Failed),
                None if waits_for_end => last = Some(view),
                None if view.plan.is_some() => return Ok(CliExit::Done),
                None => return Ok(if view.refusals.is_empty() { CliExit::Unseen } else { CliExit::Refused }),
            }
        }
    }

    async fn ask_and_approve(&mut self, view: RoundView, hash: PlanHash) -> Result<(), CliError> {
        let name = &self.name;
        let change = if self.agreed.is_some() { "The plan has changed.\n" } else { "" };
        let plan = RoundView { waits_for: None, remedy: None, ..view };
        if !question::ask_yes_or_no(message!("{change}{plan}"), "Approve this plan?").await {
            let text = message!("the plan was not approved, so {name} waits. To end it: [pitlane cancel {name}]");
            return Err(CliError::new(CliExit::Refused, text));
        }

        let approve = RoundRequest::Approve { round: name.clone(), hash: hash.clone() };
        submit_and_await_acceptance(self.client, &RequestKind::Round(approve), None).await?;
        self.agreed = Some(hash);
        Ok(())
    }
}

/// Describes the whole round when it begins, ends or starts to wait. Otherwise returns one line for each node that
/// has news.
async fn describe_round_changes(
    client: &ServiceClient,
    view: &RoundView,
    previous: Option<&RoundView>,
    printed_texts: &mut BTreeSet<String>,
) -> Option<Message> {
    let same = |previous: &&RoundView| {
        view.end.is_none() && (view.waits_for.is_none() || view.waits_for == previous.waits_for)
    };
    let Some(previous) = previous.filter(same) else { return Some(message!("{view}")) };
    let changed: Vec<_> = view.nodes.iter().filter(|new| record_if_news(new, &previous.nodes, printed_texts)).collect();
    if changed.is_empty() {
        return None;
    }
    // The service's clock may differ from this machine's, and all other times are the service's.
    let status = client.get_json::<ServiceStatus>("/api/v1/status").await;
    let now = status.map_or_else(|_| Time::now(), |status| status.now);
    let lines = changed.iter().map(|new| message!("{now}  {} {}: {}\n", new.node, new.state, new.text.to_one_line()));
    Some(lines.collect())
}

/// A node's new state is news. So is each reason why its health checks or its return wait, because these can last for
/// minutes. A reason counts once in a state, since the text may alternate between polls.
fn record_if_news(new: &NodeProgress, previous: &[NodeProgress], printed_texts: &mut BTreeSet<String>) -> bool {
    let is_state_new = !previous.iter().any(|old| old.node == new.node && old.state == new.state);
    if !matches!(new.state, NodeProgressState::Soaking | NodeProgressState::Returning) {
        return is_state_new;
    }
    if is_state_new {
        printed_texts.clear();
    }
    printed_texts.insert(new.text.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failing_health_check_is_printed_once() {
        let mut previous = Vec::new();
        let mut printed_texts = BTreeSet::new();
        for (state, text, is_news) in [
            (NodeProgressState::Draining, "still on the node: guests 101 and 102", true),
            (NodeProgressState::Draining, "still on the node: guest 102", false),
            (NodeProgressState::Soaking, "the health checks run", true),
            (NodeProgressState::Soaking, "bond0 is down", true),
            (NodeProgressState::Soaking, "the health checks run", false),
            (NodeProgressState::Soaking, "bond0 is down", false),
            (NodeProgressState::Returning, "bond0 is down", true),
        ] {
            let new = NodeProgress { node: "pve1".into(), state, text: text.into(), case: None, lines: Vec::new() };
            assert_eq!(record_if_news(&new, &previous, &mut printed_texts), is_news, "{state}: {text}");
            previous = vec![new];
        }
    }
}
