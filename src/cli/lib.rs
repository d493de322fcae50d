//! The command line: a face. It asks the service and shows answers; what it decides itself (`explain`, `policy test`)
//! touches nothing.
//!
//! Answers go to standard output, everything else to standard error. With `--json` every answer is JSON.

mod args;
mod ask;
mod calendar_test;
mod calls;
mod check;
mod client;
mod complete;
mod customers;
mod date;
mod discover;
mod doctor;
mod exit;
mod explain;
mod files;
mod follow;
mod hours;
mod init;
mod input;
mod journal_lines;
mod local;
mod meant;
mod news;
mod owed;
mod planner;
mod policy_test;
mod progress;
mod recovery;
mod recovery_source;
mod resolve;
mod round;
mod screen;
mod text;
mod tryout;
mod unit;
mod vendor;
mod verdict;
mod whole_file;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write as _;
use std::path::PathBuf;
use std::sync::Arc;

pub use args::{
    AuditCommand, Cli, Command, ConfigCommand, DemoArgs, DiscoverArgs, DrainArgs, Global, PolicyCommand,
    StoreCommand, normal,
};
use async_trait::async_trait;
use client::Client;
pub use complete::answer_the_shell;
pub use discover::{Ceph, Discovered};
pub use exit::{Ended, Exit, Stop};
pub use meant::Meant;
pub use news::SiteCopy;
use pitlane_config::{Config, Whereabouts};
use pitlane_model::certificate_pin::PinState;
use pitlane_model::coverage::Coverage;
use pitlane_model::ids::{CaseId, GuestId, NodeName};
use pitlane_model::notice::ChannelName;
use pitlane_model::observed::{HelperVersion, Privileges};
use pitlane_model::plain::{deceives, printable};
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::report::{PostMortem, Report, Reports};
use pitlane_model::request::Ask;
use pitlane_model::rights::{CephRights, TokenRights};
use pitlane_model::seen::Trouble;
use pitlane_model::shown::{CaseLine, CaseView, ClusterLine, InForce, Judged, Recorded, Status, Unreadable};
use pitlane_model::time::Time;
use pitlane_ports::Archive;
pub use round::RoundCommand;
use serde::Serialize;
use serde_json::json;

/// Cases that `cases` lists and `owed --offline` looks through.
const CASES_MAX: usize = 1_000;
/// Unreadable deliveries that `alerts --unreadable` shows.
const UNREADABLE_MAX: usize = 20;

/// What the command line needs of the state on this machine; `main` knows the store.
#[async_trait]
pub trait Local: Send + Sync {
    /// For reading, beside a running service or without one.
    async fn archive(&self, state: &Whereabouts) -> Result<Arc<dyn Archive>, Trouble>;

    /// Walks the journal's chain; the words say how far it is whole.
    async fn verify(&self, state: &Whereabouts) -> Result<String, Trouble>;

