//! `pitlane drill`: has the service test each link from an alert to its ticket, and prints one line for each.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::Args;
use clap_complete::ArgValueCandidates;
use pitlane_model::api::drill::{DrillLink, DrillRequest, DrillResult};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;
use pitlane_ports::random_hex;
use serde_json::json;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{Printer, complete, parse_node_name, plan, question};

const LINKS: [(DrillLink, &str); 8] = [
    (DrillLink::Scrape, "scrape"),
    (DrillLink::Rules, "rules"),
    (DrillLink::Alerting, "alerting"),
    (DrillLink::Route, "route"),
    (DrillLink::Webhook, "webhook"),
    (DrillLink::Policy, "policy"),
    (DrillLink::Channels, "channels"),
    (DrillLink::Ticket, "ticket"),
];
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The channels are tested one after the other, and each may run into its own deadline.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
const ANNOUNCEMENT: &str = "The drill raises a test alert, which your routes may also send to people. It notifies each \
    channel, and opens and closes a test ticket. It changes nothing in the cluster.";

#[derive(Clone, Debug, Args)]
pub struct DrillArgs {
    /// The node that the test alert names.
    #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub node: String,
    /// Do not ask.
    #[arg(long)]
    pub yes: bool,
    /// How long to wait for each link.
    #[arg(long, value_name = "TIME", value_parser = read_duration, default_value = "90s")]
    pub timeout: Period,
}

pub(crate) async fn run_drill(client: ServiceClient, args: &DrillArgs, printer: Printer) -> CliResult {
    let node = parse_node_name(&args.node)?;
    // This refuses a name that is no member's.
    plan::fetch_plan(&client, &node, &BTreeSet::new()).await?;
    question::confirm(ANNOUNCEMENT.into(), "Start the drill?", args.yes, printer).await?;

    let client = client.with_deadline(REQUEST_TIMEOUT);
    let id = random_hex::<6>();
    let mut failed = Vec::new();
    let mut lines = Vec::new();
    for (link, name) in LINKS {
        let result = if link.is_on_alert_path() && !failed.is_empty() {
            DrillResult::Skipped("an earlier link has failed".into())
        } else {
            wait_for_link(&client, &DrillRequest { id: id.clone(), node: node.clone(), link }, args.timeout.0).await?
        };
        let (word, text) = match result {
            DrillResult::Passed(text) => ("passed", text),
            DrillResult::Skipped(text) => ("skipped", text),
            DrillResult::Waiting(text) | DrillResult::Failed(text) => {
                failed.push(name);
                ("FAILED", text)
            }
        };
        printer.print_summary(format!("{name:<8}  {word:<7}  {}", join_into_one_line(&text)));
        lines.push(json!({"link": name, "result": word.to_lowercase(), "text": text}));
    }

    let is_passed = failed.is_empty();
    let summary = if is_passed { "passed".to_owned() } else { format!("failed at: {}", format_list(failed)) };
    printer.print_result(&json!({"passed": is_passed, "links": lines}), || format!("The drill has {summary}.\n"));
    Ok(if is_passed { CliExit::Done } else { CliExit::Failed })
}

async fn wait_for_link(
    client: &ServiceClient,
    request: &DrillRequest,
    timeout: Duration,
) -> Result<DrillResult, CliError> {
    let began = Instant::now();
    loop {
        let result: DrillResult = client.post_json("/api/v1/drill", request, &request.id).await?;
        if !matches!(result, DrillResult::Waiting(_)) || began.elapsed() >= timeout {
            return Ok(result);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
