//! The hardware cards of a node's page: its parts by class, what is not watched, and the monitor's sources.

use maud::{Html, html};
use pitlane_model::api::hardware::{
    HardwareReport, NodeHardwareView, PartFinding, PartGroup, SourceState, WatchedPart, describe_part_health,
};
use pitlane_model::monitor::reading::{PartClass, PartCounter, PartHealth};
use pitlane_model::text::words::{capitalize_first, format_count, format_list};
use pitlane_model::time::Time;

use super::marks::StatusMark;
use super::{formatting, words};

/// The most characters shown of a text that a BMC or a disk supplies.
const TEXT_MAX: usize = 300;

fn health_mark(health: PartHealth) -> StatusMark {
    match health {
        PartHealth::Good => StatusMark::Good,
        PartHealth::Warning => StatusMark::Warning,
        PartHealth::Critical => StatusMark::Stop,
        PartHealth::Absent => StatusMark::NotStarted,
        PartHealth::Unknown => StatusMark::Unknown,
    }
}

fn part_mark_and_label(part: &WatchedPart) -> (StatusMark, &'static str) {
    if part.ignored && !part.is_bad() {
        (StatusMark::Idle, "ignored")
    } else if part.assumed_empty && !part.is_bad() {
        (StatusMark::Unknown, part.describe_health())
    } else {
        (health_mark(part.health), part.describe_health())
    }
}

fn describe_part_state(group: &PartGroup, part: &WatchedPart) -> &'static str {
    match part.health {
        PartHealth::Critical if group.class == Some(PartClass::System) => "is critical",
        PartHealth::Critical => "has failed",
        PartHealth::Warning => "has a warning",
        _ if part.ignored => "is ignored",
        PartHealth::Good => "is good",
        PartHealth::Absent if part.assumed_empty => "is assumed to be empty",
        PartHealth::Absent => "is empty",
        PartHealth::Unknown => "is unknown",
    }
}

/// What a banner says about the worst part of a node.
pub(super) struct WorstPart {
    /// Such as `Fan FAN1`.
    pub name: String,
    /// Such as `has failed`.
    pub state: &'static str,
    /// Since when, and how the other parts are.
    pub text: Html,
}

pub(super) fn describe_worst_part(report: &HardwareReport) -> Option<WorstPart> {
    let mut bad = report.nodes.first()?.bad_parts();
    let (group, worst) = bad.next()?;
    let others: Vec<String> = bad.map(|(group, part)| group.describe_part(part)).collect();
    let good = group.count_parts(PartHealth::Good);
    let text = html! {
        @if let Some(since) = worst.alert_since { "Its alert has fired since " (formatting::render_time_and_age(report.now, since)) ". " }
        @if good > 0 { (good) " of " (count_present_parts(group)) " " (group.title()) @if good == 1 { " is good. " } @else { " are good. " } }
        @if !others.is_empty() { "Also faulty: " (words::truncate_line(&format_list(others), TEXT_MAX)) ". " }
    };
    let name = words::to_sentence(&group.describe_part(worst), TEXT_MAX);
    Some(WorstPart { name, state: describe_part_state(group, worst), text })
}

/// The classes of parts that are not good stand open, worst first. The good ones share one fold.
pub(super) fn render_hardware_card(report: &HardwareReport) -> Html {
    let groups = report.nodes.first().map(|view| view.groups.as_slice()).unwrap_or_default();
    let (good, others): (Vec<&PartGroup>, Vec<&PartGroup>) =
        groups.iter().partition(|group| group.health == PartHealth::Good);
    let good_titles = capitalize_first(&format_list(good.iter().map(|group| group.title())));
    html! { section.card #hardware {
        @if let Some(text) = report.describe_other_leader() {
            h2 { "Hardware" } p { (StatusMark::Unknown.render_inline(&text)) }
        } @else if !groups.is_empty() {
            h2 { "Hardware" }
            @for group in &others { (render_group(group, report.now)) }
            @if !good.is_empty() { details.fold.parts.rule[!others.is_empty()] {
                summary { (StatusMark::Good.render_inline("Good:")) " " (good_titles) }
                @for group in &good { (render_group(group, report.now)) }
            } }
        }
    } }
}

fn render_group(group: &PartGroup, now: Time) -> Html {
    html! {
        div.head {
            h3 { (capitalize_first(group.title())) " " small { (count_good_parts(group)) } }
            small { (describe_sources(group, now)) }
        }
        (render_group_parts(group, now))
    }
}

fn count_present_parts(group: &PartGroup) -> usize {
    group.parts.len() - group.count_parts(PartHealth::Absent)
}

fn count_good_parts(group: &PartGroup) -> String {
    format!("{} of {} good", group.count_parts(PartHealth::Good), count_present_parts(group))
}

/// Names each source once, with the age of its oldest finding.
fn describe_sources(group: &PartGroup, now: Time) -> String {
    let mut findings: Vec<&PartFinding> = group.parts.iter().flat_map(|part| &part.findings).collect();
    findings.sort_by_key(|finding| (finding.source, finding.at));
    findings.dedup_by_key(|finding| finding.source);
    let sources: Vec<String> = findings.into_iter().map(|finding| describe_source_and_age(finding, now)).collect();
    format!("from {}", sources.join("; "))
}

fn describe_source_and_age(finding: &PartFinding, now: Time) -> String {
    let age = finding.at.map(|at| format!(", {}", formatting::format_time_ago(now, at))).unwrap_or_default();
    format!("{}{age}", finding.source.label())
}

/// Nodes have many fans, sensors and memory modules, so those that need no explanation are small.
fn is_shown_as_chip(group: &PartGroup, part: &WatchedPart) -> bool {
    let is_numerous = matches!(group.class, Some(PartClass::Fan | PartClass::Temperature | PartClass::Memory));
    is_numerous && !part.is_bad() && !part.ignored && part.findings.len() == 1
}

