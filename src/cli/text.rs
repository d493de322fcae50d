//! Formats the service's responses for people: numbers with units, times with their age, and refusals with a reason and
//! a remedy.

use jiff::tz::TimeZone;
use pitlane_model::api::recovery::explain_red_count;
use pitlane_model::api::rights::TokenRights;
use pitlane_model::api::views::{
    ActiveConfig, CaseListEntry, ClusterSummary, OwedView, ServiceStatus, UnreadableDeliveries,
};
use pitlane_model::case::PhaseName;
use pitlane_model::fault::Fault;
use pitlane_model::local_time::format_local_time;
use pitlane_model::message::{JoinMessages, Message, message};
use pitlane_model::pause::OperatorPause;
use pitlane_model::rounds::warn_of_guests_on_node;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::{capitalize_first, format_count};
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_model::wait::kill_file_remedy;

use super::assessment::format_assessment;
use super::node_state;
use super::screen::{
    COLUMN_GAP, fit_to_terminal, format_cell, render_message, render_table, table_with_header, terminal_width,
};
use super::wrapping::shorten_between_words;

/// The most characters shown of each line of an unreadable delivery.
const UNREAD_WIDTH_MAX: usize = 120;
/// The most lines shown of an unreadable delivery; enough to identify the sender.
const UNREAD_LINES_MAX: usize = 12;

pub(crate) fn format_age(now: Time, past_time: Time) -> String {
    format!("{} ago", Period::secs(age_at(now, past_time).as_secs()))
}

/// `node_table` stands before the cases.
pub fn format_status(status: &ServiceStatus, node_table: &str) -> Message {
    let now = status.now;
    let mut out = message!("pitlane {}, mode {}", status.version, status.mode);
    match status.turn_at {
        _ if status.led_by.is_some() && status.failing.is_some() => {
            out.push(", on standby; which instance manages this cluster is unknown");
        }
        _ if status.led_by.is_some() => {
            let holder = status.led_by.as_deref().unwrap_or_default();
            out.push(message!(
                ". Instance {holder} manages this cluster. Requests are passed to it, and this is the stored state"
            ));
        }
        Some(at) => out.push(message!(", last poll {}", format_age(now, at))),
        None => out.push(", no poll has ended yet"),
    }
    let is_starting = status.turn_at.is_none() && status.led_by.is_none();
    out.push(if status.turns || is_starting {
        ".\n"
    } else {
        ". The service has stopped polling: nothing here is fresh.\n"
    });
    if let Some(why) = &status.failing {
        match status.led_by {
            Some(_) => out.push(message!("What is shown may be old: {why:stored}.\n")),
            None => out.push(message!("The last poll failed: {why:stored}.\n")),
        }
    }
    if let Some(why) = &status.blind {
        out.push(message!("BLIND, the cluster cannot be read: {why:stored}.\n"));
        out.push("  pitlane does not know whether your guests run.\n");
    }
    out.push(node_state::format_offline_nodes(status));
    out.push(format_assessment(&status.assessment));
    for (node, why) in &status.not_asked {
        out.push(message!("{node} is not queried: {why:stored}.\n"));
    }
    out.extend(status.access_warnings.iter().map(|line| message!("ACCESS: {line}.\n")));
    out.push(format_watch_warnings(status));
    out.extend(status.token_warning.iter().map(|line| message!("TOKEN: {line:stored}\n")));
    out.extend(status.pin_warnings.iter().map(|line| message!("CERTIFICATE: {line:stored}.\n")));
    out.extend(status.token.iter().map(format_token_problems));
    if let Some(config) = &status.config {
        out.push(format_active_config(config, now));
    }
    for pause in status.paused.iter().flat_map(OperatorPause::list_reasons) {
        let why =
            if pause.reason.is_empty() { Message::new() } else { message!(": {}", join_into_one_line(&pause.reason)) };
        out.push(message!(
            "Paused by {} {}{why:stored}. To continue: [pitlane resume]\n",
            pause.by,
            format_age(now, pause.at)
        ));
    }
    if status.kill_file {
        out.push(describe_kill_file(status));
    }
    // The reason why the cluster cannot be seen was printed above. Skip messages about alerts that only repeat it.
    let told = |why: &&String| status.blind.as_ref().is_none_or(|blind| !why.contains(blind));
    status.alerts_unseen.iter().filter(told).for_each(|why| out.push(format_incomplete_alert_list_warning(why)));
    out.push(format_alert_lines(status));
    out.extend(status.restore_tests.iter().map(|test| message!("{test}.\n")));
    out.extend(status.round.iter().map(|line| message!("Rolling update {line}.\n")));
    out.push(format_red_recovery_status(status));
    out.push(node_table);
    out.push(format_case_list(&status.cases));
    fit_to_terminal(out + node_state::format_failures_and_needs(status))
}

