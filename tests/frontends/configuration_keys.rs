//! Generates `docs/reference/configuration-keys.md` from the schemas that the program prints, and checks the example
//! configuration against them. `PITLANE_BLESS=1` rewrites the page.

use std::fs;
use std::path::{Path, PathBuf};

use pitlane_config::{ConfigFile, TokensFile, schema_of};
use pitlane_model::calendar::Calendar;
use pitlane_model::rules::Policy;
use pitlane_model::rules::rounds::RoundFile;
use serde_json::Value;

const INTRODUCTION: &str = "\
# Configuration keys

<!-- Generated from the doc comments of the configuration's types. Run the test configuration_keys with PITLANE_BLESS=1. -->

Every key of `pitlane.yaml`, and of the files for [tokens](#tokens-file), [policies](#policy-file), [calendars](#calendar-file) and
[rolling updates](#rolling-update-file). [Configuration](configuration.md) explains how the files are found, checked and reloaded, and
[pitlane.example.yaml](../../src/assets/pitlane.example.yaml) is a file to start from. `pitlane config schema` prints the same as JSON Schema, for editors.

- `a.b` is the key `b` inside `a`. `a[].b` is the key `b` of each entry of the list `a`. `NAME` stands for a name that you choose.
- **required** means that the key must be set if the section or entry around it is present.
- A duration is written like `90s`, `1h30m` or `7d`, and a size like `256MiB` or `2GiB`. Relative paths start at the file's directory.
";

/// Stands in a path for the keys of a map.
const ANY_NAME: &str = "NAME";

struct DocumentedKey {
    path: String,
    type_name: String,
    default: String,
    description: String,
}

fn repo_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

/// Follows a `$ref`, and drops the `null` alternative of an optional key. What the key says overrides what its type says.
fn resolve_schema(schema: &Value, root: &Value) -> Value {
    let mut alternatives = schema["anyOf"].as_array().into_iter().flatten().filter(|one| one["type"] != "null");
    let inner = match (schema["$ref"].as_str(), alternatives.next(), alternatives.next()) {
        (Some(reference), ..) => root.pointer(&reference[1..]).expect("the schema defines what it refers to"),
        (None, Some(only), None) => only,
        _ => return schema.clone(),
    };
    let mut resolved = resolve_schema(inner, root);
    for (keyword, value) in schema.as_object().into_iter().flatten() {
        if keyword != "$ref" && keyword != "anyOf" {
            resolved[keyword] = value.clone();
        }
    }
    resolved
}

fn json_type(schema: &Value) -> &str {
    let several = || schema["type"].as_array()?.iter().filter_map(Value::as_str).find(|name| *name != "null");
    schema["type"].as_str().or_else(several).unwrap_or_default()
}

/// The schema of a list's entries or of a map's values, with what stands for one of them in a path.
fn element_schema(schema: &Value, root: &Value) -> Option<(String, Value)> {
    let by_pattern = schema["patternProperties"].as_object().and_then(|patterns| patterns.values().next());
    let map_value = by_pattern.or(schema.get("additionalProperties")).filter(|value| value.is_object());
    let element = schema.get("items").map(|item| ("[]".to_owned(), item));
    let (step, element) = element.or(map_value.map(|value| (format!(".{ANY_NAME}"), value)))?;
    Some((step, resolve_schema(element, root)))
}

/// The words that a key accepts, each with its description if it has one.
fn allowed_words(schema: &Value) -> Vec<(String, String)> {
    let own = schema["enum"].as_array().into_iter().flatten().chain(schema.get("const")).filter_map(Value::as_str);
    let description = if schema.get("const").is_some() { read_description(schema) } else { String::new() };
    let own = own.map(|word| (word.to_owned(), description.clone()));
    own.chain(schema["oneOf"].as_array().into_iter().flatten().flat_map(allowed_words)).collect()
}

fn read_description(schema: &Value) -> String {
    schema["description"].as_str().unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ")
}

fn describe_type(schema: &Value, root: &Value) -> String {
    let words = allowed_words(schema);
    if !words.is_empty() {
        return words.iter().map(|(word, _)| format!("`{word}`")).collect::<Vec<_>>().join(", ");
    }
    if let Some(alternatives) = schema["anyOf"].as_array() {
        let names = alternatives.iter().map(|one| describe_type(&resolve_schema(one, root), root));
        return names.collect::<Vec<_>>().join(" or ");
    }
    if let Some((_, element)) = element_schema(schema, root) {
        let container = if json_type(schema) == "array" { "list" } else { "map" };
        return format!("{container} of {}", describe_type(&element, root));
    }
    let name = match (json_type(schema), schema["format"].as_str().unwrap_or_default()) {
        (_, format @ ("duration" | "size" | "matcher")) => format,
        (_, "day") => "date",
        (_, "time-of-day") => "time of day",
        (_, "time-zone") => "time zone",
        (_, format) if format.ends_with("url") => "URL",
        (_, format) if format.ends_with("path") || format.ends_with("file") => "path",
        ("object", _) => "section",
        ("", _) => panic!("no type is known for {schema}"),
        (plain, _) => plain,
    };
    name.to_owned()
}

/// Writes a default as YAML's flow style has it.
fn format_default(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => format!("[{}]", items.iter().map(format_default).collect::<Vec<_>>().join(", ")),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(key, value)| format!("{key}: {}", format_default(value)));
            format!("{{{}}}", fields.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

/// Lists the keys of a section in alphabetical order, each followed by the keys inside it.
fn collect_keys(section: &Value, prefix: &str, root: &Value) -> Vec<DocumentedKey> {
    let mut properties: Vec<_> = section["properties"].as_object().into_iter().flatten().collect();
    properties.sort_by_key(|(name, _)| *name);
    let mut keys = Vec::new();
    for (name, schema) in properties {
        let schema = resolve_schema(schema, root);
        let path = format!("{prefix}{name}");
        let (step, innermost) = element_schema(&schema, root).unwrap_or_else(|| (String::new(), schema.clone()));
        let is_required = section["required"].as_array().is_some_and(|all| all.iter().any(|one| one == name));
        let default = match schema.get("default").map(format_default) {
            _ if is_required => "**required**".to_owned(),
            Some(default) if default != "[]" && default != "{}" => format!("`{default}`"),
            _ => String::new(),
        };
        let mut description = read_description(&schema);
        assert!(!description.is_empty(), "{path} has no description; write a doc comment on its field");
        for (word, meaning) in allowed_words(&innermost).iter().filter(|(_, meaning)| !meaning.is_empty()) {
            description += &format!("<br>`{word}`: {meaning}");
        }
        let inner_keys = collect_keys(&innermost, &format!("{path}{step}."), root);
        keys.push(DocumentedKey { path, type_name: describe_type(&schema, root), default, description });
        keys.extend(inner_keys);
    }
    keys
}

fn collect_file_keys(schema: &Value) -> Vec<DocumentedKey> {
    collect_keys(schema, "", schema)
}

fn render_section<'a>(heading: &str, introduction: &str, keys: impl IntoIterator<Item = &'a DocumentedKey>) -> String {
    let mut text =
        format!("\n## {heading}\n\n{introduction}\n\n| Key | Type | Default | Description |\n|---|---|---|---|\n");
    for DocumentedKey { path, type_name, default, description } in keys {
        text += &format!("| `{path}` | {type_name} | {default} | {} |\n", description.replace('|', "\\|"));
    }
    text
}

fn render_page() -> String {
    let keys = collect_file_keys(&schema_of::<ConfigFile>());
    let (sections, plain_keys): (Vec<_>, Vec<_>) =
        keys.iter().filter(|key| !key.path.contains('.')).partition(|key| key.type_name.ends_with("section"));
    let links: Vec<_> = sections.iter().map(|section| format!("[{0}](#{0})", section.path)).collect();
    let mut page = format!("{INTRODUCTION}\nSections: {}.\n", links.join(", "));
    page += &render_section("Top level", "The keys of `pitlane.yaml` that belong to no section.", plain_keys);
    for section in sections {
        let is_inside = |key: &&DocumentedKey| {
            key.path.strip_prefix(&section.path).is_some_and(|rest| rest.starts_with(['.', '[']))
        };
        page += &render_section(&section.path, &section.description, keys.iter().filter(is_inside));
    }
    for (heading, schema) in [
        ("Tokens file", schema_of::<TokensFile>()),
        ("Policy file", schema_of::<Policy>()),
        ("Calendar file", schema_of::<Calendar>()),
        ("Rolling update file", schema_of::<RoundFile>()),
    ] {
        page += &render_section(heading, &read_description(&schema), &collect_file_keys(&schema));
    }
    page
}

#[test]
fn the_reference_describes_every_key_as_the_program_has_it() {
    let path = repo_path("docs/reference/configuration-keys.md");
    let page = render_page();
    if std::env::var_os("PITLANE_BLESS").is_some() {
        fs::write(&path, &page).expect("writable");
    }
    let published = fs::read_to_string(&path).expect("the reference");
    assert!(published == page, "docs/reference/configuration-keys.md is stale; PITLANE_BLESS=1 rewrites it");
}

/// `pitlane config check` cannot find a wrong key in a line that is commented out, but an operator will uncomment it.
#[test]
fn every_key_of_the_example_exists_even_if_it_is_commented_out() {
    let known = collect_file_keys(&schema_of::<ConfigFile>());
    let example = fs::read_to_string(repo_path("src/assets/pitlane.example.yaml")).expect("the example");
    let mut parents: Vec<(usize, String)> = Vec::new();
    let mut checked: usize = 0;
    for line in example.lines() {
        let line = if line.trim_start().starts_with("# ") { line.replacen("# ", "", 1) } else { line.to_owned() };
        let Some((name, _)) = line.trim_start().split_once(':') else { continue };
        if !name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '_') {
            continue;
        }
        let indent = line.len() - line.trim_start().len();
        parents.retain(|(parent_indent, _)| *parent_indent < indent);
        let parent = parents.last().and_then(|(_, path)| known.iter().find(|key| key.path == *path));
        let is_map_entry = parent.is_some_and(|parent| parent.type_name.starts_with("map"));
        let name = if is_map_entry { ANY_NAME } else { name };
        let path = parents.last().map_or_else(|| name.to_owned(), |(_, parent)| format!("{parent}.{name}"));
        assert!(is_map_entry || known.iter().any(|key| key.path == path), "the example has an unknown key {path}");
        parents.push((indent, path));
        checked += 1;
    }
    assert!(checked > 100, "only {checked} keys were recognised in the example");
}
