//! Sets values in the text of a YAML file, and keeps its comments, order and layout.
//!
//! Each edit is read back. If the result is not exactly the intended document, the edit is refused.

use serde_json::{Value, json};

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

/// Returns the text with one more item in the list at `path`, or `None` if the layout is too unusual to be edited.
pub fn with_yaml_list_item(text: &str, path: &[&str], item: &Value) -> Option<String> {
    let root = parse(text)?;
    let list = root.find_path(&path.join("."))?;
    let YamlValue::List(items) = &list.kind else { return None };

    let start = to_offset(text, list.place);
    let (edited, index) = if text[start..].starts_with('[') {
        (insert_after_bracket(text, start, &format_flow(item), items.is_empty()), 0)
    } else {
        let last = to_offset(text, items.last()?.place);
        let dash = text[..last].rfind('-')?;
        let lines = [format!("- {}", format_flow(item))];
        (insert_lines_after_block(text, dash, &lines), items.len())
    };

    let mut expected = to_texts(&root);
    let expected_list = expected.pointer_mut(&format!("/{}", path.join("/")))?.as_array_mut()?;
    expected_list.insert(index, scalars_to_texts(item));
    (to_texts(&parse(&edited)?) == expected).then_some(edited)
}

/// The lines of one key with its value, as a person would write them.
pub fn format_yaml_entry(key: &str, value: &Value) -> Vec<String> {
    let key = format_text(key);
    let line = format!("{key}: {}", format_flow(value));
    let Some(group) = value.as_object().filter(|_| line.len() > LINE_COLUMNS_MAX) else { return vec![line] };

    let entries = group.iter().flat_map(|(key, value)| format_yaml_entry(key, value));
    std::iter::once(format!("{key}:")).chain(entries.map(|line| format!("  {line}"))).collect()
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
    let line_start = text[..start].rfind('\n').map_or(0, |newline| newline + 1);
    let column = start - line_start;
    let is_list_item = text[start..].starts_with('-');

    let mut end = line_start;
    let mut offset = line_start;
    for line in text[line_start..].split_inclusive('\n') {
        let content = line.trim_start();
        let indentation = line.len() - content.len();
        // The dashes of a key's list may stand right below the key, and so may a closing bracket.
        let continues = indentation == column && !is_list_item && content.starts_with(['-', '}', ']']);
        let is_inside = offset == line_start || indentation > column || continues;
        offset += line.len();
        if is_inside && !content.is_empty() {
            end = offset;
        } else if !content.is_empty() && !content.starts_with('#') {
            break;
        }
    }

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
mod tests {
    use super::*;

    #[test]
    fn a_value_is_set_and_everything_else_stays() {
        for (before, after) in [
            ("mode: act", "mode: act\nhand: {work_key: secrets/work}\n"),
            ("mode: act\r\n# the end\r\n", "mode: act\r\nhand: {work_key: secrets/work}\r\n# the end\r\n"),
            ("hand: {key: k} # ours\n", "hand: {work_key: secrets/work, key: k} # ours\n"),
            ("hand: {}\n", "hand: {work_key: secrets/work}\n"),
            ("hand:   # später\nmode: act\n", "hand: {work_key: secrets/work}   # später\nmode: act\n"),
            ("hand:\n  work_key: 'é'  # old\n", "hand:\n  work_key: secrets/work  # old\n"),
            (
                "hand:\n    members:\n    - node: a\n# gone\n\n      port: 1\n\n# Ceph\nceph: {}\n",
                "hand:\n    members:\n    - node: a\n# gone\n\n      port: 1\n    work_key: secrets/work\n\n# Ceph\nceph: {}\n",
            ),
            ("---\na: [\n  1\n]\n...\n", "---\na: [\n  1\n]\nhand: {work_key: secrets/work}\n...\n"),
        ] {
            let edited = with_yaml_value(before, &["hand", "work_key"], &json!("secrets/work"));
            assert_eq!(edited.as_deref(), Some(after), "{before}");
        }
    }

    #[test]
    fn an_edit_that_would_say_something_else_is_refused() {
        for text in ["hand: text\n", "hand:\n  work_key: [a]\n", "hand:\n  work_key: >\n    folded\n", "hand: ["] {
            assert_eq!(with_yaml_value(text, &["hand", "work_key"], &json!("secrets/work")), None, "{text}");
        }
    }

    #[test]
    fn a_list_gets_one_more_item() {
        for (before, after) in [
            ("all: [a]\n", "all: [{node: \"101\"}, a]\n"),
            ("all:\n- node: a-b\n  port: 1\nnext: 1\n", "all:\n- node: a-b\n  port: 1\n- {node: \"101\"}\nnext: 1\n"),
            ("all:\n  - {node: a} # first", "all:\n  - {node: a} # first\n  - {node: \"101\"}\n"),
        ] {
            let edited = with_yaml_list_item(before, &["all"], &json!({"node": "101"}));
            assert_eq!(edited.as_deref(), Some(after), "{before}");
        }
    }

    #[test]
    fn text_from_outside_stays_text_and_a_long_group_is_broken_into_lines() {
        let value = json!({"user": "a, b: #c\n", "no": "no", "port": 25, "to": ["x".repeat(80)]});

        let edited = with_yaml_value("mode: act\n", &["smtp"], &value).expect("it reads back");

        assert!(edited.contains("\nsmtp:\n  user: \"a, b: #c\\n\"\n  \"no\": \"no\"\n  port: 25\n"), "{edited}");
    }
}
