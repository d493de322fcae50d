//! `pitlane recovery failback --wait`: names each guest as it moves, and those that have stayed.

use std::collections::BTreeSet;
use std::time::Instant;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::message;
use pitlane_model::recovery::RecoveryRequest;
use pitlane_model::request::RequestKind;

use super::approve::{POLL_INTERVAL, fetch_plan};
use crate::Printer;
use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit, CliResult};
use crate::follow::UNREACHABLE_MAX;
use crate::request::request_and_await_reply;

pub(super) async fn order_and_follow_failback(
    client: &ServiceClient,
    node: NodeName,
    guests: Vec<GuestId>,
    printer: Printer,
) -> CliResult {
    let request = RecoveryRequest::Failback { node: node.clone(), guests };
    request_and_await_reply(client, &RequestKind::Recovery(request), None, printer).await?;
    let mut ordered = BTreeSet::new();
    let mut announced = None;
    let mut seen_at = Instant::now();
    loop {
        tokio::time::sleep(POLL_INTERVAL).await;
        let plan = match fetch_plan(client, &node).await {
            Ok(plan) => plan,
            Err(error) if error.exit == CliExit::Unseen && seen_at.elapsed() < UNREACHABLE_MAX => continue,
            Err(error) => return Err(error),
        };
        seen_at = Instant::now();
        // The plan ends with the outage, once nothing is left to do.
        let Some(plan) = plan else { return Ok(CliExit::Done) };
        ordered.extend(plan.moving_back.iter().copied());
        if let Some(&guest) = plan.moving_back.first() {
            if announced.replace(guest) != Some(guest) {
                printer.print_summary(message!("Guest {guest} moves back to {node}."));
            }
            continue;
        }
        if let Some(left) = plan.staying.iter().find(|left| ordered.contains(&left.guest)) {
            return Err(CliError::new(CliExit::Failed, message!("{left}\nSee [pitlane recovery {node}].")));
        }
        printer.print_summary(message!("No guest is on its way back.\n{}", super::format_plan_command(&node)));
        return Ok(CliExit::Done);
    }
}
