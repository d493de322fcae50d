//! `pitlane recovery`: shows the recovery cards before an outage, and the restore plan during one.

mod approve;
mod backup_options;
mod begin_preview;
mod cards;
mod exports;
mod failback;
mod failure_report;
mod power;
mod restore_tests;
mod source;
pub(crate) mod vendor;

use std::collections::BTreeSet;

use cards::format_cards;
use clap::{Args, Subcommand};
use clap_complete::ArgValueCandidates;
use pitlane_model::api::recovery::{GuestRestoreView, RecoveryInstruction, RecoveryPlan, RecoveryQuery, RecoveryView};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::recovery::RecoveryRequest;
use pitlane_model::request::RequestKind;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_guest_ids;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;
use source::RecoverySource;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::request::request_and_await_reply;
use super::{GlobalArgs, LocalBackend, Printer, complete};

#[derive(Clone, Debug, Args)]
pub struct RecoveryArgs {
    /// Only this node: its recovery plan during an outage, otherwise the recovery status of its guests.
    #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
    node: Option<String>,
    /// Read the store instead of asking the service.
    #[arg(long)]
    offline: bool,
    /// Print the recovery status of the guests as CSV, for a spreadsheet.
    #[arg(long, conflicts_with = "offline")]
    csv: bool,
    #[command(subcommand)]
    command: Option<RecoveryCommand>,
}

