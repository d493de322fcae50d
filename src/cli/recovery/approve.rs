//! `pitlane recovery approve`, and the progress that `--wait` prints until pitlane has no guest left to bring back.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use clap::Args;
use clap_complete::ArgValueCandidates;
use pitlane_model::api::recovery::{GuestExecutionView, GuestRestoreView, RecoveryAction, RecoveryPlan, RecoveryView};
use pitlane_model::ids::{GuestId, NodeName, PlanHash};
use pitlane_model::message::{Message, message};
use pitlane_model::recovery::RecoveryRequest;
use pitlane_model::request::RequestKind;
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;
use serde_json::json;

use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit, CliResult};
use crate::follow::{UNREACHABLE_MAX, WaitDeadline};
use crate::request::request_and_await_reply;
use crate::{Printer, complete};

pub(super) const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// A restore's progress is printed in steps of this many per cent.
const PERCENT_STEP: u8 = 10;

#[derive(Clone, Debug, Args)]
pub(super) struct ApproveRecoveryArgs {
    /// The node's name, as Proxmox shows it.
    #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
    node: String,
    /// The hash that `pitlane recovery NODE` shows.
    #[arg(long, value_name = "HASH")]
    plan: Option<String>,
    /// Show the progress until the approved guests are back. Ctrl-C ends only the command.
    #[arg(long)]
    wait: bool,
    /// Stop waiting this long after the command started.
    #[arg(long, value_name = "TIME", value_parser = read_duration, default_value = "24h")]
    timeout: Period,
}

pub(super) async fn approve_recovery(
    client: &ServiceClient,
    args: &ApproveRecoveryArgs,
    printer: Printer,
) -> CliResult {
    let deadline = args.wait.then(|| WaitDeadline::from_timeout(args.timeout));
    let node = crate::parse_node_name(&args.node)?;
    let Some(hash) = &args.plan else {
        return Err(CliError::new(CliExit::Usage, explain_missing_hash(client, &node).await?));
    };
    PlanHash::validate_prefix_length(hash).map_err(|why| CliError::new(CliExit::Usage, why))?;
    let request = RecoveryRequest::Approve { node: node.clone(), plan: PlanHash(hash.clone()) };
    request_and_await_reply(client, &RequestKind::Recovery(request), deadline.as_ref(), printer).await?;
    let Some(deadline) = deadline else { return Ok(CliExit::Done) };
    tokio::select! {
        ended = follow_recovery(client, &node, &deadline, printer) => ended,
        Ok(()) = tokio::signal::ctrl_c() => {
            let text = message!("the wait was interrupted. The recovery goes on: [pitlane recovery {node}]");
            Err(CliError::new(CliExit::Interrupted, text))
        }
    }
}

pub(super) async fn fetch_plan(client: &ServiceClient, node: &NodeName) -> Result<Option<RecoveryPlan>, CliError> {
    client.get_json::<RecoveryView>(&format!("/api/v1/recovery?node={node}")).await.map(|view| view.plan)
}

async fn explain_missing_hash(client: &ServiceClient, node: &NodeName) -> Result<Message, CliError> {
    let offer = fetch_plan(client, node).await?.and_then(|plan| plan.approval?.offer);
    Ok(offer.map_or_else(
        || message!("no recovery plan of {node} waits for an approval; see `[pitlane recovery {node}]`"),
        |offer| {
            message!(
                "nothing was approved, because --plan is missing. Read the plan: [pitlane recovery {node}]\n\
                 Approve it: [pitlane recovery approve {node} --plan {}]",
                offer.hash.short_form()
            )
        },
    ))
}

/// How the recovery stands after an approval was given or withdrawn.
pub(super) async fn describe_approval_state(
    client: &ServiceClient,
    node: &NodeName,
    request: &RecoveryRequest,
) -> Result<Message, CliError> {
    let Some(plan) = fetch_plan(client, node).await? else { return Ok(super::format_plan_command(node)) };
    let mut text = message!("{}.\n", plan.headline);
    let at_work = guests_with(&plan, GuestExecutionView::is_in_progress);
    if !at_work.is_empty() {
        text += describe_guests_at_work(&at_work, request);
    }
    Ok(text + describe_what_needs_people(&plan) + super::format_plan_command(node))
}

