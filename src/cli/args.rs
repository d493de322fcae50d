//! The command line's arguments and their help texts.

mod drain;
mod help;
mod setup;

use pitlane_model::report::ReportPeriod;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use clap_complete::{ArgValueCandidates, Shell};
pub(crate) use drain::{DEFAULT_TIMEOUT, WaitArgs};
pub use drain::{DoneArgs, DrainArgs, expand_drain_flag};
pub(crate) use help::command_for_man_pages;
use pitlane_config::LogFormat;
use pitlane_model::revision::Revision;
use pitlane_model::time::Time;
pub(crate) use setup::InitArgs;
pub use setup::{AuditCommand, ConfigCommand, DiscoverArgs, PolicyCommand, StoreCommand};

use super::cancel::CancelArgs;
use super::case_ref::CaseRef;
use super::cluster_stop::ClusterCommand;
use super::complete;
use super::customers::CustomersCommand;
use super::demo::DemoCommand;
use super::files::FilesArgs;
use super::recovery::RecoveryArgs;
use super::recovery::vendor::VendorArgs;
use super::rounds::RoundCommand;
use super::schedule::ProceedArgs;

#[derive(Debug, Parser)]
#[command(
    name = "pitlane",
    version,
    about = "Node maintenance for Proxmox VE and Ceph: alert, drain, ticket, return",
    arg_required_else_help = true
)]
pub struct CliArgs {
    #[command(flatten)]
    pub global: GlobalArgs,
    /// The same as `pitlane drain NODE --wait`.
    #[arg(long = "drain", value_name = "NODE", add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub flag_drain: Option<String>,
    #[command(subcommand)]
    pub command: Option<CliCommand>,
}

/// Where pitlane is, and how it answers.
#[derive(Clone, Debug, Default, Args)]
pub struct GlobalArgs {
    /// Print the result as JSON.
    #[arg(long, global = true)]
    pub json: bool,
    /// The service's address, if not the configured one.
    #[arg(long, global = true, env = "PITLANE_URL", value_name = "URL")]
    pub url: Option<String>,
    /// The cluster, if the service manages several.
    #[arg(long, global = true, env = "PITLANE_CLUSTER", value_name = "NAME")]
    pub cluster: Option<String>,
    /// The file with your token, if not ~/.pitlane-token.
    #[arg(long, global = true, env = "PITLANE_TOKEN_FILE", value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// An additional certificate (PEM) to trust.
    #[arg(long, global = true, env = "PITLANE_CA_FILE", value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// The configuration file.
    #[arg(long, global = true, env = "PITLANE_CONFIG", value_name = "FILE", default_value = DEFAULT_CONFIG)]
    pub config: PathBuf,
    /// The format of the service's log.
    #[arg(long, global = true, env = "PITLANE_LOG_FORMAT", value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,
    /// Decide only if the subject is still as `status --json` listed it under `revisions`.
    #[arg(long, global = true, hide = true, value_name = "REVISION", value_parser = Revision::parse)]
    pub revision: Option<Revision>,
}

pub(crate) const DEFAULT_CONFIG: &str = "/etc/pitlane/pitlane.yaml";

