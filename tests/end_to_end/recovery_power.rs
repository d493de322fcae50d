//! Switches a failed node off and on with the real program, from the command line to a served Redfish BMC.

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use crate::contracts::redfish_server::{PASSWORD, POWER_PASSWORD, POWER_USER, RedfishServer, ServedVendor};
use crate::end_to_end::site::{CliOutput, EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};

fn write_config(site: &TestSite, server: &RedfishServer, power_user: &str, serial: &str) {
    let reading = server.format_config("bmc-password");
    let reading = reading.trim_end_matches('}');
    site.write_config(&format!(
        "mode: approve\nceph: {{setup: none}}\n{QUICK_CONFIG}jobs: {{machines: {{pve2: {{serial: {serial}}}}}}}\n\
         bmc:\n  nodes:\n    pve2: {reading}, power: {{user: {power_user}, password_file: power-password}}}}\n"
    ));
}

async fn run_command(site: &TestSite, command: &str) -> (i32, String) {
    let CliOutput { code, out, err } = site.run_cli("alice", &command.split(' ').collect::<Vec<_>>()).await;
    (code, format!("{out} {err}").split_whitespace().collect::<Vec<_>>().join(" "))
}

async fn wait_for_output(site: &TestSite, command: &str, text: &str) {
    let has_text = |(_, output): &(i32, String)| output.contains(text);
    site.wait_until(text, EVENT_TIMEOUT, async || run_command(site, command).await, has_text).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_an_operator_switches_a_failed_node_off_and_on() {
    let server = RedfishServer::start(ServedVendor::Supermicro).await;
    server.lock_state().offer_reset("/redfish/v1/Systems/1", &["On", "ForceOff"]);
    let mut site =
        TestSite::new(SimCluster::builder(3).starting_at(Time::now()).with_vm(101, "pve2").build(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_file("bmc-password", PASSWORD);
    site.write_file("power-password", POWER_PASSWORD);
    let assert_output = async |site: &TestSite, command: &str, exit_code: i32, text: &str| {
        let (code, output) = run_command(site, command).await;
        assert!(code == exit_code && output.contains(text), "{command}: {code}: {output}");
    };

    write_config(&site, &server, "pitlane", "SYS-1");
    wait_for_output(&site, "doctor", "that is the account that reads").await;
    write_config(&site, &server, POWER_USER, "SYS-2");
    wait_for_output(&site, "doctor", "may belong to another server").await;
    write_config(&site, &server, POWER_USER, "SYS-1");
    wait_for_output(&site, "doctor", "bmc.nodes.pve2.power answers").await;

    site.start_service().await;
    wait_for_output(&site, "recovery plan pve2", "101").await;
    assert_output(&site, "recovery power-off pve2", 3, "pve2 has no open outage").await;
    assert!(server.lock_state().power.commands.is_empty());

    site.world.lock().expect("unhurt").node_dies(&"pve2".into());
    wait_for_output(&site, "recovery pve2", "pitlane recovery power-off pve2").await;
    server.lock_state().power.lacks_privilege = true;
    assert_output(&site, "recovery power-off pve2", 1, "the power account may not switch the server").await;
    server.lock_state().power.lacks_privilege = false;
    assert_output(&site, "recovery power-off pve2", 0, "pve2 is switched off, as its BMC confirms").await;
    assert_output(&site, "recovery pve2", 0, "the BMC: CONFIRMED").await;
    assert_output(&site, "recovery power-on pve2", 0, "It will start guest 101").await;
    assert_output(&site, "recovery pve2", 0, "the BMC: not enough; the power is on").await;
    let sent: Vec<_> = server.lock_state().power.commands.iter().map(|(_, reset_type)| reset_type.clone()).collect();
    assert_eq!(sent, ["ForceOff", "ForceOff", "On"]);
}