fn format_watch_warnings(status: &ServiceStatus) -> Message {
    status.watch_warnings.iter().map(|line| line.clone().capitalized() + ".\n").collect()
}

pub(crate) fn describe_kill_file(status: &ServiceStatus) -> Message {
    message!("The kill file exists: nothing new starts. To continue: {}\n", kill_file_remedy(&status.kill_files))
}

/// Names only the most frequent cause.
fn format_red_recovery_status(status: &ServiceStatus) -> Message {
    let all = status.red_cards;
    let mut text = match status.red_cause {
        _ if all == 0 => return Message::new(),
        Some(cause) if cause.guests == all => message!("{cause}: [pitlane recovery]\n"),
        Some(cause) => message!("{cause}, and {all} in all are at risk: [pitlane recovery]\n"),
        None => message!("{} could not be recovered as required: [pitlane recovery]\n", format_count(all, "guest")),
    };
    let is_whole_count_lasting =
        status.red_cause.is_some_and(|cause| cause.guests == all && !cause.kind.depends_on_other_nodes());
    if !is_whole_count_lasting {
        text.extend(explain_red_count(&status.nodes).map(|why| message!("  {why}\n")));
    }
    text
}

/// A line for each missing privilege, and one for all that the token has too many.
fn format_token_problems(rights: &TokenRights) -> Message {
    let mut out: Message = rights.describe_missing().map(|line| message!("{}.\n", capitalize_first(&line))).collect();
    if !rights.too_much.is_empty() {
        out.push(message!("The Proxmox token has privileges that could delete data; see [pitlane doctor]\n"));
    }
    out
}

/// Lists firing faults, and alerts that map to no node. Reports that all is well only if the data is fresh and
/// complete.
pub(crate) fn format_alerts_report(status: &ServiceStatus) -> Message {
    if let Some(holder) = &status.led_by {
        return message!("Instance {holder} manages the cluster and evaluates its alerts; ask that instance.\n");
    }
    let mut out = Message::new();
    if !status.turns || status.failing.is_some() {
        let why = status.failing.as_deref().unwrap_or("the service has stopped polling");
        out.push(message!("What is shown may be old: {why:stored}; see `[pitlane status]`.\n"));
    }
    status.alerts_unseen.iter().for_each(|why| out.push(format_incomplete_alert_list_warning(why)));
    out.push(format_alert_lines(status));
    if status.lacks_alert_source {
        out.push(message!("The hardware is not watched. To set that up: [pitlane init root@NODE --monitor]\n"));
    } else {
        out.push(format_watch_warnings(status));
    }
    if out.is_empty() { message!("No hardware faults.\n") } else { fit_to_terminal(&out) }
}

fn format_incomplete_alert_list_warning(why: &str) -> String {
    format!("Not all alerts are known: {}.\n", join_into_one_line(why))
}

pub(crate) fn format_firing_faults<'a>(faults: impl IntoIterator<Item = &'a Fault>) -> String {
    let firing = faults.into_iter().filter(|fault| fault.is_firing());
    firing.map(|fault| format!("{}.\n", fault.describe_failure())).collect()
}

