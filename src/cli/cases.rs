//! `pitlane cases` and `pitlane show`: the list of cases, and one case with its work order and log.

use jiff::tz::TimeZone;
use pitlane_model::api::views::{CaseListEntry, CaseView, JournalLine, ServiceStatus};
use pitlane_model::case::time_box::TimeBox;
use pitlane_model::case::{Phase, PhaseName};
use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};

use pitlane_model::local_time::format_local_time_with_seconds;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::Time;

use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::screen::fit_to_terminal;
use super::{CASES_MAX, Printer, next_steps, node_state, text};

pub(crate) const STATE_WITHOUT_SERVICE: &str = "A case is shown as the last command left it.";

pub(crate) async fn list_cases(client: &ServiceClient, printer: Printer) -> CliResult {
    let cases: Vec<CaseListEntry> = client.get_json(&format!("/api/v1/cases?limit={CASES_MAX}")).await?;
    let mut to_do = Message::new();
    if !printer.json && cases.iter().any(|case| case.phase != PhaseName::Closed) {
        to_do = node_state::format_node_lines(&client.get_json::<ServiceStatus>("/api/v1/status").await?);
    }
    printer.print_prose(&cases, || text::format_case_list(&cases) + &to_do);
    Ok(CliExit::Done)
}

pub(crate) async fn show_case(client: &ServiceClient, case: &CaseRef, printer: Printer) -> CliResult {
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{}", case.resolve_latest_case(client).await?)).await?;
    printer.print_result(&view, || {
        let log: Message = view.story.iter().map(|line| format_log_line(line) + "\n").collect();
        // The commands come last, so that a long log does not push them off the screen.
        let mut commands = next_steps::format_next_commands(&view);
        if !client.has_service() {
            commands.extend(view.case.is_open().then(|| message!("{STATE_WITHOUT_SERVICE}\n")));
            commands.extend(next_steps::format_command_to_go_on(&view.case));
        }
        let commands = fit_to_terminal(&commands);
        let gap = if commands.is_empty() { "" } else { "\n" };
        message!("{}\n{log}{gap}{commands}", fit_to_terminal(format_case_state(&view)))
    });
    Ok(CliExit::Done)
}

/// One entry of a case's log, fitted to the terminal. What people wrote stays as they typed it.
pub(crate) fn format_log_line(line: &JournalLine) -> Message {
    format_log_line_with_time(line, &format_local_time_with_seconds(line.at, &TimeZone::system()))
}

pub(crate) fn format_log_line_with_time(line: &JournalLine, time: &str) -> Message {
    fit_to_terminal(message!("{time}  {}", line.text))
}

fn format_case_state(view: &CaseView) -> Message {
    let case = &view.case;
    let now = view.now;
    let age = text::format_age(now, case.phase.since());
    let mut out = message!("Case {} of {}: {}, {age}\n", case.id, case.node, case.phase_label());
    if case.is_open() {
        out.extend(case.owed.describe_down_guests().map(|down| message!("Warning: {down}.\n")));
    }
    out.extend(next_steps::find_wait_worth_telling(case).map(next_steps::format_wait));
    if let Some(hold) = case.conversation.hold().filter(|hold| case.is_open() && case.wait.as_ref() != Some(hold)) {
        out.push(message!("Also waits: {hold}.\n"));
    }
    out.push(node_state::format_case_situation(view));
    out.extend(case.took.map(|took| message!("Drain: {took}.\n")));
    if let Some(time_box) = &view.time_box {
        let may_cancel = case.pending_cancellation().is_none() && !matches!(case.phase, Phase::GivingBack { .. });
        out.push(format_time_limit(&case.node, time_box, may_cancel, now));
    }
    out.push(next_steps::format_clearance(view));
    // Whoever drains a node for work of their own needs no checklist.
    if !view.checklist.is_empty() && (view.site.technicians || !case.faults.is_empty()) {
        out.push("Work order:\n");
        for step in &view.checklist {
            out.push(message!("  [{}]  {}\n", if step.done { "x" } else { " " }, join_into_one_line(&step.text)));
        }
    }
    if let Some(link) = view.sheet_link.as_ref().filter(|_| view.site.technicians) {
        out.push(message!("Job sheet: {link}\n"));
        if link.starts_with('/') {
            out.push("  That is a path of the web UI. For a whole link, set http.public_url.\n");
        }
    }
    out
}

fn format_time_limit(node: &NodeName, time_box: &TimeBox, may_cancel: bool, now: Time) -> Message {
    let ends = time_box.ends;
    let within = time_box.within;
    let cancel_by = time_box.abort_by;
    let mut text = if time_box.is_exceeded(now) {
        message!("{node} is OVERDUE: it should have been back by {ends} (limit: {within}).")
    } else {
        message!("{node} should be back by {ends} (limit: {within}).")
    };
    if may_cancel && !time_box.is_exceeded(now) {
        text.push(match time_box.done_by {
            _ if time_box.is_past_safe_abort(now) => message!(" Even cancelling now would take longer."),
            Some(at) if at == time_box.abort_by => message!(" For that, finish or cancel by {cancel_by}."),
            Some(at) if at > now => message!(" For that, finish by {} or cancel by {cancel_by}.", at),
            _ => message!(" If you cancel, do so by {cancel_by}."),
        });
    }
    text.extend(time_box.empty.map(|at| message!(" It will be empty at about {}.", at)));
    text.extend(time_box.home.map(|at| message!(" Its guests will be back at about {}.", at)));
    text + "\n"
}

#[cfg(test)]
mod tests {
    use pitlane_model::rates::ForecastBasis;
    use pitlane_model::time::Period;

    use super::*;

    #[test]
    fn the_time_limit_says_when_to_be_back_and_what_to_do_for_that() {
        let at = |clock: &str| format!("2026-01-01T{clock}:00Z").parse::<Time>().expect("a time");
        let time_box = TimeBox {
            within: Period::hours(4),
            since: at("04:39"),
            ends: at("08:39"),
            way_back: Period::mins(1),
            abort_by: at("08:38"),
            done_by: Some(at("08:38")),
            home: None,
            empty: None,
            basis: ForecastBasis::Default,
        };
        let describe = |now| format_time_limit(&"pve3".into(), &time_box, true, at(now));
        assert_eq!(
            describe("05:00"),
            "pve3 should be back by 2026-01-01T08:39:00Z (limit: 4h). For that, finish or cancel by \
             2026-01-01T08:38:00Z.\n"
        );
        assert!(describe("09:00").contains("OVERDUE") && !describe("09:00").contains("cancel"));
    }
}
