//! Formats the service's responses for people: numbers with units, times with their age, and refusals with a reason and
//! a remedy.

use jiff::tz::TimeZone;
use pitlane_model::api::recovery::explain_red_count;
use pitlane_model::api::rights::TokenRights;
use pitlane_model::api::views::{
    ActiveConfig, CaseListEntry, ClusterSummary, OwedView, ServiceStatus, UnreadableDeliveries, VerdictWithPlan,
};
use pitlane_model::case::PhaseName;
use pitlane_model::fault::Fault;
use pitlane_model::ids::GuestId;
use pitlane_model::local_time::format_local_time;
use pitlane_model::plan::Plan;
use pitlane_model::rounds::warn_of_guests_on_node;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::text::words::capitalize_first;
use pitlane_model::time::{Period, Time, age_at, time_after};
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict};

use super::node_state;
use super::screen::{COLUMN_GAP, fit_to_terminal, localize_times, render_table, table_with_header, terminal_width};
use super::wrapping::shorten_between_words;

/// The most characters shown of each line of an unreadable delivery.
const UNREAD_WIDTH_MAX: usize = 120;
/// The most lines shown of an unreadable delivery; enough to identify the sender.
const UNREAD_LINES_MAX: usize = 12;

pub(crate) fn format_age(now: Time, past_time: Time) -> String {
    format!("{} ago", Period::secs(age_at(now, past_time).as_secs()))
}

pub(crate) fn format_plan(assessment: &VerdictWithPlan) -> String {
    if let Some(disks) = &assessment.in_place {
        // The case is waiting to replace disks without a drain, so show that plan first. The plan for a full drain
        // follows as an alternative.
        return format!(
            "The node's case replaces disks while the node runs.\n{}\nTo drain the whole node instead (pitlane drain {}):\n{}",
            format_plan(disks),
            assessment.verdict.node,
            format_drain_plan(assessment)
        );
    }
    format_drain_plan(assessment)
}

/// Lists why the plan cannot begin. A plan is shown even when the verdict is no; without this list, a reader could
/// think that the node may leave.
pub(crate) fn format_plan_blockers(assessment: &VerdictWithPlan) -> String {
    let VerdictWithPlan { verdict, plan, .. } = assessment.in_place.as_deref().unwrap_or(assessment);
    if plan.is_none() || verdict.is_clear() {
        return String::new();
    }
    let reasons: String = verdict.blocking_reasons().iter().map(|reason| format!("- {reason}\n")).collect();
    format!("It cannot begin now (pitlane check {} says what helps):\n{reasons}", verdict.node)
}

fn format_drain_plan(assessment: &VerdictWithPlan) -> String {
    let Some(plan) = &assessment.plan else {
        let why: Vec<String> = assessment.verdict.blocking_reasons().iter().map(ToString::to_string).collect();
        return format!("There is no plan for {}: {}.\n", assessment.verdict.node, why.join("; "));
    };
    let mut out = format!("Plan {} for {}:\n", plan.approval_hash().short_form(), plan.node);
    out.push_str(&format_plan_effects(plan));
    if !plan.in_place.is_empty() {
        plan.warnings.iter().for_each(|warning| out.push_str(&format!("Warning: {warning}.\n")));
        return out;
    }
    if let Some(forecast) = &plan.forecast {
        out.push_str(&format!("Expected: {forecast}.\n"));
    }
    out.push_str(&format_work_window(&assessment.verdict));
    let mut rows = table_with_header(["guest", "name", "goes to", "how"]);
    for step in &plan.moves {
        rows.add_row([step.guest.to_string(), step.name.clone(), step.to.to_string(), plan.describe_move(step)]);
    }
    let name_of = |guest: &GuestId| {
        let affected = assessment.effect.as_ref().and_then(|effect| effect.guests.get(guest));
        affected.map(|affected| affected.name.clone()).unwrap_or_default()
    };
    for (guest, nodes) in &plan.ha {
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        rows.add_row([guest.to_string(), name_of(guest), nodes.join(" or "), "HA moves it".into()]);
    }
    for (guest, why) in &plan.stops {
        rows.add_row([guest.to_string(), name_of(guest), "nowhere".into(), format!("is shut down: {why}")]);
    }
    for (guest, why) in &plan.stays {
        rows.add_row([guest.to_string(), name_of(guest), "nowhere".into(), format!("stays: {why}")]);
    }
    out.push_str(&render_table(rows));
    for warning in &plan.warnings {
        out.push_str(&format!("{}: {warning}.\n", warning.label_in_plan()));
    }
    for guest in plan.stops.keys() {
        out.push_str(&format!(
            "If guest {guest} has \"Start at boot\" (onboot), it starts when {} boots, and the work order then says \
             stop. Turn that option off until the work is done.\n",
            plan.node
        ));
    }
    out
}

