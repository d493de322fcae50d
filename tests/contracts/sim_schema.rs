//! Checks the simulated API against Proxmox's own schema: it serves exactly the listed calls, accepts and rejects the
//! same parameters, and responds with the schema's types.

use std::collections::BTreeSet;

use pitlane::sim::http::SimApiToken;
use serde_json::{Value, json};

use crate::contracts::sim_world::{ApiLab, SECRET, data_folder, recorded_cluster};

/// Every call that the simulated API serves. pitlane's client uses all of them; a call that is not here answers 501.
const SERVED_CALLS: &[(&str, &str)] = &[
    ("DELETE", "/nodes/{node}/tasks/{upid}"),
    ("GET", "/access/domains"),
    ("GET", "/access/permissions"),
    ("GET", "/access/users"),
    ("GET", "/access/users/{userid}"),
    ("GET", "/cluster/backup"),
    ("GET", "/cluster/ceph/flags"),
    ("GET", "/cluster/ceph/flags/{flag}"),
    ("GET", "/cluster/ceph/metadata"),
    ("GET", "/cluster/ceph/status"),
    ("GET", "/cluster/config/nodes"),
    ("GET", "/cluster/config/qdevice"),
    ("GET", "/cluster/ha/groups"),
    ("GET", "/cluster/ha/resources"),
    ("GET", "/cluster/ha/resources/{sid}"),
    ("GET", "/cluster/ha/rules"),
    ("GET", "/cluster/ha/status/current"),
    ("GET", "/cluster/ha/status/manager_status"),
    ("GET", "/cluster/firewall/options"),
    ("GET", "/cluster/options"),
    ("GET", "/cluster/resources"),
    ("GET", "/cluster/status"),
    ("GET", "/cluster/tasks"),
    ("GET", "/nodes"),
    ("GET", "/nodes/{node}/apt/versions"),
    ("GET", "/nodes/{node}/ceph/cmd-safety"),
    ("GET", "/nodes/{node}/ceph/osd"),
    ("GET", "/nodes/{node}/ceph/status"),
    ("GET", "/nodes/{node}/disks/list"),
    ("GET", "/nodes/{node}/disks/smart"),
    ("GET", "/nodes/{node}/disks/zfs"),
    ("GET", "/nodes/{node}/disks/zfs/{name}"),
    ("GET", "/nodes/{node}/lxc"),
    ("GET", "/nodes/{node}/lxc/{vmid}/config"),
    ("GET", "/nodes/{node}/lxc/{vmid}/migrate"),
    ("GET", "/nodes/{node}/lxc/{vmid}/status/current"),
    ("GET", "/nodes/{node}/capabilities/qemu/machines"),
    ("GET", "/nodes/{node}/network"),
    ("GET", "/nodes/{node}/qemu"),
    ("GET", "/nodes/{node}/qemu/{vmid}/config"),
    ("GET", "/nodes/{node}/qemu/{vmid}/firewall/options"),
    ("GET", "/nodes/{node}/qemu/{vmid}/migrate"),
    ("GET", "/nodes/{node}/qemu/{vmid}/status/current"),
    ("GET", "/nodes/{node}/replication"),
    ("GET", "/nodes/{node}/services"),
    ("GET", "/nodes/{node}/status"),
    ("GET", "/nodes/{node}/storage"),
    ("GET", "/nodes/{node}/storage/{storage}/content"),
    ("GET", "/nodes/{node}/vzdump/extractconfig"),
    ("GET", "/nodes/{node}/tasks"),
    ("GET", "/nodes/{node}/tasks/{upid}/log"),
    ("GET", "/nodes/{node}/tasks/{upid}/status"),
    ("GET", "/nodes/{node}/config"),
    ("GET", "/nodes/{node}/time"),
    ("GET", "/nodes/{node}/version"),
    ("GET", "/storage"),
    ("GET", "/version"),
    ("POST", "/access/ticket"),
    ("POST", "/nodes/{node}/lxc/{vmid}/migrate"),
    ("POST", "/nodes/{node}/lxc/{vmid}/status/resume"),
    ("POST", "/nodes/{node}/lxc/{vmid}/status/shutdown"),
    ("POST", "/nodes/{node}/lxc/{vmid}/status/start"),
    ("POST", "/nodes/{node}/lxc/{vmid}/status/stop"),
    ("POST", "/nodes/{node}/qemu/{vmid}/migrate"),
    ("POST", "/nodes/{node}/qemu/{vmid}/status/resume"),
    ("POST", "/nodes/{node}/qemu/{vmid}/status/shutdown"),
    ("POST", "/nodes/{node}/qemu/{vmid}/status/start"),
    ("POST", "/nodes/{node}/qemu/{vmid}/status/stop"),
    ("POST", "/nodes/{node}/status"),
    ("PUT", "/cluster/ceph/flags/{flag}"),
];