/// Lists firing faults, alerts that map to no node, and the number of unreadable deliveries.
fn format_alert_lines(status: &ServiceStatus) -> Message {
    let mut out = Message::from(format_firing_faults(&status.faults));
    for alert in &status.unplaced {
        out.push(message!("{alert}.\n"));
    }
    if status.unplaced_more > 0 {
        out.push(message!("And {} alerts more like these.\n", status.unplaced_more));
    }
    match status.unreadable {
        Some(0) => {}
        Some(n) => {
            let what = if n == 1 { "1 delivery".to_owned() } else { format!("{n} deliveries") };
            out.push(message!("{what} of alerts could not be read; see `[pitlane alerts --unreadable]`.\n"));
        }
        None => out.push("Whether deliveries could not be read is not known: the store does not answer.\n"),
    }
    out
}

pub(crate) fn format_unreadable_deliveries(deliveries: &UnreadableDeliveries) -> String {
    let mut out = format!("{} kept, the newest first.\n", deliveries.count);
    for one in &deliveries.newest {
        let at = format_time_for_people(one.at);
        let size = one.size;
        out.push_str(&format!("\n{at}  {size} bytes: {}\n", one.why));
        for line in one.beginning.lines().take(UNREAD_LINES_MAX) {
            // Strip control characters: untrusted input must not control the terminal.
            let line: String = line.chars().filter(|c| !c.is_control()).take(UNREAD_WIDTH_MAX).collect();
            out.push_str(&format!("    {line}\n"));
        }
    }
    out
}

/// Describes how the active configuration differs from the files on disk.
pub(crate) fn format_active_config(config: &ActiveConfig, now: Time) -> String {
    let mut out = String::new();
    if let Some(refused) = &config.refused {
        out.push_str(&format!(
            "The configuration was reloaded {} and has errors; the one from {} ago stays in effect:\n",
            format_age(now, refused.at),
            Period::secs(age_at(now, config.since).as_secs())
        ));
        for mistake in &refused.mistakes {
            out.push_str(&format!("  {mistake}\n"));
        }
    }
    for line in &config.tickets_lack {
        out.push_str(&format!("{line}\n"));
    }
    if !config.needs_restart.is_empty() {
        out.push_str(&format!("Takes effect only after a restart: {}.\n", config.needs_restart.join(", ")));
    }
    out
}

pub(crate) fn format_reload_result(config: &ActiveConfig, now: Time) -> String {
    let good = config.refused.is_none();
    let notes: String = config.new_notes.iter().map(|note| format!("Note: {note}.\n")).collect();
    format!(
        "{}{}{notes}",
        if good { "The new configuration takes effect with the next poll.\n" } else { "" },
        format_active_config(config, now)
    )
}

pub(crate) fn format_cluster_list(clusters: &[ClusterSummary]) -> String {
    let mut rows = table_with_header(["cluster", "mode", "open cases", "state"]);
    for line in clusters {
        rows.add_row([
            line.name.to_string(),
            line.mode.to_string(),
            line.cases.to_string(),
            format_cell(Message::from_stored(&line.text)),
        ]);
    }
    render_table(rows)
}

/// One line for each case. On a terminal the last column is shortened to fit; `pitlane show` has all of it.
pub(crate) fn format_case_list(cases: &[CaseListEntry]) -> Message {
    if cases.is_empty() {
        return "No cases.\n".into();
    }
    let header = ["case", "node", "phase", "since", "what"];
    let row = |line: &CaseListEntry| {
        let age = format!("{} ago", round_down_for_lists(line.age));
        [line.id.to_string(), line.node.to_string(), line.phase_label(), age]
    };
    let cells: Vec<[String; 4]> = cases.iter().map(row).collect();
    let width_of = |column: usize| cells.iter().map(|row| row[column].len()).fold(header[column].len(), usize::max);
    let taken = (0..header.len() - 1).map(width_of).sum::<usize>() + header.len() * usize::from(COLUMN_GAP);
    let room = terminal_width().map_or(usize::MAX, |width| usize::from(width).saturating_sub(taken));
    let mut rows = table_with_header(header);
    for ([case, node, phase, since], line) in cells.into_iter().zip(cases) {
        rows.add_row([case, node, phase, since, shorten_between_words(&summarize_case(line), room).into()]);
    }
    // The warning has a line of its own, because the last column is cut to the terminal's width.
    let installing = cases.iter().filter(|line| line.updated_in_place && line.phase == PhaseName::HandedOver);
    installing.fold(render_table(rows), |text, line| format!("{text}{}.\n", warn_of_guests_on_node(&line.node))).into()
}

