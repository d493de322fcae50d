//! The command line's arguments and their help texts.

mod setup;

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{Args, Parser, Subcommand};
use clap_complete::{ArgValueCandidates, Shell};
use pitlane_config::LogFormat;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;
pub(crate) use setup::InitArgs;
pub use setup::{AuditCommand, ConfigCommand, DiscoverArgs, PolicyCommand, StoreCommand};

use super::case_ref::CaseRef;
use super::complete;
use super::customers::CustomersCommand;
use super::exit::HELP_FOOTER;
use super::files::FilesArgs;
use super::recovery::RecoveryArgs;
use super::recovery::vendor::VendorArgs;
use super::rounds::RoundCommand;
use super::schedule::{DateArgs, ProceedArgs};

#[derive(Debug, Parser)]
#[command(
    name = "pitlane",
    version,
    about = "Takes a sick Proxmox VE node off the track, gets it serviced, and puts it back",
    after_help = HELP_FOOTER,
    arg_required_else_help = true
)]
pub struct CliArgs {
    #[command(flatten)]
    pub global: GlobalArgs,
    /// The same as `drain NODE --wait`; takes the options of `drain`.
    #[arg(long = "drain", value_name = "NODE", add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub flag_drain: Option<String>,
    #[command(subcommand)]
    pub command: Option<CliCommand>,
}

/// Where pitlane is, and how it answers.
#[derive(Clone, Debug, Default, Args)]
pub struct GlobalArgs {
    /// Answer in JSON.
    #[arg(long, global = true)]
    pub json: bool,
    /// The service's address; read from the configuration if not given.
    #[arg(long, global = true, env = "PITLANE_URL", value_name = "URL")]
    pub url: Option<String>,
    /// Which cluster of a fleet.
    #[arg(long, global = true, env = "PITLANE_CLUSTER", value_name = "NAME")]
    pub cluster: Option<String>,
    /// A file that holds your token and nothing else.
    #[arg(long, global = true, env = "PITLANE_TOKEN_FILE", value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// The token itself: only from within, for a service of our own.
    #[arg(skip)]
    pub token: Option<String>,
    /// A certificate (PEM) to trust beside the system's.
    #[arg(long, global = true, env = "PITLANE_CA_FILE", value_name = "FILE")]
    pub ca_file: Option<PathBuf>,
    /// The configuration file.
    #[arg(long, global = true, env = "PITLANE_CONFIG", value_name = "FILE", default_value = DEFAULT_CONFIG)]
    pub config: PathBuf,
    /// How the log of `run` looks; over what the configuration says.
    #[arg(long, global = true, env = "PITLANE_LOG_FORMAT", value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,
}

pub(crate) const DEFAULT_CONFIG: &str = "/etc/pitlane/pitlane.yaml";