/// Where the real cluster itself was recorded to differ from its schema, and the simulated API follows the recording.
const REAL_CLUSTER_DIFFERS: &[&str] = &[
    // An account without API tokens has `null` instead of an object.
    "/access/users/{userid} tokens: null",
    "/cluster/options ha",
    "/cluster/options crs",
    // The real cluster returns this value as a string.
    "/cluster/backup [].prune-backups.keep-last",
    // A disk without an OSD has `null` instead of a list of OSD ids.
    "/nodes/{node}/disks/list [].osdid-list: null",
];

fn schema_methods() -> Vec<Value> {
    let text = std::fs::read(data_folder().join("schema.json")).expect("the schema");
    let schema: Value = serde_json::from_slice(&text).expect("JSON");
    schema["methods"].as_array().expect("a list").clone()
}

fn str_field<'a>(value: &'a Value, key: &str) -> &'a str {
    value[key].as_str().unwrap_or_default()
}

/// The method's path with its placeholders filled in. The guests exist on the named nodes; the task does not exist.
fn example_path(method: &Value) -> String {
    let path = str_field(method, "path");
    let (node, vmid) = if path.contains("/lxc/") { ("pve1", "200") } else { ("pve2", "100") };
    path.replace("{node}", node)
        .replace("{vmid}", vmid)
        .replace("{sid}", "vm:101")
        .replace("{userid}", "root@pam")
        .replace("zfs/{name}", "zfs/rpool")
        .replace("{flag}", "noout")
        .replace("{storage}", "pbs")
        .replace("{upid}", "UPID:pve2:00000999:00000001:6B022200:qmstart:999:root@pam:")
}

/// A token with every right, so that only parameters can be wrong.
fn root_token() -> SimApiToken {
    let all = [
        "Sys.Audit",
        "Sys.Modify",
        "Sys.PowerMgmt",
        "VM.Audit",
        "VM.Migrate",
        "VM.PowerMgmt",
        "Datastore.Allocate",
        "Datastore.Audit",
        "SDN.Audit",
    ];
    SimApiToken::new("root@pve!all", SECRET, &[("/", &all)])
}

async fn start_lab() -> ApiLab {
    let options = pitlane::sim::http::SimApiOptions { speed: 0.0, tokens: vec![root_token()], ..Default::default() };
    let mut world = recorded_cluster();
    world.add_zfs_mirror(&"pve2".into(), "rpool", &["sda"]).expect("the boot disk");
    ApiLab::start_with_options(world, options).await
}

/// Calls the method, with the parameters in the body for POST and PUT and in the query otherwise.
async fn call_method(
    lab: &ApiLab,
    method: &Value,
    params: &[(&str, &str)],
) -> crate::contracts::sim_world::RawApiResponse {
    let verb = str_field(method, "method");
    let path = example_path(method);
    if matches!(verb, "POST" | "PUT") {
        return lab.send_request(verb, "pve1", &path, params, Some(&root_token())).await;
    }
    let query: Vec<String> = params.iter().map(|(name, value)| format!("{name}={value}")).collect();
    lab.send_request(verb, "pve1", &format!("{path}?{}", query.join("&")), &[], Some(&root_token())).await
}

fn non_path_params(method: &Value) -> Vec<&Value> {
    let path = str_field(method, "path");
    let params = method["params"].as_array().map(Vec::as_slice).unwrap_or_default();
    params.iter().filter(|param| !path.contains(&format!("{{{}}}", str_field(param, "name")))).collect()
}

#[tokio::test]
async fn exactly_the_listed_calls_are_served() {
    let lab = start_lab().await;
    let mut served = BTreeSet::new();
    for method in schema_methods() {
        // An unknown parameter makes every served call fail before it has any effect.
        let response = call_method(&lab, &method, &[("bogus", "1")]).await;
        match response.status {
            400 => {
                served.insert((str_field(&method, "method").to_owned(), str_field(&method, "path").to_owned()));
            }
            501 => {}
            other => panic!("{} {} answers {other}", str_field(&method, "method"), example_path(&method)),
        }
    }
    let listed: BTreeSet<(String, String)> =
        SERVED_CALLS.iter().map(|(verb, path)| ((*verb).to_owned(), (*path).to_owned())).collect();
    assert_eq!(served, listed);
    assert!(lab.world.lock().expect("alive").effects.is_empty(), "nothing was done");
}

