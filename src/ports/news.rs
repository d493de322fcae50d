//! The status page's records.

use std::collections::BTreeSet;

use pitlane_model::news::{PageSettings, Post, Shift, Site};
use pitlane_model::record::{Record as _, Select};
use pitlane_model::seen::Trouble;
use pitlane_model::time::Time;

use super::Records;

impl dyn Records + '_ {
    /// # Errors
    /// The store cannot be read.
    pub async fn site(&self, settings: PageSettings, now: Time) -> Result<Site, Trouble> {
        let shifts: Vec<Shift> = self.read(Select::All).await?;
        Ok(Site::new(settings, self.read(Select::All).await?, self.read(Select::All).await?, &shifts, now))
    }

    /// Stores the posts of a copy that are new, and counts them. A stored post is never replaced.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn merge_posts(&self, posts: Vec<Post>) -> Result<usize, Trouble> {
        let mut known: BTreeSet<String> =
            self.read::<Post>(Select::All).await?.into_iter().map(|post| post.id).collect();
        let new = posts.into_iter().filter(|post| known.insert(post.id.clone()));
        // A copy cannot prove who wrote a post.
        let writes: Vec<_> = new.map(|post| Post { by: None, ..post }.put()).collect();
        let count = writes.len();
        if count > 0 {
            self.write(writes).await?;
        }
        Ok(count)
    }
}
