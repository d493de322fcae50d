//! `drain --at`, which schedules work for a date, and `proceed`, which lets it begin without further waiting.

use clap::Args;
use jiff::tz::TimeZone;
use pitlane_model::api::customers::CustomerLedger;
use pitlane_model::api::status_page::StatusPageView;
use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::case::Phase;
use pitlane_model::local_time::format_local_time;
use pitlane_model::message::{Message, message};
use pitlane_model::node_state::OperatorNeed;
use pitlane_model::request::RequestKind;
use pitlane_model::rules::AutomationMode;
use pitlane_model::time::{Period, Time};
use pitlane_model::typed_time::{TimeDirection, TypedTimeError, read_duration};

use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::follow::{WaitDeadline, WaitGoal, follow_case};
use super::status_page::{DRY_RUN_END, NEWS_PATH};
use super::time_arg::TimeArg;
use super::work_ref::WorkRef;
use super::{DrainArgs, Printer, node_state, outcome, request};

#[derive(Clone, Debug, Default, Args)]
pub struct DateArgs {
    /// Plan a maintenance window for this time, or move it there: "2027-01-12 22:00" in the local time zone,
    /// 2027-01-12T21:00Z, or +7d.
    #[arg(long, value_name = "TIME", value_parser = parse_start_time)]
    pub at: Option<TimeArg>,
    /// The length of the window, until the guests are back. Default: the policy's time limit.
    #[arg(long = "for", value_name = "DURATION", value_parser = read_duration, requires = "at")]
    pub lasts: Option<Period>,
}

#[derive(Clone, Debug, Args)]
pub struct ProceedArgs {
    /// The case's number, its node's name, or the name of a rolling update.
    #[arg(value_name = "CASE|NODE|NAME")]
    pub case: WorkRef,
    /// Why; it is recorded in the journal.
    #[arg(long)]
    pub reason: String,
    /// Begin at once: before the date, and against objections. Checks and approval still apply.
    #[arg(long)]
    pub emergency: bool,
}

fn parse_start_time(text: &str) -> Result<TimeArg, String> {
    TimeArg::parse_typed(text, TimeDirection::Future).map_err(|why| match &why {
        TypedTimeError::Window { start, length, .. } => {
            format!("{why}. For a window write --at {start:?} --for {length}")
        }
        TypedTimeError::Invalid(_) => why.to_string(),
    })
}

/// The planned time in this machine's zone, and in the status page's if customers read another time there.
async fn describe_planned_time(client: &ServiceClient, start_time: Time, end_time: Option<Time>) -> String {
    let format_in = |zone: TimeZone| {
        let format_time = |time: Time| {
            format!("{} {}", time.to_zoned_datetime(zone.clone()).strftime("%a"), format_local_time(time, &zone))
        };
        let until = end_time.map(|end| format!(", until {}", format_time(end))).unwrap_or_default();
        format!("{}{until}", format_time(start_time))
    };
    let here = format_in(TimeZone::system());
    // The request fails if there is no status page.
    let page = client.get_json::<StatusPageView>(NEWS_PATH).await.ok();
    let there = page.map(|page| format_in(page.site.settings.provider.zone.time_zone().clone()));
    match there.filter(|there| *there != here) {
        Some(there) => format!("Planned for {here}; on the status page that is {there}."),
        None => format!("Planned for {here}."),
    }
}

/// What scheduling the drain would make public, for a dry run. A time that has passed on the service's clock is refused,
/// as in the real request.
pub(crate) async fn describe_scheduling(
    client: &ServiceClient,
    args: &DrainArgs,
    start_time: &TimeArg,
) -> Result<Message, CliError> {
    let start_time = start_time.resolve_with_service_clock(client).await?;
    let status: ServiceStatus = client.get_json("/api/v1/status").await?;
    if start_time <= status.now {
        let text = message!("refused: {} has passed; name a later time", start_time);
        return Err(CliError::new(CliExit::Refused, text));
    }
    let announcement = if status.site.has_audience() {
        describe_announcement(client, &status, args.yes).await + ".\n"
    } else {
        Message::new()
    };

    Ok(message!("This would plan the maintenance for {start_time}.\n{announcement}{DRY_RUN_END}"))
}

