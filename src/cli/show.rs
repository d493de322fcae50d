//! `pitlane show`: how one case stands. The answer and the next commands come last, so that nothing pushes them off the
//! screen.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;

use jiff::tz::TimeZone;
use pitlane_model::api::views::{CaseView, JournalLine, NodeSummary};
use pitlane_model::case::time_box::{TimeBox, TimeLimitScope};
use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::local_time::format_local_time_with_seconds;
use pitlane_model::message::{Message, message};
use pitlane_model::owed::GuestLocation;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::format_list;
use pitlane_model::time::Time;

use super::case_ref::CaseRef;
use super::client::ServiceClient;
use super::exit::{CliExit, CliResult};
use super::screen::fit_to_terminal;
use super::{Printer, next_steps, node_state, text};

/// A terminal gets the log only if it `is_log_wanted`.
pub(crate) async fn show_case(
    client: &ServiceClient,
    case: &CaseRef,
    is_log_wanted: bool,
    printer: Printer,
) -> CliResult {
    let view: CaseView = client.get_json(&format!("/api/v1/cases/{}", case.resolve_latest_case(client).await?)).await?;
    let case = &view.case;
    let node = if printer.json { None } else { fetch_node(client, &case.node).await };
    let has_log = is_log_wanted || !std::io::stdout().is_terminal();

    printer.print_result(&view, || {
        let mut state = format_case_state(&view);
        if !has_log {
            state.push(message!("What has happened so far: [pitlane show {} --log]\n", case.id));
        }
        state.push(format_power_state(&view, node.as_ref()));
        state.push(if case.is_open() {
            next_steps::format_next_commands(&view)
        } else {
            next_steps::format_report_hint(&view)
        });
        state.extend(client.find_case_runner(&case.node).describe_how_case_goes_on(case));

        let log = if has_log { format_log(&view.story) } else { Message::new() };
        fit_to_terminal(format_headline(&view)) + log + fit_to_terminal(state)
    });
    Ok(CliExit::Done)
}

/// One line for each migration.
pub(crate) fn format_running_migrations(view: &CaseView) -> Message {
    view.running_migrations.iter().map(|running| message!("Migrating {}\n", running.to_string())).collect()
}

/// It only adds to the case, so nothing is returned if it cannot be read.
async fn fetch_node(client: &ServiceClient, name: &NodeName) -> Option<NodeSummary> {
    let nodes: Vec<NodeSummary> = client.get_json("/api/v1/nodes").await.ok()?;
    nodes.into_iter().find(|node| node.name == *name)
}

/// Whether the node may be switched off, or that it is off already.
fn format_power_state(view: &CaseView, node: Option<&NodeSummary>) -> Message {
    let name = &view.case.node;
    let is_offline = node.is_some_and(|node| node.online == Some(false));
    let has_failed = view.situation.as_ref().is_some_and(|situation| situation.failure.is_some());
    if !is_offline || has_failed {
        return next_steps::format_clearance(view);
    }

    match (&view.case.phase, &view.safe_to_power_off) {
        (Phase::Closed { .. }, _) => message!("Now {name} is OFFLINE; see [pitlane status]\n"),
        // Somebody has just switched the node on, and the wait says so.
        (Phase::HandedOver { claim: Some(_), .. }, _) => Message::new(),
        (Phase::HandedOver { .. }, Err(why)) if !view.case.is_updated_in_place() => {
            message!("{name} is offline. If you have not switched it off, do not power it off: {why:stored}.\n")
        }
        _ => message!("{name} is offline.\n") + next_steps::format_clearance(view),
    }
}

fn format_headline(view: &CaseView) -> Message {
    let case = &view.case;
    let age = text::format_age(view.now, case.phase.since());
    message!(
        "Case {} of {}: {}, {age}; {}.\n",
        case.id,
        case.node,
        case.phase_label(),
        next_steps::describe_phase(view)
    )
}

fn format_log(lines: &[JournalLine]) -> Message {
    let entries: Message = lines.iter().map(|line| format_log_line(line) + "\n").collect();
    message!("\n{entries}\n")
}

/// One entry of a case's log, fitted to the terminal. What people wrote stays as they typed it.
pub(crate) fn format_log_line(line: &JournalLine) -> Message {
    format_log_line_with_time(line, &format_local_time_with_seconds(line.at, &TimeZone::system()))
}

pub(crate) fn format_log_line_with_time(line: &JournalLine, time: &str) -> Message {
    fit_to_terminal(message!("{time}  {}", line.text))
}