    /// Entries of the journal after a number, as lines of JSON with their hashes.
    async fn journal_lines(
        &self,
        state: &Whereabouts,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, Trouble>;

    /// Copies the store, looks at it, or puts a copy back; in words, and as data.
    async fn store(&self, state: &Whereabouts, command: &StoreCommand) -> Result<Output, Stop>;

    /// Looks at a cluster that no configuration names yet, through one member.
    async fn discover(&self, at: &DiscoverArgs) -> Result<Discovered, Stop>;

    /// Sends a test notice to every channel, and says what became of each.
    async fn test_channels(&self, config: &Config) -> Vec<(ChannelName, Result<(), Trouble>)>;

    /// What the token may do at the configured cluster. `None`: there is no cluster in the configuration.
    async fn test_rights(&self, config: &Config) -> Option<Result<TokenRights, Trouble>>;

    /// What the key may do at Ceph, tried without changing anything. `None`: pitlane asks no Ceph in this cluster.
    async fn test_ceph_rights(&self, config: &Config) -> Option<Result<CephRights, Trouble>>;

    /// The helper's version on each configured member. Empty: no helper is configured.
    async fn test_helpers(&self, config: &Config) -> Vec<(NodeName, Result<HelperVersion, Trouble>)>;

    /// Whether every BMC and Alertmanager answers, by the section of the configuration that names them.
    async fn test_answers(&self, config: &Config) -> BTreeMap<String, Result<(), Trouble>>;

    /// The token's privileges on each path. `None`: no cluster answers.
    async fn test_privileges(&self, config: &Config) -> Option<Privileges>;

    /// What each server with a pinned certificate shows, by the member's name or the key of the configuration.
    async fn test_pins(&self, config: &Config) -> BTreeMap<String, PinState>;

    /// Alerts about the members that fire while the configured receiver gets none.
    async fn test_alert_route(&self, config: &Config) -> BTreeSet<String>;

    /// Whether every Alertmanager answers and has the receiver. `None`: none is configured.
    async fn test_alertmanager(&self, config: &Config) -> Option<Result<(), Trouble>>;

    /// Which nodes the policies' sensors see. `None`: no Prometheus is configured.
    async fn test_sensors(&self, config: &Config) -> Option<Result<Coverage, Trouble>>;

    /// Looks at the configured cluster once, in this process, and judges one node or all of them. `state`: where a service
    /// on this machine would keep its cases.
    async fn judge(
        &self,
        config: &Config,
        state: Option<&Whereabouts>,
        only: Option<&NodeName>,
    ) -> Result<Vec<Judged>, Stop>;

    /// Cards and plans from the store, without the service. `config`: where it can be used.
    async fn recovery(
        &self,
        state: &Whereabouts,
        config: Option<&Config>,
        query: &RecoveryQuery,
    ) -> Result<RecoveryView, Stop>;

    /// The files of a status page in this directory.
    fn site_copy(&self, dir: &std::path::Path) -> Box<dyn SiteCopy>;

    /// Everything that this program can say to other systems.
    fn calls(&self) -> Vec<pitlane_model::reach::Call>;

    /// Looks around in the team's ticket system, and creates nothing. `None`: the built-in board alone.
    async fn test_tickets(&self, config: &Config) -> Option<TicketsTold>;
}

/// What a command brought, for people and for programs.
#[derive(Clone, Debug)]
pub struct Output {
    pub words: String,
    pub json: serde_json::Value,
}

/// What a look around in a ticket system brought.
#[derive(Clone, Debug, Default, Serialize)]
pub struct TicketsTold {
    pub saw: Vec<String>,
    /// What is missing or wrong, and what to do.
    pub lacks: Vec<String>,
}

/// How answers are given.
#[derive(Clone, Copy, Debug)]
pub struct Say {
    json: bool,
}

impl Say {
    /// The answer, once. A closed pipe is the reader's choice.
    fn print(self, value: &impl Serialize, text: impl FnOnce() -> String) {
        let out = if self.json {
            let json = serde_json::to_string_pretty(value).map(|json| json + "\n").unwrap_or_default();
            self.printable(&json)
        } else {
            screen::paint(&self.printable(&text()))
        };
        let _ = std::io::stdout().write_all(out.as_bytes());
    }

