//! Compares a server's serial number, reads its power state, and switches it off or on.

use std::time::Duration;

use pitlane_model::on_off::OnOff;
use pitlane_model::recovery::PowerCallOutcome;
use pitlane_model::server_identity::ExpectedServer;

use super::server_serials::parse_server_serials;
use super::{IpmiClient, IpmiCommand, IpmiInvocation, IpmiPrivilege, STATUS, parse, stdout_if_successful};
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;
use crate::bmc::power::{COMMAND_TIMEOUT, IDENTIFY_TIMEOUT, describe_error};

/// Reads only the server's own record. The records of its parts need the sensor list, which can take minutes.
pub(super) const OWN_SERIALS: IpmiCommand = ("ipmi-fru", &["--device-id=0", "--ignore-sdr-cache"]);
pub(super) const POWER_OFF: IpmiCommand = ("ipmi-chassis", &["--chassis-control=POWER-DOWN"]);
pub(super) const POWER_ON: IpmiCommand = ("ipmi-chassis", &["--chassis-control=POWER-UP"]);

impl IpmiClient {
    /// Returns `None` if the BMC does not report the state.
    pub(in crate::bmc) async fn read_power(&self, expected: ExpectedServer<'_>) -> Result<Option<OnOff>, BmcError> {
        self.prove_identity(expected, STATUS_TIMEOUT).await?;
        Ok(parse::parse_chassis_status(&self.run_at_once(STATUS, STATUS_TIMEOUT).await?)?.power)
    }

    /// # Errors
    /// No command was sent.
    pub(in crate::bmc) async fn switch_power(
        &self,
        expected: ExpectedServer<'_>,
        to: OnOff,
    ) -> Result<PowerCallOutcome, BmcError> {
        let checked = tokio::time::timeout(IDENTIFY_TIMEOUT, self.check_power_account(expected)).await;
        checked.map_err(|_| BmcError::TooSlow(IDENTIFY_TIMEOUT))??;
        let command = if to == OnOff::Off { POWER_OFF } else { POWER_ON };
        Ok(match self.run_at_once(command, COMMAND_TIMEOUT).await {
            Ok(_) => PowerCallOutcome::Accepted,
            Err(error) => PowerCallOutcome::Doubtful { why: describe_error(error) },
        })
    }

    pub(in crate::bmc) async fn check_power_account(&self, expected: ExpectedServer<'_>) -> Result<(), BmcError> {
        // This changes nothing, but a BMC refuses the session if the account lacks the level that switching needs.
        let status = IpmiInvocation::new(STATUS, IDENTIFY_TIMEOUT);
        let status = IpmiInvocation { privilege: IpmiPrivilege::Operator, is_urgent: true, ..status };
        stdout_if_successful(STATUS.0, self.run_command(status).await?)?;
        self.prove_identity(expected, IDENTIFY_TIMEOUT).await
    }

    async fn prove_identity(&self, expected: ExpectedServer<'_>, timeout: Duration) -> Result<(), BmcError> {
        let record = self.run_at_once(OWN_SERIALS, timeout).await?;
        Ok(expected.prove(&parse_server_serials(&record))?)
    }

    async fn run_at_once(&self, command: IpmiCommand, timeout: Duration) -> Result<String, BmcError> {
        let invocation = IpmiInvocation { is_urgent: true, ..IpmiInvocation::new(command, timeout) };
        stdout_if_successful(command.0, self.run_command(invocation).await?)
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use pitlane_model::machines::MachineDirectory;

    use super::*;
    use crate::bmc::IpmiConfig;

    /// OpenIPMI's simulator does not enforce an account's level, so fake programs stand in for a BMC that does.
    #[tokio::test]
    async fn an_account_below_the_operator_level_is_found_out_before_any_command() {
        let dir = tempfile::tempdir().expect("a directory");
        let refuse = "case \"$*\" in *OPERATOR*) echo 'privilege level cannot be obtained' >&2; exit 1;; esac";
        let status = format!("{refuse}; echo 'System Power : on'");
        for (name, script) in [("ipmi-chassis", status.as_str()), ("ipmi-fru", "echo 'FRU Board Serial Number: S1'")] {
            let file = dir.path().join(name);
            std::fs::write(&file, format!("#!/bin/sh\n{script}\n")).expect("writable");
            std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o755)).expect("ours");
        }
        let config = IpmiConfig {
            address: "127.0.0.1".into(),
            user: "pitlane".into(),
            password: "secret".into(),
            cipher_suite: None,
            workarounds: Vec::new(),
            programs: Some(dir.path().to_owned()),
        };
        let ipmi = IpmiClient::new(&"pve1".into(), config, &dir.path().join("private")).expect("a good account");
        let node = "pve1".into();
        let machines = MachineDirectory::default();
        let expected = ExpectedServer { node: &node, serial: "s1", machines: &machines };
        let _slow_sensor_list = ipmi.bmc_lock.lock().await;
        assert_eq!(ipmi.read_power(expected).await.expect("reading needs only the level USER"), Some(OnOff::On));
        let why = ipmi.switch_power(expected, OnOff::Off).await.expect_err("no command is sent");
        assert!(why.to_string().contains("privilege level"), "{why}");
    }
}
