//! A view of one group of keys in a file, for checking rules that span several keys.
//!
//! It exposes only individually valid values. Invalid ones were reported during parsing and cause no further mistakes.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::Path;

use serde::Deserialize;
use serde_json::Value;

use super::formats::is_unencrypted_remote;
use super::mistakes::Mistakes;
use super::reader::{CheckedDocument, join_key_path};
use super::yaml_tree::{YamlValue, path_segments};

pub(crate) struct SectionChecker<'a> {
    document: &'a CheckedDocument,
    path: String,
    mistakes: &'a mut Mistakes,
}

impl<'a> SectionChecker<'a> {
    /// Creates a checker whose section is the whole file.
    pub(crate) fn for_document(document: &'a CheckedDocument, mistakes: &'a mut Mistakes) -> Self {
        Self { document, path: String::new(), mistakes }
    }

    /// The group of keys under `key`, if it is present.
    pub(crate) fn subsection(&mut self, key: &str) -> Option<SectionChecker<'_>> {
        if !self.has_valid_value(key) {
            return None;
        }
        Some(SectionChecker { document: self.document, path: join_key_path(&self.path, key), mistakes: self.mistakes })
    }

    fn value_at(&self, key: &str) -> Option<&'a Value> {
        let path = join_key_path(&self.path, key);
        let found = path_segments(&path).try_fold(&self.document.json, |json, step| match json {
            Value::Array(items) => items.get(step.parse::<usize>().ok()?),
            _ => json.get(step),
        });
        found.filter(|value| !value.is_null())
    }

    /// Whether `key` is present with a valid value.
    pub(crate) fn has_valid_value(&self, key: &str) -> bool {
        self.value_at(key).is_some()
    }

    /// Whether `key` is in the file at all, even with an invalid value or a misspelt name.
    pub(crate) fn is_key_in_file(&self, key: &str) -> bool {
        let path = join_key_path(&self.path, key);
        self.document.root.find_path(&path).is_some() || self.document.misspelt.contains(&path)
    }

    pub(crate) fn get<T: Deserialize<'a>>(&self, key: &str) -> Option<T> {
        T::deserialize(self.value_at(key)?).ok()
    }

    pub(crate) fn get_str(&self, key: &str) -> Option<&'a str> {
        self.value_at(key)?.as_str()
    }

    /// The text as it is in the file, before a reference is resolved or a value converted.
    pub(crate) fn raw_text(&self, key: &str) -> Option<&'a str> {
        match &self.document.root.find_path(&join_key_path(&self.path, key))?.kind {
            YamlValue::Scalar { text, .. } => Some(text),
            _ => None,
        }
    }

    pub(crate) fn get_list(&self, key: &str) -> &'a [Value] {
        self.value_at(key).and_then(Value::as_array).map(Vec::as_slice).unwrap_or_default()
    }

    /// The keys of the group under `key`.
    pub(crate) fn child_keys(&self, key: &str) -> Vec<&'a str> {
        let group = self.value_at(key).and_then(Value::as_object);
        group.into_iter().flat_map(|group| group.keys().map(String::as_str)).collect()
    }

    /// Reports a mistake at the position of `key`, or where it should be if it is missing.
    pub(crate) fn report_mistake(&mut self, key: &str, text: impl Display) {
        let path = join_key_path(&self.path, key);
        let place = self.document.root.nearest_node(&path).place;
        let text = if path.is_empty() { text.to_string() } else { format!("{path}: {text}") };
        self.mistakes.add_key_mistake(&path, place, text);
    }

    pub(crate) fn mistakes(&mut self) -> &mut Mistakes {
        self.mistakes
    }

    /// Appends an example to the mistakes that were reported for `key`.
    pub(crate) fn append_example(&mut self, key: &str, example: &str) {
        self.mistakes.append_example(&join_key_path(&self.path, key), example);
    }

    /// Adds a note about a value that is valid but may be unintended.
    pub(crate) fn add_note(&mut self, key: &str, text: impl Display) {
        let path = join_key_path(&self.path, key);
        self.mistakes.add_note(self.document.root.nearest_node(&path).place, format!("{path}: {text}"));
    }

    /// Attributes mistakes to the referenced `file` while `read` runs.
    pub(crate) fn with_mistakes_attributed_to_file<T>(
        &mut self,
        file: &Path,
        read: impl FnOnce(&mut Mistakes) -> T,
    ) -> T {
        self.mistakes.with_mistakes_attributed_to_file(file, read)
    }

    /// Requires exactly one of `keys`.
    pub(crate) fn report_unless_exactly_one_key_set(&mut self, keys: &[&str]) {
        let written = keys.iter().filter(|key| self.is_key_in_file(key)).count();
        if written != 1 {
            self.report_mistake("", format!("write one of {}", keys.join(", ")));
        }
    }

    pub(crate) fn report_if_both_keys_set(&mut self, first_key: &str, second_key: &str) {
        if self.has_valid_value(first_key) && self.has_valid_value(second_key) {
            self.report_mistake(
                second_key,
                format!("write {first_key} or {second_key}, not both: which one should count?"),
            );
        }
    }

    pub(crate) fn report_if_only_one_key_set(&mut self, first_key: &str, second_key: &str) {
        for (here, lacks) in [(first_key, second_key), (second_key, first_key)] {
            if self.has_valid_value(here) && !self.is_key_in_file(lacks) {
                self.report_mistake(here, format!("it needs {lacks} beside it"));
            }
        }
    }

    /// Requires that no two entries of the list at `list_key` have the same value for `key`.
    pub(crate) fn report_duplicate_values_in_list(&mut self, list_key: &str, key: &str) {
        let mut seen = BTreeSet::new();
        for (i, item) in self.get_list(list_key).iter().enumerate() {
            if let Some(value) = item[key].as_str().filter(|value| !seen.insert(*value)) {
                self.report_mistake(&format!("{list_key}.{i}.{key}"), format!("{value} is there twice; keep one"));
            }
        }
    }

    /// Reports each of `secret_keys` whose secret would be sent over plain HTTP to another machine. `url` is the key
    /// that holds the address or the list of addresses.
    pub(crate) fn report_secrets_sent_without_https(&mut self, url: &str, secret_keys: &[&str]) {
        let mut urls = self.get_str(url).into_iter().chain(self.get_list(url).iter().filter_map(Value::as_str));
        let Some(open) = urls.find(|url| is_unencrypted_remote(url)) else { return };
        for key in secret_keys {
            if self.has_valid_value(key) {
                self.report_mistake(key, format!("{open} would send it unencrypted; write https://"));
            }
        }
    }
}