/// Says when the calendar allows the work to begin; empty if no calendar applies.
fn format_work_window(verdict: &Verdict) -> String {
    let window = verdict.checks.iter().find(|check| check.name == CheckName::Window);
    let told = window.filter(|check| check.answer != CheckAnswer::NotApplicable).map(|check| {
        let why: Vec<String> = check.reasons.iter().map(ToString::to_string).collect();
        if why.is_empty() { check.reading.clone() } else { why.join("; ") }
    });
    told.map_or_else(String::new, |told| format!("When: {told}.\n"))
}

fn format_plan_effects(plan: &Plan) -> String {
    let mut out = String::new();
    if plan.maintenance {
        out.push_str("- HA maintenance mode is turned on\n");
    }
    if let Some(host) = &plan.noout {
        out.push_str(&format!("- noout is set on {host}, so that Ceph does not rebalance\n"));
    }
    for osd in &plan.in_place {
        out.push_str(&format!("- OSD {osd} is replaced while the node runs; no guest moves\n"));
    }
    for disk in &plan.disks {
        out.push_str(&format!("- to be replaced: {disk}\n"));
    }
    out
}

pub(crate) fn format_status(status: &ServiceStatus) -> String {
    let now = status.now;
    let mut out = format!("pitlane {}, mode {}", status.version, status.mode);
    match status.turn_at {
        _ if status.led_by.is_some() && status.failing.is_some() => {
            out.push_str(", on standby; which instance manages this cluster is unknown");
        }
        _ if status.led_by.is_some() => {
            let holder = status.led_by.as_deref().unwrap_or_default();
            out.push_str(&format!(
                ". Instance {holder} manages this cluster. Requests are passed to it, and this is the stored state"
            ));
        }
        Some(at) => out.push_str(&format!(", last poll {}", format_age(now, at))),
        None => out.push_str(", no poll has ended yet"),
    }
    out.push_str(if status.turns { ".\n" } else { ". The service has stopped polling: nothing here is fresh.\n" });
    if let Some(why) = &status.failing {
        match status.led_by {
            Some(_) => out.push_str(&format!("What is shown may be old: {why}.\n")),
            None => out.push_str(&format!("The last poll failed: {why}.\n")),
        }
    }
    if let Some(why) = &status.blind {
        out.push_str(&format!("BLIND, the cluster cannot be read: {why}.\n"));
    }
    for (node, why) in &status.not_asked {
        out.push_str(&format!("{node} is not queried: {why}.\n"));
    }
    out.extend(status.token_warning.iter().map(|line| format!("TOKEN: {line}\n")));
    out.extend(status.pin_warnings.iter().map(|line| format!("CERTIFICATE: {line}.\n")));
    out.extend(status.token.iter().map(format_token_problems));
    if let Some(config) = &status.config {
        out.push_str(&format_active_config(config, now));
    }
    if let Some(pause) = &status.paused {
        let why =
            if pause.reason.is_empty() { String::new() } else { format!(": {}", join_into_one_line(&pause.reason)) };
        out.push_str(&format!(
            "Paused by {} {}{why}. To continue: pitlane resume\n",
            pause.by,
            format_age(now, pause.at)
        ));
    }
    if status.kill_file {
        out.push_str("The kill file exists: nothing new starts until it is removed.\n");
    }
    // The reason why the cluster cannot be seen was printed above. Skip messages about alerts that only repeat it.
    let told = |why: &&String| status.blind.as_ref().is_none_or(|blind| !why.contains(blind));
    status.alerts_unseen.iter().filter(told).for_each(|why| out.push_str(&format_incomplete_alert_list_warning(why)));
    out.push_str(&format_alert_lines(status));
    out.extend(status.restore_tests.iter().map(|test| format!("{test}.\n")));
    out.extend(status.round.iter().map(|line| format!("Rolling update {line}.\n")));
    out.extend(
        (status.red_cards > 0)
            .then(|| format!("Guests with a red recovery status: {}. See pitlane recovery\n", status.red_cards)),
    );
    out.extend(explain_red_count(&status.nodes).filter(|_| status.red_cards > 0).map(|why| format!("  {why}\n")));
    out.push_str(&format_case_list(&status.cases));
    fit_to_terminal(&(out + &node_state::format_node_lines(status)))
}

/// A line for each missing privilege, and one for all that the token has too many.
fn format_token_problems(rights: &TokenRights) -> String {
    let mut out: String = rights.describe_missing().map(|line| format!("{}.\n", capitalize_first(&line))).collect();
    if !rights.too_much.is_empty() {
        out.push_str("The Proxmox token has privileges that could delete data; see pitlane doctor\n");
    }
    out
}

