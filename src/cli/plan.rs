//! What a drain would do, as `pitlane drain --dry-run` and `pitlane check` show it.

use pitlane_model::ids::{GuestId, NodeName};
use std::collections::BTreeSet;

use pitlane_model::api::views::{CaseView, VerdictWithPlan};
use pitlane_model::message::{CommandWord, Message, message, name_guests};
use pitlane_model::wait::list_shutdown_options;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::plan_text::PlanWarnings;
use super::{DrainArgs, Printer, node_state, parse_node_name, plan_text, request, schedule};

pub(crate) async fn show_dry_run(client: &ServiceClient, args: &DrainArgs, printer: Printer) -> CliResult {
    let scheduling = match &args.date.at {
        Some(at) => Some(schedule::describe_scheduling(client, args, at).await?),
        None => None,
    };
    let node = parse_node_name(&args.node)?;
    let shut_down = args.guests_to_shut_down();
    let judged = fetch_plan(client, &node, &shut_down).await?;
    let judged = judged.for_manual_drain();

    let next_step = match scheduling {
        None if !shut_down.is_empty() && judged.verdict.is_clear() => {
            let options = list_shutdown_options(&shut_down);
            Some(message!("Start it: [pitlane drain {node} {options..}]\n"))
        }
        scheduling => scheduling,
    };
    print_plan(client, judged, next_step, printer).await
}

pub(crate) async fn fetch_plan(
    client: &ServiceClient,
    node: &NodeName,
    shut_down: &BTreeSet<GuestId>,
) -> Result<VerdictWithPlan, CliError> {
    let guests: Vec<String> = shut_down.iter().map(GuestId::to_string).collect();
    let query = if guests.is_empty() { String::new() } else { format!("?shut_down={}", guests.join(",")) };
    client.get_verdict_json(&format!("/api/v1/nodes/{node}/verdict{query}")).await
}

/// The drain that would get a YES, if there is one. `other_options` are those to repeat.
pub(crate) fn offer_drain_with_shutdowns(judged: &VerdictWithPlan, other_options: &[CommandWord]) -> Option<Message> {
    let guests: Vec<GuestId> = judged.clear_if_shut_down.iter().copied().collect();
    if guests.is_empty() {
        return None;
    }

    let node = &judged.verdict.node;
    let options = [list_shutdown_options(&judged.clear_if_shut_down), other_options.to_vec()].concat();
    Some(message!(
        "To have {} shut down during the work, and started again afterwards:\n  [pitlane drain {node} {options..}]\n",
        name_guests(&guests)
    ))
}

/// `next_step` takes the place of the next command, which would drain the node at once and without options.
async fn print_plan(
    client: &ServiceClient,
    judged: &VerdictWithPlan,
    next_step: Option<Message>,
    printer: Printer,
) -> CliResult {
    let case = node_state::fetch_open_case(client, &judged.verdict.node).await;
    printer.print_prose(judged, || match next_step {
        Some(next_step) => format_plan_of_case(judged, case.as_ref(), PlanWarnings::Listed) + &next_step,
        None => format_plan_and_next_command(judged, case.as_ref(), PlanWarnings::Listed),
    });
    Ok(if judged.plan.is_some() { CliExit::Done } else { request::exit_for_verdict(&judged.verdict) })
}

pub(crate) fn format_plan_and_next_command(
    judged: &VerdictWithPlan,
    case: Option<&CaseView>,
    warnings: PlanWarnings,
) -> Message {
    format_plan_of_case(judged, case, warnings) + format_next_command(judged, case)
}

fn format_plan_of_case(judged: &VerdictWithPlan, case: Option<&CaseView>, warnings: PlanWarnings) -> Message {
    let date = case.map(node_state::format_date_and_letters).unwrap_or_default();
    plan_text::format_plan(judged, warnings) + &date + plan_text::format_plan_blockers(judged)
}

/// The command that sets the shown plan going. An approval is offered only for the very plan that was shown.
fn format_next_command(judged: &VerdictWithPlan, case: Option<&CaseView>) -> Message {
    let VerdictWithPlan { verdict, plan: Some(plan), .. } = judged.in_place.as_deref().unwrap_or(judged) else {
        return Message::new();
    };
    let hash = plan.approval_hash();
    match case.map(|view| &view.case) {
        Some(case) if case.wait == Some(Wait::Approval(ApprovalWait::ObserveOnly)) => {
            message!("Nothing can be approved in mode observe. See the case: [pitlane show {}]\n", case.id)
        }
        Some(case) if case.approvable_plan() == Some(&hash) => {
            message!("Approve it: [pitlane approve {} --plan {}]\n", case.id, hash.short_form())
        }
        Some(case) => message!("{} has the open case {}: [pitlane show {}]\n", case.node, case.id, case.id),
        None if verdict.is_clear() => message!("Start it: [pitlane drain {}]\n", verdict.node),
        None => offer_drain_with_shutdowns(judged, &[]).unwrap_or_default(),
    }
}