async fn describe_announcement(client: &ServiceClient, status: &ServiceStatus, is_approved: bool) -> Message {
    let when = if is_approved { "at once, because of --yes" } else { "once its plan is approved" };
    let emails = if status.site.customers { ", and by email to the affected customers" } else { "" };
    match client.get_json::<StatusPageView>(NEWS_PATH).await {
        _ if status.mode == AutomationMode::Observe => message!("Mode observe: it would not be announced"),
        Ok(page) => {
            message!("It would be announced {when}: on the status page ({}){emails}", page.site.settings.provider.url)
        }
        Err(error) => message!("It would be announced only on a status page, and none could be read: {error}"),
    }
}

/// Schedules a drain. The current verdict is not checked: the node is evaluated when the date comes.
pub(crate) async fn schedule_drain(
    client: &ServiceClient,
    args: &DrainArgs,
    start_time: &TimeArg,
    printer: Printer,
) -> CliResult {
    let start_time = start_time.resolve_with_service_clock(client).await?;
    let node = super::parse_node_name(&args.node)?;
    let reason = args.reason.clone();
    let shut_down = args.guests_to_shut_down();
    // The date may be planned while the cluster cannot be read.
    if args.yes
        && let Ok(judged) = super::plan::fetch_plan(client, &node, &shut_down).await
    {
        super::drain::print_warnings_for_yes(judged.for_manual_drain(), args.wait.wait, printer);
    }
    let request =
        RequestKind::Schedule { node, reason, yes: args.yes, at: start_time, lasts: args.date.lasts, shut_down };
    let case = request::submit_and_await_acceptance(client, &request, None).await?;
    request::print_acceptance(case, printer);
    let Some(case) = case else { return Ok(CliExit::Done) };
    super::drain::offer_approval_for_date(client, args, case, printer).await?;
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{case}?limit=1")).await?;
    if args.yes {
        super::drain::warn_if_yes_was_ignored(&view, printer);
    }
    let end_time = view.case.schedule.date.map(|date| date.ends);
    printer.print_summary(&describe_planned_time(client, start_time, end_time).await);
    if args.wait.wait {
        return follow_case(client, case, WaitGoal::Drained, &WaitDeadline::from_timeout(args.wait.timeout), printer)
            .await;
    }
    if let Some(count) = view.letters_on_approval {
        printer.print_summary(node_state::describe_letters_on_approval(count));
    }
    // The request fails if there is no customer list, and then there is nothing to preview.
    let ledger = client.get_json::<CustomerLedger>(&format!("/api/v1/cases/{case}/customers")).await;
    if ledger.is_ok_and(|ledger| !ledger.customers.is_empty()) {
        let status = client.get_json::<ServiceStatus>("/api/v1/status").await;
        let is_asked =
            view.situation.as_ref().is_some_and(|situation| situation.needs.contains(&OperatorNeed::Approval));
        // Moving a date keeps one person's approval.
        let is_approved = matches!(view.case.phase, Phase::Preparing { approval: Some(_), .. });
        if let Ok(status) = status {
            let state = describe_email_state(status.mode, is_asked || !(args.yes || is_approved));
            printer.print_summary(message!("{state}: [pitlane customers preview {case}]"));
        }
    }
    outcome::print_outcome(client, &request, Some(case), printer).await;
    Ok(CliExit::Done)
}

/// Says whether the customer emails are still drafts, and leads to the command that shows them.
fn describe_email_state(mode: AutomationMode, awaits_approval: bool) -> &'static str {
    match mode {
        AutomationMode::Observe => "Mode observe sends no customer email. Read what would be sent",
        _ if awaits_approval => "The customer emails are drafts until the plan is approved. Read them",
        _ => {
            "The plan is approved, so the customer emails go out now. A new date keeps the approval and is \
             announced at once, unless two people must approve. To preview one, add --dry-run.\nRead what customers get"
        }
    }
}

pub(crate) async fn request_proceed(client: &ServiceClient, args: &ProceedArgs, printer: Printer) -> CliResult {
    let what = |case| RequestKind::Proceed { case, reason: args.reason.clone(), emergency: args.emergency };
    let case = CaseRef::Case(args.case.resolve_open_number(client).await?);
    request::submit_request_for_open_case(client, &case, what, None, printer).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn emails_are_called_drafts_only_while_an_approval_holds_them() {
        assert!(describe_email_state(AutomationMode::Approve, true).contains("are drafts"));
        assert!(describe_email_state(AutomationMode::Act, false).contains("go out now"));
        assert!(describe_email_state(AutomationMode::Observe, true).contains("sends no customer email"));
    }
}
