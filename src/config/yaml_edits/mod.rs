//! Sets and removes values in the text of a YAML file, and keeps its comments, order and layout.
//!
//! Each edit is read back. If the result is not exactly the intended document, the edit is refused.

mod extents;

use extents::{find_block_end, find_flow_entry_end, find_flow_entry_with_comma, find_line_start};
use serde_json::{Map, Value, json};

use super::mistakes::{Mistakes, SourcePosition};
use super::yaml_tree::{YamlNode, YamlValue, parse_yaml};

/// A group that does not fit into this many columns gets a line for each key.
const LINE_COLUMNS_MAX: usize = 110;

/// Returns the text with `value` at `path`. Missing groups are created, and a single value that is there is replaced.
/// Returns `None` if the layout is too unusual to be edited.
pub fn with_yaml_value(text: &str, path: &[&str], value: &Value) -> Option<String> {
    let root = parse(text)?;
    let edited = set_value(text, &root, path, value)?;

    let mut expected = to_texts(&root);
    let place = path
        .iter()
        .try_fold(&mut expected, |group, key| (group.is_object() || group.is_null()).then(|| &mut group[*key]));
    *place? = scalars_to_texts(value);
    (to_texts(&parse(&edited)?) == expected).then_some(edited)
}

/// Makes in the text the changes that lead from `old` to `new` at `path`. What the two share stays as it is written, and so
/// do keys and items that neither has. Null stands for a key that is absent.
pub fn with_yaml_change(text: &str, path: &[&str], old: &Value, new: &Value) -> Option<String> {
    let root = parse(text)?;
    let node = root.find_path(&path.join("."));
    let mut text = text.to_owned();
    match (node.map(|node| &node.kind), new) {
        _ if old == new => {}
        (None, Value::Null) => {}
        (Some(_), Value::Null) => text = without_yaml_entry(&text, path)?,
        (Some(YamlValue::Map(_)), Value::Object(group)) => {
            // Keys go last, because a group cannot be empty in between.
            let gone = old.as_object().into_iter().flat_map(Map::keys).filter(|key| !group.contains_key(*key));
            for key in group.keys().chain(gone) {
                text = with_yaml_change(&text, &[path, &[key]].concat(), &old[key], &new[key])?;
            }
        }
        (Some(YamlValue::List(_)), Value::Array(items)) => {
            let old_items = old.as_array().map_or(&[][..], Vec::as_slice);
            for item in items.iter().filter(|item| !old_items.contains(item)) {
                text = with_yaml_list_item(&text, path, item)?;
            }
            for index in (0..old_items.len()).rev().filter(|&index| !items.contains(&old_items[index])) {
                text = without_yaml_entry(&text, &[path, &[&index.to_string()]].concat())?;
            }
        }
        _ => text = with_yaml_value(&text, path, new)?,
    }
    Some(text)
}

/// Removes a key with its value, or an item of a list. A key whose group would be empty goes too.
fn without_yaml_entry(text: &str, path: &[&str]) -> Option<String> {
    let root = parse(text)?;
    let (&last, parent_path) = path.split_last()?;
    let parent = root.find_path(&parent_path.join("."))?;
    let mut expected = to_texts(&root);
    let siblings = expected.pointer_mut(&parent_path.iter().map(|key| format!("/{key}")).collect::<String>())?;

    let place = match (&parent.kind, siblings) {
        (YamlValue::Map(entries), _) if entries.len() == 1 => return without_yaml_entry(text, parent_path),
        (YamlValue::Map(entries), Value::Object(group)) => {
            group.remove(last);
            entries.iter().find(|entry| entry.key == last)?.key_place
        }
        (YamlValue::List(items), Value::Array(list)) => {
            let index = last.parse().ok().filter(|index| *index < items.len())?;
            list.remove(index);
            items[index].place
        }
        _ => return None,
    };

    let start = to_offset(text, place);
    let mut edited = text.to_owned();
    if text[to_offset(text, parent.place)..].starts_with(['{', '[']) {
        edited.replace_range(find_flow_entry_with_comma(text, start)?, "");
    } else {
        let start = if matches!(parent.kind, YamlValue::List(_)) { text[..start].rfind('-')? } else { start };
        edited.replace_range(find_line_start(text, start)..find_block_end(text, start), "");
    }
    (to_texts(&parse(&edited)?) == expected).then_some(edited)
}

/// Returns the text with one more item in the list at `path`, or `None` if the layout is too unusual to be edited.
fn with_yaml_list_item(text: &str, path: &[&str], item: &Value) -> Option<String> {
    let root = parse(text)?;
    let list = root.find_path(&path.join("."))?;
    let YamlValue::List(items) = &list.kind else { return None };

    let start = to_offset(text, list.place);
    let edited = match items.last().map(|last| to_offset(text, last.place)) {
        None => insert_after_bracket(text, start, &format_flow(item), true),
        Some(last) if text[start..].starts_with('[') => {
            let end = text[..find_flow_entry_end(text, last)?].trim_end().len();
            format!("{}, {}{}", &text[..end], format_flow(item), &text[end..])
        }
        Some(last) => insert_lines_after_block(text, text[..last].rfind('-')?, &[format!("- {}", format_flow(item))]),
    };

    let mut expected = to_texts(&root);
    let expected_list = expected.pointer_mut(&format!("/{}", path.join("/")))?.as_array_mut()?;
    expected_list.push(scalars_to_texts(item));
    (to_texts(&parse(&edited)?) == expected).then_some(edited)
}

