//! Draws the phases of a case as a racing pit lane, with one station for each of six phases. The lane's line dips at
//! the phases in which the node is out of service.

use maud::{Html, html};
use pitlane_model::case::{Case, PhaseName, Worker};
use pitlane_model::node_state::NodeSituation;
use pitlane_model::text::words::format_count;
use pitlane_model::time::Time;

use super::marks::StatusMark;
use super::{failed_node, formatting, planned_work, words};

/// The most cases listed at one station; the rest are counted.
const CASES_PER_STATION_MAX: usize = 3;

struct LaneStation {
    name: &'static str,
    phases: &'static [PhaseName],
    /// The description that is shown while no case is at this station.
    about: &'static str,
    /// The CSS class for the height of the line: `high`, `mid` or `low`.
    height: &'static str,
    line: &'static str,
}

const HIGH: &str = r#"<path class="h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="v" d="M15 0v100" vector-effect="non-scaling-stroke"/>"#;
const LOW: &str = r#"<path class="track h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="h" d="M0 90h100" vector-effect="non-scaling-stroke"/><path class="v" d="M85 0v100" vector-effect="non-scaling-stroke"/>"#;
const DOWN: &str = r#"<path class="track h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="h" d="M0 10C50 10 50 90 100 90" vector-effect="non-scaling-stroke"/><path class="v" d="M15 0C15 50 85 50 85 100" vector-effect="non-scaling-stroke"/>"#;
const UP: &str = r#"<path class="track h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="h" d="M0 90C50 90 50 10 100 10" vector-effect="non-scaling-stroke"/><path class="v" d="M85 0C85 50 15 50 15 100" vector-effect="non-scaling-stroke"/>"#;

const STATIONS: [LaneStation; 6] = [
    LaneStation {
        name: "Confirming",
        phases: &[PhaseName::Confirming],
        about: "Is the fault real?",
        height: "high",
        line: HIGH,
    },
    LaneStation {
        name: "Preparing",
        phases: &[PhaseName::Preparing],
        about: "Preflight checks",
        height: "high",
        line: HIGH,
    },
    LaneStation {
        name: "Draining",
        phases: &[PhaseName::Draining],
        about: "Guests move away",
        height: "mid",
        line: DOWN,
    },
    LaneStation {
        name: "Handed over",
        phases: &[PhaseName::HandedOver],
        about: "The server may be off",
        height: "low",
        line: LOW,
    },
    LaneStation { name: "Verifying", phases: &[PhaseName::Proving], about: "Health checks", height: "low", line: LOW },
    LaneStation {
        name: "Returning",
        phases: &[PhaseName::GivingBack],
        about: "Guests move back",
        height: "mid",
        line: UP,
    },
];

/// The name of a phase in the console.
pub(crate) fn phase_label(phase: PhaseName) -> &'static str {
    match phase {
        PhaseName::Stranded => "Failed",
        PhaseName::Closed => "Closed",
        _ => STATIONS.iter().find(|station| station.phases.contains(&phase)).map_or("", |station| station.name),
    }
}

/// The name of a phase for this case. In a round, the helper does the work instead of a technician.
pub(crate) fn case_phase_label(case: &Case, phase: PhaseName) -> &'static str {
    match case.worker() {
        _ if phase == PhaseName::HandedOver && case.is_updated_in_place() => "Updating",
        Worker::Helper(_) if phase == PhaseName::HandedOver && case.owed.work_order.is_none() => "Updating",
        Worker::Helper(_) | Worker::Technician => phase_label(phase),
    }
}

/// The status mark of an open case in the lane and in lists.
pub(crate) fn situation_mark(situation: &NodeSituation, phase: PhaseName) -> StatusMark {
    match phase {
        _ if situation.failure.is_some() => StatusMark::Stop,
        _ if situation.needs_operator() => StatusMark::ActionNeeded,
        PhaseName::Confirming | PhaseName::Preparing => StatusMark::Idle,
        _ => StatusMark::Working,
    }
}

/// Whether the case stands at a station. A failed node is not being drained: it has a strip of its own, and joins the
/// lane when it is handed over.
pub(crate) fn is_at_a_station(case: &Case, situation: &NodeSituation) -> bool {
    situation.failure.is_none()
        || matches!(case.phase.name(), PhaseName::HandedOver | PhaseName::Proving | PhaseName::GivingBack)
}

/// Whether the case stands at a station beyond "Preparing".
pub(crate) fn is_past_preparing(case: &Case) -> bool {
    STATIONS.iter().skip(2).any(|station| station.phases.contains(&case.phase.name()))
}

/// Renders a strip for each failed node, and the lane with every other open case at its station.
pub(crate) fn render_pit_lane(base_path: &str, open_cases: &[Case], situations: &[NodeSituation], now: Time) -> Html {
    let situation_of = |case: &Case| situations.iter().find(|situation| situation.case == Some(case.id));
    let in_lane: Vec<(&Case, &NodeSituation)> = open_cases
        .iter()
        .filter_map(|case| Some((case, situation_of(case)?)))
        .filter(|(case, one)| is_at_a_station(case, one))
        .collect();
    let has_strip = |situation: &&NodeSituation| {
        let has_joined = in_lane.iter().any(|(case, _)| case.node == situation.node);
        situation.failure.as_ref().is_some_and(|failure| !(has_joined && failure.only_repair_remains()))
    };
    let failed: Vec<&NodeSituation> = situations.iter().filter(has_strip).collect();

    html! {
        @if !failed.is_empty() { div.head { h2 { "Failed" } } }
        @for situation in &failed { (failed_node::render_failure_strip(base_path, situation, now)) }
        @if failed.is_empty() || !in_lane.is_empty() {
            div.head { h2 { "In maintenance" } @if !in_lane.is_empty() { small { (format_count(in_lane.len(), "open case")) } } }
            ol.lane { @for station in &STATIONS { (render_station(base_path, station, &in_lane, now)) } }
        }
    }
}

fn render_station(base_path: &str, station: &LaneStation, in_lane: &[(&Case, &NodeSituation)], now: Time) -> Html {
    let here: Vec<(&Case, &NodeSituation)> =
        in_lane.iter().copied().filter(|(case, _)| station.phases.contains(&case.phase.name())).collect();
    html! {
        li class={ (station.height) @if here.is_empty() { " none" } @else { " on" } } {
            svg.seg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" { (Html::from_already_escaped_const(station.line)) }
            h3 { (here.first().map_or(station.name, |(case, _)| case_phase_label(case, station.phases[0]))) }
            @if here.is_empty() { div { p.dim { (station.about) } } }
            @else {
                span.cars {
                    @for (case, situation) in here.iter().take(CASES_PER_STATION_MAX) {
                        a class={ "car " (situation_mark(situation, case.phase.name()).css_class()) } href={ (base_path) "/cases/" (case.id) } { (case.node) }
                    }
                    @if here.len() > CASES_PER_STATION_MAX { a.car.idle href={ (base_path) "/cases" } { "+" (here.len() - CASES_PER_STATION_MAX) } }
                }
                div { @for (case, situation) in here.iter().take(CASES_PER_STATION_MAX) { p {
                    (words::to_sentence(&words::describe_case_reason(case), 60)) br;
                    @match case.schedule.pending_date() {
                        Some(date) => { b { "For " (planned_work::format_day(date.begins)) } }
                        None => { small { "since " (formatting::render_time_and_age(now, case.phase.since())) } }
                    }
                    @if case.is_updated_in_place() { br; "In place: it stays in service" }
                    @if let Some(need) = situation.customer_need() { br; (need) }
                } } }
            }
        }
    }
}
