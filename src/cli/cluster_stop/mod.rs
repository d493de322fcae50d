//! `pitlane cluster stop` and `pitlane cluster start`: they show what will happen, ask, send the order and follow it.

mod follower;
mod plan_text;
mod poweroff;
mod status;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use clap_complete::ArgValueCandidates;
use follower::{StopFollower, StopGoal};
use pitlane_model::api::cluster_stop::{ClusterStopView, StopPreview};
use pitlane_model::cluster_stop::{ClusterRequest, StopOptions, StopPlan};
use pitlane_model::ids::NodeName;
use pitlane_model::json::ToJson as _;
use pitlane_model::message::{Message, message};
use pitlane_model::request::RequestKind;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;
use pitlane_model::wait::{AccessWait, Wait};
pub(crate) use poweroff::run_poweroff;
use serde_json::json;

use super::client::ServiceClient;
use super::command_loop::{LookAt, WithoutService};
use super::exit::{CliError, CliExit, CliResult};
use super::follow::WaitDeadline;
use super::request::{print_acceptance, submit_and_await_acceptance};
use super::{Printer, complete, question};

/// Longer than the 50 s within which the service makes a plan or gives up.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(55);
const RUNNING_WORK_POLL_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Subcommand)]
pub enum ClusterCommand {
    /// Shut down all guests, so that every node is safe to power off.
    ///
    /// It shows the plan, asks, waits for running backups and migrations, and follows to the end. It disarms HA, sets
    /// noout, and stops the guests in their reverse start order. It needs no service. Exits with 3 if something stands in
    /// the way or a node may still run, and with 5 if a second person has to order the same.
    Stop(StopArgs),
    /// Start the guests that ran before the stop, clear noout, and arm HA.
    ///
    /// Each guest waits without a time limit for its node and its storages, and the command names them. It also takes a stop
    /// back, in any phase. Exits with 0 if there is nothing to start, and with 1 if guests are left off.
    Start(StartArgs),
    /// Show whether a stop is in force, and who has ordered it.
    ///
    /// With --json, "ordered_by" lists everybody whose order still holds. It is empty once the start is ordered.
    Status,
    /// Tell every node to shut down by itself, for when a stop fails and the battery runs out.
    ///
    /// It uses only the section proxmox of this host's configuration: no service, store or approval. It acts in every
    /// mode, and also while pitlane is paused. The nodes later boot as after a plain poweroff. Exits with 4 unless every
    /// node has taken the order, and can be repeated.
    Poweroff {
        /// Do not ask.
        #[arg(long)]
        yes: bool,
    },
}

#[derive(Clone, Debug, Args)]
pub struct StopArgs {
    /// Also switch the nodes off.
    #[arg(long)]
    pub power_off: bool,
    /// Switch all nodes off within this time, from 3m to 24h. A guest that has used up its time is stopped by force; one
    /// that has not keeps its node on until the last moment. The command fails as soon as pitlane is paused, or has hung for
    /// a sixth of the time. It implies --power-off and --yes.
    #[arg(long, value_name = "TIME", value_parser = parse_deadline)]
    pub within: Option<Period>,
    /// Do not ask.
    #[arg(long)]
    pub yes: bool,
    /// Only show the plan.
    #[arg(long, short = 'n')]
    pub dry_run: bool,
}

#[derive(Clone, Debug, Args)]
pub struct StartArgs {
    /// Do not wait for this node, which must be off. May be repeated.
    #[arg(long, value_name = "NODE", add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub without: Vec<String>,
    /// Do not ask whether those nodes are off.
    #[arg(long)]
    pub yes: bool,
}

fn parse_deadline(text: &str) -> Result<Period, String> {
    let within = read_duration(text)?;
    StopOptions { power_off: true, within: Some(within) }.validate()?;
    Ok(within)
}

impl ClusterCommand {
    /// A command that may ask only looks at first, so that an open question never keeps a UPS from the store.
    pub(crate) fn way_without_service(&self) -> Option<WithoutService> {
        let begins_with_order = match self {
            Self::Stop(args) => args.within.is_some() && !args.dry_run,
            Self::Start(args) => args.without.is_empty(),
            Self::Status => false,
            Self::Poweroff { .. } => return None,
        };
        Some(if begins_with_order { WithoutService::request_at_once() } else { look_and_plan() })
    }
}

