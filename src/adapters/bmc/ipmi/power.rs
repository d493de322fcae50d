//! Compares a server's serial number, reads its power state, and switches it off or on.

use std::time::Duration;

use pitlane_model::recovery::PowerCallOutcome;
use pitlane_model::step::OnOff;

use super::{IpmiClient, IpmiCommand, IpmiInvocation, STATUS, parse, stdout_if_successful};
use crate::bmc::STATUS_TIMEOUT;
use crate::bmc::error::BmcError;
use crate::bmc::power::{COMMAND_TIMEOUT, IDENTIFY_TIMEOUT, describe_error, is_same_serial};

/// Reads only the server's own record. The records of its parts need the sensor list, which can take minutes.
pub(super) const OWN_SERIALS: IpmiCommand = ("ipmi-fru", &["--device-id=0", "--ignore-sdr-cache"]);
/// Changes nothing. It runs at the level of the two commands below, to show that the account has that level.
pub(super) const LEVEL_CHECK: IpmiCommand = ("ipmi-chassis", &["--get-chassis-capabilities"]);
pub(super) const POWER_OFF: IpmiCommand = ("ipmi-chassis", &["--chassis-control=POWER-DOWN"]);
pub(super) const POWER_ON: IpmiCommand = ("ipmi-chassis", &["--chassis-control=POWER-UP"]);

impl IpmiClient {
    /// Returns `None` if the BMC does not report the state.
    pub(in crate::bmc) async fn read_power(&self, serial: &str) -> Result<Option<OnOff>, BmcError> {
        self.ensure_serial_matches(serial, STATUS_TIMEOUT).await?;
        Ok(parse::parse_chassis_status(&self.run_at_once(STATUS, STATUS_TIMEOUT).await?)?.power)
    }

    /// # Errors
    /// No command was sent.
    pub(in crate::bmc) async fn switch_power(&self, serial: &str, to: OnOff) -> Result<PowerCallOutcome, BmcError> {
        let checked = tokio::time::timeout(IDENTIFY_TIMEOUT, self.check_power_account(serial)).await;
        checked.map_err(|_| BmcError::TooSlow(IDENTIFY_TIMEOUT))??;
        let command = if to == OnOff::Off { POWER_OFF } else { POWER_ON };
        Ok(match self.run_at_once(command, COMMAND_TIMEOUT).await {
            Ok(_) => PowerCallOutcome::Accepted,
            Err(error) => PowerCallOutcome::Doubtful { why: describe_error(error) },
        })
    }

    pub(in crate::bmc) async fn check_power_account(&self, serial: &str) -> Result<(), BmcError> {
        self.run_at_once(LEVEL_CHECK, IDENTIFY_TIMEOUT).await?;
        self.ensure_serial_matches(serial, IDENTIFY_TIMEOUT).await
    }

    async fn ensure_serial_matches(&self, serial: &str, timeout: Duration) -> Result<(), BmcError> {
        let record = self.run_at_once(OWN_SERIALS, timeout).await?;
        // The chassis's number is left out, because the servers of an enclosure share it.
        let fields = record.lines().filter_map(|line| line.trim().split_once(": "));
        let mut own =
            fields.filter(|(name, _)| matches!(*name, "FRU Product Serial Number" | "FRU Board Serial Number"));
        if own.any(|(_, own)| is_same_serial(own, serial)) { Ok(()) } else { Err(BmcError::OtherMachine) }
    }

    async fn run_at_once(&self, command: IpmiCommand, timeout: Duration) -> Result<String, BmcError> {
        let invocation = IpmiInvocation { is_urgent: true, ..IpmiInvocation::new(command, timeout) };
        stdout_if_successful(command.0, self.run_command(invocation).await?)
    }
}
