//! The node tiles on the overview.

use maud::{Html, html};
use pitlane_model::api::views::{LastFault, LastVerdict, NodeLoad, NodeSummary, VerdictOutcome};
use pitlane_model::assessment::{ClusterAssessment, ConcernKind};
use pitlane_model::case::PhaseName;
use pitlane_model::node_state::{FailureCause, NodeCondition, NodeFailure};
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;

use super::hardware_watch::HardwareState;
use super::marks::StatusMark;
use super::words::{to_sentence, truncate_line};
use super::{failed_node, formatting, paused};

/// The tiles are wide if the cluster has at most this many nodes.
const WIDE_TILES_MAX: usize = 5;
/// A tile draws one square for each guest of its node, up to this many.
const PIPS_MAX: usize = 24;
/// The most characters that a tile shows of the reason why its node may not leave.
const REASON_CHARS_MAX: usize = 60;
pub(super) const FAULT_CHARS_MAX: usize = 120;

/// Whether what the last turn read of the cluster can be shown as its present state.
pub(crate) fn is_cluster_seen(assessment: &ClusterAssessment) -> bool {
    !assessment.concerns.iter().any(|concern| is_blindness(concern.kind))
}

pub(crate) fn is_blindness(kind: ConcernKind) -> bool {
    matches!(kind, ConcernKind::LostQuorum | ConcernKind::Unreadable | ConcernKind::Stalled)
}

pub(crate) fn find_firing_fault(node_summary: &NodeSummary) -> Option<&LastFault> {
    node_summary.last_fault.as_ref().filter(|fault| fault.fires)
}

/// `is_seen` is the result of [`is_cluster_seen`].
pub(crate) fn node_state_mark_and_label(node_summary: &NodeSummary, is_seen: bool) -> (StatusMark, &'static str) {
    let situation = &node_summary.situation;
    match situation.condition {
        _ if situation.is_missing_from_quorum() == Some(true) => (StatusMark::Stop, "Missing"),
        _ if situation.is_missing_from_quorum() == Some(false) => (StatusMark::ActionNeeded, "No quorum"),
        NodeCondition::Failed => {
            (StatusMark::Stop, situation.failure.as_ref().map_or("Failed", failed_node::failure_label))
        }
        _ if situation.needs_operator() => (StatusMark::ActionNeeded, "Needs you"),
        NodeCondition::InService | NodeCondition::Waits | NodeCondition::Watched if !is_seen => {
            (StatusMark::Unknown, "Unknown")
        }
        NodeCondition::InService if find_firing_fault(node_summary).is_some() => (StatusMark::Warning, "Alert fires"),
        NodeCondition::InService if node_summary.situation.out_cause.is_some() => {
            (StatusMark::Warning, "Counts as out")
        }
        NodeCondition::InService => (StatusMark::Good, "In service"),
        NodeCondition::Out => {
            (StatusMark::Working, choose_text_by_case_phase(node_summary, "Draining", "Returning", "In maintenance"))
        }
        NodeCondition::ClusterStopped => (StatusMark::Idle, "Cluster stop"),
        NodeCondition::DiskChange => (StatusMark::Working, "Disk replacement"),
        NodeCondition::PartChange => (StatusMark::Working, "Part replacement"),
        NodeCondition::NotSeen => (StatusMark::Unknown, "Unknown"),
        NodeCondition::Waits => (StatusMark::Idle, "Waiting"),
        NodeCondition::Watched => (StatusMark::Warning, "Confirming"),
    }
}

/// Returns one of the three texts, depending on whether the node's case is draining, giving back, or in another phase.
fn choose_text_by_case_phase(
    node_summary: &NodeSummary,
    draining_text: &'static str,
    giving_back_text: &'static str,
    other_text: &'static str,
) -> &'static str {
    match node_summary.phase {
        Some(PhaseName::Draining) => draining_text,
        Some(PhaseName::GivingBack) => giving_back_text,
        _ => other_text,
    }
}

/// While pitlane is paused, no tile says that its node may leave, whatever the verdict.
pub(crate) fn render_node_tiles(
    base_path: &str,
    nodes: &[NodeSummary],
    assessment: &ClusterAssessment,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Html {
    let is_seen = is_cluster_seen(assessment);
    html! { @if !nodes.is_empty() {
        ul class={ "tiles" @if nodes.len() <= WIDE_TILES_MAX { " by5" } } #nodes {
            @for node_summary in order_nodes(nodes) {
                @if node_summary.situation.is_missing_from_quorum().is_some() { (render_tile_without_quorum(base_path, node_summary, assessment)) }
                @else { (render_node_tile(base_path, node_summary, is_seen, snapshot, now)) }
            }
        }
    } }
}

