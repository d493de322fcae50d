//! Notes about a file that may repeat one mistake in every row. Each kind is reported once, with its other lines.

use std::collections::BTreeMap;

use pitlane_model::text::sanitize::sanitize_name;
use pitlane_model::text::words::{format_count, format_list};

use crate::mistakes::{Mistakes, SourcePosition};

/// What a note is about, such as a column, and what is wrong with it.
type NoteKind = (&'static str, &'static str);

/// For each kind, the text of its first note and all its lines.
#[derive(Default)]
pub(crate) struct GroupedNotes(BTreeMap<NoteKind, (String, Vec<usize>)>);

impl GroupedNotes {
    pub(crate) fn add(&mut self, kind: NoteKind, line: usize, text: impl Into<String>) {
        let (_, lines) = self.0.entry(kind).or_insert_with(|| (text.into(), Vec::new()));
        if lines.last() != Some(&line) {
            lines.push(line);
        }
    }

    /// Adds the notes to `mistakes`, in the order of their first lines.
    pub(crate) fn report(self, mistakes: &mut Mistakes) {
        let mut notes: Vec<(String, Vec<usize>)> = self.0.into_values().collect();
        notes.sort_by_key(|(_, lines)| lines[0]);
        for (text, lines) in notes {
            let others = match &lines[1..] {
                [] => String::new(),
                others => {
                    format!(" (likewise in {}: {})", format_count(others.len(), "other line"), format_list(others))
                }
            };
            mistakes.add_note(SourcePosition::from_parser_position(lines[0], 0), text + &others);
        }
    }
}

/// Quotes text from a file for a message, shortened and on one line.
pub(crate) fn quote_cell(text: &str) -> String {
    format!("{:?}", sanitize_name(text))
}
