//! The command-line front end. It queries the service and prints the results; the commands that compute something
//! themselves (`explain`, `policy test`) change nothing.
//!
//! Results go to standard output, everything else to standard error. With `--json` every result is JSON.

mod args;
mod atomic_file;
mod calendar_status;
mod calendar_test;
mod calls;
mod case_ref;
mod check;
mod client;
mod complete;
mod connection_check;
mod customers;
mod discover;
mod doctor;
mod exit;
mod explain;
mod files;
mod follow;
mod init;
mod input;
mod journal_lines;
mod local;
mod news;
mod owed;
mod planner;
mod policy_test;
mod progress;
mod recovery;
mod recovery_source;
mod request;
mod resolve;
mod round;
mod schedule;
mod screen;
mod systemd_unit;
mod text;
mod vendor;
mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Arc;

pub use args::{
    AuditCommand, CliArgs, CliCommand, ConfigCommand, DemoArgs, DiscoverArgs, DrainArgs, GlobalArgs, PolicyCommand,
    StoreCommand, expand_drain_flag,
};
use async_trait::async_trait;
pub use case_ref::CaseRef;
use client::ServiceClient;
pub use complete::handle_completion_request;
pub use discover::{DiscoveredCeph, DiscoveredCluster};
pub use exit::{CliError, CliExit, CliResult};
pub use news::SiteCopy;
use pitlane_config::{ClusterConfig, StoreLocation};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::coverage::SensorCoverage;
use pitlane_model::ids::{CaseId, GuestId, NodeName};
use pitlane_model::json::{ToJson, indent_json};
use pitlane_model::notice::ChannelName;
use pitlane_model::observed::{HelperVersion, TokenPrivileges};
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::report::{CaseReport, CaseReportList, PostMortem};
use pitlane_model::request::RequestKind;
use pitlane_model::rights::{CephRights, TokenRights};
use pitlane_model::sanitize::{is_deceptive_char, sanitize_for_terminal};
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_model::views::{
    ActiveConfig, CaseListEntry, CaseView, ClusterSummary, RecordedTurn, ServiceStatus, UnreadableDeliveries,
    VerdictWithPlan,
};
use pitlane_ports::ArchivePort;
pub use round::RoundCommand;
use serde::Serialize;
use serde_json::json;

/// The most cases that `cases` lists and `owed --offline` examines.
const CASES_MAX: usize = 1_000;
/// The most deliveries that `alerts --unreadable` shows.
const UNREADABLE_MAX: usize = 20;

/// The operations that the command line runs in its own process, without the service. The service module implements
/// them, so that the command line does not depend on adapters.
#[async_trait]
pub trait LocalBackend: Send + Sync {
    /// Opens the store for reading; the service may keep running.
    async fn open_archive(&self, state: &StoreLocation) -> Result<Arc<dyn ArchivePort>, PortError>;

    /// Verifies the journal's hash chain, and returns a summary for the operator.
    async fn verify_journal(&self, state: &StoreLocation) -> Result<String, PortError>;

