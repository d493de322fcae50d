//! The two changes that pitlane makes in Ceph. Each is checked beforehand, here or by the runner, and read back
//! afterwards.

use std::collections::BTreeSet;

use pitlane_model::ids::{HostName, NodeName};
use pitlane_model::on_off::OnOff;
use tokio::time::sleep;

use super::wire::{MgrDumpResponse, OsdFlagsResponse, OsdTreeResponse};
use super::{CallScope, CephClient, CephCommand, CephError, command, hosts};

impl CephClient {
    pub(super) async fn switch_noout(
        &self,
        host: &HostName,
        state: OnOff,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<(), CephError> {
        let scope = CallScope::new(self.timeouts.write, avoid);
        if !command::is_safe_as_argument(host.as_str()) {
            return Err(CephError::InvalidRequest(format!("{:?} is not the name of a host", host.0)));
        }

        // Earlier changes have earlier deadlines, so this wait ends in time.
        let _mine = self.noout_permit.acquire().await.expect("the semaphore is never closed");

        let is_checked_by_runner = self.runner.checks_changes_itself();
        if !is_checked_by_runner && !self.needs_noout_change(host, state, scope).await? {
            return Ok(());
        }

        let command = CephCommand::Noout(host.clone(), state);
        let unclear_error = self.run_write_returning_inconclusive_error(&command, scope).await?;
        // The next turn reads the flag anyway. Only a flag that was cleared in vain would then pass for somebody else's.
        if is_checked_by_runner && state == OnOff::On && unclear_error.is_none() {
            return Ok(());
        }

        match (self.has_noout(host, scope).await, unclear_error) {
            (Ok(now), _) if now == (state == OnOff::On) => Ok(()),
            (_, Some(unclear_error)) => Err(unclear_error),
            (Ok(_), None) => {
                let why = format!("the map shows noout of {host} unchanged");
                Err(CephError::NotDone { command: command.command_line(), why })
            }
            (Err(read_error), None) => Err(read_error),
        }
    }

    /// Every write creates a new OSD map, even if it changes nothing.
    ///
    /// # Errors
    /// The flag would be set on something other than a host. Ceph also accepts names such as `default` or `osd.4`.
    async fn needs_noout_change(&self, host: &HostName, state: OnOff, scope: CallScope<'_>) -> Result<bool, CephError> {
        if self.has_noout(host, scope).await? == (state == OnOff::On) {
            return Ok(false);
        }

        if state == OnOff::On {
            let tree: OsdTreeResponse = self.query_json(&CephCommand::OsdTree, scope).await?;
            if !hosts::is_host_bucket(&tree, host) {
                return Err(CephError::InvalidRequest(format!("the tree shows no host named {host}")));
            }
        }
        Ok(true)
    }

    async fn has_noout(&self, host: &HostName, scope: CallScope<'_>) -> Result<bool, CephError> {
        let flags: OsdFlagsResponse = self.query_json(&CephCommand::OsdDump, scope).await?;
        Ok(flags.crush_node_flags.get(host.as_str()).is_some_and(|flags| flags.contains("noout")))
    }

    pub(super) async fn fail_over_manager(&self, mgr: &str, avoid: &BTreeSet<NodeName>) -> Result<(), CephError> {
        let scope = CallScope::new(self.timeouts.write, avoid);
        if !command::is_safe_as_argument(mgr) {
            return Err(CephError::InvalidRequest(format!("{mgr:?} is not the name of a manager")));
        }
        if !self.runner.checks_changes_itself() && !self.needs_failover(mgr, scope).await? {
            return Ok(());
        }

        let command = CephCommand::FailMgr(mgr.to_owned());
        let unclear_error = self.run_write_returning_inconclusive_error(&command, scope).await?;
        loop {
            let now: MgrDumpResponse = self.query_json(&CephCommand::MgrDump, scope).await?;
            if now.active_manager().is_some_and(|active| active != mgr) {
                return Ok(());
            }
            if self.timeouts.pause >= scope.time_left() {
                let why = "no other manager has taken over".to_owned();
                return Err(unclear_error.unwrap_or(CephError::NotDone { command: command.command_line(), why }));
            }
            sleep(self.timeouts.pause).await;
        }
    }

    /// # Errors
    /// There is no such manager, or no other could take over.
    async fn needs_failover(&self, mgr: &str, scope: CallScope<'_>) -> Result<bool, CephError> {
        let managers: MgrDumpResponse = self.query_json(&CephCommand::MgrDump, scope).await?;
        match (managers.active_name == mgr, managers.has_standby(mgr)) {
            (false, true) => Ok(false),
            (false, false) => Err(CephError::InvalidRequest(format!("there is no manager named {mgr}"))),
            (true, _) if managers.standbys.is_empty() => {
                Err(CephError::InvalidRequest(format!("there is no standby manager to take over from {mgr}")))
            }
            (true, _) => Ok(true),
        }
    }

    /// Runs a command that changes something. Returns `Ok(Some(error))` if the outcome is unclear; the caller must then
    /// read the state back.
    async fn run_write_returning_inconclusive_error(
        &self,
        command: &CephCommand,
        scope: CallScope<'_>,
    ) -> Result<Option<CephError>, CephError> {
        match self.run_command(command, scope).await {
            Ok(answer) if answer.rc == 0 => Ok(None),
            Ok(answer) => Err(CephError::from_output(&command.command_line(), &answer)),
            Err(unclear_error) if unclear_error.may_have_taken_effect() => Ok(Some(unclear_error)),
            Err(error) => Err(error),
        }
    }
}