    /// What alerts and people wrote does not write to the terminal. JSON escapes the rest of it: such characters stand
    /// in its texts alone.
    fn printable(self, out: &str) -> String {
        if !self.json {
            return printable(out);
        }
        let mut safe = String::with_capacity(out.len());
        for c in out.chars() {
            match c {
                '\n' => safe.push(c),
                c if deceives(c) => {
                    safe.extend(c.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")))
                }
                c => safe.push(c),
            }
        }
        safe
    }

    fn schema(self, schema: &serde_json::Value) {
        Say { json: true }.print(schema, String::new);
    }

    /// Something that happened on the way: a line, or one line of JSON.
    fn event(self, text: &str, value: impl FnOnce() -> serde_json::Value) {
        let line = if self.json { value().to_string() } else { text.to_owned() };
        let _ = writeln!(std::io::stdout(), "{}", self.printable(&line));
    }

    /// For people only.
    fn hint(self, text: &str) {
        let _ = writeln!(std::io::stderr(), "{}", printable(text));
    }
}

/// Runs every command but those that `main` runs itself (`run`, `demo`, `drain --standalone`), and says how it ended.
pub async fn run(global: &Global, command: &Command, local: &dyn Local) -> Exit {
    let say = Say { json: global.json };
    match dispatch(global, command, local, say).await {
        Ok(exit) => exit,
        Err(stop) => told(global, &stop),
    }
}

/// Tells why a command ended unhappily.
pub fn told(global: &Global, stop: &Stop) -> Exit {
    if global.json {
        Say { json: true }.print(&json!({"error": stop.text, "exit": stop.exit.code()}), String::new);
    }
    let _ = writeln!(std::io::stderr(), "{}", printable(&format!("pitlane: {stop}")));
    stop.exit
}

async fn dispatch(global: &Global, command: &Command, local: &dyn Local, say: Say) -> Ended {
    let client = || Client::new(global);
    match command {
        Command::Check { node, all, standalone } => {
            let question = check::Question { node: node.as_deref(), all: *all, standalone: *standalone };
            check::run(global, &question, local, say).await
        }
        Command::Doctor => doctor::run(global, local, say).await,
        Command::Init(args) => init::run(global, args, local, say).await,
        Command::Plan { node } | Command::Drain(DrainArgs { node, dry_run: true, .. }) => {
            let judged: Judged =
                client()?.get(&format!("/api/v1/nodes/{}/verdict", self::node(node)?)).await?;
            let judged =
                if matches!(command, Command::Plan { .. }) { &judged } else { judged.of_manual_drain() };
            say.print(judged, || text::plan(judged) + &text::obstacles_to_plan(judged));
            Ok(if judged.plan.is_some() { Exit::Done } else { ask::exit_of(&judged.verdict) })
        }
        Command::Drain(args) => match args.date.at {
            Some(at) => date::schedule(&client()?, args, at, say).await,
            None => ask::drain(&client()?, args, say).await,
        },
        Command::Proceed(args) => date::proceed(&client()?, args, say).await,
        Command::Recovery(args) => recovery::run(global, args, local, say).await,
        Command::Vendor(args) => vendor::run(&client()?, args, say).await,
        Command::Round(command) => round::run(client, command, say).await,
        Command::Customers(command) => customers::run(&client()?, command, say).await,
        Command::Status => {
            let status: Status = client()?.get("/api/v1/status").await?;
            say.print(&status, || text::status(&status));
            Ok(if status.ready { Exit::Done } else { Exit::Unseen })
        }
        Command::Clusters => {
            let all: Vec<ClusterLine> = Client::of_the_fleet(global)?.get("/api/v1/clusters").await?;
            say.print(&all, || text::clusters(&all));
            Ok(if all.iter().all(|line| line.well) { Exit::Done } else { Exit::Unseen })
        }
        Command::Alerts { unreadable: true } => {
            let all: Unreadable =
                client()?.get(&format!("/api/v1/alerts/unreadable?limit={UNREADABLE_MAX}")).await?;
            say.print(&all, || text::unreadable(&all));
            Ok(Exit::Done)
        }
        Command::Alerts { unreadable: false } => {
            let status: Status = client()?.get("/api/v1/status").await?;
            let alerts = json!({
                "faults": status.faults, "unplaced": status.unplaced, "unreadable": status.unreadable,
                "unseen": status.alerts_unseen,
            });
            say.print(&alerts, || text::all_alerts(&status));
            Ok(if status.ready && status.alerts_unseen.is_empty() { Exit::Done } else { Exit::Unseen })
        }
        Command::Reload => {
            let config: InForce =
                Client::of_the_fleet(global)?.post("/api/v1/reload", &json!({}), "reload").await?;
            say.print(&config, || text::reloaded(&config, Time::now()));
            Ok(if config.refused.is_none() { Exit::Done } else { Exit::Usage })
        }
        Command::Cases => {
            let cases: Vec<CaseLine> = client()?.get(&format!("/api/v1/cases?limit={CASES_MAX}")).await?;
            say.print(&cases, || text::cases(&cases));
            Ok(Exit::Done)
        }
        Command::Show { case } => {
            let client = client()?;
            let view: CaseView = client.get(&format!("/api/v1/cases/{}", case.any(&client).await?)).await?;
            say.print(&view, || text::case(&view));
            Ok(Exit::Done)
        }
        Command::Report { case: Some(case), post_mortem, .. } => {
            let client = client()?;
            let report: Report =
                client.get(&format!("/api/v1/cases/{}/report", case.any(&client).await?)).await?;
            say.print(&report, || match post_mortem {
                true => PostMortem(&report).to_string(),
                false => report.to_string(),
            });
            Ok(Exit::Done)
        }
        Command::Report { since, .. } => {
            // Required where no case is named.
            let since = since.map(|since| format!("?since={since}")).unwrap_or_default();
            let reports: Reports = client()?.get(&format!("/api/v1/reports{since}")).await?;
            say.print(&reports, || reports.to_string());
            Ok(Exit::Done)
        }
        Command::Approve { case, plan } => {
            let client = client()?;
            ask::approve(&client, case.open(&client).await?, plan, say).await
        }
        Command::Undrain { case, reason, wait } => ask::undrain(&client()?, case, reason, wait, say).await,
        Command::Abort { case, reason, wait } => {
            let what = |case| Ask::Abort { case, reason: reason.clone() };
            ask::about(&client()?, case, what, Some(wait), say).await
        }
        Command::Done { case, note, hands_off, wait } => {
            let what = |case| Ask::Done { case, note: note.clone(), hands_off: *hands_off };
            ask::about(&client()?, case, what, Some(wait), say).await
        }
        Command::Note { case, text, call } => {
            let what = |case| Ask::Note { case, text: text.clone(), call: *call };
            ask::about(&client()?, case, what, None, say).await
        }
        Command::Retire { case, reason } => {
            let what = |case| Ask::Retire { case, reason: reason.clone() };
            ask::about(&client()?, case, what, None, say).await
        }
        Command::Accept { case, part, reason } => {
            let what = |case| Ask::Accept { case, part: part.clone(), reason: reason.clone() };
            ask::about(&client()?, case, what, None, say).await
        }
        Command::Heal { case } => ask::about(&client()?, case, |case| Ask::Heal { case }, None, say).await,
        Command::Retry { case, guest } => {
            let what = |case| Ask::Retry { case, guest: guest.map(GuestId) };
            ask::about(&client()?, case, what, None, say).await
        }
        Command::Pause { reason } => {
            ask::ask(&client()?, &Ask::Pause { reason: reason.clone() }, None, say).await?;
            Ok(Exit::Done)
        }
        Command::Resume => {
            ask::ask(&client()?, &Ask::Resume, None, say).await?;
            Ok(Exit::Done)
        }
        Command::News(command) => news::run(global, command, local, say).await,
        Command::Owed { offline } => owed::run(global, *offline, local, say).await,
        Command::Policy(PolicyCommand::Test { alert: Some(file), members, .. }) => {
            resolve::run(file, &against(global, members.as_deref()).await?, say)
        }
        Command::Resolve { file, members } => {
            resolve::run(file, &against(global, members.as_deref()).await?, say)
        }
        Command::Policy(command) => local::policies(command, &cluster_file(global)?, say),
        Command::Config(ConfigCommand::Discover(args)) => {
            let found = local.discover(args).await?;
            discover::print(&found, args, say);
            Ok(Exit::Done)
        }
        Command::Config(ConfigCommand::Check { send: true }) => tryout::send(global, local, say).await,
        Command::Config(command) => local::configuration(command, global, say),
        Command::Explain { observed, node } => explain::run(observed, node.as_deref(), say),
        Command::Planner { instance, output, canary } => {
            planner::run(instance, output.as_deref(), *canary, say)
        }
        Command::Audit(AuditCommand::Verify) => {
            let words =
                local.verify(&state_dir(global)?).await.map_err(|t| Stop::new(Exit::Failed, t.text()))?;
            say.print(&json!({"verified": words}), || format!("{words}\n"));
            Ok(Exit::Done)
        }
        Command::Audit(AuditCommand::Export { case }) => {
            journal_lines::print(local, &state_dir(global)?, case.map(CaseId)).await
        }
        Command::Calls => {
            calls::run(&local.calls(), say);
            Ok(Exit::Done)
        }
        Command::Store(command) => {
            let state = match command {
                // A file by itself needs no configuration.
                StoreCommand::Verify { file: Some(_) } => Whereabouts::Dir(PathBuf::new()),
                _ => state_dir(global)?,
            };
            let told = local.store(&state, command).await?;
            say.print(&told.json, || told.words.clone());
            Ok(Exit::Done)
        }
        Command::Completions { shell } => complete::script(*shell),
        Command::Man { dir } => local::man(dir),
        Command::Files(args) => files::run(args, say),
        Command::Run | Command::Demo(_) => {
            Err(Stop::new(Exit::Usage, "this command is not asked of a service"))
        }
    }
}

/// Whom alerts may mean: by hand, or as the running service sees the cluster.
async fn against(global: &Global, members: Option<&str>) -> Result<resolve::Against, Stop> {
    if let Some(members) = members {
        let rules = local::rules(&cluster_file(global)?)?;
        return Ok(resolve::Against { members: resolve::members(members)?, ceph: None, rules });
    }
    let recorded: Recorded = Client::new(global)?.get("/api/v1/observed").await?;
    let Some(members) = recorded.observed.pve.first.any_age() else {
        return Err(Stop::new(Exit::Unseen, "the service cannot see the cluster; write --members pve1,pve2"));
    };
    Ok(resolve::Against {
        members: members.clone(),
        ceph: recorded.observed.ceph.any_age().cloned(),
        rules: recorded.rules,
    })
}

/// Where the configuration keeps the state, without reading anything that it names but what a database needs.
fn state_dir(global: &Global) -> Result<Whereabouts, Stop> {
    pitlane_config::whereabouts(&global.config, global.cluster.as_deref())
        .map_err(|text| Stop::new(Exit::Usage, text))
}

/// Where the policies of the cluster that is meant are named.
fn cluster_file(global: &Global) -> Result<PathBuf, Stop> {
    pitlane_config::cluster_file(&global.config, global.cluster.as_deref())
        .map_err(|text| Stop::new(Exit::Usage, text))
}

/// A node's name, as Proxmox spells it.
fn node(text: &str) -> Result<NodeName, Stop> {
    let fine = |c: char| c.is_ascii_alphanumeric() || c == '-';
    if (1..=63).contains(&text.len()) && text.chars().all(fine) {
        return Ok(NodeName::from(text));
    }
    // A domain is not cut off: it may be that of another cluster, which has a node of that name, too.
    let named = |name: &&str| name.contains(|c: char| c.is_ascii_alphabetic()) && name.chars().all(fine);
    let example = text.split('.').next().filter(named);
    let example = example.unwrap_or("pve1");
    Err(Stop::new(
        Exit::Usage,
        format!("{text:?} is no node's name; write it as Proxmox shows it, such as {example}"),
    ))
}
