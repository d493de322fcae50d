//! `pitlane cases`: the list of cases.

use pitlane_model::api::views::{CaseListEntry, ServiceStatus};
use pitlane_model::case::PhaseName;
use pitlane_model::message::Message;

use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::{CASES_MAX, Printer, node_state, text};

pub(crate) async fn list_cases(client: &ServiceClient, printer: Printer) -> CliResult {
    let cases: Vec<CaseListEntry> = client.get_json(&format!("/api/v1/cases?limit={CASES_MAX}")).await?;
    let mut to_do = Message::new();
    if !printer.json && cases.iter().any(|case| case.phase != PhaseName::Closed) {
        to_do = node_state::format_node_lines(&client.get_json::<ServiceStatus>("/api/v1/status").await?);
    }
    printer.print_prose(&cases, || text::format_case_list(&cases) + &to_do);
    Ok(CliExit::Done)
}
