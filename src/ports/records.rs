//! Reading and writing [records](pitlane_model::record) beside the turns.

use async_trait::async_trait;
use pitlane_model::record::{Record, RecordWrite, Select};
use pitlane_model::seen::Trouble;

/// Every instance may read and write, with or without the lease.
#[async_trait]
pub trait Records: Send + Sync {
    /// As JSON, in the order of their keys.
    async fn documents(&self, kind: &'static str, select: Select) -> Result<Vec<String>, Trouble>;

    /// All or nothing. Durable when it returns.
    async fn write(&self, writes: Vec<RecordWrite>) -> Result<(), Trouble>;
}

impl dyn Records + '_ {
    /// # Errors
    /// The store or one of the documents cannot be read.
    pub async fn read<R: Record>(&self, select: Select) -> Result<Vec<R>, Trouble> {
        let unreadable = |why| Trouble::Nonsense(format!("a stored {} cannot be read: {why}", R::KIND));
        let documents = self.documents(R::KIND, select).await?;
        documents.iter().map(|doc| serde_json::from_str(doc).map_err(unreadable)).collect()
    }

    /// # Errors
    /// As [`Self::read`].
    pub async fn get<R: Record>(&self, key: String) -> Result<Option<R>, Trouble> {
        Ok(self.read(Select::Key(key)).await?.pop())
    }
}