/// Sorts by name, with `pve9` before `pve10`. Nodes that are missing from the quorum come first.
pub(crate) fn order_nodes(nodes: &[NodeSummary]) -> Vec<&NodeSummary> {
    let mut ordered: Vec<&NodeSummary> = nodes.iter().collect();
    ordered.sort_by_cached_key(|&node_summary| {
        let name = node_summary.name.as_str();
        let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
        (node_summary.situation.is_missing_from_quorum() != Some(true), stem, name.len(), name)
    });
    ordered
}

/// A member without quorum reports old readings, so the tile has none.
fn render_tile_without_quorum(base_path: &str, node_summary: &NodeSummary, assessment: &ClusterAssessment) -> Html {
    let (mark, word) = node_state_mark_and_label(node_summary, false);
    let missing = assessment.lost_quorum.as_ref().and_then(|lost| lost.find_missing(&node_summary.name));
    let guests = missing.map(|missing| missing.guests.len());
    let guests = guests.or(node_summary.load.map(|load| load.guests - load.stopped));
    html! { li class={ "card tile " (mark.css_class()) } {
        div.head { h3 { a href={ (base_path) "/nodes/" (node_summary.name) } { (node_summary.name) } } (mark.render_tag(word)) }
        @if let Some(guests) = guests { small { "was " (format_count(guests, "guest")) } }
    } }
}

fn render_node_tile(
    base_path: &str,
    node_summary: &NodeSummary,
    is_seen: bool,
    snapshot: &TurnSnapshot,
    now: Time,
) -> Html {
    let paused = paused::is_paused(snapshot);
    let hardware = HardwareState::of_node(node_summary, snapshot).filter(|_| is_seen);
    let is_hardware_good = hardware.as_ref().is_none_or(|hardware| hardware.mark == StatusMark::Good);
    let (mark, word) = node_state_mark_and_label(node_summary, is_seen);
    let situation = &node_summary.situation;
    let failure = node_summary.situation.failure.as_ref();
    let was = if is_seen && situation.condition != NodeCondition::NotSeen { "" } else { "was " };
    html! {
        li class={ "card tile " (mark.css_class()) } {
            div.head { h3 { a href={ (base_path) "/nodes/" (node_summary.name) } { (node_summary.name) } }
                @if failure.is_some() { span.tag.no.down { (mark.render_icon()) (word) } } @else { (mark.render_tag(word)) } }
            @if let Some(failure) = failure { (render_failure_readings(failure, now)) }
            @else if let Some(load) = &node_summary.load {
                div { (render_stacked_bar(&[(load.memory_used, "")], load.memory)) small { (was) (formatting::format_memory_usage(load.memory_used, load.memory)) " memory" } }
                div { (render_guest_squares(load.guests, load.stopped)) small { (was) (describe_guest_count(load)) } }
            }
            dl.facts.always[!is_hardware_good] {
                @if let Some(hardware) = &hardware { (hardware.render_row()) }
                @if let Some(osds) = node_summary.osds { dt { "Ceph" } dd { (osds.up) " of " (osds.all) " disks up" } }
                dt { "Last fault" }
                dd { @match (&node_summary.last_fault, failure) {
                    (Some(fault), _) if fault.fires => { (to_sentence(&fault.what, FAULT_CHARS_MAX)) ", now" }
                    (_, Some(failure)) => { (word) ", " (formatting::format_time_ago(now, failure.since)) }
                    (Some(fault), None) => { (to_sentence(&fault.what, FAULT_CHARS_MAX)) ", " (formatting::format_time_ago(now, fault.at)) }
                    (None, None) => "No failed part in 7 days",
                } }
            }
            p.may { @match failure {
                Some(failure) => { small { "Next step" } " " span { (failed_node::render_next_step_link(base_path, situation, failure)) } }
                None if !is_seen => { small { "Can it be drained now?" } " " span { (StatusMark::Unknown.render_inline("Unknown")) } }
                None => { small { "Can it be drained now?" } " " span { (render_whether_node_may_leave(base_path, node_summary, paused, now)) } }
            } }
        }
    }
}