/// Lists firing faults, and alerts that map to no node. Reports that all is well only if the data is fresh and
/// complete.
pub(crate) fn format_alerts_report(status: &ServiceStatus) -> String {
    if let Some(holder) = &status.led_by {
        return format!("Instance {holder} manages the cluster and evaluates its alerts; ask that instance.\n");
    }
    let mut out = String::new();
    if !status.turns || status.failing.is_some() {
        let why = status.failing.as_deref().unwrap_or("the service has stopped polling");
        out.push_str(&format!("What is shown may be old: {why}; see `pitlane status`.\n"));
    }
    status.alerts_unseen.iter().for_each(|why| out.push_str(&format_incomplete_alert_list_warning(why)));
    out.push_str(&format_alert_lines(status));
    if out.is_empty() { "Nothing fails, and every alert leads to a node.\n".to_owned() } else { fit_to_terminal(&out) }
}

fn format_incomplete_alert_list_warning(why: &str) -> String {
    format!("Not all alerts are known: {}.\n", join_into_one_line(why))
}

pub(crate) fn format_firing_faults<'a>(faults: impl IntoIterator<Item = &'a Fault>) -> String {
    let firing = faults.into_iter().filter(|fault| fault.is_firing());
    firing.map(|fault| format!("{}.\n", fault.describe_failure())).collect()
}

/// Lists firing faults, alerts that map to no node, and the number of unreadable deliveries.
fn format_alert_lines(status: &ServiceStatus) -> String {
    let mut out = format_firing_faults(&status.faults);
    for alert in &status.unplaced {
        out.push_str(&format!("{alert}.\n"));
    }
    if status.unplaced_more > 0 {
        out.push_str(&format!("And {} alerts more like these.\n", status.unplaced_more));
    }
    match status.unreadable {
        Some(0) => {}
        Some(n) => {
            let what = if n == 1 { "1 delivery".to_owned() } else { format!("{n} deliveries") };
            out.push_str(&format!("{what} of alerts could not be read; see `pitlane alerts --unreadable`.\n"));
        }
        None => out.push_str("Whether deliveries could not be read is not known: the store does not answer.\n"),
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
        rows.add_row([line.name.to_string(), line.mode.to_string(), line.cases.to_string(), line.text.clone()]);
    }
    render_table(rows)
}

/// One line for each case. On a terminal the last column is shortened to fit; `pitlane show` has all of it.
pub(crate) fn format_case_list(cases: &[CaseListEntry]) -> String {
    if cases.is_empty() {
        return "No cases.\n".to_owned();
    }
    let header = ["case", "node", "phase", "since", "what"];
    let row = |line: &CaseListEntry| {
        let age = format!("{} ago", round_down_for_lists(line.age));
        [line.id.to_string(), line.node.to_string(), line.phase_label(), age, summarize_case(line)]
    };
    let cells: Vec<[String; 5]> = cases.iter().map(row).collect();
    let width_of = |column: usize| cells.iter().map(|row| row[column].len()).fold(header[column].len(), usize::max);
    let taken = (0..header.len() - 1).map(width_of).sum::<usize>() + header.len() * usize::from(COLUMN_GAP);
    let room = terminal_width().map_or(usize::MAX, |width| usize::from(width).saturating_sub(taken));
    let mut rows = table_with_header(header);
    for [case, node, phase, since, what] in cells {
        rows.add_row([case, node, phase, since, shorten_between_words(&what, room)]);
    }
    // The warning has a line of its own, because the last column is cut to the terminal's width.
    let installing = cases.iter().filter(|line| line.updated_in_place && line.phase == PhaseName::HandedOver);
    installing.fold(render_table(rows), |text, line| format!("{text}{}.\n", warn_of_guests_on_node(&line.node)))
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
fn summarize_case(line: &CaseListEntry) -> String {
    let is_overdue = line.time_box.is_some_and(|limit| limit.is_exceeded(time_after(line.since, line.age.0)));
    let facts = [if is_overdue { "over its time limit" } else { "" }, &line.text];
    localize_times(&facts.into_iter().filter(|fact| !fact.is_empty()).collect::<Vec<_>>().join("; "))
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
            (Some(_), _) => "restore test".to_owned(),
            (None, Some(guest)) => format!("recovery of guest {guest}"),
            (None, None) => format!("case {}", view.case),
        };
        out.push_str(&format!("# {owner}, {}\n", view.node));
        for line in &view.shell {
            out.push_str(line);
            out.push('\n');
        }
    }
    out
}
