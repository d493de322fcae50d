//! The shape of a JSON response: which fields its objects always or sometimes have, and their types. A shape is learned
//! from many recorded responses and then compared with a simulated one.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// The types and keys seen at one path of a JSON document, such as `data[].status`. List items of the same class share
/// a path (`[online]`), as do the values of a map with free-form keys (`{}`).
#[derive(Debug, Default)]
struct PathShape {
    types: BTreeSet<&'static str>,
    /// The keys present in every object seen at this path.
    required_keys: Option<BTreeSet<String>>,
    known_keys: BTreeSet<String>,
}

/// The structure of one API call's responses, learned from examples.
#[derive(Debug, Default)]
pub struct ResponseShape {
    paths: BTreeMap<String, PathShape>,
}

/// Assigns a list item to a class with its own shape: an offline node has different fields than an online one.
pub type RowClassifier = fn(&Value) -> String;

/// Fields that hold maps keyed by node, guest or check names. Those keys are not part of the shape.
const FREE_FORM_MAPS: [&str; 10] = [
    "node_status",
    "node_request",
    "service_status",
    "lrm_status",
    "results",
    "checks",
    "not_allowed_nodes",
    "not-allowed-nodes",
    "permissions",
    "always_on_modules",
];

impl ResponseShape {
    pub fn add_example(&mut self, value: &Value, classify: RowClassifier) {
        let mut seen = Vec::new();
        collect_paths("data", value, classify, &mut seen);
        for (place, value) in seen {
            let place = self.paths.entry(place).or_default();
            place.types.insert(json_type_name(value));
            if let Value::Object(map) = value {
                let keys: BTreeSet<String> = map.keys().cloned().collect();
                place.known_keys.extend(keys.iter().cloned());
                let always = place.required_keys.get_or_insert_with(|| keys.clone());
                always.retain(|key| keys.contains(key));
            }
        }
    }

    /// Lists how `value` deviates from this shape, as `missing PATH.field`, `extra PATH.field` or `PATH: TYPE, seen as
    /// TYPES`. The list of accepted differences quotes these strings.
    pub fn find_differences(&self, value: &Value, classify: RowClassifier) -> BTreeSet<String> {
        let mut found = BTreeSet::new();
        let mut seen = Vec::new();
        collect_paths("data", value, classify, &mut seen);
        for (at, value) in seen {
            // An unknown path is already reported as an extra field of its parent.
            let Some(place) = self.paths.get(&at) else { continue };
            if !place.types.contains(json_type_name(value)) {
                found.insert(format!("{at}: {}, seen as {:?}", json_type_name(value), place.types));
            }
            let (Value::Object(map), false) = (value, has_free_form_keys(&at)) else { continue };
            let always = place.required_keys.iter().flatten().filter(|key| !map.contains_key(*key));
            found.extend(always.map(|key| format!("missing {at}.{key}")));
            let extra = map.keys().filter(|key| !place.known_keys.contains(*key));
            found.extend(extra.map(|key| format!("extra {at}.{key}")));
        }
        found
    }
}

fn has_free_form_keys(place: &str) -> bool {
    let last = place.rsplit('.').next().unwrap_or(place);
    FREE_FORM_MAPS.contains(&last)
}

fn collect_paths<'a>(place: &str, value: &'a Value, classify: RowClassifier, into: &mut Vec<(String, &'a Value)>) {
    into.push((place.to_owned(), value));
    match value {
        Value::Object(map) if has_free_form_keys(place) => {
            for value in map.values() {
                collect_paths(&format!("{place}{{}}"), value, classify, into);
            }
        }
        Value::Object(map) => {
            for (key, value) in map {
                collect_paths(&format!("{place}.{key}"), value, classify, into);
            }
        }
        Value::Array(items) => {
            for item in items {
                collect_paths(&format!("{place}[{}]", classify(item)), item, classify, into);
            }
        }
        _ => {}
    }
}

/// Integers and floats count as one type, because `cpu` is 0 while nothing runs.
fn json_type_name(value: &Value) -> &'static str {
    match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(_) => "array",
        Value::Object(_) => "object",
    }
}