/// Takes the place of the memory and the guests, because Proxmox goes on listing the values from before the failure.
fn render_failure_readings(failure: &NodeFailure, now: Time) -> Html {
    let what = if failure.cause == FailureCause::Offline { "no answer since " } else { "since " };
    html! {
        div { (render_stacked_bar(&[], 0)) small { (what) (formatting::render_time(now, failure.since)) } }
        @if failure.guests_down > 0 {
            div { (render_guest_squares(failure.guests_down, failure.guests_down)) small.say { (format_count(failure.guests_down, "guest")) " down" } }
        }
    }
}

fn render_whether_node_may_leave(base_path: &str, node_summary: &NodeSummary, paused: bool, now: Time) -> Html {
    if node_summary.situation.condition == NodeCondition::ClusterStopped {
        return StatusMark::Idle.render_inline("Not now");
    }
    if node_summary.out {
        let has_running_guests = node_summary.load.as_ref().is_some_and(|load| load.guests > load.stopped);
        return StatusMark::Working.render_inline(choose_text_by_case_phase(
            node_summary,
            "Being drained",
            "Returning",
            if has_running_guests { "Out of service, but not empty" } else { "Drained" },
        ));
    }
    if matches!(node_summary.situation.condition, NodeCondition::DiskChange | NodeCondition::PartChange) {
        return StatusMark::Working.render_inline("Stays in service");
    }
    if node_summary.situation.condition == NodeCondition::NotSeen {
        return StatusMark::Unknown.render_inline("Unknown");
    }
    if paused {
        return html! { (StatusMark::Idle.render_inline("Not now")) " " small { "paused" } };
    }
    let Some(LastVerdict { at, answer, why }) = &node_summary.verdict else {
        return html! { a href={ (base_path) "/nodes/" (node_summary.name) } { "Ask" } };
    };
    let (mark, word) = self::verdict_mark_and_label(*answer);
    html! { (mark.render_inline(word)) " " small { @if matches!(answer, VerdictOutcome::No | VerdictOutcome::NotNow) { (truncate_line(why, REASON_CHARS_MAX)) } @else { (formatting::format_time_ago(now, *at)) } } }
}

pub(crate) fn verdict_mark_and_label(answer: VerdictOutcome) -> (StatusMark, &'static str) {
    match answer {
        VerdictOutcome::Yes => (StatusMark::Good, "Yes"),
        VerdictOutcome::No => (StatusMark::Stop, "No"),
        VerdictOutcome::NotNow => (StatusMark::Idle, "Not now"),
        VerdictOutcome::Unseen => (StatusMark::Unknown, "Unknown"),
    }
}

pub(crate) fn describe_guest_count(load: &NodeLoad) -> String {
    match load.stopped {
        0 => format_count(load.guests, "guest"),
        off => format!("{}, {off} off", format_count(load.guests, "guest")),
    }
}

/// Returns where each segment starts if segments of these lengths are laid end to end.
pub(crate) fn segment_start_offsets(lengths: impl Iterator<Item = u64>) -> impl Iterator<Item = u64> {
    lengths.scan(0, |sum, length| {
        let start = *sum;
        *sum += length;
        Some(start)
    })
}

/// Renders a stacked bar. Each part is a size and a CSS class.
pub(crate) fn render_stacked_bar(sizes_and_css_classes: &[(u64, &str)], total_size: u64) -> Html {
    let starts = segment_start_offsets(sizes_and_css_classes.iter().map(|(part, _)| *part));
    html! {
        svg.bar aria-hidden="true" {
            @for ((part, class), start) in sizes_and_css_classes.iter().zip(starts) {
                rect x=(formatting::format_percent(start, total_size)) width=(formatting::format_percent(*part, total_size)) height="8" rx="2" class=[(!class.is_empty()).then_some(class)] {}
            }
        }
    }
}

fn render_guest_squares(guests: usize, stopped: usize) -> Html {
    let running = guests - stopped;
    html! {
        svg.pips aria-hidden="true" {
            @for n in 0..guests.min(PIPS_MAX) {
                rect x=(1 + 15 * n) y="1" width="10" height="10" rx="3" class=[(n >= running).then_some("off")] {}
            }
        }
    }
}