/// The lines of one key with its value, as a person would write them.
pub fn format_yaml_entry(key: &str, value: &Value) -> Vec<String> {
    let key = format_text(key);
    let line = format!("{key}: {}", format_flow(value));
    // A section of this depth grows later, and between brackets it would stay on its one line.
    let is_deep = count_levels(value) >= 3;
    let Some(group) = value.as_object().filter(|_| is_deep || line.len() > LINE_COLUMNS_MAX) else { return vec![line] };

    let entries = group.iter().flat_map(|(key, value)| format_yaml_entry(key, value));
    std::iter::once(format!("{key}:")).chain(entries.map(|line| format!("  {line}"))).collect()
}

fn count_levels(value: &Value) -> usize {
    value.as_object().map_or(0, |group| 1 + group.values().map(count_levels).max().unwrap_or(0))
}

fn set_value(text: &str, node: &YamlNode, path: &[&str], value: &Value) -> Option<String> {
    let start = to_offset(text, node.place);
    let Some((&key, rest)) = path.split_first() else {
        let YamlValue::Scalar { text: old, plain } = &node.kind else { return None };
        let end = start + old.len() + if *plain { 0 } else { 2 };
        return Some(format!("{}{}{}", &text[..start], format_flow(value), text.get(end..)?));
    };
    let YamlValue::Map(entries) = &node.kind else { return None };

    let nested = rest.iter().rev().fold(value.clone(), |inner, key| json!({*key: inner}));
    match entries.iter().find(|entry| entry.key == key) {
        Some(entry) if entry.value.is_null() => {
            let key_start = to_offset(text, entry.key_place);
            if let [_, lines @ ..] = &format_yaml_entry(key, &nested)[..]
                && !lines.is_empty()
                && !text[start..].starts_with('{')
            {
                return Some(insert_lines_after_block(text, key_start, lines));
            }
            let after_colon = key_start + text[key_start..].find(':')? + 1;
            Some(format!("{} {}{}", &text[..after_colon], format_flow(&nested), &text[after_colon..]))
        }
        Some(entry) => set_value(text, &entry.value, rest, value),
        None if text[start..].starts_with('{') => {
            let entry = format!("{}: {}", format_text(key), format_flow(&nested));
            Some(insert_after_bracket(text, start, &entry, entries.is_empty()))
        }
        None => {
            let last_key = to_offset(text, entries.last()?.key_place);
            Some(insert_lines_after_block(text, last_key, &format_yaml_entry(key, &nested)))
        }
    }
}

fn insert_after_bracket(text: &str, bracket: usize, entry: &str, is_only_entry: bool) -> String {
    let separator = if is_only_entry { "" } else { ", " };
    format!("{}{entry}{separator}{}", &text[..=bracket], &text[bracket + 1..])
}

/// Inserts `lines` as the next sibling of the key or dash at `start`.
fn insert_lines_after_block(text: &str, start: usize, lines: &[String]) -> String {
    let column = start - find_line_start(text, start);
    let end = find_block_end(text, start);

    let newline = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let line_end = if text[..end].ends_with('\n') { "" } else { newline };
    let inserted: String = lines.iter().map(|line| format!("{:column$}{line}{newline}", "")).collect();
    format!("{}{line_end}{inserted}{}", &text[..end], &text[end..])
}

fn format_flow(value: &Value) -> String {
    match value {
        Value::Object(group) => {
            let entries = group.iter().map(|(key, value)| format!("{}: {}", format_text(key), format_flow(value)));
            format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
        }
        Value::Array(items) => format!("[{}]", items.iter().map(format_flow).collect::<Vec<_>>().join(", ")),
        Value::String(text) => format_text(text),
        other => other.to_string(),
    }
}

/// Quotes whatever some reader of YAML could take for something else.
fn format_text(text: &str) -> String {
    let is_word = text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || "_-./@".contains(c));
    let is_keyword = ["null", "true", "false", "yes", "no", "on", "off"].contains(&text.to_lowercase().as_str());
    if is_word && !is_keyword { text.to_owned() } else { json!(text).to_string() }
}

fn parse(text: &str) -> Option<YamlNode> {
    parse_yaml(text, &mut Mistakes::default())
}

fn to_offset(text: &str, place: SourcePosition) -> usize {
    let line_start: usize = text.split_inclusive('\n').take(place.line - 1).map(str::len).sum();
    line_start + text[line_start..].chars().take(place.column - 1).map(char::len_utf8).sum::<usize>()
}

/// The document with each single value as text, because only a schema knows their types.
fn to_texts(node: &YamlNode) -> Value {
    match &node.kind {
        _ if node.is_null() => Value::Null,
        YamlValue::Scalar { text, .. } => json!(text),
        YamlValue::List(items) => items.iter().map(to_texts).collect(),
        YamlValue::Map(entries) => entries.iter().map(|entry| (entry.key.clone(), to_texts(&entry.value))).collect(),
    }
}

fn scalars_to_texts(value: &Value) -> Value {
    match value {
        Value::Object(group) => group.iter().map(|(key, value)| (key.clone(), scalars_to_texts(value))).collect(),
        Value::Array(items) => items.iter().map(scalars_to_texts).collect(),
        Value::Bool(_) | Value::Number(_) => json!(value.to_string()),
        Value::Null | Value::String(_) => value.clone(),
    }
}

#[cfg(test)]
mod tests;
