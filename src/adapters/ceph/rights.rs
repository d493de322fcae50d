//! What our key may do, capability by capability, without doing any of it.
//!
//! A monitor checks the rights first and the argument afterwards. So each command that changes something is asked with a name
//! that nothing in Ceph can have: "access denied" is a missing capability, every other answer is a right that is there. What
//! remains is an entry in Ceph's audit log and, for `mgr fail`, a new number of the same manager map.

use pitlane_model::rights::CephRights;
use pitlane_model::seen::Trouble;
use pitlane_model::step::Switch;
use tokio::time::Instant;

use super::{CephClient, CephError, Command};

/// CRUSH takes no name with a colon, and Proxmox names a daemon as its node.
const NOBODY: &str = "pitlane:asks-for-its-rights";

const MGR_READ: &str = "mgr 'allow r'";

impl CephClient {
    /// Tries each capability that pitlane needs.
    ///
    /// # Errors
    /// The key is not accepted, or no monitor answers.
    pub async fn rights(&self) -> Result<CephRights, Trouble> {
        let mut found = CephRights::default();
        let reads = match self.allowed(&Command::QuorumStatus).await {
            Ok(reads) => reads,
            Err(error) => return Err(error.into()),
        };
        if !reads {
            found.lacks.push(Command::QuorumStatus.needs().0.to_owned());
        }
        let changes = [
            Command::Noout(NOBODY.into(), Switch::On),
            Command::Noout(NOBODY.into(), Switch::Off),
            Command::FailMgr(NOBODY.to_owned()),
        ];
        for command in changes {
            found.add(command.needs().0, self.allowed(&command).await.map_err(|error| error.to_string()));
        }
        // Without the map of the managers the client looks for one until it is stopped.
        let mgr = match reads {
            true => self.allowed(&Command::OsdDf).await.map_err(|error| error.to_string()),
            false => Err("only a key that may read from the monitors finds the manager".to_owned()),
        };
        found.add(MGR_READ, mgr);
        Ok(found)
    }

    async fn allowed(&self, command: &Command) -> Result<bool, CephError> {
        let answer = self.call(command, Instant::now() + self.limits.call).await?;
        if answer.rc == 0 {
            return Ok(true);
        }
        match CephError::of(&command.text(), &answer) {
            CephError::Denied { .. } => Ok(false),
            CephError::Refused { .. } | CephError::NotYet { .. } => Ok(true),
            error => Err(error),
        }
    }
}
