//! `pitlane cases` and `pitlane show`: the list of cases, and one case with its work order and log.

use pitlane_model::api::views::{CaseListEntry, CaseView};

use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::{CASES_MAX, Printer, text};

pub(crate) async fn list_cases(client: &ServiceClient, printer: Printer) -> CliResult {
    let cases: Vec<CaseListEntry> = client.get_json(&format!("/api/v1/cases?limit={CASES_MAX}")).await?;
    printer.print_result(&cases, || text::format_case_list(&cases));
    Ok(CliExit::Done)
}

pub(crate) async fn show_case(client: &ServiceClient, case: &CaseRef, printer: Printer) -> CliResult {
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{}", case.resolve_latest_case(client).await?)).await?;
    printer.print_result(&view, || text::format_case(&view));
    Ok(CliExit::Done)
}
