//! Reads and writes the records of the status page.

use std::collections::BTreeSet;

use pitlane_model::record::{Record as _, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::status_page::{
    ObservedDays, OperatorShift, StatusPageData, StatusPageSettings, StatusPost, StatusWithdrawal,
};
use pitlane_model::time::Time;

use super::RecordPort;

impl dyn RecordPort + '_ {
    /// Loads the records that the status page shows.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn load_status_page(&self, settings: StatusPageSettings, now: Time) -> Result<StatusPageData, PortError> {
        let shifts: Vec<OperatorShift> = self.read_records(RecordFilter::All).await?;
        let observed: ObservedDays = self.read_records(RecordFilter::All).await?.pop().unwrap_or_default();
        let withdrawals: Vec<StatusWithdrawal> = self.read_records(RecordFilter::All).await?;
        let mut posts: Vec<StatusPost> = self.read_records(RecordFilter::All).await?;
        posts.extend(withdrawals.iter().flat_map(StatusWithdrawal::to_tombstones));
        let site = StatusPageData::new(settings, self.read_records(RecordFilter::All).await?, posts, &shifts, now);
        Ok(StatusPageData { observed, ..site })
    }

    /// Reads the stored posts, with their authors, except those that were withdrawn.
    ///
    /// # Errors
    /// Fails if the store cannot be read.
    pub async fn read_published_status_posts(&self) -> Result<Vec<StatusPost>, PortError> {
        let withdrawals: Vec<StatusWithdrawal> = self.read_records(RecordFilter::All).await?;
        let mut posts: Vec<StatusPost> = self.read_records(RecordFilter::All).await?;
        posts.retain(|post| !withdrawals.iter().any(|withdrawal| withdrawal.covers_post(post)));
        Ok(posts)
    }

    /// Imports posts that were read from a static copy of the status page, and returns how many were new. A post that
    /// is already stored is never replaced, but a tombstone withdraws it.
    ///
    /// # Errors
    /// Fails if the store cannot be read or written.
    pub async fn import_new_status_posts(&self, posts: Vec<StatusPost>) -> Result<usize, PortError> {
        let (tombstones, posts): (Vec<_>, Vec<_>) = posts.into_iter().partition(StatusPost::is_tombstone);
        let stored: Vec<StatusPost> = self.read_records(RecordFilter::All).await?;
        // Withdrawals are stored first, so that a post that arrives with its tombstone is never public.
        let withdrawn = self.import_tombstones(tombstones, &stored).await?;
        let mut known: BTreeSet<String> = stored.iter().map(|post| post.id.clone()).collect();
        let new = posts.into_iter().filter(|post| known.insert(post.id.clone()));
        // Drop the author's name, because a static copy of the status page cannot prove who wrote a post.
        let writes: Vec<_> = new.map(|post| StatusPost { by: None, ..post }.to_write()).collect();
        let count = writes.len();
        if count > 0 {
            self.write_records(writes).await?;
        }
        Ok(count + withdrawn)
    }

    /// Stores a withdrawal for each tombstone that none covers yet, and returns how many.
    async fn import_tombstones(
        &self,
        mut tombstones: Vec<StatusPost>,
        stored: &[StatusPost],
    ) -> Result<usize, PortError> {
        let mut withdrawals: Vec<StatusWithdrawal> = self.read_records(RecordFilter::All).await?;
        // Whole incidents come first, because they cover the tombstones of their other posts.
        tombstones.sort_by_key(|tombstone| !tombstone.opens_incident());
        let mut count = 0;
        for tombstone in &tombstones {
            if withdrawals.iter().any(|withdrawal| withdrawal.covers_post(tombstone)) {
                continue;
            }
            let withdrawal =
                StatusWithdrawal::from_tombstone(tombstone, stored.iter().find(|post| post.id == tombstone.id));
            count += usize::from(self.compare_and_write_record(None, withdrawal.to_write()).await?);
            withdrawals.push(withdrawal);
        }
        Ok(count)
    }
}
