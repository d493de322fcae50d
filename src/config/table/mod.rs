//! The one reader for tables that other programs write: CSV as spreadsheets, inventories and billing systems save it,
//! or a JSON list of objects.
//!
//! A cell or row that cannot be read is noted and skipped. A table that is damaged as a whole, or has no rows, is an
//! error, so that it never takes the place of a good one.

mod columns;
mod csv;
mod encoding;
mod json;
mod notes;
mod summary;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::path::Path;

pub(crate) use columns::{Column, ColumnMap, TableLayout};
pub(crate) use encoding::decode_export;
pub(crate) use notes::{GroupedNotes, quote_cell};
pub use summary::{TableReport, TableSummary};

use crate::mistakes::closest_match;

/// The size limit of a table in bytes; enough for 100,000 customers.
pub const TABLE_MAX: usize = 16 << 20;

/// What databases, spreadsheets and people write into a cell that has no value.
const PLACEHOLDERS: [&str; 7] = ["null", "\\N", "none", "n/a", "#n/a", "-", "–"];

pub(crate) struct Table {
    headers: Vec<String>,
    pub columns: ColumnMap,
    pub rows: Vec<Row>,
    /// What was skipped so far. [`Table::summarize`] completes it.
    summary: TableSummary,
    /// The rows of a JSON table have no cells for its unread keys.
    unread_keys_with_at_sign: BTreeSet<String>,
}

pub(crate) struct Row {
    /// The line on which the row begins; in JSON, the number of the object.
    pub line: usize,
    pub cells: Vec<String>,
}

/// Reads the bytes of a table.
///
/// # Errors
/// The file cannot be read or is too large.
pub fn read_table_file(path: &Path) -> Result<Vec<u8>, String> {
    crate::files::read_bytes(path, TABLE_MAX as u64).map_err(|why| why.to_string())
}

impl Table {
    /// # Errors
    /// The bytes are not such a table, or it is damaged or has no rows.
    pub(crate) fn parse(bytes: &[u8], layout: &TableLayout, notes: &mut GroupedNotes) -> Result<Self, String> {
        let text = decode_export(bytes, notes)?;
        if text.trim().is_empty() {
            return Err("it is empty".to_owned());
        }
        let table = if json::is_json(&text) {
            json::parse_json(&text, layout, notes)?
        } else {
            csv::parse_csv(&text, layout, notes)?
        };
        if table.rows.is_empty() && table.summary.rows_left_out == 0 {
            return Err("it names the columns and has no rows".to_owned());
        }
        let absent = || layout.columns.iter().map(|column| column.key).filter(|key| !table.columns.has(key));
        for header in table.unread_headers() {
            if let Some(near) = closest_match(&header, absent()) {
                let text = format!("the column {} is not read; did you mean {near}?", quote_cell(&header));
                notes.add(("header", near), table.summary.title_lines + 1, text);
            }
        }
        Ok(table)
    }

    /// The row's filled cells in the columns for `key`, from the column with the preferred name on.
    pub(crate) fn cells<'a>(&'a self, row: &'a Row, key: &str) -> impl Iterator<Item = &'a str> + use<'a> {
        let cells = self.columns.indexes(key).iter().filter_map(|at| row.cells.get(*at)).map(String::as_str);
        cells.filter(|cell| !cell.is_empty() && !PLACEHOLDERS.iter().any(|word| word.eq_ignore_ascii_case(cell)))
    }

    pub(crate) fn cell<'a>(&'a self, row: &'a Row, key: &str) -> Option<&'a str> {
        self.cells(row, key).next()
    }

    /// The names of the columns that are not read. A column without a name is listed only if it has a value.
    fn unread_headers(&self) -> Vec<String> {
        let is_filled = |at: usize| self.rows.iter().any(|row| row.cells.get(at).is_some_and(|cell| !cell.is_empty()));
        let unread = self.headers.iter().enumerate().filter(|(at, _)| !self.columns.is_read(*at));
        let named = unread.filter_map(|(at, header)| match header.as_str() {
            "" => is_filled(at).then(|| format!("column {}", at + 1)),
            _ => Some(header.clone()),
        });
        named.chain(self.summary.unread_columns.iter().cloned()).collect()
    }

    /// Notes the unread columns that may hold email addresses. The summary names only the first unread columns.
    pub(crate) fn note_unread_addresses(&self, notes: &mut GroupedNotes) {
        let has_at_sign =
            |at: usize| self.rows.iter().any(|row| row.cells.get(at).is_some_and(|cell| cell.contains('@')));
        let unread = self.headers.iter().enumerate().filter(|(at, _)| !self.columns.is_read(*at) && has_at_sign(*at));
        let names: Vec<String> = unread
            .map(|(_, header)| header)
            .chain(&self.unread_keys_with_at_sign)
            .map(|name| quote_cell(name))
            .collect();

        if !names.is_empty() {
            let text = format!("no address was read; if they are in {}, name that column mail", names.join(" or "));
            notes.add(("header", "addresses"), self.summary.title_lines + 1, text);
        }
    }

    /// Says what was read. `contents` describes the `entries` that the caller made of the rows, and `rows_left_out`
    /// counts the rows that it could not use.
    ///
    /// # Errors
    /// There are no entries.
    pub(crate) fn summarize(
        &self,
        entries: usize,
        contents: String,
        rows_left_out: usize,
    ) -> Result<TableSummary, String> {
        if entries == 0 {
            return Err("none of its rows can be read".to_owned());
        }
        Ok(TableSummary {
            entries,
            contents,
            rows_left_out: self.summary.rows_left_out + rows_left_out,
            title_lines: self.summary.title_lines,
            unread_columns: self.unread_headers(),
            unfinished_line: self.summary.unfinished_line,
        })
    }
}

/// Refuses a cell whose value a spreadsheet has lost: a rounded number such as `2.10235E+11`, or an error such as
/// `#REF!`.
///
/// # Errors
/// The cell is one of these.
pub(crate) fn ensure_intact(cell: &str) -> Result<&str, String> {
    let is_number = |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_digit() || ".,".contains(c));
    match cell.split_once("E+").or_else(|| cell.split_once("e+")) {
        Some((digits, exponent)) if is_number(digits) && is_number(exponent) => Err(format!(
            "{} was rounded by a spreadsheet; format the column as text, and enter the number again",
            quote_cell(cell)
        )),
        _ if cell.starts_with('#') && cell.ends_with(['!', '?']) => {
            Err(format!("{} is an error of a spreadsheet; correct its formula", quote_cell(cell)))
        }
        _ => Ok(cell),
    }
}

/// Removes the decimals that exports add to whole numbers: `22.0` becomes `22`.
pub(crate) fn without_zero_decimals(cell: &str) -> &str {
    let whole = [".0", ".00"].iter().find_map(|decimals| cell.strip_suffix(*decimals));
    whole.filter(|whole| !whole.is_empty() && whole.bytes().all(|byte| byte.is_ascii_digit())).unwrap_or(cell)
}
