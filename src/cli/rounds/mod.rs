//! `pitlane update`: rolling updates, which do the same work on every node, one node at a time.

mod follow;
mod without_file;

use std::path::{Path, PathBuf};

use clap::Subcommand;
use clap_complete::ArgValueCandidates;
use follow::RoundFollower;
use pitlane_config::update_schedules::{is_schedule_file, parse_schedule_file};
use pitlane_model::api::rounds::RoundView;
use pitlane_model::ids::PlanHash;
use pitlane_model::message::{Message, message};
use pitlane_model::report::RoundReport;
use pitlane_model::request::RequestKind;
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::AutomationMode;
use pitlane_model::rules::rounds::{RoundFile, validate_round_name};
use pitlane_model::time::Period;
use pitlane_model::typed_time::{TimeDirection, read_duration};

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::request::request_and_await_reply;
use super::time_arg::TimeArg;
use super::update_schedules::{self, UpdateScheduleCommand, describe_schedule_after};
use super::{GlobalArgs, Printer, complete, input};

/// Planning a round can be slow, because it examines every guest of every node.
const PLANNING_TIMEOUT: Period = Period::mins(5);

#[derive(Clone, Debug, Subcommand)]
pub enum RoundCommand {
    /// Show what a rolling update would do, and change nothing.
    ///
    /// Without a file it shows an upgrade of all nodes. Exits with 3 if it would be refused.
    Plan {
        /// The file that describes the update; `pitlane files round.example.yaml` prints an example.
        file: Option<PathBuf>,
        /// Move containers to updated nodes and leave them there, so that most restart once instead of twice.
        #[arg(long)]
        leave_containers: bool,
    },
    /// Start a rolling update; it shows its plan and waits for approval.
    ///
    /// Without a file it upgrades all nodes. At a terminal it then asks, and follows the update; after Ctrl-C the same
    /// command follows it again. Exits with 3 if it is refused, and while it follows with 1 if the update is stopped or
    /// misses its date.
    Start {
        /// The file that describes the update; `pitlane files round.example.yaml` prints an example.
        file: Option<PathBuf>,
        /// Move containers to updated nodes and leave them there, so that most restart once instead of twice.
        #[arg(long)]
        leave_containers: bool,
        /// Approve the plan in advance, whatever it is.
        #[arg(long)]
        yes: bool,
        /// Begin at this time: "2027-01-12 22:00" in the local time zone, 2027-01-12T21:00Z, or +7d. Default: once the plan is approved.
        #[arg(long, value_name = "TIME", value_parser = parse_round_date)]
        at: Option<TimeArg>,
        /// Show the progress until the rolling update ends.
        #[arg(long)]
        wait: bool,
        /// Wait no longer than this.
        #[arg(long, value_name = "TIME", value_parser = read_duration, default_value = "30d")]
        timeout: Period,
    },
    /// Approve the plan of a rolling update, for all its nodes.
    Approve {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
        /// The plan's hash, or its first 12 characters.
        #[arg(long, value_name = "HASH")]
        plan: String,
    },
    /// Give a rolling update a date, or another one; with second_person, both approve again.
    Reschedule {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
        /// When it begins or goes on: "2027-01-12 22:00" in the local time zone, 2027-01-12T21:00Z, or +7d.
        #[arg(long, value_name = "TIME", value_parser = parse_round_date)]
        at: TimeArg,
    },
    /// Plan a rolling update that waits for its date again, with today's packages and guests.
    Replan {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
    },
    /// Start no further node; a node whose drain has begun is still updated.
    Pause {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
        /// Why; it is recorded in the journal.
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Continue a paused or halted rolling update.
    Resume {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
        /// Why; it is recorded in the journal.
        #[arg(long, value_name = "TEXT", default_value = "")]
        reason: String,
    },
    /// Leave a node out; if it is drained, its guests move back.
    Skip {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
        /// Why; it is recorded in the journal.
        #[arg(long, value_name = "TEXT", default_value = "")]
        reason: String,
    },
    /// Update a node again that failed, is done or was skipped.
    Again {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
    },
    /// Show the progress of a rolling update.
    ///
    /// Without a name it shows the one that runs, or else the newest, and lists the others.
    #[command(visible_aliases = ["status", "list"])]
    Show {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: Option<String>,
    },
    /// List the schedules, with their next dates and their last result.
    Schedules,
    /// Save or remove a schedule for recurring rolling updates.
    #[command(subcommand)]
    Schedule(UpdateScheduleCommand),
    /// Print a report in Markdown: nodes, packages, guests and refusals.
    Report {
        /// The rolling update's name, which means the newest of that name, or an ID from `update show`.
        #[arg(value_name = "NAME")]
        round: String,
    },
}

pub(crate) async fn run_round_command(global: &GlobalArgs, command: &RoundCommand, printer: Printer) -> CliResult {
    let make_client = || ServiceClient::new(global);
    let request = match command.clone() {
        RoundCommand::Plan { file, leave_containers } => {
            return show_plan(global, file.as_deref(), leave_containers, printer).await;
        }
        RoundCommand::Start { file: None, leave_containers, yes, at, wait, timeout } => {
            let options = without_file::StartOptions { leave_containers, yes, at, wait, timeout };
            return without_file::start_upgrade_of_all_nodes(global, options, printer).await;
        }
        RoundCommand::Start { file: Some(file), leave_containers, yes, at, wait, timeout } => {
            let path = file.to_string_lossy().into_owned();
            let (mut file, is_schedule) = read_round_or_schedule_file(&make_client, &file).await?;
            file.leave_containers |= leave_containers;
            if is_schedule {
                let text = message!("this file describes a schedule; save it: [pitlane update schedule add {path}]");
                return Err(CliError::new(CliExit::Usage, text));
            }
            let client = make_client()?;
            let at = match at {
                Some(at) => Some(at.resolve_with_service_clock(&client).await?),
                None => None,
            };
            let follower = RoundFollower::new(&client, &file.round, wait.then_some(timeout), printer);
            return match follower
                .start_and_follow(RoundRequest::Start { file: Box::new(file), yes, hash: None, at })
                .await
            {
                Err(error) if error.exit == CliExit::Refused && is_observing(&client).await.unwrap_or(false) => {
                    let text = message!("{error}\nTo see what it would do: [pitlane update plan {path}]");
                    Err(CliError::new(error.exit, text))
                }
                result => result,
            };
        }
        RoundCommand::Reschedule { round, at } => {
            RoundRequest::Reschedule { round, at: at.resolve_with_service_clock(&make_client()?).await? }
        }
        RoundCommand::Replan { round } => RoundRequest::Replan { round },
        RoundCommand::Show { round } => return show_round(&make_client()?, round.as_deref(), printer).await,
        RoundCommand::Report { round } => {
            let report: RoundReport = make_client()?.get_json(&format!("{}/report", round_api_path(&round)?)).await?;
            printer.print_result(&report, || &report);
            return Ok(CliExit::Done);
        }
        RoundCommand::Approve { round, plan } => RoundRequest::Approve { round, hash: PlanHash(plan) },
        RoundCommand::Pause { round, reason } => RoundRequest::Pause { round, reason },
        RoundCommand::Resume { round, reason } => RoundRequest::Resume { round, reason },
        RoundCommand::Skip { round, node, reason } => RoundRequest::Skip { round, node: node.as_str().into(), reason },
        RoundCommand::Schedules => return update_schedules::show_schedules(&make_client()?, printer).await,
        RoundCommand::Schedule(command) => {
            return update_schedules::run_schedule_command(&make_client, command, printer).await;
        }
        RoundCommand::Again { round, node } => RoundRequest::Again { round, node: node.as_str().into() },
    };
    request_and_await_reply(&make_client()?, &RequestKind::Round(request), None, printer).await?;
    Ok(CliExit::Done)
}

async fn show_plan(global: &GlobalArgs, path: Option<&Path>, leave_containers: bool, printer: Printer) -> CliResult {
    let make_client = || ServiceClient::new(global);
    let (mut file, is_schedule) = match path {
        Some(path) => read_round_or_schedule_file(&make_client, path).await?,
        None => (without_file::describe_upgrade_of_all_nodes(global)?, false),
    };
    let needs_option = leave_containers && !file.leave_containers;
    if needs_option && is_schedule {
        return Err(CliError::new(
            CliExit::Usage,
            "this file describes a schedule; write leave_containers: true in it",
        ));
    }
    file.leave_containers |= leave_containers;
    let view = fetch_preview(global, &file).await?;

    let path = path.map(|path| path.to_string_lossy().into_owned());
    let start = match path {
        Some(path) if is_schedule => {
            message!("This is what the schedule would do today. Save it: [pitlane update schedule add {path}]\n")
        }
        // The plan is worth showing even if the advice cannot be read.
        path => describe_how_to_start(&make_client()?, &file, path, needs_option).await.unwrap_or_default(),
    };
    printer.print_prose(&view, || if view.is_refused() { Message::from(&view) } else { Message::from(&view) + start });
    Ok(if view.is_refused() { CliExit::Refused } else { CliExit::Done })
}

async fn fetch_preview(global: &GlobalArgs, file: &RoundFile) -> Result<RoundView, CliError> {
    ServiceClient::new(global)?.with_deadline(PLANNING_TIMEOUT.0).post_json("/api/v1/round-plan", file, "plan").await
}

async fn is_observing(client: &ServiceClient) -> Result<bool, CliError> {
    Ok(client.fetch_status().await?.mode == AutomationMode::Observe)
}

/// Names `update start` only if it would be accepted.
async fn describe_how_to_start(
    client: &ServiceClient,
    file: &RoundFile,
    path: Option<String>,
    needs_option: bool,
) -> Result<Message, CliError> {
    if is_observing(client).await? {
        return Ok(message!("It cannot start in mode observe. To allow it, set mode: approve.\n"));
    }
    let rounds: Vec<RoundView> = client.get_json("/api/v1/rounds").await?;
    let is_in_the_way =
        |other: &&RoundView| other.end.is_none() && (!other.is_upcoming() || other.file.round == file.round);
    if let Some(other) = rounds.iter().find(is_in_the_way).map(|other| &other.file.round) {
        return Ok(message!("It can start when {other} is over: [pitlane update show {other}]\n"));
    }

    Ok(match path {
        Some(path) if needs_option => message!("Start it: [pitlane update start {path} --leave-containers]\n"),
        None if needs_option => message!("Start it: [pitlane update start --leave-containers]\n"),
        Some(path) => message!("Start it: [pitlane update start {path}]\n"),
        None => message!("Start it: [pitlane update start]\n"),
    })
}

/// How a rolling update stands after an accepted request, and what to do next.
pub(crate) async fn describe_round_after(client: &ServiceClient, request: &RoundRequest) -> Result<Message, CliError> {
    let round = match request {
        RoundRequest::SaveSchedule { schedule } => return describe_schedule_after(client, schedule.name()).await,
        RoundRequest::RemoveSchedule { name } => return describe_schedule_after(client, name).await,
        RoundRequest::Start { file, .. } => &file.round,
        RoundRequest::Approve { round, .. }
        | RoundRequest::Reschedule { round, .. }
        | RoundRequest::Replan { round }
        | RoundRequest::Pause { round, .. }
        | RoundRequest::Resume { round, .. }
        | RoundRequest::Stop { round, .. }
        | RoundRequest::Skip { round, .. }
        | RoundRequest::Again { round, .. } => round,
    };
    let view: RoundView = client.get_json(&round_api_path(round)?).await?;
    Ok(message!("{view}") + format_next_command(&view))
}

/// The command to use next. Empty if the view itself ends with what a person has to do.
fn format_next_command(view: &RoundView) -> Message {
    let round = &view.file.round;
    match view.end {
        _ if view.is_refused() => Message::new(),
        Some(_) => message!("Its report: [pitlane update report {round}]\n"),
        None if view.needs_a_person && view.remedy.is_some() => Message::new(),
        None => message!("Follow it: [pitlane update show {round}]\n"),
    }
}

async fn show_round(client: &ServiceClient, round: Option<&str>, printer: Printer) -> CliResult {
    if let Some(round) = round {
        let view: RoundView = client.get_json(&round_api_path(round)?).await?;
        printer.print_prose(&view, || &view);
        return Ok(CliExit::Done);
    }
    let all: Vec<RoundView> = client.get_json("/api/v1/rounds").await?;
    printer.print_prose(&all, || match all.split_first() {
        None => message!("There was no rolling update yet. [pitlane update start] begins one.\n"),
        Some((newest, earlier)) => earlier.iter().fold(message!("{newest}"), |text, round| {
            let label = if round.is_upcoming() { "Upcoming" } else { "Earlier" };
            message!("{text}{label}: {} ({})\n", round.line, round.id)
        }),
    });
    Ok(CliExit::Done)
}

fn parse_round_date(text: &str) -> Result<TimeArg, String> {
    TimeArg::parse_typed(text, TimeDirection::Future).map_err(|why| why.to_string())
}

/// Reads a round file. For a schedule's file, returns what each of its rounds does, and true.
async fn read_round_or_schedule_file(
    make_client: &impl Fn() -> Result<ServiceClient, CliError>,
    file: &Path,
) -> Result<(RoundFile, bool), CliError> {
    let name = input::display_name(file);
    let text = input::read_text(file)?;
    let is_schedule = is_schedule_file(&text);
    let round = if is_schedule {
        parse_schedule_file(&name, &text, None).map(|schedule| schedule.file)
    } else {
        pitlane_config::rounds::parse_round_file(&name, &text)
    };
    let round = round.map_err(|mistakes| CliError::new(CliExit::Usage, mistakes.to_string()))?;
    super::precedents::refuse_unusable_precedent(make_client, &name, &text, &round).await?;
    Ok((round, is_schedule))
}

fn round_api_path(round: &str) -> Result<String, CliError> {
    validate_round_name(round).map_err(|why| CliError::new(CliExit::Usage, why))?;
    Ok(format!("/api/v1/rounds/{round}"))
}