/// The lines of `pitlane show` below the log.
pub fn format_case_state(view: &CaseView) -> Message {
    let case = &view.case;
    let mut out = format_cause_of_work(case);
    if case.is_open() {
        out.push(format_changes_in_force(case));
        out.extend(case.owed.describe_down_guests().map(|down| message!("Warning: {down}.\n")));
        out.push(next_steps::format_summary_of_moves(view) + next_steps::format_guest_troubles(view));
    }
    if let Some(time_box) = &view.time_box {
        let may_cancel = case.pending_cancellation().is_none() && !matches!(case.phase, Phase::GivingBack { .. });
        out.push(format_time_limit(&case.node, time_box, may_cancel, view.now));
    }
    out.push(format_work_order(view));
    out.push(format_running_migrations(view));

    out.extend(next_steps::find_wait_worth_telling(case).map(next_steps::format_wait));
    if let Some(hold) = case.conversation.hold().filter(|hold| case.is_open() && case.wait.as_ref() != Some(hold)) {
        out.push(message!("Also waits: {hold}.\n"));
    }
    out + next_steps::format_failed_moves(view) + node_state::format_case_situation(view)
}

fn format_cause_of_work(case: &Case) -> Message {
    let mut out = Message::new();
    if !case.faults.is_empty() {
        out.push(message!("Because of: {}.\n", format_list(&case.faults)));
    }

    let is_at_work = matches!(case.phase, Phase::HandedOver { claim: None, .. });
    if let Some(why) = case.describe_failed_repair() {
        out.push(message!("{} is not repaired: {:stored}.\n", case.node, join_into_one_line(why)));
    } else if let Some(order) = case.owed.work_order.as_ref().filter(|order| is_at_work && !order.why.is_empty()) {
        out.push(message!("The work is not finished: {:stored}.\n", join_into_one_line(&order.why)));
    }
    out
}

/// Where the node's guests are, and which flags are set.
fn format_changes_in_force(case: &Case) -> Message {
    let mut guests_by_place: BTreeMap<String, Vec<GuestId>> = BTreeMap::new();
    for (id, debt) in &case.owed.guests {
        let at = case.owed.present_location(*id, debt);
        guests_by_place.entry(describe_place(&at, &debt.home)).or_default().push(*id);
    }
    let places: Vec<String> =
        guests_by_place.iter().map(|(place, guests)| format!("{} {place}", format_list(guests))).collect();
    let flags = next_steps::list_flags(case.owed.noout.is_some(), case.owed.maintenance.is_some());

    let mut out = Message::new();
    if !places.is_empty() {
        out.push(message!("Its guests: {}.\n", places.join("; ")));
    }
    if !flags.is_empty() {
        out.push(message!("Set for {}: {}.\n", case.node, format_list(flags)));
    }
    out
}

fn describe_place(at: &GuestLocation, home: &NodeName) -> String {
    match at {
        GuestLocation::OnNode | GuestLocation::Home => format!("on {home}"),
        GuestLocation::Leaving { to: Some(node), .. } => format!("on the way to {node}"),
        GuestLocation::Leaving { to: None, .. } => "leaving or shutting down".to_owned(),
        GuestLocation::Away { node } => format!("on {node}"),
        GuestLocation::ShutDown => "shut down".to_owned(),
        GuestLocation::Returning { from, .. } if from == home => "starting".to_owned(),
        GuestLocation::Returning { .. } => "on the way back".to_owned(),
        GuestLocation::Stays { node: Some(node), .. } => format!("left on {node}"),
        GuestLocation::Stays { node: None, .. } => "not returning".to_owned(),
    }
}

fn format_work_order(view: &CaseView) -> Message {
    let case = &view.case;
    let mut out = Message::new();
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
    let is_exceeded = time_box.is_exceeded(now);
    let mut text = match time_box.scope {
        TimeLimitScope::Suspended => message!("The work on {node} is reported as done."),
        TimeLimitScope::Work if is_exceeded => {
            message!("{node} is OVERDUE: the work should have been done by {ends} (limit: {within}).")
        }
        TimeLimitScope::Work => message!("The work on {node} should be done by {ends} (limit: {within})."),
        TimeLimitScope::Return if is_exceeded => {
            message!("{node} is OVERDUE: it should have been back by {ends} (limit: {within}).")
        }
        TimeLimitScope::Return => message!("{node} should be back by {ends} (limit: {within})."),
    };
    if may_cancel && !is_exceeded && time_box.scope == TimeLimitScope::Return {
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
            scope: TimeLimitScope::Return,
        };
        let describe = |now| format_time_limit(&"pve3".into(), &time_box, true, at(now));
        assert_eq!(
            describe("05:00"),
            "pve3 should be back by 2026-01-01T08:39:00Z (limit: 4h). For that, finish or cancel by \
             2026-01-01T08:38:00Z.\n"
        );
        assert!(describe("09:00").contains("OVERDUE") && !describe("09:00").contains("cancel"));

        let describe = |scope, now| format_time_limit(&"pve3".into(), &TimeBox { scope, ..time_box }, true, at(now));
        assert_eq!(
            describe(TimeLimitScope::Work, "05:00"),
            "The work on pve3 should be done by 2026-01-01T08:39:00Z (limit: 4h).\n"
        );
        assert_eq!(describe(TimeLimitScope::Suspended, "09:00"), "The work on pve3 is reported as done.\n");
    }
}
