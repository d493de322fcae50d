//! The commands that make things happen in a running `pitlane demo --serve`.

use std::time::Duration;

use clap::Subcommand;
use pitlane_model::api::demo::{
    BROKEN_DISK_NODE, BROKEN_FAN_NODE, DemoMails, DemoOutcome, DemoScenario, KILLED_NODE, MAINTENANCE_NODE,
};
use pitlane_model::ids::GuestId;
use pitlane_model::message::{JoinMessages, Message, message};

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{GlobalArgs, Printer, parse_node_name};

/// Longer than the demo may take for a scenario.
const SCENARIO_TIMEOUT: Duration = Duration::from_secs(125);

fn describe_how_to_start() -> Message {
    message!("start `[pitlane demo --serve]` in another shell, and paste the export line that it prints")
}

#[derive(Clone, Debug, Subcommand)]
pub enum DemoCommand {
    /// Break a fan, so that its node has to be drained.
    BreakFan {
        /// The node whose fan fails.
        #[arg(default_value = BROKEN_FAN_NODE)]
        node: String,
    },
    /// Break a disk, which is replaced while its node runs.
    BreakDisk {
        /// The node whose disk fails.
        #[arg(default_value = BROKEN_DISK_NODE)]
        node: String,
    },
    /// Make the next repair fail, so that its work order is reopened.
    BreakRepair,
    /// Make a guest of pve2 hang after its next move.
    HangGuest,
    /// Cut the power of a node with running guests.
    KillNode {
        /// The node that dies.
        #[arg(default_value = KILLED_NODE)]
        node: String,
    },
    /// Run a guest's commands from the recovery plan.
    RestoreGuest {
        /// The guest's ID; all guests that are ready if not given.
        guest: Option<u32>,
    },
    /// Switch a dead node on again.
    ReviveNode {
        /// The node that comes back.
        #[arg(default_value = KILLED_NODE)]
        node: String,
    },
    /// Run the commands that move recovered guests back.
    FailBack {
        /// The node that was dead.
        #[arg(default_value = KILLED_NODE)]
        node: String,
    },
    /// Kill three nodes, so that quorum is lost.
    LoseQuorum,
    /// Plan maintenance in eight days, and notify the customers.
    PlanMaintenance {
        /// The node to maintain.
        #[arg(default_value = MAINTENANCE_NODE)]
        node: String,
    },
    /// Read the emails that the customers received.
    Mails {
        /// Only this customer's: acme, globex or initech.
        customer: Option<String>,
    },
    /// Start a rolling update that installs a new kernel.
    RollingUpdate,
    /// Skip ahead to the schedule's next plan, or to its date.
    ScheduledUpdate,
    /// Offer a newer package, which changes an approved plan.
    NewPackages,
    /// Make the next installation fail, which halts its update.
    BreakUpdate,
    /// Move the demo's clock forward.
    ///
    /// It stops early where planned maintenance or a rolling update is due.
    Skip {
        /// How far, such as 30m or 2d.
        time: String,
    },
}

pub(crate) async fn run_demo_command(global: &GlobalArgs, command: &DemoCommand, printer: Printer) -> CliResult {
    if global.url.is_none() && !global.config.exists() {
        return Err(CliError::new(
            CliExit::Usage,
            message!("this command needs a running demo; {}", describe_how_to_start()),
        ));
    }
    let client = ServiceClient::new(global)?.with_deadline(SCENARIO_TIMEOUT);
    // Only a demo has this route, so reading it first also tells a demo from a real service.
    let mails: DemoMails = client.get_json("/api/v1/demo/mails").await.map_err(|error| match error.exit {
        CliExit::Failed => {
            CliError::new(error.exit, message!("this service is not a demo; {}", describe_how_to_start()))
        }
        CliExit::Unseen => {
            CliError::new(error.exit, message!("no demo answers at this address; {}", describe_how_to_start()))
        }
        _ => error,
    })?;
    let scenario = match command {
        DemoCommand::Mails { customer } => {
            print_mails(mails, customer.as_deref(), printer);
            return Ok(CliExit::Done);
        }
        DemoCommand::BreakFan { node } => DemoScenario::BreakFan { node: parse_node_name(node)? },
        DemoCommand::BreakDisk { node } => DemoScenario::BreakDisk { node: parse_node_name(node)? },
        DemoCommand::BreakRepair => DemoScenario::BreakRepair,
        DemoCommand::HangGuest => DemoScenario::HangGuest,
        DemoCommand::KillNode { node } => DemoScenario::KillNode { node: parse_node_name(node)? },
        DemoCommand::ReviveNode { node } => DemoScenario::ReviveNode { node: parse_node_name(node)? },
        DemoCommand::RestoreGuest { guest } => DemoScenario::RestoreGuest { guest: guest.map(GuestId) },
        DemoCommand::FailBack { node } => DemoScenario::FailBack { node: parse_node_name(node)? },
        DemoCommand::PlanMaintenance { node } => DemoScenario::PlanMaintenance { node: parse_node_name(node)? },
        DemoCommand::LoseQuorum => DemoScenario::LoseQuorum,
        DemoCommand::RollingUpdate => DemoScenario::RollingUpdate,
        DemoCommand::ScheduledUpdate => DemoScenario::ScheduledUpdate,
        DemoCommand::NewPackages => DemoScenario::NewPackages,
        DemoCommand::BreakUpdate => DemoScenario::BreakUpdate,
        DemoCommand::Skip { time } => DemoScenario::Skip { time: time.clone() },
    };
    let outcome: DemoOutcome = client.post_json("/api/v1/demo/scenarios", &scenario, "demo").await?;
    printer.print_result(&outcome, || {
        let next: String = outcome.next.iter().map(|command| format!("  {command}\n")).collect();
        message!("{:stored}\nNext:\n{next}", outcome.text)
    });
    Ok(CliExit::Done)
}

fn print_mails(mut mails: DemoMails, customer: Option<&str>, printer: Printer) {
    if let Some(customer) = customer {
        let domain = format!("@{}.example", customer.to_lowercase());
        mails.mails.retain(|mail| mail.to.ends_with(&domain));
    }
    printer.print_result(&mails, || {
        if mails.mails.is_empty() {
            let whom = customer.unwrap_or("a customer");
            return message!("No email has been sent to {whom}. To send some: [pitlane demo plan-maintenance]\n");
        }
        let texts = mails.mails.iter().map(|mail| {
            let date = mail.at;
            message!("To: {}\nDate: {date}\nSubject: {}\n\n{:stored}\n", mail.to, mail.subject, mail.body.trim_end())
        });
        texts.join_messages("\n----\n\n")
    });
}
