//! The one line that says what was read of a table and what was not.

use std::fmt;

use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::format_count;
use serde::Serialize;

/// How many unread columns the line names. The JSON has all of them.
const NAMED_COLUMNS_MAX: usize = 30;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct TableSummary {
    /// The number of customers or machines.
    pub entries: usize,
    /// For example `5 customers, 4 with an address, 7 guests`.
    pub contents: String,
    pub rows_left_out: usize,
    /// The number of lines above the header.
    pub title_lines: usize,
    pub unread_columns: Vec<String>,
    /// The line of a short last row without a line break. Both a file that is cut off and one typed by hand end so.
    #[serde(skip)]
    pub unfinished_line: Option<usize>,
}

/// The result of reading one configured table.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct TableReport {
    /// The key of the configuration that names the table, such as `customers.file`.
    pub key: &'static str,
    pub read: Option<TableSummary>,
    /// Why nothing was read, and what follows from that.
    pub error: Option<String>,
}

impl TableReport {
    pub fn new(key: &'static str, result: Result<TableSummary, String>) -> Self {
        Self { key, error: result.as_ref().err().cloned(), read: result.ok() }
    }

    pub fn is_readable(&self) -> bool {
        self.read.is_some()
    }
}

impl fmt::Display for TableReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.read {
            Some(summary) => write!(f, "{}: {summary}", self.key),
            None => write!(f, "{} cannot be read: {}", self.key, self.error.as_deref().unwrap_or_default()),
        }
    }
}

impl fmt::Display for TableSummary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.contents)?;
        if self.title_lines > 0 {
            write!(f, "; {} above the header skipped", format_count(self.title_lines, "line"))?;
        }
        if self.rows_left_out > 0 {
            write!(f, "; {} left out", format_count(self.rows_left_out, "row"))?;
        }
        let named: Vec<String> =
            self.unread_columns.iter().take(NAMED_COLUMNS_MAX).map(|name| sanitize_name(name)).collect();
        match self.unread_columns.len() - named.len() {
            _ if named.is_empty() => f.write_str("; all columns are read"),
            0 => write!(f, "; columns not read: {}", named.join(", ")),
            more => write!(f, "; columns not read: {} and {more} more", named.join(", ")),
        }
    }
}
