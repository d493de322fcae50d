//! Tests the BMC account that switches a server's power.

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
