//! Recognizes a table's columns by their names, without regard to letter case, spaces and punctuation.

use std::collections::BTreeMap;

pub(crate) struct TableLayout {
    pub columns: &'static [Column],
    /// Whether a table with these columns can be used. The first line for which this holds is the header.
    pub is_usable: fn(&ColumnMap) -> bool,
    /// A header to suggest in messages.
    pub example: &'static str,
}

pub(crate) struct Column {
    pub key: &'static str,
    /// The accepted names in lower case, separated by commas, the preferred one first.
    names: &'static str,
    /// Whether every column with one of the names is read, also `mail 2`, and not only the preferred one.
    is_repeatable: bool,
}

/// For each key, the positions of the columns that are read for it.
#[derive(Default, PartialEq, Eq)]
pub(crate) struct ColumnMap(BTreeMap<&'static str, Vec<usize>>);

impl Column {
    pub(crate) const fn single(key: &'static str, names: &'static str) -> Self {
        Self { key, names, is_repeatable: false }
    }

    pub(crate) const fn repeatable(key: &'static str, names: &'static str) -> Self {
        Self { key, names, is_repeatable: true }
    }

    /// The position of a normalized header among the accepted names.
    pub(super) fn rank_of(&self, header: &str) -> Option<usize> {
        let unnumbered = header.strip_suffix(|c: char| c.is_ascii_digit()).filter(|_| self.is_repeatable);
        let header = unnumbered.unwrap_or(header);
        self.names.split(',').position(|name| name.bytes().filter(|byte| *byte != b' ').eq(header.bytes()))
    }
}

/// Reduces a header to its letters and digits in lower case: `Position (U)` becomes `positionu`.
pub(super) fn normalize_header(header: &str) -> String {
    header.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

impl ColumnMap {
    /// `reads_all` treats every column as repeatable, for JSON, in which each object may use other names.
    pub(super) fn from_headers(headers: &[String], layout: &TableLayout, reads_all: bool) -> Self {
        let headers: Vec<String> = headers.iter().map(|header| normalize_header(header)).collect();
        let mut map = Self::default();
        for column in layout.columns {
            let ranked = headers.iter().enumerate().filter_map(|(at, header)| Some((column.rank_of(header)?, at)));
            let mut ranked: Vec<(usize, usize)> = ranked.collect();
            ranked.sort_unstable();
            if !column.is_repeatable && !reads_all {
                ranked.truncate(1);
            }
            map.0.insert(column.key, ranked.into_iter().map(|(_, at)| at).collect());
        }
        map
    }

    pub(crate) fn indexes(&self, key: &str) -> &[usize] {
        self.0.get(key).map(Vec::as_slice).unwrap_or_default()
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        !self.indexes(key).is_empty()
    }

    /// Reads only the column at `index` for `key`.
    pub(crate) fn keep_only(&mut self, key: &'static str, index: usize) {
        self.0.insert(key, vec![index]);
    }

    pub(super) fn is_read(&self, index: usize) -> bool {
        self.0.values().any(|indexes| indexes.contains(&index))
    }

    pub(super) fn count_read(&self) -> usize {
        self.0.values().map(Vec::len).sum()
    }
}
