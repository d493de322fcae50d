//! Checks each capability of our key without changing anything.
//!
//! A monitor checks the capability before the argument. So each changing command is sent with a name that nothing in
//! Ceph can have: "access denied" means that the capability is missing, and any other answer that it is present. The
//! only traces are an entry in Ceph's audit log and, for `mgr fail`, a new epoch of the unchanged manager map.

use std::collections::BTreeSet;

use pitlane_model::api::rights::CephRights;
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::PortError;

use super::{CallScope, CephClient, CephCommand, CephError};

/// A name that cannot exist: CRUSH allows no colon in names, and Proxmox names a daemon after its node.
const IMPOSSIBLE_NAME: &str = "pitlane:asks-for-its-rights";

const MGR_READ: &str = "mgr 'allow r'";

impl CephClient {
    /// Tries each capability that pitlane needs.
    ///
    /// # Errors
    /// The key is not accepted, or no monitor answers.
    pub async fn probe_capabilities(&self) -> Result<CephRights, PortError> {
        let mut found = CephRights::default();
        let reads = match self.is_command_allowed(&CephCommand::QuorumStatus).await {
            Ok(reads) => reads,
            Err(error) => return Err(error.into()),
        };
        if !reads {
            found.lacks.push(CephCommand::QuorumStatus.required_capability_and_effect().0.to_owned());
        }
        let changes = [
            CephCommand::Noout(IMPOSSIBLE_NAME.into(), OnOff::On),
            CephCommand::Noout(IMPOSSIBLE_NAME.into(), OnOff::Off),
            CephCommand::FailMgr(IMPOSSIBLE_NAME.to_owned()),
        ];
        for command in changes {
            found.record_capability_check(
                command.required_capability_and_effect().0,
                self.is_command_allowed(&command).await.map_err(|error| error.to_string()),
            );
        }
        // Test access to the manager only if the key may read from the monitors. Otherwise Ceph's client cannot read
        // the manager map, and searches for a manager until it is killed.
        let mgr = if reads {
            self.is_command_allowed(&CephCommand::OsdDf).await.map_err(|error| error.to_string())
        } else {
            Err("only a key that may read from the monitors finds the manager".to_owned())
        };
        found.record_capability_check(MGR_READ, mgr);
        Ok(found)
    }

    async fn is_command_allowed(&self, command: &CephCommand) -> Result<bool, CephError> {
        let answer = self.run_command(command, CallScope::new(self.timeouts.call, &BTreeSet::new())).await?;
        if answer.rc == 0 {
            return Ok(true);
        }
        match CephError::from_output(&command.command_line(), &answer) {
            CephError::Denied { .. } => Ok(false),
            CephError::Refused { .. } | CephError::NotYet { .. } => Ok(true),
            error => Err(error),
        }
    }
}