fn render_group_parts(group: &PartGroup, now: Time) -> Html {
    if group.class == Some(PartClass::Disk) {
        return render_disk_table(group, now);
    }
    let (chips, listed): (Vec<&WatchedPart>, Vec<&WatchedPart>) =
        group.parts.iter().partition(|part| is_shown_as_chip(group, part));
    html! {
        @if !listed.is_empty() { ul.list.why { @for part in listed {
            @let (mark, _) = part_mark_and_label(part);
            li class=(mark.css_class()) { (mark.render_icon()) div {
                b { (words::truncate_line(&part.name_with_place(), TEXT_MAX)) " " (describe_part_state(group, part)) }
                @for finding in &part.findings { p { (describe_finding(part, finding, now)) } }
                @if let Some(model) = &part.model { p { "Model " (words::truncate_line(model, 80)) } }
            } }
        } } }
        @if !chips.is_empty() { div.chips.even { @for part in chips {
            @let (mark, label) = part_mark_and_label(part);
            @let reading = part.findings.first().map(|finding| finding.text.as_str()).filter(|text| part.health == PartHealth::Good && !text.is_empty());
            span class={ "guest whole " (mark.css_class()) } { b { (words::truncate_line(&part.name, 40)) } small { (words::truncate_line(reading.unwrap_or(label), 40)) } }
        } } }
    }
}

/// A part's only finding needs no source, because its group's heading names it.
fn describe_finding(part: &WatchedPart, finding: &PartFinding, now: Time) -> String {
    let text = words::truncate_line(&finding.text, TEXT_MAX);
    if part.findings.len() == 1 && finding.counts && finding.health == part.health {
        return text;
    }
    let earlier = if finding.counts { "" } else { "last reading was " };
    let text = if text.is_empty() { text } else { format!(", {text}") };
    let age = finding.at.map(|at| format!(" ({})", formatting::format_time_ago(now, at))).unwrap_or_default();
    format!(
        "{}: {earlier}{}{text}{age}",
        capitalize_first(finding.source.label()),
        describe_part_health(finding.health)
    )
}

fn render_disk_table(group: &PartGroup, now: Time) -> Html {
    html! { table.stack.tight.fixed {
        thead { tr { @for title in ["Disk", "Used for", "Health", "Wear", "Reading"] { th scope="col" { (title) } } } }
        tbody { @for disk in &group.parts {
            @let (mark, label) = part_mark_and_label(disk);
            tr {
                th scope="row" { (words::truncate_line(&disk.name_with_place(), TEXT_MAX)) " "
                    @if let Some(model) = &disk.model { small { (words::truncate_line(model, 80)) } } }
                td { @if !disk.osds.is_empty() { "Ceph " (format_list(disk.osds.iter().map(|osd| format!("osd.{osd}")))) } }
                td.end { (mark.render_inline(&capitalize_first(label))) }
                @match disk.counters.get(&PartCounter::LifeLeftPercent) {
                    Some(left) => { td data-of="Wear" { (render_wear(100_u64.saturating_sub(*left), disk.is_bad())) } }
                    None => { td {} }
                }
                td { @for finding in &disk.findings { div { small { (describe_finding(disk, finding, now)) } } } }
            }
        } }
    } }
}

fn render_wear(percent: u64, is_disk_bad: bool) -> Html {
    html! {
        (percent) "\u{a0}%"
        svg.bar aria-hidden="true" { rect.you[is_disk_bad] x="0" width=(formatting::format_percent(percent, 100)) height="8" rx="2" {} }
    }
}

/// What is not watched, and the monitor's sources. Both are folded.
pub(super) fn render_coverage_card(report: &HardwareReport) -> Html {
    let Some(view) = report.nodes.first() else { return html! {} };
    html! { section.card {
        details.fold.parts #not-watched {
            summary { "Not watched" @if !view.not_watched.is_empty() { " " small { (format_count(view.not_watched.len(), "gap")) } } }
            p.dim { (report.senders.describe_cover()) }
            @for warning in &report.ignore_warnings { p { (warning) "." } }
            ul.list.why { @for gap in &view.not_watched {
                li.eye { (StatusMark::Unknown.render_icon()) div {
                    b { (words::to_sentence(&gap.what, TEXT_MAX)) }
                    p { (words::to_sentence(&gap.why, TEXT_MAX)) ". " (capitalize_first(&gap.remedy)) "." }
                } }
            } }
        }
        @if !view.sources.is_empty() { (render_sources(view, report.now)) }
    } }
}

fn render_sources(view: &NodeHardwareView, now: Time) -> Html {
    let unanswered = view.sources.iter().filter(|source| !source.is_completely_read()).count();
    html! { details.fold {
        summary { "Sources" @if unanswered > 0 { " " small { (format_count(unanswered, "source")) " unknown" } } }
        ul.list { @for source in &view.sources {
            @let mark = match source.state {
                SourceState::Current if !source.incomplete => StatusMark::Good,
                SourceState::Absent => StatusMark::NotStarted,
                SourceState::Current | SourceState::Pending | SourceState::Old | SourceState::Failed => StatusMark::Unknown,
            };
            li { (mark.render_inline(source.label())) " " small {
                @if source.state != SourceState::Current { (source.state.label()) } @else if source.incomplete { (source.describe_state()) ", " }
                @if source.state != SourceState::Absent {
                    @if let Some(at) = source.read_at { @if source.state != SourceState::Current { "; last read " } (formatting::format_time_ago(now, at)) }
                    ", every " (formatting::format_duration(source.every.0.as_secs()))
                }
            } }
        } }
    } }
}
