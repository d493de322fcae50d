use pitlane_model::case::time_box::{TimeBox, TimeLimitScope};
use pitlane_model::case::{Case, CaseOrigin, Handover, Phase};
use pitlane_model::ids::CaseId;
use pitlane_model::monitor::reading::MonitorSource;
use pitlane_model::monitor::status::{NodeHardware, SourceStatus};
use pitlane_model::observed::HelperView;
use pitlane_model::observed::token_expiry::TokenExpiry;
use pitlane_model::owed::{Debt, Owed};
use pitlane_model::rates::ForecastBasis;
use pitlane_model::seen::Seen;
use pitlane_model::time::{Period, Time};
use pitlane_model::wait::{ApprovalWait, RepairWait, Wait};

use super::*;

/// The snapshot of a turn at noon, with one node in maintenance mode whose case has this `wait`.
fn snapshot_with_case(wait: Wait) -> TurnSnapshot {
    let noon: Time = "2026-01-01T12:00:00Z".parse().expect("a valid instant");
    let debt = Debt { since: noon, reason: String::new(), alarm_at: noon, seen: true, unsure: false };
    let mut snapshot = TurnSnapshot::before_first_turn();
    snapshot.turn_at = noon;
    let origin = CaseOrigin::Person { by: "alice".into(), reason: String::new(), yes: false };
    let phase = Phase::Stranded { since: noon, cancelled: None };
    std::sync::Arc::make_mut(&mut snapshot.state).cases = vec![Case {
        owed: Owed { maintenance: Some(debt), ..Owed::default() },
        wait: Some(wait),
        revision: 1,
        ..Case::new(CaseId(1), "pve2".into(), "manual".into(), origin, phase, noon)
    }];
    snapshot.display.assessment = pitlane_decide::assess_cluster(&snapshot);
    snapshot
}

fn helper_reading(observed_at: Time) -> Seen<HelperView> {
    let member = "pve1".into();
    let version = "1".into();
    Seen::known(
        HelperView { may_disarm_ha: false, member, version, quorate: true, nodes_max: 1, votes_expected: None },
        observed_at,
    )
}

#[test]
fn nothing_is_overdue_while_the_time_limit_is_suspended() {
    let metrics = ServiceMetrics::new().expect("names differ");
    metrics.set_leading(true);
    let mut snapshot = snapshot_with_case(RepairWait::Technician.into());
    let at = snapshot.turn_at;
    let within = "4h".parse().expect("a period");

    for (scope, line) in
        [(TimeLimitScope::Work, "pitlane_owed_overdue 1"), (TimeLimitScope::Suspended, "pitlane_owed_overdue 0")]
    {
        let limit = TimeBox {
            within,
            since: at,
            ends: at,
            way_back: within,
            abort_by: at,
            done_by: None,
            home: None,
            empty: None,
            basis: ForecastBasis::Default,
            scope,
        };
        snapshot.display.time_boxes.insert(CaseId(1), limit);
        metrics.record_turn(Duration::from_millis(20), &snapshot);
        assert!(metrics.encode_text().contains(line), "{line}");
    }
}

#[test]
fn gauges_are_reset_when_another_instance_leads() {
    let metrics = ServiceMetrics::new().expect("names differ");
    metrics.set_leading(true);
    let mut snapshot =
        snapshot_with_case(Wait::Approval(ApprovalWait::Paused { by: "alice".into(), kill_files: Vec::new() }));
    snapshot.observed.helper = helper_reading(snapshot.turn_at);
    snapshot.observed.pve.first = PortError::Unreachable("no route".into()).into();
    metrics.record_turn(Duration::from_millis(20), &snapshot);
    let text = metrics.encode_text();
    let lines = [
        "pitlane_blind 1",
        "pitlane_person_needed{node=\"pve2\"} 1",
        "pitlane_node_maintenance{node=\"pve2\"} 1",
        "pitlane_last_reading_timestamp_seconds{source=\"hand\"} 1767268800",
    ];
    for line in lines {
        assert!(text.lines().any(|l| l == line), "{line} is not in\n{text}");
    }
    // Waiting for the technician is normal after the handover, so it does not count as needing a person.
    let mut repair = snapshot_with_case(Wait::Repair(RepairWait::Technician));
    let since = repair.turn_at;
    std::sync::Arc::make_mut(&mut repair.state).cases[0].phase =
        Phase::HandedOver { since, handover: Handover::Died { at: since }, claim: None, cancelled: None };
    repair.display.assessment = pitlane_decide::assess_cluster(&repair);
    metrics.record_turn(Duration::from_millis(20), &repair);
    assert!(!metrics.encode_text().contains("pitlane_person_needed{"));
    metrics.set_leading(false);
    let text = metrics.encode_text();
    assert!(!text.contains("pve2") && !text.contains("last_reading"), "{text}");
    for line in ["pitlane_leads 0", "pitlane_blind 0", "pitlane_owed_overdue 0"] {
        assert!(text.lines().any(|l| l == line), "{line} is not in\n{text}");
    }
}