/// A stop also calls off a start that is held back, so a job that remains may not bring its guest back.
fn describe_guests_at_work(guests: &[GuestId], request: &RecoveryRequest) -> String {
    let guests = format_guest_ids(guests);
    match request {
        RecoveryRequest::Stop { .. } => {
            format!("pitlane begins no further guest. A job that has begun for {guests} runs to its end.\n")
        }
        _ => format!("pitlane brings {guests} back.\n"),
    }
}

fn guests_with(plan: &RecoveryPlan, is_wanted: impl Fn(&GuestExecutionView) -> bool) -> Vec<GuestId> {
    plan.lines.iter().filter(|line| line.execution.as_ref().is_some_and(&is_wanted)).map(|line| line.guest).collect()
}

fn describe_what_needs_people(plan: &RecoveryPlan) -> Message {
    let mut text = Message::new();
    let approval = plan.approval.clone().unwrap_or_default();
    text.extend(approval.held_back.map(|why| message!("pitlane begins no guest at the moment: {why}.\n")));
    if let Some(offer) = approval.offer {
        let whose = if offer.first_approver.is_some() { "a second person's" } else { "an" };
        text += message!("Waiting for {whose} approval: {}.\n", format_guest_ids(&offer.guests));
    }
    let left = guests_with(plan, |stage| matches!(stage, GuestExecutionView::NeedsPerson { .. }));
    text.extend((!left.is_empty()).then(|| message!("Left to you: {}.\n", format_guest_ids(&left))));
    text
}

/// Removes the commands of guests that pitlane can bring back, and repeats the next command below the list.
pub(super) fn format_plan_without_needless_commands(plan: &RecoveryPlan) -> Message {
    let is_offered = |line: &GuestRestoreView| line.execution == Some(GuestExecutionView::Offered);
    if !plan.lines.iter().any(is_offered) {
        return message!("{plan}{}", repeat_first_commands(plan));
    }
    let mut short = plan.clone();
    let node = &plan.node;
    short.lines.iter_mut().filter(|line| is_offered(line)).for_each(|line| line.todo = None);
    let by_hand = message!("To run the commands yourself: [pitlane recovery plan {node}]\n");
    if let Some(offer) = plan.approval.as_ref().and_then(|approval| approval.offer.as_ref()) {
        let hash = offer.hash.short_form();
        return message!("{short}\nTo approve: [pitlane recovery approve {node} --plan {hash} --wait]\n{by_hand}");
    }
    let confirmation = Some(RecoveryAction::ConfirmPowerOff { node: node.clone() });
    let next = plan.first.iter().filter(|step| step.action == confirmation).flat_map(|step| &step.commands);
    let next: Message = next.map(|command| message!("When you have seen that {node} is off: {command}\n")).collect();
    message!("{short}\n{by_hand}{next}")
}

/// The guests' commands push the first ones off the screen.
fn repeat_first_commands(plan: &RecoveryPlan) -> Message {
    let own_commands = plan.first.iter().filter(|step| step.action.is_some()).flat_map(|step| &step.commands);
    let lines: Message = own_commands.map(|command| message!("  {command}\n")).collect();
    if lines.is_empty() {
        return Message::new();
    }
    message!("\nBegin with these, as \"First\" above explains:\n{lines}")
}

async fn follow_recovery(
    client: &ServiceClient,
    node: &NodeName,
    deadline: &WaitDeadline,
    printer: Printer,
) -> CliResult {
    let mut printed = BTreeMap::new();
    let mut hint = Message::new();
    let mut seen_at = Instant::now();
    loop {
        match deadline.run_before_deadline(fetch_plan(client, node)).await {
            Ok(plan) => {
                seen_at = Instant::now();
                let Some(plan) = plan.filter(|plan| plan.since.is_some()) else { return Ok(CliExit::Done) };
                print_changes(&plan, &mut printed, printer);
                if let Some(result) = result_if_wait_is_over(&plan, &printed) {
                    let rest = describe_what_needs_people(&plan);
                    printer.print_summary(message!("{}.\n{rest}{}", plan.headline, super::format_plan_command(node)));
                    return result;
                }
                let needed = describe_what_needs_people(&plan);
                if needed != hint && !needed.is_empty() {
                    printer.print_hint(needed.trim_end());
                }
                hint = needed;
            }
            Err(error) if error.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => {}
            Err(error) => return Err(error),
        }
        if deadline.has_passed() {
            let text =
                message!("the wait ended after {}. The recovery goes on: [pitlane recovery {node}]", deadline.timeout);
            return Err(CliError::new(CliExit::Waiting, text));
        }
        tokio::time::sleep(POLL_INTERVAL.min(deadline.time_left())).await;
    }
}

