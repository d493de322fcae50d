//! Reads and writes the records of the status page.

use std::collections::BTreeSet;

use pitlane_model::record::{Record as _, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::status_page::{ObservedDays, OperatorShift, StatusPageData, StatusPageSettings, StatusPost};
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
        let site = StatusPageData::new(
            settings,
            self.read_records(RecordFilter::All).await?,
            self.read_records(RecordFilter::All).await?,
            &shifts,
            now,
        );
        Ok(StatusPageData { observed, ..site })
    }

    /// Imports posts that were read from a static copy of the status page, and returns how many were new. A post that
    /// is already stored is never replaced.
    ///
    /// # Errors
    /// Fails if the store cannot be read or written.
    pub async fn import_new_status_posts(&self, posts: Vec<StatusPost>) -> Result<usize, PortError> {
        let mut known: BTreeSet<String> =
            self.read_records::<StatusPost>(RecordFilter::All).await?.into_iter().map(|post| post.id).collect();
        let new = posts.into_iter().filter(|post| known.insert(post.id.clone()));
        // Drop the author's name, because a static copy of the status page cannot prove who wrote a post.
        let writes: Vec<_> = new.map(|post| StatusPost { by: None, ..post }.to_write()).collect();
        let count = writes.len();
        if count > 0 {
            self.write_records(writes).await?;
        }
        Ok(count)
    }
}
