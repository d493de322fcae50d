//! The shipped notification scripts, run with the variables that Checkmk and Icinga document.

use std::path::Path;

use futures::future::join_all;
use tokio::process::Command;

use super::{ALERTS_TOKEN, BMC_ADDRESS, list_webhook_alerts, prepare_site, wait_for_firing_faults};
use crate::end_to_end::site::TestSite;

/// Returns the script's exit code and output, as one line.
async fn run_script(name: &str, variables: &[(&str, &str)]) -> String {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets/monitoring").join(name);
    let mut command = Command::new(script);
    let output = command.env_clear().env("PATH", "/usr/bin:/bin").envs(variables.iter().copied()).output().await;
    let output = output.expect("python3 is installed");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).trim().to_owned();
    format!("{} {text}", output.status.code().expect("no signal"))
}

async fn notify_as_checkmk(
    site: &TestSite,
    check: &str,
    service: &str,
    event: &str,
    state: &str,
    time: &str,
) -> String {
    let token_file = site.path(ALERTS_TOKEN).display().to_string();
    let command = format!("check_mk-{check}");
    let variables = [
        ("NOTIFY_PARAMETER_1", site.url.as_str()),
        ("NOTIFY_PARAMETER_2", token_file.as_str()),
        ("NOTIFY_WHAT", "SERVICE"),
        ("NOTIFY_NOTIFICATIONTYPE", event),
        ("NOTIFY_HOSTNAME", "idrac-7"),
        ("NOTIFY_HOSTADDRESS", BMC_ADDRESS),
        ("NOTIFY_SERVICEDESC", service),
        ("NOTIFY_SERVICESTATE", state),
        ("NOTIFY_SERVICEOUTPUT", "Speed: \"0\" $(RPM) at 21 °C"),
        ("NOTIFY_SERVICECHECKCOMMAND", command.as_str()),
        ("NOTIFY_MICROTIME", time),
    ];
    run_script("checkmk-notify-pitlane", &variables).await
}

/// The kind and the part of each firing alert, sorted.
async fn list_kinds_and_parts(site: &TestSite) -> Vec<String> {
    let alerts = list_webhook_alerts(site).await;
    let describe = |alert: &serde_json::Value| {
        ["kind", "part"].map(|key| alert["firing"]["problem"][key].as_str().unwrap_or("?")).join(": ")
    };
    let mut all: Vec<String> = alerts.iter().map(describe).collect();
    all.sort();
    all
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn checkmks_script_raises_and_ends_an_alert_and_takes_no_load_for_hardware() {
    let mut site = prepare_site("").await;
    let unreachable = notify_as_checkmk(&site, "redfish_fans", "Fan 3", "PROBLEM", "CRIT", "1").await;
    assert!(unreachable.starts_with("1 "), "Checkmk must try again: {unreachable}");
    site.start_service().await;
    for (event, state, time, outcome) in [
        ("PROBLEM", "CRIT", "10", "fired"),
        ("ACKNOWLEDGEMENT (CRITICAL)", "CRITICAL", "11", "not a change"),
        ("DOWNTIMESTART", "OK", "12", "not a change"),
        ("PROBLEM", "UNKNOWN", "13", "still_firing"),
        ("DOWNTIMEEND", "CRITICAL", "14", "still_firing"),
        ("RECOVERY", "OK", "9", "outdated"),
    ] {
        let answer = notify_as_checkmk(&site, "redfish_fans", "Fan 3", event, state, time).await;
        assert!(answer.starts_with("0 ") && answer.contains(outcome), "{event}: {answer}");
    }
    wait_for_firing_faults(&site, &["pve1 fan Fan 3"]).await;
    assert_eq!(list_webhook_alerts(&site).await[0]["firing"]["problem"]["text"], "Speed: \"0\" $(RPM) at 21 °C");
    assert!(notify_as_checkmk(&site, "redfish_fans", "Fan 3", "RECOVERY", "OK", "20").await.contains("resolved"));

    let services = [
        ("mem_linux", "Memory"),
        ("cpu_loads", "CPU load"),
        ("diskstat", "Disk IO SUMMARY"),
        ("redfish_memory", "Memory DIMM.A1"),
        ("redfish_temperatures", "Temperature Fan board"),
        ("ipmi_sensors", "IPMI Sensor PS2_Status"),
    ];
    join_all(services.map(|(check, service)| notify_as_checkmk(&site, check, service, "PROBLEM", "WARN", "30"))).await;
    let expected = ["ecc: Memory DIMM.A1", "psu: PS2_Status", "temperature: Temperature Fan board"];
    assert_eq!(list_kinds_and_parts(&site).await, expected);

    site.write_file(ALERTS_TOKEN, "wrong\n");
    let refused = notify_as_checkmk(&site, "redfish_fans", "Fan 3", "PROBLEM", "CRIT", "40").await;
    assert!(refused.starts_with("2 pitlane: 401"), "{refused}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn icingas_script_takes_no_load_or_downtime_for_hardware() {
    let mut site = prepare_site("").await;
    site.start_service().await;
    // The token file is as PowerShell saves it.
    let token = std::fs::read_to_string(site.path(ALERTS_TOKEN)).expect("the token");
    let utf16: Vec<u8> = format!("\u{feff}{token}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let token_file = site.path("utf16.token").display().to_string();
    std::fs::write(&token_file, utf16).expect("writable");
    let notify = async |service: &str, command: &str, event: &str, state: &str| {
        let variables = [
            ("PITLANE_URL", site.url.as_str()),
            ("PITLANE_TOKEN_FILE", token_file.as_str()),
            ("NOTIFICATION_TYPE", event),
            ("HOST_NAME", "pve2"),
            ("SERVICE_NAME", service),
            ("SERVICE_COMMAND", command),
            ("SERVICE_STATE", state),
        ];
        let answer = run_script("icinga2-notify-pitlane", &variables).await;
        assert!(answer.starts_with("0 "), "{service}: {answer}");
    };
    let services = [
        ("memory", "mem"),
        ("disk /tmp", "disk"),
        ("zfs usage", "nrpe"),
        ("sda", "smart-attributes"),
        ("PSU2", "nrpe"),
    ];
    join_all(services.map(|(service, command)| notify(service, command, "PROBLEM", "CRITICAL"))).await;
    notify("PSU2", "nrpe", "DOWNTIMEEND", "OK").await;
    assert_eq!(list_kinds_and_parts(&site).await, ["disk: sda", "psu: PSU2"]);
}