/// `printed` has the last line that was printed for each guest that pitlane has worked on.
fn print_changes(plan: &RecoveryPlan, printed: &mut BTreeMap<GuestId, String>, printer: Printer) {
    for line in &plan.lines {
        let is_approved = line
            .execution
            .as_ref()
            .is_some_and(|stage| stage.is_in_progress() || matches!(stage, GuestExecutionView::Failed { .. }));
        let text = describe_progress(line);
        if (is_approved || printed.contains_key(&line.guest)) && printed.get(&line.guest) != Some(&text) {
            printer.print_event(&text, || json!({"event": "guest", "line": line}));
            printed.insert(line.guest, text);
        }
    }
}

fn describe_progress(line: &GuestRestoreView) -> String {
    let mut stage = line.execution.clone();
    if let Some(GuestExecutionView::Running { percent: Some(percent), .. }) = &mut stage {
        *percent -= *percent % PERCENT_STEP;
    }
    let state = stage.map_or_else(|| format!("[{}] {}.", line.state.name(), line.way), |stage| stage.to_string());
    format!("{} ({}): {state}", line.guest, line.name)
}

fn result_if_wait_is_over(plan: &RecoveryPlan, printed: &BTreeMap<GuestId, String>) -> Option<CliResult> {
    let offer = plan.approval.as_ref().and_then(|approval| approval.offer.as_ref());
    let awaits_second_person = offer.is_some_and(|offer| offer.first_approver.is_some());
    if awaits_second_person || !guests_with(plan, GuestExecutionView::is_in_progress).is_empty() {
        return None;
    }
    let down = plan.lines.iter().filter(|line| line.state.is_open() && printed.contains_key(&line.guest));
    let down: Vec<_> = down.map(|line| line.guest).collect();
    let text = format!("pitlane has not brought {} back", format_guest_ids(&down));
    Some(if down.is_empty() { Ok(CliExit::Done) } else { Err(CliError::new(CliExit::Failed, text)) })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn before_the_node_is_confirmed_off_the_plan_is_short_and_ends_with_that_command() {
        let line = |guest: u32, execution: Option<GuestExecutionView>| {
            json!({
                "guest": guest, "name": "web", "state": "waits", "way": "restore", "lost": "", "notes": [],
                "todo": {"text": "As root:", "commands": [format!("qm start {guest}")]}, "execution": execution,
            })
        };
        let confirmation = json!({
            "text": "Confirm:", "commands": ["pitlane recovery off pve2 --serial SERIAL"],
            "action": {"kind": "confirm-power-off", "node": "pve2"},
        });
        let plan = json!({
            "node": "pve2", "at": "2026-01-01T12:00:00Z", "headline": "pve2 is offline", "offline": true, "begun": false,
            "first": [confirmation], "witnesses": [], "home": [],
            "lines": [line(101, Some(GuestExecutionView::Offered)), line(102, None)],
        });
        let text = format_plan_without_needless_commands(&serde_json::from_value(plan).expect("a plan")).to_string();
        assert!(!text.contains("qm start 101") && text.contains("qm start 102"), "{text}");
        assert!(text.ends_with("pitlane recovery off pve2 --serial SERIAL\n"), "{text}");
    }

    #[test]
    fn the_answer_to_a_stop_promises_no_recovery() {
        let text = describe_guests_at_work(&[GuestId(201)], &RecoveryRequest::Stop { node: "pve2".into() });
        assert!(text.contains("guest 201") && !text.contains("brings"), "{text}");
    }
}
