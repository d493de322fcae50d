//! Tests the BMC account that switches a server's power, and what ties a BMC to its server.

use super::load_config_with_files;
use crate::hints::config_hints_for_cluster;

const CONFIG: &str = "state: state
bmc:
  nodes:
    pve2: {ipmi: 192.0.2.22, user: reader, password_file: read, power: {user: switcher, password_file: switch}}
";

#[test]
fn an_account_without_a_serial_number_gets_a_hint() {
    for (machines, has_hint) in [("", true), ("jobs: {machines: {pve2: {place: rack 14, serial: 5N81-4D2W}}}\n", false)]
    {
        let config = load_config_with_files(
            &format!("{CONFIG}{machines}"),
            &[("read", "first-secret\n"), ("switch", "second-secret\n")],
        );
        let hints = config_hints_for_cluster(&config.unwrap_or_else(|mistakes| panic!("{mistakes}")));
        assert_eq!(hints.iter().any(|hint| hint.contains("set jobs.machines.pve2.serial")), has_hint, "{hints:?}");
    }
}

#[test]
fn an_unprovable_bmc_loads_with_a_hint() {
    for (address, machines, expected) in [
        ("192.0.2.23", "", "no serial number for pve3"),
        ("192.0.2.23", "pve3: {serial: Default string}", "is a placeholder"),
        ("192.0.2.23", "pve2: {serial: 5N81-4D2W}, pve3: {serial: 5n814d2w}", "does not tell it from pve2"),
    ] {
        let bmc = format!("    pve3: {{ipmi: '{address}', user: reader, password_file: read}}");
        let yaml = format!("{CONFIG}{bmc}\njobs: {{machines: {{{machines}}}}}\n");
        let config = load_config_with_files(&yaml, &[("read", "first-secret\n"), ("switch", "second-secret\n")]);
        let said = config_hints_for_cluster(&config.expect("the service can start")).join("\n");
        assert!(said.contains(expected), "{said}");
    }
}
