//! The last good copy of a table, kept in the state directory so that it outlasts a reload and a restart.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::table::{TableSummary, read_table_file};

#[derive(Clone, Debug)]
pub struct TableCopy {
    path: PathBuf,
}

impl TableCopy {
    pub fn of_customers(state_dir: &Path) -> Self {
        Self { path: state_dir.join("tables/customers") }
    }

    pub fn of_machines(state_dir: &Path) -> Self {
        Self { path: state_dir.join("tables/machines") }
    }

    /// Returns the copy, and how long ago the table was last read with this content.
    pub fn load(&self) -> Option<(Vec<u8>, Duration)> {
        let confirmed_at = fs::metadata(&self.path).and_then(|about| about.modified()).ok()?;
        Some((read_table_file(&self.path).ok()?, confirmed_at.elapsed().unwrap_or_default()))
    }

    /// Tells a table that was cut off in its last row from one whose last row was typed without its empty cells. Only
    /// the first is shorter than the copy and ends in a row that the copy does not have.
    ///
    /// # Errors
    /// The table in `bytes`, which `summary` describes, was cut off.
    pub fn ensure_not_cut_off(&self, bytes: &[u8], summary: &TableSummary) -> Result<(), String> {
        let Some(line) = summary.unfinished_line else { return Ok(()) };
        let Some((saved, _)) = self.load() else { return Ok(()) };
        let is_line_break = |byte: &u8| matches!(*byte, b'\r' | b'\n');
        let last_row = bytes.rsplit(is_line_break).next().unwrap_or_default();
        if saved.len() <= bytes.len() || saved.split(is_line_break).any(|row| row == last_row) {
            return Ok(());
        }
        Err(format!(
            "line {line}: the file ends in the middle of this row; if it is complete, end it with a line break"
        ))
    }

    /// Replaces the copy atomically. If the content is the same, only its time is renewed.
    ///
    /// # Errors
    /// Any I/O error; the previous copy is then unchanged.
    pub fn save(&self, bytes: &[u8]) -> io::Result<()> {
        if read_table_file(&self.path).is_ok_and(|saved| saved == bytes) {
            return File::open(&self.path)?.set_modified(SystemTime::now());
        }
        if let Some(dir) = self.path.parent() {
            DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
        }
        pitlane_files::write_atomically(&self.path, bytes, 0o600, None)
    }

    /// # Errors
    /// There is a copy, and it cannot be deleted.
    pub fn delete(&self) -> io::Result<()> {
        fs::remove_file(&self.path).or_else(|why| if why.kind() == ErrorKind::NotFound { Ok(()) } else { Err(why) })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::machines::parse_machine_table;
    use crate::mistakes::Mistakes;

    #[test]
    fn a_short_last_row_is_refused_only_if_the_copy_shows_that_the_file_was_cut_off() {
        let dir = tempfile::tempdir().expect("a directory");
        let copy = TableCopy::of_machines(dir.path());
        let is_accepted = |rows: &str| {
            let text = format!("node,serial,rack\n{rows}");
            let read = parse_machine_table(text.as_bytes(), &BTreeSet::new(), &mut Mistakes::default());
            copy.ensure_not_cut_off(text.as_bytes(), &read.expect("a table").1).is_ok()
        };
        assert!(is_accepted("a,A1,1\nb,B"), "there is no copy yet");
        copy.save(b"node,serial,rack\na,A1,1\nb,B2,2\nc,C3").expect("writable");
        assert!(!is_accepted("a,A1,1\nb,B"));
        for typed in ["a,A1,1\nb,B\n", "a,A1,1\nb,B2,2\nc,C3", "a,A1,1\nc,C3", "a,A1,1\nb,B2,2\nc,C3,3\nd,D4"] {
            assert!(is_accepted(typed), "{typed}");
        }
    }
}
