//! Reads the configuration in a backup, as the API and `pitlane-restore` do.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::BackupDescription;
use pitlane_model::seen::PortError;

use super::backup_content::SimBackupContent;
use super::{SimCluster, SimRefusal};

impl SimCluster {
    pub(crate) fn open_backup(&self, node: &NodeName, volume: &str) -> Result<SimBackupContent, SimRefusal> {
        let storage = storage_name_of_volume(volume);
        if self.backups.stores.get(storage).is_some_and(|store| store.hangs) {
            return Err(SimRefusal::server_error(format!("{storage}: error fetching datastores - 500 timeout")));
        }
        self.find_backup_volume(node, volume)
            .and_then(|backup| self.backup_content(backup.guest, backup.at))
            .ok_or_else(|| SimRefusal::server_error(format!("volume '{volume}' does not exist")))
    }

    pub(crate) fn read_backup_description(
        &self,
        node: &NodeName,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        let SimBackupContent { guest, mut setup } = self.open_backup(node, volume)?;
        setup.tags.clear();
        setup.customer = None;
        setup.unused.clear();
        setup.has_snapshots = false;
        for mapping in setup.requirements.mappings.values_mut() {
            mapping.missing_on = None;
        }
        Ok(BackupDescription { name: guest.name, memory: guest.memory, setup })
    }
}