#[derive(Debug, Subcommand)]
pub enum CliCommand {
    /// Run the service: look, decide, write down, act.
    Run,
    /// From nothing to a verdict for each node: make pitlane known to a cluster, and write the configuration.
    Init(InitArgs),
    /// Is everything there that pitlane needs? What is missing, what may be taken away, and what could be added.
    Doctor,
    /// Watch a whole maintenance of a simulated cluster. Needs nothing, touches nothing.
    Demo(DemoArgs),
    /// May this node leave now, yes or no, and why?
    Check {
        /// Its name, as Proxmox shows it. Without it every node is judged.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: Option<String>,
        /// Every check with its reading, and what could be restored of each guest.
        #[arg(long)]
        all: bool,
        /// Look at the cluster from here, without a running service. Reads, and changes nothing.
        #[arg(long)]
        standalone: bool,
    },
    /// What would be done to drain this node?
    Plan {
        /// Its name, as Proxmox shows it.
        #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
        node: String,
    },
    /// Take a node out of service.
    Drain(DrainArgs),
    /// What pitlane is doing.
    Status,
    /// List the nodes: state, guests, open case, and who has to act.
    Nodes,
    /// The clusters of a fleet, and how each of them stands.
    Clusters,
    /// What fails now, and alerts that lead nowhere.
    Alerts {
        /// Deliveries that nobody could read: when, why, and how they begin.
        #[arg(long)]
        unreadable: bool,
    },
    /// Let the service read its configuration and policies again; wrong ones change nothing.
    Reload,
    /// All cases, open ones first.
    Cases,
    /// One case and its story.
    Show {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
    },
    /// What happened in a case, what was promised and kept, and what stood in the way: in Markdown.
    Report {
        #[arg(
            value_name = "CASE|NODE",
            required_unless_present = "since",
            add = ArgValueCandidates::new(complete::case_completion_candidates)
        )]
        case: Option<CaseRef>,
        /// Instead of one case: all of so long until now, a line each with the promises that were kept.
        #[arg(long, value_name = "SPAN", value_parser = read_duration, conflicts_with = "case")]
        since: Option<Period>,
        /// With the questions to ask after something went wrong.
        #[arg(long, requires = "case")]
        post_mortem: bool,
    },
    /// Agree to a plan, named by its hash or the hash's beginning (12 characters or more).
    Approve {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// The hash that `pitlane plan NODE` shows. Without it nothing is approved, and the answer names the hash.
        #[arg(long, value_name = "HASH")]
        plan: Option<String>,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Call a case off. Everything goes back; after the hand-over only when `done --hands-off` says that nobody works on the machine.
    Abort {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        #[arg(long)]
        reason: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// End a drain that nobody works on yet; everything goes back.
    Undrain {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        #[arg(long, default_value = "the drain is not wanted any more")]
        reason: String,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// The work is done. That is a claim: the checks have to stay good for the soak time.
    Done {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        #[arg(long, default_value = "")]
        note: String,
        /// Nobody works on the machine any more (after a case was called off).
        #[arg(long)]
        hands_off: bool,
        #[command(flatten)]
        wait: WaitArgs,
    },
    /// Add a remark to the story. The technician's sheet does not show it; `answer` writes there.
    Note {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        text: String,
        /// A person has to hear of it now: notices go to those who are called.
        #[arg(long)]
        call: bool,
    },
    #[command(flatten)]
    Conversation(super::conversation::ConversationCommand),
    /// Close a case whose node does not come back.
    Retire {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        #[arg(long)]
        reason: String,
    },
    /// Explain a difference in the machine's parts: a part by its name, `bmc` for a controller that cannot be read any
    /// more, `led` for a lamp that cannot be put out.
    Accept {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        part: String,
        #[arg(long)]
        reason: String,
    },
    /// Let planned work go on without the customers' missing answers.
    Proceed(ProceedArgs),
    /// Update or reboot every node, one after the other.
    #[command(subcommand)]
    Round(RoundCommand),
    /// How each guest comes back when its node does not: cards, plans, restore tests.
    Recovery(RecoveryArgs),
    /// Note what a vendor has promised for a case, and who is asked next.
    Vendor(VendorArgs),
    /// Letters to customers, their answers, and their data.
    #[command(subcommand)]
    Customers(CustomersCommand),
    /// Give noout back although OSDs are down, so that Ceph heals.
    Heal {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
    },
    /// Try moves and starts that failed again now: of one guest, or of all.
    Retry {
        #[arg(value_name = "CASE|NODE", add = ArgValueCandidates::new(complete::case_completion_candidates))]
        case: CaseRef,
        /// Its number; all guests of the case if not given.
        #[arg(value_parser = parse_guest_id)]
        guest: Option<u32>,
    },
    /// Pull the kill switch: nothing new is begun.
    Pause {
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// Release the kill switch.
    Resume,
    #[command(flatten)]
    News(super::status_page::NewsCommand),
    /// What is taken from the cluster, and the plain shell that gives it back without pitlane.
    Owed {
        /// Read the database of the configuration instead of asking the service.
        #[arg(long)]
        offline: bool,
    },
    /// Policies: test them, list them, their schema.
    #[command(subcommand)]
    Policy(PolicyCommand),
    /// Which node each alert of a file means, and why.
    Resolve {
        /// A webhook's body, a listing of Alertmanager's API, or a recording. `-` reads from standard input.
        file: PathBuf,
        /// The members: `pve1,pve2=10.0.0.2` (with or without an address) or a file of them; if not given, the
        /// service is asked.
        #[arg(long, value_name = "LIST")]
        members: Option<String>,
    },
    /// The configuration: check it, its schema.
    #[command(subcommand)]
    Config(ConfigCommand),
    /// Decide a recorded turn again: the file of a bug report.
    Explain {
        /// {"state": …, "observed": …, "rules": …}, as `GET /api/v1/observed` gives it. `-` reads from standard input.
        #[arg(long, value_name = "FILE")]
        observed: PathBuf,
        /// Judge this node, too.
        #[arg(long, value_name = "NODE")]
        node: Option<String>,
    },
    /// Plan a drain or a return offline: a cluster as a file in, a plan out. Touches nothing.
    Planner {
        /// A `pitlane-plan-instance/1`. `-` reads from standard input.
        #[arg(value_name = "INSTANCE.json", default_value = "-")]
        instance: PathBuf,
        /// Where the plan (`pitlane-plan/1`) goes; standard output if not given.
        #[arg(long, short, value_name = "PLAN.json")]
        output: Option<PathBuf>,
        /// The smallest live guest that HA does not manage goes first and alone.
        #[arg(long)]
        canary: bool,
    },
    /// The tokens of people and programs: add, list, remove.
    #[command(subcommand)]
    Token(super::tokens::TokenCommand),
    /// Who is signed in to the pages; end their sessions.
    #[command(subcommand)]
    Session(super::sessions::SessionCommand),
    /// The journal.
    #[command(subcommand)]
    Audit(AuditCommand),
    /// Every call that pitlane can make to other systems: method, path, effect, and the right that it needs.
    Calls,
    /// Where pitlane remembers: copy it, look whether it is whole, put a copy back, move it into a database.
    #[command(subcommand)]
    Store(StoreCommand),
    /// Completions for a shell, to standard output.
    Completions { shell: Shell },
    /// Manual pages, into a directory.
    Man { dir: PathBuf },
    /// What the program carries: policies, helper, unit, rules, templates, schemas. Lists them, or writes them to DIR.
    Files(FilesArgs),
}

fn parse_guest_id(text: &str) -> Result<u32, String> {
    text.parse().map_err(|_| "write the guest's number, such as 101".to_owned())
}

#[derive(Clone, Debug, Args)]
pub struct DrainArgs {
    /// Its name, as Proxmox shows it.
    #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub node: String,
    /// Why; it stands in the journal and on the work order.
    #[arg(long, default_value = "")]
    pub reason: String,
    /// Agree to the plan beforehand, whatever it turns out to be.
    #[arg(long)]
    pub yes: bool,
    /// Only show what would be done.
    #[arg(long, short = 'n', conflicts_with = "standalone")]
    pub dry_run: bool,
    /// Open the case even while the verdict is no; it waits until it is yes.
    #[arg(long)]
    pub when_clear: bool,
    /// Run the loop here instead of asking a service. Refuses while another instance holds the state.
    #[arg(long)]
    pub standalone: bool,
    #[command(flatten)]
    pub date: DateArgs,
    #[command(flatten)]
    pub wait: WaitArgs,
}

#[derive(Clone, Debug, Args)]
pub struct WaitArgs {
    /// Stay and show how it goes, to the end.
    #[arg(long)]
    pub wait: bool,
    /// Wait no longer than this.
    #[arg(long, value_name = "TIME", value_parser = read_duration, default_value = "4h")]
    pub timeout: Period,
}

#[derive(Clone, Debug, Args)]
pub struct DemoArgs {
    /// How many times faster than real time, from 0.1 to 60; 20 if not given.
    #[arg(long)]
    pub speed: Option<f64>,
    /// Keep running afterwards, with the console on a loopback port.
    #[arg(long)]
    pub serve: bool,
    /// Keep the state here, to go on after being killed.
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
}

/// Rewrites the flag form `--drain NODE` to `drain NODE --wait`.
pub fn expand_drain_flag(args: impl IntoIterator<Item = OsString>) -> Vec<OsString> {
    let mut args: Vec<OsString> = args.into_iter().collect();
    let Some(i) = args.iter().position(|a| a == "--drain" || a.to_string_lossy().starts_with("--drain=")) else {
        return args;
    };
    let node = args[i].to_string_lossy().strip_prefix("--drain=").map(OsString::from);
    args[i] = "drain".into();
    if let Some(node) = node {
        args.insert(i + 1, node);
    }
    if !args.iter().any(|a| a == "--wait") {
        args.push("--wait".into());
    }
    args
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    fn parse_command_line(line: &str) -> Result<CliArgs, clap::Error> {
        CliArgs::try_parse_from(expand_drain_flag(line.split(' ').map(OsString::from)))
    }

    #[test]
    fn the_command_line_is_consistent() {
        CliArgs::command().debug_assert();
    }

    #[test]
    fn the_flag_form_is_a_drain_that_waits() {
        for line in [
            "pitlane --drain pve2 --reason fan --yes",
            "pitlane --json --drain=pve2 --reason fan --yes --wait",
            "pitlane drain pve2 --reason fan --yes --wait",
        ] {
            match parse_command_line(line).expect(line).command {
                Some(CliCommand::Drain(drain)) => {
                    assert_eq!((drain.node.as_str(), drain.reason.as_str()), ("pve2", "fan"), "{line}");
                    assert!(drain.yes && drain.wait.wait, "{line}");
                }
                other => panic!("{line} became {other:?}"),
            }
        }
    }

    #[test]
    fn a_wrong_duration_says_what_to_write() {
        let said = parse_command_line("pitlane drain pve2 --timeout 90").expect_err("no unit").to_string();
        assert!(said.contains("such as 30d, 90min"), "{said}");
    }
}
