//! The way of a case, as six stations: three of them are off the track.

use maud::{Markup, PreEscaped, html};
use pitlane_model::case::{Case, PhaseName};
use pitlane_model::time::Time;

use super::marks::Mark;
use super::{when, words};

/// More cases than these at one station are counted.
const CARS_MAX: usize = 3;

struct Station {
    name: &'static str,
    phases: &'static [PhaseName],
    /// What happens there, where nobody is.
    about: &'static str,
    /// Where the line runs: `high`, `mid`, `low`.
    height: &'static str,
    line: &'static str,
}

const HIGH: &str = r#"<path class="h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="v" d="M15 0v100" vector-effect="non-scaling-stroke"/>"#;
const LOW: &str = r#"<path class="track h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="h" d="M0 90h100" vector-effect="non-scaling-stroke"/><path class="v" d="M85 0v100" vector-effect="non-scaling-stroke"/>"#;
const DOWN: &str = r#"<path class="track h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="h" d="M0 10C50 10 50 90 100 90" vector-effect="non-scaling-stroke"/><path class="v" d="M15 0C15 50 85 50 85 100" vector-effect="non-scaling-stroke"/>"#;
const UP: &str = r#"<path class="track h" d="M0 10h100" vector-effect="non-scaling-stroke"/><path class="h" d="M0 90C50 90 50 10 100 10" vector-effect="non-scaling-stroke"/><path class="v" d="M85 0C85 50 15 50 15 100" vector-effect="non-scaling-stroke"/>"#;

const STATIONS: [Station; 6] = [
    Station {
        name: "Confirming",
        phases: &[PhaseName::Confirming],
        about: "Is it true?",
        height: "high",
        line: HIGH,
    },
    Station {
        name: "Preparing",
        phases: &[PhaseName::Preparing],
        about: "May it leave?",
        height: "high",
        line: HIGH,
    },
    Station {
        name: "Draining",
        phases: &[PhaseName::Draining, PhaseName::Stranded],
        about: "Guests move away",
        height: "mid",
        line: DOWN,
    },
    Station {
        name: "With the technician",
        phases: &[PhaseName::HandedOver],
        about: "The machine may be off",
        height: "low",
        line: LOW,
    },
    Station {
        name: "Proving",
        phases: &[PhaseName::Proving],
        about: "Does it stay good?",
        height: "low",
        line: LOW,
    },
    Station {
        name: "Giving back",
        phases: &[PhaseName::GivingBack],
        about: "Guests come home",
        height: "mid",
        line: UP,
    },
];

/// What people call the phase.
pub fn station(phase: PhaseName) -> &'static str {
    match phase {
        PhaseName::Stranded => "Stranded",
        PhaseName::Closed => "Closed",
        _ => {
            STATIONS.iter().find(|station| station.phases.contains(&phase)).map_or("", |station| station.name)
        }
    }
}

/// The same for one case: in a round no technician comes.
pub fn station_of(case: &Case, phase: PhaseName) -> &'static str {
    let by_helper = phase == PhaseName::HandedOver && case.work.is_some() && case.owed.work_order.is_none();
    if by_helper { "At work" } else { station(phase) }
}

/// How its car is marked.
pub fn mark(case: &Case) -> Mark {
    match case.phase.name() {
        PhaseName::Stranded => Mark::Stop,
        _ if case.needs_a_person() => Mark::Person,
        PhaseName::Confirming | PhaseName::Preparing => Mark::Quiet,
        _ => Mark::Work,
    }
}

/// The whole lane, with every open case at its station.
pub fn lane(base: &str, cases: &[Case], now: Time) -> Markup {
    html! {
        ol.lane {
            @for station in &STATIONS {
                @let here: Vec<&Case> = cases.iter().filter(|case| station.phases.contains(&case.phase.name())).collect();
                li class={ (station.height) @if here.is_empty() { " none" } @else { " on" } } {
                    svg.seg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true" { (PreEscaped(station.line)) }
                    h3 { (here.first().map_or(station.name, |case| station_of(case, station.phases[0]))) }
                    @if here.is_empty() { div { p.dim { (station.about) } } }
                    @else {
                        span.cars {
                            @for case in here.iter().take(CARS_MAX) {
                                a class={ "car " (mark(case).class()) } href={ (base) "/cases/" (case.id) } { (case.node) }
                            }
                            @if here.len() > CARS_MAX { a.car.idle href={ (base) "/cases" } { "+" (here.len() - CARS_MAX) } }
                        }
                        div {
                            @for case in here.iter().take(CARS_MAX) {
                                p { (words::sentence(&words::subject(case), 60)) br; small { "since " (when::since(now, case.phase.since())) } }
                            }
                        }
                    }
                }
            }
        }
    }
}
