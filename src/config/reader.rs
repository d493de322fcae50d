//! Reads a file by the JSON Schema of its type: one description for editors, for reading and for messages.
//!
//! Every part is checked, whatever is wrong with its neighbours, so that all mistakes come out at once. A part that is
//! wrong is left out of what goes on to the later checks, so that one mistake is told once.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::mistakes::{Mistakes, Place, meant};
use super::tree::{Entry, Kind, Node, parse};
use super::{files, formats};

/// What a file holds.
pub struct Document {
    /// Everything that is right by itself, as its type has it.
    pub json: Value,
    /// The same with everything that is wrong, and where it stands.
    pub root: Node,
    /// Files that nobody but the service should read, each with the key that names it.
    pub private: Vec<(String, PathBuf)>,
    /// Keys that were misspelt, by the names that were meant.
    pub misspelt: Vec<String>,
    right: bool,
}

impl Document {
    /// The whole as its type, if nothing in it is wrong by itself.
    pub fn value<T: DeserializeOwned>(&self, mistakes: &mut Mistakes) -> Option<T> {
        if !self.right {
            return None;
        }
        // The schema and the type are one; if they ever differ, that is told rather than believed.
        let value = T::deserialize(&self.json);
        value.map_err(|error| mistakes.add(Place::START, format!("cannot be read: {error}"))).ok()
    }
}

/// The schema of a file format, as it is published for editors.
pub fn schema_of<T: JsonSchema>() -> Value {
    let mut schema = schemars::schema_for!(T).to_value();
    let groups = schema.get("$defs").cloned().unwrap_or_default();
    show_defaults(&mut schema, &groups);
    schema
}

/// Defaults as people write them: sizes with their unit, none where nothing is the default, and none for a group whose keys
/// have their own.
fn show_defaults(schema: &mut Value, groups: &Value) {
    match schema {
        Value::Array(all) => all.iter_mut().for_each(|schema| show_defaults(schema, groups)),
        Value::Object(fields) => {
            let group = fields.get("$ref").and_then(Value::as_str).map(|r| &groups[defined(r)]);
            let of_its_keys = group.is_some_and(|g| g["type"] == "object" && g.get("required").is_none());
            if of_its_keys || fields.get("default").is_some_and(|default| default.is_null() || default == "")
            {
                fields.remove("default");
            }
            if let (Some("size"), Some(bytes)) =
                (fields.get("format").and_then(Value::as_str), fields.get("default").and_then(Value::as_u64))
            {
                fields.insert("default".to_owned(), formats::size_text(bytes).into());
            }
            fields.values_mut().for_each(|schema| show_defaults(schema, groups));
        }
        _ => {}
    }
}

/// The name in a reference to a type.
fn defined(reference: &str) -> &str {
    reference.trim_start_matches("#/$defs/")
}

/// Reads a file's text. What it names stays a name.
pub fn read<T: JsonSchema>(text: &str, mistakes: &mut Mistakes) -> Option<Document> {
    checked::<T>(text, None, mistakes)
}

/// Reads the text of a file in this directory, and everything that it names.
pub fn read_in<T: JsonSchema>(directory: &Path, text: &str, mistakes: &mut Mistakes) -> Option<Document> {
    checked::<T>(text, Some(directory), mistakes)
}

fn checked<T: JsonSchema>(text: &str, directory: Option<&Path>, mistakes: &mut Mistakes) -> Option<Document> {
    let root = parse(text, mistakes)?;
    let schema = schema_of::<T>();
    let before = mistakes.list().len();
    let mut checker =
        Checker { whole: &schema, directory, private: Vec::new(), misspelt: Vec::new(), mistakes };
    let json = checker.check(&root, &schema, "").unwrap_or_default();
    let Checker { private, misspelt, .. } = checker;
    Some(Document { json, root, private, misspelt, right: mistakes.list().len() == before })
}

