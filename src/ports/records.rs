//! Reads and writes [records](pitlane_model::record) outside the turns.

use async_trait::async_trait;
use pitlane_model::record::{Record, RecordFilter, RecordWrite};
use pitlane_model::seen::PortError;
use pitlane_readers::FromJson;

/// Access to stored records. Every instance may read and write them, with or without the lease.
#[async_trait]
pub trait RecordPort: Send + Sync {
    /// Reads the selected documents as JSON, sorted by key.
    async fn read_records_as_json(&self, kind: &'static str, filter: RecordFilter) -> Result<Vec<String>, PortError>;

    /// Applies all writes atomically and durably.
    async fn write_records(&self, writes: Vec<RecordWrite>) -> Result<(), PortError>;

    /// Applies `write` only if its key still holds the document `expected`, or no document if that is `None`. Returns
    /// whether it did. Of several instances that try this at once with different documents, exactly one succeeds.
    async fn compare_and_write_record(&self, expected: Option<String>, write: RecordWrite) -> Result<bool, PortError>;

    /// Removes what is left of deleted records from pitlane's own files. It rewrites the whole store, so call it rarely.
    async fn erase_deleted_records(&self) -> Result<(), PortError>;
}

impl dyn RecordPort + '_ {
    /// Reads and parses the records of type `R` that match the filter.
    ///
    /// # Errors
    /// Fails if the store or one of the documents cannot be read.
    pub async fn read_records<R: Record + FromJson>(&self, filter: RecordFilter) -> Result<Vec<R>, PortError> {
        let documents = self.read_records_as_json(R::KIND, filter).await?;
        parse_record_documents(&documents)
    }

    /// Reads the record with this key, if there is one.
    ///
    /// # Errors
    /// See [`Self::read_records`].
    pub async fn find_record<R: Record + FromJson>(&self, key: String) -> Result<Option<R>, PortError> {
        Ok(self.read_records(RecordFilter::Key(key)).await?.pop())
    }
}

/// Parses what [`RecordPort::read_records_as_json`] returned.
///
/// # Errors
/// One of the documents cannot be read.
pub fn parse_record_documents<R: Record + FromJson>(documents: &[String]) -> Result<Vec<R>, PortError> {
    let unreadable = |why| PortError::BadResponse(format!("a stored {} cannot be read: {why}", R::KIND));
    documents.iter().map(|doc| R::from_json(doc.as_bytes()).map_err(unreadable)).collect()
}
