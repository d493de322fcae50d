//! The two changes that pitlane makes in Ceph. Each is checked beforehand and read back afterwards.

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

        // Every write creates a new OSD map, even if it changes nothing, so skip needless ones.
        if self.has_noout(host, scope).await? == (state == OnOff::On) {
            return Ok(());
        }
        // Before setting the flag, check that the name is a host bucket. Ceph itself would also accept names such as
        // `default`, `hdd` or `osd.4`. Clearing the flag needs no such check.
        if state == OnOff::On {
            let tree: OsdTreeResponse = self.query_json(&CephCommand::OsdTree, scope).await?;
            if !hosts::is_host_bucket(&tree, host) {
                return Err(CephError::InvalidRequest(format!("the tree shows no host named {host}")));
            }
        }
        let command = CephCommand::Noout(host.clone(), state);
        let unclear_error = self.run_write_returning_inconclusive_error(&command, scope).await?;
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

    async fn has_noout(&self, host: &HostName, scope: CallScope<'_>) -> Result<bool, CephError> {
        let flags: OsdFlagsResponse = self.query_json(&CephCommand::OsdDump, scope).await?;
        Ok(flags.crush_node_flags.get(host.as_str()).is_some_and(|flags| flags.contains("noout")))
    }

    pub(super) async fn fail_over_manager(&self, mgr: &str, avoid: &BTreeSet<NodeName>) -> Result<(), CephError> {
        let scope = CallScope::new(self.timeouts.write, avoid);
        if !command::is_safe_as_argument(mgr) {
            return Err(CephError::InvalidRequest(format!("{mgr:?} is not the name of a manager")));
        }
        let before: MgrDumpResponse = self.query_json(&CephCommand::MgrDump, scope).await?;
        match (before.active_name == mgr, before.has_standby(mgr)) {
            (false, true) => return Ok(()),
            (false, false) => return Err(CephError::InvalidRequest(format!("there is no manager named {mgr}"))),
            (true, _) if before.standbys.is_empty() => {
                return Err(CephError::InvalidRequest(format!("there is no standby manager to take over from {mgr}")));
            }
            (true, _) => {}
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