struct Checker<'s, 'm> {
    whole: &'s Value,
    /// Where named files are read; `None`: they are not.
    directory: Option<&'s Path>,
    private: Vec<(String, PathBuf)>,
    misspelt: Vec<String>,
    mistakes: &'m mut Mistakes,
}

impl<'s> Checker<'s, '_> {
    /// The part as JSON, or `None` when it is wrong, which has been told then.
    fn check(&mut self, node: &Node, schema: &'s Value, path: &str) -> Option<Value> {
        let schema = self.resolve(schema, Some(node));
        if let Some(words) = choices(schema) {
            return self.choice(node, &words, path);
        }
        match type_of(schema) {
            "object" => self.object(node, schema, path),
            "array" => self.array(node, schema, path),
            kind => self.scalar(node, schema, kind, path),
        }
    }

    /// Follows references and looks through "or nothing". Of "one or a list of them" the one that was written.
    fn resolve(&self, mut schema: &'s Value, written: Option<&Node>) -> &'s Value {
        let listed = written.is_some_and(|node| matches!(node.kind, Kind::List(_)));
        for _ in 0..8 {
            let inner = schema["$ref"].as_str().map(|r| &self.whole["$defs"][defined(r)]);
            let option = schema["anyOf"].as_array().and_then(|any| {
                let list = any.iter().find(|s| listed && s["type"] == "array");
                list.or_else(|| any.iter().find(|s| s["type"] != "null"))
            });
            match inner.or(option) {
                Some(next) => schema = next,
                None => break,
            }
        }
        schema
    }

    fn object(&mut self, node: &Node, schema: &'s Value, path: &str) -> Option<Value> {
        let entries = match &node.kind {
            Kind::Map(entries) => entries.as_slice(),
            _ if node.empty() => &[],
            _ => return self.wrong(node, path, "a group of keys"),
        };
        let known = schema["properties"].as_object();
        let others = schema.get("additionalProperties").filter(|s| s.is_object());
        let mut found = Map::new();
        let mut first: BTreeMap<&str, Place> = BTreeMap::new();
        for entry in entries {
            let first = *first.entry(&entry.key).or_insert(entry.key_place);
            if first != entry.key_place {
                let line = first.line;
                let text = format!("{} is written twice, first in line {line}; keep one", entry.key);
                self.mistakes.add(entry.key_place, text);
                continue;
            }
            let Some(schema) = known.and_then(|k| k.get(&entry.key)).or(others) else {
                self.unknown(entry, path, known.into_iter().flat_map(|keys| keys.keys()));
                continue;
            };
            if let Some(value) = self.check(&entry.value, schema, &join(path, &entry.key)) {
                found.insert(entry.key.clone(), value);
            }
        }
        for name in schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str) {
            let whole = join(path, name);
            if !entries.iter().any(|entry| entry.key == name) && !self.misspelt.contains(&whole) {
                let place = entries.first().map_or(node.place, |entry| entry.key_place);
                let hint = known
                    .and_then(|k| k.get(name))
                    .map(|s| example(self.resolve(s, None)))
                    .unwrap_or_default();
                self.mistakes.add(place, format!("{whole} is missing{hint}"));
            }
        }
        Some(Value::Object(found))
    }

    fn unknown<'k>(&mut self, entry: &Entry, path: &str, known: impl Iterator<Item = &'k String>) {
        let known: Vec<&str> = known.map(String::as_str).collect();
        let (key, whole) = (&entry.key, join(path, &entry.key));
        let file = known.iter().copied().find(|known| known.strip_suffix("_file") == Some(key));
        let near = file.or_else(|| meant(key, known.iter().copied()));
        self.misspelt.extend(near.map(|near| join(path, near)));
        let secret = ["token", "secret", "password", "apitoken", "api_token"];
        let text = match near {
            _ if secret.contains(&key.to_ascii_lowercase().as_str()) => {
                let name = near.map(|near| format!(" as {near}")).unwrap_or_default();
                format!(
                    "{whole}: secrets do not stand in this file; put it in a file of its own and name that{name}"
                )
            }
            Some(near) => format!("{whole} is not known; did you mean {near}?"),
            None => format!("{whole} is not known; known here: {}", known.join(", ")),
        };
        self.mistakes.add(entry.key_place, text);
    }

    fn array(&mut self, node: &Node, schema: &'s Value, path: &str) -> Option<Value> {
        let Kind::List(items) = &node.kind else {
            return self.wrong(node, path, "a list, such as [one, two]");
        };
        let (count, least) = (items.len() as u64, schema["minItems"].as_u64().unwrap_or(0));
        if count < least {
            self.mistakes.add(node.place, format!("{path} needs at least {least} entry"));
            return None;
        }
        if let Some(most) = schema["maxItems"].as_u64().filter(|most| count > *most) {
            self.mistakes.add(node.place, format!("{path} has {count} entries; write {most} at most"));
            return None;
        }
        // One that is wrong leaves a gap, so that the others keep their places.
        let mut found: Vec<Value> = Vec::new();
        for (i, item) in items.iter().enumerate() {
            let path = join(path, &i.to_string());
            let value = self.check(item, &schema["items"], &path).unwrap_or_default();
            let text = value.as_str().map(|text| text.trim_end_matches('/'));
            let same = |other: &Value| other.as_str().map(|other| other.trim_end_matches('/')) == text;
            if schema["uniqueItems"] == true && text.is_some() && found.iter().any(same) {
                let text = format!("{path}: {} is there twice; keep one", value.as_str().unwrap_or_default());
                self.mistakes.add(item.place, text);
            }
            found.push(value);
        }
        Some(Value::Array(found))
    }

    fn choice(&mut self, node: &Node, words: &[&str], path: &str) -> Option<Value> {
        if let Kind::Scalar { text, .. } = &node.kind {
            if words.contains(&text.as_str()) {
                return Some(Value::String(text.clone()));
            }
            let one_of = words.join(", ");
            let hint = meant(text, words.iter().copied()).map_or_else(
                || format!("write one of: {one_of}"),
                |w| format!("did you mean {w}? (one of: {one_of})"),
            );
            self.mistakes.add(node.place, format!("{path} cannot be {text:?}; {hint}"));
            return None;
        }
        self.wrong(node, path, &format!("one of: {}", words.join(", ")))
    }

    fn scalar(&mut self, node: &Node, schema: &Value, kind: &str, path: &str) -> Option<Value> {
        let wanted = match kind {
            "integer" => "a whole number",
            "number" => "a number",
            "boolean" => "true or false",
            _ => "a text",
        };
        let Kind::Scalar { text, plain } = &node.kind else {
            return self.wrong(node, path, wanted);
        };
        let value = match kind {
            "integer" if *plain => text.parse::<i64>().ok().map(Value::from),
            "number" if *plain => text.parse::<f64>().ok().filter(|n| n.is_finite()).map(Value::from),
            "boolean" if *plain => text.parse::<bool>().ok().map(Value::from),
            "string" if !node.empty() => Some(Value::String(text.clone())),
            _ => None,
        };
        let Some(value) = value else {
            let shown = match (node.empty(), *plain || kind == "string") {
                (true, _) => "nothing".to_owned(),
                (_, true) => format!("{text:?}"),
                _ => format!("{text:?}, a text; take the quotes away"),
            };
            self.mistakes.add(node.place, format!("{path} needs {wanted}, found {shown}{}", example(schema)));
            return None;
        };
        if node.cut && kind == "string" && schema.get("format").is_none() {
            let text = format!("{path} ends at #; put the line in quotes if that belongs to it");
            self.mistakes.note(node.place, text);
        }
        let value = match formats::amended(schema, &value) {
            Some((meant, why)) => {
                self.mistakes.note(node.place, format!("{path}: {why}"));
                meant
            }
            None => value,
        };
        let read = bounds(schema, &value).and_then(|()| formats::read(schema, value));
        read.and_then(|value| self.behind(schema, value, path, node.place))
            .map_err(|why| self.mistakes.add(node.place, format!("{path}: {why}")))
            .ok()
    }

    /// What a name stands for takes its place.
    fn behind(&mut self, schema: &Value, value: Value, path: &str, place: Place) -> Result<Value, String> {
        let format = schema["format"].as_str().filter(|format| files::FORMATS.contains(format));
        let (Some(directory), Some(format), Some(name)) = (self.directory, format, value.as_str()) else {
            return Ok(value);
        };
        if files::PRIVATE.contains(&format) {
            self.private.push((path.to_owned(), directory.join(name)));
        }
        let content = files::behind(path, format, name, directory)?;
        if let Some(odd) = content.odd {
            self.mistakes.note(place, format!("{path}: {odd}"));
        }
        Ok(content.text.into())
    }

    fn wrong(&mut self, node: &Node, path: &str, wanted: &str) -> Option<Value> {
        let path = if path.is_empty() { "the file" } else { path };
        self.mistakes.add(node.place, format!("{path} needs {wanted}, found {}", node.what()));
        None
    }
}

