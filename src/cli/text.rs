//! Formats the service's responses for people: numbers with units, times with their age, and refusals with a reason and
//! a remedy.

use pitlane_model::api::views::{
    ActiveConfig, CaseListEntry, CaseView, ClusterSummary, OwedView, ServiceStatus, UnreadableDeliveries,
    VerdictWithPlan,
};
use pitlane_model::plan::Plan;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::{Period, Time, age_at, format_timestamp};
use pitlane_model::verdict::{CheckAnswer, CheckName, Verdict};

use super::node_state;
use super::screen::{render_table, table_with_header};

/// The most characters shown of each line of an unreadable delivery.
const UNREAD_WIDTH_MAX: usize = 120;
/// The most lines shown of an unreadable delivery; enough to identify the sender.
const UNREAD_LINES_MAX: usize = 12;

fn format_age(now: Time, past_time: Time) -> String {
    format!("{} ago", Period::secs(age_at(now, past_time).as_secs()))
}

pub(crate) fn format_plan(assessment: &VerdictWithPlan) -> String {
    if let Some(disks) = &assessment.in_place {
        // The case is waiting to replace disks without a drain, so show that plan first. The plan for a full drain
        // follows as an alternative.
        return format!(
            "The node's case serves disks in place.\n{}\nTo drain the whole node instead (pitlane drain {}):\n{}",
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
    for (guest, nodes) in &plan.ha {
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        rows.add_row([guest.to_string(), String::new(), nodes.join(" or "), "HA moves it".into()]);
    }
    for (guest, why) in &plan.stops {
        rows.add_row([guest.to_string(), String::new(), "nowhere".into(), format!("is shut down: {why}")]);
    }
    for (guest, why) in &plan.stays {
        rows.add_row([guest.to_string(), String::new(), "nowhere".into(), format!("stays: {why}")]);
    }
    out.push_str(&render_table(rows));
    for warning in &plan.warnings {
        out.push_str(&format!("Warning: {warning}.\n"));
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
        out.push_str("- HA maintenance is asked for\n");
    }
    if let Some(host) = &plan.noout {
        out.push_str(&format!("- noout is held on {host}\n"));
    }
    for osd in &plan.in_place {
        out.push_str(&format!("- OSD {osd} is served in place; no guest moves\n"));
    }
    out
}

pub(crate) fn format_status(status: &ServiceStatus) -> String {
    let now = status.now;
    let mut out = format!("pitlane {}, mode {}", status.version, status.mode);
    match status.turn_at {
        _ if status.led_by.is_some() && status.failing.is_some() => {
            out.push_str(", waits beside other instances; who looks after this cluster is not known");
        }
        _ if status.led_by.is_some() => {
            let holder = status.led_by.as_deref().unwrap_or_default();
            out.push_str(&format!(
                ". Instance {holder} looks after this cluster; what is asked here reaches it, and shown is what is stored"
            ));
        }
        Some(at) => out.push_str(&format!(", last turn {}", format_age(now, at))),
        None => out.push_str(", no turn has ended yet"),
    }
    out.push_str(if status.turns { ".\n" } else { ". The loop does not turn: nothing here is fresh.\n" });
    if let Some(why) = &status.failing {
        match status.led_by {
            Some(_) => out.push_str(&format!("What is shown may be old: {why}.\n")),
            None => out.push_str(&format!("The last turn failed: {why}.\n")),
        }
    }
    if let Some(why) = &status.blind {
        out.push_str(&format!("BLIND, the cluster cannot be read: {why}.\n"));
    }
    for (node, why) in &status.not_asked {
        out.push_str(&format!("{node} is not asked: {why}.\n"));
    }
    out.extend(status.pin_warnings.iter().map(|line| format!("CERTIFICATE: {line}.\n")));
    for line in status.token.iter().flat_map(|found| found.describe_problems()) {
        out.push_str(&format!("TOKEN: {line}.\n"));
    }
    if let Some(config) = &status.config {
        out.push_str(&format_active_config(config, now));
    }
    if let Some(pause) = &status.paused {
        let why =
            if pause.reason.is_empty() { String::new() } else { format!(": {}", join_into_one_line(&pause.reason)) };
        out.push_str(&format!(
            "Paused by {} {}{why}. `pitlane resume` goes on.\n",
            pause.by,
            format_age(now, pause.at)
        ));
    }
    if status.kill_file {
        out.push_str("The kill file is there: nothing new is begun until it is removed.\n");
    }
    // The reason why the cluster cannot be seen was printed above. Skip messages about alerts that only repeat it.
    let told = |why: &&String| status.blind.as_ref().is_none_or(|blind| !why.contains(blind));
    status.alerts_unseen.iter().filter(told).for_each(|why| out.push_str(&format_incomplete_alert_list_warning(why)));
    out.push_str(&format_alert_lines(status));
    out.extend(status.round.iter().map(|line| format!("Round {line}.\n")));
    out.push_str(&node_state::format_node_lines(status));
    out.extend((status.red_cards > 0).then(|| format!("Red cards: {}. See pitlane recovery\n", status.red_cards)));
    out.push_str(&format_case_list(&status.cases));
    out
}

/// Lists firing faults, and alerts that map to no node. Reports that all is well only if the data is fresh and
/// complete.
pub(crate) fn format_alerts_report(status: &ServiceStatus) -> String {
    if let Some(holder) = &status.led_by {
        return format!("Not judged here: instance {holder} looks after the cluster; ask it.\n");
    }
    let mut out = String::new();
    if !status.turns || status.failing.is_some() {
        let why = status.failing.as_deref().unwrap_or("the loop does not turn");
        out.push_str(&format!("What is shown may be old: {why}; see `pitlane status`.\n"));
    }
    status.alerts_unseen.iter().for_each(|why| out.push_str(&format_incomplete_alert_list_warning(why)));
    out.push_str(&format_alert_lines(status));
    if out.is_empty() { "Nothing fails, and every alert leads to a node.\n".to_owned() } else { out }
}

fn format_incomplete_alert_list_warning(why: &str) -> String {
    format!("Not all alerts are known: {}.\n", join_into_one_line(why))
}

/// Lists firing faults, alerts that map to no node, and the number of unreadable deliveries.
fn format_alert_lines(status: &ServiceStatus) -> String {
    let mut out = String::new();
    for fault in status.faults.iter().filter(|fault| fault.is_firing()) {
        out.push_str(&format!("Fails: {}.\n", fault.key));
    }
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
        let (at, size) = (format_timestamp(one.at), one.size);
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
            "The configuration was read again {} and is wrong; the one of {} ago counts:\n",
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
        out.push_str(&format!("Counts only after a restart: {}.\n", config.needs_restart.join(", ")));
    }
    out
}

pub(crate) fn format_reload_result(config: &ActiveConfig, now: Time) -> String {
    let good = config.refused.is_none();
    format!(
        "{}{}",
        if good { "The new configuration counts from the next turn on.\n" } else { "" },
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

pub(crate) fn format_case_list(cases: &[CaseListEntry]) -> String {
    if cases.is_empty() {
        return "No cases.\n".to_owned();
    }
    let mut rows = table_with_header(["case", "node", "phase", "since", "what"]);
    for line in cases {
        rows.add_row([
            line.id.to_string(),
            line.node.to_string(),
            line.phase.to_string(),
            format!("{} ago", line.age),
            summarize_case(line),
        ]);
    }
    render_table(rows)
}

/// What the case waits for or how it ended, with the duration of its drain and the time allowed for the whole
/// maintenance.
fn summarize_case(line: &CaseListEntry) -> String {
    let mut lines = vec![line.text.clone()];
    lines.extend(line.took.map(|took| format!("drain {took}")));
    lines.extend(line.time_box.map(|time_box| format!("time box {time_box}")));
    lines.retain(|line| !line.is_empty());
    lines.join("; ")
}

pub(crate) fn format_case(view: &CaseView) -> String {
    let (case, now) = (&view.case, view.now);
    let mut out =
        format!("Case {} of {}: {}, {}\n", case.id, case.node, case.phase.name(), format_age(now, case.phase.since()));
    if let Some(wait) = &case.wait {
        out.push_str(&format!("Waits: {}.\n", join_into_one_line(&wait.to_string())));
        // A remedy that says to do nothing would contradict the need that follows.
        if wait.has_advice() || !view.situation.as_ref().is_some_and(|situation| situation.needs_operator()) {
            out.push_str(&format!("       {}\n", wait.remedy_for_case(case.id)));
        }
    }
    out.push_str(&node_state::format_case_situation(view));
    if let Some(took) = &case.took {
        out.push_str(&format!("Drain: {took}.\n"));
    }
    if let Some(time_box) = &view.time_box {
        let over = if time_box.is_exceeded(now) {
            " OVERRUN."
        } else if time_box.is_past_safe_abort(now) {
            " The latest safe abort is past."
        } else {
            ""
        };
        out.push_str(&format!("Time box: {time_box}.{over}\n"));
    }
    match &view.safe_to_pull {
        Some(Ok(at)) => out.push_str(&format!("The disk may be taken out, judged {}.\n", format_age(now, *at))),
        Some(Err(why)) => out.push_str(&format!("Do not take the disk out: {why}.\n")),
        None => {}
    }
    match &view.safe_to_power_off {
        Ok(at) => out.push_str(&format!("Safe to power off, judged {}.\n", format_age(now, *at))),
        Err(_) if node_state::is_offline_with_guests_down(view) => {}
        Err(why) if case.is_holding_node() => out.push_str(&format!("Do not power it off: {why}.\n")),
        Err(_) => {}
    }
    if let Some(hold) = case.conversation.hold().filter(|hold| case.is_open() && case.wait.as_ref() != Some(hold)) {
        out.push_str(&format!("Also waits: {hold}.\n       {}\n", hold.remedy_for_case(case.id)));
    }
    if let Some(link) = &view.sheet_link {
        out.push_str(&format!("Job sheet: {link}\n"));
    }
    out.push('\n');
    for line in &view.story {
        out.push_str(&format!("{}  {}\n", format_time_for_people(line.at), line.text));
    }
    out
}

/// Formats a time to the second: `2026-01-01 12:00:00Z`.
pub(crate) fn format_time_for_people(at: Time) -> String {
    at.strftime("%Y-%m-%d %H:%M:%SZ").to_string()
}

pub(crate) fn format_owed(debts_by_case: &[OwedView]) -> String {
    if debts_by_case.is_empty() {
        return "Nothing is owed: nothing is held, no guest is away.\n".to_owned();
    }
    let mut out = String::new();
    for view in debts_by_case {
        out.push_str(&format!("# case {}, {}\n", view.case, view.node));
        for line in &view.shell {
            out.push_str(line);
            out.push('\n');
        }
    }
    out
}
