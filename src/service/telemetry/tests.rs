use pitlane_model::case::{Case, Handover, Origin, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::observed::HelperView;
use pitlane_model::owed::{Debt, Owed};
use pitlane_model::seen::Seen;
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;

use super::*;

/// A turn at noon, with a node out.
fn noon(wait: Wait) -> Shown {
    let noon: Time = "2026-01-01T12:00:00Z".parse().expect("a valid instant");
    let debt = Debt { since: noon, reason: String::new(), alarm_at: noon, seen: true, unsure: false };
    let mut shown = Shown::nothing();
    shown.turn_at = noon;
    std::sync::Arc::make_mut(&mut shown.state).cases = vec![Case {
        id: CaseId(1),
        node: "pve2".into(),
        policy: "manual".into(),
        origin: Origin::Person { by: "alice".into(), reason: String::new(), yes: false },
        opened_at: noon,
        faults: BTreeSet::new(),
        phase: Phase::Stranded { since: noon, cancelled: None },
        owed: Owed { maintenance: Some(debt), ..Owed::default() },
        wait: Some(wait),
        overran: false,
        schedule: Default::default(),
        work: None,
        late: false,
        heal: false,
        in_place: None,
        took: None,
        parts: Default::default(),
        revision: 1,
    }];
    shown
}

fn helper(at: Time) -> Seen<HelperView> {
    let (member, version) = ("pve1".into(), "1".into());
    Seen::known(HelperView { member, version, quorate: true, nodes_max: 1, votes_expected: None }, at)
}

#[test]
fn what_another_instance_looks_after_is_not_counted_here() {
    let metrics = Metrics::new().expect("names differ");
    metrics.leads(true);
    let mut shown = noon(Wait::Paused { by: "alice".into() });
    shown.observed.helper = helper(shown.turn_at);
    shown.observed.pve.first = Trouble::Unreachable("no route".into()).into();
    metrics.turn(Duration::from_millis(20), &shown);
    let text = metrics.text();
    let lines = [
        "pitlane_blind 1",
        "pitlane_person_needed{node=\"pve2\"} 1",
        "pitlane_node_maintenance{node=\"pve2\"} 1",
        "pitlane_last_reading_timestamp_seconds{source=\"hand\"} 1767268800",
    ];
    for line in lines {
        assert!(text.lines().any(|l| l == line), "{line} is not in\n{text}");
    }
    // Expected while the machine is with the technician.
    let mut repair = noon(Wait::Technician);
    let since = repair.turn_at;
    std::sync::Arc::make_mut(&mut repair.state).cases[0].phase =
        Phase::HandedOver { since, handover: Handover::Died { at: since }, claim: None, cancelled: None };
    metrics.turn(Duration::from_millis(20), &repair);
    assert!(!metrics.text().contains("pitlane_person_needed{"));
    metrics.leads(false);
    let text = metrics.text();
    assert!(!text.contains("pve2") && !text.contains("last_reading"), "{text}");
    for line in ["pitlane_leads 0", "pitlane_blind 0", "pitlane_owed_overdue 0"] {
        assert!(text.lines().any(|l| l == line), "{line} is not in\n{text}");
    }
}

#[test]
fn a_turn_fills_every_gauge_and_forgets_what_is_gone() {
    let metrics = Metrics::new().expect("names differ");
    let mut shown = noon(Wait::Technician);
    metrics.turn(Duration::from_millis(20), &shown);
    metrics.look(Source::OkToStop, Err(&Trouble::TooSlow("after 5 s".into())));
    let text = metrics.text();
    for line in [
        "pitlane_turns_total 1",
        "pitlane_cases{phase=\"stranded\"} 1",
        "pitlane_cases{phase=\"draining\"} 0",
        "pitlane_waits{wait=\"technician\"} 1",
        "pitlane_owed{what=\"maintenance\"} 1",
        "pitlane_owed_overdue 1",
        "pitlane_node_maintenance{node=\"pve2\"} 1",
        "pitlane_looks_total{outcome=\"too_slow\",source=\"ok-to-stop\"} 1",
    ] {
        assert!(text.lines().any(|l| l == line), "{line} is not in\n{text}");
    }
    metrics.delivery(Delivery::Stored);
    metrics.ingested(&Ingested { new: 2, resolved: 0, known: 1 });
    let text = metrics.text();
    assert!(text.contains("pitlane_deliveries_total{outcome=\"stored\"} 1"), "{text}");
    assert!(text.contains("pitlane_episodes_total{outcome=\"new\"} 2"), "{text}");
    std::sync::Arc::make_mut(&mut shown.state).cases.clear();
    metrics.turn(Duration::from_millis(20), &shown);
    let text = metrics.text();
    assert!(!text.contains("node=\"pve2\"") && text.contains("pitlane_owed_overdue 0"), "{text}");
}

#[test]
fn only_the_process_of_a_fleet_says_how_its_files_were_read() {
    let of_cluster = Metrics::of(Some("oslo")).expect("names differ").text();
    assert!(of_cluster.contains("pitlane_leads{cluster=\"oslo\"} 0"), "{of_cluster}");
    assert!(!of_cluster.contains("pitlane_config"), "a 0 would say that they are wrong: {of_cluster}");
    assert!(
        Metrics::of_fleet().expect("names differ").text().contains("pitlane_config_last_reload_successful")
    );
}

/// The rules and the dashboard that operators copy: a metric or label that does not exist would be silent for ever.
#[test]
fn every_metric_that_operators_are_shown_exists() {
    let metrics = Metrics::new().expect("names differ");
    let backups = Backups::new(&metrics.registry()).expect("names differ");
    backups.made();
    let mut shown = noon(Wait::Paused { by: "alice".into() });
    shown.observed.helper = helper(shown.turn_at);
    std::sync::Arc::make_mut(&mut shown.state).card_counts.read_at = Some(shown.turn_at);
    shown
        .pins
        .insert("pve1".into(), pitlane_model::certificate_pin::PinState::Replaced { sha256: String::new() });
    metrics.turn(Duration::from_millis(20), &shown);
    metrics.look(Source::Ceph, Ok(()));
    metrics.notice(&Ok(()));
    metrics.delivery(Delivery::Stored);
    metrics.ingested(&Ingested { new: 1, resolved: 0, known: 0 });
    let exported = metrics.text();

    let series = |name: &str| exported.lines().find(|line| line.split(['{', ' ']).next() == Some(name));
    let pattern = |text| regex::Regex::new(text).expect("a pattern");
    let selected = pattern(r"\b(pitlane_\w+)(?:\{([^}]*)\})?");
    let grouped = pattern(r"by \(([^)]*)\) \((?:\w+\()*(pitlane_\w+)");
    let label = pattern(r"(\w+)\s*(?:=~|!~|!=|=|,|$)");
    let mut found = 0;
    for file in ["prometheus/pitlane.rules.yaml", "grafana/pitlane.json"] {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("docs").join(file);
        let text = std::fs::read_to_string(path).expect("it is there");
        let selected = selected.captures_iter(&text).map(|all| (all.get(1), all.get(2)));
        let grouped = grouped.captures_iter(&text).map(|all| (all.get(2), all.get(1)));
        for (name, labels) in selected.chain(grouped) {
            let name = name.map_or("", |name| name.as_str());
            let series = series(name).unwrap_or_else(|| panic!("{file}: {name} is not exported"));
            // Their values are in quotes.
            let labels = labels.map_or("", |labels| labels.as_str()).split('"').step_by(2);
            for label in
                labels.flat_map(|labels| label.captures_iter(labels)).map(|label| label[1].to_owned())
            {
                // Prometheus, or a fleet, adds these.
                let added = ["cluster", "instance"].contains(&label.as_str());
                assert!(
                    added || series.contains(&format!("{label}=")),
                    "{file}: {name} has no label {label}"
                );
            }
            found += 1;
        }
    }
    assert!(found > 20, "only {found} were found");
}
