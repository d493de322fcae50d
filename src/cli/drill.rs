//! `pitlane drill`: has the service test each link from a fan's sensor to its ticket, and prints a line for each that
//! the site has.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use clap::Args;
use clap_complete::ArgValueCandidates;
use pitlane_model::api::drill::{DrillAnswer, DrillLink, DrillRequest, DrillResult};
use pitlane_model::ids::NodeName;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Period;
use pitlane_model::typed_time::read_duration;
use pitlane_ports::random_hex;
use serde_json::{Value, json};

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{Printer, complete, parse_node_name, plan, question};

const LINKS: [(DrillLink, &str); 9] = [
    (DrillLink::Sensor, "sensor"),
    (DrillLink::Scrape, "scrape"),
    (DrillLink::Rules, "rules"),
    (DrillLink::Alerting, "alerting"),
    (DrillLink::Route, "route"),
    (DrillLink::Webhook, "webhook"),
    (DrillLink::Policy, "policy"),
    (DrillLink::Channels, "channels"),
    (DrillLink::Ticket, "ticket"),
];
/// With intervals of a minute, VictoriaMetrics needs up to 90 s for a scrape to show.
pub(crate) const DEFAULT_TIMEOUT: Period = Period::mins(3);
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// The channels are tested one after the other, and each may run into its own deadline.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(300);
const ANNOUNCEMENT: &str = "If you have Alertmanager, the drill raises a test alert, which your routes may also send to \
    people. It notifies each channel, and opens and closes a test ticket. It changes nothing in the cluster.";

#[derive(Clone, Debug, Args)]
pub struct DrillArgs {
    /// The node whose fans are looked for, and that the test alert names.
    #[arg(add = ArgValueCandidates::new(complete::node_completion_candidates))]
    pub node: String,
    /// Do not ask.
    #[arg(long)]
    pub yes: bool,
    /// How long to wait for each link.
    #[arg(long, value_name = "TIME", value_parser = read_duration, default_value_t = DEFAULT_TIMEOUT)]
    pub timeout: Period,
}

pub(crate) async fn run_drill(client: ServiceClient, args: &DrillArgs, printer: Printer) -> CliResult {
    let node = parse_node_name(&args.node)?;
    // This refuses a name that is no member's.
    plan::fetch_plan(&client, &node, &BTreeSet::new()).await?;
    question::confirm(ANNOUNCEMENT.into(), "Start the drill?", args.yes, printer).await?;
    test_links(client, &node, args.timeout, printer).await
}

/// `timeout` applies to each link.
pub(crate) async fn test_links(client: ServiceClient, node: &NodeName, timeout: Period, printer: Printer) -> CliResult {
    let client = client.with_deadline(REQUEST_TIMEOUT);
    let id = random_hex::<6>();
    let mut results: Vec<(DrillLink, &str, DrillResult)> = Vec::new();
    for (link, name) in LINKS {
        let is_path_cut = results.iter().any(|(link, _, result)| link.is_on_alert_path() && has_failed(result));
        let result = if link.is_on_alert_path() && is_path_cut {
            DrillResult::Skipped("an earlier link has failed".into())
        } else {
            wait_for_link(&client, &DrillRequest { id: id.clone(), node: node.clone(), link }, timeout.0).await?
        };
        if let Some(line) = format_line(name, &result) {
            printer.print_summary(line);
        }
        results.push((link, name, result));
    }

    let is_passed = !results.iter().any(|(.., result)| has_failed(result));
    let links: Vec<Value> = results.iter().map(|(_, name, result)| link_to_json(name, result)).collect();
    printer.print_result(&json!({"passed": is_passed, "links": links}), || format_last_line(&results));
    Ok(if is_passed { CliExit::Done } else { CliExit::Failed })
}

fn has_failed(result: &DrillResult) -> bool {
    matches!(result, DrillResult::Failed(_))
}

fn format_line(name: &str, result: &DrillResult) -> Option<String> {
    let (word, text) = match result {
        DrillResult::Skipped(_) => return None,
        DrillResult::Passed(text) | DrillResult::WouldWait(text) => ("passed", text),
        DrillResult::NotChecked(text) => ("not checked", text),
        DrillResult::Waiting(text) | DrillResult::Failed(text) => ("FAILED", text),
    };
    Some(format!("{name:<8}  {word:<7}  {}", join_into_one_line(text)))
}

fn link_to_json(name: &str, result: &DrillResult) -> Value {
    let DrillAnswer { result, text, not_checked, .. } = result.clone().into();
    json!({"link": name, "result": result, "text": text, "not_checked": not_checked})
}

fn format_last_line(results: &[(DrillLink, &str, DrillResult)]) -> String {
    let failed: Vec<&str> =
        results.iter().filter(|(.., result)| has_failed(result)).map(|(_, name, _)| *name).collect();
    if !failed.is_empty() {
        return format!("The drill has failed at: {}.\n", format_list(failed));
    }

    let unchecked = results.iter().filter(|(.., result)| matches!(result, DrillResult::NotChecked(_)));
    let mut gaps: Vec<String> = unchecked
        .map(|(link, name, _)| match link {
            DrillLink::Sensor => "the sensor was not tested".to_owned(),
            DrillLink::Rules => "the hardware rules were not checked".to_owned(),
            _ => format!("the link {name} was not checked"),
        })
        .collect();
    if results.iter().any(|(.., result)| matches!(result, DrillResult::WouldWait(_))) {
        gaps.push("a repair could not begin today".to_owned());
    }
    if gaps.is_empty() {
        return "The drill has passed.\n".to_owned();
    }
    format!("The drill has passed, but {}.\n", format_list(gaps))
}

async fn wait_for_link(
    client: &ServiceClient,
    request: &DrillRequest,
    timeout: Duration,
) -> Result<DrillResult, CliError> {
    let began = Instant::now();
    loop {
        let result: DrillResult = client.post_json("/api/v1/drill", request, &request.id).await?;
        match result {
            DrillResult::Waiting(_) if began.elapsed() < timeout => tokio::time::sleep(POLL_INTERVAL).await,
            DrillResult::Waiting(text) => return Ok(DrillResult::Failed(text)),
            result => return Ok(result),
        }
    }
}