#[derive(Clone, Debug, Subcommand)]
enum RecoveryCommand {
    /// Print a node's recovery plan with its commands, also before an outage.
    Plan {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
        /// Read the store and poll the cluster once, instead of asking the service.
        #[arg(long)]
        offline: bool,
    },
    /// Start a recovery: open its case, and send the configured notifications.
    Begin {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
        /// Treat this storage as lost, whatever Proxmox lists; may be repeated.
        #[arg(long, value_name = "NAME")]
        storage: Vec<String>,
        /// Only show who would be notified and what would be published.
        #[arg(long, short = 'n')]
        dry_run: bool,
    },
    /// Confirm that you have seen that the server is powered off.
    Off {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
        /// The serial number, as you read it on the server.
        #[arg(long)]
        serial: String,
    },
    /// Switch a failed node off through its BMC, as proof that its guests do not run.
    ///
    /// Waits until the BMC confirms it. Exits with 1 if it does not, and with 5 if a second person is needed.
    PowerOff(power::PowerOffArgs),
    /// Switch a failed node on again through its BMC.
    ///
    /// The node then starts those of its remaining guests that start at boot.
    PowerOn(power::PowerArgs),
    /// Let pitlane bring the guests of a failed node back, as its plan says.
    ///
    /// This needs hand.restore_key. It also begins the recovery. With --wait, exits with 1 if a guest did not come back.
    Approve(approve::ApproveRecoveryArgs),
    /// Run what remains of a guest's failed recovery.
    Retry {
        /// The guest's ID, such as 101.
        guest: u32,
    },
    /// Move recovered guests back to their repaired node, one at a time.
    ///
    /// Running VMs migrate live, and containers restart. Unreplicated old disks stay. A VM's old cloud-init drive is freed.
    Failback {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
        /// Only this guest; may be repeated.
        #[arg(long, value_name = "ID")]
        guest: Vec<u32>,
        /// Show the progress until the last guest has moved. Ctrl-C ends only the command.
        #[arg(long)]
        wait: bool,
    },
    /// Stop a recovery or failback before the guests that pitlane has not begun.
    Stop {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
    },
    /// Mark a guest as recovered.
    Done {
        /// The guest's ID, such as 101.
        guest: u32,
    },
    /// Mark a guest's replica or backup as unusable, and plan with the next one.
    Failed {
        /// The guest's ID, such as 101.
        guest: u32,
        /// Why; it is recorded in the journal.
        #[arg(long, value_name = "TEXT")]
        reason: String,
        /// Refuse the report unless the plan uses this backup volume or replication job.
        #[arg(long, value_name = "ID")]
        source: Option<String>,
    },
    /// Choose the backup from which a guest is restored, or list the choices.
    ///
    /// The changed plan needs a new approval.
    Choose {
        /// The guest's ID, such as 101.
        guest: u32,
        /// The backup's volume ID, or auto to let pitlane choose again. Default: list the backups.
        backup: Option<String>,
    },
    /// Continue the recovery without this guest.
    Skip {
        /// The guest's ID, such as 101.
        guest: u32,
        /// Why; it is recorded in the journal.
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// End the recovery and its failback.
    ///
    /// A storage that you declared lost is used again.
    Close {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
    },
    /// Test a guest's backup now, with the settings of recovery.tests.
    ///
    /// The calendar and the daily budget do not apply. With --wait, exits with 1 if the test failed, and with 3 if it
    /// ended without a result.
    Test {
        /// The guest's ID, such as 101.
        guest: u32,
        /// Show the progress, and wait until the copy is removed.
        #[arg(long)]
        wait: bool,
    },
    /// Print the commands for a manual restore test.
    ///
    /// Exits with 3 if no test is possible.
    Trial {
        /// The guest's ID. Default: the guest that has gone untested longest.
        guest: Option<u32>,
    },
    /// Print a month's report on recovery times, restore tests and outages.
    ///
    /// It names no node or storage, so it can be passed on. It needs the role approve or operate.
    Report(exports::MonthlyReportArgs),
    /// Record a restore test; later estimates use its speed.
    Tried {
        /// The guest's ID, such as 101.
        guest: u32,
        /// The storage that held the backup.
        #[arg(long, value_name = "NAME")]
        from: String,
        /// The storage that got the disks.
        #[arg(long, value_name = "NAME")]
        to: String,
        /// How long the restore took: 12m30s, or as the shell prints it: 12m29.512s.
        #[arg(long, value_name = "TIME", value_parser = read_duration, required_unless_present = "failed")]
        took: Option<Period>,
        /// The restore did not finish, or the copy did not boot.
        #[arg(long, conflicts_with = "took")]
        failed: bool,
    },
}

pub(crate) async fn run_recovery_command(
    global: &GlobalArgs,
    args: &RecoveryArgs,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let offline = args.offline || matches!(args.command, Some(RecoveryCommand::Plan { offline: true, .. }));
    let source = &RecoverySource { global, local: backend, offline };
    match (args.csv, &args.command) {
        (true, None) => return exports::print_guests_as_csv(global, args.node.as_deref(), printer).await,
        (true, Some(_)) => {
            return Err(CliError::new(CliExit::Usage, "--csv lists the guests; leave the subcommand out"));
        }
        (false, _) => {}
    }
    let Some(command) = args.command.clone() else {
        return show_plan_or_cards(source, args.node.as_deref(), false, printer).await;
    };
    let mut power_timeout = Period::secs(0);
    let mut request = match command {
        RecoveryCommand::PowerOff(power) => {
            power_timeout = power.common.timeout;
            power.to_request()?
        }
        RecoveryCommand::PowerOn(power) => {
            power_timeout = power.timeout;
            power.to_power_on_request()?
        }
        RecoveryCommand::Plan { node, .. } => return show_plan_or_cards(source, Some(&node), true, printer).await,
        RecoveryCommand::Report(_) if offline => {
            return Err(CliError::new(CliExit::Usage, "the report needs the service; leave --offline out"));
        }
        RecoveryCommand::Report(report) => return exports::print_monthly_report(global, &report, printer).await,
        RecoveryCommand::Trial { guest } => return show_restore_test(source, guest, printer).await,
        RecoveryCommand::Begin { node, storage, dry_run: true } if !offline => {
            let client = ServiceClient::new(global)?;
            let node = super::parse_node_name(&node)?;
            return begin_preview::preview_begin(&client, &node, &storage, printer).await;
        }
        RecoveryCommand::Begin { node, storage, .. } => {
            RecoveryRequest::Begin { node: super::parse_node_name(&node)?, storages: storage }
        }
        RecoveryCommand::Off { node, serial } => RecoveryRequest::Off { node: super::parse_node_name(&node)?, serial },
        RecoveryCommand::Test { guest, wait: true } if !offline => {
            return restore_tests::run_test_and_wait(&ServiceClient::new(global)?, GuestId(guest), printer).await;
        }
        RecoveryCommand::Test { guest, .. } => RecoveryRequest::Test { guest: GuestId(guest) },
        RecoveryCommand::Approve(_) if offline => return Err(needs_service()),
        RecoveryCommand::Approve(args) => {
            return approve::approve_recovery(&ServiceClient::new(global)?, &args, printer).await;
        }
        RecoveryCommand::Retry { guest } => RecoveryRequest::Retry { guest: GuestId(guest) },
        RecoveryCommand::Failback { node, guest, wait } => {
            let node = super::parse_node_name(&node)?;
            let guests = guest.into_iter().map(GuestId).collect();
            if wait && !offline {
                return failback::order_and_follow_failback(&ServiceClient::new(global)?, node, guests, printer).await;
            }
            RecoveryRequest::Failback { node, guests }
        }
        RecoveryCommand::Stop { node } => RecoveryRequest::Stop { node: super::parse_node_name(&node)? },
        RecoveryCommand::Done { guest } => RecoveryRequest::Done { guest: GuestId(guest) },
        RecoveryCommand::Failed { guest, reason, source } => {
            RecoveryRequest::Failed { guest: GuestId(guest), reason, source }
        }
        RecoveryCommand::Choose { guest, backup: None } => {
            return backup_options::show_backup_options(source, GuestId(guest), printer).await;
        }
        RecoveryCommand::Choose { guest, backup: Some(backup) } => {
            RecoveryRequest::Choose { guest: GuestId(guest), backup }
        }
        RecoveryCommand::Skip { guest, reason } => RecoveryRequest::Skip { guest: GuestId(guest), reason },
        RecoveryCommand::Close { node } => RecoveryRequest::Close { node: super::parse_node_name(&node)? },
        RecoveryCommand::Tried { guest, from, to, took, .. } => {
            RecoveryRequest::Tried { guest: GuestId(guest), from, to, took }
        }
    };
    if offline {
        return Err(needs_service());
    }
    let client = ServiceClient::new(global)?;
    if let RecoveryRequest::PowerOff { node, .. } | RecoveryRequest::PowerOn { node } = &request {
        return power::order_and_await_result(&client, node, request.clone(), power_timeout, printer).await;
    }
    if let RecoveryRequest::Failed { guest, reason, source } = &mut request
        && source.is_none()
    {
        *source = failure_report::confirm_untried_backup(&client, *guest, reason).await?;
    }
    // Closing removes the plan, so it is read first.
    let left_away = match &request {
        RecoveryRequest::Close { node } => describe_guests_not_moved_back(&client, node).await,
        _ => None,
    };
    request_and_await_reply(&client, &RequestKind::Recovery(request), None, printer).await?;
    if let Some(text) = left_away {
        printer.print_summary(&text);
    }
    Ok(CliExit::Done)
}

fn needs_service() -> CliError {
    CliError::new(CliExit::Usage, "--offline only reads; this command needs the service")
}

/// Names the guests that are still on other nodes. It only adds to an answer, so a failed request returns nothing.
async fn describe_guests_not_moved_back(client: &ServiceClient, node: &NodeName) -> Option<String> {
    let plan = client.get_json::<RecoveryView>(&format!("/api/v1/recovery?node={node}")).await.ok()?.plan?;
    (!plan.away.is_empty())
        .then(|| format!("Not moved back to {node}: {}. pitlane leaves that to you.", format_guest_ids(&plan.away)))
}

/// How the recovery stands after an accepted request, and what to do next.
pub(crate) async fn describe_recovery_after(
    client: &ServiceClient,
    request: &RecoveryRequest,
) -> Result<Message, CliError> {
    let fetch_plan = async |node: &NodeName| {
        client.get_json::<RecoveryView>(&format!("/api/v1/recovery?node={node}")).await.map(|view| view.plan)
    };
    let guest = match request {
        RecoveryRequest::Off { node, .. } => {
            let headline = fetch_plan(node).await?.map(|plan| message!("{}.\n", plan.headline)).unwrap_or_default();
            let confirmed = message!("{node} counts as off: you have confirmed it with its serial number.\n");
            return Ok(confirmed + &headline + format_plan_command(node));
        }
        RecoveryRequest::PowerOff { node, .. }
        | RecoveryRequest::PowerOn { node }
        | RecoveryRequest::Approve { node, .. }
        | RecoveryRequest::Stop { node } => return approve::describe_approval_state(client, node, request).await,
        RecoveryRequest::Begin { node, .. } => {
            let Some(plan) = fetch_plan(node).await? else { return Ok(format_plan_command(node)) };
            let advice = RecoveryInstruction::for_unowned_guests(&plan.unowned);
            let advice = advice.map(|advice| message!("{}\n", advice.text)).unwrap_or_default();
            return Ok(message!("{}.\n{advice}{}", plan.headline, format_plan_command(node)));
        }
        RecoveryRequest::Failback { node, .. } => {
            let staying = fetch_plan(node).await?.map(|plan| plan.staying).unwrap_or_default();
            let mut lines = vec![message!("pitlane moves the guests back to {node}, one at a time.")];
            lines.extend(staying.iter().map(|guest| message!("{guest}").to_one_line()));
            lines.push(format_plan_command(node));
            return Ok(lines.iter().join_messages("\n"));
        }
        RecoveryRequest::Close { node } => return super::outcome::describe_closed_recovery(client, node).await,
        RecoveryRequest::Done { guest }
        | RecoveryRequest::Test { guest }
        | RecoveryRequest::Retry { guest }
        | RecoveryRequest::Failed { guest, .. }
        | RecoveryRequest::Choose { guest, .. }
        | RecoveryRequest::Skip { guest, .. }
        | RecoveryRequest::Tried { guest, .. } => *guest,
    };
    let view: RecoveryView = client.get_json("/api/v1/recovery").await?;
    if matches!(request, RecoveryRequest::Test { .. }) {
        return Ok(restore_tests::describe_started_test(&view, guest));
    }
    if matches!(request, RecoveryRequest::Tried { .. }) {
        let test = view.trials.iter().find(|test| test.guest == guest).map(|test| message!("Noted: {test}.\n"));
        return Ok(test.unwrap_or_default() + message!("The recovery status of all guests: [pitlane recovery]\n"));
    }
    let Some((plan, line)) = find_guest_in_outage(client, &view, guest).await? else {
        return Ok(message!(
            "No recovery waits for guest {guest}.\nThe recovery status of all guests: [pitlane recovery]\n"
        ));
    };
    let state = line.state.name();
    let way = join_into_one_line(&line.way);
    let effect = match request {
        RecoveryRequest::Choose { .. } => {
            message!(" Lost: {}.\nA changed plan needs a new approval, or its new commands.\n", line.lost)
        }
        RecoveryRequest::Failed { .. } => message!("\n{}", failure_report::describe_backups_after_report(&line)),
        _ => message!("\n"),
    };
    Ok(message!(
        "[{state}] {guest} ({}): {way}.{effect}{}.\n{}",
        line.name,
        plan.headline,
        format_plan_command(&plan.node)
    ))
}

/// The plan of the outage that has the guest, and the guest's line in it.
async fn find_guest_in_outage(
    client: &ServiceClient,
    overview: &RecoveryView,
    guest: GuestId,
) -> Result<Option<(RecoveryPlan, GuestRestoreView)>, CliError> {
    let mut found = Vec::new();
    for node in nodes_to_search_for_guest(overview, guest) {
        let view: RecoveryView = client.get_json(&format!("/api/v1/recovery?node={node}")).await?;
        let Some(plan) = view.plan.filter(|plan| plan.since.is_some()) else { continue };
        let line = plan.lines.iter().find(|line| line.guest == guest).cloned();
        found.extend(line.map(|line| (plan, line)));
    }
    // A request about a guest goes to the newest outage that has it.
    Ok(found.into_iter().max_by_key(|(plan, _)| plan.since))
}

/// The nodes whose outage may include the guest. An outage has a plan before it is reported, and is listed only then.
fn nodes_to_search_for_guest(view: &RecoveryView, guest: GuestId) -> BTreeSet<&NodeName> {
    let own_node = view.cards.iter().find(|card| card.guest == guest).map(|card| &card.node);
    view.outages.keys().chain(own_node).collect()
}

fn format_plan_command(node: &NodeName) -> Message {
    message!("Go on with: [pitlane recovery {node}]\n")
}

async fn show_plan_or_cards(
    source: &RecoverySource<'_>,
    node: Option<&str>,
    always_show_plan: bool,
    printer: Printer,
) -> CliResult {
    let query = RecoveryQuery { node: node.map(super::parse_node_name).transpose()?, trial: None };
    let view = source.read_view(&query, printer).await?;
    match view.plan.as_ref().filter(|plan| always_show_plan || plan.offline || plan.since.is_some()) {
        Some(plan) if always_show_plan => printer.print_prose(&view, || plan),
        Some(plan) => printer.print_prose(&view, || approve::format_plan_without_needless_commands(plan)),
        None if view.read_at.is_none() => {
            return Err(CliError::new(
                CliExit::Unseen,
                message!("the guests are not read yet; try again in a minute, or see `[pitlane status]`"),
            ));
        }
        None => {
            printer.print_prose(&view, || {
                format_cards(&view) + view.tests.as_ref().map(restore_tests::format_test_schedule).unwrap_or_default()
            });
            printer.print_hint(message!(
                "The plan to print: [pitlane recovery plan {}]{}",
                node.unwrap_or("NODE"),
                restore_tests::format_restore_advice(&view)
            ));
        }
    }
    Ok(CliExit::Done)
}

async fn show_restore_test(source: &RecoverySource<'_>, guest: Option<u32>, printer: Printer) -> CliResult {
    let query = RecoveryQuery { node: None, trial: guest.map(GuestId) };
    let view = source.read_view(&query, printer).await?;
    let none = message!(
        "no restore test is possible: it needs a guest with a backup, and another node on which it can start; see `[pitlane recovery]`"
    );
    let trial = view.trial.ok_or_else(|| CliError::new(CliExit::Refused, none))?;
    printer.print_prose(&trial, || &trial);
    Ok(CliExit::Done)
}