#[tokio::test]
async fn parameters_are_known_and_checked_as_the_schema_says() {
    let lab = start_lab().await;
    let mut checked = 0;
    for method in schema_methods() {
        let name = format!("{} {}", str_field(&method, "method"), str_field(&method, "path"));
        if !SERVED_CALLS.contains(&(str_field(&method, "method"), str_field(&method, "path"))) {
            continue;
        }
        let params = non_path_params(&method);
        // Send every parameter of the schema with a valid value: only the added unknown one may be rejected.
        let mut good: Vec<(&str, &str)> =
            params.iter().map(|param| (str_field(param, "name"), valid_value(param))).collect();
        good.push(("bogus", "1"));
        let response = call_method(&lab, &method, &good).await;
        assert_eq!(rejected_params(&response.body), BTreeSet::from(["bogus".to_owned()]), "{name}: {}", response.body);
        // Send a value that is invalid for every parameter except a free-form string.
        let picky = |param: &&&Value| str_field(param, "type") != "string" || param["enum"].is_array();
        let bad: Vec<(&str, &str)> =
            params.iter().filter(picky).map(|param| (str_field(param, "name"), "no such value")).collect();
        if !bad.is_empty() {
            let response = call_method(&lab, &method, &bad).await;
            let names: BTreeSet<String> = bad.iter().map(|(name, _)| (*name).to_owned()).collect();
            assert_eq!(response.status, 400, "{name}");
            assert!(rejected_params(&response.body).is_superset(&names), "{name} {bad:?}: {}", response.body);
            checked += bad.len();
        }
        // Omit the required parameters.
        let response = call_method(&lab, &method, &[("bogus", "1")]).await;
        for param in params.iter().filter(|param| param["optional"] != true) {
            let errors = &response.body["errors"];
            assert_eq!(errors[str_field(param, "name")], "property is missing and it is not optional", "{name}");
        }
    }
    assert!(checked >= 50, "only {checked} parameters were checked");
    assert!(lab.world.lock().expect("alive").effects.is_empty(), "nothing was done");
}

fn rejected_params(body: &Value) -> BTreeSet<String> {
    body["errors"].as_object().map(|errors| errors.keys().cloned().collect()).unwrap_or_default()
}

fn valid_value(param: &Value) -> &str {
    if let Some(first) = param["enum"].as_array().and_then(|values| values.first()) {
        return first.as_str().unwrap_or_default();
    }
    match (str_field(param, "type"), str_field(param, "format")) {
        ("boolean", _) => "1",
        ("integer" | "number", "pve-vmid") => "100",
        ("integer" | "number", _) => "5",
        (_, "pve-node") => "pve3",
        _ => "text",
    }
}

#[tokio::test]
async fn answers_have_the_types_of_the_schema() {
    let lab = start_lab().await;
    let backups = lab.world.lock().expect("alive").all_backups_on("shared", &"pve2".into());
    let backup = [("volume", backups.first().expect("guest 100 has a backup").volume.as_str())];
    let mut mistakes = Vec::new();
    let mut answered = 0;
    for method in schema_methods() {
        let path = str_field(&method, "path");
        let asked = ("GET", path);
        if str_field(&method, "method") != "GET" || !SERVED_CALLS.contains(&asked) || path.contains("{upid}") {
            continue; // Task responses are compared with the recordings instead.
        }
        let safety = [("service", "osd"), ("id", "0"), ("action", "stop")];
        let params: &[(&str, &str)] = match path.rsplit('/').next() {
            Some("cmd-safety") => &safety,
            Some("extractconfig") => &backup,
            Some("smart") => &[("disk", "/dev/sda")],
            _ => &[],
        };
        let response = call_method(&lab, &method, params).await;
        if path == "/cluster/ha/groups" {
            assert_eq!(response.status, 500);
            continue;
        }
        assert_eq!(response.status, 200, "{path}: {response:?}");
        answered += 1;
        let mut found = Vec::new();
        check_against_schema(&response.body["data"], &method["returns"], "", &mut found);
        mistakes.extend(found.into_iter().map(|what| format!("{path} {what}")));
    }
    mistakes.retain(|what| !REAL_CLUSTER_DIFFERS.iter().any(|known| what.starts_with(known)));
    assert!(answered >= 36, "only {answered} calls were asked");
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

/// Checks types, enum values and required fields. Extra fields are allowed, because real responses often have them.
fn check_against_schema(value: &Value, schema: &Value, at: &str, mistakes: &mut Vec<String>) {
    let kind = str_field(schema, "type");
    let good = match kind {
        "array" => value.is_array(),
        "object" => value.is_object(),
        "integer" => value.is_i64() || value.is_u64(),
        "number" => value.is_number(),
        "string" => value.is_string(),
        "boolean" => value.is_boolean() || value == &json!(0) || value == &json!(1),
        "null" => value.is_null(),
        _ => true,
    };
    if !good {
        mistakes.push(format!("{at}: {value} is no {kind}"));
        return;
    }
    if let Some(words) = schema["enum"].as_array()
        && !words.contains(value)
    {
        mistakes.push(format!("{at}: {value} is none of {words:?}"));
    }
    for item in value.as_array().into_iter().flatten() {
        check_against_schema(item, &schema["items"], &format!("{at}[]"), mistakes);
    }
    let (Some(map), Some(properties)) = (value.as_object(), schema["properties"].as_object()) else { return };
    for (name, property) in properties {
        let place = format!("{at}{}{name}", if at.is_empty() { "" } else { "." });
        let optional = property["optional"] == 1 || property["optional"] == true;
        match map.get(name) {
            Some(member) => check_against_schema(member, property, &place, mistakes),
            None if !optional => mistakes.push(format!("{place} is missing")),
            None => {}
        }
    }
}
