//! The reminders that were sent about the status page, and the state of its static copy.

use serde::{Deserialize, Serialize};

use crate::notice::NoticeId;
use crate::record::Record;
use crate::time::Time;

/// The results of uploading the status page's static copy since this process started.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StaticCopyStatus {
    /// When the static copy was last uploaded or found to be up to date.
    pub good_at: Option<Time>,
    pub failing_since: Option<Time>,
    pub error: Option<String>,
}

/// A reminder that was sent and whose cause persists. The leader stores it together with the notice.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SentReminder {
    pub cause: String,
    pub notice: NoticeId,
    pub title: String,
}

impl Record for SentReminder {
    const KIND: &'static str = "status-reminder";

    fn key(&self) -> String {
        self.cause.clone()
    }
}
