//! Checks the example Alertmanager configuration in the documentation with Alertmanager's own `amtool`.

use std::path::Path;
use std::process::Command;

/// Runs amtool and returns its standard output.
fn run_amtool(args: &[&str]) -> String {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/assets/prometheus");
    let out = Command::new("amtool").args(args).current_dir(directory).output();
    let out = out.unwrap_or_else(|why| panic!("amtool (Debian's prometheus-alertmanager; tests/lab/install): {why}"));
    let stdout = String::from_utf8_lossy(&out.stdout).into_owned();
    assert!(out.status.success(), "amtool {args:?}: {stdout}{}", String::from_utf8_lossy(&out.stderr));
    stdout.trim().to_owned()
}

#[test]
#[ignore = "needs root or other programs: tests/run real_modules"]
fn a_drain_notifies_nobody_and_an_alarm_reaches_people_and_pitlane() {
    run_amtool(&["check-config", "alertmanager.yaml"]);
    for (labels, receivers) in [
        (&["alertname=NodeInMaintenance", "severity=none", "node=pve1"][..], "nobody"),
        (&["alertname=CephInMaintenance", "severity=none"], "nobody"),
        (&["alertname=CephHealthInMaintenance", "severity=none"], "nobody"),
        (&["alertname=FanFails", "alarm_class=fan", "node=pve1"], "pitlane,people"),
        (&["alertname=Other"], "people"),
    ] {
        let test = ["config", "routes", "test", "--config.file=alertmanager.yaml"];
        assert_eq!(run_amtool(&[&test, labels].concat()), receivers, "{labels:?}");
    }
}
