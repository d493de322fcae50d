//! `abort` and `undrain`: cancels a case, after naming the faults that the node still has.

use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::request::RequestKind;

use crate::args::WaitArgs;
use crate::case_ref::CaseRef;
use crate::client::ServiceClient;
use crate::exit::{CliError, CliExit, CliResult};
use crate::{Printer, question, request, text};

/// Cancels the case. At a terminal, it asks before guests return to a node with a firing fault.
pub(crate) async fn cancel_case(
    client: &ServiceClient,
    case: &CaseRef,
    reason: &str,
    wait: &WaitArgs,
    printer: Printer,
) -> CliResult {
    let id = case.resolve_open_case(client).await?;
    let status: ServiceStatus = client.get_json("/api/v1/status").await?;
    let node = status.cases.iter().find(|case| case.id == id).map(|case| &case.node);
    let mut warning = text::format_firing_faults(status.faults.iter().filter(|fault| Some(&fault.key.node) == node));
    if !warning.is_empty() {
        let CaseView { case, .. } = client.get_json(&format!("/api/v1/cases/{id}?limit=1")).await?;
        let returns_guests = case.is_holding_node() && case.in_place.is_none();
        warning.push_str("Cancelling only ends the case: a fault is listed and counts for as long as it fires.");
        if returns_guests {
            warning.push_str(&format!("\nThe guests that were moved return to {} despite the fault.", case.node));
        }
        if !returns_guests || !question::is_interactive() {
            printer.print_hint(&warning);
        } else if !question::ask_yes_or_no(&warning, &format!("Cancel case {id}?")) {
            return Err(CliError::new(CliExit::Refused, format!("case {id} was not cancelled")));
        }
    }
    let abort = |case| RequestKind::Abort { case, reason: reason.to_owned() };
    request::submit_request_for_open_case(client, &CaseRef::Case(id), abort, Some(wait), printer).await
}