#[test]
fn a_turn_sets_every_gauge_and_removes_stale_series() {
    let metrics = ServiceMetrics::new().expect("names differ");
    let mut snapshot = snapshot_with_case(Wait::Repair(RepairWait::Technician));
    metrics.record_turn(Duration::from_millis(20), &snapshot);
    metrics.record_read(ReadingSource::OkToStop, Err(&PortError::TooSlow("after 5 s".into())));
    let text = metrics.encode_text();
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
    metrics.count_alert_delivery(AlertDeliveryOutcome::Stored);
    metrics.count_ingested_alerts(&IngestCounts { new: 2, resolved: 0, known: 1 });
    let text = metrics.encode_text();
    assert!(text.contains("pitlane_deliveries_total{outcome=\"stored\"} 1"), "{text}");
    assert!(text.contains("pitlane_episodes_total{outcome=\"new\"} 2"), "{text}");
    std::sync::Arc::make_mut(&mut snapshot.state).cases.clear();
    snapshot.display.assessment = pitlane_decide::assess_cluster(&snapshot);
    metrics.record_turn(Duration::from_millis(20), &snapshot);
    let text = metrics.encode_text();
    assert!(!text.contains("node=\"pve2\"") && text.contains("pitlane_owed_overdue 0"), "{text}");
}

#[test]
fn in_a_fleet_only_the_process_exports_configuration_metrics() {
    let of_cluster = ServiceMetrics::for_cluster(Some("oslo")).expect("names differ").encode_text();
    assert!(of_cluster.contains("pitlane_leads{cluster=\"oslo\"} 0"), "{of_cluster}");
    assert!(!of_cluster.contains("pitlane_config"), "a 0 would say that they are wrong: {of_cluster}");
    assert!(
        ServiceMetrics::for_fleet()
            .expect("names differ")
            .encode_text()
            .contains("pitlane_config_last_reload_successful")
    );
}

/// Checks the alert rules and the dashboard in the documentation: a query for a nonexistent metric or label would fail
/// silently.
#[test]
fn every_metric_that_operators_are_shown_exists() {
    let metrics = ServiceMetrics::new().expect("names differ");
    let backups = BackupMetrics::new(&metrics.registry()).expect("names differ");
    backups.count_success();
    let mut snapshot =
        snapshot_with_case(Wait::Approval(ApprovalWait::Paused { by: "alice".into(), kill_files: Vec::new() }));
    snapshot.observed.helper = helper_reading(snapshot.turn_at);
    std::sync::Arc::make_mut(&mut snapshot.state).card_counts.read_at = Some(snapshot.turn_at);
    std::sync::Arc::make_mut(&mut snapshot.state).card_counts.readiness = Some(Default::default());
    snapshot.pins.insert("pve1".into(), pitlane_model::certificate_pin::PinState::Replaced { sha256: String::new() });
    snapshot.observed.pve.token.expiry =
        Some(TokenExpiry { token: "pitlane@pve!ctl".to_owned(), expires_at: snapshot.turn_at, ends_with_user: false });
    let smart = SourceStatus { readings: Default::default(), read_at: None, max_age: Period::mins(1), failure: None };
    let hardware = NodeHardware { sources: [(MonitorSource::Smart, smart)].into(), ..Default::default() };
    snapshot.observed.hardware.insert("pve1".into(), hardware.into());
    let reboot_due = Some(pitlane_model::patches::RebootDue { reason: String::new(), since: snapshot.turn_at });
    let patches = std::sync::Arc::make_mut(&mut snapshot.state).patches.nodes.entry("pve1".into()).or_default();
    patches.software.value = Some(pitlane_model::patches::SoftwareSummary { reboot_due, ..Default::default() });
    patches.software.read_at = Some(snapshot.turn_at);
    metrics.record_turn(Duration::from_millis(20), &snapshot);
    metrics.record_read(ReadingSource::Ceph, Ok(()));
    metrics.count_notice_attempt(&Ok(()));
    metrics.count_alert_delivery(AlertDeliveryOutcome::Stored);
    metrics.count_ingested_alerts(&IngestCounts { new: 1, resolved: 0, known: 0 });
    metrics.drill.requests.with_label_values(&["0123456789ab", "pve1"]).inc();
    let exported = metrics.encode_text();

    let series = |name: &str| exported.lines().find(|line| line.split(['{', ' ']).next() == Some(name));
    let pattern = |text| regex::Regex::new(text).expect("a pattern");
    let selected = pattern(r"\b(pitlane_\w+)(?:\{([^}]*)\})?");
    let grouped = pattern(r"by \(([^)]*)\) \((?:\w+\()*(pitlane_\w+)");
    let label = pattern(r"(\w+)\s*(?:=~|!~|!=|=|,|$)");
    let mut found = 0;
    for file in ["prometheus/pitlane.rules.yaml", "grafana/pitlane.json"] {
        let path = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets").join(file);
        let text = std::fs::read_to_string(path).expect("it is there");
        let selected = selected.captures_iter(&text).map(|all| (all.get(1), all.get(2)));
        let grouped = grouped.captures_iter(&text).map(|all| (all.get(2), all.get(1)));
        for (name, labels) in selected.chain(grouped) {
            let name = name.map_or("", |name| name.as_str());
            let series = series(name).unwrap_or_else(|| panic!("{file}: {name} is not exported"));
            // Skip the label values, which are in quotes.
            let labels = labels.map_or("", |labels| labels.as_str()).split('"').step_by(2);
            for label in labels.flat_map(|labels| label.captures_iter(labels)).map(|label| label[1].to_owned()) {
                // These labels are not part of the metric's definition: Prometheus adds `instance`, and a fleet adds
                // `cluster`.
                let added = ["cluster", "instance"].contains(&label.as_str());
                assert!(added || series.contains(&format!("{label}=")), "{file}: {name} has no label {label}");
            }
            found += 1;
        }
    }
    assert!(found > 20, "only {found} were found");
}