    /// Exports the journal entries numbered above `after` as JSON lines with their hashes.
    async fn journal_lines(
        &self,
        state: &StoreLocation,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, PortError>;

    /// Runs a `pitlane store` subcommand, and returns its result as text and as JSON.
    async fn run_store_command(&self, state: &StoreLocation, command: &StoreCommand)
    -> Result<CommandOutput, CliError>;

    /// Queries a cluster that is not configured yet, through one of its members.
    async fn discover_cluster(&self, at: &DiscoverArgs) -> Result<DiscoveredCluster, CliError>;

    /// Sends a test notice to every channel, and returns each result.
    async fn test_channels(&self, config: &ClusterConfig) -> Vec<(ChannelName, Result<(), PortError>)>;

    /// Checks the API token's privileges. Returns `None` if no cluster is configured.
    async fn test_token_rights(&self, config: &ClusterConfig) -> Option<Result<TokenRights, PortError>>;

    /// Checks the Ceph key's permissions without changing anything. Returns `None` if pitlane does not use Ceph in this
    /// cluster.
    async fn test_ceph_rights(&self, config: &ClusterConfig) -> Option<Result<CephRights, PortError>>;

    /// Fetches the helper's version on each configured member. Empty if no helper is configured.
    async fn test_helpers(&self, config: &ClusterConfig) -> Vec<(NodeName, Result<HelperVersion, PortError>)>;

    /// Checks that every BMC, Alertmanager and the customer list respond. The results are keyed by configuration
    /// section.
    async fn test_reachability(&self, config: &ClusterConfig) -> BTreeMap<String, Result<(), PortError>>;

    /// Fetches the token's privileges on each path. Returns `None` if the cluster does not respond.
    async fn test_privileges(&self, config: &ClusterConfig) -> Option<TokenPrivileges>;

    /// Checks the certificate of each server that has a pin. The results are keyed by member name or configuration key.
    async fn test_certificate_pins(&self, config: &ClusterConfig) -> BTreeMap<String, PinState>;

    /// If the configured receiver gets no alerts, returns the names of the firing alerts about members.
    async fn test_alert_route(&self, config: &ClusterConfig) -> BTreeSet<String>;

    /// Checks that every Alertmanager responds and has the receiver. Returns `None` if none is configured.
    async fn test_alertmanager(&self, config: &ClusterConfig) -> Option<Result<(), PortError>>;

    /// Checks which nodes the policies' sensor queries cover. Returns `None` if Prometheus is not configured.
    async fn test_sensors(&self, config: &ClusterConfig) -> Option<Result<SensorCoverage, PortError>>;

    /// Observes the cluster once, in this process, and computes the verdict for one node or all. `state` is where a
    /// service on this machine keeps its cases.
    async fn compute_verdicts(
        &self,
        config: &ClusterConfig,
        state: Option<&StoreLocation>,
        only: Option<&NodeName>,
    ) -> Result<Vec<VerdictWithPlan>, CliError>;

    /// Computes recovery cards and plans from the store, without the service. Pass `config` if it is usable.
    async fn offline_recovery_view(
        &self,
        state: &StoreLocation,
        config: Option<&ClusterConfig>,
        query: &RecoveryQuery,
    ) -> Result<RecoveryView, CliError>;

    /// Opens the static copy of a status page in `dir`.
    fn open_status_page_copy(&self, dir: &std::path::Path) -> Box<dyn SiteCopy>;

    /// Lists every call that this program can make to other systems.
    fn list_calls(&self) -> Vec<pitlane_model::call_catalog::ExternalCall>;

    /// Checks the setup of the team's ticket system without creating anything. Returns `None` if only the built-in
    /// board is used.
    async fn test_tickets(&self, config: &ClusterConfig) -> Option<TicketCheckResult>;
}

/// A command's result, as text and as JSON.
#[derive(Clone, Debug)]
pub struct CommandOutput {
    pub text: String,
    pub json: serde_json::Value,
}

/// The result of checking a ticket system's setup.
#[derive(Clone, Debug, Default, Serialize)]
pub struct TicketCheckResult {
    pub saw: Vec<String>,
    /// What is missing or wrong, and what to do.
    pub lacks: Vec<String>,
}

/// Prints a command's output as text or as JSON.
#[derive(Clone, Copy, Debug)]
pub struct Printer {
    json: bool,
}

impl Printer {
    /// Prints the command's result: `value` in JSON mode, otherwise `text`. A closed pipe is ignored.
    fn print_result(self, value: &(impl ToJson + ?Sized), text: impl FnOnce() -> String) {
        let out = if self.json {
            let json = value.to_json().map(|json| indent_json(&json) + "\n").unwrap_or_default();
            self.escape_for_terminal(&json)
        } else {
            screen::colorize_verdicts(&self.escape_for_terminal(&text()))
        };
        let _ = std::io::stdout().write_all(out.as_bytes());
    }

    /// Escapes characters by which untrusted text could control the terminal. In JSON they occur only inside strings,
    /// so `\u` escapes keep it valid.
    fn escape_for_terminal(self, out: &str) -> String {
        if !self.json {
            return sanitize_for_terminal(out);
        }
        let mut safe = String::with_capacity(out.len());
        for c in out.chars() {
            match c {
                '\n' => safe.push(c),
                c if is_deceptive_char(c) => {
                    safe.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")))
                }
                c => safe.push(c),
            }
        }
        safe
    }

