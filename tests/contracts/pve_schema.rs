//! Checks every call that pitlane makes against Proxmox's published schema: the path exists, all parameters are known,
//! the required ones are present, and a token may make the call.

use std::{collections::BTreeSet, fs, path::PathBuf};

use pitlane::adapters::pve::call_list::{PveMajorVersion, UntypedCall, example_calls};
use serde_json::Value;

/// The schema is that of 9.2. `pve_9_3.rs` tests the calls that are newer.
fn calls_of_version_9_2() -> Vec<UntypedCall> {
    let mut calls = calls_without_sdn(PveMajorVersion::Nine);
    let newer = ["set_node_maintenance", "probe_node_maintenance", "san_status", "multipath_status"];
    calls.retain(|call| !newer.contains(&call.name));
    calls
}

/// The excerpt of the schema lacks the calls that read SDN. If Proxmox refuses them, pitlane works without them.
fn calls_without_sdn(version: PveMajorVersion) -> Vec<UntypedCall> {
    example_calls(version).into_iter().filter(|call| !call.name.starts_with("sdn_")).collect()
}

pub fn schema_methods() -> Vec<Value> {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/data/pve/schema.json");
    let mut schema: Value = serde_json::from_slice(&fs::read(path).expect("the schema")).expect("JSON");
    serde_json::from_value(schema["methods"].take()).expect("a list of methods")
}

/// Returns the schema's method for `call`, and the names of its path parameters.
fn find_method<'a>(methods: &'a [Value], call: &UntypedCall) -> Option<(&'a Value, BTreeSet<String>)> {
    let segments: Vec<&str> = call.path.split('/').collect();
    let matching = methods.iter().filter(|m| m["method"] == call.method.as_str()).filter_map(|method| {
        let template: Vec<&str> = method["path"].as_str()?.split('/').collect();
        let mut bound = BTreeSet::new();
        let fits = template.len() == segments.len()
            && template.iter().zip(&segments).all(|(part, segment)| {
                let name = part.strip_prefix('{').and_then(|p| p.strip_suffix('}'));
                name.map_or(part == segment, |name| bound.insert(name.to_owned()))
            });
        fits.then_some((method, bound))
    });
    // A literal path takes precedence over one with a placeholder in the same position.
    matching.min_by_key(|(_, bound)| bound.len())
}

fn schema_violations(methods: &[Value], call: &UntypedCall) -> Vec<String> {
    let at = format!("{} {}", call.method, call.path);
    let Some((method, bound)) = find_method(methods, call) else { return vec![format!("{at}: no such call")] };
    let mut mistakes = Vec::new();
    if call.sends_token && method["allowtoken"] == false {
        mistakes.push(format!("{at}: not for tokens"));
    }
    if !call.sends_token && method["permissions"]["user"] != "world" {
        mistakes.push(format!("{at}: needs a token"));
    }
    let known = method["params"].as_array().expect("params");
    for (name, value) in &call.parameters {
        match known.iter().find(|p| p["name"] == *name) {
            None => mistakes.push(format!("{at}: unknown parameter {name}")),
            Some(parameter) => mistakes.extend(value_error(parameter, value).map(|why| format!("{at}: {name} {why}"))),
        }
    }
    for parameter in known.iter().filter(|p| p["optional"] != true) {
        let name = parameter["name"].as_str().expect("a name");
        if !bound.contains(name) && !call.parameters.iter().any(|(given, _)| *given == name) {
            mistakes.push(format!("{at}: {name} is missing"));
        }
    }
    mistakes
}

fn value_error(parameter: &Value, value: &str) -> Option<String> {
    let allowed = parameter["enum"].as_array();
    if allowed.is_some_and(|allowed| !allowed.iter().any(|word| word == value)) {
        return Some(format!("may not be {value:?}"));
    }
    let fits = match parameter["type"].as_str() {
        Some("integer") => value.parse::<i64>().is_ok(),
        Some("boolean") => matches!(value, "0" | "1"),
        _ => true,
    };
    (!fits).then(|| format!("cannot be {value:?}"))
}

#[test]
fn every_call_fits_the_schema() {
    let methods = schema_methods();
    let mistakes: Vec<String> =
        calls_of_version_9_2().iter().flat_map(|call| schema_violations(&methods, call)).collect();
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// A node on 8.4 refuses a whole call if it does not know one of its parameters.
#[test]
fn calls_to_a_version_8_node_use_only_what_it_supports() {
    let methods = schema_methods();
    for call in calls_without_sdn(PveMajorVersion::Eight) {
        let (method, _) = find_method(&methods, &call).expect("checked above");
        let at = format!("{} {}", call.method, call.path);
        assert_ne!(method["v84"], "absent", "{at} is new in 9");
        let new: Vec<&str> =
            method["v84"]["params_only_9"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
        let sent: Vec<&str> = call.parameters.iter().map(|(name, _)| *name).filter(|name| new.contains(name)).collect();
        assert!(sent.is_empty(), "{at}: {sent:?} are new in 9");
    }
}

/// Where the schema requires exactly one privilege on one path, pitlane's published list must name the same.
#[test]
fn published_privileges_match_the_schema() {
    let methods = schema_methods();
    let mut compared = 0;
    for call in calls_of_version_9_2() {
        let (method, _) = find_method(&methods, &call).expect("checked above");
        let permissions = &method["permissions"];
        let check = &permissions["check"];
        // Skip calls that accept any of several privileges, or any user. The published list describes those in prose.
        let (Some(path), Some([right])) = (check[1].as_str(), check[2].as_array().map(Vec::as_slice)) else {
            continue;
        };
        if permissions["user"] == "all" {
            continue;
        }
        let path = path.replace("{node}", "NODE").replace("{vmid}", "VMID");
        let wanted = format!("{} on {path}", right.as_str().expect("a right"));
        assert_eq!(call.privilege, wanted, "{}", call.name);
        compared += 1;
    }
    assert!(compared > 20);
}

/// Proves that the schema check can fail.
#[test]
fn wrong_calls_are_found() {
    let methods = schema_methods();
    let call = |method: &str, path: &str, parameters: &[(&'static str, &str)]| {
        let parameters = parameters.iter().map(|(name, value)| (*name, (*value).to_owned())).collect();
        schema_violations(
            &methods,
            &UntypedCall {
                name: "",
                method: method.to_owned(),
                path: path.to_owned(),
                parameters,
                privilege: "",
                sends_token: true,
            },
        )
        .len()
    };
    assert_eq!(call("GET", "/cluster/nonsense", &[]), 1, "no such path");
    assert_eq!(call("DELETE", "/cluster/status", &[]), 1, "no such method");
    assert_eq!(call("POST", "/nodes/a/qemu/100/migrate", &[]), 1, "no target");
    assert_eq!(call("POST", "/nodes/a/qemu/100/migrate", &[("target", "b"), ("bogus", "1")]), 1, "unknown word");
    assert_eq!(call("POST", "/nodes/a/qemu/100/migrate", &[("target", "b"), ("online", "yes")]), 1, "no boolean");
    assert_eq!(call("POST", "/nodes/a/status", &[("command", "explode")]), 1, "not in the list");
}
