//! `pitlane plan` and `pitlane drain --dry-run`: what a drain would do.

use pitlane_model::api::views::VerdictWithPlan;

use super::client::ServiceClient;
use super::exit::{CliError, CliExit, CliResult};
use super::{DrainArgs, Printer, node_state, parse_node_name, request, schedule, text};

pub(crate) async fn show_plan(client: &ServiceClient, node: &str, printer: Printer) -> CliResult {
    print_plan(client, &fetch_plan(client, node).await?, printer).await
}

pub(crate) async fn show_dry_run(client: &ServiceClient, args: &DrainArgs, printer: Printer) -> CliResult {
    if let Some(at) = &args.date.at {
        schedule::ensure_time_is_ahead(client, at).await?;
    }
    print_plan(client, fetch_plan(client, &args.node).await?.for_manual_drain(), printer).await
}

async fn fetch_plan(client: &ServiceClient, node: &str) -> Result<VerdictWithPlan, CliError> {
    client.get_json(&format!("/api/v1/nodes/{}/verdict", parse_node_name(node)?)).await
}

async fn print_plan(client: &ServiceClient, judged: &VerdictWithPlan, printer: Printer) -> CliResult {
    let date = node_state::fetch_date_and_letters(client, &judged.verdict.node).await;
    printer.print_result(judged, || text::format_plan(judged) + &date + &text::format_plan_blockers(judged));
    Ok(if judged.plan.is_some() { CliExit::Done } else { request::exit_for_verdict(&judged.verdict) })
}
