//! `pitlane round`: the same work on every node, one after the other.

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use clap::Subcommand;
use clap_complete::ArgValueCandidates;
use pitlane_model::ids::PlanHash;
use pitlane_model::plain::one_line;
use pitlane_model::request::Ask;
use pitlane_model::round::{RoundAsk, RoundEnding, RoundFile, RoundReport, RoundView, check_name};
use pitlane_model::time::{Period, Time};
use serde_json::json;

use super::ask::ask;
use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::follow::{BLIND_MAX, Until};
use super::{Say, complete, input, text};

/// A plan looks at every guest of every node.
const PLANNED_WITHIN: Period = Period::mins(5);
const LOOK_EVERY: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Subcommand)]
pub enum RoundCommand {
    /// Show what a round would do. Nothing is stored or touched.
    Plan {
        /// The round's file; `pitlane files` has round.example.yaml.
        file: PathBuf,
    },
    /// Start a round. It shows its plan and waits for an approval.
    Start {
        /// The round's file.
        file: PathBuf,
        /// Approve its plan unread.
        #[arg(long)]
        yes: bool,
        /// Stay and show how it goes, to the end.
        #[arg(long)]
        wait: bool,
        /// Wait no longer than this.
        #[arg(long, value_name = "TIME", default_value = "30d")]
        timeout: Period,
    },
    /// Agree to the round's plan, for all its nodes.
    Approve {
        round: String,
        /// The plan's hash, or its first 12 characters.
        #[arg(long, value_name = "HASH")]
        plan: String,
    },
    /// Let no further node leave. A node that is out is brought to its end.
    Pause {
        round: String,
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Let a paused or halted round go on.
    Resume {
        round: String,
        #[arg(long, value_name = "TEXT", default_value = "")]
        reason: String,
    },
    /// End the round. Work that has begun on a node is finished first.
    Stop {
        round: String,
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Leave a node out. If it is drained, it gets its guests back as it is.
    Skip {
        round: String,
        #[arg(add = ArgValueCandidates::new(complete::nodes))]
        node: String,
        #[arg(long, value_name = "TEXT", default_value = "")]
        reason: String,
    },
    /// Try a node again whose work failed, or that is done or skipped.
    Again {
        round: String,
        #[arg(add = ArgValueCandidates::new(complete::nodes))]
        node: String,
    },
    /// How a round stands. Without a name: the newest, and a list of the earlier ones.
    Show { round: Option<String> },
    /// Nodes, packages, what each guest went through, and what was refused; as Markdown.
    Report { round: String },
}

pub async fn run(client: impl Fn() -> Result<Client, Stop>, command: &RoundCommand, say: Say) -> Ended {
    let request = match command.clone() {
        RoundCommand::Plan { file } => {
            let file = read(&file)?;
            let view: RoundView =
                client()?.waiting(PLANNED_WITHIN.0).post("/api/v1/round-plan", &file, "plan").await?;
            say.print(&view, || view.to_string());
            return Ok(if view.is_refused() { Exit::Refused } else { Exit::Done });
        }
        RoundCommand::Start { file, yes, wait, timeout } => {
            let file = read(&file)?;
            return start(&client()?, file, yes, wait.then_some(timeout), say).await;
        }
        RoundCommand::Show { round } => return show(&client()?, round.as_deref(), say).await,
        RoundCommand::Report { round } => {
            let report: RoundReport = client()?.get(&format!("{}/report", path(&round)?)).await?;
            say.print(&report, || report.to_string());
            return Ok(Exit::Done);
        }
        RoundCommand::Approve { round, plan } => RoundAsk::Approve { round, hash: PlanHash(plan) },
        RoundCommand::Pause { round, reason } => RoundAsk::Pause { round, reason },
        RoundCommand::Resume { round, reason } => RoundAsk::Resume { round, reason },
        RoundCommand::Stop { round, reason } => RoundAsk::Stop { round, reason },
        RoundCommand::Skip { round, node, reason } => {
            RoundAsk::Skip { round, node: node.as_str().into(), reason }
        }
        RoundCommand::Again { round, node } => RoundAsk::Again { round, node: node.as_str().into() },
    };
    ask(&client()?, &Ask::Round(request), None, say).await?;
    Ok(Exit::Done)
}

async fn show(client: &Client, round: Option<&str>, say: Say) -> Ended {
    if let Some(round) = round {
        let view: RoundView = client.get(&path(round)?).await?;
        say.print(&view, || view.to_string());
        return Ok(Exit::Done);
    }
    let all: Vec<RoundView> = client.get("/api/v1/rounds").await?;
    say.print(&all, || match all.split_first() {
        None => "There was no round yet. pitlane round start FILE begins one.\n".to_owned(),
        Some((newest, earlier)) => earlier.iter().fold(newest.to_string(), |text, round| {
            format!("{text}Earlier: {} ({})\n", round.line, round.id)
        }),
    });
    Ok(Exit::Done)
}

/// `wait`: for so long, until it is over; else until it has a plan.
async fn start(client: &Client, file: RoundFile, yes: bool, wait: Option<Period>, say: Say) -> Ended {
    let (path, until) = (path(&file.round)?, Until::after(wait.unwrap_or(PLANNED_WITHIN)));
    let goes_on = format!("the round goes on; look: pitlane round show {}", file.round);
    ask(client, &Ask::Round(RoundAsk::Start { file: Box::new(file), yes }), Some(&until), say).await?;
    tokio::select! {
        ended = follow(client, &path, wait.is_some(), say) => ended,
        () = tokio::time::sleep(until.left()) => Err(Stop::new(Exit::Waiting, goes_on)),
        Ok(()) = tokio::signal::ctrl_c() => Err(Stop::new(Exit::Interrupted, goes_on)),
    }
}

async fn follow(client: &Client, path: &str, to_the_end: bool, say: Say) -> Ended {
    let (mut last, mut seen_at) = (None, Instant::now());
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let view: RoundView = match client.get(path).await {
            Err(stop) if stop.exit == Exit::Unseen && seen_at.elapsed() < BLIND_MAX => continue,
            other => other?,
        };
        seen_at = Instant::now();
        if view.plan.is_none() && view.end.is_none() && !view.needs_a_person {
            continue;
        }
        if let Some(news) = news(&view, last.as_ref()) {
            say.event(news.trim_end(), || json!({"event": "round", "round": view}));
        }
        match view.end.as_ref().map(|end| end.how) {
            Some(RoundEnding::Finished) => return Ok(Exit::Done),
            Some(RoundEnding::Refused) => return Ok(Exit::Refused),
            Some(RoundEnding::Stopped) => return Ok(Exit::Failed),
            None if to_the_end => last = Some(view),
            None => return Ok(if view.plan.is_some() { Exit::Done } else { Exit::Unseen }),
        }
    }
}

/// All of it when it begins, ends or begins to wait; between, a line for each node that went on.
fn news(view: &RoundView, last: Option<&RoundView>) -> Option<String> {
    let same = |last: &&RoundView| {
        view.end.is_none() && (view.waits_for.is_none() || view.waits_for == last.waits_for)
    };
    let Some(last) = last.filter(same) else { return Some(view.to_string()) };
    let changed = view.nodes.iter().zip(&last.nodes).filter(|(new, old)| new.state != old.state);
    let lines = changed.map(|(new, _)| {
        format!("{}  {} {}: {}\n", text::clock(Time::now()), new.node, new.state, one_line(&new.text))
    });
    Some(lines.collect::<String>()).filter(|lines| !lines.is_empty())
}

fn read(file: &Path) -> Result<RoundFile, Stop> {
    pitlane_config::round::parse(&input::name(file), &input::text(file)?)
        .map_err(|mistakes| Stop::new(Exit::Usage, mistakes.to_string()))
}

fn path(round: &str) -> Result<String, Stop> {
    check_name(round).map_err(|why| Stop::new(Exit::Usage, why))?;
    Ok(format!("/api/v1/rounds/{round}"))
}
