//! `pitlane done NODE`: reports the work as done, and follows the node back into service.

use pitlane_model::case::{Case, CaseEnding, Phase};
use pitlane_model::observed::GuestKind;
use pitlane_model::request::RequestKind;

use super::Printer;
use super::args::DoneArgs;
use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::follow::{CaseFollower, WaitDeadline, WaitGoal};
use super::request::{submit_and_await_acceptance, submit_request_for_open_case};
use super::systemd_unit::instructions_for_starting_service;

pub(crate) async fn run_done(client: &ServiceClient, args: &DoneArgs, printer: Printer) -> CliResult {
    let DoneArgs { case, note, leave_guests, leave_containers, wait } = args;
    let deadline = WaitDeadline::from_timeout(wait.timeout);
    let id = case.resolve_open_case(client).await?;
    let done = |case| RequestKind::Done {
        case,
        note: note.clone(),
        hands_off: false,
        leave_guests: *leave_guests,
        leave_containers: *leave_containers,
    };
    let case = client.fetch_case(id).await?.case;
    if (*leave_guests || *leave_containers)
        && let Some(by_ha) = case.describe_guests_that_ha_returns(leave_containers.then_some(GuestKind::Lxc))
    {
        printer.print_hint(by_ha);
    }

    let only_follows = wait.wait && is_work_over(&case);
    if client.has_service() && !printer.is_interactive() && !only_follows {
        return submit_request_for_open_case(client, &CaseRef::Case(id), done, Some(wait), printer).await;
    }

    let has_new_choice = (*leave_guests && case.guest_choices.left_by.is_none())
        || (*leave_containers && case.guest_choices.containers_left_by.is_none());
    if !is_work_over(&case) || has_new_choice {
        submit_and_await_acceptance(client, &done(id), None).await?;
    } else if !note.trim().is_empty() && claimed_note(&case) != Some(note) {
        submit_and_await_acceptance(client, &RequestKind::Note { case: id, text: note.clone(), call: false }, None)
            .await?;
    }
    if !printer.is_interactive() {
        super::request::print_acceptance(Some(id), printer);
    }
    if !client.has_service() && !case.faults.is_empty() {
        printer.print_hint(format!(
            "Only the service hears that a fault has ended. If the health checks wait for that: {}",
            instructions_for_starting_service()
        ));
    }
    let mut follower = CaseFollower::new(client, id, WaitGoal::Closed, &deadline, printer);
    let is_sent_back = |case: &Case| !wait.wait && matches!(case.phase, Phase::HandedOver { claim: None, .. });
    match follower.follow_until(is_sent_back).await? {
        None => Ok(CliExit::Done),
        Some(_) => {
            Err(follower.unfinished_case_error(CliExit::Failed, format!("{} is not back in service", case.node)))
        }
    }
}

/// Whether "done" was said already, so that the same command only goes on.
fn is_work_over(case: &Case) -> bool {
    match &case.phase {
        Phase::GivingBack { why, .. } => !matches!(why, CaseEnding::Retired { .. }),
        phase => matches!(phase, Phase::HandedOver { claim: Some(_), .. } | Phase::Proving { .. }),
    }
}

/// The note of the earlier "done", while the phase keeps it.
fn claimed_note(case: &Case) -> Option<&String> {
    match &case.phase {
        Phase::HandedOver { claim: Some(claim), .. } | Phase::Proving { claim, .. } => Some(&claim.note),
        _ => None,
    }
}