/// A dotted path; an empty part adds nothing.
pub fn join(path: &str, step: &str) -> String {
    if path.is_empty() || step.is_empty() { format!("{path}{step}") } else { format!("{path}.{step}") }
}

fn type_of(schema: &Value) -> &str {
    match &schema["type"] {
        Value::String(kind) => kind,
        Value::Array(kinds) => {
            kinds.iter().filter_map(Value::as_str).find(|k| *k != "null").unwrap_or("string")
        }
        _ => "string",
    }
}

/// The words of an enumeration, in either of the forms in which it is described.
fn choices(schema: &Value) -> Option<Vec<&str>> {
    if let Some(words) = schema["enum"].as_array() {
        return Some(words.iter().filter_map(Value::as_str).collect());
    }
    let variants = schema["oneOf"].as_array()?;
    let of = |variant| match choices(variant) {
        Some(words) => words,
        None => variant["const"].as_str().into_iter().collect(),
    };
    Some(variants.iter().flat_map(of).collect())
}

fn bounds(schema: &Value, value: &Value) -> Result<(), String> {
    let Some(n) = value.as_f64() else { return Ok(()) };
    let (min, max) = (schema["minimum"].as_f64(), schema["maximum"].as_f64());
    let above = schema["exclusiveMinimum"].as_f64();
    let width = match schema["format"].as_str() {
        Some("uint8") => f64::from(u8::MAX),
        Some("uint16") => f64::from(u16::MAX),
        Some("uint32" | "mbps") => f64::from(u32::MAX),
        _ => f64::INFINITY,
    };
    let max = max.unwrap_or(f64::INFINITY).min(width);
    if above.is_some_and(|above| n <= above) || n < min.unwrap_or(f64::NEG_INFINITY) || n > max {
        let low = min
            .map_or_else(|| format!("more than {}", above.unwrap_or_default()), |m| format!("{m} or more"));
        let high = if max.is_finite() { format!(", at most {max}") } else { String::new() };
        return Err(format!("{value} is out of range; write {low}{high}"));
    }
    Ok(())
}

fn example(schema: &Value) -> String {
    if let Some(words) = choices(schema) {
        return format!("; write one of: {}", words.join(", "));
    }
    schema["examples"][0].as_str().map(|e| format!("; write for example {e}")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ConfigFile;

    #[test]
    fn editors_are_shown_defaults_as_people_write_them() {
        let schema = schema_of::<ConfigFile>();
        let default = |group: &str, key: &str| schema["$defs"][group]["properties"][key]["default"].clone();
        assert_eq!(default("Packing", "node_reserve"), "2GiB");
        assert_eq!(default("Limits", "turn_quiet"), "1m");
        assert_eq!(default("Limits", "require_backup"), false);
        assert_eq!(default("Budgets", "attempts_per_node")["max"], 3);
        assert_eq!(schema["properties"]["limits"]["default"], Value::Null, "each of its keys has one");
    }
}
