//! An alert's labels, packed into one allocation, because the service may hold a hundred thousand label sets. Eleven
//! typical labels take under 200 bytes this way, and over 500 as a slice of string pairs.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Index;
use std::sync::Arc;

use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// How a label's name is described in the schemas of files.
#[derive(schemars::JsonSchema)]
#[schemars(inline, extend("format" = "label-name"))]
pub struct LabelName(pub String);

/// Label names and values, sorted by name. Cloning is cheap.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Labels(Arc<str>);

impl Labels {
    pub fn new() -> Self {
        Self(Arc::from(""))
    }

    /// If a name occurs twice, the later value wins.
    pub fn from_pairs<N: AsRef<str>, V: AsRef<str>>(mut pairs: Vec<(N, V)>) -> Self {
        if !pairs.is_sorted_by(|a, b| a.0.as_ref() < b.0.as_ref()) {
            // The sort is stable, so duplicates of a name keep their order.
            pairs.sort_by(|a, b| a.0.as_ref().cmp(b.0.as_ref()));
            pairs.reverse();
            pairs.dedup_by(|a, b| a.0.as_ref() == b.0.as_ref());
            pairs.reverse();
        }
        let size = |text: &str| text.len() + 2;
        let mut packed = String::with_capacity(pairs.iter().map(|(n, v)| size(n.as_ref()) + size(v.as_ref())).sum());
        for (name, value) in &pairs {
            append_length_prefixed_text(&mut packed, name.as_ref());
            append_length_prefixed_text(&mut packed, value.as_ref());
        }
        Self(packed.into())
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        // Every turn asks each alert for many labels that it lacks. The names are sorted, so that search can end early.
        let mut candidates = self.iter().take_while(|(known, _)| known.bytes().next() <= name.bytes().next());
        candidates.find(|(known, _)| *known == name).map(|(_, value)| value)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn len(&self) -> usize {
        self.iter().count()
    }

    /// Iterates over the labels, sorted by name.
    pub fn iter(&self) -> LabelIter<'_> {
        LabelIter(&self.0)
    }

    pub fn values(&self) -> impl Iterator<Item = &str> {
        self.iter().map(|(_, value)| value)
    }

    /// Returns a copy with this label added or replaced.
    pub fn with_label(&self, name: &str, value: &str) -> Self {
        Self::from_pairs(self.iter().chain([(name, value)]).collect())
    }
}

impl Default for Labels {
    fn default() -> Self {
        Self::new()
    }
}

/// Appends the length and then the text. The length takes six bits per byte, lowest first, and bit 0x40 marks a
/// continuation. These bytes are ASCII, so the result remains valid UTF-8.
fn append_length_prefixed_text(packed: &mut String, text: &str) {
    let mut remaining_length = text.len();
    while remaining_length > 0x3f {
        packed.push(char::from(0x40 | (remaining_length & 0x3f) as u8));
        remaining_length >>= 6;
    }
    packed.push(char::from(remaining_length as u8));
    packed.push_str(text);
}

/// Splits off the first packed text and returns it with the remainder, or `None` at the end.
fn split_first_packed_text_from_rest(packed: &str) -> Option<(&str, &str)> {
    let mut length = 0;
    let mut shift = 0;
    for (at, byte) in packed.bytes().enumerate() {
        length |= usize::from(byte & 0x3f) << shift;
        if byte & 0x40 == 0 {
            return packed[at + 1..].split_at_checked(length);
        }
        shift += 6;
    }
    None
}

/// An iterator over label names and values.
#[derive(Clone)]
pub struct LabelIter<'a>(&'a str);

impl<'a> Iterator for LabelIter<'a> {
    type Item = (&'a str, &'a str);

    fn next(&mut self) -> Option<Self::Item> {
        let (name, rest) = split_first_packed_text_from_rest(self.0)?;
        let (value, rest) = split_first_packed_text_from_rest(rest)?;
        self.0 = rest;
        Some((name, value))
    }
}

impl<N: AsRef<str>, V: AsRef<str>> FromIterator<(N, V)> for Labels {
    fn from_iter<I: IntoIterator<Item = (N, V)>>(pairs: I) -> Self {
        Self::from_pairs(pairs.into_iter().collect())
    }
}

impl<N: AsRef<str>, V: AsRef<str>, const MANY: usize> From<[(N, V); MANY]> for Labels {
    fn from(pairs: [(N, V); MANY]) -> Self {
        pairs.into_iter().collect()
    }
}

impl From<BTreeMap<String, String>> for Labels {
    fn from(all: BTreeMap<String, String>) -> Self {
        all.into_iter().collect()
    }
}

impl Index<&str> for Labels {
    type Output = str;

    fn index(&self, name: &str) -> &str {
        self.get(name).unwrap_or_else(|| panic!("no label {name}"))
    }
}

impl PartialOrd for Labels {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Labels {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        self.iter().cmp(other.iter())
    }
}

impl fmt::Debug for Labels {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl Serialize for Labels {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de> Deserialize<'de> for Labels {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(LabelsVisitor)
    }
}

struct LabelsVisitor;

impl<'de> Visitor<'de> for LabelsVisitor {
    type Value = Labels;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("labels with texts as values")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Labels, A::Error> {
        let mut pairs: Vec<(
            crate::text::borrowed_text::BorrowedText<'de>,
            crate::text::borrowed_text::BorrowedText<'de>,
        )> = Vec::with_capacity(16);
        while let Some(pair) = map.next_entry()? {
            pairs.push(pair);
        }
        Ok(Labels::from_pairs(pairs))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_labels_are_read_back_sorted_by_name() {
        let long = "ü".repeat(5000);
        let all = [("node", "pve1"), ("", "empty"), ("b", ""), ("a", long.as_str()), ("\u{0}@", "\u{7f}")];
        let labels: Labels = all.into_iter().collect();
        let sorted: BTreeMap<&str, &str> = all.into_iter().collect();
        assert!(labels.iter().eq(sorted.clone()));
        assert_eq!((labels.len(), labels.get("a"), labels.get("c")), (5, Some(long.as_str()), None));
        let json = serde_json::to_string(&labels).expect("JSON");
        assert_eq!(json, serde_json::to_string(&sorted).expect("JSON"));
        assert_eq!(serde_json::from_str::<Labels>(&json).expect("reads"), labels);
    }

    #[test]
    fn lengths_at_every_edge_are_kept() {
        for length in [0, 1, 63, 64, 65, 4095, 4096, 262_143, 262_144] {
            let value = "x".repeat(length);
            let labels = Labels::from_pairs(vec![("a", value.as_str()), ("b", "after")]);
            assert_eq!((labels.get("a"), labels.get("b")), (Some(value.as_str()), Some("after")));
        }
    }

    #[test]
    fn the_later_of_two_values_counts_wherever_it_stands() {
        for pairs in [vec![("a", "1"), ("a", "2")], vec![("a", "1"), ("b", "x"), ("a", "2")]] {
            assert_eq!(Labels::from_pairs(pairs).get("a"), Some("2"));
        }
        assert_eq!(Labels::from_pairs(vec![("a", "1")]).with_label("a", "2"), Labels::from_pairs(vec![("a", "2")]));
    }
}
