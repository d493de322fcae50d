//! The commands that look at nodes and cases, or change a case. Most of them work with and without the service.

use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::message::Message;
use pitlane_model::report::{CaseReport, CaseReportList, PostMortem};
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::RoundRequest;

use super::args::CliCommand;
use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::command_loop::{LookAt, WithoutService};
use super::exit::{CliError, CliExit, CliResult};
use super::{Printer, cancel, cases, check, cluster_stop, done, drain, plan, request, show, status};

/// How the command begins if no service runs; `None` if it is not one of these commands, or needs the service.
pub(crate) fn find_way_without_service(command: &CliCommand) -> Option<WithoutService> {
    Some(match command {
        CliCommand::Drain(args) if args.date.at.is_none() => WithoutService::look_at(LookAt::Hardware),
        CliCommand::Status | CliCommand::Check { .. } | CliCommand::Cancel(_) => {
            WithoutService::look_at(LookAt::Hardware)
        }
        CliCommand::Cases
        | CliCommand::Show { .. }
        | CliCommand::Report { .. }
        | CliCommand::Done(_)
        | CliCommand::Approve { .. }
        | CliCommand::Note { .. }
        | CliCommand::Accept { .. }
        | CliCommand::Heal { .. }
        | CliCommand::Retry { .. } => WithoutService::look_at(LookAt::Cases),
        CliCommand::Pause { update: None, .. } | CliCommand::Resume { update: None } => {
            WithoutService::request_at_once()
        }
        CliCommand::Cluster(command) => command.way_without_service()?,
        _ => return None,
    })
}

pub(crate) async fn run_case_command(client: &ServiceClient, command: &CliCommand, printer: Printer) -> CliResult {
    let submit = async |case: &CaseRef, build_request: &dyn Fn(CaseId) -> RequestKind| {
        request::submit_request_for_open_case(client, case, build_request, None, printer).await
    };
    match command {
        CliCommand::Status => status::show_status(client, printer).await,
        CliCommand::Check { node, all } => check::run_check(client, node.as_deref(), *all, printer).await,
        CliCommand::Cases => cases::list_cases(client, printer).await,
        CliCommand::Show { case, log } => show::show_case(client, case, *log, printer).await,
        CliCommand::Report { case: Some(case), post_mortem, .. } => {
            print_case_report(client, case, *post_mortem, printer).await
        }
        CliCommand::Report { since, until, .. } => {
            print_period_report(client, since.as_deref(), until.as_deref(), printer).await
        }
        CliCommand::Drain(args) if args.dry_run => plan::show_dry_run(client, args, printer).await,
        CliCommand::Drain(args) => drain::run_drain(client, args, printer).await,
        CliCommand::Done(args) => done::run_done(client, args, printer).await,
        CliCommand::Cancel(args) => cancel::run_cancel(client, args, printer).await,
        CliCommand::Approve { case, in_place: true, .. } => {
            submit(case, &|case| RequestKind::ApproveInPlace { case }).await
        }
        CliCommand::Approve { case, plan, wait, .. } => {
            request::approve_plan(client, case.resolve_open_case(client).await?, plan.as_deref(), wait, printer).await
        }
        CliCommand::Note { case, text, call } => {
            submit(case, &|case| RequestKind::Note { case, text: text.clone(), call: *call }).await
        }
        CliCommand::Accept { case, part, reason } => {
            submit(case, &|case| RequestKind::Accept { case, part: part.clone(), reason: reason.clone() }).await
        }
        CliCommand::Heal { case } => submit(case, &|case| RequestKind::Heal { case }).await,
        CliCommand::Retry { case, guest } => {
            submit(case, &|case| RequestKind::Retry { case, guest: guest.map(GuestId) }).await
        }
        CliCommand::Cluster(command) => cluster_stop::run_cluster_command(client, command, printer).await,
        CliCommand::Pause { update, reason } => {
            let reason = reason.clone();
            let request = match update.clone() {
                Some(round) => RequestKind::Round(RoundRequest::Pause { round, reason }),
                None => RequestKind::Pause { reason },
            };
            request::request_and_await_reply(client, &request, None, printer).await.map(|_| CliExit::Done)
        }
        CliCommand::Resume { update } => {
            let request = match update.clone() {
                Some(round) => RequestKind::Round(RoundRequest::Resume { round, reason: String::new() }),
                None => RequestKind::Resume,
            };
            request::request_and_await_reply(client, &request, None, printer).await.map(|_| CliExit::Done)
        }
        _ => Err(CliError::new(CliExit::Usage, "this command is not asked of a service")),
    }
}

async fn print_case_report(client: &ServiceClient, case: &CaseRef, post_mortem: bool, printer: Printer) -> CliResult {
    let id = case.resolve_latest_case(client).await?;
    let report: CaseReport = client.get_json(&format!("/api/v1/cases/{id}/report")).await?;
    printer.print_result(&report, || {
        if post_mortem { Message::from(&PostMortem(&report)) } else { Message::from(&report) }
    });
    Ok(CliExit::Done)
}

async fn print_period_report(
    client: &ServiceClient,
    since: Option<&str>,
    until: Option<&str>,
    printer: Printer,
) -> CliResult {
    let query = serde_urlencoded::to_string([("since", since), ("until", until)]).unwrap_or_default();
    let reports: CaseReportList = client.get_json(&format!("/api/v1/reports?{query}")).await?;
    printer.print_result(&reports, || &reports);
    Ok(CliExit::Done)
}
