//! Hands each command to its module. Commands that only fetch and print one response are implemented in this file.

use std::path::PathBuf;

use pitlane_config::StoreLocation;
use pitlane_model::api::views::{ActiveConfig, ClusterSummary, RecordedTurn, ServiceStatus, UnreadableDeliveries};
use pitlane_model::ids::CaseId;
use pitlane_model::message::{Message, message};
use pitlane_model::time::Time;
use serde_json::json;

use super::args::{AuditCommand, CliCommand, ConfigCommand, DrainArgs, GlobalArgs, PolicyCommand, StoreCommand};
use super::client::ServiceClient;
use super::cluster_stop::{ClusterCommand, run_poweroff};
use super::command_loop::run_with_or_without_service;
use super::exit::{CliError, CliExit, CliResult};
use super::recovery::{self, vendor};
use super::schedule::DateArgs;
use super::{
    LocalBackend, Printer, calls, case_commands, cluster_config_file, complete, connection_check, customers, discover,
    doctor, explain, files, init, journal_lines, local, owed, planner, resolve, rounds, schedule, status_page,
    store_location, text,
};

/// The most deliveries that `alerts --unreadable` shows.
const UNREADABLE_MAX: usize = 20;

/// Whether the command neither decides nor reports from the store, and so may run with a configuration that names the
/// state of another cluster.
fn is_independent_of_state(command: &CliCommand) -> bool {
    use CliCommand::{Calls, Completions, Config, Doctor, Explain, Files, Init, Man, Planner, Policy, Resolve};
    matches!(
        command,
        Calls
            | Completions { .. }
            | Config(_)
            | Doctor
            | Explain { .. }
            | Files(_)
            | Init(_)
            | Man { .. }
            | Planner { .. }
            | Policy(_)
            | Resolve { .. }
    )
}

