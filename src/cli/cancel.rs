//! `abort` and `undrain`: cancels a case, after naming the faults that the node still has.

use pitlane_model::api::views::{CaseView, ServiceStatus};
use pitlane_model::ids::CaseId;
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
    // Only the warning needs these reads, and an operator must be able to cancel when they fail.
    let warning = read_fault_warning(client, id).await.unwrap_or_else(|error| {
        let text = format!("Cannot tell whether the node still has a fault: {}", error.text);
        Some(FaultWarning { text, may_return_guests: true })
    });
    if let Some(warning) = warning {
        if !warning.may_return_guests || !question::is_interactive() {
            printer.print_hint(&warning.text);
        } else if !question::ask_yes_or_no(&warning.text, &format!("Cancel case {id}?")) {
            return Err(CliError::new(CliExit::Refused, format!("case {id} was not cancelled")));
        }
    }
    let abort = |case| RequestKind::Abort { case, reason: reason.to_owned() };
    request::submit_request_for_open_case(client, &CaseRef::Case(id), abort, Some(wait), printer).await
}

struct FaultWarning {
    text: String,
    may_return_guests: bool,
}

/// Returns `None` if no fault fires on the case's node.
async fn read_fault_warning(client: &ServiceClient, id: CaseId) -> Result<Option<FaultWarning>, CliError> {
    let status: ServiceStatus = client.get_json("/api/v1/status").await?;
    let node = status.cases.iter().find(|case| case.id == id).map(|case| &case.node);
    let mut text = text::format_firing_faults(status.faults.iter().filter(|fault| Some(&fault.key.node) == node));
    if text.is_empty() {
        return Ok(None);
    }
    text.push_str("Cancelling only ends the case: a fault is listed and counts for as long as it fires.");
    let Ok(CaseView { case, .. }) = client.get_json(&format!("/api/v1/cases/{id}?limit=1")).await else {
        return Ok(Some(FaultWarning { text, may_return_guests: true }));
    };
    let may_return_guests = case.is_holding_node() && case.in_place.is_none();
    if may_return_guests {
        text.push_str(&format!("\nThe guests that were moved return to {} despite the fault.", case.node));
    }
    Ok(Some(FaultWarning { text, may_return_guests }))
}
