//! `pitlane recovery`: the cards before anything breaks, and the plan on the day.

use clap::{Args, Subcommand};
use clap_complete::ArgValueCandidates;
use pitlane_model::ids::GuestId;
use pitlane_model::plain::one_line;
use pitlane_model::recovery::{Colour, RecoveryAsk, RecoveryQuery, RecoveryView};
use pitlane_model::request::Ask;
use pitlane_model::time::{Period, to_the_second};
use pitlane_model::words::{guests, upper};

use super::ask::ask;
use super::client::Client;
use super::exit::{Ended, Exit, Stop};
use super::recovery_source::RecoverySource;
use super::screen::{as_lines, table};
use super::{Global, Local, Say, complete};

#[derive(Clone, Debug, Args)]
pub struct RecoveryArgs {
    /// Only this node: its plan while its guests are down, and else its cards.
    #[arg(add = ArgValueCandidates::new(complete::nodes))]
    node: Option<String>,
    /// Read the store instead of asking the service.
    #[arg(long)]
    offline: bool,
    #[command(subcommand)]
    command: Option<RecoveryCommand>,
}

#[derive(Clone, Debug, Subcommand)]
enum RecoveryCommand {
    /// The plan with its commands, also while the node is well: to be printed.
    Plan {
        #[arg(add = ArgValueCandidates::new(complete::nodes))]
        node: String,
        /// Read the store instead of asking the service.
        #[arg(long)]
        offline: bool,
    },
    /// Take an outage on: open its case, and tell customers and the status page.
    Begin {
        #[arg(add = ArgValueCandidates::new(complete::nodes))]
        node: String,
        /// This storage is lost, whatever Proxmox lists.
        #[arg(long, value_name = "NAME")]
        storage: Vec<String>,
    },
    /// You have seen that the machine is off.
    Off {
        #[arg(add = ArgValueCandidates::new(complete::nodes))]
        node: String,
        /// As you read it on the machine.
        #[arg(long)]
        serial: String,
    },
    /// Mark a guest as back.
    Done { guest: u32 },
    /// A guest's replica or backup is no good: plan with the next one.
    Failed {
        guest: u32,
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// Go on without this guest.
    Skip {
        guest: u32,
        #[arg(long, value_name = "TEXT")]
        reason: String,
    },
    /// End the plan and its way home. Also takes back a storage that you gave up.
    Close {
        #[arg(add = ArgValueCandidates::new(complete::nodes))]
        node: String,
    },
    /// The commands for a trial restore: of this guest, or of the one that is longest untested.
    Trial { guest: Option<u32> },
    /// Note a trial restore. Its rate counts from then on.
    Tried {
        guest: u32,
        /// The storage that held the backup.
        #[arg(long, value_name = "NAME")]
        from: String,
        /// The storage that got the disks.
        #[arg(long, value_name = "NAME")]
        to: String,
        /// How long the restore took: 12m30s, or as the shell prints it: 12m29.512s.
        #[arg(long, value_name = "TIME", value_parser = Period::from_measurement, required_unless_present = "failed")]
        took: Option<Period>,
        /// It did not end, or the copy did not boot.
        #[arg(long, conflicts_with = "took")]
        failed: bool,
    },
}

pub async fn run(global: &Global, args: &RecoveryArgs, local: &dyn Local, say: Say) -> Ended {
    let offline = args.offline || matches!(args.command, Some(RecoveryCommand::Plan { offline: true, .. }));
    let source = &RecoverySource { global, local, offline };
    let Some(command) = args.command.clone() else {
        return show(source, args.node.as_deref(), false, say).await;
    };
    let request = match command {
        RecoveryCommand::Plan { node, .. } => return show(source, Some(&node), true, say).await,
        RecoveryCommand::Trial { guest } => return trial(source, guest, say).await,
        RecoveryCommand::Begin { node, storage } => {
            RecoveryAsk::Begin { node: super::node(&node)?, storages: storage }
        }
        RecoveryCommand::Off { node, serial } => RecoveryAsk::Off { node: super::node(&node)?, serial },
        RecoveryCommand::Done { guest } => RecoveryAsk::Done { guest: GuestId(guest) },
        RecoveryCommand::Failed { guest, reason } => RecoveryAsk::Failed { guest: GuestId(guest), reason },
        RecoveryCommand::Skip { guest, reason } => RecoveryAsk::Skip { guest: GuestId(guest), reason },
        RecoveryCommand::Close { node } => RecoveryAsk::Close { node: super::node(&node)? },
        RecoveryCommand::Tried { guest, from, to, took, .. } => {
            RecoveryAsk::Tried { guest: GuestId(guest), from, to, took }
        }
    };
    if offline {
        return Err(Stop::new(Exit::Usage, "--offline only reads; this command needs the service"));
    }
    ask(&Client::new(global)?, &Ask::Recovery(request.clone()), None, say).await?;
    if let RecoveryAsk::Begin { node, .. } | RecoveryAsk::Off { node, .. } = request {
        say.hint(&format!("Go on with: pitlane recovery {node}"));
    }
    Ok(Exit::Done)
}

async fn show(source: &RecoverySource<'_>, node: Option<&str>, always_plan: bool, say: Say) -> Ended {
    let query = RecoveryQuery { node: node.map(super::node).transpose()?, trial: None };
    let view = source.read(&query, say).await?;
    match view.plan.as_ref().filter(|plan| always_plan || plan.offline || plan.since.is_some()) {
        Some(plan) => say.print(&view, || plan.to_string()),
        None if view.read_at.is_none() => {
            return Err(Stop::new(
                Exit::Unseen,
                "the guests are not read yet; try again in a minute, or see `pitlane status`",
            ));
        }
        None => {
            say.print(&view, || cards(&view));
            say.hint(&format!(
                "The plan to print: pitlane recovery plan {}. Try a restore: pitlane recovery trial",
                node.unwrap_or("NODE")
            ));
        }
    }
    Ok(Exit::Done)
}

async fn trial(source: &RecoverySource<'_>, guest: Option<u32>, say: Say) -> Ended {
    let query = RecoveryQuery { node: None, trial: guest.map(GuestId) };
    let view = source.read(&query, say).await?;
    let none = "no trial is possible: it needs a guest with a backup, and another node on which it can start; see `pitlane recovery`";
    let trial = view.trial.ok_or_else(|| Stop::new(Exit::Refused, none))?;
    say.print(&trial, || trial.to_string());
    Ok(Exit::Done)
}

/// What to do stands last, where a terminal still shows it.
fn cards(view: &RecoveryView) -> String {
    let mut rows = table(["CARD", "GUEST", "NAME", "NODE", "WAY BACK", "BACK IN", "LOST"]);
    for card in &view.cards {
        let back_in = card.back_in.map_or("unknown".to_owned(), |span| span.to_string());
        rows.add_row([
            card.colour.name().to_owned(),
            card.guest.to_string(),
            card.name.clone(),
            card.node.to_string(),
            card.way_back.to_string(),
            back_in,
            card.lost.clone(),
        ]);
    }
    let counts = Colour::ALL.map(|colour| format!("{} {}", view.count(colour), colour.name())).join(", ");
    let mut text = format!(
        "{}\n{counts}; read {}.\n",
        as_lines(rows),
        view.read_at.map(to_the_second).unwrap_or_default()
    );
    for (colour, finding, ids) in view.findings() {
        text += &format!(
            "{:<7} {}: {}.\n        {}.\n",
            colour.name(),
            guests(&ids),
            one_line(&finding.text),
            upper(&finding.remedy)
        );
    }
    text.extend(
        view.outages
            .iter()
            .map(|(node, headline)| format!("\n{headline}. The plan: pitlane recovery {node}\n")),
    );
    text
}
