//! Reads a file according to the JSON Schema of its type, so that one description serves editors, parsing and error
//! messages.
//!
//! Every value is checked independently, so that all mistakes are reported at once. An invalid value is left out of the
//! input of later checks, so that each mistake is reported only once.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use super::mistakes::{Mistakes, SourcePosition, closest_match};
use super::yaml_tree::{YamlEntry, YamlNode, YamlValue, parse_yaml};
use super::{files, formats};

/// A parsed file that was checked against its schema.
pub struct CheckedDocument {
    /// The individually valid values, converted for deserialization.
    pub json: Value,
    /// The file as written, including invalid values, with positions.
    pub root: YamlNode,
    /// Files that only the service should be able to read, each with the key that names it.
    pub private_files: Vec<(String, PathBuf)>,
    /// For each misspelt key, the key path that was probably meant.
    pub misspelt: Vec<String>,
    valid: bool,
}

impl CheckedDocument {
    /// Deserializes the document; `None` if the schema check found mistakes.
    pub(crate) fn deserialize_if_valid<T: DeserializeOwned>(&self, mistakes: &mut Mistakes) -> Option<T> {
        if !self.valid {
            return None;
        }
        // Deserializing should not fail, because the document matches a schema that is derived from the type. If it
        // fails anyway, report that as a mistake.
        let value = T::deserialize(&self.json);
        value.map_err(|error| mistakes.add_mistake(SourcePosition::START, format!("cannot be read: {error}"))).ok()
    }
}

/// The schema of a file format, as it is published for editors.
pub fn schema_of<T: JsonSchema>() -> Value {
    let mut schema = schemars::schema_for!(T).to_value();
    let groups = schema.get("$defs").cloned().unwrap_or_default();
    simplify_schema_defaults_for_editors(&mut schema, &groups);
    schema
}

/// Rewrites the schema's defaults for editors. Sizes get a unit. Null and empty defaults are removed. An object's
/// default is removed too if each of its keys has a default.
fn simplify_schema_defaults_for_editors(schema: &mut Value, definitions: &Value) {
    match schema {
        Value::Array(all) => {
            all.iter_mut().for_each(|schema| simplify_schema_defaults_for_editors(schema, definitions))
        }
        Value::Object(fields) => {
            let group = fields.get("$ref").and_then(Value::as_str).map(|r| &definitions[ref_type_name(r)]);
            let of_its_keys = group.is_some_and(|g| g["type"] == "object" && g.get("required").is_none());
            if of_its_keys || fields.get("default").is_some_and(|default| default.is_null() || default == "") {
                fields.remove("default");
            }
            if let (Some("size"), Some(bytes)) =
                (fields.get("format").and_then(Value::as_str), fields.get("default").and_then(Value::as_u64))
            {
                fields.insert("default".to_owned(), formats::format_size(bytes).into());
            }
            fields.values_mut().for_each(|schema| simplify_schema_defaults_for_editors(schema, definitions));
        }
        _ => {}
    }
}

/// Whether `written` is `word` with an ending, as `monitoring` is for `monitor`.
fn is_longer_form_of_word(written: &str, word: &str) -> bool {
    word.len() > 3 && written.strip_prefix(word).is_some_and(|ending| ending.chars().all(|c| c.is_ascii_lowercase()))
}

/// The type name in a `$ref`.
fn ref_type_name(reference: &str) -> &str {
    reference.trim_start_matches("#/$defs/")
}

/// Parses and checks `text`, leaving references to files and variables unresolved.
pub fn parse_document<T: JsonSchema>(text: &str, mistakes: &mut Mistakes) -> Option<CheckedDocument> {
    parse_yaml_against_schema::<T>(text, None, mistakes)
}

/// Parses and checks `text`, and resolves its references relative to `directory`.
pub(crate) fn parse_and_resolve<T: JsonSchema>(
    directory: &Path,
    text: &str,
    mistakes: &mut Mistakes,
) -> Option<CheckedDocument> {
    parse_yaml_against_schema::<T>(text, Some(directory), mistakes)
}

fn parse_yaml_against_schema<T: JsonSchema>(
    text: &str,
    directory: Option<&Path>,
    mistakes: &mut Mistakes,
) -> Option<CheckedDocument> {
    let mut root = parse_yaml(text, mistakes)?;
    let file = mistakes.current_file().to_owned();
    if let Some(unused) = &mut mistakes.unused {
        unused.remove_from_document(&file, &mut root);
    }
    let schema = schema_of::<T>();
    let before = mistakes.as_slice().len();
    let mut checker =
        SchemaChecker { root_schema: &schema, directory, private_files: Vec::new(), misspelt: Vec::new(), mistakes };
    let json = checker.convert_value_or_report(&root, &schema, "").unwrap_or_default();
    let SchemaChecker { private_files, misspelt, .. } = checker;
    Some(CheckedDocument { json, root, private_files, misspelt, valid: mistakes.as_slice().len() == before })
}

