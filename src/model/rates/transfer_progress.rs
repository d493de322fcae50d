//! How far a running migration has come. The figures are only displayed.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::BytesPerSecond;
use crate::text::words::format_size;

/// The copy that a migration is making: each local disk in turn, and then the memory.
///
/// There is no percentage. The log's total is the configured memory, of which unused pages are never sent, and changed
/// ones are sent again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TransferProgress {
    pub is_disk: bool,
    pub sent_bytes: u64,
    /// `None` if the copy has just begun, or stands still.
    pub bytes_per_sec: Option<u64>,
}

impl fmt::Display for TransferProgress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let source = if self.is_disk { " of a disk" } else { "" };
        write!(f, "{}{source} sent", format_size(self.sent_bytes))?;
        match self.bytes_per_sec {
            Some(rate) => write!(f, ", {}", BytesPerSecond(rate)),
            None => Ok(()),
        }
    }
}