/// Drops the seconds from a minute on, and the minutes from a day on.
fn round_down_for_lists(age: Period) -> Period {
    let step = match age.0.as_secs() {
        0..60 => 1,
        60..86_400 => 60,
        _ => 3_600,
    };
    Period::secs(age.0.as_secs() / step * step)
}

/// What the case waits for or how it ended, and whether it has exceeded its time limit.
fn summarize_case(line: &CaseListEntry) -> Message {
    let is_overdue = line.time_box.is_some_and(|limit| limit.is_exceeded(time_after(line.since, line.age.0)));
    let facts = [Message::from(if is_overdue { "over its time limit" } else { "" }), line.text.clone()];
    render_message(facts.into_iter().filter(|fact| !fact.is_empty()).join_messages("; "))
}

/// Formats a time in this machine's zone: `2027-01-12 22:00 CET`.
pub(crate) fn format_time_for_people(at: Time) -> String {
    format_local_time(at, &TimeZone::system())
}

pub(crate) fn format_owed(debts_by_case: &[OwedView]) -> String {
    if debts_by_case.is_empty() {
        return "There are no changes to undo.\n".to_owned();
    }
    let mut out = String::new();
    for view in debts_by_case {
        let owner = match (view.test_copy, view.parked_guest) {
            _ if view.cluster_stop => "stop of the whole cluster".to_owned(),
            (Some(_), _) => format!("restore test, {}", view.node),
            (None, Some(guest)) => format!("recovery of guest {guest}, {}", view.node),
            (None, None) => format!("case {}, {}", view.case, view.node),
        };
        out.push_str(&format!("# {owner}\n"));
        for line in &view.shell {
            out.push_str(line);
            out.push('\n');
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use pitlane_model::rules::SiteFeatures;
    use serde_json::{Value, json};

    use super::*;

    /// The status of an idle service, with these further fields.
    fn status_with(fields: Value) -> ServiceStatus {
        let mut status = json!({
            "version": "1.0.0", "site": SiteFeatures::NONE,
            "now": "2026-01-01T12:00:00Z", "mode": "approve", "ready": true, "turns": true,
            "not_asked": {}, "unreadable": 0, "pace": "10s", "kill_file": false, "cases": [], "faults": [], "unplaced": [],
        });
        status.as_object_mut().expect("an object").extend(fields.as_object().cloned().expect("an object"));
        serde_json::from_value(status).expect("a status")
    }

    #[test]
    fn no_faults_are_reported_only_if_the_hardware_is_watched() {
        assert_eq!(format_alerts_report(&status_with(json!({}))), "No hardware faults.\n");
        let unwatched = format_alerts_report(&status_with(json!({"lacks_alert_source": true})));
        assert!(unwatched.starts_with("The hardware is not watched."), "{unwatched}");
    }

    #[test]
    fn the_status_names_the_kill_file_and_the_main_risk() {
        let status = status_with(json!({
            "kill_file": true, "kill_files": ["/run/pitlane/stop"],
            "red_cards": 6, "red_cause": {"kind": "no-good-backup", "guests": 6},
        }));
        let text = format_status(&status, "");
        assert!(text.contains("rm /run/pitlane/stop\n"), "{text}");
        assert!(text.contains("6 guests have no good backup: pitlane recovery\n"), "{text}");
    }

    #[test]
    fn a_service_has_stopped_polling_only_if_it_has_polled() {
        let starting = format_status(&status_with(json!({"turns": false})), "");
        assert!(starting.contains("no poll has ended yet") && !starting.contains("stopped"), "{starting}");
        let stalled = format_status(&status_with(json!({"turns": false, "turn_at": "2026-01-01T11:00:00Z"})), "");
        assert!(stalled.contains("stopped polling"), "{stalled}");
    }
}
