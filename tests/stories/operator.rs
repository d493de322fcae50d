//! An operator at the command line. What is typed goes through the program's own parser.
//!
//! ```text
//! at 1m check pve1                           the verdict, its warnings, and the plan's hash
//! at 2m types "pitlane drain pve1 --yes"     submits the request, unless the command line refuses it
//! ```

use std::cell::RefCell;

use clap::{CommandFactory as _, FromArgMatches as _};
use pitlane::cli::{Cli, Command, Meant, RoundCommand};
use pitlane::model::ids::{CaseId, GuestId, NodeName, PlanHash, RequestId};
use pitlane::model::request::{Ask, Request};
use pitlane::model::round::RoundAsk;
use pitlane::model::shown::Judged;
use pitlane::model::verdict::Verdict;
use pitlane::model::wait::Wait;
use pitlane::ports::Looker as _;

use crate::stories::harness::Teller;

thread_local! {
    /// Building it takes longer than a turn.
    static PARSER: RefCell<clap::Command> = RefCell::new(Cli::command());
}

pub fn is_subcommand(word: &str) -> bool {
    PARSER.with_borrow(|parser| parser.find_subcommand(word).is_some())
}

/// `line` begins with `pitlane`.
pub fn parse(line: &str) -> Result<Command, String> {
    let matches = PARSER.with_borrow_mut(|parser| parser.try_get_matches_from_mut(line.split_whitespace()));
    let cli = matches.and_then(|matches| Cli::from_arg_matches(&matches));
    cli.map_err(|why| why.kind().to_string())?.command.ok_or_else(|| "no command".to_owned())
}

impl Teller {
    pub async fn judge(&self, node: &NodeName) -> Result<Judged, String> {
        self.reconciler.judge(node).await.map_err(|why| why.to_string())
    }

    pub async fn check(&mut self, node: &str) -> Result<(), String> {
        let Judged { verdict, plan, .. } = self.judge(&node.into()).await?;
        let plan = plan.map_or_else(|| "no plan".to_owned(), |plan| format!("plan {}", plan.hash().short()));
        let warnings: String = verdict.warnings().map(|warning| format!("; warning: {warning}")).collect();
        self.remarks.push((self.now(), format!("(check {node}: {}; {plan}{warnings})", answer(&verdict))));
        Ok(())
    }

    pub async fn type_command(&mut self, line: &str) -> Result<(), String> {
        let ask = match self.request_for(parse(line)?).await {
            Ok(ask) => ask.ok_or("that command asks for nothing")?,
            Err(why) => {
                self.remarks.push((self.now(), format!("({line}: {why})")));
                return Ok(());
            }
        };
        if matches!(ask, Ask::Pause { .. } | Ask::Resume) {
            self.ports.world().kill_switch = ask != Ask::Resume;
        }
        self.asked += 1;
        let id = RequestId(format!("ask-{}", self.asked));
        let request = Request { id, by: "operator".into(), at: self.now(), ask };
        self.store.request(&request).await.map_err(|why| why.to_string())
    }

    /// What the command sends to the service; `None` for one that only reads. An error: it refuses by itself.
    pub async fn request_for(&self, command: Command) -> Result<Option<Ask>, String> {
        Ok(Some(match command {
            Command::Drain(args) => {
                let (node, reason, yes) = (NodeName::from(args.node.as_str()), args.reason, args.yes);
                if let Some(at) = args.date.at {
                    return Ok(Some(Ask::Schedule { node, reason, yes, at, lasts: args.date.lasts }));
                }
                let judged = self.judge(&node).await?;
                let verdict = &judged.of_manual_drain().verdict;
                if !verdict.clear() && !args.when_clear {
                    return Err(answer(verdict));
                }
                Ask::Drain { node, reason, yes }
            }
            Command::Approve { case, plan } => Ask::Approve { case: self.meant(case)?, hash: PlanHash(plan) },
            Command::Abort { case, reason, .. } => Ask::Abort { case: self.meant(case)?, reason },
            Command::Done { case, note, hands_off, .. } => {
                Ask::Done { case: self.meant(case)?, note, hands_off }
            }
            Command::Retire { case, reason } => Ask::Retire { case: self.meant(case)?, reason },
            Command::Accept { case, part, reason } => Ask::Accept { case: self.meant(case)?, part, reason },
            Command::Heal { case } => Ask::Heal { case: self.meant(case)? },
            Command::Retry { case, guest } => {
                Ask::Retry { case: self.meant(case)?, guest: guest.map(GuestId) }
            }
            Command::Proceed(args) => {
                Ask::Proceed { case: self.meant(args.case)?, reason: args.reason, emergency: args.emergency }
            }
            Command::Pause { reason } => Ask::Pause { reason },
            Command::Resume => Ask::Resume,
            Command::Round(command) => return Ok(round_request(command).map(Ask::Round)),
            _ => return Ok(None),
        }))
    }

    fn meant(&self, case: Meant) -> Result<CaseId, String> {
        match case {
            Meant::Case(id) => Ok(id),
            Meant::Node(node) => {
                let state = self.reconciler.shown().borrow().state.clone();
                let found = state.cases.iter().find(|case| case.node == node);
                found.map(|case| case.id).ok_or_else(|| format!("{node} has no open case"))
            }
        }
    }
}

fn round_request(command: RoundCommand) -> Option<RoundAsk> {
    Some(match command {
        RoundCommand::Approve { round, plan } => RoundAsk::Approve { round, hash: PlanHash(plan) },
        RoundCommand::Pause { round, reason } => RoundAsk::Pause { round, reason },
        RoundCommand::Resume { round, reason } => RoundAsk::Resume { round, reason },
        RoundCommand::Stop { round, reason } => RoundAsk::Stop { round, reason },
        RoundCommand::Skip { round, node, reason } => {
            RoundAsk::Skip { round, node: node.as_str().into(), reason }
        }
        RoundCommand::Again { round, node } => RoundAsk::Again { round, node: node.as_str().into() },
        _ => return None,
    })
}

fn answer(verdict: &Verdict) -> String {
    let reasons: Vec<String> = verdict.reasons().iter().map(Wait::to_string).collect();
    if verdict.clear() { "YES".to_owned() } else { format!("NO, {}", reasons.join("; ")) }
}
