//! `pitlane update start` and `update plan` without a file: an upgrade of all nodes with the defaults.

use pitlane_model::api::rounds::RoundView;
use pitlane_model::ids::PlanHash;
use pitlane_model::message::{Message, message};
use pitlane_model::rounds::RoundRequest;
use pitlane_model::rules::AutomationMode;
use pitlane_model::rules::rounds::{RoundFile, RoundWork};
use pitlane_model::time::Period;
use pitlane_model::wait::{ApprovalWait, Wait};

use super::fetch_preview;
use super::follow::RoundFollower;
use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit, CliResult};
use crate::time_arg::TimeArg;
use crate::{GlobalArgs, Printer, question};

/// Names may be used again, and commands take a name for the newest round that has it.
const ROUND_NAME: &str = "upgrade";
const OTHER_SETTINGS: &str = "Other settings need a file: pitlane files round.example.yaml prints one";

pub(super) struct StartOptions {
    pub leave_containers: bool,
    pub yes: bool,
    pub at: Option<TimeArg>,
    pub wait: bool,
    pub timeout: Period,
}

/// Fails if this host's configuration has no key for rolling updates.
pub(super) fn describe_upgrade_of_all_nodes(global: &GlobalArgs) -> Result<RoundFile, CliError> {
    ensure_update_key_is_configured(global)?;
    Ok(RoundFile::new(ROUND_NAME, RoundWork::Upgrade))
}

pub(super) async fn start_upgrade_of_all_nodes(
    global: &GlobalArgs,
    options: StartOptions,
    printer: Printer,
) -> CliResult {
    let StartOptions { leave_containers, yes, at, wait, timeout } = options;
    // The command that makes the key also offers to start the service, so it comes first.
    let file = RoundFile { leave_containers, ..describe_upgrade_of_all_nodes(global)? };

    let client = ServiceClient::new(global)?;
    let rounds: Vec<RoundView> = client.get_json("/api/v1/rounds").await?;
    let running = rounds.iter().find(|round| round.end.is_none() && !round.is_upcoming());

    let may_ask = printer.is_interactive() && !yes;
    let should_wait = wait || (may_ask && at.is_none());
    let make_follower = |name| {
        let follower = RoundFollower::new(&client, name, should_wait.then_some(timeout), printer);
        if may_ask { follower.asking_at_terminal() } else { follower }
    };

    // A script would take the end of another rolling update for that of its own.
    let own = rounds.iter().find(|round| round.file == file.with_soak_filled_in() && round.end.is_none());
    if let Some(open) = own.or(running.filter(|_| may_ask)).filter(|_| at.is_none() && should_wait) {
        printer.print_hint(format!("The rolling update {} is under way already.", open.file.round));
        return make_follower(&open.file.round).follow().await;
    }

    // A plan for a date is made in the background, so the follower asks about it. Beside another round, the service refuses.
    let (hash, at) = match at {
        Some(at) => (None, Some(at.resolve_with_service_clock(&client).await?)),
        None if may_ask && running.is_none() => match ask_about_preview(global, &client, &file, printer).await? {
            PreviewAnswer::Yes(hash) => (Some(hash), None),
            PreviewAnswer::NotAsked(exit) => return Ok(exit),
        },
        None => (None, None),
    };
    make_follower(ROUND_NAME).start_and_follow(RoundRequest::Start { file: Box::new(file), yes, hash, at }).await
}

enum PreviewAnswer {
    Yes(PlanHash),
    NotAsked(CliExit),
}

async fn ask_about_preview(
    global: &GlobalArgs,
    client: &ServiceClient,
    file: &RoundFile,
    printer: Printer,
) -> Result<PreviewAnswer, CliError> {
    printer.print_hint("Reading the packages and guests of all nodes.");
    let view = fetch_preview(global, file).await.map_err(|error| match error.exit {
        CliExit::Unseen => error,
        exit => CliError::new(exit, message!("{error}\n{OTHER_SETTINGS}")),
    })?;

    let Some(plan) = view.plan.as_ref().filter(|_| !view.is_refused()) else {
        printer.print_prose(&view, || &view);
        return Ok(PreviewAnswer::NotAsked(CliExit::Refused));
    };
    if plan.packages.is_empty() && plan.removals.is_empty() && !plan.reboots {
        printer.print_prose(&view, || {
            message!("{view}No node has anything to install, by the lists of its last refresh.\n")
        });
        return Ok(PreviewAnswer::NotAsked(CliExit::Done));
    }
    if client.fetch_status().await?.mode == AutomationMode::Observe {
        let wait = Wait::Approval(ApprovalWait::ObserveOnly);
        printer.print_prose(&view, || &view);
        return Err(CliError::new(CliExit::Refused, message!("{wait}; {}", wait.remedy())));
    }

    if !question::ask_yes_or_no(Message::from(&view), "Update the nodes?").await {
        return Err(CliError::new(CliExit::Refused, "nothing was changed"));
    }
    Ok(PreviewAnswer::Yes(plan.approval_hash(file)))
}

/// If the configuration is not this host's or cannot be read, the service says what is missing.
fn ensure_update_key_is_configured(global: &GlobalArgs) -> Result<(), CliError> {
    let service = pitlane_config::load_service_config(&global.config).ok().filter(|_| global.url.is_none());
    let config = service.as_ref().and_then(|service| service.find_cluster(global.cluster.as_deref()).ok());
    let Some(config) = config.filter(|config| !config.rules.rounds.allowed) else { return Ok(()) };

    let member = config.helper.as_ref().and_then(|helper| helper.members.first());
    let address = member.map_or("NODE", |member| member.address.as_str());
    let text = message!(
        "rolling updates need an SSH key of their own. To make it: [pitlane init root@{address} --update-key]"
    );
    Err(CliError::new(CliExit::Refused, text))
}