struct SchemaChecker<'s, 'm> {
    root_schema: &'s Value,
    /// The base directory for referenced files; `None` leaves references unresolved.
    directory: Option<&'s Path>,
    private_files: Vec<(String, PathBuf)>,
    misspelt: Vec<String>,
    mistakes: &'m mut Mistakes,
}

impl<'s> SchemaChecker<'s, '_> {
    /// Returns the value as JSON, or `None` after reporting its mistake.
    fn convert_value_or_report(&mut self, node: &YamlNode, schema: &'s Value, path: &str) -> Option<Value> {
        let schema = self.resolve_schema(schema, Some(node));
        if let Some(values) = enum_values(schema) {
            return self.convert_enum_or_report(node, &values, path);
        }
        match schema_type(schema) {
            "object" => self.convert_object_or_report(node, schema, path),
            "array" => self.convert_array_or_report(node, schema, path),
            kind => self.convert_scalar_or_report(node, schema, kind, path),
        }
    }

    /// Follows `$ref` and unwraps optional types. Where either one value or a list is allowed, picks the form that was
    /// written.
    fn resolve_schema(&self, mut schema: &'s Value, written_node: Option<&YamlNode>) -> &'s Value {
        let listed = written_node.is_some_and(|node| matches!(node.kind, YamlValue::List(_)));
        for _ in 0..8 {
            let inner = schema["$ref"].as_str().map(|r| &self.root_schema["$defs"][ref_type_name(r)]);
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

    fn convert_object_or_report(&mut self, node: &YamlNode, schema: &'s Value, path: &str) -> Option<Value> {
        let entries = match &node.kind {
            YamlValue::Map(entries) => entries.as_slice(),
            _ if node.is_null() => &[],
            _ => return self.report_wrong_type(node, path, "a group of keys"),
        };
        let known = schema["properties"].as_object();
        let others = schema.get("additionalProperties").filter(|s| s.is_object());
        let mut found = Map::new();
        let mut first: BTreeMap<&str, SourcePosition> = BTreeMap::new();
        for entry in entries {
            let first = *first.entry(&entry.key).or_insert(entry.key_place);
            if first != entry.key_place {
                let line = first.line;
                let text = format!("{} is written twice, first in line {line}; keep one", entry.key);
                self.mistakes.add_mistake(entry.key_place, text);
                continue;
            }
            let Some(schema) = known.and_then(|k| k.get(&entry.key)).or(others) else {
                self.report_unknown_key(entry, path, known.into_iter().flat_map(|keys| keys.keys()));
                continue;
            };
            if let Some(value) = self.convert_value_or_report(&entry.value, schema, &join_key_path(path, &entry.key)) {
                found.insert(entry.key.clone(), value);
            }
        }
        for name in schema["required"].as_array().into_iter().flatten().filter_map(Value::as_str) {
            let whole = join_key_path(path, name);
            if !entries.iter().any(|entry| entry.key == name) && !self.misspelt.contains(&whole) {
                let place = entries.first().map_or(node.place, |entry| entry.key_place);
                let hint = known
                    .and_then(|k| k.get(name))
                    .map(|s| example_hint(self.resolve_schema(s, None)))
                    .unwrap_or_default();
                self.mistakes.add_key_mistake(&whole, place, format!("{whole} is missing{hint}"));
            }
        }
        Some(Value::Object(found))
    }

    fn report_unknown_key<'k>(&mut self, entry: &YamlEntry, path: &str, known_keys: impl Iterator<Item = &'k String>) {
        let known_keys: Vec<&str> = known_keys.map(String::as_str).collect();
        let key = &entry.key;
        let whole = join_key_path(path, &entry.key);
        let file = known_keys.iter().copied().find(|known_keys| known_keys.strip_suffix("_file") == Some(key));
        let near = file.or_else(|| closest_match(key, known_keys.iter().copied()));
        let near = near.or_else(|| known_keys.iter().copied().find(|known| is_longer_form_of_word(key, known)));
        // YAML reads `key:value` as one word.
        let unspaced = key.split_once(':').filter(|(name, _)| known_keys.contains(name));
        let near = unspaced.map(|(name, _)| name).or(near);
        self.misspelt.extend(near.map(|near| join_key_path(path, near)));
        let secret = ["token", "secret", "password", "apitoken", "api_token"];
        let text = match near {
            _ if secret.contains(&key.to_ascii_lowercase().as_str()) => {
                let name = near.map(|near| format!(" as {near}")).unwrap_or_default();
                format!("{whole}: secrets do not belong in this file; put it in a file of its own and name that{name}")
            }
            Some(name) if unspaced.is_some() => {
                format!("{whole} is not known; write a space after the colon: {name}: {}", &key[name.len() + 1..])
            }
            Some(near) => format!("{whole} is not known; did you mean {near}?"),
            None => format!("{whole} is not known; known here: {}", known_keys.join(", ")),
        };
        self.mistakes.add_key_mistake(&whole, entry.key_place, text);
    }

    fn convert_array_or_report(&mut self, node: &YamlNode, schema: &'s Value, path: &str) -> Option<Value> {
        let YamlValue::List(items) = &node.kind else {
            return self.report_wrong_type(node, path, "a list, such as [one, two]");
        };
        let count = items.len() as u64;
        let least = schema["minItems"].as_u64().unwrap_or(0);
        if count < least {
            self.mistakes.add_key_mistake(path, node.place, format!("{path} needs at least {least} entry"));
            return None;
        }
        if let Some(most) = schema["maxItems"].as_u64().filter(|most| count > *most) {
            self.mistakes.add_key_mistake(
                path,
                node.place,
                format!("{path} has {count} entries; write {most} at most"),
            );
            return None;
        }
        // An invalid item becomes null, so that the others keep their indexes.
        let mut found: Vec<Value> = Vec::new();
        for (i, item) in items.iter().enumerate() {
            let path = join_key_path(path, &i.to_string());
            let value = self.convert_value_or_report(item, &schema["items"], &path).unwrap_or_default();
            let text = value.as_str().map(|text| text.trim_end_matches('/'));
            let same = |other: &Value| other.as_str().map(|other| other.trim_end_matches('/')) == text;
            if schema["uniqueItems"] == true && text.is_some() && found.iter().any(same) {
                let text = format!("{path}: {} is there twice; keep one", value.as_str().unwrap_or_default());
                self.mistakes.add_key_mistake(&path, item.place, text);
            }
            found.push(value);
        }
        Some(Value::Array(found))
    }

    fn convert_enum_or_report(&mut self, node: &YamlNode, allowed_values: &[&Value], path: &str) -> Option<Value> {
        let words = format_enum_values(allowed_values);
        let one_of = words.join(", ");
        if let YamlValue::Scalar { text, .. } = &node.kind {
            if let Some(index) = words.iter().position(|word| word == text) {
                return Some(allowed_values[index].clone());
            }
            let hint = closest_match(text, allowed_values.iter().filter_map(|value| value.as_str()))
                .map_or_else(|| format!("write one of: {one_of}"), |w| format!("did you mean {w}? (one of: {one_of})"));
            self.mistakes.add_key_mistake(path, node.place, format!("{path} cannot be {text:?}; {hint}"));
            return None;
        }
        self.report_wrong_type(node, path, &format!("one of: {one_of}"))
    }

    fn convert_scalar_or_report(
        &mut self,
        node: &YamlNode,
        schema: &Value,
        type_name: &str,
        path: &str,
    ) -> Option<Value> {
        let wanted = match type_name {
            "integer" => "a whole number",
            "number" => "a number",
            "boolean" => "true or false",
            _ => "a text",
        };
        let YamlValue::Scalar { text, plain } = &node.kind else {
            return self.report_wrong_type(node, path, wanted);
        };
        let value = match type_name {
            "integer" if *plain => text.parse::<i64>().ok().map(Value::from),
            "number" if *plain => text.parse::<f64>().ok().filter(|n| n.is_finite()).map(Value::from),
            "boolean" if *plain => match text.as_str() {
                "true" | "True" | "TRUE" => Some(Value::Bool(true)),
                "false" | "False" | "FALSE" => Some(Value::Bool(false)),
                _ => None,
            },
            "string" if !node.is_null() => Some(Value::String(text.clone())),
            _ => None,
        };
        let Some(value) = value else {
            let shown = match (node.is_null(), *plain || type_name == "string") {
                (true, _) => "nothing".to_owned(),
                (_, true) => format!("{text:?}"),
                _ => format!("{text:?}, a text; take the quotes away"),
            };
            self.mistakes.add_type_mistake(
                path,
                node,
                format!("{path} needs {wanted}, found {shown}{}", example_hint(schema)),
            );
            return None;
        };
        if node.cut_by_comment && type_name == "string" && schema.get("format").is_none() {
            let text = format!("{path} ends at #; put the line in quotes if that belongs to it");
            self.mistakes.add_note(node.place, text);
        }
        let value = match formats::correct_obvious_mistake_with_note(schema, &value) {
            Some((corrected, why)) => {
                self.mistakes.add_note(node.place, format!("{path}: {why}"));
                corrected
            }
            None => value,
        };
        let read = validate_number_bounds(schema, &value)
            .and_then(|()| formats::convert_value_by_schema_format(schema, value));
        read.and_then(|value| self.resolve_if_file_or_env_reference(schema, value, path, node.place))
            .map_err(|why| self.mistakes.add_key_mistake(path, node.place, format!("{path}: {why}")))
            .ok()
    }

    /// Replaces a reference with the contents or the path that it stands for; other values are unchanged.
    fn resolve_if_file_or_env_reference(
        &mut self,
        schema: &Value,
        value: Value,
        path: &str,
        place: SourcePosition,
    ) -> Result<Value, String> {
        let format = schema["format"].as_str().filter(|format| files::REFERENCE_FORMATS.contains(format));
        let (Some(directory), Some(format), Some(name)) = (self.directory, format, value.as_str()) else {
            return Ok(value);
        };
        if files::PRIVATE_FORMATS.contains(&format) {
            self.private_files.push((path.to_owned(), directory.join(name)));
        }
        let content = files::resolve_file_or_env_reference(path, format, name, directory)?;
        if let Some(warning) = content.warning {
            self.mistakes.add_note(place, format!("{path}: {warning}"));
        }
        Ok(content.text.into())
    }

    fn report_wrong_type(&mut self, node: &YamlNode, path: &str, expected_type: &str) -> Option<Value> {
        let name = if path.is_empty() { "the file" } else { path };
        self.mistakes.add_type_mistake(
            path,
            node,
            format!("{name} needs {expected_type}, found {}", node.describe_kind()),
        );
        None
    }
}

/// Joins two parts of a dotted key path; either may be empty.
pub(crate) fn join_key_path(path: &str, segment: &str) -> String {
    if path.is_empty() || segment.is_empty() { format!("{path}{segment}") } else { format!("{path}.{segment}") }
}

fn schema_type(schema: &Value) -> &str {
    match &schema["type"] {
        Value::String(kind) => kind,
        Value::Array(kinds) => kinds.iter().filter_map(Value::as_str).find(|k| *k != "null").unwrap_or("string"),
        _ => "string",
    }
}

/// The allowed values of an enumeration, whether the schema uses `enum` or `oneOf`.
fn enum_values(schema: &Value) -> Option<Vec<&Value>> {
    if let Some(values) = schema["enum"].as_array() {
        return Some(values.iter().filter(|value| !value.is_null()).collect());
    }
    let mut values = Vec::new();
    for variant in schema["oneOf"].as_array()? {
        values.extend(enum_values(variant).into_iter().flatten().chain(variant.get("const")));
    }
    Some(values)
}

fn format_enum_values(values: &[&Value]) -> Vec<String> {
    values.iter().map(|value| value.as_str().map_or_else(|| value.to_string(), str::to_owned)).collect()
}

fn validate_number_bounds(schema: &Value, value: &Value) -> Result<(), String> {
    let Some(n) = value.as_f64() else { return Ok(()) };
    let min = schema["minimum"].as_f64();
    let max = schema["maximum"].as_f64();
    let above = schema["exclusiveMinimum"].as_f64();
    let width = match schema["format"].as_str() {
        Some("uint8") => f64::from(u8::MAX),
        Some("uint16") => f64::from(u16::MAX),
        Some("uint32" | "mbps") => f64::from(u32::MAX),
        _ => f64::INFINITY,
    };
    let max = max.unwrap_or(f64::INFINITY).min(width);
    if above.is_some_and(|above| n <= above) || n < min.unwrap_or(f64::NEG_INFINITY) || n > max {
        let low = min.map_or_else(|| format!("more than {}", above.unwrap_or_default()), |m| format!("{m} or more"));
        let high = if max.is_finite() { format!(", at most {max}") } else { String::new() };
        return Err(format!("{value} is out of range; write {low}{high}"));
    }
    Ok(())
}

fn example_hint(schema: &Value) -> String {
    if let Some(values) = enum_values(schema) {
        return format!("; write one of: {}", format_enum_values(&values).join(", "));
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
