//! Debian's Zabbix and Icinga 2 with the shipped recipes, from a failed fan to the node's return to service.

use std::process::Command;

use pitlane::model::time::Time;
use pitlane::ports::Notifier;
use serde_json::{Value, json};

use super::{ALERTS_TOKEN, BMC_ADDRESS, list_webhook_alerts, prepare_site, wait_for_firing_faults, webhook_config};
use crate::contracts::downtimes::{build_downtime_channel, downtime_notice};
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};

/// Only its address shows that this host is the BMC of pve1.
const HOST: &str = "idrac-7";

fn start_lab(kind: &str, site: &TestSite, more: &[&str]) -> LabEnvironment {
    let options = ["--pitlane", site.url.as_str(), "--token", ALERTS_TOKEN, "--host", HOST, "--address", BMC_ADDRESS];
    LabEnvironment::start(kind, &[&options[..], more].concat())
}

/// Returns the JSON that the lab's command prints, if any.
fn ask_lab(lab: &LabEnvironment, command: &str, words: &[&str]) -> Value {
    let output = lab.run_command(command, words);
    assert!(output.status.success(), "{command}: {}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice(&output.stdout).unwrap_or_default()
}

async fn run_as_operator(site: &TestSite, words: &[&str]) {
    let output = site.run_cli("alice", words).await;
    assert_eq!(output.code, 0, "{words:?}: {output:?}");
}

async fn wait_for_downtimes(site: &TestSite, lab: &LabEnvironment, count: usize) -> Value {
    let poll = async || {
        tokio::time::sleep(std::time::Duration::from_millis(500)).await;
        ask_lab(lab, "downtimes", &[])
    };
    let is_in_effect = |downtime: &Value| downtime["host"] == HOST && downtime["in_effect"] == true;
    let has_them = |all: &Value| all.as_array().is_some_and(|all| all.len() == count && all.iter().all(is_in_effect));
    site.wait_until(&format!("{count} downtimes"), 3 * EVENT_TIMEOUT, poll, has_them).await
}

async fn start_with_downtime_channel(site: &mut TestSite, lab: &LabEnvironment, channel: &str) {
    site.write_file("downtime.token", &lab.get_fact("token"));
    let channel = format!("{{webhook: '{}', token_file: downtime.token, {channel}}}", lab.get_fact("api"));
    site.write_config(&webhook_config(&format!("mode: approve\nnotify: {{channels: {{monitoring: {channel}}}}}\n")));
    site.start_service().await;
}

async fn raise_fan_alert(site: &TestSite, lab: &LabEnvironment) {
    ask_lab(lab, "fan", &["bad"]);
    wait_for_firing_faults(site, &["pve1 fan Fan 3"]).await;
    ask_lab(lab, "noise", &[]);
}

async fn start_icinga_with_failed_fan() -> (TestSite, LabEnvironment) {
    let mut site = prepare_site("").await;
    let icinga = start_lab("icinga-lab", &site, &[]);
    let channel = format!("template: icinga-downtime, values: {{user: pitlane}}, ca_file: '{}'", icinga.get_fact("ca"));
    start_with_downtime_channel(&mut site, &icinga, &channel).await;
    raise_fan_alert(&site, &icinga).await;
    (site, icinga)
}

async fn hand_over_node_in_downtime(site: &TestSite, lab: &LabEnvironment) {
    let poll = async || {
        site.api_get("/api/v1/cases/1")
            .await
            .and_then(|view| view["case"]["phase"]["shown"].as_str().map(str::to_owned))
    };
    let plan = site.wait_until("a plan", EVENT_TIMEOUT, poll, Option::is_some).await.expect("it was just seen");
    run_as_operator(site, &["approve", "1", "--plan", &plan]).await;
    site.wait_for_phase(1, "handed-over", 3 * EVENT_TIMEOUT).await;
    let downtimes = wait_for_downtimes(site, lab, 1).await;
    let minutes_left = (downtimes[0]["end"].as_i64().expect("a time") - Time::now().as_second()) / 60;
    assert!((230..=240).contains(&minutes_left), "it ends by itself at the time limit of 4h: {downtimes}");
    let alerts = list_webhook_alerts(site).await;
    assert_eq!(alerts.len(), 1, "load is no alert, and an acknowledgement or a downtime resolves none: {alerts:?}");
    assert_eq!(alerts[0]["firing"]["problem"]["severity"], "critical");
}

/// The fan recovers during the downtime, which must hide that only until the technician is done.
async fn repair_fan_during_downtime(site: &TestSite, lab: &LabEnvironment) {
    hand_over_node_in_downtime(site, lab).await;
    ask_lab(lab, "fan", &["good"]);
    run_as_operator(site, &["done", "1"]).await;
    wait_for_downtimes(site, lab, 0).await;
    wait_for_firing_faults(site, &[]).await;
    let closed = site.wait_for_phase(1, "closed", 3 * EVENT_TIMEOUT).await;
    assert!(closed["case"]["phase"]["ending"].to_string().contains("returned"), "{}", site.case_journal(1).await);
}

async fn repeat_downtime_notices(site: &TestSite, lab: &LabEnvironment) {
    let channel = build_downtime_channel(&site.path("pitlane.yaml"));
    channel.send_test_notice(&downtime_notice(HOST, false)).await.expect("the login works");
    for (is_ending, count) in [(false, 1), (true, 0)] {
        for _ in 0..2 {
            channel.send_notice(&downtime_notice(HOST, is_ending)).await.expect("a repeat succeeds too");
        }
        assert_eq!(ask_lab(lab, "downtimes", &[]).as_array().map(Vec::len), Some(count));
    }
    channel.send_notice(&downtime_notice("nobody", false)).await.expect_err("no host has that name");
    assert_eq!(ask_lab(lab, "downtimes", &[]).as_array().map(Vec::len), Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Zabbix: tests/run monitoring_systems"]
async fn long_zabbix_raises_and_ends_an_alert_and_gets_its_maintenance_period() {
    let mut site = prepare_site("").await;
    let database = LabEnvironment::start("postgres-lab", &["--fast"]);
    let zabbix = start_lab("zabbix-lab", &site, &["--postgres", &database.get_fact("port")]);
    start_with_downtime_channel(&mut site, &zabbix, "template: zabbix-downtime").await;
    raise_fan_alert(&site, &zabbix).await;
    let poll = async || ask_lab(&zabbix, "messages", &[]);
    site.wait_until("two problems and two updates are sent", EVENT_TIMEOUT, poll, |all| all["sent"] == 4).await;
    repair_fan_during_downtime(&site, &zabbix).await;
    repeat_downtime_notices(&site, &zabbix).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Icinga: tests/run monitoring_systems"]
async fn long_icingas_downtime_ends_when_the_case_is_aborted_after_the_hand_over() {
    let (site, icinga) = start_icinga_with_failed_fan().await;
    hand_over_node_in_downtime(&site, &icinga).await;
    let abort = json!({"ask": "abort", "case": 1, "reason": "no spare fan"});
    site.submit_request("alice", &abort, "abort").await.expect("a receipt");
    wait_for_downtimes(&site, &icinga, 0).await;
    assert_eq!(list_webhook_alerts(&site).await.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Icinga: tests/run monitoring_systems"]
async fn long_icinga_raises_and_ends_an_alert_and_gets_its_downtime() {
    let (site, icinga) = start_icinga_with_failed_fan().await;
    ask_lab(&icinga, "fan", &["unknown"]);
    let is_unknown = |alerts: &Vec<Value>| alerts.first().is_some_and(|alert| alert["firing"]["is_unknown"] == true);
    site.wait_until("UNKNOWN arrives", EVENT_TIMEOUT, async || list_webhook_alerts(&site).await, is_unknown).await;
    repair_fan_during_downtime(&site, &icinga).await;
    repeat_downtime_notices(&site, &icinga).await;
}

#[test]
#[ignore = "needs Zabbix: tests/run monitoring_systems"]
fn long_zabbixs_media_type_finds_kind_and_part_in_the_problems_of_the_stock_templates() {
    let media_type = include_str!("../../../src/assets/monitoring/zabbix-media-type.yaml");
    let script = media_type.split_once("script: |").expect("a script").1;
    let functions = script.split_once("var event = ").expect("the main part").0;
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("script.js");
    let main =
        "var report = buildReport(JSON.parse(value)); return report ? report.kind + ': ' + report.part : 'none';";
    std::fs::write(&file, format!("{functions}{main}")).expect("writes");
    for (name, tags, expected) in [
        ("Dell R740: System Board Fan1 is in critical state", "component=fan", "fan: System Board Fan1"),
        ("Dell R750: Power supply [PS1 Status] is in a critical state", "component=power", "psu: PS1 Status"),
        ("Dell R740: Disk 0:1:2 S.M.A.R.T. failed", "component=storage component=physicaldisk", "disk: Disk 0:1:2"),
        ("Disk 1(a): Virtual disk failed", "component=disk component=storage", "raid: Disk 1(a)"),
        (
            "Slot 0: Disk array controller is in warning state",
            "component=array component=disk",
            "storage-controller: Slot 0",
        ),
        (
            "Memory-4: The temperature sensor is too hot",
            "component=memory component=temperature",
            "temperature: Memory-4",
        ),
        ("IPMI: SYS_3 value is below critical low", "component=environment sensor=fan", "fan: SYS_3"),
        ("SMART [sda]: Disk self-test is not passed", "component=health diskname=sda", "disk: sda"),
        ("SMART [sda]: Device open failed", "component=storage diskname=sda", "none"),
        ("Lack of available memory", "component=memory scope=capacity", "none"),
        ("Proxmox: Node [pve1] high memory usage", "component=memory scope=performance", "none"),
        ("High CPU utilization", "component=cpu scope=performance", "none"),
        ("sda: Disk read/write request responses are too high", "component=storage disk=sda", "none"),
        ("Pump 1: stopped", "pitlane_kind=pump pitlane_part=P1", "pump: P1"),
    ] {
        let tags = tags.split(' ').filter_map(|tag| tag.split_once('='));
        let tags: Value = tags.map(|(tag, value)| json!({"tag": tag, "value": value})).collect();
        let event = json!({"event_source": "0", "event_value": "1", "name": name, "tags": tags.to_string()});
        let output = Command::new("zabbix_js").arg("-s").arg(&file).args(["-p", &event.to_string()]).output();
        let output = output.expect("tests/lab/install monitoring-systems adds zabbix_js");
        assert_eq!(String::from_utf8_lossy(&output.stdout).trim(), expected, "{name}: {output:?}");
    }
}
