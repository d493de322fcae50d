//! `pitlane cases` and `pitlane show`: the list of cases, and one case with its work order and log.

use jiff::tz::TimeZone;
use pitlane_model::api::views::{CaseListEntry, CaseView, JournalLine, ServiceStatus};
use pitlane_model::case::PhaseName;
use pitlane_model::journal::{JournalEvent, PersonEvent};
use pitlane_model::local_time::format_local_time_with_seconds;
use pitlane_model::text::sanitize::join_into_one_line;

use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::screen::{fit_to_terminal, localize_times, wrap_to_terminal};
use super::{CASES_MAX, Printer, next_steps, node_state, text};

pub(crate) async fn list_cases(client: &ServiceClient, printer: Printer) -> CliResult {
    let cases: Vec<CaseListEntry> = client.get_json(&format!("/api/v1/cases?limit={CASES_MAX}")).await?;
    let mut to_do = String::new();
    if !printer.json && cases.iter().any(|case| case.phase != PhaseName::Closed) {
        to_do = node_state::format_node_lines(&client.get_json::<ServiceStatus>("/api/v1/status").await?);
    }
    printer.print_prose(&cases, || text::format_case_list(&cases) + &to_do);
    Ok(CliExit::Done)
}

pub(crate) async fn show_case(client: &ServiceClient, case: &CaseRef, printer: Printer) -> CliResult {
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{}", case.resolve_latest_case(client).await?)).await?;
    printer.print_verbatim(&view, || {
        let log: String = view.story.iter().map(|line| format_log_line(line) + "\n").collect();
        // The commands come last, so that a long log does not push them off the screen.
        let commands = fit_to_terminal(&next_steps::format_next_commands(&view));
        let gap = if commands.is_empty() { "" } else { "\n" };
        format!("{}\n{log}{gap}{commands}", fit_to_terminal(&format_case_state(&view)))
    });
    Ok(CliExit::Done)
}

/// One entry of a case's log, fitted to the terminal. What people wrote stays as they typed it.
pub(crate) fn format_log_line(line: &JournalLine) -> String {
    let is_typed =
        matches!(line.note.what, JournalEvent::Person(PersonEvent::Remark { .. } | PersonEvent::Conversation { .. }));
    let text = if is_typed { line.text.clone() } else { localize_times(&line.text) };
    wrap_to_terminal(&format!("{}  {text}", format_local_time_with_seconds(line.at, &TimeZone::system())), |_| false)
}

fn format_case_state(view: &CaseView) -> String {
    let case = &view.case;
    let now = view.now;
    let age = text::format_age(now, case.phase.since());
    let mut out = format!("Case {} of {}: {}, {age}\n", case.id, case.node, case.phase_label());
    if case.is_open() {
        out.extend(case.owed.describe_down_guests().map(|down| format!("Warning: {down}.\n")));
    }
    out.extend(case.wait.iter().map(next_steps::format_wait));
    if let Some(hold) = case.conversation.hold().filter(|hold| case.is_open() && case.wait.as_ref() != Some(hold)) {
        out.push_str(&format!("Also waits: {hold}.\n"));
    }
    out.push_str(&node_state::format_case_situation(view));
    out.extend(case.took.map(|took| format!("Drain: {took}.\n")));
    if let Some(time_box) = &view.time_box {
        let over = if time_box.is_exceeded(now) {
            " OVERRUN."
        } else if time_box.is_past_safe_abort(now) {
            " The latest safe abort is past."
        } else {
            ""
        };
        out.push_str(&format!("Time limit: {time_box}.{over}\n"));
    }
    out.push_str(&next_steps::format_clearance(view));
    if !view.checklist.is_empty() {
        out.push_str("Work order:\n");
    }
    for step in &view.checklist {
        out.push_str(&format!("  [{}]  {}\n", if step.done { "x" } else { " " }, join_into_one_line(&step.text)));
    }
    out.extend(view.sheet_link.iter().map(|link| format!("Job sheet: {link}\n")));
    out
}