    fn print_schema(self, schema: &serde_json::Value) {
        Printer { json: true }.print_result(schema, String::new);
    }

    /// Prints a progress event as one line of text or JSON.
    fn print_event(self, text: &str, value: impl FnOnce() -> serde_json::Value) {
        let line = if self.json { value().to_string() } else { text.to_owned() };
        let _ = writeln!(std::io::stdout(), "{}", self.escape_for_terminal(&line));
    }

    /// Prints a message for people to standard error, also in JSON mode.
    fn print_hint(self, text: &str) {
        let _ = writeln!(std::io::stderr(), "{}", sanitize_for_terminal(text));
    }
}

/// Runs a command and returns its exit status. `run`, `demo` and `drain --standalone` are handled by the caller
/// instead.
pub async fn run_command(global: &GlobalArgs, command: &CliCommand, local: &dyn LocalBackend) -> CliExit {
    let printer = Printer { json: global.json };
    match dispatch_command(global, command, local, printer).await {
        Ok(exit) => exit,
        Err(error) => report_error(global, &error),
    }
}

/// Prints the error, and returns its exit status.
pub fn report_error(global: &GlobalArgs, error: &CliError) -> CliExit {
    if global.json {
        Printer { json: true }.print_result(&json!({"error": error.text, "exit": error.exit.code()}), String::new);
    }
    let _ = writeln!(std::io::stderr(), "{}", sanitize_for_terminal(&format!("pitlane: {error}")));
    error.exit
}

async fn dispatch_command(
    global: &GlobalArgs,
    command: &CliCommand,
    local: &dyn LocalBackend,
    printer: Printer,
) -> CliResult {
    let client = || ServiceClient::new(global);
    match command {
        CliCommand::Check { node, all, standalone } => {
            let question = check::CheckOptions { node: node.as_deref(), all: *all, standalone: *standalone };
            check::run_check(global, &question, local, printer).await
        }
        CliCommand::Doctor => doctor::run_doctor(global, local, printer).await,
        CliCommand::Init(args) => init::run_init(global, args, local, printer).await,
        CliCommand::Plan { node } | CliCommand::Drain(DrainArgs { node, dry_run: true, .. }) => {
            let judged: VerdictWithPlan =
                client()?.get_json(&format!("/api/v1/nodes/{}/verdict", self::parse_node_name(node)?)).await?;
            let judged = if matches!(command, CliCommand::Plan { .. }) { &judged } else { judged.for_manual_drain() };
            printer.print_result(judged, || text::format_plan(judged) + &text::format_plan_blockers(judged));
            Ok(if judged.plan.is_some() { CliExit::Done } else { request::exit_for_verdict(&judged.verdict) })
        }
        CliCommand::Drain(args) => match args.date.at {
            Some(at) => schedule::schedule_drain(&client()?, args, at, printer).await,
            None => request::request_drain(&client()?, args, printer).await,
        },
        CliCommand::Proceed(args) => schedule::request_proceed(&client()?, args, printer).await,
        CliCommand::Recovery(args) => recovery::run_recovery_command(global, args, local, printer).await,
        CliCommand::Vendor(args) => vendor::run_vendor_command(&client()?, args, printer).await,
        CliCommand::Round(command) => round::run_round_command(client, command, printer).await,
        CliCommand::Customers(command) => customers::run_customers_command(&client()?, command, printer).await,
        CliCommand::Status => {
            let status: ServiceStatus = client()?.get_json("/api/v1/status").await?;
            printer.print_result(&status, || text::format_status(&status));
            Ok(if status.ready { CliExit::Done } else { CliExit::Unseen })
        }
        CliCommand::Clusters => {
            let all: Vec<ClusterSummary> = ServiceClient::for_fleet(global)?.get_json("/api/v1/clusters").await?;
            printer.print_result(&all, || text::format_cluster_list(&all));
            Ok(if all.iter().all(|line| line.well) { CliExit::Done } else { CliExit::Unseen })
        }
        CliCommand::Alerts { unreadable: true } => {
            let all: UnreadableDeliveries =
                client()?.get_json(&format!("/api/v1/alerts/unreadable?limit={UNREADABLE_MAX}")).await?;
            printer.print_result(&all, || text::format_unreadable_deliveries(&all));
            Ok(CliExit::Done)
        }
        CliCommand::Alerts { unreadable: false } => {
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
        CliCommand::Cases => {
            let cases: Vec<CaseListEntry> = client()?.get_json(&format!("/api/v1/cases?limit={CASES_MAX}")).await?;
            printer.print_result(&cases, || text::format_case_list(&cases));
            Ok(CliExit::Done)
        }
        CliCommand::Show { case } => {
            let client = client()?;
            let view: CaseView =
                client.get_json(&format!("/api/v1/cases/{}", case.resolve_latest_case(&client).await?)).await?;
            printer.print_result(&view, || text::format_case(&view));
            Ok(CliExit::Done)
        }
        CliCommand::Report { case: Some(case), post_mortem, .. } => {
            let client = client()?;
            let report: CaseReport =
                client.get_json(&format!("/api/v1/cases/{}/report", case.resolve_latest_case(&client).await?)).await?;
            printer.print_result(&report, || match post_mortem {
                true => PostMortem(&report).to_string(),
                false => report.to_string(),
            });
            Ok(CliExit::Done)
        }
        CliCommand::Report { since, .. } => {
            // clap requires `--since` if no case is given.
            let since = since.map(|since| format!("?since={since}")).unwrap_or_default();
            let reports: CaseReportList = client()?.get_json(&format!("/api/v1/reports{since}")).await?;
            printer.print_result(&reports, || reports.to_string());
            Ok(CliExit::Done)
        }
        CliCommand::Approve { case, plan } => {
            let client = client()?;
            request::approve_plan(&client, case.resolve_open_case(&client).await?, plan, printer).await
        }
        CliCommand::Undrain { case, reason, wait } => {
            request::run_undrain(&client()?, case, reason, wait, printer).await
        }
        CliCommand::Abort { case, reason, wait } => {
            let what = |case| RequestKind::Abort { case, reason: reason.clone() };
            request::request_for_case(&client()?, case, what, Some(wait), printer).await
        }
        CliCommand::Done { case, note, hands_off, wait } => {
            let what = |case| RequestKind::Done { case, note: note.clone(), hands_off: *hands_off };
            request::request_for_case(&client()?, case, what, Some(wait), printer).await
        }
        CliCommand::Note { case, text, call } => {
            let what = |case| RequestKind::Note { case, text: text.clone(), call: *call };
            request::request_for_case(&client()?, case, what, None, printer).await
        }
        CliCommand::Retire { case, reason } => {
            let what = |case| RequestKind::Retire { case, reason: reason.clone() };
            request::request_for_case(&client()?, case, what, None, printer).await
        }
        CliCommand::Accept { case, part, reason } => {
            let what = |case| RequestKind::Accept { case, part: part.clone(), reason: reason.clone() };
            request::request_for_case(&client()?, case, what, None, printer).await
        }
        CliCommand::Heal { case } => {
            request::request_for_case(&client()?, case, |case| RequestKind::Heal { case }, None, printer).await
        }
        CliCommand::Retry { case, guest } => {
            let what = |case| RequestKind::Retry { case, guest: guest.map(GuestId) };
            request::request_for_case(&client()?, case, what, None, printer).await
        }
        CliCommand::Pause { reason } => {
            request::request_and_await_reply(&client()?, &RequestKind::Pause { reason: reason.clone() }, None, printer)
                .await?;
            Ok(CliExit::Done)
        }
        CliCommand::Resume => {
            request::request_and_await_reply(&client()?, &RequestKind::Resume, None, printer).await?;
            Ok(CliExit::Done)
        }
        CliCommand::News(command) => news::run_news_command(global, command, local, printer).await,
        CliCommand::Owed { offline } => owed::run_owed(global, *offline, local, printer).await,
        CliCommand::Policy(PolicyCommand::Test { alert: Some(file), members, .. }) => {
            resolve::run_resolve(file, &load_resolve_context(global, members.as_deref()).await?, printer)
        }
        CliCommand::Resolve { file, members } => {
            resolve::run_resolve(file, &load_resolve_context(global, members.as_deref()).await?, printer)
        }
        CliCommand::Policy(command) => local::run_policy_command(command, &cluster_config_file(global)?, printer),
        CliCommand::Config(ConfigCommand::Discover(args)) => {
            let found = local.discover_cluster(args).await?;
            discover::print_discovered_config(&found, args, printer);
            Ok(CliExit::Done)
        }
        CliCommand::Config(ConfigCommand::Check { send: true }) => {
            connection_check::check_connections(global, local, printer).await
        }
        CliCommand::Config(command) => local::run_config_command(command, global, printer),
        CliCommand::Explain { observed, node } => explain::run_explain(observed, node.as_deref(), printer),
        CliCommand::Planner { instance, output, canary } => {
            planner::run_planner(instance, output.as_deref(), *canary, printer)
        }
        CliCommand::Audit(AuditCommand::Verify) => {
            let words = local
                .verify_journal(&store_location(global)?)
                .await
                .map_err(|t| CliError::new(CliExit::Failed, t.message()))?;
            printer.print_result(&json!({"verified": words}), || format!("{words}\n"));
            Ok(CliExit::Done)
        }
        CliCommand::Audit(AuditCommand::Export { case }) => {
            journal_lines::print_journal(local, &store_location(global)?, case.map(CaseId)).await
        }
        CliCommand::Calls => {
            calls::print_calls(&local.list_calls(), printer);
            Ok(CliExit::Done)
        }
        CliCommand::Store(command) => {
            let state = match command {
                // Verifying a standalone file needs no configuration.
                StoreCommand::Verify { file: Some(_) } => StoreLocation::Dir(PathBuf::new()),
                _ => store_location(global)?,
            };
            let told = local.run_store_command(&state, command).await?;
            printer.print_result(&told.json, || told.text.clone());
            Ok(CliExit::Done)
        }
        CliCommand::Completions { shell } => complete::print_completion_script(*shell),
        CliCommand::Man { dir } => local::write_man_pages(dir),
        CliCommand::Files(args) => files::run_files_command(args, printer),
        CliCommand::Run | CliCommand::Demo(_) => {
            Err(CliError::new(CliExit::Usage, "this command is not asked of a service"))
        }
    }
}

/// The members and rules to match alerts against: from `--members` and the local configuration, or else from the
/// running service.
async fn load_resolve_context(global: &GlobalArgs, members: Option<&str>) -> Result<resolve::ResolveContext, CliError> {
    if let Some(members) = members {
        let rules = local::load_policy_rules(&cluster_config_file(global)?)?;
        return Ok(resolve::ResolveContext { members: resolve::parse_members(members)?, ceph: None, rules });
    }
    let recorded: RecordedTurn = ServiceClient::new(global)?.get_json("/api/v1/observed").await?;
    let Some(members) = recorded.observed.pve.first.last_value() else {
        return Err(CliError::new(CliExit::Unseen, "the service cannot see the cluster; write --members pve1,pve2"));
    };
    Ok(resolve::ResolveContext {
        members: members.clone(),
        ceph: recorded.observed.ceph.last_value().cloned(),
        rules: recorded.rules,
    })
}

/// Where the configuration keeps the state. Reads no other referenced file than those needed to reach a database.
fn store_location(global: &GlobalArgs) -> Result<StoreLocation, CliError> {
    pitlane_config::find_store_location(&global.config, global.cluster.as_deref())
        .map_err(|text| CliError::new(CliExit::Usage, text))
}

/// The configuration file of the selected cluster, which names its policies.
fn cluster_config_file(global: &GlobalArgs) -> Result<PathBuf, CliError> {
    pitlane_config::find_cluster_file(&global.config, global.cluster.as_deref())
        .map_err(|text| CliError::new(CliExit::Usage, text))
}

/// Checks that `text` is a valid Proxmox node name.
fn parse_node_name(text: &str) -> Result<NodeName, CliError> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(NodeName::from(text));
    }
    // Reject a name with a domain instead of shortening it: it may belong to another cluster with a node of the same
    // name.
    let named = |name: &&str| name.contains(|c: char| c.is_ascii_alphabetic()) && name.chars().all(fine);
    let example = text.split('.').next().filter(named);
    let example = example.unwrap_or("pve1");
    Err(CliError::new(
        CliExit::Usage,
        format!("{text:?} is no node's name; write it as Proxmox shows it, such as {example}"),
    ))
}
