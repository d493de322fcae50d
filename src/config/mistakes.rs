//! Collects all mistakes in configuration files, each with its position and a suggested fix.

use std::collections::BTreeMap;
use std::fmt;

pub(crate) use pitlane_model::text::spelling::closest_match;

use super::yaml_tree::YamlNode;

/// A line and a column, both counted from 1 as in editors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
pub struct SourcePosition {
    pub line: usize,
    pub column: usize,
}

impl SourcePosition {
    pub const START: Self = Self { line: 1, column: 1 };

    /// Converts a parser's position, whose lines count from 1 and columns from 0.
    pub(crate) fn from_parser_position(line: usize, column_from_zero: usize) -> Self {
        Self { line: line.max(1), column: column_from_zero + 1 }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Mistake {
    pub file: String,
    #[serde(flatten)]
    pub place: SourcePosition,
    pub text: String,
    /// The dotted path of the key that is wrong; empty if the mistake is not tied to one.
    #[serde(skip)]
    pub(crate) key_path: String,
    /// Whether the mistake is that the key's value is null.
    #[serde(skip)]
    pub(crate) is_null_value: bool,
}

impl Mistake {
    pub(crate) fn new(file: &str, place: SourcePosition, text: impl Into<String>) -> Self {
        Self { file: file.to_owned(), place, text: text.into(), key_path: String::new(), is_null_value: false }
    }

    /// Whether the mistake is about the key at `path` or a key below it.
    pub(crate) fn is_at_or_below_key(&self, dotted_key: &str) -> bool {
        self.key_path.strip_prefix(dotted_key).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}:{}: {}", self.file, self.place.line, self.place.column, self.text)
    }
}

/// The mistakes and notes collected so far, across all files.
#[derive(Clone, Debug, Default, PartialEq, Eq, thiserror::Error)]
pub struct Mistakes {
    current_file: String,
    all: Vec<Mistake>,
    /// Warnings about settings that are valid but may be unintended.
    notes: Vec<Mistake>,
    /// Set while the files are read a second time, without the entries that had mistakes.
    pub(crate) unused: Option<Box<crate::unused_entries::UnusedEntries>>,
}

impl Mistakes {
    pub fn for_file(file: impl Into<String>) -> Self {
        Self { current_file: file.into(), ..Self::default() }
    }

    /// The file to which new mistakes are attributed.
    pub(crate) fn current_file(&self) -> &str {
        &self.current_file
    }

    /// Attributes all following mistakes to `file`.
    pub fn switch_to_file(&mut self, file: impl Into<String>) {
        self.current_file = file.into();
    }

    /// Attributes mistakes to `file` while `read` runs, then switches back.
    pub(crate) fn with_mistakes_attributed_to_file<T>(
        &mut self,
        file: &std::path::Path,
        read: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let here = std::mem::replace(&mut self.current_file, file.display().to_string());
        let found = read(self);
        self.current_file = here;
        found
    }

    pub fn add_mistake(&mut self, place: SourcePosition, text: impl Into<String>) {
        self.all.push(Mistake::new(&self.current_file, place, text));
    }

    /// Adds a mistake about the key at the dotted `path`.
    pub(crate) fn add_key_mistake(&mut self, path: &str, place: SourcePosition, text: String) {
        self.all.push(Mistake { key_path: path.to_owned(), ..Mistake::new(&self.current_file, place, text) });
    }

    /// Adds a mistake about a value of the wrong type at the dotted `path`.
    pub(crate) fn add_type_mistake(&mut self, path: &str, value: &YamlNode, text: String) {
        let mistake = Mistake::new(&self.current_file, value.place, text);
        self.all.push(Mistake { key_path: path.to_owned(), is_null_value: value.is_null(), ..mistake });
    }

    /// Appends an example to the mistakes about the key at the dotted `path` in the current file.
    pub(crate) fn append_example(&mut self, path: &str, example: &str) {
        for mistake in self.all.iter_mut().filter(|one| one.key_path == path && one.file == self.current_file) {
            mistake.text += &format!("; write for example {example}");
        }
    }

    pub(crate) fn add_note(&mut self, place: SourcePosition, text: impl Into<String>) {
        self.notes.push(Mistake::new(&self.current_file, place, text));
    }

    /// Whether the entry at this dotted path of the current file is left out because of a mistake.
    pub(crate) fn is_left_out(&self, entry: &str) -> bool {
        self.unused.as_ref().is_some_and(|unused| unused.is_left_out(&self.current_file, entry))
    }

    /// If entries may be left out, accepts all but the first `count` mistakes. Returns whether there were any.
    pub(crate) fn tolerate_mistakes_after(&mut self, count: usize, consequence: &str) -> bool {
        let (Some(unused), Some(first)) = (&mut self.unused, self.all.get(count)) else { return false };
        unused.report(consequence, first);
        self.all.truncate(count);
        true
    }

    pub fn notes(&self) -> &[Mistake] {
        &self.notes
    }

    /// Removes and returns the notes, so that each is reported once.
    pub fn take_notes(&mut self) -> Vec<Mistake> {
        std::mem::take(&mut self.notes)
    }

    pub fn as_slice(&self) -> &[Mistake] {
        &self.all
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// Returns `value` if there are no mistakes; otherwise the mistakes, sorted by position within each file.
    pub fn into_result<T>(mut self, value: Option<T>) -> Result<T, Self> {
        let mut files: BTreeMap<String, usize> = BTreeMap::new();
        for mistake in &self.all {
            let next = files.len();
            files.entry(mistake.file.clone()).or_insert(next);
        }
        self.all.sort_by_key(|m| (files.get(&m.file).copied(), m.place));
        self.all.dedup();
        match value {
            Some(value) if self.all.is_empty() => Ok(value),
            _ => Err(self),
        }
    }
}

impl fmt::Display for Mistakes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (i, mistake) in self.all.iter().enumerate() {
            if i > 0 {
                f.write_str("\n")?;
            }
            mistake.fmt(f)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mistake_belongs_to_a_section_by_its_path_and_not_by_its_text() {
        let mut all = Mistakes::default();
        for path in ["store.postgres", "store.postgres.url", "store.postgresql", "store"] {
            all.add_key_mistake(path, SourcePosition::START, "it is wrong".to_owned());
        }
        all.add_mistake(SourcePosition::START, "store.postgres is only mentioned");
        let within: Vec<bool> =
            all.as_slice().iter().map(|mistake| mistake.is_at_or_below_key("store.postgres")).collect();
        assert_eq!(within, [true, true, false, false, false]);
    }

    #[test]
    fn mistakes_come_in_reading_order_file_by_file() {
        let mut all = Mistakes::for_file("b.yaml");
        all.add_mistake(SourcePosition { line: 2, column: 1 }, "two");
        all.add_mistake(SourcePosition { line: 1, column: 5 }, "one");
        all.switch_to_file("a.yaml");
        all.add_mistake(SourcePosition::START, "three");
        let said = all.into_result(Some(())).expect_err("there are mistakes").to_string();
        assert_eq!(said, "b.yaml:1:5: one\nb.yaml:2:1: two\na.yaml:1:1: three");
    }
}
