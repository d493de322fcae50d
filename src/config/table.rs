//! Reads CSV as spreadsheets and other programs export it: with any common delimiter, and column names in the first
//! line.

use csv::{ReaderBuilder, StringRecord, Trim};

use super::mistakes::{Mistakes, SourcePosition};

const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];

pub(crate) struct CsvTable {
    /// The column names, in lower case.
    pub headers: Vec<String>,
    pub rows: Vec<(SourcePosition, StringRecord)>,
}

impl CsvTable {
    pub(crate) fn from_csv(text: &str, mistakes: &mut Mistakes) -> Self {
        // Excel may declare its delimiter in a first line such as `sep=;`.
        let (skipped, text) = match text.split_once('\n') {
            Some((first, rest)) if first.starts_with("sep=") => (1, rest),
            _ => (0, text),
        };
        // Normalize line endings, because the CSV reader miscounts lines that end in a carriage return.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let headers = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
        let times = |delimiter: &u8| headers.bytes().filter(|byte| byte == delimiter).count();
        let delimiter = DELIMITERS.into_iter().max_by_key(|delimiter| (times(delimiter), *delimiter == b','));
        let mut reader = ReaderBuilder::new();
        let reader = reader.delimiter(delimiter.unwrap_or(b',')).flexible(true).trim(Trim::All);
        let mut reader = reader.from_reader(text.as_bytes());
        let headers =
            reader.headers().map(|headers| headers.iter().map(str::to_lowercase).collect()).unwrap_or_default();
        let place = |at: Option<&csv::Position>| {
            SourcePosition::from_parser_position(at.map_or(1, |at| at.line() as usize + skipped), 0)
        };
        let mut rows = Vec::new();
        for row in reader.records() {
            match row {
                Ok(row) if row.iter().all(str::is_empty) => {}
                Ok(row) => rows.push((place(row.position()), row)),
                Err(why) => {
                    mistakes.add_note(place(why.position()), "this row cannot be read; save the table anew as CSV")
                }
            }
        }
        Self { headers, rows }
    }

    /// Returns the index of the column whose header is one of `names`. Earlier names take precedence.
    pub(crate) fn find_column(&self, names: &[&str]) -> Option<usize> {
        names.iter().find_map(|name| self.headers.iter().position(|head| head.replace('_', " ") == *name))
    }
}
