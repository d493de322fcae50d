//! Generates `docs/reference/metrics.md` from the names and help texts in the service's source. A running service would
//! not do, because it exports a metric only once that has a series. `PITLANE_BLESS=1` rewrites the page.

use std::collections::BTreeMap;

use regex::Regex;

use super::generated_pages::{assert_page_is_current, read_production_code};

const INTRODUCTION: &str = "\
# Metrics

<!-- Generated from the metrics' help texts. Run the test metrics_page with PITLANE_BLESS=1. -->

`GET /metrics` needs the role `read`. An instance that does not lead reports no cases, nodes or changes to undo.
There are [alert rules](../../src/assets/prometheus/pitlane.rules.yaml) and a
[dashboard](../../src/assets/grafana/pitlane.json) for these metrics.

| name | type | meaning | labels |
|---|---|---|---|
";

/// The labels of each metric that has any, with their values. The name lacks the prefix `pitlane_`.
const LABELS: &str = "\
cases: `phase`
concerns: `kind`: as in the status of the API, such as lost-quorum
deliveries_total: `outcome`: stored, truncated (by Alertmanager), unreadable, too_large, not_now, not_stored
drill: `drill`; `drill_node`
episodes_total: `outcome`: new, resolved, known
last_reading_timestamp_seconds: `source`: cluster, ha, ceph, hand (the helper), alarms (Alertmanager)
looks_total: `source`; `outcome`: ok, unreachable, refused, nonsense, too_slow, no_trace, not_configured
monitor_parts: `node`; `health`: good, warning, critical, unknown
monitor_reading_timestamp_seconds: `node`; `source`
monitor_source_up: `node`; `source`: disk-list, smart, zfs-pools, ceph-devices, bmc-summary, bmc-details, bmc-event-log
node_condition: `node`; `condition`: failed, cluster-stopped, out, disk-change, part-change, not-seen, waits, watched, in-service
node_maintenance: `node`
notices_total: `outcome`
owed: `what`: maintenance, noout, guest, work_order, silence
patch_firmware_differs: `node`; `firmware`
patch_kept_back_info: `node`; `package`; `reason`
patch_kept_back_packages: `node`
patch_kernel_info: `node`; `release`
patch_lists_timestamp_seconds: `node`
patch_pending_packages: `node`
patch_pending_security_packages: `node`
patch_reading_timestamp_seconds: `node`
patch_reboot_due_timestamp_seconds: `node`
patch_state_known: `node`
person_needed: `node`
pinned_certificate_expiry_timestamp_seconds: `node`
proxmox_token_expiry_timestamp_seconds: `token`
recovery_cards: `colour`
recovery_guests: `stage`: waiting, left-to-ha, queued, running, failed
recovery_guests_down: `node`
recovery_guests_over_promise: `promise`: recovery-time, data-loss
restore_test_copies: `state`: testing, awaiting-removal
restore_test_guests: `result`: answered, boot-not-seen, failed, never-tested
schedule_missed_dates: `schedule`
schedule_next_date_timestamp_seconds: `schedule`
steps_total: `action`; `outcome`: done, owed, expired, or as for `pitlane_looks_total`
store_backups_total: `outcome`: made, failed
unplaced_alerts: `why`: no_policy, no_node, conflict, unseen (the cluster or Ceph cannot be read)
waits: `wait`
webhook_reports_total: `outcome`
";

#[test]
fn the_page_lists_every_metric() {
    let metrics = find_help_texts(&read_production_code("src/service"));
    assert!(metrics.len() > 50, "only {} metrics were found", metrics.len());
    let mut labels: BTreeMap<&str, &str> = LABELS.lines().filter_map(|line| line.split_once(": ")).collect();
    let mut page = INTRODUCTION.to_owned();
    for (name, help) in &metrics {
        let kind = metric_type(name);
        let its_labels = labels.remove(name.as_str()).unwrap_or_default();
        page.push_str(&format!("| `pitlane_{name}` | {kind} | {help} | {its_labels} |\n"));
    }
    assert!(labels.is_empty(), "these metrics do not exist: {labels:?}");
    assert_page_is_current("docs/reference/metrics.md", &page);
}

/// A help text follows its metric's name, or is the last `help` that was bound before it.
fn find_help_texts(code: &str) -> BTreeMap<String, String> {
    let pattern = r#"let help = "([^"]+)"|"pitlane_([a-z_]+)",\s*(?:"([A-Z0-9][^"]+)"|help)"#;
    let definition = Regex::new(pattern).expect("the pattern is valid");
    let mut metrics = BTreeMap::new();
    let mut help = "";
    for groups in definition.captures_iter(code) {
        if let Some(text) = groups.get(1).or(groups.get(3)) {
            help = text.as_str();
        }
        if let Some(name) = groups.get(2) {
            metrics.insert(name.as_str().to_owned(), help.to_owned());
        }
    }
    metrics
}

fn metric_type(name: &str) -> &'static str {
    match name {
        "turn_seconds" => "histogram",
        _ if name.ends_with("_total") => "counter",
        _ => "gauge",
    }
}
