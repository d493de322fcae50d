//! Holds the requests to the served Backup Server, and its answers, against the API's schema.

use std::sync::LazyLock;

use regex::Regex;
use serde_json::Value;

static SCHEMA: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(include_str!("../../data/backup_server/schema.json")).expect("our own data"));

/// `part` is `parameters` or `returns`.
pub fn find_violations(path: &str, part: &str, value: &Value) -> Vec<String> {
    let mut violations = Vec::new();
    match SCHEMA["calls"].get(path) {
        Some(call) => collect_violations(&format!("{path} {part}"), &call[part], value, &mut violations),
        None => violations.push(format!("{path}: no such call")),
    }
    violations
}

fn collect_violations(at: &str, kind: &Value, value: &Value, into: &mut Vec<String>) {
    match (kind, value) {
        (Value::String(name), _) if name == "*" => {}
        (Value::String(name), Value::Null) if name.starts_with('$') && name.ends_with('?') => {}
        (Value::String(name), _) if name.starts_with('$') => {
            collect_violations(at, &SCHEMA["types"][name.trim_matches(['$', '?'])], value, into)
        }
        (Value::String(name), _) if is_scalar_of_type(name, value) => {}
        (Value::Array(item), Value::Array(items)) => {
            items.iter().for_each(|one| collect_violations(at, &item[0], one, into));
        }
        (Value::Object(fields), Value::Object(given)) => {
            let required = fields.keys().filter(|key| *key != "*" && !key.ends_with('?'));
            into.extend(required.filter(|key| !given.contains_key(*key)).map(|key| format!("{at}: {key} is missing")));
            for (key, one) in given {
                match fields.get(key).or_else(|| fields.get(&format!("{key}?"))).or_else(|| fields.get("*")) {
                    Some(kind) => collect_violations(&format!("{at}.{key}"), kind, one, into),
                    None => into.push(format!("{at}: {key} is unknown")),
                }
            }
        }
        _ => into.push(format!("{at}: {value} is not {kind}")),
    }
}

fn is_scalar_of_type(name: &str, value: &Value) -> bool {
    match name {
        "integer" => value.is_i64(),
        "boolean" => value.is_boolean(),
        pattern => {
            let whole = Regex::new(&format!("^(?:{pattern})$"));
            value.as_str().is_some_and(|text| whole.expect("our own pattern").is_match(text))
        }
    }
}

#[test]
fn the_schema_refuses_what_the_server_would_not_send() {
    let path = "/api2/json/admin/datastore/STORE/snapshots";
    let row =
        serde_json::json!([{"backup-type": "qemu", "backup-id": 101, "backup-time": 1, "files": [], "notes": ""}]);
    assert_eq!(
        find_violations(path, "returns", &row).len(),
        4,
        "a wrong value, a wrong type, one key missing, one unknown"
    );
}