pub(crate) fn look_and_plan() -> WithoutService {
    WithoutService { response_timeout: Some(RESPONSE_TIMEOUT), ..WithoutService::look_at(LookAt::Cases) }
}

pub(crate) async fn run_cluster_command(
    client: &ServiceClient,
    command: &ClusterCommand,
    printer: Printer,
) -> CliResult {
    match command {
        ClusterCommand::Stop(args) => run_stop(client, args, printer).await,
        ClusterCommand::Start(args) => run_start(client, args, printer).await,
        ClusterCommand::Status => status::show_stop_status(client, printer).await,
        ClusterCommand::Poweroff { .. } => Err(CliError::new(CliExit::Usage, "this command is not asked of a service")),
    }
}

async fn run_stop(client: &ServiceClient, args: &StopArgs, printer: Printer) -> CliResult {
    let options = StopOptions { power_off: args.power_off, within: args.within };
    let deadline = args.within.map(|within| Instant::now() + within.0);
    let view = fetch_view(client).await?;
    let is_going_down = |view: &ClusterStopView| view.stop_in_force().is_some_and(|stop| stop.is_going_down());
    if args.dry_run {
        if is_going_down(&view) {
            printer.print_hint(message!("The cluster is being stopped already; see [pitlane status]"));
        }
        return show_dry_run(client, options, printer).await;
    }

    let adds_power_off = options.powers_off() && !view.stop_in_force().is_some_and(|stop| stop.powers_off);
    if view.safe_to_power_off && !adds_power_off {
        // With the nodes off, a new order would be refused, although all that it asks for is done.
        return StopFollower::new(client, StopGoal::Stopped, printer).follow().await;
    }

    match options.within {
        Some(_) => {}
        None if !is_going_down(&view) => agree_on_plan(client, options, args.yes, printer).await?,
        None if adds_power_off => {
            question::confirm(
                "The cluster is being stopped already.".into(),
                "Also switch the nodes off?",
                args.yes,
                printer,
            )
            .await?;
        }
        None => printer.print_hint("The cluster is being stopped already."),
    }
    // A command's own loop would end with the wait, and the order with it.
    let reply_within = options.stall_time_max().filter(|_| client.has_service()).map(WaitDeadline::from_timeout);
    let order = RequestKind::Cluster(ClusterRequest::Stop(options));
    submit_and_await_acceptance(client, &order, reply_within.as_ref()).await?;
    print_acceptance(None, printer);

    let view = fetch_view(client).await?;
    if view.first_order.as_ref().is_some_and(|order| order.options == options) {
        let text = message!("a second person has to order the same: {}", options.to_command());
        if !is_going_down(&view) {
            return Err(CliError::new(CliExit::Waiting, text));
        }
        printer.print_hint(text.capitalized());
    }
    StopFollower::new(client, StopGoal::Stopped, printer)
        .with_time_limits(deadline, options.stall_time_max())
        .follow()
        .await
}

async fn show_dry_run(client: &ServiceClient, options: StopOptions, printer: Printer) -> CliResult {
    let preview = fetch_preview(client, options).await?;
    let plan = plan_or_refusal(&preview)?;
    printer.print_prose(&preview, || plan_text::format_stop_plan(plan));
    Ok(if options.within.is_some() { CliExit::Done } else { exit_for_obstacles(&plan.obstacles) })
}

