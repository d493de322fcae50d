//! A table as spreadsheets and other programs save it: any of the usual delimiters, and names in the first line.

use csv::{ReaderBuilder, StringRecord, Trim};

use super::mistakes::{Mistakes, Place};

const DELIMITERS: [u8; 4] = [b',', b';', b'\t', b'|'];

pub struct Table {
    /// In small letters.
    pub head: Vec<String>,
    pub rows: Vec<(Place, StringRecord)>,
}

impl Table {
    pub fn of_csv(text: &str, mistakes: &mut Mistakes) -> Self {
        // Excel writes its delimiter into a line of its own.
        let (skipped, text) = match text.split_once('\n') {
            Some((first, rest)) if first.starts_with("sep=") => (1, rest),
            _ => (0, text),
        };
        // The reader counts lines wrongly where they end otherwise.
        let text = text.replace("\r\n", "\n").replace('\r', "\n");
        let head = text.lines().find(|line| !line.trim().is_empty()).unwrap_or_default();
        let times = |delimiter: &u8| head.bytes().filter(|byte| byte == delimiter).count();
        let delimiter = DELIMITERS.into_iter().max_by_key(|delimiter| (times(delimiter), *delimiter == b','));
        let mut reader = ReaderBuilder::new();
        let reader = reader.delimiter(delimiter.unwrap_or(b',')).flexible(true).trim(Trim::All);
        let mut reader = reader.from_reader(text.as_bytes());
        let head =
            reader.headers().map(|head| head.iter().map(str::to_lowercase).collect()).unwrap_or_default();
        let place =
            |at: Option<&csv::Position>| Place::of(at.map_or(1, |at| at.line() as usize + skipped), 0);
        let mut rows = Vec::new();
        for row in reader.records() {
            match row {
                Ok(row) if row.iter().all(str::is_empty) => {}
                Ok(row) => rows.push((place(row.position()), row)),
                Err(why) => mistakes
                    .note(place(why.position()), "this row cannot be read; save the table anew as CSV"),
            }
        }
        Self { head, rows }
    }

    /// The column with the first of these names that the table has.
    pub fn column(&self, names: &[&str]) -> Option<usize> {
        names.iter().find_map(|name| self.head.iter().position(|head| head.replace('_', " ") == *name))
    }
}
