//! Orders the copies of one backup. A sync job keeps a backup's time, so a site with a second server has each twice.

use std::cmp::Reverse;

use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::BackupCopy;
use pitlane_model::seen::Seen;

use super::{BackupFlaw, BackupStores, LostResources};
use crate::features::recovery::plan::rates::best_known_rate;

impl BackupStores<'_> {
    /// Puts first the copy that is most likely to be restored, and among those the one that is restored fastest. `pool`
    /// is that of the guest.
    pub(super) fn sort_equal_copies(
        &self,
        copies: &mut [(&BackupCopy, Option<BackupFlaw>)],
        pool: Option<&str>,
        loss: &LostResources,
    ) {
        let rate = |copy: &BackupCopy| best_known_rate(storage_name_of_volume(&copy.store), self.tests, self.view);
        // Tests measure only the storage that is in use, so one rate alone does not show which is faster.
        let are_rates_known = copies.iter().all(|(copy, flaw)| flaw.is_some() || rate(copy).is_some());
        copies.sort_by_cached_key(|(copy, flaw)| {
            let doubts = (flaw.is_some(), self.may_be_out_of_reach(copy, loss), copy.may_share_damage);
            let speed = (rate(copy).filter(|_| are_rates_known), self.is_written_by_job(copy, pool));
            (doubts, Reverse(speed), copy.backup.verified.is_none())
        });
    }

    fn may_be_out_of_reach(&self, copy: &BackupCopy, loss: &LostResources) -> bool {
        let Some(store) = self.stores.get(&copy.store) else { return true };
        let is_only_on_lost_node = store.nodes.len() == 1 && store.nodes.contains(&loss.node);
        is_only_on_lost_node || matches!(store.backups, Seen::Unknown { .. }) || self.find_read_failure(copy).is_some()
    }

    /// The storage to which the nodes back the guest up is usually the near one.
    fn is_written_by_job(&self, copy: &BackupCopy, pool: Option<&str>) -> bool {
        let mut jobs = self.stores.get(&copy.store).into_iter().flat_map(|store| store.backup_jobs.iter().flatten());
        jobs.any(|scheduled| scheduled.job.enabled && scheduled.job.guests.includes(copy.backup.guest, pool))
    }
}