#[derive(Debug, Subcommand)]
pub enum CliCommand {
    /// Run the service in the foreground.
    Run,
    /// Give pitlane access to a cluster, and write the configuration.
    ///
    /// It creates roles, a user and a token in Proxmox, installs the helper, and gives a verdict
    /// for each node. At a terminal it writes mode approve and offers automatic repairs; with --yes it writes mode
    /// observe. See docs/start/quick-start.md.
    Init(InitArgs),
    /// Check that everything pitlane needs is in place.
    ///
    /// It asks every system that the configuration names, and says what works, what is missing, which pinned
    /// certificates will expire, which privileges can be removed, and what could be added, also after an upgrade. Exits
    /// with 1 if something is missing.
    Doctor,
    /// Test the way from an alert to its ticket.
    ///
    /// It sends a harmless alert through Prometheus and Alertmanager, shows what the fan's policy would do, notifies each
    /// channel, and opens and closes a test ticket. It changes nothing in the cluster. Exits with 1 if a link fails.
    Drill(crate::DrillArgs),
    /// Try pitlane on a simulated cluster; it needs and touches nothing.
    Demo(DemoArgs),
    /// Can a node be drained now, and where would its guests go?
    ///
    /// It polls the cluster again, and shows the plan or what stands in the way. Exits with 0 for yes, 3 for no and 4 for unknown.
    Check {
        /// The node's name, as Proxmox shows it. Default: one line for each node.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: Option<String>,
        /// Show every check with its reading, and what could be restored of each guest.
        #[arg(long)]
        all: bool,
    },
    /// Move all guests off a node, for maintenance.
    ///
    /// At a terminal it shows the verdict and the plan, asks, and follows until the node is empty. In a script the plan
    /// needs --yes or `pitlane approve`. After the work, `pitlane done NODE` returns the node to service. It needs no
    /// service, except with --at. In mode observe it touches nothing, even with --yes; with --wait it then exits with 5.
    #[command(visible_alias = "evacuate")]
    Drain(DrainArgs),
    /// Show the nodes, their faults, and what needs you.
    ///
    /// It also shows the mode, open cases, alerts that match no node, and which configuration is in force. Exits with 4
    /// while pitlane cannot read the cluster, or a service that is in use does not work.
    Status,
    /// Show the health of the hardware, and what is not watched.
    ///
    /// Without a node it shows one line for each node, and the faulty parts. With a node it shows every part, with the
    /// source and age of its reading. Exits with 4 if the monitor is off or a source has no current reading.
    Hardware {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: Option<String>,
        /// Save what the node's BMC and disks answer, anonymized, for a bug report. Needs no service.
        #[arg(long, value_name = "FILE", requires = "node")]
        capture: Option<PathBuf>,
        /// Show the hardware in a file that --capture saved. Needs no configuration, service or network.
        #[arg(long, value_name = "FILE", conflicts_with_all = ["node", "capture"])]
        from: Option<PathBuf>,
    },
    /// Show pending packages, reboots that are due, and firmware that differs.
    ///
    /// Without a node it shows one line for each node. With a node it lists the pending packages, with their old and new
    /// versions. Nodes are read once an hour. Exits with 4 if a node's state is unknown.
    Patches {
        /// The node's name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: Option<String>,
    },
    /// List the clusters that the service manages, with their state.
    ///
    /// If there are several, every other command takes --cluster NAME.
    Clusters,
    /// List the current faults, and alerts that match no node or policy.
    ///
    /// It also says why the list may be incomplete.
    Alerts {
        /// List the newest 20 webhook deliveries that could not be read: when, why, and how they begin.
        #[arg(long)]
        unreadable: bool,
        /// List the firing alerts of Zabbix, Icinga, Checkmk and other senders, with their ids and texts.
        #[arg(long, conflicts_with = "unreadable")]
        webhook: bool,
        /// Resolve such an alert, because its sender's report of the recovery was lost.
        #[arg(long, value_name = "SOURCE:KEY", conflicts_with_all = ["unreadable", "webhook"])]
        resolve: Option<String>,
    },
    /// Make the service read its configuration and policies again.
    ///
    /// If they have a mistake, nothing changes, and the command exits with 2.
    Reload,
    /// List the cases, open ones first.
    ///
    /// A case is the record of one maintenance of one node. At most 1000 are listed.
    Cases,
    /// Show how one maintenance stands.
    ///
    /// It ends with whether the node is safe to power off, and the next command. A pipe or a file also gets the log.
    Show {
        /// The case's number, or its node's name.
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// Also show what has happened, at most 1000 lines.
        #[arg(long)]
        log: bool,
    },
    /// Print a report on a case or a period, in Markdown.
    ///
    /// It says what happened, how long each guest was down (from when it was seen down until it was seen running), the
    /// expected and actual durations, who wrote what, and what the work prevented.
    Report {
        /// The case's number, or its node's name.
        #[arg(
            value_name = "CASE|NODE",
            required_unless_present = "since",
            add = ArgValueCandidates::new(complete::case_completion_candidates)
        )]
        case: Option<CaseRef>,
        /// Report on a period instead: each case that ended in it, and each guest that was interrupted. It begins a span
        /// ago (30d), with a day (2027-01-15) or with a month (2027-01), in the service's time zone.
        #[arg(long, value_name = "SPAN|DAY|MONTH", value_parser = ReportPeriod::check_end, conflicts_with = "case")]
        since: Option<String>,
        /// The last day or month of that period. Default: now.
        #[arg(long, value_name = "SPAN|DAY|MONTH", value_parser = ReportPeriod::check_end, requires = "since")]
        until: Option<String>,
        /// Add the questions to ask after something went wrong.
        #[arg(long, requires = "case")]
        post_mortem: bool,
    },
    /// Approve the plan of a drain or a repair, so that it starts.
    Approve {
        /// The case's number, or its node's name.
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// The hash that `pitlane check NODE` shows; its first 12 characters are enough. Without it nothing is approved,
        /// and the answer names the hash.
        #[arg(long, value_name = "HASH")]
        plan: Option<String>,
        /// Instead of the drain, have the faulty fan or power supply replaced while the node runs.
        #[arg(long, conflicts_with_all = ["plan", "wait"])]
        in_place: bool,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Take back a drain, a date, an update or a recovery.
    ///
    /// It works in every phase: it says what it will undo, asks at a terminal, and follows to the end. For a drained
    /// node it needs your word that nobody works on the server. Exits with 5 if the rest waits for you: the node is
    /// off, or pitlane is paused.
    Cancel(CancelArgs),
    /// After the work: return the node to service.
    ///
    /// The guests move back after the health checks have passed for the soak time. At a terminal, or without the
    /// service, it follows until then.
    Done(DoneArgs),
    /// Add a remark to the case log.
    ///
    /// A job sheet does not show it; `pitlane answer` writes there.
    Note {
        /// The case's number, or its node's name.
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// The remark.
        text: String,
        /// Also alert the on-call person.
        #[arg(long)]
        call: bool,
    },
    #[command(flatten)]
    Conversation(super::conversation::ConversationCommand),
    /// Accept a difference in the node's hardware, network or services after the work.
    Accept {
        /// The case's number, or its node's name.
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// A missing part or another difference, as the health check names it; `bmc` for a BMC that cannot be read;
        /// `sensor` for a repaired part that no sensor reads; `osds` if fewer OSDs than before are intended;
        /// `led` for an LED that cannot be switched off.
        part: String,
        /// Why; it is recorded in the journal.
        #[arg(long)]
        reason: String,
    },
    /// Start planned maintenance without the customers' missing answers.
    Proceed(ProceedArgs),
    /// Upgrade or reboot all nodes, one by one.
    ///
    /// See docs/how-to/rolling-updates.md.
    #[command(name = "update", visible_alias = "upgrade")]
    #[command(subcommand)]
    Round(RoundCommand),
    /// Bring back the guests of a dead node, and be ready for that.
    ///
    /// Without a subcommand it shows the recovery status of each guest, the worst first. That, `plan`, `trial` and
    /// `report` only read. `approve`, `retry`, `failback`, `test`, `power-off` and `power-on` change the cluster. See docs/how-to/disaster-recovery.md.
    Recovery(RecoveryArgs),
    /// Stop the whole cluster for power work, and start it again.
    ///
    /// See docs/how-to/stop-the-cluster.md.
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Record what a vendor has promised for a case, and by when.
    Vendor(VendorArgs),
    /// Customer emails about planned maintenance, and the answers.
    ///
    /// See docs/how-to/maintenance-windows.md.
    #[command(subcommand)]
    Customers(CustomersCommand),
    /// Clear noout although OSDs are down, so that Ceph makes new copies.
    Heal {
        /// The case's number, or its node's name.
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
    },
    /// Retry the failed migrations and starts of a case at once.
    ///
    /// This includes those that were given up, and guests that did not move back to their original node.
    Retry {
        /// The case's number, or its node's name.
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// The guest's ID. Default: all guests of the case.
        #[arg(value_parser = parse_guest_id)]
        guest: Option<u32>,
    },
    /// Pause pitlane: it starts nothing new, and moves no guests back.
    Pause {
        /// Pause only this rolling update. A node whose drain has begun is still updated.
        #[arg(value_name = "NAME")]
        update: Option<String>,
        /// Why; it is recorded in the journal.
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Let pitlane work again after a pause.
    Resume {
        /// Continue only this paused or halted rolling update.
        #[arg(value_name = "NAME")]
        update: Option<String>,
    },
    #[command(flatten)]
    News(super::status_page::NewsCommand),
    /// List the changes to undo, with shell commands that undo them.
    Owed {
        /// Read the store that the configuration names, instead of asking the service.
        #[arg(long)]
        offline: bool,
    },
    /// Test and list the policies, or print their schema.
    ///
    /// See docs/reference/policies.md.
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// Show which node, fault class and part each alert of a file means.
    Resolve {
        /// A webhook's body, a listing of Alertmanager's API, or a recording. `-` reads from standard input.
        file: PathBuf,
        /// The nodes: `pve1,pve2=10.0.0.2` (with or without an address), or a file with one in each line. Default: ask
        /// the service.
        #[arg(long, value_name = "LIST")]
        members: Option<String>,
    },
    /// Check or generate the configuration, or print its schema.
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Replay the decisions of a recorded poll, for a bug report.
    Explain {
        /// {"state": …, "observed": …, "rules": …}, as `GET /api/v1/observed` gives it. `-` reads from standard input.
        #[arg(long, value_name = "FILE")]
        observed: PathBuf,
        /// Also show the verdict for this node.
        #[arg(long, value_name = "NODE")]
        node: Option<String>,
    },
    /// Plan a drain or a return offline, from a cluster given as a file.
    ///
    /// It touches nothing. See docs/development/benchmarks.md.
    Planner {
        /// A `pitlane-plan-instance/1`. `-` reads from standard input.
        #[arg(value_name = "INSTANCE.json", default_value = "-")]
        instance: PathBuf,
        /// Where the plan (`pitlane-plan/1`) goes; standard output if not given.
        #[arg(long, short, value_name = "PLAN.json")]
        output: Option<PathBuf>,
        /// Migrate the smallest running guest that HA does not manage first and alone.
        #[arg(long)]
        canary: bool,
    },
    /// Add, list and remove the tokens of people and programs.
    #[command(subcommand)]
    Token(super::tokens::TokenCommand),
    /// List or end the sessions of the web UI.
    #[command(subcommand)]
    Session(super::sessions::SessionCommand),
    /// Verify or export the journal.
    #[command(subcommand)]
    Audit(AuditCommand),
    /// List every call that pitlane can make to other systems.
    ///
    /// Each has its method, path, effect and the privilege that it needs.
    Calls,
    /// Back up, verify, restore or migrate pitlane's own data.
    #[command(subcommand)]
    Store(StoreCommand),
    /// Print the completion script for a shell.
    Completions {
        /// The shell.
        shell: Shell,
    },
    /// Write the manual pages into a directory.
    Man {
        /// The directory; it is created if it is missing.
        dir: PathBuf,
    },
    /// List, print or write out the files that come with pitlane.
    ///
    /// They are an example configuration, the systemd unit, the helper, policies with their tests, Prometheus rules,
    /// templates and JSON schemas. A file in the directory that differs is left alone, and the command then exits with
    /// 3.
    Files(FilesArgs),
}

fn parse_guest_id(text: &str) -> Result<u32, String> {
    text.parse().map_err(|_| "write the guest's number, such as 101".to_owned())
}

#[derive(Clone, Debug, Args)]
pub struct DemoArgs {
    #[command(subcommand)]
    pub command: Option<DemoCommand>,
    /// When the clock of a new demo starts, as 2026-03-02T08:00:00Z.
    ///
    /// With --serve, the present if not given.
    #[arg(long, value_name = "TIME")]
    pub start: Option<Time>,
    /// How many times faster than real time, from 0.1 to 60; 20 if not given.
    #[arg(long)]
    pub speed: Option<f64>,
    /// How many nodes a new demo has, from 5 to 100.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u32).range(5..=100))]
    pub nodes: u32,
    /// Keep running afterwards, with the web UI on a loopback port.
    #[arg(long)]
    pub serve: bool,
    /// Keep the state here, to go on after being killed.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}