pub(crate) async fn dispatch_command(
    global: &GlobalArgs,
    command: &CliCommand,
    backend: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    if let CliCommand::Cluster(ClusterCommand::Poweroff { yes }) = command {
        return run_poweroff(global, *yes, backend, printer).await;
    }
    if global.url.is_none() && !is_independent_of_state(command) {
        backend.ensure_state_is_not_shared(global)?;
    }
    if let Some(without_service) = case_commands::find_way_without_service(command) {
        let run = async |client: &ServiceClient| case_commands::run_case_command(client, command, printer).await;
        return run_with_or_without_service(global, backend, without_service, run).await;
    }
    let client = || ServiceClient::new(global);
    match command {
        CliCommand::Doctor => doctor::run_doctor(global, backend, printer).await,
        CliCommand::Drill(args) => super::drill::run_drill(client()?, args, printer).await,
        CliCommand::Init(args) => init::run_init(global, args, backend, printer).await,
        CliCommand::Drain(args @ DrainArgs { date: DateArgs { at: Some(at), .. }, dry_run: false, .. }) => {
            schedule::schedule_drain(&client()?, args, at, printer).await
        }
        CliCommand::Patches { node } => super::patches::show_patches(&client()?, node.as_deref(), printer).await,
        CliCommand::Hardware { from: Some(file), .. } => {
            super::hardware_capture::show_capture(file, backend, printer).await
        }
        CliCommand::Hardware { node: Some(node), capture: Some(file), .. } => {
            super::hardware_capture::save_capture(global, node, file, backend, printer).await
        }
        CliCommand::Hardware { node, .. } => super::hardware::show_hardware(&client()?, node.as_deref(), printer).await,
        CliCommand::Proceed(args) => schedule::request_proceed(&client()?, args, printer).await,
        CliCommand::Recovery(args) => recovery::run_recovery_command(global, args, backend, printer).await,
        CliCommand::Conversation(command) => {
            super::conversation::run_conversation_command(client()?, command, printer).await
        }
        CliCommand::Vendor(args) => vendor::run_vendor_command(&client()?, args, printer).await,
        CliCommand::Round(command) => rounds::run_round_command(global, command, printer).await,
        CliCommand::Customers(command) => customers::run_customers_command(&client()?, command, printer).await,
        CliCommand::Clusters => list_clusters(&ServiceClient::for_fleet(global)?, printer).await,
        CliCommand::Alerts { resolve: Some(id), .. } => {
            super::webhook_alerts::resolve_webhook_alert(&client()?, id, printer).await
        }
        CliCommand::Alerts { webhook: true, .. } => {
            super::webhook_alerts::list_webhook_alerts(&client()?, printer).await
        }
        CliCommand::Alerts { unreadable: true, .. } => {
            let all: UnreadableDeliveries =
                client()?.get_json(&format!("/api/v1/alerts/unreadable?limit={UNREADABLE_MAX}")).await?;
            printer.print_result(&all, || text::format_unreadable_deliveries(&all));
            Ok(CliExit::Done)
        }
        CliCommand::Alerts { .. } => {
            let status: ServiceStatus = client()?.get_json("/api/v1/status").await?;
            let alerts = json!({
                "faults": status.faults, "unplaced": status.unplaced, "unreadable": status.unreadable,
                "unseen": status.alerts_unseen,
            });
            printer.print_result(&alerts, || text::format_alerts_report(&status));
            Ok(if status.ready && status.alerts_unseen.is_empty() { CliExit::Done } else { CliExit::Unseen })
        }
        CliCommand::Reload => {
            let config: ActiveConfig =
                ServiceClient::for_fleet(global)?.post_json("/api/v1/reload", &json!({}), "reload").await?;
            printer.print_result(&config, || text::format_reload_result(&config, Time::now()));
            Ok(if config.refused.is_none() { CliExit::Done } else { CliExit::Usage })
        }
        CliCommand::News(command) => status_page::run_news_command(global, command, backend, printer).await,
        CliCommand::Owed { offline } => owed::run_owed_command(global, *offline, backend, printer).await,
        CliCommand::Policy(PolicyCommand::Test { alert: Some(file), members, .. }) => resolve::print_alert_resolutions(
            file,
            &load_alert_resolution_context(global, members.as_deref()).await?,
            printer,
        ),
        CliCommand::Resolve { file, members } => resolve::print_alert_resolutions(
            file,
            &load_alert_resolution_context(global, members.as_deref()).await?,
            printer,
        ),
        CliCommand::Policy(command) => local::run_policy_command(command, &cluster_config_file(global)?, printer),
        CliCommand::Config(ConfigCommand::Discover(args)) => {
            let found = backend.discover_cluster(&discover::ApiConnection::from_args(args)?).await?;
            discover::print_discovered_config(&found, args, printer);
            Ok(CliExit::Done)
        }
        CliCommand::Config(ConfigCommand::Check { send: true, .. }) => {
            connection_check::check_connections(global, backend, printer).await
        }
        CliCommand::Config(command) => local::run_config_command(command, global, printer),
        CliCommand::Explain { observed, node } => explain::run_explain_command(observed, node.as_deref(), printer),
        CliCommand::Planner { instance, output, canary } => {
            planner::run_planner(instance, output.as_deref(), *canary, printer)
        }
        CliCommand::Audit(AuditCommand::Verify) => {
            let words = backend
                .verify_and_summarize_journal(&store_location(global)?)
                .await
                .map_err(|t| CliError::new(CliExit::Failed, t.message()))?;
            printer.print_result(&json!({"verified": words}), || message!("{words:stored}\n"));
            Ok(CliExit::Done)
        }
        CliCommand::Audit(AuditCommand::Export { case }) => {
            journal_lines::print_journal(backend, &store_location(global)?, case.map(CaseId)).await
        }
        CliCommand::Token(command) => super::tokens::run_token_command(global, command, printer).await,
        CliCommand::Session(command) => {
            super::sessions::run_session_command(&ServiceClient::for_fleet(global)?, command, printer).await
        }
        CliCommand::Calls => {
            calls::print_external_calls(&backend.list_possible_external_calls(), printer);
            Ok(CliExit::Done)
        }
        CliCommand::Store(command) => {
            let state = match command {
                // Verifying a standalone file needs no configuration.
                StoreCommand::Verify { file: Some(_) } => StoreLocation::Dir(PathBuf::new()),
                _ => store_location(global)?,
            };
            let told = backend.run_store_command(&state, command).await?;
            printer.print_result(&told.json, || Message::from_stored(&told.text));
            Ok(CliExit::Done)
        }
        CliCommand::Completions { shell } => complete::print_completion_script(*shell),
        CliCommand::Man { dir } => local::write_man_pages(dir),
        CliCommand::Files(args) => files::run_files_command(args, printer),
        CliCommand::Demo(crate::DemoArgs { command: Some(command), .. }) => {
            crate::demo::run_demo_command(global, command, printer).await
        }
        CliCommand::Run | CliCommand::Demo(_) => {
            Err(CliError::new(CliExit::Usage, "this command is not asked of a service"))
        }
        // Only their forms that need the service get here.
        CliCommand::Status
        | CliCommand::Check { .. }
        | CliCommand::Cases
        | CliCommand::Show { .. }
        | CliCommand::Report { .. }
        | CliCommand::Drain(_)
        | CliCommand::Done(_)
        | CliCommand::Cancel(_)
        | CliCommand::Approve { .. }
        | CliCommand::Note { .. }
        | CliCommand::Accept { .. }
        | CliCommand::Heal { .. }
        | CliCommand::Retry { .. }
        | CliCommand::Cluster(_)
        | CliCommand::Pause { .. }
        | CliCommand::Resume { .. } => case_commands::run_case_command(&client()?, command, printer).await,
    }
}

async fn list_clusters(client: &ServiceClient, printer: Printer) -> CliResult {
    let all: Vec<ClusterSummary> = match client.get_json("/api/v1/clusters").await {
        Ok(all) => all,
        Err(error) => {
            // Only a service with a single cluster has a status of its own, and no list.
            let is_single =
                error.exit == CliExit::Failed && client.get_json::<ServiceStatus>("/api/v1/status").await.is_ok();
            let text = message!("this service manages a single cluster; `[pitlane status]` shows it");
            return Err(if is_single { CliError::new(error.exit, text) } else { error });
        }
    };
    printer.print_result(&all, || text::format_cluster_list(&all));
    Ok(if all.iter().all(|line| line.well) { CliExit::Done } else { CliExit::Unseen })
}

/// The members and rules to match alerts against: from `--members` and the local configuration, or else from the
/// running service.
async fn load_alert_resolution_context(
    global: &GlobalArgs,
    members_arg: Option<&str>,
) -> Result<resolve::ResolveContext, CliError> {
    if let Some(members_arg) = members_arg {
        let rules = local::load_policy_rules(&cluster_config_file(global)?)?;
        return Ok(resolve::ResolveContext { members: resolve::parse_members(members_arg)?, ceph: None, rules });
    }
    let recorded: RecordedTurn = ServiceClient::new(global)?.get_json("/api/v1/observed").await?;
    let Some(members_arg) = recorded.observed.pve.first.last_value() else {
        return Err(CliError::new(CliExit::Unseen, "the service cannot read the cluster; write --members pve1,pve2"));
    };
    Ok(resolve::ResolveContext {
        members: members_arg.clone(),
        ceph: recorded.observed.ceph.last_value().cloned(),
        rules: recorded.rules,
    })
}