/// Returns when the person has agreed, and nothing but the order is missing.
async fn agree_on_plan(
    client: &ServiceClient,
    options: StopOptions,
    yes: bool,
    printer: Printer,
) -> Result<(), CliError> {
    let mut preview = fetch_preview(client, options).await?;
    let plan = plan_or_refusal(&preview)?;
    let text = crate::screen::fit_to_terminal(plan_text::format_stop_plan(plan).trim_end());
    printer.print_event(text, || json!({"event": "plan", "preview": preview.to_json_value()}));
    if !plan.obstacles.is_empty() {
        return Err(CliError::new(exit_for_obstacles(&plan.obstacles), "the cluster was not stopped"));
    }
    question::confirm(Message::new(), "Stop the whole cluster?", yes, printer).await?;

    let mut reported = BTreeSet::new();
    loop {
        let plan = plan_or_refusal(&preview)?;
        if let Some(obstacle) = plan.obstacles.first() {
            return Err(refusal_error(obstacle));
        }
        if plan.running_work.is_empty() {
            return Ok(());
        }

        for work in plan.running_work.iter().filter(|work| reported.insert(work.to_string())) {
            printer.print_hint(message!("Nothing is ordered yet, because {work}."));
        }
        tokio::time::sleep(RUNNING_WORK_POLL_INTERVAL).await;
        preview = fetch_preview(client, options).await?;
    }
}

async fn run_start(client: &ServiceClient, args: &StartArgs, printer: Printer) -> CliResult {
    let without: BTreeSet<NodeName> =
        args.without.iter().map(|node| super::parse_node_name(node)).collect::<Result<_, _>>()?;
    let before = fetch_view(client).await?;
    if !without.is_empty() && before.stop_in_force().is_some() {
        let nodes = format_list(&without);
        let warning = message!(
            "Make sure that {nodes} cannot run guests: switched off, not only unreachable. When HA is armed, it recovers \
             the HA guests from there on other nodes. The other guests stay off."
        );
        question::confirm(warning, &format!("Start the cluster without {nodes}?"), args.yes, printer).await?;
    }

    // It is sent even if no stop shows, because an order to stop may still wait for its reply or its second person.
    submit_and_await_acceptance(client, &RequestKind::Cluster(ClusterRequest::Start { without }), None).await?;
    let after = fetch_view(client).await?;
    if after.stop_in_force().is_none() && after.stop == before.stop {
        let withdrawal = if before.first_order.is_some() { " The order to stop it is withdrawn." } else { "" };
        let text = format!("The cluster is not stopped, so there is nothing to start.{withdrawal}");
        printer.print_event(text, || json!({"event": "nothing-to-start"}));
        return Ok(CliExit::Done);
    }

    print_acceptance(None, printer);
    StopFollower::new(client, StopGoal::Started, printer).follow().await
}

/// Ends a command that follows a case without the service, because the stop needs the loop that this command has.
pub(crate) async fn give_way_to_cluster_stop(client: &ServiceClient) -> Result<(), CliError> {
    if client.has_service() || fetch_view(client).await?.stop_in_force().is_none() {
        return Ok(());
    }
    let text = message!("the whole cluster is stopped; repeat this command after [pitlane cluster start]");
    Err(CliError::new(CliExit::Waiting, text))
}

async fn fetch_view(client: &ServiceClient) -> Result<ClusterStopView, CliError> {
    client.get_json("/api/v1/cluster-stop").await
}

pub(crate) async fn fetch_preview(client: &ServiceClient, options: StopOptions) -> Result<StopPreview, CliError> {
    let within = options.within.map(|within| format!("&within={within}")).unwrap_or_default();
    client.get_json(&format!("/api/v1/cluster-stop/plan?power_off={}{within}", options.power_off)).await
}

fn plan_or_refusal(preview: &StopPreview) -> Result<&StopPlan, CliError> {
    match preview {
        StopPreview::Plan(plan) => Ok(plan),
        StopPreview::Refused(wait) => Err(refusal_error(wait)),
    }
}

fn refusal_error(wait: &Wait) -> CliError {
    let text = message!("the cluster cannot be stopped now: {wait}; {}", wait.remedy());
    CliError::new(exit_for_obstacles(std::slice::from_ref(wait)), text)
}

fn exit_for_obstacles(obstacles: &[Wait]) -> CliExit {
    if obstacles.is_empty() {
        CliExit::Done
    } else if obstacles.iter().all(|wait| matches!(wait, Wait::Access(AccessWait::CannotSee { .. }))) {
        CliExit::Unseen
    } else {
        CliExit::Refused
    }
}
